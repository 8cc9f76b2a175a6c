/**
 * Lets things go wrong during a simulation, as its seed draws them. The seed first draws which kinds
 * of trouble exist at all: runs without most kinds dig deeper into the rest.
 */

import type { Prng } from '../core/prng.ts';
import type { Host } from '../host.ts';
import type { Simulation } from '../simulation.ts';
import { faults, type Target, type Trouble } from './faults.ts';

interface Kinds {
  /** Always among the kinds that exist. */
  readonly always: readonly Trouble[];
  /** Each exists in half of the seeds. */
  readonly sometimes: readonly Trouble[];
  readonly durationMs: number;
}

/** Lets `durationMs` pass, something going wrong with the host every second or so; says what did. */
export async function trouble(target: Target & Kinds): Promise<Trouble[]> {
  const { simulation, durationMs } = target;
  const prng = simulation.prng.stream('trouble');
  const kinds = drawKinds(target, prng);
  const happened: Trouble[] = [];
  const endMs = simulation.nowMs + durationMs;
  while (simulation.nowMs < endMs) {
    await simulation.run(prng.between(200, 1_500));
    const kind = prng.pick(kinds);
    happened.push(kind);
    simulation.history.add(`${simulation.nowMs} trouble: ${kind}`);
    const { lastsMs, begin } = faults[kind];
    const end = begin(target, prng);
    if (lastsMs !== undefined) await simulation.run(prng.between(...lastsMs));
    end?.();
  }
  return happened;
}

export interface EveryHost extends Kinds {
  readonly simulation: Simulation;
  /** Each has its own troubles, at the same time as the others. */
  readonly hosts: readonly Host[];
  /** Machines without troubles of their own, which may be cut off from those hosts. */
  readonly clients: readonly string[];
}

export interface Strike {
  readonly host: string;
  readonly kind: Trouble;
}

/**
 * Lets `durationMs` pass while any of the hosts is in trouble, or several at once, and partitions
 * cut any two of them off from each other. Afterwards all is well: what was broken is whole, and
 * what was down has been started.
 */
export async function troubleEverywhere(options: EveryHost): Promise<Strike[]> {
  const { simulation, hosts, clients, durationMs } = options;
  const kinds = drawKinds(options, simulation.prng.stream('trouble'));
  const strikes: Strike[] = [];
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
      strikes.push({ host: host.name, kind });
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
  return strikes;
}

function drawKinds({ always, sometimes }: Kinds, prng: Prng): Trouble[] {
  return [...always, ...sometimes.filter(() => prng.chance(1, 2))];
}
