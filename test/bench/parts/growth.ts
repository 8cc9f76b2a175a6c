/**
 * Parts that show how the broker behaves as topics, connections, stored messages or running time
 * grow: the same load is repeated with more and more of them. Most runs have their own broker.
 */
import { execFileSync } from 'node:child_process';
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { makeTopics, storedCount } from '../admin.ts';
import type { Figures } from '../figures.ts';
import { BENCH_QUEUES, manyTopic } from '../frames.ts';
import { consumeLoad, type Load, type Shape, sendLoad } from '../load.ts';
import { memoryOf, settleDisk } from '../machine.ts';
import {
  acceptedPerSecond,
  closed,
  open,
  type Part,
  type Preparation,
  ROCKETMQ,
  type Run,
  SENDS,
  send,
} from '../run.ts';

const GROWN_TO = [10, 1000, 10_000] as const;
const RATE = 20_000;
/** The requests that a timed start sends. */
const FIRST_SEND = { sent: 1, answered: 1, accepted: 1 };
const UNTIL_DONE = { seconds: 3600, warmSeconds: 0 };
const FILLING = { connections: 16, depth: 16, ...UNTIL_DONE };
/** One more than a quiet queue keeps in memory. */
const FIRST_MESSAGES = 33;
const TOPICS_BESIDE = 60_000;
/** Time for a broker to save all topics. */
const SAVED_MS = 3000;
/** The size of a message with a body of 1 KiB in the log, roughly. */
const RECORD_BYTES = 1270;

const LONG = { tier: 'long', families: ROCKETMQ, needs: [SENDS] } as const;

/** The figures of every part in this file. */
function grown<N extends string>(name: N, load: Load, run: Run) {
  return {
    [`${name}P99`]: load.p99Ms,
    [`${name}Max`]: load.maxMs,
    [`${name}Cpu`]: load.brokerCpuUs,
    [`${name}Memory`]: memoryOf(run.bench.pid).anonymousMiB,
  } as Figures;
}

async function fill(run: Run, messages: number, bodyBytes = 1024): Promise<void> {
  if (messages <= 0) return;
  await send(run, { ...FILLING, bodyBytes, answersMax: messages });
}

/** Sends at the fixed rate, then at full speed. */
async function measure(run: Run, name: string, shape: Partial<Shape> = {}): Promise<Figures> {
  const { connections = 16, topics } = shape;
  const load = (pace: Shape): Promise<Load> =>
    topics === undefined ? send(run, pace) : sendToTopics(run, topics, pace);
  const figures = grown(name, await load(open(run, connections, RATE)), run);
  const full = await load(closed(run, connections, shape.depth ?? 16));
  return { ...figures, [`${name}Rate`]: full.perSecond };
}

async function restart(run: Run, name: string): Promise<Figures> {
  settleDisk();
  await run.bench.restart();
  run.ran(FIRST_SEND);
  return { [`${name}Start`]: run.bench.readyMs };
}

function storedPart(session: 'stored' | 'huge', steps: readonly number[], bodyBytes: number): Part {
  return {
    session,
    ...LONG,
    async run(run) {
      const figures: Figures = {};
      for (const millions of steps) {
        const name = `stored${millions}`;
        const stored = await storedCount(run.bench.address);
        await fill(run, millions * 1e6 - stored, bodyBytes);
        Object.assign(figures, await restart(run, name), await measure(run, name));
      }
      return figures;
    },
  };
}

/** Sends to `topics` topics in turn. Such messages are not among those that a side counts. */
async function sendToTopics(run: Run, topics: number, shape: Shape): Promise<Load> {
  const load = await sendLoad(run.bench, { ...shape, topics }, run.folder);
  run.ran({ sent: load.sent, answered: load.answered, accepted: 0 });
  return load;
}

/** The first messages of each queue create its files, which is not measured. */
async function makeUsedTopics(run: Run, from: number, topics: number): Promise<void> {
  const names = Array.from({ length: topics - from }, (_, index) => manyTopic(from + index));
  await makeTopics(run.bench.address, names);
  const answersMax = topics * BENCH_QUEUES * FIRST_MESSAGES;
  await sendToTopics(run, topics, { ...FILLING, answersMax });
}

const manyOf = ({ size }: Run): number => (size.brief ? 20 : 10_000);

const usedTopics = (title: string, countOf: (run: Run) => number): Preparation => ({
  title,
  before: (run) => makeUsedTopics(run, 0, countOf(run)),
  window: async (run) => (await sendToTopics(run, countOf(run), closed(run, 16, 16))).perSecond,
});

