/**
 * Runs minimal programs: each does only what its load cannot do without, and so shows a limit for
 * the part of the benchmark with the same name. `node bench/minimal/main.ts [PARTS] [RUNS] [SECONDS]`
 */
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { loadNativeCrc32 } from '../../protocol/mod.ts';
import type { Address } from '../../runtime/mod.ts';
import { nodeRuntime } from '../../runtime/node/mod.ts';
import { Scratch } from '../../test/processes/scratch.ts';
import type { Kind } from '../frames.ts';
import { buildLoad, pullLoad, sendLoad, type Target } from '../load.ts';
import { settleDisk, settleMemory } from '../machine.ts';
import { copyLog, serveLog } from './copy.ts';
import { type Accept, NO_EVENTS } from './peer.ts';
import { consume, servePulls } from './pulls.ts';
import { QUEUE_MESSAGES, writeLog } from './records.ts';
import { DELAY_MS, serveDelays, serveTransactions } from './stored-twice.ts';

interface Run extends Address, Target {
  readonly folder: string;
  readonly seconds: number;
}

interface Program {
  readonly unit: string;
  /** Runs in a process of its own. */
  serve(logPath: string): Accept;
  measure(run: Run): Promise<number>;
}

const { network } = nodeRuntime();
const host = '127.0.0.1';
const unit = 'messages/s';
const programs: Readonly<Record<string, Program>> = {
  pull: { unit, serve: servePulls, measure: pull },
  'our-consumer': {
    unit,
    serve: servePulls,
    measure: async ({ port }) =>
      perSecond(consume(await network.dial({ host, port }, NO_EVENTS, 3000))),
  },
  copy: {
    unit: 'MB/s',
    serve: serveLog,
    measure: ({ port, folder }) => perSecond(copyLog({ host, port }, `${folder}/copy`)),
  },
  delayed: { unit, serve: serveDelays, measure: (run) => send(run, 'delayed', DELAY_MS) },
  transactions: { unit, serve: serveTransactions, measure: (run) => send(run, 'half', 0) },
};

loadNativeCrc32();
if (process.send === undefined) await measureAll(...process.argv.slice(2));
else await serve(...process.argv.slice(2));

async function measureAll(names = Object.keys(programs).join(), runs = '5', seconds = '2') {
  buildLoad(['remoting-load']);
  using scratch = new Scratch();
  const folder = scratch.path;
  writeLog(`${folder}/log`);
  for (const name of names.split(',')) {
    const program = requireProgram(name);
    using child = fork(import.meta.filename, [name, `${folder}/log`]);
    const [{ port }] = (await once(child, 'message')) as [Address];
    const server = { host, port, address: `${host}:${port}`, pid: child.pid ?? 0 };
    await settleMemory(0);
    const rates: number[] = [];
    for (let number = 0; number <= Number(runs); number++) {
      settleDisk();
      const rate = await program.measure({ ...server, folder, seconds: Number(seconds) });
      // The first run is the warm-up.
      if (number > 0) rates.push(Math.round(rate));
    }
    rates.sort((one, other) => one - other);
    console.log(
      `${name}: ${rates[rates.length >> 1]} ${program.unit} (${rates[0]}–${rates.at(-1)})`,
    );
  }
}

async function serve(name = '', logPath = ''): Promise<void> {
  const { address } = await network.listen({ host, port: 0 }, requireProgram(name).serve(logPath));
  process.send?.(address);
  process.on('disconnect', () => process.exit());
}

function requireProgram(name: string): Program {
  const program = programs[name];
  if (program !== undefined) return program;
  throw new Error(`"${name}" is none of ${Object.keys(programs).join(', ')}`);
}

async function pull(run: Run): Promise<number> {
  const shape = { connections: 8, depth: 4, seconds: run.seconds, warmSeconds: 0 };
  const load = await pullLoad(run, { ...shape, first: 0, end: QUEUE_MESSAGES }, run.folder);
  return load.messagesPerSecond;
}

async function send(run: Run, kind: Kind, delayMs: number): Promise<number> {
  const shape = { connections: 16, depth: 16, kind, seconds: 1.5 * run.seconds, warmSeconds: 0 };
  const load = await sendLoad(run, shape, run.folder);
  await sleep(delayMs);
  return load.perSecond;
}

async function perSecond(count: Promise<number>): Promise<number> {
  const startedMs = performance.now();
  return ((await count) * 1000) / (performance.now() - startedMs);
}
