/** Faults that come on top of another one. They are so mild that all its demands still hold. */
import type { World } from '../world.ts';
import { wait } from './fault.ts';

interface Overlap {
  /** Beyond those of the other fault. */
  readonly elections: number;
  readonly run: (world: World, other: () => Promise<void>) => Promise<void>;
}

export const overlaps = {
  'slow links': {
    elections: 0,
    run: ({ cluster }, other) =>
      changed(
        [cluster.simulation.network.faults],
        { delayUsMax: 4000, bytesPerSecond: 2e6 },
        other,
      ),
  },

  'slow disks': {
    elections: 0,
    run({ cluster }, other) {
      const disks = cluster.machines.map(({ diskFaults }) => diskFaults);
      return changed(disks, { syncUsMax: 30_000, bytesPerSecond: 1e7 }, other);
    },
  },

  'slow processors': {
    elections: 0,
    run({ cluster }, other) {
      const prices = cluster.machines.map((host) => host.prices);
      return changed(prices, { recordUs: 100, keyUs: 5 }, other);
    },
  },

  'a broker killed during the recovery': {
    elections: 2,
    async run({ cluster }, other) {
      await other();
      cluster.endFaults();
      await wait(cluster, 1, 400);
      cluster.simulation.prng.pick(cluster.brokers).kill();
      await wait(cluster, 1, 200);
    },
  },

  'connections broken during the recovery': {
    elections: 3,
    async run({ cluster }, other) {
      await other();
      cluster.endFaults();
      for (let count = 0; count < 12; count++) {
        await wait(cluster, 1, 60);
        cluster.simulation.network.resetAny();
      }
    },
  },
} as const satisfies Readonly<Record<string, Overlap>>;

export type OverlapName = keyof typeof overlaps;

/** Runs `body` while each of `targets` has these values. */
export async function changed<T extends object>(
  targets: readonly T[],
  values: Partial<T>,
  body: () => Promise<void>,
): Promise<void> {
  const before = targets.map((target) => ({ ...target }));
  for (const target of targets) Object.assign(target, values);
  await body();
  for (const [index, target] of targets.entries()) Object.assign(target, before[index]);
}
