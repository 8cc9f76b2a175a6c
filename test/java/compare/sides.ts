/** The two sides of a comparison, Java and Gantry: two brokers, or two name servers. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import type { BrokerProcess } from '../../processes/broker-process.ts';
import { startBroker, startNameServer } from '../../processes/gantry.ts';
import { startJavaBroker, startJavaNameServer } from '../../processes/java.ts';
import type { Running } from '../../processes/running.ts';
import { Scratch } from '../../processes/scratch.ts';
import { JARS, type Release } from '../releases.ts';
import { prefixOf, type Server } from './steps.ts';

export interface Sides {
  readonly release: Release;
  /** The addresses of the servers. */
  readonly java: string;
  readonly gantry: string;
  /** A prefix for names that no earlier sequence has used. */
  newPrefix(): string;
}

export interface RunningSides extends Sides, AsyncDisposable {
  /** Returns the result of the work. If a server ends meanwhile, throws the end of its output. */
  during<T>(work: Promise<T>): Promise<T>;
}

/**
 * The Java virtual machine crashed. Once in about ten thousand requests, the Java broker reads
 * files of a deleted topic after it has unmapped them.
 */
export class PeerCrash extends Error {}

const HEAP = '-Xmx512m -XX:+UseSerialGC';
const lightQueues = { enableLmq: true, enableMultiDispatch: true };
/** On a busy machine Java would refuse waiting requests and constantly write its timer wheel. */
const options = {
  ...lightQueues,
  batchDeleteSubscriptionGroupMaxRate: 0,
  batchDeleteTopicMaxRate: 0,
  brokerFastFailureEnable: false,
  timerFlushIntervalMs: 3_600_000,
  // An example waits for this check.
  transactionCheckInterval: 1000,
  waitTimeMillsInSendQueue: 60_000,
};

/** Brokers know no name server, so only requests change the servers. */
export async function startSides(server: Server, release: Release): Promise<RunningSides> {
  await using started = new AsyncDisposableStack();
  const { path } = started.use(new Scratch());
  const place = server === 'broker' ? '1:10911' : '2:9876';
  const [java, gantry] = [`127.0.25.${place}`, `127.0.28.${place}`];
  silence(`${path}/java/java/broker/conf`);
  const starts: readonly Promise<Running | BrokerProcess>[] =
    server === 'broker'
      ? [
          startJavaBroker({ address: java, folder: `${path}/java`, options }, HEAP, JARS[release]),
          startBroker({ address: gantry, folder: `${path}/gantry`, options: lightQueues }),
        ]
      : [
          startJavaNameServer(java, `${path}/java`, JARS[release]),
          startNameServer(gantry, `${path}/gantry`),
        ];
  const servers = await Promise.all(starts.map(async (start) => started.use(await start)));
  const ended = Promise.race(servers.map(endOf));
  // `during` handles this rejection; at the end nobody does.
  ended.catch(() => undefined);
  const running = started.move();
  const newPrefix = prefixes(0);
  const during = async <T>(work: Promise<T>): Promise<T> => {
    try {
      return await Promise.race([work, ended]);
    } catch (error) {
      // The work may fail because of the ended server, before we notice its end.
      await Promise.race([ended, sleep(1000)]);
      throw error;
    }
  };
  return {
    release,
    java,
    gantry,
    newPrefix,
    during,
    [Symbol.asyncDispose]: () => running.disposeAsync(),
  };
}

/** The Java broker spends much of its time on its log, which nobody reads here. */
function silence(folder: string): void {
  mkdirSync(folder, { recursive: true });
  const nothing = '<configuration><root level="OFF"/></configuration>';
  writeFileSync(`${folder}/rmq.broker.logback.xml`, nothing);
}

/** Rejects when the server ends. */
async function endOf(server: Running | BrokerProcess): Promise<never> {
  const process = 'process' in server ? server.process : server;
  const { code, signal } = await process.exited;
  const words = process.tail();
  const Reason = words.includes('detected by the Java Runtime Environment') ? PeerCrash : Error;
  throw new Reason(`A server ended with ${code ?? signal ?? 'an error'}: ${words}`);
}

/** Makes prefixes by counting up from `first`. */
function prefixes(first: number): () => string {
  let sequence = first;
  return () => prefixOf(sequence++);
}
