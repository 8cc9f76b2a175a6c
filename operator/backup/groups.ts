/**
 * Decides which backup and restore options each group of a broker set gets. The brokers do the actual
 * work. Pure.
 *
 * Invariant: only the initial groups of a set are restored, each at most once. Until a group's first
 * broker has started, `broker.conf` has the restore options and the group has no other broker. So no
 * empty broker is elected. Later, an empty volume is filled from the group, not from the bucket.
 */
import {
  type BackupCheck,
  type BrokerSetSpec,
  type BrokerSetStatus,
  backupProperties,
  type GroupRestore,
  type GroupStatus,
  isRestoring,
  type Properties,
  restoreProperties,
} from '../../manifest/mod.ts';
import type { BrokerFacts, ReplicaSet } from '../admin/mod.ts';
import { controllerOf, type KubeObject } from '../kube/mod.ts';
import type { ObservedUnit } from '../workload/unit.ts';

export interface Group extends Pick<ObservedUnit, 'name' | 'isWanted' | 'set' | 'claims'> {
  readonly index: number;
  readonly file: Properties | undefined;
  readonly was: GroupStatus | undefined;
  readonly replicas: ReplicaSet | undefined;
  readonly brokers: readonly (Pick<ObservedUnit, 'name' | 'answers' | 'pod'> & {
    readonly facts: Pick<BrokerFacts, 'backup' | 'otherBackedUpGroups'> | undefined;
  })[];
  /** Absent if the set has neither `backup` nor `restore`. */
  readonly bucket?: GroupBucket;
  /** The last check of its backups; absent without `backup.check`. */
  readonly backupCheck?: BackupCheck;
}

export interface GroupBucket {
  readonly id: string;
  readonly restore: GroupRestore | undefined;
  /** The options for the group's `broker.conf`. */
  readonly properties: Properties;
}

/** Whether the group may hold messages. For a group that is being removed, true until it stops. */
export function holdsMessages({ isWanted, was }: Pick<Group, 'isWanted' | 'was'>): boolean {
  return isWanted || was?.drain?.step !== 'Stopping';
}

interface LiveSet extends KubeObject {
  readonly status?: Pick<BrokerSetStatus, 'conditions' | 'followed' | 'groupStatus'>;
}

const ID_LENGTH = 8;

export function withBuckets<G extends Group>(
  groups: readonly G[],
  object: LiveSet,
  spec: BrokerSetSpec,
): readonly G[] {
  if (spec.backup === undefined && spec.restore === undefined) return groups;
  // All sets of a cluster share this id. A cluster that is created again gets a new id.
  const id = (controllerOf(object) ?? object.metadata).uid.slice(0, ID_LENGTH);
  const { conditions = [], followed, groupStatus = [] } = object.status ?? {};
  const isNew =
    followed === undefined &&
    groupStatus.length === 0 &&
    !conditions.some(({ type }) => type === 'Restored');
  // Groups that are added during a restore are restored too, as after a refusal for too few groups.
  const isBeginning = isNew || groupStatus.some(({ restore }) => restore === 'Restoring');
  return groups.map((group) => {
    const restore = spec.restore && restoreOf(group, isBeginning);
    const properties = {
      ...backupProperties(spec, id),
      ...(spec.restore && { retentionStartsAt: object.metadata.creationTimestamp }),
      ...(restore === 'Restoring' && restoreProperties(spec, group.index)),
    };
    return { ...group, bucket: { id, restore, properties } };
  });
}

function restoreOf(group: Group, isBeginning: boolean): GroupRestore | undefined {
  const { file, was } = group;
  const before = was?.restore;
  if (before === 'Restored' || before === 'Skipped') return before;
  if (file !== undefined && isRestoring(file)) return hasStarted(group) ? 'Restored' : 'Restoring';
  // The status is written after `broker.conf`, so the status may be one step behind.
  if (before === 'Restoring') return file || hasStarted(group) ? 'Restored' : 'Restoring';
  if (!isBeginning) return undefined;
  return isUnused(group) ? 'Restoring' : 'Skipped';
}

/** Whether a broker of the group has run. A broker opens its port only after a complete restore. */
function hasStarted({ brokers, replicas, set }: Group): boolean {
  if (set === undefined) return false;
  return (
    set.replicas > 1 ||
    brokers.some(({ answers }) => answers === true) ||
    replicas?.replicas.some(({ isAlive }) => isAlive) === true
  );
}

function isUnused({ claims, file, set }: Group): boolean {
  return claims.length === 0 && file === undefined && set === undefined;
}
