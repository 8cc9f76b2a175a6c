/**
 * A broker: receives, stores and delivers messages. This is the composition root, the only file in
 * this folder that knows how the parts are connected, started and stopped.
 *
 * One turn of the event loop: handle all input and append the messages; write the log once; send
 * the answers to messages that are safe; then, while producers prepare their next messages, update
 * queues and index and wake consumers.
 */

import { MetricsRegistry, parseLabels } from '../metrics/mod.ts';
import { brokerRequests, Failure, loadNativeCrc32 } from '../protocol/mod.ts';
import { dispatcher, type FastHandler, RemotingServer, serverTlsOf } from '../remoting/mod.ts';
import { type Address, formatAddress, parseAddress, type Runtime, sleep } from '../runtime/mod.ts';
import type { MessageStore } from '../store/mod.ts';
import { disconnect, watchClients } from './clients/client-handlers.ts';
import { type BrokerParts, openParts } from './components.ts';
import type { BrokerConfig } from './config.ts';
import { GroupAddress } from './failover/group-address.ts';
import { GroupPort } from './failover/group-port.ts';
import { observe } from './gauges.ts';
import { namedAsStore } from './name-of-store.ts';
import { fastPull } from './pulling/fast-pull.ts';
import { pullNames } from './pulling/pull-request.ts';
import { Registration } from './registration/registration.ts';
import type { Replication } from './replication/replication.ts';
import { timeOthers } from './request-times.ts';
import { type BrokerHandlers, handlersOf } from './requests.ts';
import type { BrokerRole } from './role.ts';
import { fastSend } from './sending/fast-send.ts';
import { fastEnd } from './transactions/fast-end.ts';

export interface BrokerOptions {
  /**
   * The properties file that the broker was started with. Settings changed by request are written
   * to it.
   */
  readonly configFile?: string | undefined;
  /** Names of the options that were set explicitly; if absent, all were. */
  readonly given?: ReadonlySet<string>;
}

export interface Broker extends AsyncDisposable {
  /** The address that the broker listens on. */
  readonly address: Address;
  readonly registry: MetricsRegistry;
  /** The names of the served requests. */
  readonly requests: readonly string[];
  /** The current role, master or slave. */
  readonly role: BrokerRole;
  /** What it has stored and copied, for tools in the same process. */
  readonly store: MessageStore;
  readonly replication: Replication;
  /** Whether the broker is running and clients can find it. */
  ready(): boolean;
  close(): Promise<void>;
}

/**
 * The second port is the first one minus this. It serves no pulls, so that sends never wait behind
 * them.
 */
const FAST_PORT_BELOW = 2;
const ANSWERS_WAIT_MS = 1000;
const ANSWERS_LOOK_MS = 2;

/**
 * Resolves when the broker listens; rejects with a `StoreError`, a `NetworkError` or a `DiskError`.
 * The broker then registers with name servers; `ready` returns true when that is done.
 */
export async function startBroker(
  runtime: Runtime,
  asked: BrokerConfig,
  { configFile, given }: BrokerOptions = {},
): Promise<Broker> {
  const config = given === undefined ? asked : namedAsStore(runtime, asked, given);
  const registry = new MetricsRegistry({
    cluster: config.brokerClusterName,
    node_type: 'broker',
    node_id: config.brokerName,
    ...parseLabels(config.metricsLabel),
  });
  const checksums = loadNativeCrc32();
  let schedule = (): void => undefined;
  const parts = await openParts(runtime, config, {
    registry,
    schedule: () => schedule(),
    onAssigned: () => registration.start(),
    onMaster: () => groupPort?.onElected(),
    onCutOff: () => groupPort?.onCutOff(),
  });
  watchStore(parts, () => schedule());
  const registration: Registration = new Registration({
    ...parts,
    onMaster: (master) => parts.replication.followMaster(master),
  });
  parts.role.onChange(() => registration.refresh());
  const handlers = handlersOf(parts, registration, configFile);
  let server: RemotingServer;
  let groupPort: GroupPort | undefined;
  try {
    server = await listen(parts, handlers);
    groupPort = await serveGroup(parts, server);
  } catch (error) {
    await parts.store.close();
    throw error;
  }
  schedule = () => server.schedule();
  // Messages received during the start may be synced by now and must be answered.
  schedule();
  const timers = start(parts, registration, server);
  const { address } = server;
  runtime.log.info('Broker started', {
    address: formatAddress(address),
    broker: config.brokerName,
    store: config.storePathRootDir,
    checksums,
  });
  let closing: Promise<void> | undefined;
  const stop = (): Promise<void> =>
    (closing ??= close(parts, registration, server, timers).then(() => groupPort?.close()));
  return {
    address,
    registry,
    requests: Object.keys(handlers),
    role: parts.role,
    store: parts.store,
    replication: parts.replication,
    ready: () =>
      closing === undefined && parts.membership?.hasRole !== false && registration.isKnown,
    close: stop,
    [Symbol.asyncDispose]: stop,
  };
}

