/**
 * Offers each door five times its capacity, and prints what became of the sends. The server gets only a
 * part of a core, so that this program can outrun it. Needs root and cgroups.
 *
 * Usage: `node test/bench/open-loop/main.ts [pattern of doors] [cores of the server] [factor]`
 */
import { existsSync, mkdirSync, rmdirSync, writeFileSync } from 'node:fs';
import { setTimeout } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { Running } from '../../processes/running.ts';
import { Scratch } from '../../processes/scratch.ts';
import { Wire } from '../../processes/wire.ts';
import { HOST, sendTo, TOPIC } from '../overload/ports.ts';
import { type Door, doors } from './doors.ts';
import { Load } from './load.ts';

const GANTRY = fileURLToPath(new URL('../../../bin/gantry', import.meta.url));
const PORTS = { nameserver: 21_876, broker: 21_911, remoting: 21_080, grpc: 21_081 };
const [pattern = '', cores = '0.5', factor = '5'] = process.argv.slice(2);
const IN_FLIGHT = 512;
const CLOSED_SECONDS = 4;
/** The first seconds of overload are left out of the rates, because the server first proves it. */
const OPEN_SECONDS = { first: 4, end: 10 };
const PERIOD_MICROS = 20_000;
const GET_MAX_OFFSET = 30;

async function start(stack: AsyncDisposableStack, role: string, ...settings: string[]) {
  const common = [`bindAddress=${HOST}`, 'managementPort=0'];
  const server = stack.use(new Running([GANTRY, role, ...common, ...settings]));
  await server.seen(/"Ready"/);
  return server;
}

async function startCluster(stack: AsyncDisposableStack) {
  const folder = stack.use(new Scratch()).path;
  const names = `namesrvAddr=${HOST}:${PORTS.nameserver}`;
  await start(stack, 'nameserver', `listenPort=${PORTS.nameserver}`, `kvConfigPath=${folder}/kv`);
  const own = [`listenPort=${PORTS.broker}`, `brokerIP1=${HOST}`, `storePathRootDir=${folder}/a`];
  const broker = await start(stack, 'broker', names, 'brokerName=broker-a', ...own);
  const wire = stack.use(await Wire.connect(`${HOST}:${PORTS.broker}`));
  await wire.success(sendTo(TOPIC));
  const ports = [`remotingListenPort=${PORTS.remoting}`, `grpcServerPort=${PORTS.grpc}`];
  const open = ['enableTopicMessageTypeCheck=false', 'httpEnabled=true'];
  return { wire, broker, proxy: await start(stack, 'proxy', names, ...ports, ...open) };
}

/** Returns a function that ends the limit. */
function slowDown({ pid }: Running): () => void {
  const isV1 = existsSync('/sys/fs/cgroup/cpu/cpu.cfs_quota_us');
  const parent = isV1 ? '/sys/fs/cgroup/cpu' : '/sys/fs/cgroup';
  const cgroup = `${parent}/gantry-open-loop-${process.pid}`;
  const quota = Math.round(Number(cores) * PERIOD_MICROS);
  mkdirSync(cgroup);
  // The highest weight, so that other programs do not take the server's part.
  writeFileSync(`${cgroup}/${isV1 ? 'cpu.shares' : 'cpu.weight'}`, isV1 ? '262144' : '10000');
  if (isV1) writeFileSync(`${cgroup}/cpu.cfs_period_us`, `${PERIOD_MICROS}`);
  if (isV1) writeFileSync(`${cgroup}/cpu.cfs_quota_us`, `${quota}`);
  else writeFileSync(`${cgroup}/cpu.max`, `${quota} ${PERIOD_MICROS}`);
  writeFileSync(`${cgroup}/cgroup.procs`, `${pid}`);
  return () => {
    writeFileSync(`${parent}/cgroup.procs`, `${pid}`);
    rmdirSync(cgroup);
  };
}

async function countStored(wire: Wire): Promise<number> {
  let count = 0;
  for (let queueId = 0; queueId < 8; queueId++) {
    const { fields } = await wire.call({ code: GET_MAX_OFFSET, fields: { topic: TOPIC, queueId } });
    count += Number(fields['offset'] ?? 0);
  }
  return count;
}

async function measureCapacity(door: Door): Promise<number> {
  using load = new Load(door, PORTS[door.port]);
  await load.runClosed(IN_FLIGHT, CLOSED_SECONDS);
  return load.outcomesOf(1, CLOSED_SECONDS).inTime / (CLOSED_SECONDS - 1);
}

async function measure(door: Door): Promise<string[]> {
  await using stack = new AsyncDisposableStack();
  const cluster = await startCluster(stack);
  // The first run warms the servers up.
  await measureCapacity(door);
  stack.defer(slowDown(cluster[door.server]));
  const capacity = await measureCapacity(door);
  const rate = Number(factor) * capacity;
  const before = await countStored(cluster.wire);
  using load = new Load(door, PORTS[door.port]);
  await load.runOpen(rate, OPEN_SECONDS.end);
  await setTimeout(1000);
  const stored = ((await countStored(cluster.wire)) - before) / (door.batchSize ?? 1);
  const seconds = OPEN_SECONDS.end - OPEN_SECONDS.first;
  const { inTime, refused } = load.outcomesOf(OPEN_SECONDS.first, OPEN_SECONDS.end);
  const percent = (part: number, all: number) => `${((100 * part) / all).toFixed(1)} %`;
  return [
    capacity.toFixed(0),
    percent(inTime, capacity * seconds),
    percent(refused, rate * seconds - inTime),
    percent(stored - load.outcomesOf().inTime, stored),
  ];
}

console.log(
  '| door | capacity, sends a second | answered in time, of the capacity | refused in time, of the rest | stored without an answer in time, of all stored |',
);
console.log('|---|---|---|---|---|');
for (const [name, door] of Object.entries(doors)) {
  if (!new RegExp(pattern).test(name)) continue;
  console.log(`| ${name} | ${(await measure(door)).join(' | ')} |`);
}
