/**
 * Plans the next steps for a topic or consumer group, from the observed state. Pure.
 *
 * Invariants:
 * - A broker that does not answer is neither changed nor counted as synced.
 * - An existing topic or group with other settings is changed only after an annotation allows it, or
 *   after this site has taken over. From then on it follows the spec.
 * - Only managed topics and groups are deleted from brokers.
 */
import {
  annotations,
  type Phase,
  type StalledReason,
  type StatedCondition,
} from '../../../manifest/mod.ts';
import { condition, type EntityAction, type EntityPlan, SOON_MS } from './actions.ts';
import { type BrokerView, type Observed, silentBrokers } from './observe.ts';
import { planRemoval } from './removal.ts';

export interface DesiredSettings<Settings> {
  readonly settingsFor: (broker: BrokerView<Settings>) => Settings;
  /** Describes each difference of `is` from `wanted` for a person: `read queues are 4, wanted 8`. */
  readonly differences: (wanted: Settings, is: Settings) => readonly string[];
}

/** How often brokers are compared with an unchanged spec. */
const DRIFT_MS = 300_000;
const RETRY_MS = 10_000;

export function planEntity<Settings>(
  observed: Observed<Settings>,
  wishes: DesiredSettings<Settings>,
): EntityPlan<Settings> {
  if (observed.deletedForMs !== undefined) return planRemoval(observed);
  const plan = planStaying(observed, wishes);
  if (!observed.hasFinalizer || !isClusterGone(observed)) return plan;
  // The operator may be uninstalled next. A finalizer would then keep the object, and its CRD, for ever.
  const why = `cluster ${observed.cluster.shown} is gone`;
  return { ...plan, actions: [{ kind: 'DropFinalizer', event: 'Released', why }] };
}

export function isClusterGone({ cluster }: Observed<unknown>): boolean {
  return cluster.state === 'missing' || cluster.state === 'deleting';
}

function planStaying<Settings>(
  observed: Observed<Settings>,
  wishes: DesiredSettings<Settings>,
): EntityPlan<Settings> {
  const refused = refusalOf(observed);
  if (refused !== undefined) return stalled(refused.reason, refused.message);
  const { cluster, isManaged } = observed;
  if (cluster.state === 'standby') {
    const message = `cluster ${cluster.shown} is a standby: this object takes effect when it becomes the primary`;
    // Set `Ready` to true, so that GitOps tools do not wait for the object.
    const conditions = [condition('Ready', 'True', 'Standby', message)];
    return { actions: [], phase: 'Ready', conditions, isSynced: false };
  }
  if (cluster.state !== 'there') {
    const isMissing = cluster.state === 'missing';
    const message = `cluster ${cluster.shown} ${isMissing ? 'does not exist' : 'is being deleted'}`;
    return waiting('Pending', isMissing ? 'ClusterNotFound' : 'ClusterNotReady', message);
  }
  if (observed.awaited !== undefined) return waiting('Pending', 'TenantNotReady', observed.awaited);
  if (!isManaged) {
    const message = `the brokers are left as they are: annotation ${annotations.managed.name}`;
    return { ...waiting('Ready', 'Unmanaged', message, 'Unknown'), actions: finalizer(observed) };
  }
  return planSync(observed, wishes);
}

function refusalOf({ unusable, olderDuplicate, cluster }: Observed<unknown>) {
  if (unusable !== undefined) return unusable;
  if (cluster.state === 'notAllowed') {
    const message = `cluster ${cluster.shown} does not list this namespace in allowedNamespaces, and none of its Tenants does`;
    return { reason: 'NamespaceNotAllowed', message } as const;
  }
  if (olderDuplicate === undefined) return undefined;
  return {
    reason: 'Duplicate',
    message: `${olderDuplicate} is older and has the same name for clients`,
  } as const;
}

