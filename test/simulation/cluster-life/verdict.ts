/** Sorts what a life has shown into known faults and findings. */
import { describeViolations } from '../../history/checker.ts';
import { findKnownFault, type KnownFaultName } from './known-faults.ts';
import type { ClusterLife } from './life.ts';

export interface Verdict {
  readonly known: readonly KnownFaultName[];
  /** Empty if the life has passed. */
  readonly findings: readonly string[];
}

export function judge({ failure, history, violations }: ClusterLife): Verdict {
  const byFault = Map.groupBy(violations, (violation) => findKnownFault(violation, history));
  return {
    known: [...byFault.keys()].filter((name) => name !== undefined),
    findings: failure ? [failure] : describeViolations(byFault.get(undefined) ?? [], 1),
  };
}

export function describeSteps({ steps }: ClusterLife): string {
  return steps.map(({ fault, change }) => [fault, change].filter(Boolean).join(' + ')).join('; ');
}

export function replayOf(seed: number): string {
  return `make cluster-lives ARGS='--seeds ${seed} --log'`;
}
