/** Reads the conditions that an add-on's controller writes on objects that we created. Pure. */
import type { KubeObject } from '../../kube/mod.ts';

export interface AddOnCondition {
  readonly type: string;
  readonly status: string;
  readonly reason?: string;
  readonly message?: string;
  readonly lastTransitionTime?: string;
  readonly observedGeneration?: number;
}

const WORDS_LENGTH_MAX = 700;

export function currentConditions(
  { metadata: { generation } }: KubeObject,
  all: readonly AddOnCondition[] = [],
): AddOnCondition[] {
  return all.filter(({ observedGeneration = generation }) => observedGeneration === generation);
}

export function wordsOf({ reason, message }: AddOnCondition): string {
  const words = [reason, message].filter(Boolean).join(': ');
  return words.replaceAll(/\s+/g, ' ').trim().slice(0, WORDS_LENGTH_MAX);
}
