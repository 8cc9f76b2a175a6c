/**
 * Compares a container of two brokers with one broker in a process of its own, in alternation, and
 * its memory with that of the Java container. Each broker has a load generator of its own.
 * `node bench/container.ts [pairs of runs] [java]`
 */
import { loadavg } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { gantry, optionFile } from '../test/processes/gantry.ts';
import { peer } from '../test/processes/java.ts';
import type { Running } from '../test/processes/running.ts';
import { Scratch } from '../test/processes/scratch.ts';
import { Wire } from '../test/processes/wire.ts';
import { BENCH_QUEUES, BENCH_TOPIC } from './frames.ts';
import { buildLoad, sendLoad } from './load.ts';
import { memoryOf, othersCpuSeconds, settleDisk, settleMemory } from './machine.ts';
import { ratiosOf, spreadOf } from './statistics.ts';

const HOST = '127.0.176.1';
const CREATE_TOPIC = 17;
const IDLE_MS = 5000;
const shape = { connections: 16, depth: 16, seconds: 3, warmSeconds: 4 };

interface Side {
  readonly name: string;
  readonly ports: readonly number[];
  /** Gets the files of the brokers, separated by `:`. Resolves when all of them listen. */
  readonly start: (files: string, folder: string) => Promise<Running>;
}

const alone: Side = {
  name: 'one broker',
  ports: [10_911],
  start: (file) => whenSeen(gantry(['broker', '-c', file]), /"Ready"/),
};
const container: Side = {
  name: 'container of two',
  ports: [10_911, 20_911],
  start: (files) => whenSeen(gantry(['container', '-b', files, `bindAddress=${HOST}`]), /"Ready"/),
};
const java: Side = {
  name: 'Java container of two',
  ports: container.ports,
  start: (files, folder) => {
    const command = ['container', '--listen', `${HOST}:10811`, `brokerConfigPaths=${files}`];
    const server = peer(command, { folder, nameServer: `${HOST}:1` });
    return whenSeen(server, /(?:Broker \[.*boot success[^]*){2}/);
  },
};

buildLoad(['remoting-load']);
const [ofOne, ofTwo] = [[], []] as [number[], number[]];
for (let pair = 0; pair < Number(process.argv[2] ?? 5); pair++) {
  ofOne.push(await measure(alone));
  ofTwo.push(await measure(container));
}
const { median = 0, min = 0, max = 0 } = spreadOf(ratiosOf(ofTwo, ofOne)) ?? {};
console.log(`two to one: ${median.toFixed(2)}× (${min.toFixed(2)} to ${max.toFixed(2)})`);
if (process.argv[3] === 'java') await measure(java);

/** Prints one run on empty stores, and returns its accepted sends per second. */
async function measure({ name, ports, start }: Side): Promise<number> {
  using scratch = new Scratch();
  settleDisk();
  await settleMemory(0);
  const files = ports.map((port) => brokerFile(scratch.path, port));
  await using server = await start(files.join(':'), scratch.path);
  const targets = ports.map((port) => ({ address: `${HOST}:${port}`, pid: server.pid }));
  for (const { address } of targets) await createTopic(address);
  await sleep(IDLE_MS);
  const idle = memoryOf(server.pid);
  const ours = new Set([process.pid, server.pid]);
  const [othersBefore, startMs] = [othersCpuSeconds(ours), performance.now()];
  const loads = await Promise.all(targets.map((target) => sendLoad(target, shape, scratch.path)));
  const others = (1000 * (othersCpuSeconds(ours) - othersBefore)) / (performance.now() - startMs);
  const loaded = memoryOf(server.pid);
  const perSecond = loads.reduce(
    (sum, one) => sum + (one.perSecond * one.accepted) / one.answered,
    0,
  );
  const figures = [
    `${Math.round(perSecond)} sends/s`,
    `${loads[0]?.brokerCores.toFixed(2)} cores`,
    `others ${others.toFixed(2)} cores`,
    `load average ${loadavg()[0]?.toFixed(1)}`,
    `own memory ${Math.round(idle.anonymousMiB)} MiB idle, ${Math.round(loaded.anonymousMiB)} after the load`,
    `resident ${Math.round(idle.residentMiB)} and ${Math.round(loaded.residentMiB)}`,
  ];
  console.log(`${name}: ${figures.join('; ')}`);
  await server.stop('SIGKILL');
  return perSecond;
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
