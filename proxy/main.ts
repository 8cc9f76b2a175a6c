/**
 * A proxy: serves gRPC, HTTP and remoting clients and talks remoting to name servers and brokers. It stores
 * nothing. This is the composition root.
 */

import {
  ownCredentialsOf,
  proxySendersOf,
  showAccessMetrics,
  Tokens,
} from '../network/access/mod.ts';
import { GrpcServer } from '../network/grpc/mod.ts';
import {
  askAddressServer,
  bufferBytesMaxOf,
  connectionsMaxOf,
  NameServerWatch,
  observeLimits,
  overloadOf,
  plainOf,
  RemotingServer,
  refusalsOf,
  SharedLimits,
  secured,
  serverTlsOf,
  tlsConnectionsMaxOf,
} from '../network/remoting/mod.ts';
import { MetricExport, type Source, SpanExport } from '../network/telemetry/mod.ts';
import { MetricsRegistry, meter, parseLabels, showInternalErrors } from '../runtime/metrics/mod.ts';
import {
  type Address,
  type Clock,
  DueSteps,
  FairShares,
  formatAddress,
  type Runtime,
  sleep,
} from '../runtime/mod.ts';
import { ACCESS_METADATA_NAMES, ProxyAccess } from './access.ts';
import { CallLimit } from './api/call-limit.ts';
import { calls } from './api/calls.ts';
import { MessageSpans } from './api/message-spans.ts';
import { ignoreFailure } from './api/status.ts';
import { CallLog } from './call-log.ts';
import { MetricRelay } from './client-metrics/metric-relay.ts';
import { clientHandlers } from './clients/client-handlers.ts';
import { Clients } from './clients/clients.ts';
import { liteHandlers } from './clients/lite-handlers.ts';
import { Cluster } from './cluster/cluster.ts';
import { routeHandlers } from './cluster/route-handlers.ts';
import { Users } from './cluster/users.ts';
import type { ProxyConfig } from './config.ts';
import { ApiService } from './http/service.ts';
import { type ClientLabels, type ProxyMeter, proxyMetrics } from './metrics.ts';
import { pullHandlers } from './pulling/pull-handlers.ts';
import { consumerHandlers } from './receiving/consumer-handlers.ts';
import { ReceiptHandleRenewal } from './receiving/receipt-handle-renewal.ts';
import { Settlement } from './receiving/settlement.ts';
import { Relay } from './relay/relay.ts';
import { producerHandlers } from './sending/producer-handlers.ts';
import { Sender } from './sending/sender.ts';
import { METADATA_NAMES, Service } from './service.ts';
import { Health } from './standard/health.ts';
import { reflectionMethods } from './standard/reflection.ts';

export interface RunningProxy extends AsyncDisposable {
  readonly address: Address;
  readonly remotingAddress: Address;
  readonly registry: MetricsRegistry;
  /** Whether the proxy has reached a name server once, and is not stopping. */
  ready(): boolean;
  close(): Promise<void>;
}

interface StartOptions {
  /** The options that were written. */
  readonly given: ReadonlySet<string>;
  /** The clock by which brokers let receipt handles expire. By default the proxy's own. */
  readonly brokerClock?: Clock;
}

type Parts = ReturnType<typeof makeParts>;

const CLIENTS_MEMORY_SHARE = 1 / 4;
/** The memory budgeted for each waiting receive. This is four times what a receive needs. */
const MEMORY_PER_RECEIVE = 16_384;
/** Estimated CPU time of starting a pop. Handling a full answer takes about three times as long. */
const POP_MS = 0.2;
const CONTACT_PAUSE_MS = 500;
const ADDRESS_SERVER_MS = 10_000;
/** Time for long polls to finish. If a poll is cut off, the messages that it took stay invisible. */
const DRAIN_MS = 1000;
const DRAIN_POLL_MS = 10;

