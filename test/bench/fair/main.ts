/**
 * One tenant floods a broker, and another one measures its sends. Prints a row for each flood, and ends
 * with 1 if the quiet tenant has lost a call. The method is in docs/concepts/fair-shares.md.
 */
import { execFileSync, fork, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { type Flood, Flooder, floods } from './floods.ts';
import type { Seen } from './quiet.ts';
import { type Servers, startServers } from './servers.ts';

const { values: options, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    seconds: { type: 'string', default: '8' },
    warm: { type: 'string', default: '3' },
    /** Measures only the rate of the flood, without the quiet tenant. */
    alone: { type: 'boolean', default: false },
    /** The same while both tenants flood with sends. */
    both: { type: 'boolean', default: false },
    /** Clients of the remoting protocol use TLS. */
    tls: { type: 'boolean', default: false },
    /** Sends wait for a second broker. */
    replica: { type: 'boolean', default: false },
    folder: { type: 'string' },
    /** A setting of brokers and proxies, such as `fairSharePercent=0`. */
    set: { type: 'string', multiple: true, default: [] },
    /** A limit of both tenants, such as `topics=50`. */
    limit: { type: 'string', multiple: true, default: [] },
  },
});
const PHASE_MS = 1000 * Number(options.seconds);
const QUIET_WARM_MS = 7000;
const WARM_MS = 1000 * Number(options.warm);

/**
 * The event loop that serves the clients gets one core, and all other threads the other. Linux would
 * wake a client on the core of its server, where it has to wait. New threads need another call.
 */
function pin({ pids }: Servers): void {
  for (const pid of [process.pid, ...pids]) spawnSync('taskset', ['-apc', '0', String(pid)]);
  execFileSync('taskset', ['-pc', '1', String(pids.at(-1))]);
  for (const pid of pids) prefer(pid);
}

/** Lets a main thread go before other programs of the machine. Without the right, it does nothing. */
function prefer(pid: number | undefined): void {
  spawnSync('renice', ['-n', '-10', '-p', String(pid)]);
}

/** The flooder runs only while nothing else needs its core. */
function schedule(policy: string): void {
  execFileSync('chrt', [policy, '--all-tasks', '--pid', '0', String(process.pid)]);
}

function startQuiet(stack: AsyncDisposableStack, { port, ca = '' }: Servers, { proxy }: Flood) {
  const child = fork(new URL('quiet.ts', import.meta.url), [String(port), proxy ?? '', ca]);
  stack.defer(() => void child.kill());
  prefer(child.pid);
  return async (ms: number): Promise<Seen> => {
    await sleep(ms);
    child.send('report');
    return ((await once(child, 'message')) as [Seen])[0];
  };
}

/** It lasts until the servers end. */
function startFlood(stack: AsyncDisposableStack, flooder: Flooder): void {
  void flooder.run(() => !stack.disposed);
}

async function rateOf(flooder: Flooder): Promise<string> {
  const [startMs, before] = [performance.now(), flooder.answers];
  await sleep(PHASE_MS);
  return ((1000 * (flooder.answers - before)) / (performance.now() - startMs)).toFixed(1);
}

/** Returns the cells of its row. */
async function measure(flood: Flood): Promise<unknown[]> {
  await using stack = new AsyncDisposableStack();
  const { folder, set: ofBoth, limit: limits, tls: hasTls, replica: hasReplica } = options;
  const [hasProxy, ofBroker] = [flood.proxy !== undefined, flood.settings ?? []];
  const setup = { port: 21_911, folder, hasProxy, ofBroker, ofBoth, limits, hasTls, hasReplica };
  const servers = await startServers(stack, setup);
  await flood.prepare?.(servers);
  pin(servers);
  stack.defer(() => void execFileSync('taskset', ['-apc', '0,1', String(process.pid)]));
  if (!options.alone && !options.both) return await measureQuiet(stack, flood, servers);
  const tenants = options.both ? ['loud', 'quiet'] : ['loud'];
  const flooders = tenants.map((tenant) => new Flooder(flood, servers, tenant));
  for (const flooder of flooders) startFlood(stack, flooder);
  await sleep(WARM_MS);
  return ['', '', '', '', '', (await Promise.all(flooders.map(rateOf))).join(' + '), ''];
}

/** The quiet phase comes first, because a flood leaves work behind that would raise its p99. */
async function measureQuiet(stack: AsyncDisposableStack, flood: Flood, servers: Servers) {
  const flooder = new Flooder(flood, servers);
  const watch = startQuiet(stack, servers, flood);
  schedule('--idle');
  stack.defer(() => schedule('--other'));
  const warmUp = async (ms: number): Promise<Seen> => {
    await sleep(ms / 2);
    pin(servers);
    return await watch(ms / 2);
  };
  const cold = await warmUp(QUIET_WARM_MS);
  const quiet = await watch(PHASE_MS);
  flood.beforeStart?.(servers);
  startFlood(stack, flooder);
  const first = await warmUp(WARM_MS);
  const [flooded, rate] = await Promise.all([watch(PHASE_MS), rateOf(flooder)]);
  const failed = [cold, quiet, first, flooded].reduce((sum, one) => sum + one.failed + one.open, 0);
  if (failed > 0) process.exitCode = 1;
  const { answers, refusals, lastRefusal } = flooder;
  const remark = /"remark":"(.{0,60})/.exec(lastRefusal)?.[1] ?? '';
  const ratio = (timeAt(0.99, flooded) / timeAt(0.99, quiet)).toFixed(1);
  const refused = `${((100 * refusals) / answers).toFixed(0)} % ${remark}`;
  return [textOf(quiet), textOf(flooded), ratio, textOf(first), failed, rate, refused];
}

function timeAt(part: number, { times }: Seen): number {
  return times.toSorted((one, other) => one - other)[Math.floor(part * times.length)] ?? NaN;
}

function textOf(seen: Seen): string {
  return [0.5, 0.9, 0.99, 0.999].map((part) => timeAt(part, seen).toFixed(2)).join(', ');
}

console.log(
  '| flood | quiet: p50, p90, p99, p99.9 ms | flooded | ratio | at its start | failed calls | flood/s | refused |',
);
console.log('|---|---|---|---|---|---|---|---|');
for (const name of positionals.length > 0 ? positionals : Object.keys(floods)) {
  const flood = floods[name];
  if (!flood) {
    throw new Error(`Cannot flood with ${name}: expected ${Object.keys(floods).join(', ')}`);
  }
  console.log(`| ${[name, ...(await measure(flood))].join(' | ')} |`);
}
