/**
 * Plans the next steps for a topic or consumer group whose object is deleted. Pure.
 *
 * Invariants: The entity is deleted from brokers only if it was managed and `deletionPolicy` is
 * `Delete`. The deletion waits for brokers that are silent or refuse, unless the namespace is deleted.
 */
import { annotations } from '../../../manifest/mod.ts';
import { condition, type EntityAction, type EntityPlan, SOON_MS } from './actions.ts';
import { type Observed, silentBrokers } from './observe.ts';

const RETAINED = 'deletionPolicy is not Delete';
const DELETING = { phase: 'Deleting' as const, conditions: [], isSynced: false };
const REMOVAL_MS = 5000;
/** How long a deletion waits for brokers before it gives up, in the cases where it may give up. */
export const DELETION_WAIT_MS = 300_000;

export function planRemoval<Settings>(observed: Observed<Settings>): EntityPlan<Settings> {
  // Write no status: the object is deleted as soon as its last finalizer is removed.
  if (!observed.hasFinalizer) return { ...DELETING, actions: [] };
  const release = whyReleased(observed);
  if (release !== undefined) {
    const drop = { kind: 'DropFinalizer', event: 'Released', why: release } as const;
    return { ...DELETING, actions: [drop] };
  }
  if (observed.kept !== undefined) return { ...DELETING, ...planKept(observed, observed.kept) };
  return planOnBrokers(observed);
}

function planOnBrokers<Settings>(observed: Observed<Settings>): EntityPlan<Settings> {
  const { awaited, brokers } = observed;
  // An empty list of brokers means that the cluster's state is unknown, so keep waiting.
  const silent = brokers.length === 0 ? ['any broker group'] : silentBrokers(brokers);
  const removals = brokers.flatMap(({ group, address, found }): EntityAction<Settings>[] =>
    observed.isRetained === true || address === undefined || found === undefined || found === 'none'
      ? []
      : [{ kind: 'Remove', group, address }],
  );
  if (observed.isRetained === true && silent.length === 0) {
    return { ...DELETING, actions: [{ kind: 'DropFinalizer', event: 'Released', why: RETAINED }] };
  }
  if (removals.length === 0 && silent.length === 0) {
    const why = `removed from ${brokers.length} broker groups`;
    const drop = { kind: 'DropFinalizer', event: 'Removed', why } as const;
    return { ...DELETING, actions: [{ kind: 'Forget' }, drop] };
  }
  if (givesUp(observed)) {
    const holders = brokers.filter(({ found }) => found !== 'none').map(({ group }) => group);
    const why = `the namespace has waited five minutes for its deletion, and ${holders.join(', ') || 'any broker group'} may keep it`;
    // Try the removal one last time, because the operator may have been down until now.
    return {
      ...DELETING,
      actions: [...removals, { kind: 'DropFinalizer', event: 'Released', why }],
    };
  }
  const message = awaited ?? whyWaiting(silent);
  return {
    ...DELETING,
    actions: removals,
    conditions: [
      condition('Ready', 'False', 'Deleting', message),
      condition('Reconciling', 'True', 'Deleting', message),
    ],
    requeueAfterMs: silent.length > 0 ? REMOVAL_MS : SOON_MS,
  };
}

/** A namespace does not wait for readers. The brokers then keep the messages until they expire. */
function planKept({ isNamespaceTerminating }: Observed<unknown>, message: string) {
  const why = 'its namespace is deleted, and it has unread messages';
  const release = { kind: 'DropFinalizer', event: 'Released', why } as const;
  if (isNamespaceTerminating) return { actions: [release] };
  const conditions = [
    condition('Ready', 'False', 'Deleting', message),
    condition('Reconciling', 'True', 'Deleting', message),
  ];
  return { actions: [], conditions, requeueAfterMs: REMOVAL_MS };
}

/** Whether the object is deleted, and the access that it has given must end now. */
export function isEnding(observed: Observed<unknown>): boolean {
  const { deletedForMs, hasFinalizer, kept, isNamespaceTerminating } = observed;
  // Those who have been granted the topic must be able to read the rest.
  if (kept !== undefined && !isNamespaceTerminating) return false;
  return deletedForMs !== undefined && hasFinalizer && whyReleased(observed) === undefined;
}

/** Replaces the plan of a deleted object while its access has not ended on all brokers. */
export function awaitingEnd<Settings>(
  plan: EntityPlan<Settings>,
  observed: Observed<Settings>,
  message: string,
): EntityPlan<Settings> {
  if (givesUp(observed)) return plan;
  const conditions = [
    condition('Ready', 'False', 'Deleting', message),
    condition('Reconciling', 'True', 'Deleting', message),
  ];
  return { ...plan, actions: [], conditions, requeueAfterMs: SOON_MS };
}

function whyWaiting(silent: readonly string[]): string {
  return silent.length > 0
    ? `no answer from ${silent.join(', ')}`
    : 'it is being removed from brokers';
}

function givesUp({ isNamespaceTerminating, deletedForMs = 0 }: Observed<unknown>): boolean {
  return isNamespaceTerminating && deletedForMs > DELETION_WAIT_MS;
}

/** Why the brokers keep the entity; undefined if it has to be deleted from them. */
function whyReleased(observed: Observed<unknown>): string | undefined {
  const { cluster, olderDuplicate, unusable } = observed;
  if (!observed.wantsFinalizer) return RETAINED;
  if (unusable !== undefined) return 'its spec cannot be used';
  if (cluster.state === 'missing') return `cluster ${cluster.shown} is gone`;
  if (cluster.state === 'deleting') return `cluster ${cluster.shown} is being deleted`;
  if (cluster.state === 'standby') return `cluster ${cluster.shown} is a standby`;
  if (cluster.state === 'notAllowed') return `cluster ${cluster.shown} does not allow it`;
  if (olderDuplicate !== undefined) return `it belongs to ${olderDuplicate}`;
  if (!observed.isManaged) return `it is not managed: annotation ${annotations.managed.name}`;
  return observed.isClaimed ? undefined : 'the brokers never got it';
}