/** Resolves when the proxy listens; rejects with a `NetworkError` or a `TlsError`. */
export async function startProxy(
  machine: Runtime,
  config: ProxyConfig,
  options: StartOptions,
): Promise<RunningProxy> {
  const signs = config.enableAclRpcHookForClusterMode || config.authenticationEnabled;
  const runtime = secured(
    machine,
    config,
    signs ? ownCredentialsOf(machine, config, 'proxy') : undefined,
  );
  const registry = new MetricsRegistry({
    cluster: config.proxyClusterName,
    node_type: 'proxy',
    node_id: config.proxyName,
    ...parseLabels(config.metricsLabel),
  });
  const metricExport = MetricExport.of(runtime, config, registry, sourceOf(config));
  const parts = makeParts(runtime, config, registry.add(meter(proxyMetrics)), options);
  const { server, address } = await listen(parts).catch(async (error: unknown) => {
    await closeParts(parts);
    throw error;
  });
  const remotingAddress = server.address;
  observe(parts, server);
  metricExport?.start();
  runtime.log.info('Proxy started', {
    grpc: formatAddress(address),
    remoting: formatAddress(remotingAddress),
  });
  const watch = watchAddressServer(parts);
  let closing: Promise<void> | undefined;
  void reachNameServer(parts, () => closing === undefined).then(() => parts.health.start());
  const close = (): Promise<void> =>
    (closing ??= drain(parts, server).then(async () => {
      watch?.stop();
      await Promise.all([metricExport?.stop(), parts.spans?.stop()]);
    }));
  const ready = (): boolean => parts.health.isReady;
  return { address, remotingAddress, registry, ready, close, [Symbol.asyncDispose]: close };
}

function makeShared(
  runtime: Runtime,
  config: ProxyConfig,
  metrics: ProxyMeter,
  { given, brokerClock = runtime.clock }: StartOptions,
) {
  const { clock, random } = runtime;
  const { memoryBytes } = runtime.disk;
  const bufferBytes = bufferBytesMaxOf(runtime.disk);
  const limits = connectionLimitsOf(runtime, config);
  const noteRefusal = refusalsOf(runtime, metrics);
  const toBrokers = new SharedLimits({
    clock,
    noteRefusal,
    connectionsMax: limits.toBrokers,
    bufferBytesMax: bufferBytes,
  });
  const isOpenByOmission = !config.authenticationEnabled && !given.has('authenticationEnabled');
  const tenants = { findTenant: (userName: string) => users?.findTenant(userName) };
  const cluster: Cluster = new Cluster(runtime, config, toBrokers, tenants, isOpenByOmission);
  const users = config.authenticationEnabled ? new Users(runtime, config, cluster) : undefined;
  const settlement = new Settlement(clock, cluster, config.enableBatchAck, noteRefusal);
  const spans = spansOf(runtime, config, metrics);
  return {
    spans,
    clock,
    random,
    bufferBytes,
    limits,
    config,
    cluster,
    users,
    settlement,
    noteRefusal,
    clients: new Clients({
      clock,
      cluster,
      noteRefusal,
      silenceMsMax: config.channelExpiredTimeout,
      bytesMax: Math.floor(memoryBytes * CLIENTS_MEMORY_SHARE),
    }),
    shares: new FairShares({
      clock,
      percent: () => config.fairSharePercent,
      delayFactor: () => config.fairShareDelayFactor,
    }),
    overload: overloadOf(clock, noteRefusal),
    sender: new Sender(clock, cluster, spans),
    sendLimit: new CallLimit(
      'grpcSends',
      config.grpcProducerThreadQueueCapacity,
      bufferBytes,
      noteRefusal,
    ),
    receiveLimit: new CallLimit(
      'grpcReceives',
      Math.floor(memoryBytes / MEMORY_PER_RECEIVE),
      bufferBytes,
      noteRefusal,
    ),
    popTurns: new DueSteps(clock, POP_MS),
    leases: new ReceiptHandleRenewal(
      { ...runtime, clock: brokerClock },
      config,
      settlement,
      noteRefusal,
    ),
    callLog: new CallLog(runtime, config.accessLog, metrics),
  };
}

