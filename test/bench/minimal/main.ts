/**
 * Runs minimal programs: each does only what its load cannot do without, and so shows a limit for
 * the part of the benchmark with the same name. `node test/bench/minimal/main.ts [PARTS] [RUNS] [SECONDS]`
 */
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { loadNativeCrc32 } from '../../../protocol/mod.ts';
import type { Address } from '../../../runtime/mod.ts';
import { nodeRuntime } from '../../../runtime/node/mod.ts';
import { Scratch } from '../../processes/scratch.ts';
import { APPLICATION, type Kind } from '../frames.ts';
import { buildLoad, consumeLoad, pullLoad, sendLoad, type Target } from '../load.ts';
import { settleDisk, settleMemory } from '../machine.ts';
import { writeCertificate } from '../sides/certificate.ts';
import { copyLog, serveLog } from './copy.ts';
import { type Accept, NO_EVENTS } from './peer.ts';
import { consume, servePulls } from './pulls.ts';
import { QUEUE_MESSAGES, writeLog } from './records.ts';
import { serveMaster, serveReplica } from './secured.ts';
import { DELAY_MS, serveDelays, serveTransactions } from './stored-twice.ts';

interface Run extends Address, Target {
  readonly folder: string;
  readonly seconds: number;
}

/** By their units. */
type Figures = Readonly<Record<string, number>>;

interface Program {
  /** Runs in a process of its own, like each replica. */
  serve(logPath: string, replicas: readonly Address[]): Accept | Promise<Accept>;
  measure(run: Run): Promise<Figures>;
  readonly replicas?: number;
  readonly warmRuns?: number;
  /** The parent of its folder. */
  readonly disk?: string;
}

const { network } = nodeRuntime();
const host = '127.0.0.1';
const RATE = 'messages/s';
const REPLICA = 'replica';
const FULL = { connections: 16, depth: 16 };
const PACED = { connections: 4, ratePerSecond: 10_000 };
const group = { serve: serveMaster, replicas: 2, warmRuns: 9 };
const programs: Readonly<Record<string, Program>> = {
  production: { ...group, measure: (run) => secured(run, FULL) },
  'production-latency': { ...group, measure: (run) => secured(run, PACED) },
  'production-tmpfs': { ...group, measure: (run) => secured(run, PACED), disk: '/dev/shm' },
  'auth-tls': { serve: serveMaster, warmRuns: 3, measure: (run) => secured(run, FULL) },
  pull: { serve: servePulls, measure: pull },
  'our-consumer': {
    serve: servePulls,
    measure: async ({ port }) =>
      perSecond(RATE, consume(await network.dial({ host, port }, NO_EVENTS, 3000))),
  },
  copy: {
    serve: serveLog,
    measure: ({ port, folder }) => perSecond('MB/s', copyLog({ host, port }, `${folder}/copy`)),
  },
  delayed: { serve: serveDelays, measure: (run) => send(run, 'delayed', DELAY_MS) },
  transactions: { serve: serveTransactions, measure: (run) => send(run, 'half', 0) },
};

loadNativeCrc32();
if (process.send === undefined) await measureAll(...process.argv.slice(2));
else await serve(...process.argv.slice(2));

async function measureAll(names = Object.keys(programs).join(), runs = '5', seconds = '2') {
  buildLoad(['remoting-load']);
  for (const name of names.split(',')) {
    const program = requireProgram(name);
    const { warmRuns = 1 } = program;
    using stack = new DisposableStack();
    const folder = stack.use(new Scratch(program.disk)).path;
    writeLog(`${folder}/log`);
    writeCertificate(folder);
    const start = async (role: string, ports: readonly number[] = []) => {
      const child = stack.use(
        fork(import.meta.filename, [role, `${folder}/log`, ...ports.map(String)]),
      );
      const [{ port }] = (await once(child, 'message')) as [Address];
      return { host, port, address: `${host}:${port}`, pid: child.pid ?? 0 };
    };
    const replicas = await Promise.all(
      Array.from({ length: program.replicas ?? 0 }, () => start(REPLICA)),
    );
    const server = await start(
      name,
      replicas.map(({ port }) => port),
    );
    const otherPids = replicas.map(({ pid }) => pid);
    await settleMemory(0);
    const results: Figures[] = [];
    while (results.length < warmRuns + Number(runs)) {
      settleDisk();
      results.push(
        await program.measure({ ...server, otherPids, folder, seconds: Number(seconds) }),
      );
    }
    console.log(`${name}: ${summarize(results.slice(warmRuns))}`);
  }
}

function summarize(results: readonly Figures[]): string {
  const texts = Object.keys(results[0] ?? {}).map((unit) => {
    const values = results.map((figures) => Number(figures[unit]?.toPrecision(3)));
    values.sort((one, other) => one - other);
    return `${values[values.length >> 1]} ${unit} (${values[0]}–${values.at(-1)})`;
  });
  return texts.join(', ');
}

async function serve(name = '', logPath = '', ...ports: string[]): Promise<void> {
  const replicas = ports.map((port) => ({ host, port: Number(port) }));
  const accept =
    name === REPLICA ? serveReplica(logPath) : await requireProgram(name).serve(logPath, replicas);
  const { address } = await network.listen({ host, port: 0 }, accept);
  process.send?.(address);
  process.on('disconnect', () => process.exit());
}

function requireProgram(name: string): Program {
  const program = programs[name];
  if (program !== undefined) return program;
  throw new Error(`"${name}" is none of ${Object.keys(programs).join(', ')}`);
}

async function pull(run: Run): Promise<Figures> {
  const shape = { connections: 8, depth: 4, seconds: run.seconds, warmSeconds: 0 };
  const load = await pullLoad(run, { ...shape, first: 0, end: QUEUE_MESSAGES }, run.folder);
  return { [RATE]: load.messagesPerSecond };
}

async function send(run: Run, kind: Kind, delayMs: number): Promise<Figures> {
  const shape = { ...FULL, kind, seconds: 1.5 * run.seconds, warmSeconds: 0 };
  const load = await sendLoad(run, shape, run.folder);
  await sleep(delayMs);
  return { [RATE]: load.perSecond };
}

/** A group has consumers too. */
async function secured(run: Run, pace: typeof FULL | typeof PACED): Promise<Figures> {
  const target = { ...run, user: APPLICATION, hasTls: true };
  const shape = { ...pace, seconds: run.seconds, warmSeconds: 0.5 };
  const consumers = { perQueue: 1, from: 'newest', commits: true } as const;
  const load = await (run.otherPids?.length
    ? consumeLoad(target, shape, consumers, run.folder)
    : sendLoad(target, shape, run.folder));
  const speed = pace === FULL ? { [RATE]: load.messagesPerSecond } : { 'ms p99': load.p99Ms };
  return { ...speed, 'µs CPU': load.brokerCpuUs, 'µs main thread': load.usage.mainThreadUs };
}

async function perSecond(unit: string, count: Promise<number>): Promise<Figures> {
  const startedMs = performance.now();
  return { [unit]: ((await count) * 1000) / (performance.now() - startedMs) };
}