function planSync<Settings>(
  observed: Observed<Settings>,
  wishes: DesiredSettings<Settings>,
): EntityPlan<Settings> {
  const { brokers, cluster, missingSets } = observed;
  if (brokers.length === 0) {
    const where = missingSets.length === 0 ? '' : ` in broker set ${missingSets.join(', ')}`;
    const message = `cluster ${cluster.shown} has no broker group that serves yet${where}`;
    const plan = waiting<Settings>('Pending', 'ClusterNotReady', message);
    return { ...plan, actions: finalizer(observed) };
  }
  const compared = brokers.flatMap((broker) => compare(broker, wishes));
  const others = compared.filter(({ isThere, differences }) => isThere && differences.length > 0);
  if (!observed.isClaimed && !observed.mayAdopt && others.length > 0) {
    return stalled('Conflict', conflictText(others));
  }
  const puts = compared
    .filter(({ isThere, differences }) => !isThere || differences.length > 0)
    .map(({ isThere, ...put }): EntityAction<Settings> => {
      const why = observed.wasSynced ? 'drift' : 'change';
      return { kind: 'Put', ...put, why: isThere ? why : 'create' };
    });
  const isAdoption = compared.some(({ isThere }) => isThere);
  const claim: EntityAction<Settings>[] =
    observed.isClaimed || compared.length === 0 ? [] : [{ kind: 'Claim', isAdoption }];
  return {
    actions: [...finalizer(observed), ...claim, ...puts],
    ...progress(observed, puts.length),
  };
}

interface Compared<Settings> {
  readonly group: string;
  readonly address: string;
  readonly settings: Settings;
  readonly isThere: boolean;
  readonly differences: readonly string[];
}

function compare<Settings>(
  broker: BrokerView<Settings>,
  { settingsFor, differences }: DesiredSettings<Settings>,
): Compared<Settings>[] {
  const { group, address, found } = broker;
  if (address === undefined || found === undefined) return [];
  const settings = settingsFor(broker);
  const facts = { group, address, settings };
  if (found === 'none') return [{ ...facts, isThere: false, differences: [] }];
  return [{ ...facts, isThere: true, differences: differences(settings, found) }];
}

function progress(observed: Observed<unknown>, puts: number) {
  const { brokers, isClaimed, missingSets } = observed;
  const silent = silentBrokers(brokers);
  if (puts > 0) {
    const message = `${puts} of ${brokers.length} broker groups are being updated`;
    return {
      phase: isClaimed ? ('Updating' as const) : ('Creating' as const),
      conditions: [
        condition('Ready', 'False', 'NotReady', message),
        condition('Reconciling', 'True', 'Syncing', message),
      ],
      isSynced: false,
      requeueAfterMs: SOON_MS,
    };
  }
  if (silent.length > 0) {
    const message = `no answer from ${silent.join(', ')}`;
    return {
      phase: 'Degraded' as const,
      conditions: [condition('Ready', 'False', 'BrokersUnreachable', message)],
      isSynced: false,
      requeueAfterMs: RETRY_MS,
    };
  }
  if (missingSets.length > 0) {
    const names = brokers.map(({ group }) => group).join(', ');
    const message = `${names} have it, and it waits for broker set ${missingSets.join(', ')}: no group of it serves`;
    return {
      phase: 'Pending' as const,
      conditions: [condition('Ready', 'False', 'ClusterNotReady', message)],
      isSynced: false,
      requeueAfterMs: RETRY_MS,
    };
  }
  const message = `all ${brokers.length} broker groups have it as the spec says`;
  return {
    phase: 'Ready' as const,
    conditions: [condition('Ready', 'True', 'Synced', message)],
    isSynced: true,
    requeueAfterMs: DRIFT_MS,
  };
}

function finalizer(observed: Observed<unknown>): EntityAction<never>[] {
  const { hasFinalizer, wantsFinalizer } = observed;
  if (hasFinalizer === wantsFinalizer) return [];
  if (wantsFinalizer) return [{ kind: 'AddFinalizer' }];
  return [{ kind: 'DropFinalizer', event: 'Released', why: 'deletionPolicy is not Delete' }];
}

function conflictText(others: readonly Compared<unknown>[]): string {
  const [first] = others;
  const where = others.map(({ group }) => group).join(', ');
  return (
    `it exists on ${where} with other settings (${first?.differences.join('; ')}): ` +
    `set the annotation ${annotations.adopt.name} to "true" to have it changed`
  );
}

export function stalled<Settings>(reason: StalledReason, message: string): EntityPlan<Settings> {
  return {
    actions: [],
    phase: 'Failed',
    conditions: [
      condition('Ready', 'False', 'Stalled', message),
      condition('Stalled', 'True', reason, message),
    ],
    isSynced: false,
  };
}

export function waiting<Settings>(
  phase: Phase,
  reason: (StatedCondition & { readonly type: 'Ready' })['reason'],
  message: string,
  status: 'False' | 'Unknown' = 'False',
): EntityPlan<Settings> {
  return {
    actions: [],
    phase,
    conditions: [condition('Ready', status, reason, message)],
    isSynced: false,
    requeueAfterMs: RETRY_MS,
  };
}
