/**
 * A controller: knows the master and the SyncStateSet of each broker group, and elects a new master
 * when one dies. Several controllers replicate this state with Raft, and their leader answers
 * requests. No message passes through controllers: without them brokers keep serving, but cannot
 * change roles.
 */

import { configuredAccess, ownCredentialsOf, proxySendersOf } from '../network/access/mod.ts';
import {
  dispatcher,
  observeLimits,
  RemotingServer,
  refusalsOf,
  SMALL_BUFFER_BYTES,
  secured,
  serverTlsOf,
  timeRequests,
  WaitingBodies,
} from '../network/remoting/mod.ts';
import { MetricExport, type Source } from '../network/telemetry/mod.ts';
import { controllerRequests } from '../protocol/mod.ts';
import { MetricsRegistry, showInternalErrors } from '../runtime/metrics/mod.ts';
import { formatAddress, makeDurableFolder, parseAddress, type Runtime } from '../runtime/mod.ts';
import { type ControllerConfig, defaultStateFolder, findOwnPeer } from './config.ts';
import { Elections } from './elections.ts';
import { controllerHandlers } from './handlers.ts';
import { meterOf } from './metrics.ts';
import { assemble } from './parts.ts';
import { RaftMembership } from './raft-membership.ts';

/** For large requests that wait for Raft. */
const WAITING_BYTES_MAX = 8 * 1024 * 1024;

interface ControllerOptions {
  /** The properties file of the controller. Settings changed by request are written to it. */
  readonly configFile?: string | undefined;
  /** The keys of arguments and variables that override the file. */
  readonly overridden?: ReadonlySet<string> | undefined;
  /** Names of the options that were set explicitly. If absent, all options count as set. */
  readonly given?: ReadonlySet<string>;
  readonly registry?: MetricsRegistry;
}

export type Controller = Readonly<Awaited<ReturnType<typeof startController>>>;

/** Resolves once the controller listens. Rejects with a `NetworkError` or a `DiskError`. */
export async function startController(
  machine: Runtime,
  config: ControllerConfig,
  { configFile, given, overridden, registry = new MetricsRegistry() }: ControllerOptions = {},
) {
  const credentials = ownCredentialsOf(machine, config, 'controller');
  const runtime = secured(machine, config, undefined);
  if (given?.has('controllerStorePath') === false) {
    Object.assign(config, { controllerStorePath: defaultStateFolder(runtime.disk, config) });
  }
  const metricExport = MetricExport.of(runtime, config, registry, sourceOf(config));
  makeDurableFolder(runtime.disk, config.controllerStorePath);
  const lock = await runtime.disk.lock(config.controllerStorePath);
  const shared = assemble(runtime, config, credentials);
  const parts = { ...shared, elections: new Elections(shared), configFile, overridden };
  const { client, elections, groups, internalErrors, node, relay } = parts;
  const membership = new RaftMembership(parts);
  // A bug in these checks does not end the process. That is safe, as only Raft changes the stored
  // state.
  const watch = runtime.clock.every(config.scanNotActiveBrokerInterval, () => {
    internalErrors.attempt('checking the brokers', () => elections.scan());
    internalErrors.attempt('checking the controllers', () => membership.reconcile());
  });
  const close = async (): Promise<void> => {
    watch.cancel();
    node.close();
    relay.close();
    await Promise.all([client.close(), metricExport?.stop()]);
    lock.release();
  };
  let closing: Promise<void> | undefined;
  const metrics = registry.add(meterOf(parts));
  showInternalErrors(parts, metrics);
  const handlers = controllerHandlers(parts);
  const server = await RemotingServer.listen(parts, serverOptionsOf(parts, config), {
    access: configuredAccess({ ...parts, metrics, settings: config }, controllerRequests),
    dispatcher: dispatcher(parts, controllerRequests, handlers, {
      onDone: timeRequests(metrics),
      waitingBodies: new WaitingBodies(WAITING_BYTES_MAX, refusalsOf(parts, metrics)),
    }),
    onClosed: (connection) => {
      relay.close([connection]);
      // When this controller shuts down, closed connections do not mean that brokers are dead.
      if (closing) return;
      internalErrors.attempt('a closed connection', () => elections.onDisconnected(connection));
    },
  }).catch(async (error: unknown) => {
    await close();
    throw error;
  });
  observeLimits(metrics, server);
  const { address } = server;
  runtime.log.info('Controller started', { address: formatAddress(address) });
  metricExport?.start();
  const stop = (): Promise<void> => (closing ??= server.close().then(close));
  return {
    address,
    registry,
    groups,
    get isLeader() {
      return node.isLeader;
    },
    ready: () => !closing && node.isInQuorum,
    close: stop,
    [Symbol.asyncDispose]: stop,
  };
}

function sourceOf(config: ControllerConfig): Source {
  const instance = `${config.controllerDLegerSelfId}@${findOwnPeer(config)?.address ?? ''}`;
  return { role: 'controller', cluster: config.controllerDLegerGroup, instance };
}

function serverOptionsOf(runtime: Runtime, config: ControllerConfig) {
  const port = parseAddress(findOwnPeer(config)?.address ?? '')?.port ?? 0;
  return {
    address: { host: config.bindAddress, port },
    bufferBytesMax: SMALL_BUFFER_BYTES,
    idleMs: config.serverChannelMaxIdleTimeSeconds * 1000,
    tls: serverTlsOf(runtime, config),
    isProxySender: proxySendersOf(config),
  };
}