async function listen(parts: BrokerParts, handlers: BrokerHandlers): Promise<RemotingServer> {
  const { runtime, config, metrics } = parts;
  const pulls = { ...parts, counts: parts.delivered, times: parts.pullTimes };
  const { bindAddress: host, listenPort: port } = config;
  const fast = new Map<number, FastHandler>([
    [brokerRequests.SEND_MESSAGE_V2.code, fastSend(parts)],
    [brokerRequests.END_TRANSACTION.code, fastEnd(parts)],
    ...pullNames.map((name) => [brokerRequests[name].code, fastPull(pulls, name)] as const),
  ]);
  const server = await RemotingServer.listen(
    runtime,
    {
      address: { host, port },
      idleMs: config.serverChannelMaxIdleTimeSeconds * 1000,
      // Senders that wait for the disk or for slaves need several turns, and would wait in each.
      gatheringMs: () => (parts.intake.waiting > 0 ? 0 : config.requestGatheringMicros / 1000),
      tls: serverTlsOf(runtime, config),
    },
    {
      dispatcher: dispatcher(runtime, brokerRequests, handlers, { onDone: timeOthers(metrics) }),
      fast,
      beforeAnswers: () => makeSafe(parts),
      afterAnswers: () => parts.store.commit(),
      onClosed: (connection) => {
        disconnect(parts, connection);
        parts.pop.polls.disconnect(connection);
      },
    },
  );
  try {
    await server.alsoListen({
      address: { host, port: port - FAST_PORT_BELOW },
      codes: fastCodes(),
    });
  } catch (error) {
    await server.close();
    throw error;
  }
  return server;
}

/** Lets clients reach whichever broker of the group is the master by one address. */
async function serveGroup(
  { config, membership, role, runtime }: BrokerParts,
  server: RemotingServer,
): Promise<GroupPort | undefined> {
  const { bindAddress: host, groupListenPort: port } = config;
  const groupAddress = parseAddress(config.groupAddress);
  if (membership === undefined) return undefined;
  if (port === 0) {
    if (groupAddress !== undefined) {
      role.whileMaster(new GroupAddress({ ...runtime, address: groupAddress, server }));
    }
    return undefined;
  }
  const groupPort = new GroupPort({
    ...runtime,
    address: { host, port },
    server,
    role,
    master: () => membership.master,
    isCutOff: () => membership.isCutOff,
  });
  try {
    await groupPort.listen();
  } catch (error) {
    await server.close();
    throw error;
  }
  return groupPort;
}

/** Writes messages before their answers are sent, and starts to save changed metadata. */
function makeSafe({ store, metadata, intake, delays, pop, replication }: BrokerParts): void {
  pop.endTurn();
  store.write();
  metadata.settle();
  intake.release(store.writtenEnd, replication.takeSafeEnd());
  delays.settle(store);
}

/** Must be called before the first request, so that no loss of a message goes unnoticed. */
function watchStore(
  { store, polling, pop, intake, delayService, timers, transactions }: BrokerParts,
  schedule: () => void,
): void {
  let { flushedEnd } = store;
  store.observe({
    onArrival: (queue) => {
      polling.onArrival(queue);
      delayService.onArrival(queue);
      timers?.onArrival(queue);
      transactions.onArrival(queue);
      pop.onArrival(queue);
    },
    onWatermark: () => {
      // Written messages are answered in the same turn. Only syncs end between turns and need a new
      // one.
      if (store.flushedEnd === flushedEnd) return;
      flushedEnd = store.flushedEnd;
      schedule();
    },
    onLost: (from) => {
      intake.refuse(from);
      timers?.onLost(from);
      pop.onLost();
    },
  });
}

function start(parts: BrokerParts, registration: Registration, server: RemotingServer): Timers {
  const { metadata, statistics, config } = parts;
  metadata.settle();
  metadata.start(config.flushConsumerOffsetInterval);
  statistics.start();
  parts.timers?.open();
  parts.role.start();
  // A broker without a role must not be in any route.
  if (parts.membership === undefined) registration.start();
  else parts.membership.start();
  observe(parts, server);
  return { clients: watchClients(parts) };
}

interface Timers {
  readonly clients: { cancel(): void };
}

/**
 * Stops the broker. This only saves work that recovery would otherwise do: if the process is killed
 * here, nothing is lost.
 */
async function close(
  parts: BrokerParts,
  registration: Registration,
  server: RemotingServer,
  timers: Timers,
): Promise<void> {
  const { admission, clock, polling, intake, metadata, statistics, store, runtime } = parts;
  await letTakeOver(parts);
  admission.stop();
  timers.clients.cancel();
  statistics.stop();
  parts.delayService.stop();
  parts.timers?.beginClose();
  parts.transactions.stop();
  polling.giveUpAll();
  parts.pop.finish();
  parts.coldReads.stop();
  // First leave the routes, so that clients use other brokers.
  await registration.stop();
  await parts.membership?.stop();
  // Wait until the senders of stored messages have their answers, which may need a sync. So does
  // the progress of delayed messages, without which the last ones would be delivered again.
  const isBusy = (): boolean =>
    !parts.pop.finish() || intake.waiting > 0 || !parts.delays.isSettled;
  const untilMs = clock.monotonicMs() + ANSWERS_WAIT_MS;
  while (isBusy() && clock.monotonicMs() < untilMs) await sleep(clock, ANSWERS_LOOK_MS);
  // Slaves were needed until here: senders may have waited for them.
  parts.role.stop();
  intake.stop();
  await server.close();
  metadata.stop();
  await parts.others.close();
  await parts.replication.close();
  await parts.timers?.close();
  await store.close();
  runtime.log.info('Broker stopped');
}

/** A master that stops lets another broker take over first, if there is one. */
async function letTakeOver({ membership, role, runtime }: BrokerParts): Promise<void> {
  if (membership === undefined || !role.isMaster) return;
  try {
    await membership.handOver();
  } catch (error) {
    if (!(error instanceof Failure)) throw error;
    runtime.log.warn('No other broker has taken over', { reason: error.message });
  }
}

function fastCodes(): ReadonlySet<number> {
  const rows = Object.values(brokerRequests);
  return new Set(
    rows
      .filter(({ servedBy }) => (servedBy as readonly string[]).includes('fast'))
      .map(({ code }) => code),
  );
}
