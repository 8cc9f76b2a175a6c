/**
 * A name server: brokers register with it, and clients ask it for routes. Several name servers run
 * side by side without knowing each other; each gets all its data from the brokers.
 */
import { configuredAccess, ownCredentialsOf, proxySendersOf } from '../network/access/mod.ts';
import {
  dispatcher,
  observeLimits,
  RemotingClient,
  RemotingServer,
  refusalsOf,
  SMALL_BUFFER_BYTES,
  secured,
  serverTlsOf,
  timeRequests,
  WaitingBodies,
} from '../network/remoting/mod.ts';
import { nameServerRequests } from '../protocol/mod.ts';
import { MetricsRegistry, showInternalErrors } from '../runtime/metrics/mod.ts';
import { type Address, formatAddress, type Runtime } from '../runtime/mod.ts';
import { brokerHandlers } from './broker-handlers.ts';
import type { NameServerConfig } from './config.ts';
import { configHandlers } from './config-handlers.ts';
import { EXTERNAL_CODES } from './external-port.ts';
import { KvConfig } from './kv-config.ts';
import { type Liveness, notifyMembers, watchLiveness } from './liveness.ts';
import { type NameServerMeter, nameServerMeter, observe } from './metrics.ts';
import type { NameServerParts } from './parts.ts';
import { isReady, routeHandlers } from './route-handlers.ts';
import { routeLimitsOf } from './route-memory.ts';
import { type MinIdChange, Routes } from './routes.ts';
import { Unregistrations } from './unregistrations.ts';

/** Timeout for notices to the members of a group. Slower members are skipped. */
const NOTICE_TIMEOUT_MS = 300;
/** For large requests that wait for their turn. */
const WAITING_BYTES_MAX = 8 * 1024 * 1024;

export interface NameServerOptions {
  /** The properties file of the name server. Settings changed by request are written to it. */
  readonly configFile?: string | undefined;
  /** The keys of arguments and variables that override the file. */
  readonly overridden?: ReadonlySet<string> | undefined;
  readonly registry?: MetricsRegistry;
}

export interface NameServer extends AsyncDisposable {
  /** The address that the name server listens on, with the actual port. */
  readonly address: Address;
  readonly registry: MetricsRegistry;
  /** For tools in the same process. */
  readonly routes: Routes;
  ready(): boolean;
  close(): Promise<void>;
}

/** Resolves once the server listens. Rejects with a `NetworkError`, or if its files cannot be read. */
export async function startNameServer(
  machine: Runtime,
  config: NameServerConfig,
  { configFile, overridden, registry = new MetricsRegistry() }: NameServerOptions = {},
): Promise<NameServer> {
  const runtime = secured(machine, config, ownCredentialsOf(machine, config, 'nameserver'));
  const client = new RemotingClient(runtime, {
    connectTimeoutMs: NOTICE_TIMEOUT_MS,
  });
  const parts = { ...assemble(runtime, config, client, configFile), overridden };
  const meter = nameServerMeter(registry);
  showInternalErrors(runtime, meter);
  const liveness = watchLiveness(parts, (count) => {
    meter.gantry_nameserver_brokers_expired_total.labelled().add(count);
  });
  const close = async (): Promise<void> => {
    liveness.stop();
    await client.close();
  };
  const server = await listen(runtime, parts, liveness, meter).catch(async (error: unknown) => {
    await close();
    throw error;
  });
  observeLimits(meter, server);
  observe(meter, parts.routes, server);
  const { address } = server;
  runtime.log.info('Name server started', { address: formatAddress(address) });
  let closing: Promise<void> | undefined;
  const stop = (): Promise<void> => (closing ??= server.close().then(close));
  return {
    address,
    registry,
    routes: parts.routes,
    ready: () => closing === undefined && isReady(parts),
    close: stop,
    [Symbol.asyncDispose]: stop,
  };
}

function assemble(
  { clock, disk, log }: Runtime,
  config: NameServerConfig,
  client: RemotingClient,
  configFile: string | undefined,
): NameServerParts {
  const routes = new Routes(config, routeLimitsOf(disk.memoryBytes));
  const onMinIdChange = (change: MinIdChange): void => {
    if (config.notifyMinBrokerIdChanged) notifyMembers(client, change);
  };
  const capacity = config.unRegisterBrokerQueueCapacity;
  return {
    clock,
    disk,
    log,
    config,
    routes,
    kv: KvConfig.open(disk, config.kvConfigPath),
    unregistrations: new Unregistrations(clock, routes, capacity, onMinIdChange),
    onMinIdChange,
    startMs: clock.monotonicMs(),
    configFile,
  };
}

async function listen(
  runtime: Runtime,
  parts: NameServerParts,
  liveness: Liveness,
  meter: NameServerMeter,
): Promise<RemotingServer> {
  const { bindAddress, listenPort, externalListenPort, serverChannelMaxIdleTimeSeconds } =
    parts.config;
  const handlers = {
    ...brokerHandlers(parts),
    ...routeHandlers(parts),
    ...configHandlers(parts),
  };
  const options = {
    address: { host: bindAddress, port: listenPort },
    bufferBytesMax: SMALL_BUFFER_BYTES,
    idleMs: serverChannelMaxIdleTimeSeconds * 1000,
    tls: serverTlsOf(runtime, parts.config),
    isProxySender: proxySendersOf(parts.config),
  };
  const { clock, disk, log } = runtime;
  const server = await RemotingServer.listen(runtime, options, {
    access: configuredAccess(
      { clock, disk, log, random: runtime.random, metrics: meter, settings: parts.config },
      nameServerRequests,
    ),
    dispatcher: dispatcher(runtime, nameServerRequests, handlers, {
      onDone: timeRequests(meter),
      waitingBodies: new WaitingBodies(WAITING_BYTES_MAX, refusalsOf(runtime, meter)),
    }),
    onClosed: (connection) => liveness.onClosed(connection),
  });
  if (externalListenPort === 0) return server;
  try {
    const address = { host: bindAddress, port: externalListenPort };
    await server.alsoListen({ address, codes: EXTERNAL_CODES });
  } catch (error) {
    await server.close();
    throw error;
  }
  return server;
}
