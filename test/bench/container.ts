/**
 * Compares a container of two brokers with one broker and with two processes, in turn, and its
 * memory with that of the Java container. Each broker has a load generator of its own.
 * `node test/bench/container.ts [rounds] [java]`
 */
import { mkdtempSync } from 'node:fs';
import { loadavg } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { gantry, optionFile } from '../processes/gantry.ts';
import { peer } from '../processes/java.ts';
import type { Running } from '../processes/running.ts';
import { Scratch } from '../processes/scratch.ts';
import { Wire } from '../processes/wire.ts';
import { BENCH_QUEUES, BENCH_TOPIC } from './frames.ts';
import { buildLoad, sendLoad, type Target } from './load.ts';
import { memoryOf, othersCpuSeconds, settleDisk, settleMemory } from './machine.ts';
import { ratiosOf, spreadOf } from './statistics.ts';

const HOST = '127.0.176.1';
const CREATE_TOPIC = 17;
const IDLE_MS = 3000;
const shape = { connections: 16, depth: 16, seconds: 3, warmSeconds: 4 };

interface Side {
  readonly name: string;
  /** The ports of the brokers of each process. */
  readonly processes: readonly (readonly number[])[];
  /** Gets the files of the brokers, separated by `:`. Resolves when all of them listen. */
  readonly start: (files: string, folder: string) => Promise<Running>;
}

const alone: Side = {
  name: 'one broker',
  processes: [[10_911]],
  start: (file) => whenSeen(gantry(['broker', '-c', file, 'managementPort=0']), /"Ready"/),
};
const apart: Side = { ...alone, name: 'two processes', processes: [[10_911], [20_911]] };
const container: Side = {
  name: 'container of two',
  processes: [[10_911, 20_911]],
  start: (files) => whenSeen(gantry(['container', '-b', files, `bindAddress=${HOST}`]), /"Ready"/),
};
const java: Side = {
  ...container,
  name: 'Java container of two',
  start: (files, folder) => {
    const command = ['container', '--listen', `${HOST}:10811`, `brokerConfigPaths=${files}`];
    const server = peer(command, { folder, nameServer: `${HOST}:1` });
    return whenSeen(server, /(?:Broker \[.*boot success[^]*){2}/);
  },
};

buildLoad(['remoting-load']);
const rates = new Map([alone, container, apart].map((side) => [side, [] as number[]]));
for (let round = 0; round < Number(process.argv[2] ?? 5); round++) {
  for (const [side, ofSide] of rates) ofSide.push(await measure(side));
}
for (const side of [container, apart]) {
  const ratios = ratiosOf(rates.get(side) ?? [], rates.get(alone) ?? []);
  const { median = 0, min = 0, max = 0 } = spreadOf(ratios) ?? {};
  console.log(`${side.name}: ${median.toFixed(2)}× (${min.toFixed(2)} to ${max.toFixed(2)})`);
}
if (process.argv[3] === 'java') await measure(java);

/** Prints one run on empty stores, and returns its accepted sends per second. */
async function measure({ name, processes, start }: Side): Promise<number> {
  using scratch = new Scratch();
  await using stack = new AsyncDisposableStack();
  settleDisk();
  await settleMemory(0);
  const targets: Target[] = [];
  for (const ports of processes) {
    const files = ports.map((port) => brokerFile(scratch.path, port));
    const server = await start(files.join(':'), scratch.path);
    stack.defer(async () => void (await server.stop('SIGKILL')));
    targets.push(...ports.map((port) => ({ address: `${HOST}:${port}`, pid: server.pid })));
  }
  for (const { address } of targets) await createTopic(address);
  await sleep(IDLE_MS);
  const pids = new Set(targets.map(({ pid }) => pid));
  const idle = describeMemory(pids);
  const ours = new Set([process.pid, ...pids]);
  const [othersBefore, startMs] = [othersCpuSeconds(ours), performance.now()];
  // Each generator reads its frame from a folder of its own.
  const loads = await Promise.all(
    targets.map((target) => sendLoad(target, shape, mkdtempSync(`${scratch.path}/load-`))),
  );
  const others = (1000 * (othersCpuSeconds(ours) - othersBefore)) / (performance.now() - startMs);
  const perSecond = sum(loads.map((one) => (one.perSecond * one.accepted) / one.answered));
  const figures = [
    `${Math.round(perSecond)} sends/s`,
    `others ${others.toFixed(2)} cores`,
    `load average ${loadavg()[0]?.toFixed(1)}`,
    `idle ${idle}`,
    `after the load ${describeMemory(pids)}`,
  ];
  console.log(`${name}: ${figures.join('; ')}`);
  return perSecond;
}

function describeMemory(pids: ReadonlySet<number>): string {
  const all = Array.from(pids, memoryOf);
  const own = Math.round(sum(all.map(({ anonymousMiB }) => anonymousMiB)));
  return `${own} MiB own, ${Math.round(sum(all.map(({ residentMiB }) => residentMiB)))} resident`;
}

function sum(values: readonly number[]): number {
  return values.reduce((total, value) => total + value, 0);
}

function brokerFile(folder: string, listenPort: number): string {
  return optionFile(`${folder}/${listenPort}.conf`, {
    brokerName: `broker-${listenPort}`,
    bindAddress: HOST,
    brokerIP1: HOST,
    listenPort,
    storePathRootDir: `${folder}/${listenPort}`,
  });
}

async function whenSeen(server: Running, line: RegExp): Promise<Running> {
  await server.seen(line, 240_000).catch(async (error: unknown) => {
    await server.stop('SIGKILL');
    throw error;
  });
  return server;
}

async function createTopic(address: string): Promise<void> {
  using wire = await Wire.connect(address);
  const queues = { readQueueNums: BENCH_QUEUES, writeQueueNums: BENCH_QUEUES };
  const kind = { defaultTopic: 'TBW102', perm: 6, topicFilterType: 'SINGLE_TAG', order: 'false' };
  await wire.success({ code: CREATE_TOPIC, fields: { topic: BENCH_TOPIC, ...queues, ...kind } });
}
