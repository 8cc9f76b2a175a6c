/** The problems that only a person can solve, by the column `needsPerson` of the conditions. Pure. */
import { findPatienceMs } from '../../manifest/mod.ts';
import type { Condition } from '../kube/mod.ts';

export interface Problem {
  readonly message: string;
  /** Until this time, the problem may pass by itself. */
  readonly mayPassUntilMs?: number;
}

type Said = Pick<Condition, 'message' | 'reason' | 'type'> & Partial<Condition>;

export function problemsOf(conditions: readonly Said[]): Problem[] {
  return conditions.flatMap(({ type, reason, message, lastTransitionTime = '' }): Problem[] => {
    const patienceMs = findPatienceMs(type, reason);
    if (patienceMs === undefined) return [];
    if (patienceMs === 0) return [{ message }];
    return [{ message, mayPassUntilMs: Date.parse(lastTransitionTime) + patienceMs }];
  });
}

/** The messages of the problems that need a person now, each once. */
export function dueMessages(problems: readonly Problem[], nowMs: number): string[] {
  const due = problems.filter(({ mayPassUntilMs = nowMs }) => mayPassUntilMs <= nowMs);
  return [...new Set(due.map(({ message }) => message))];
}
