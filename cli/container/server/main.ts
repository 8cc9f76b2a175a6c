/**
 * A broker container: several brokers in one process, and a port on which operators add and remove
 * them. Brokers share nothing but the process: each has its own ports, store and connections, and
 * no message passes through the container (ADR 30).
 */
import { configuredAccess, ownCredentialsOf, proxySendersOf } from '../../../network/access/mod.ts';
import {
  BUFFER_BYTES_MIN,
  dispatcher,
  observeLimits,
  RemotingServer,
  secured,
  serverTlsOf,
  timeRequests,
} from '../../../network/remoting/mod.ts';
import { containerRequests } from '../../../protocol/mod.ts';
import { MetricsRegistry, parseLabels, showInternalErrors } from '../../../runtime/metrics/mod.ts';
import { type Address, formatAddress, type Runtime } from '../../../runtime/mod.ts';
import { brokerFilesOf, type ContainerConfig, INHERITED_KEYS, OWN_DEFAULTS } from './config.ts';
import { containerHandlers, type HandlerParts } from './handlers.ts';
import type { Inherited, OpenBroker } from './member.ts';
import { Members } from './members.ts';
import { type ContainerMeter, containerMeter } from './metrics.ts';

export interface ContainerOptions {
  /** The properties file of the container. Settings changed by request are written to it. */
  readonly configFile?: string | undefined;
  /** The keys of arguments and variables that override the file. */
  readonly overridden?: ReadonlySet<string> | undefined;
  /** Names of the options that were set explicitly. Brokers inherit these and `OWN_DEFAULTS`. */
  readonly given: ReadonlySet<string>;
  readonly openBroker: OpenBroker;
}

export interface Container extends AsyncDisposable {
  /** The address that the container listens on, with the actual port. */
  readonly address: Address;
  readonly registry: MetricsRegistry;
  ready(): boolean;
  /** One sentence for each broker that is not serving. */
  whyNotReady(): string[];
  close(): Promise<void>;
}

/** Resolves when the container and its brokers listen. Rejects if a broker cannot start. */
export async function startContainer(
  machine: Runtime,
  config: ContainerConfig,
  { configFile, given, openBroker, overridden }: ContainerOptions,
): Promise<Container> {
  const runtime = secured(machine, config, ownCredentialsOf(machine, config, 'broker'));
  const { clock, disk, log } = runtime;
  const labels = { node_type: 'container', ...parseLabels(config.metricsLabel) };
  const registry = new MetricsRegistry(labels);
  const meter = containerMeter(registry);
  showInternalErrors(runtime, meter);
  const stated = new Set([...given, ...OWN_DEFAULTS]);
  const members = new Members({
    clock,
    log,
    openBroker,
    inherited: () => inheritedOf(config, stated),
    onFailure: (name) => {
      meter.gantry_container_broker_failures_total.labelled({ container_broker: name }).add(1);
    },
  });
  const onConfigChanged = (names: readonly string[]): void => {
    for (const name of names) stated.add(name);
    for (const member of members.all) member.inherit(inheritedOf(config, names));
  };
  const parts = { disk, log, config, configFile, overridden, members, onConfigChanged };
  const server = await listen(runtime, parts, meter);
  await members.add(brokerFilesOf(config)).catch(async (error: unknown) => {
    await server.close();
    throw error;
  });
  observeLimits(meter, server);
  observe(registry, meter, members);
  const { address } = server;
  log.info('Container started', { address: formatAddress(address), brokers: members.all.length });
  let closing: Promise<void> | undefined;
  const stop = (): Promise<void> => (closing ??= server.close().then(() => members.close()));
  const whyNotReady = (): string[] =>
    members.all.filter((one) => !one.ready()).map(({ name }) => `${name} does not serve`);
  return {
    address,
    registry,
    ready: () => closing === undefined && whyNotReady().length === 0,
    whyNotReady,
    close: stop,
    [Symbol.asyncDispose]: stop,
  };
}

function inheritedOf(config: ContainerConfig, names: Iterable<string>): Inherited {
  const keys = new Set([...names].filter((name) => INHERITED_KEYS.includes(name)));
  return Object.fromEntries(Object.entries(config).filter(([key]) => keys.has(key)));
}

function listen(
  runtime: Runtime,
  parts: HandlerParts,
  meter: ContainerMeter,
): Promise<RemotingServer> {
  const { config, disk, log } = parts;
  const options = {
    address: { host: config.bindAddress, port: config.listenPort },
    bufferBytesMax: BUFFER_BYTES_MIN,
    idleMs: config.serverChannelMaxIdleTimeSeconds * 1000,
    tls: serverTlsOf(runtime, config),
    isProxySender: proxySendersOf(config),
  };
  return RemotingServer.listen(runtime, options, {
    access: configuredAccess(
      { clock: runtime.clock, disk, log, random: runtime.random, metrics: meter, settings: config },
      containerRequests,
    ),
    dispatcher: dispatcher(runtime, containerRequests, containerHandlers(parts), {
      onDone: timeRequests(meter),
    }),
  });
}

function observe(registry: MetricsRegistry, meter: ContainerMeter, members: Members): void {
  meter.gantry_container_broker_ready.observe(() =>
    members.all.map((member) => ({
      labels: { container_broker: member.name },
      value: Number(member.ready()),
    })),
  );
  registry.otherPages.push(() => Promise.all(members.all.map((member) => member.printMetrics())));
}
