/**
 * Faults of today's design, which docs/internals/known-gaps.md lists for users. A life may show them.
 * Each row excuses as little as it can, from the history alone, and names a seed that shows it. Once
 * that seed stops showing it, a test fails, and the row must go.
 */
import { type Rule, type Violation } from '../../history/checker.ts';
import { type History } from '../../history/history.ts';

interface KnownFault {
  /** Absent if lives show it too seldom. Then a small test shows it. */
  readonly seed?: number;
  readonly rules: readonly Rule[];
  readonly explains: (violation: Violation, history: History) => boolean;
}

/** By the fault's description. */
export const knownFaults: Readonly<Record<string, KnownFault>> = {};

export type KnownFaultName = string;

export function findKnownFault(violation: Violation, history: History): KnownFaultName | undefined {
  const found = Object.entries(knownFaults).find(
    ([, { rules, explains }]) => rules.includes(violation.rule) && explains(violation, history),
  );
  return found?.[0];
}
