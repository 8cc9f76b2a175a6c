/** What a test cluster costs: its start, its memory and disk, and its calls. Run `npm run build` first. */
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { Consumer, Producer } from '../../client/mod.ts';
import { log, startTestCluster } from '../integration/test-kit/built-kit.ts';
import { Scratch } from '../processes/scratch.ts';
import { cpuSecondsOf } from './machine.ts';

const STARTS = 7;
const TOPICS = { orders: {}, reviews: { messageType: 'Delay' } } as const;

function childrenOf(pid: number): number[] {
  const children = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').match(/\d+/g) ?? [];
  return children.map(Number).flatMap((child) => [child, ...childrenOf(child)]);
}

function ownMiBOf(pid: number): number {
  const [, kib] = /^Pss:\s+(\d+)/m.exec(readFileSync(`/proc/${pid}/smaps_rollup`, 'utf8')) ?? [];
  return Math.round(Number(kib) / 1024);
}

async function measure<T>(what: string, work: () => Promise<T>): Promise<T> {
  const cpuMsOf = (pid: number): number => Math.round(1000 * cpuSecondsOf(pid));
  const before = new Map(childrenOf(process.pid).map((pid) => [pid, cpuMsOf(pid)]));
  const startMs = performance.now();
  const result = await work();
  const ms = Math.round(performance.now() - startMs);
  const cpuMs = childrenOf(process.pid).map((pid) => cpuMsOf(pid) - (before.get(pid) ?? 0));
  console.log(`${what}: ${ms} ms; processor time of host and broker: ${cpuMs.join(' + ')} ms`);
  return result;
}

using scratch = new Scratch();
process.env['TMPDIR'] = scratch.path;
for (let count = 0; count < STARTS; count++) {
  await (await measure('start', () => startTestCluster({ topics: TOPICS }))).close();
}

await using cluster = await startTestCluster({ topics: TOPICS });
const client = { nameServers: cluster.nameServers, log };
await using producer = Producer.start(client);
await using _consumer = await Consumer.start({
  ...client,
  group: 'billing',
  subscriptions: { orders: '*' },
  onMessage: () => Promise.reject(new Error('refused')),
});
await producer.send({ topic: 'orders', body: 'bad', keys: 'key' });
await measure('one retry', () => cluster.advance('10s'));
await measure('15 more retries', () => cluster.advance('5h'));
for (const minutes of [30, 24 * 60]) {
  await producer.send({ topic: 'reviews', body: 'later', delayMs: minutes * 60_000 });
  await measure(`a timer of ${minutes} minutes`, () => cluster.advance(`${minutes}m`));
}
console.log(`memory of host and broker: ${childrenOf(process.pid).map(ownMiBOf).join(' + ')} MiB`);
for (const flags of ['-sk', '-sk --apparent-size']) {
  const used = execFileSync('du', [...flags.split(' '), scratch.path], { encoding: 'utf8' });
  console.log(`du ${flags}: ${Number.parseInt(used, 10)} KiB`);
}
await cluster.killBroker();
await measure('start of the broker', () => cluster.startBroker());
