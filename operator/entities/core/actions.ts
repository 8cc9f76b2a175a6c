/** The plan for a topic or consumer group: actions, and what the status says about them. */
import type { Phase, StatedCondition } from '../../../manifest/mod.ts';

export type EntityAction<Settings> =
  | { readonly kind: 'AddFinalizer' }
  /** `event` says what happened to the topic or group on the brokers. */
  | { readonly kind: 'DropFinalizer'; readonly event: 'Removed' | 'Released'; readonly why: string }
  /** Records in the status that this object manages the entity. This precedes all broker changes. */
  | { readonly kind: 'Claim'; readonly isAdoption: boolean }
  | {
      readonly kind: 'Put';
      readonly group: string;
      readonly address: string;
      readonly settings: Settings;
      readonly why: 'create' | 'change' | 'drift';
      readonly differences: readonly string[];
    }
  | { readonly kind: 'Remove'; readonly group: string; readonly address: string }
  /** Removes the topic from the routes of name servers. */
  | { readonly kind: 'Forget' };

export interface EntityPlan<Settings> {
  readonly actions: readonly EntityAction<Settings>[];
  readonly phase: Phase;
  readonly conditions: readonly StatedCondition[];
  /** Conditions that only one of the kinds has. */
  readonly extra?: readonly StatedCondition[];
  readonly isSynced: boolean;
  readonly requeueAfterMs?: number;
}

/** The delay before a change that was just made is checked. */
export const SOON_MS = 1000;

type Statuses = StatedCondition['status'];

export function condition<Type extends StatedCondition['type']>(
  type: Type,
  status: Statuses,
  reason: (StatedCondition & { readonly type: Type })['reason'],
  message: string,
): StatedCondition {
  // The cast is safe, because the parameter types ensure that the reason belongs to the type.
  return { type, status, reason, message } as StatedCondition;
}

export function isFinalizerDrop({ kind }: EntityAction<unknown>): boolean {
  return kind === 'DropFinalizer';
}
