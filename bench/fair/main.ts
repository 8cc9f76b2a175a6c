/**
 * One tenant floods a broker, and another one measures its sends. Prints a row for each flood, and ends
 * with 1 if the quiet tenant has lost a call. The method is in docs/concepts/fair-shares.md.
 */
import { execFileSync, fork } from 'node:child_process';
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { spreadOf } from '../statistics.ts';
import { type Flood, Flooder, floods } from './floods.ts';
import type { Seen } from './quiet.ts';
import { type Servers, startServers } from './servers.ts';

const { values: options, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    rounds: { type: 'string', default: '5' },
    seconds: { type: 'string', default: '1' },
    warm: { type: 'string', default: '3' },
    /** Measures only the rate of the flood, without the quiet tenant. */
    alone: { type: 'boolean', default: false },
    folder: { type: 'string' },
    /** Also sends the flood to a second broker, at the rate that the first one has served. */
    control: { type: 'boolean', default: false },
    /** A setting of brokers and proxies, such as `fairSharePercent=0`. */
    set: { type: 'string', multiple: true, default: [] },
  },
});
const PHASE_MS = 1000 * Number(options.seconds);
const SETTLE_MS = 100;

interface Phase extends Seen {
  readonly perMs: number;
}

async function start(stack: AsyncDisposableStack, flood: Flood, port: number) {
  const [hasProxy, ofBroker] = [flood.proxy !== undefined, flood.settings ?? []];
  const { folder, set: ofBoth } = options;
  const onStarted = (pid: number, hasClients: boolean) => pin(pid, hasClients ? '1' : '0');
  const servers = await startServers(stack, {
    port,
    folder,
    hasProxy,
    ofBroker,
    ofBoth,
    onStarted,
  });
  await flood.prepare?.(servers);
  return { servers, flooder: new Flooder(flood, servers) };
}

/** Pins a main thread. Linux would wake a client on the core of its server, where it has to wait. */
function pin(pid: number, cores: string): void {
  execFileSync('taskset', ['-pc', cores, String(pid)]);
}

/** The flooder runs only while the quiet tenant does not need their core. */
function schedule(policy: string): void {
  execFileSync('chrt', [policy, '--all-tasks', '--pid', '0', String(process.pid)]);
}

function startQuiet(
  stack: AsyncDisposableStack,
  { port }: Servers,
  { proxy }: Flood,
): () => Promise<Seen> {
  const child = fork(new URL('quiet.ts', import.meta.url), [String(port), proxy ?? '']);
  pin(child.pid ?? 0, '0');
  stack.defer(() => void child.kill());
  return async () => {
    child.send('report');
    return ((await once(child, 'message')) as [Seen])[0];
  };
}

async function measure(name: string, flood: Flood): Promise<void> {
  await using stack = new AsyncDisposableStack();
  const first = await start(stack, flood, 21_911);
  const second = options.control ? await start(stack, flood, 21_931) : undefined;
  if (options.alone) return await measureAlone(name, first.flooder);
  const report = startQuiet(stack, first.servers, flood);
  pin(process.pid, '0');
  stack.defer(() => pin(process.pid, '0,1'));
  schedule('--idle');
  stack.defer(() => schedule('--other'));
  let failed = 0;
  const take = async (): Promise<Seen> => {
    const seen = await report();
    failed += seen.failed + seen.open;
    return seen;
  };
  const run = async (side: typeof second, ms: number, perMs?: number): Promise<Phase> => {
    if (side) flood.beforeEach?.(side.servers);
    await take();
    const [startMs, before] = [performance.now(), side?.flooder.answers ?? 0];
    await (side?.flooder.run(() => performance.now() < startMs + ms, perMs) ?? sleep(ms));
    const rate = ((side?.flooder.answers ?? 0) - before) / (performance.now() - startMs);
    const seen = await take();
    if (side) await sleep(flood.laterMs ?? SETTLE_MS);
    return { ...seen, perMs: rate };
  };
  // In two parts, so that the end and the start of a flood get warm too.
  const warmMs = 500 * Number(options.warm);
  for (const side of second ? [second, second, first, first] : [first, first]) {
    await run(side, warmMs);
  }
  const [quiet, flooded, control]: [Phase[], Phase[], Phase[]] = [[], [], []];
  // What the flood causes later must fall into its phase.
  const floodMs = PHASE_MS + (flood.laterMs ?? 0);
  for (let round = 0; round < Number(options.rounds); round++) {
    quiet.push(await run(undefined, PHASE_MS));
    flooded.push(await run(first, floodMs));
    if (second) control.push(await run(second, floodMs, flooded[round]?.perMs));
  }
  printRow(name, { quiet, flooded, control }, failed, first.flooder);
}

function printRow(
  name: string,
  { quiet, flooded, control }: Record<'quiet' | 'flooded' | 'control', Phase[]>,
  failed: number,
  { answers, refusals, lastRefusal }: Flooder,
): void {
  const rate = spreadOf(flooded.map(({ perMs }) => 1000 * perMs))?.median.toFixed(0);
  const refused = `${((100 * refusals) / answers).toFixed(0)} % ${/"remark":"(.{0,60})/.exec(lastRefusal)?.[1] ?? ''}`;
  console.log(
    `| ${[name, ...[quiet, flooded, control].map(textOf), failed, rate, refused].join(' | ')} |`,
  );
  if (failed > 0) process.exitCode = 1;
}

async function measureAlone(name: string, flooder: Flooder): Promise<void> {
  const rateOf = async (ms: number): Promise<number> => {
    const [startMs, before] = [performance.now(), flooder.answers];
    await flooder.run(() => performance.now() < startMs + ms);
    return (1000 * (flooder.answers - before)) / (performance.now() - startMs);
  };
  await rateOf(1000 * Number(options.warm));
  console.log(
    `| ${name} | | | | | ${(await rateOf(PHASE_MS * Number(options.rounds))).toFixed(0)} | |`,
  );
}

/** The p50 and p99 of all calls, and the p99 of each round. */
function textOf(phases: readonly Phase[]): string {
  const at = (part: number, times: readonly number[]) =>
    times.toSorted((one, other) => one - other)[Math.floor(part * times.length)]?.toFixed(2);
  const all = phases.flatMap(({ times }) => times);
  const rounds = phases.map(({ times }) => at(0.99, times)).join(' ');
  return all.length === 0 ? '' : `${at(0.5, all)}, ${at(0.99, all)} (${rounds})`;
}

console.log(
  '| flood | quiet: p50, p99 ms | flooded | control | failed calls | flood/s | refused |',
);
console.log('|---|---|---|---|---|---|---|');
for (const name of positionals.length > 0 ? positionals : Object.keys(floods)) {
  const flood = floods[name];
  if (!flood) {
    throw new Error(`Cannot flood with ${name}: expected ${Object.keys(floods).join(', ')}`);
  }
  await measure(name, flood);
}