function makeParts(
  runtime: Runtime,
  config: ProxyConfig,
  metrics: ProxyMeter,
  options: StartOptions,
) {
  const parts = makeShared(runtime, config, metrics, options);
  const { bufferBytes, limits, noteRefusal, users } = parts;
  const tokens = users && Tokens.open(plainOf(runtime), config);
  const access = users && new ProxyAccess({ ...parts, runtime, metrics, users, tokens });
  const handlers = handlersOf(parts);
  const service = new Service(runtime, handlers, parts.callLog, access);
  const http = new ApiService({ ...parts, runtime, handlers, access });
  const health = new Health();
  // Like a producer's heartbeat, an export needs a user but no right.
  const metricRelay = MetricRelay.of(runtime, config, (call, bytes) =>
    access?.checkCall('Heartbeat', calls.Heartbeat.request.fallback, call, bytes),
  );
  const grpc = new GrpcServer(runtime, {
    methods: new Map([
      ...service.methods,
      ...health.methods,
      ...reflectionMethods(),
      ...(metricRelay?.methods ?? []),
    ]),
    http,
    metadataNames: [...METADATA_NAMES, ...(access ? ACCESS_METADATA_NAMES : [])],
    // A request gets at most half of the buffer memory, because decoding copies it once.
    messageBytesMax: Math.min(config.grpcMaxInboundMessageSize, Math.floor(bufferBytes / 2)),
    budgetBytes: bufferBytes,
    overload: parts.overload,
    firstAccount: parts.shares.newcomers,
    ...limits.grpc,
    onDropped: (limit, remote) => noteRefusal(limit, { remote: formatAddress(remote) }),
    idleMs: config.grpcClientIdleTimeMills,
  });
  const relay = new Relay(parts, bufferBytes, access);
  return { ...parts, runtime, metrics, service, http, health, grpc, relay, metricRelay };
}

function spansOf(runtime: Runtime, config: ProxyConfig, metrics: ProxyMeter) {
  if (config.tracingTarget === '') return undefined;
  const spans = new SpanExport(runtime, config, sourceOf(config), metrics.gantry_proxy_spans_total);
  return new MessageSpans(runtime.clock, spans);
}

function sourceOf({ proxyClusterName, proxyName }: ProxyConfig): Source {
  return { role: 'proxy', cluster: proxyClusterName, instance: proxyName };
}

/** Half of the open-file limit is for connections to brokers, and a quarter for each client protocol. */
function connectionLimitsOf({ disk }: Runtime, { useTLS }: ProxyConfig) {
  const connectionsMax = connectionsMaxOf(disk, 1 / 4);
  // Each client needs a connection to each of its brokers. To allow that many, these connections are
  // limited only by the open-file limit. With TLS, memory limits them too.
  const plain = connectionsMaxOf({ openFilesMax: disk.openFilesMax, memoryBytes: Infinity }, 1 / 2);
  const ofClients = useTLS ? 1 / 2 : 1;
  return {
    grpc: { connectionsMax, tlsConnectionsMax: tlsConnectionsMaxOf(disk, ofClients) },
    remoting: { connectionsMax, tlsConnectionsMax: tlsConnectionsMaxOf(disk, ofClients / 2) },
    toBrokers: useTLS ? Math.min(plain, tlsConnectionsMaxOf(disk, 3 / 4)) : plain,
  };
}

type PartsOf<F extends (parts: never) => unknown> = Parameters<F>[0];

function handlersOf(
  parts: PartsOf<typeof routeHandlers> &
    PartsOf<typeof clientHandlers> &
    PartsOf<typeof producerHandlers> &
    PartsOf<typeof consumerHandlers>,
) {
  return {
    ...routeHandlers(parts),
    ...clientHandlers(parts),
    ...producerHandlers(parts),
    ...consumerHandlers(parts),
    ...pullHandlers(parts),
    ...liteHandlers(parts),
  };
}

/** One server accepts on both ports, and hands connections that speak HTTP to the gRPC server. */
async function listen({ runtime, config, relay, grpc, limits, shares, overload }: Parts) {
  const host = config.bindAddress;
  const address = { host, port: config.remotingListenPort };
  const server = await RemotingServer.listen(
    runtime,
    {
      address,
      ...limits.remoting,
      acceptsFirst: true,
      tls: serverTlsOf(runtime, config),
      isProxySender: proxySendersOf(config),
    },
    {
      dispatcher: relay,
      shares,
      overload,
      http2: (connection, remote, tls) => grpc.accept(connection, remote, tls),
      http1: (...accepted) => grpc.acceptHttp1(...accepted),
    },
  );
  try {
    const grpcOnly = { address: { host, port: config.grpcServerPort }, codes: new Set<number>() };
    return { server, address: await server.alsoListen(grpcOnly) };
  } catch (error) {
    await server.close();
    throw error;
  }
}

