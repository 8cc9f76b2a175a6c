/**
 * The program of a broker's thread in a broker container. It does for the thread what `role.ts` does
 * for a process. Here `process.exit` ends only the thread, so no more code of this broker runs after a
 * bug. At its next start, the broker recovers its store as it does after a crash.
 */
import { statSync } from 'node:fs';
import { resolve } from 'node:path';
import { parentPort, workerData } from 'node:worker_threads';
import {
  type Broker,
  type BrokerConfig,
  brokerSchema,
  logFoldersOf,
  startBroker,
  withStoredNames,
} from '../../broker/mod.ts';
import { CommandError, exitCodes, exitNameOf, ownVersion } from '../../runtime/command/mod.ts';
import { logNotes } from '../../runtime/config/mod.ts';
import { printPage } from '../../runtime/metrics/mod.ts';
import { endOfTurn, type Runtime } from '../../runtime/mod.ts';
import { configuration } from '../configuration.ts';
import { serverRuntime } from '../server-runtime.ts';
import { tierThreads } from '../tier-threads.ts';
import {
  type BrokerFacts,
  type BrokerIdentity,
  formatIdentity,
  type Inherited,
  keysWithoutEffect,
} from './server/mod.ts';
import type { Order, Report, ThreadData } from './thread-messages.ts';

const READY_POLL_MS = 100;
const FILE_BYTES_MAX = 1024 * 1024;

const { file, inherited, readyAtNs, beats } = workerData as ThreadData;

process.on('uncaughtException', fail);
process.on('unhandledRejection', fail);
try {
  serve();
} catch (error) {
  fail(error);
}

function serve(): void {
  requireSmallFile();
  const { config, given, notes, overridden } = configuration(brokerSchema, {
    file,
    assignments: [],
    inherited,
  });
  const machine = serverRuntime();
  const facts = factsOf(withStoredNames(machine, config, given));
  const name = formatIdentity(facts.identity);
  const log = machine.log.with({ containerBroker: name });
  let broker: Broker | undefined;
  const start = async (parts: number): Promise<void> => {
    logNotes(log, notes);
    const keys = keysWithoutEffect(config, given);
    if (keys.length > 0) log.warn('Settings without effect: those of the container hold', { keys });
    const options = {
      configFile: file,
      given,
      overridden,
      labels: { container_broker: name },
      openTierThreads: tierThreads,
      version: ownVersion(),
    };
    broker = await startBroker({ ...partOf(machine, parts), log }, config, options);
    reportReadiness(machine, broker);
    report({ kind: 'started' });
  };
  const inherit = (changes: Inherited): void => {
    const taken = Object.fromEntries(Object.entries(changes).filter(([key]) => !given.has(key)));
    if (broker === undefined) Object.assign(config, taken);
    else broker.follow(taken);
  };
  const obey = async (order: Order): Promise<void> => {
    if (order.kind === 'start') await start(order.parts);
    if (order.kind === 'inherit') inherit(order.changes);
    if (order.kind !== 'close') return;
    await broker?.close();
    process.exit(exitCodes.Done.code);
  };
  let lastOrder = Promise.resolve();
  parentPort?.on('message', (order: Order) => {
    // Answer a metrics scrape at once, even while the broker is still starting.
    if (order.kind === 'printMetrics') void reportMetrics(machine, broker);
    else lastOrder = lastOrder.then(() => obey(order));
  });
  report({ kind: 'opened', facts });
}

/** Accepts only a small regular file, because a request may name a device or an endless pipe. */
function requireSmallFile(): void {
  const facts = statSync(file, { throwIfNoEntry: false });
  if (facts === undefined || (facts.isFile() && facts.size <= FILE_BYTES_MAX)) return;
  throw new CommandError('Refused', `Cannot read ${file}: expected a file of at most 1 MiB`);
}

function factsOf(config: BrokerConfig): BrokerFacts {
  const { readOnly, writable } = logFoldersOf(config);
  const ofDledger = config.enableDLegerCommitLog ? config.storePathDLedgerCommitLog : '';
  const folders = [...writable, ...readOnly, ofDledger].filter((folder) => folder !== '');
  return {
    identity: identityOf(config),
    logFolders: folders.map((folder) => resolve(folder)),
    needsSignatures: config.authenticationEnabled,
  };
}

/** A configured master has the id 0. A DLedger broker takes its id from `dLegerSelfId`. */
function identityOf(config: BrokerConfig): BrokerIdentity {
  const { brokerClusterName: clusterName, brokerName } = config;
  if (config.enableDLegerCommitLog) {
    return { clusterName, brokerName, brokerId: Number(config.dLegerSelfId.slice(1)) };
  }
  const isMaster = config.brokerRole !== 'SLAVE' && !config.enableControllerMode;
  return { clusterName, brokerName, brokerId: isMaster ? 0 : config.brokerId };
}

/** A runtime with one share of the memory and open files, from which the broker derives its limits. */
function partOf(machine: Runtime, parts: number): Runtime {
  const { disk } = machine;
  const memoryBytes = Math.floor(disk.memoryBytes / parts);
  const openFilesMax = Math.floor(disk.openFilesMax / parts);
  return { ...machine, disk: { ...disk, memoryBytes, openFilesMax } };
}

function reportReadiness({ clock }: Runtime, broker: Broker): void {
  const poll = (): void => {
    Atomics.add(beats, 0, 1);
    Atomics.store(readyAtNs, 0, broker.ready() ? process.hrtime.bigint() : 0n);
  };
  poll();
  clock.every(READY_POLL_MS, poll);
}

async function reportMetrics({ clock }: Runtime, broker: Broker | undefined): Promise<void> {
  const page = broker === undefined ? '' : await printPage(broker.registry, () => endOfTurn(clock));
  report({ kind: 'metrics', page });
}

function report(message: Report): void {
  parentPort?.postMessage(message, []);
}

function fail(error: unknown): void {
  const { name, message, stack = '' } = error instanceof Error ? error : new Error(String(error));
  report({ kind: 'failed', name, message, stack, exit: exitNameOf(error) });
  process.exit(exitCodes.Failed.code);
}
