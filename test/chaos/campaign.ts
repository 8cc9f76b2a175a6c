/**
 * Strikes a cluster again and again while a Java client and the models use it. The next strike waits
 * until all servers are in sync and both producers get on, so that each pause belongs to one strike.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { listElections } from '../cluster/logged-state.ts';
import { ProcessCluster } from '../cluster/process-cluster.ts';
import { type ProcessFault, processFaults } from '../cluster/process-faults.ts';
import { CLIENTS } from '../cluster/running-cluster.ts';
import type { Target } from '../cluster/target.ts';
import { longestPauseMs } from '../history/figures.ts';
import { JavaClient, type JavaProducer } from '../history/java-client.ts';
import { peer } from '../processes/java.ts';
import { FullLoad } from './full-load.ts';
import { GROUP, specOf, targetIn } from './group.ts';
import { Models } from './models.ts';
import { type Load, type Outcome, settle } from './outcome.ts';
import type { Trial } from './trials.ts';

/** Messages a second. */
const FULL_RATE = 20_000;
const CALM_MS = 500;
const DISK_BYTES = 256 << 20;

export interface Campaign {
  readonly name: string;
  readonly replication: 'controllers' | 'dledger';
  /** Messages a second of the Java client. */
  readonly rate: number;
  /** One strike each. The first also chooses the cluster. */
  readonly trials: readonly Trial[];
  /** In place of the trials' faults. */
  readonly fault?: ProcessFault;
}

export interface Strike {
  readonly trial: Trial;
  /** The longest time without an acknowledgement. */
  readonly outageMs: Readonly<Record<'default' | 'prompt', number>>;
  readonly elections: number;
  /** From just before the fault until another broker was the master, if one was. */
  readonly replacedMs: number | undefined;
  /** Until the last election; 0 without any. */
  readonly settledMs: number;
}

export interface Result extends Outcome {
  readonly name: string;
  readonly strikes: readonly Strike[];
}

export function needsNamespaces({ fault, needsBalancer }: Trial): boolean {
  return needsBalancer ?? processFaults[fault].needsLinks ?? false;
}

export async function play({ name, replication, rate, trials, fault }: Campaign): Promise<Result> {
  const { brokers = 3, settings = [], hasFullLoad } = trials[0] ?? {};
  await using cluster = await ProcessCluster.start(specOf({ replication, brokers, settings }), {
    hasNamespaces: trials.some(needsNamespaces),
    hasGroupAddresses: true,
    diskBytes: trials.some((it) => processFaults[it.fault].needsDisks) ? DISK_BYTES : undefined,
  });
  if (hasFullLoad) cluster.requireLoopback();
  await using load: Load = hasFullLoad
    ? new FullLoad(() => cluster.groupAddressOf(GROUP), FULL_RATE)
    : startJavaClient(cluster, rate);
  await using models = new Models(cluster);
  await Promise.all([load.resumed(), models.started()]);
  const target = targetIn(cluster);
  const strikes: Strike[] = [];
  for (const trial of trials) {
    await sleep(CALM_MS);
    strikes.push(await strike(trial, fault ?? processFaults[trial.fault], target, load));
  }
  return { name, strikes, ...(await settle(cluster, load, models)) };
}

function startJavaClient(cluster: ProcessCluster, rate: number): JavaClient {
  const folder = `${cluster.folder}/java`;
  const { namespace } = cluster.network.host(CLIENTS);
  const options = { nameServers: cluster.nameServers, rate };
  return new JavaClient(folder, options, (words) => peer(words, { folder, namespace }));
}

async function strike(
  trial: Trial,
  fault: ProcessFault,
  target: Target<ProcessCluster>,
  load: Load,
): Promise<Strike> {
  const { cluster } = target;
  const master = cluster.requireMaster(GROUP);
  const fromMs = Date.now();
  await fault.strike(target);
  await sleep(trial.lastsMs ?? 0);
  if (!trial.stopsService) await load.resumed();
  await cluster.heal();
  await load.resumed();
  const elections = listElections(cluster.brokersOf(GROUP), fromMs);
  const successor = elections.find((election) => election.master !== master);
  const outageOf = (producer: JavaProducer): number =>
    longestPauseMs(load.acknowledgements(producer), fromMs);
  return {
    trial,
    outageMs: { default: outageOf('default'), prompt: outageOf('prompt') },
    elections: elections.length,
    replacedMs: successor && successor.atMs - fromMs,
    settledMs: (elections.at(-1)?.atMs ?? fromMs) - fromMs,
  };
}
