/**
 * Compares three brokers of a DLedger group with RocketMQ's, which has `enableBatchPush`, and measures
 * what a frozen follower costs. `node bench/dledger.ts [seconds of warm-up for Java]`
 */
import assert from 'node:assert/strict';
import { loadavg } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { DledgerGroup } from '../test/processes/dledger-group.ts';
import { startBroker } from '../test/processes/gantry.ts';
import { startJavaBroker } from '../test/processes/java.ts';
import { Scratch } from '../test/processes/scratch.ts';
import { makeTopics } from './admin.ts';
import { BENCH_TOPIC } from './frames.ts';
import { buildLoad, type Load, sendLoad, type Target } from './load.ts';
import { memoryOf, settleDisk, settleMemory } from './machine.ts';
import { spreadOf } from './statistics.ts';

const SHAPES = [
  { connections: 1, depth: 64 },
  { connections: 16, depth: 16 },
];
const RUNS = 5;
const SECONDS = 2;
const FROZEN_RUNS = 3;
const CATCH_UP_MS = 2000;
const FROZEN = { connections: 4, ratePerSecond: 5000, seconds: 6, warmSeconds: 0 };

const acceptedPerSecond = ({ accepted, answered, perSecond }: Load): number =>
  (perSecond * accepted) / answered;

buildLoad(['remoting-load']);
const ours = await measure('Gantry', startBroker, 10);
const java = await measure(
  'Java',
  (place) => startJavaBroker(place, '-Xms1g -Xmx1g'),
  Number(process.argv[2] ?? 180),
);
console.log(
  `ratios: ${ours.map((rate, at) => (rate / (java[at] ?? 0)).toFixed(1)).join('× and ')}×`,
);

/** Prints the runs of one side, and returns its median for each shape. */
async function measure(
  name: string,
  start: Parameters<DledgerGroup['start']>[0],
  warmSeconds: number,
): Promise<number[]> {
  using scratch = new Scratch();
  settleDisk();
  await using group = new DledgerGroup('127.0.143', scratch.path, { enableBatchPush: true });
  await group.start(start);
  const master = await group.master();
  const target = { address: master.address, pid: master.process.pid };
  await makeTopics(master.address, [BENCH_TOPIC]);
  await sendLoad(
    target,
    { connections: 16, depth: 16, seconds: warmSeconds, warmSeconds: 0 },
    scratch.path,
  );
  const medians: number[] = [];
  for (const shape of SHAPES) {
    const rates: number[] = [];
    settleDisk();
    await settleMemory(0);
    for (let run = 0; run < RUNS; run++) {
      const load = await sendLoad(
        target,
        { ...shape, seconds: SECONDS, warmSeconds: 0.5 },
        scratch.path,
      );
      rates.push(Math.round(acceptedPerSecond(load)));
    }
    console.log(`${name}, ${shape.connections} × ${shape.depth}: ${rates.join(', ')} sends/s`);
    medians.push(spreadOf(rates)?.median ?? 0);
  }
  const memory = Math.round(memoryOf(target.pid).anonymousMiB);
  console.log(`${name}: master with ${memory} MiB; load average ${loadavg()[0]?.toFixed(1)}`);
  const follower = group.running.find((broker) => broker !== master)?.process.pid;
  assert(follower !== undefined);
  for (let run = 0; run < FROZEN_RUNS; run++) {
    console.log(`${name}, all running: ${await measureLatency(target, scratch.path)}`);
    const frozen = await measureLatency(target, scratch.path, follower);
    console.log(`${name}, one follower frozen: ${frozen}`);
  }
  return medians;
}

/** The process `frozen` stops for all but the first second. */
async function measureLatency(target: Target, folder: string, frozen?: number): Promise<string> {
  settleDisk();
  const load = sendLoad(target, FROZEN, folder);
  await sleep(1000);
  if (frozen !== undefined) process.kill(frozen, 'SIGSTOP');
  const { accepted, maxMs, p99Ms, sent } = await load;
  if (frozen !== undefined) process.kill(frozen, 'SIGCONT');
  await sleep(CATCH_UP_MS);
  return `${accepted} of ${sent} accepted, p99 ${p99Ms} ms, at most ${maxMs} ms`;
}
