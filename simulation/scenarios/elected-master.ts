/**
 * A group of three brokers whose master is elected by three controllers, with faults on all of
 * them. What any master acknowledged must be in the log of the master in the end, and what
 * consumers saw must still be there. At every moment the rules of `group-invariants.ts` hold.
 */

import { unmetDemands } from '../checks/liveness.ts';
import { brokenPromises } from '../checks/lost-messages.ts';
import type { IdempotentProducer } from '../clients/idempotent-producer.ts';
import { ElectedGroup } from '../clusters/elected-group.ts';
import { forbidGlobals } from '../core/forbidden-globals.ts';
import { injectFaultsEverywhere } from '../faults/fault-injector.ts';
import type { Trouble } from '../faults/faults.ts';

/** Time to recover after the last fault. */
const LIMIT_MS = 20_000;
const sometimes: readonly Trouble[] = [
  'kill',
  'reset',
  'pause',
  'partition',
  'isolation',
  'slow network',
  'slow disk',
  'clock jump',
];

export interface Outcome {
  readonly broken: readonly string[];
  readonly acknowledged: number;
  /** How often each state was reached. */
  readonly states: ReadonlyMap<string, number>;
  readonly lines: readonly string[];
}

/** Runs the group with one seed. `more` are settings of the brokers. */
export async function live(
  seed: number,
  more: readonly string[] = [],
  repeating?: IdempotentProducer,
): Promise<Outcome> {
  using _ = forbidGlobals();
  const group = new ElectedGroup(seed, more);
  if (repeating !== undefined) group.startRepeating(repeating);
  const { acknowledged, brokers, clients, controllers, seen, simulation, watch } = group;
  // Some groups get faults before their first election.
  await simulation.run(simulation.prng.pick([100, 1_000, 3_000]));
  await injectFaultsEverywhere({
    simulation,
    hosts: [...controllers, ...brokers],
    clients: ['names'],
    always: ['kill'],
    sometimes,
    durationMs: simulation.prng.pick([2_000, 4_000, 8_000]),
  });
  const before = acknowledged.length;
  const taken = { what: 'messages are taken', isMet: () => acknowledged.length > before + 20 };
  const stuck = await unmetDemands(simulation, [taken], LIMIT_MS);
  if (repeating !== undefined) {
    repeating.isOver = true;
    const all = { what: 'every repeated message is taken', isMet: () => repeating.isDone };
    stuck.push(...(await unmetDemands(simulation, [all], LIMIT_MS)));
    acknowledged.push(...repeating.acknowledged);
  }
  for (const client of clients) client.kill();
  stuck.push(...(await unmetDemands(simulation, group.agreement(), LIMIT_MS)));
  const { lines, sentences } = simulation.history;
  const { stored } = group;
  return {
    broken: [
      ...watch.broken,
      ...(repeating?.complaints(stored) ?? []),
      ...(stuck.length > 0 ? stuck : brokenPromises({ stored, acknowledged, seen })),
    ],
    acknowledged: acknowledged.length,
    states: new Map([...sentences, ...watch.states]),
    lines,
  };
}