export const growthParts = {
  // A broker is busy with many queues long after their load, so these two parts do not alternate.
  'few-topics': {
    session: 'many-topics',
    tier: 'main',
    families: ['gantry'],
    needs: [usedTopics('few topics', () => 10)],
    run: async (run) => ({
      fewTopics: acceptedPerSecond(await sendToTopics(run, 10, closed(run, 16, 16))),
    }),
  },
  'many-topics': {
    session: 'many-topics',
    tier: 'main',
    families: ['gantry'],
    needs: [usedTopics('many topics', manyOf)],
    async run(run) {
      const load = await sendToTopics(run, manyOf(run), closed(run, 16, 16));
      const manyTopics = acceptedPerSecond(load);
      const manyTopicsShare = manyTopics / (run.earlier.fewTopics ?? NaN);
      return { manyTopics, manyTopicsShare, manyTopicsMax: load.maxMs };
    },
  },
  topics: {
    session: 'topics',
    ...LONG,
    async run(run) {
      const figures: Figures = {};
      let made = 0;
      for (const topics of GROWN_TO) {
        if (topics * BENCH_QUEUES > run.bench.queuesMax) {
          console.log(`  ${topics} topics are left out: this broker needs a higher \`ulimit -n\``);
          break;
        }
        await makeUsedTopics(run, made, topics);
        made = topics;
        const name = `topics${topics}`;
        Object.assign(figures, await measure(run, name, { topics }), await restart(run, name));
      }
      return figures;
    },
  },
  create: {
    session: 'create',
    ...LONG,
    async run(run) {
      const names = Array.from({ length: TOPICS_BESIDE }, (_, index) => manyTopic(index));
      await makeTopics(run.bench.address, names);
      // Only the creation of further topics is measured.
      await sleep(SAVED_MS);
      const sending = send(run, open(run, 4, 5000));
      const took: number[] = [];
      for (let made = 0; made < run.size.seconds; made++) {
        const startedMs = performance.now();
        await makeTopics(run.bench.address, [`made-${made}`]);
        took.push(performance.now() - startedMs);
        await sleep(500);
      }
      const load = await sending;
      return {
        create: Math.max(...took),
        createBesideP99: load.p99Ms,
        createBesideMax: load.maxMs,
      };
    },
  },
  connections: {
    session: 'connections',
    ...LONG,
    async run(run) {
      const figures: Figures = {};
      for (const connections of GROWN_TO) {
        const name = `connections${connections}`;
        Object.assign(figures, await measure(run, name, { connections, depth: 1 }));
      }
      return figures;
    },
  },
  stored: storedPart('stored', [1, 10], 1024),
  // With small bodies, so that they need 30 GB and not 130.
  huge: storedPart('huge', [100], 16),
  backlog: {
    session: 'backlog',
    ...LONG,
    async run(run) {
      const { bench, folder } = run;
      await fill(run, Math.ceil((run.size.backlogGiB * 2 ** 30) / RECORD_BYTES));
      const beside = open(run, 4, 5000);
      const alone = await send(run, beside);
      settleDisk();
      dropFromPageCache(bench.storeFolder);
      const backlogDirect = readLog(bench.storeFolder, ['iflag=direct']);
      const backlogDisk = readLog(bench.storeFolder, []);
      dropFromPageCache(bench.storeFolder);
      const reading = { perQueue: 1, from: 'oldest' } as const;
      const load = await consumeLoad(bench, { ...beside, ...UNTIL_DONE }, reading, folder);
      run.ran(load);
      return {
        backlog: load.messagesPerSecond,
        backlogDisk,
        backlogDirect,
        backlogBesideP99: load.p99Ms,
        backlogAloneP99: alone.p99Ms,
      };
    },
  },
  long: {
    session: 'long',
    ...LONG,
    async run(run) {
      const figures: Figures = {};
      const shape = { ...open(run, 16, RATE), seconds: 60 };
      const waiting = { perQueue: 1, from: 'newest' } as const;
      for (let minute = 1; minute <= run.size.minutes; minute++) {
        const load = await consumeLoad(run.bench, shape, waiting, run.folder);
        run.ran(load);
        if (minute === 1) Object.assign(figures, grown('longFirst', load, run));
        Object.assign(figures, grown('longLast', load, run));
        const memory = figures.longLastMemory?.toFixed(0);
        console.log(`  minute ${minute}: p99 ${load.p99Ms} ms, ${memory} MiB`);
      }
      return figures;
    },
  },
} as const satisfies Readonly<Record<string, Part>>;

function logFiles(storeFolder: string): string[] {
  const folder = join(storeFolder, 'commitlog');
  return readdirSync(folder)
    .filter((name) => /^\d+$/.test(name))
    .sort()
    .map((name) => join(folder, name));
}

/** Makes the kernel drop the log from its page cache, so that all reads come from the disk. */
function dropFromPageCache(storeFolder: string): void {
  for (const path of logFiles(storeFolder)) dd(path, ['iflag=nocache', 'count=0']);
}

/** The rate, in messages per second, at which a program that does nothing else reads the log. */
function readLog(storeFolder: string, options: readonly string[]): number {
  // The last two may be partly empty.
  const paths = logFiles(storeFolder).slice(0, -2);
  const [first = ''] = paths;
  const startedMs = performance.now();
  for (const path of paths) dd(path, ['of=/dev/null', 'bs=2M', ...options]);
  const seconds = (performance.now() - startedMs) / 1000;
  return (paths.length * statSync(first).size) / recordBytesOf(storeFolder) / seconds;
}

/** The size of the first message of the topic in the log. A log may begin with other records. */
export function recordBytesOf(storeFolder: string): number {
  const start = dd(logFiles(storeFolder)[0] ?? '', ['bs=512K', 'count=1']);
  for (let at = 0; ;) {
    const bytes = start.readInt32BE(at);
    if (bytes <= 0) throw new Error('The log does not begin with messages of the benchmark');
    if (start.subarray(at, at + bytes).includes('order-20250919')) return bytes;
    at += bytes;
  }
}

function dd(path: string, options: readonly string[]): Buffer {
  return execFileSync('dd', [`if=${path}`, 'status=none', ...options]);
}
