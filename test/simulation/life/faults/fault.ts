/** What a row of the table of faults is, and what rows have in common. */
import { shuffled } from '../../core/prng.ts';
import type { Host } from '../../host.ts';
import type { Cluster } from '../cluster.ts';
import type { FeatureName } from '../features.ts';
import { type Limit, type ModeName, modeNames, replicatedModes } from '../modes.ts';
import type { World } from '../world.ts';

/**
 * It begins with a healthy group, and may leave machines down or cut off. It never destroys more
 * copies of a message than the mode promises to survive.
 */
export interface Fault {
  /** By default the modes with replicas. */
  readonly only?: Limit;
  /** How often it may give the group a new master, until all brokers are in sync again. */
  readonly elections: number;
  /** All machines sleep many times in it, and each sleep may cause one more election. */
  readonly sleepsOften?: true;
  /** Features that it endangers most. Its lives have them more often. */
  readonly invites?: readonly FeatureName[];
  /** Features that all its lives have. */
  readonly requires?: readonly FeatureName[];
  /** It has clients of its own, so it cannot strike a standby. */
  readonly hasClients?: true;
  /** No rollback follows, because the earlier version fails on what the scan has not found yet. */
  readonly leavesDamage?: true;
  readonly convertsTo?: ModeName;
  /** Other faults are made for at least three brokers. */
  readonly fitsAnySize?: boolean;
  /** Afterwards the former standby is the primary. */
  readonly swapsSites?: true;
  readonly run: (world: World) => Promise<void>;
}

export type Faults = Readonly<Record<string, Fault>>;

export const EVERY_MODE: Limit = { modes: modeNames, reason: '' };
export const REPLICATED: Limit = { modes: replicatedModes, reason: 'it needs replicas' };
export const ELECTED: Limit = {
  modes: ['controllers', 'dledger'],
  reason: 'it needs elections',
};
export const CONTROLLERS: Limit = {
  modes: ['controllers'],
  reason: 'it needs controllers or their SyncStateSet',
};
export const DLEDGER: Limit = { modes: ['dledger'], reason: 'it needs brokers that vote' };
export const CONFIGURED: Limit = { modes: ['configured'], reason: 'it needs configured roles' };

/** Longer than any fault. */
export const FOR_GOOD_MS = 30_000;
/** A store writes a checkpoint and checks its disk this often. It removes only files before that. */
const CHECKPOINT_MS = 10_000;

export function roles(cluster: Cluster): [master: Host, one: Host, other: Host] {
  return [cluster.master, ...cluster.replicas()] as [Host, Host, Host];
}

/** All servers, in an order that the seed chooses. */
export function servers({ brokers, controllers, simulation }: Cluster): Host[] {
  return shuffled(simulation.prng, [...controllers, ...brokers]);
}

/** The brokers in an order that the seed chooses, as a largest minority and the rest. */
export function split({ brokers, simulation }: Cluster): [minority: Host[], majority: Host[]] {
  const all = shuffled(simulation.prng, brokers);
  return [all.slice(0, all.length >> 1), all.slice(all.length >> 1)];
}

export function separate(cluster: Cluster, some: readonly Host[], others: readonly Host[]): void {
  for (const one of some) {
    for (const other of others) cluster.simulation.network.partition(one.name, other.name);
  }
}

export function wait({ simulation }: Cluster, leastMs: number, mostMs: number): Promise<void> {
  return simulation.run(simulation.prng.between(leastMs, mostMs));
}

/** Clients see what a broker has only when it is the master. */
export async function takeOver(cluster: Cluster, host: Host): Promise<void> {
  await cluster.heal();
  if (cluster.master !== host) await cluster.handOverTo(host);
}

/** Journals let go of a file only some checkpoints later. */
export async function passCheckpoints(cluster: Cluster, checkpoints = 3): Promise<void> {
  for (let count = 0; count < checkpoints; count++) {
    await wait(cluster, 600, 600);
    await cluster.skip(CHECKPOINT_MS);
  }
}

/** Resolves with whether `isMet` has become true within so many checkpoints. */
export async function passUntil(
  cluster: Cluster,
  isMet: () => boolean | Promise<boolean>,
  checkpointsMax: number,
): Promise<boolean> {
  for (let count = 0; count < checkpointsMax; count++) {
    if (await isMet()) return true;
    await passCheckpoints(cluster, 1);
  }
  return isMet();
}
