/**
 * What tracing costs a send: CPU time of the broker, and the 99th percentile. All brokers run at once
 * and take short turns, every other round in the reverse order. They start anew for each session,
 * because two processes of the same code differ by a few percent.
 *
 * Usage: node bench/tracing.ts [sessions] [checkout of an earlier version]
 */
import { readFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { startReceiver } from '../test/opentelemetry/receiver.ts';
import { startBroker } from '../test/processes/gantry.ts';
import { Scratch } from '../test/processes/scratch.ts';
import { makeTopics } from './admin.ts';
import { BENCH_TOPIC, type Kind } from './frames.ts';
import { buildLoad, sendLoad } from './load.ts';

interface Side {
  readonly kind: Kind;
  readonly port?: number;
  readonly checkout?: string;
}

const HOST = '127.0.173.1';
const [WORKING, FROZEN] = [4317, 4318];
const ROUNDS = { warm: 2, measured: 8 };
const SHAPE = { connections: 4, depth: 64, bodyBytes: 128, seconds: 0.4, warmSeconds: 0.05 };

const [sessions = '3', checkout] = process.argv.slice(2);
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
for (let session = 0; session < Number(sessions); session++) console.table(await runSession());

async function runSession() {
  using scratch = new Scratch();
  await using stack = new AsyncDisposableStack();
  const brokers = await Promise.all(
    sides.map(async ([name, side], index) => {
      const address = `127.0.173.${index + 2}:10911`;
      const options =
        side.port === undefined ? {} : { tracingTarget: `http://${HOST}:${side.port}` };
      const place = { ...side, address, folder: `${scratch.path}/${index}`, options };
      const { pid } = stack.use(await startBroker(place)).process;
      await makeTopics(address, [BENCH_TOPIC]);
      return { name, kind: side.kind, address, pid, cpuUs: [] as number[], p99Ms: [] as number[] };
    }),
  );
  for (let round = -ROUNDS.warm; round < ROUNDS.measured; round++) {
    for (const broker of round % 2 === 0 ? brokers : brokers.toReversed()) {
      const load = await sendLoad(broker, { ...SHAPE, kind: broker.kind }, scratch.path);
      receiver.requests.length = 0;
      if (round < 0) continue;
      broker.cpuUs.push(load.brokerCpuUs);
      broker.p99Ms.push(load.p99Ms);
    }
  }
  return brokers.map(({ name, cpuUs, p99Ms, pid }) => ({
    name,
    cpuUs: median(cpuUs),
    toOff: median(cpuUs.map((us, round) => us / (brokers[0]?.cpuUs[round] ?? Number.NaN))),
    p99Ms: median(p99Ms),
    peakMemory: /VmHWM:\s*(.*)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1],
  }));
}

function median(values: readonly number[]): number {
  const sorted = values.toSorted((a, b) => a - b);
  const middle = [sorted[(sorted.length - 1) >> 1], sorted[sorted.length >> 1]];
  return Number((((middle[0] ?? 0) + (middle[1] ?? 0)) / 2).toFixed(3));
}
