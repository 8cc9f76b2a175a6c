/** What the death of a master costs a group with large tables. */
import { setTimeout as sleep } from 'node:timers/promises';
import { RemotingClient } from '../../../network/remoting/mod.ts';
import { nodeRuntime } from '../../../runtime/node/mod.ts';
import { listElections } from '../../cluster/logged-state.ts';
import type { ProcessCluster } from '../../cluster/process-cluster.ts';
import type { ProcessServer } from '../../cluster/process-server.ts';
import { cpuSecondsOf, memoryOf } from '../machine.ts';
import { Caller } from './caller.ts';
import { fill, ORDERS, OTHERS } from './filling.ts';
import { GROUP, MODES, startGroup } from './group.ts';

const USAGE = 'usage: node test/bench/failover/main.ts [SIZE] [controllers,dledger] [CHECKOUT]';
const PROBE_MS = 10;
const OUTAGE_MS_MAX = 120_000;
/** Sends go on for this long after everything works, to show a later stall or election. */
const WATCH_MS = 5000;
const IDLE = { ms: 1000, cpuSeconds: 0.3, roundsMax: 60 };

type Probe = (caller: Caller) => Promise<unknown>;

async function main([size = '1000000', names = 'controllers,dledger', checkout]: string[]) {
  const chosen = MODES.filter((mode) => names.split(',').includes(mode));
  if (!/^[1-9]\d*$/.test(size) || chosen.length < names.split(',').length) {
    console.error(USAGE);
    process.exit(2);
  }
  for (const mode of chosen) {
    console.log(`${mode}, size ${size}`);
    await using cluster = await startGroup(mode, checkout);
    await using client = new RemotingClient(nodeRuntime(), { callTimeoutMs: 30_000 });
    await fill(cluster, client, Number(size));
    await untilIdle(cluster.brokersOf(GROUP));
    console.log(await killMaster(cluster, client));
  }
}

async function untilIdle(brokers: readonly ProcessServer[]): Promise<void> {
  for (let round = 0; round < IDLE.roundsMax; round++) {
    const before = sumCpuSeconds(brokers);
    await sleep(IDLE.ms);
    if (sumCpuSeconds(brokers) - before < IDLE.cpuSeconds) return;
  }
  console.log('  The brokers are still busy: the figures include other work');
}

async function killMaster(cluster: ProcessCluster, client: RemotingClient): Promise<object> {
  await cluster.heal();
  const brokers = cluster.brokersOf(GROUP);
  const master = cluster.requireMaster(GROUP);
  const replicas = brokers.filter((broker) => broker !== master);
  const memory = { masterMiB: mibOf(master), replicasMiB: replicas.map(mibOf) };
  const [elections, cpuSeconds] = [listElections(brokers).length, sumCpuSeconds(replicas)];
  void master.kill();
  const times = await timeOutage(replicas.map((one) => new Caller(client, one.address)));
  return {
    ...times,
    elections: listElections(brokers).length - elections,
    electionsWhileFilling: elections - 1,
    replicasCpuMs: Math.round((sumCpuSeconds(replicas) - cpuSeconds) * 1000),
    ...memory,
    replicasAfterMiB: replicas.map(mibOf),
  };
}

/** Each broker has its own loops, so that one that blocks does not delay the others. */
async function timeOutage(callers: readonly Caller[]): Promise<object> {
  const killedMs = performance.now();
  const elapsedMs = (): number => Math.round(performance.now() - killedMs);
  const limit = { ms: OUTAGE_MS_MAX };
  const timeSuccesses = async (probe: Probe, countMax: number): Promise<number[]> => {
    const timesMs: number[] = [];
    const loop = async (caller: Caller): Promise<void> => {
      for (; timesMs.length < countMax && elapsedMs() < limit.ms; await sleep(PROBE_MS)) {
        const answer = await probe(caller).catch(() => undefined);
        if (answer !== undefined) timesMs.push(elapsedMs());
      }
    };
    await Promise.all(callers.map(loop));
    if (timesMs.length === 0) process.exitCode = 1;
    return timesMs;
  };
  const sending = timeSuccesses((caller) => caller.send(OTHERS), Infinity);
  const [pops, commits] = await Promise.all([
    timeSuccesses((caller) => caller.pop(ORDERS), 1),
    timeSuccesses(async (caller) => caller.commit(await caller.begin(OTHERS)), 1),
  ]);
  limit.ms = elapsedMs() + WATCH_MS;
  const sends = await sending;
  const pausesMs = sends.map((atMs, index) => (sends[index + 1] ?? limit.ms) - atMs);
  return {
    firstSendMs: sends[0] ?? 'never',
    longestLaterPauseMs: pausesMs.reduce((most, ms) => Math.max(most, ms), 0),
    firstPopMs: pops[0] ?? 'never',
    firstTransactionMs: commits[0] ?? 'never',
  };
}

function sumCpuSeconds(brokers: readonly ProcessServer[]): number {
  return brokers.reduce((sum, { process }) => sum + cpuSecondsOf(process.pid), 0);
}

function mibOf({ process }: ProcessServer): number {
  return Math.round(memoryOf(process.pid).anonymousMiB);
}

await main(process.argv.slice(2));
