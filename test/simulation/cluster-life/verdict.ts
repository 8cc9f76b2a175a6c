/** Puts into words what a life has shown. */
import { describeViolations } from '../../history/checker.ts';
import type { ClusterLife } from './life.ts';

/** Empty if the life has passed. */
export function listFindings({ failure, violations }: ClusterLife): readonly string[] {
  return failure ? [failure] : describeViolations(violations, 1);
}

export function describeSteps({ steps }: ClusterLife): string {
  return steps.map(({ fault, change }) => [fault, change].filter(Boolean).join(' + ')).join('; ');
}

export function replayOf(seed: number): string {
  return `make cluster-lives ARGS='--seeds ${seed} --log'`;
}