function watchAddressServer({ cluster, config, runtime }: Parts): NameServerWatch | undefined {
  const { namesrvDomain: domain, namesrvDomainSubgroup: subgroup } = config;
  if (domain === '') return undefined;
  const find = () => askAddressServer(runtime, { domain, subgroup });
  return new NameServerWatch(runtime, { periodMs: ADDRESS_SERVER_MS, find }, (addresses) => {
    cluster.nameServers.follow(addresses.map(formatAddress));
  });
}

async function reachNameServer(
  { cluster, runtime }: Parts,
  isRunning: () => boolean,
): Promise<void> {
  for (let attempt = 0; isRunning(); attempt++) {
    if ((await cluster.masters.names().catch(ignoreFailure)) !== undefined) return;
    if (attempt === 0) {
      runtime.log.warn('Waiting for a name server', { namesrvAddr: cluster.nameServers.addresses });
    }
    await sleep(runtime.clock, CONTACT_PAUSE_MS);
  }
}

/** Sends clients to other proxies and finishes their open calls. */
async function drain(parts: Parts, server: RemotingServer): Promise<void> {
  const { clock, config, clients, grpc, http, relay, service } = parts;
  const waitWhile = async (isBusy: () => boolean, limitMs: number): Promise<void> => {
    const endMs = clock.monotonicMs() + limitMs;
    while (isBusy() && clock.monotonicMs() < endMs) await sleep(clock, DRAIN_POLL_MS);
  };
  parts.health.stop();
  await server.stopAccepting();
  grpc.drain();
  relay.state = 'draining';
  await waitWhile(() => grpc.counts.connections + relay.sessions.size > 0, DRAIN_MS);
  relay.state = 'closing';
  clients.close();
  const endMs = clock.monotonicMs() + config.grpcShutdownTimeSeconds * 1000;
  const leftMs = (): number => endMs - clock.monotonicMs();
  await waitWhile(() => service.openCalls + http.openCalls + relay.openRequests > 0, leftMs());
  await server.close();
  // A connection ends when its client has read all responses.
  await waitWhile(() => grpc.counts.connections > 0, Math.max(DRAIN_MS, leftMs()));
  await closeParts(parts);
  parts.runtime.log.info('Proxy stopped');
}

async function closeParts({
  clients,
  cluster,
  grpc,
  leases,
  metricRelay,
  sender,
}: Parts): Promise<void> {
  clients.close();
  leases.close();
  grpc.close();
  await sender.close();
  await Promise.all([
    cluster.remoting.close(),
    cluster.perMessage.close(),
    cluster.ofUsers.close(),
    cluster.outages.close(),
    metricRelay?.close(),
  ]);
}

function observe(parts: Parts, server: RemotingServer): void {
  const { config, grpc, leases, metrics } = parts;
  const byProtocol = (ofGrpc: number, ofRemoting: number) => [
    { labels: { protocol: 'grpc' }, value: ofGrpc },
    { labels: { protocol: 'remoting' }, value: ofRemoting },
  ];
  observeLimits(metrics, server);
  showAccessMetrics(metrics);
  showInternalErrors(parts.runtime, metrics);
  metrics.rocketmq_proxy_up.labelled({ proxy_mode: config.proxyMode.toLowerCase() }).set(1);
  metrics.gantry_proxy_connections.observe(() => {
    const value = grpc.http1Connections;
    const others = byProtocol(grpc.counts.connections - value, server.counts.connections);
    return [...others, { labels: { protocol: 'http' }, value }];
  });
  metrics.gantry_proxy_protocol_errors_total.observe(() =>
    byProtocol(grpc.counts.protocolErrors, server.counts.malformedFrames),
  );
  metrics.gantry_proxy_renewed_messages.observe(() => [{ labels: {}, value: leases.size }]);
  metrics.gantry_proxy_clients.observe(() => {
    const all = [...parts.clients.all, ...parts.relay.sessions.values()].flatMap(
      ({ labels }) => labels ?? [],
    );
    const alike = [...Map.groupBy(all, (labels) => JSON.stringify(labels)).values()];
    return alike.map((list) => ({ labels: list[0] as ClientLabels, value: list.length }));
  });
}
