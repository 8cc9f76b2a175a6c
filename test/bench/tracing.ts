/**
 * What tracing costs a send. All brokers are under load at the same time, on one core, so a busy
 * machine slows them alike and their CPU times can be compared. They start anew for each session,
 * because two processes of the same code differ too. For the 99th percentile, each then runs alone.
 *
 * Usage: node test/bench/tracing.ts [sessions] [checkout of an earlier version]
 */
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { startReceiver } from '../opentelemetry/receiver.ts';
import { startBroker } from '../processes/gantry.ts';
import { Scratch } from '../processes/scratch.ts';
import { makeTopics } from './admin.ts';
import { BENCH_TOPIC, type Kind } from './frames.ts';
import { buildLoad, sendLoad } from './load.ts';

interface Side {
  readonly kind: Kind;
  readonly port?: number;
  readonly checkout?: string;
}

const HOST = '127.0.236.1';
const [WORKING, FROZEN] = [4317, 4318];
const SECONDS = { warm: 4, together: 6, alone: 0.3 };
const SHAPE = { connections: 4, depth: 64, bodyBytes: 128, warmSeconds: 0.1 };

const [sessions = '7', checkout] = process.argv.slice(2);
const sides = Object.entries<Side>({
  off: { kind: 'unsampled' },
  ...(checkout !== undefined && { earlier: { kind: 'unsampled', checkout } }),
  unsampled: { kind: 'unsampled', port: WORKING },
  'all sampled': { kind: 'sampled', port: WORKING },
  'frozen collector': { kind: 'sampled', port: FROZEN },
});

buildLoad(['remoting-load']);
using receiver = await startReceiver(HOST);
createServer({ pauseOnConnect: true }, (socket) => socket.unref())
  .listen(FROZEN, HOST)
  .unref();
const results: Awaited<ReturnType<typeof runSession>>[] = [];
while (results.length < Number(sessions)) results.push(await runSession());
for (const [index, [name]] of sides.entries()) {
  const spread = (figure: keyof (typeof results)[0][0]): string =>
    spreadOf(results.map((all) => all[index]?.[figure] ?? Number.NaN));
  const figures = ['cpuUs', 'toOff', 'p99Ms', 'peakMiB'] as const;
  console.log(name, Object.fromEntries(figures.map((figure) => [figure, spread(figure)])));
}

async function runSession() {
  using scratch = new Scratch();
  await using stack = new AsyncDisposableStack();
  const brokers = await Promise.all(
    sides.map(async ([, side], index) => {
      const [address, folder] = [`127.0.236.${index + 2}:10911`, `${scratch.path}/${index}`];
      const options = {
        flushDiskType: 'ASYNC_FLUSH',
        ...(side.port !== undefined && { tracingTarget: `http://${HOST}:${side.port}` }),
      };
      const { pid } = stack.use(await startBroker({ ...side, address, folder, options })).process;
      await makeTopics(address, [BENCH_TOPIC]);
      const load = (seconds: number) =>
        sendLoad({ address, pid }, { ...SHAPE, kind: side.kind, seconds }, folder);
      return { pid, load };
    }),
  );
  await Promise.all(brokers.map(({ load }) => load(SECONDS.warm)));
  for (const { pid } of brokers) execFileSync('taskset', ['-a', '-p', '1', String(pid)]);
  const loads = await Promise.all(brokers.map(({ load }) => load(SECONDS.together)));
  const figures = [];
  for (const [index, { load, pid }] of brokers.entries()) {
    const [off = 0, cpuUs = 0] = [loads[0]?.brokerCpuUs, loads[index]?.brokerCpuUs];
    const { p99Ms } = await load(SECONDS.alone);
    const peakKiB = /VmHWM:\s*(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1];
    figures.push({ cpuUs, toOff: cpuUs / off, p99Ms, peakMiB: Number(peakKiB) / 1024 });
  }
  receiver.requests.length = 0;
  return figures;
}

/** The median, the least and the most. */
function spreadOf(values: readonly number[]): string {
  const sorted = values.toSorted((a, b) => a - b).map((value) => value.toPrecision(4));
  return `${sorted[sorted.length >> 1]} (${sorted[0]}–${sorted.at(-1)})`;
}
