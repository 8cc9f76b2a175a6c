/**
 * Counts how often the pod of a unit was replaced without success, for the back-off. The status
 * records each deletion with the UID of the deleted pod. Pure.
 */
import type { PodFacts } from '../pod-facts.ts';
import type { DeletePod, Replaced } from './plan.ts';

export interface Deletion {
  readonly pod?: string;
  readonly podUid?: string;
  readonly startedAt: string;
  readonly attempt?: number;
}

/** Returns undefined if the pod was never replaced, or if its deletion is still pending. */
export function replacedBefore(
  pod: PodFacts | undefined,
  was: Deletion | undefined,
): Replaced | undefined {
  if (pod === undefined || was?.pod !== pod.name || was.podUid === pod.uid) return undefined;
  return { attempts: was.attempt ?? 1, lastMs: Date.parse(was.startedAt) };
}

/** The attempt number to record for this deletion. Deleting the same pod again does not count. */
export function attemptOf(was: Deletion | undefined, { pod, uid }: DeletePod): number {
  if (was?.pod !== pod) return 1;
  const attempt = was.attempt ?? 1;
  return was.podUid === uid ? attempt : attempt + 1;
}
