/**
 * Checks that a system works again after all faults have ended: each demand must be met within a
 * time limit. A check for lost messages cannot show this, as a cluster that does nothing loses
 * none.
 */
import type { Simulation } from '../simulation.ts';

export interface Demand {
  /** What must become true, for instance "broker-a takes messages". */
  readonly what: string;
  /** Polled until it is true; a failure counts as false. */
  readonly isMet: () => boolean | Promise<boolean>;
}

const CHECK_MS = 100;

/** Runs the simulation until all demands are met or `limitMs` is over; returns the unmet ones. */
export async function unmetDemands(
  simulation: Simulation,
  demands: readonly Demand[],
  limitMs: number,
  checkMs = CHECK_MS,
): Promise<string[]> {
  const endMs = simulation.nowMs + limitMs;
  let open = [...demands];
  const reasons = new Map<Demand, string>();
  while (open.length > 0 && simulation.nowMs < endMs) {
    await simulation.run(checkMs);
    const answers = open.map(async (demand) => {
      reasons.delete(demand);
      try {
        return await demand.isMet();
      } catch (error) {
        reasons.set(demand, `: ${String(error)}`);
        return false;
      }
    });
    const areMet = await simulation.settle(Promise.all(answers));
    open = open.filter((_, index) => areMet[index] !== true);
  }
  return open.map((demand) => {
    return `not within ${limitMs} ms: ${demand.what}${reasons.get(demand) ?? ''}`;
  });
}
