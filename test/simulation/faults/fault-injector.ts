/**
 * Injects random faults into a simulation. The seed first chooses which kinds of fault occur at
 * all, because a run with few kinds tests those more deeply.
 */

import type { Host } from '../host.ts';
import type { Simulation } from '../simulation.ts';
import { faults, type Trouble } from './faults.ts';

export interface Troubles {
  readonly simulation: Simulation;
  /** Each gets its own faults, at the same time as the others. */
  readonly hosts: readonly Host[];
  /** Machines without faults of their own, which may be cut off from those hosts. */
  readonly clients: readonly string[];
  /** Kinds that occur in every seed. */
  readonly always: readonly Trouble[];
  /** Kinds that occur in half of the seeds. */
  readonly sometimes: readonly Trouble[];
  readonly durationMs: number;
}

/**
 * Runs for `durationMs` with faults on any of the hosts, also on several at once, and partitions
 * between any two. Afterwards all faults have ended and all hosts have been started.
 */
export async function injectFaults(options: Troubles): Promise<void> {
  const { simulation, hosts, clients, always, sometimes, durationMs } = options;
  const ofKinds = simulation.prng.stream('trouble');
  const kinds = [...always, ...sometimes.filter(() => ofKinds.chance(1, 2))];
  const ends = new Set<() => void>();
  let isOver = false;
  for (const host of hosts) {
    const prng = simulation.prng.stream(`trouble of ${host.name}`);
    const peers = [...hosts.map(({ name }) => name), ...clients].filter(
      (name) => name !== host.name,
    );
    const strike = (): void => {
      if (isOver) return;
      const kind = prng.pick(kinds);
      simulation.history.add(`${simulation.nowMs} trouble of ${host.name}: ${kind}`);
      const { lastsMs = [0, 0], begin } = faults[kind];
      const end = begin({ simulation, host, peers }, prng) ?? (() => undefined);
      ends.add(end);
      simulation.after(prng.between(...lastsMs), () => {
        if (ends.delete(end)) end();
        simulation.after(prng.between(200, 1_500), strike);
      });
    };
    simulation.after(prng.between(200, 1_500), strike);
  }
  await simulation.run(durationMs);
  isOver = true;
  for (const end of ends) end();
  ends.clear();
}
