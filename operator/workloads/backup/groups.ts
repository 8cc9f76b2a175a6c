/**
 * Decides which backup and restore options each group of a broker set gets. The brokers do the actual
 * work. Pure.
 *
 * Invariant: only the initial groups of a set are restored, each at most once. Until a group's first
 * broker has started, `broker.conf` has the restore options and the group has no other broker. So no
 * empty broker is elected. Later, an empty volume is filled from the group, not from the bucket.
 * A group keeps its state while the spec lacks `restore`, so putting the field back restores nothing.
 */
import {
  activeGroups,
  type BrokerSetSpec,
  type BrokerSetStatus,
  backupProperties,
  type GroupRestore,
  isRestoring,
  type Properties,
  restoreProperties,
} from '../../../manifest/mod.ts';
import { controllerOf, type KubeObject } from '../../kube/mod.ts';
import type { Group } from './group.ts';
import {
  comesLater,
  findRefusal,
  hasRestoring,
  isNewSet,
  type RestoringSet,
} from './restored-groups.ts';

export interface MarkRestored {
  readonly kind: 'MarkRestored';
  readonly claim: string;
  readonly uid: string;
  readonly at: string;
}

/** Whether the group may hold messages. For a group that is being removed, true until it stops. */
export function holdsMessages({ isWanted, was }: Pick<Group, 'isWanted' | 'was'>): boolean {
  return isWanted || was?.drain?.step !== 'Stopping';
}

interface LiveSet extends KubeObject {
  readonly status?: BrokerSetStatus;
}

/** `spec` as the set runs it, and as it is written. */
export interface BucketSpecs {
  readonly spec: BrokerSetSpec;
  readonly written?: RestoringSet['spec'];
  readonly others?: readonly RestoringSet[];
}

const ID_LENGTH = 8;

export function withBuckets<G extends Group>(
  groups: readonly G[],
  object: LiveSet,
  { spec, written = spec, others = [] }: BucketSpecs,
): readonly G[] {
  const { metadata, status } = object;
  const hasRestore =
    spec.restore !== undefined || groups.some((one) => one.was?.restore ?? restoredAtOf(one));
  if (spec.backup === undefined && !hasRestore) return groups;
  // All sets of a cluster share this id. A cluster that is created again gets a new id.
  const id = (controllerOf(object) ?? metadata).uid.slice(0, ID_LENGTH);
  const first = spec.restore && firstStateOf(spec, status, others);
  const named = [...activeGroups(spec), ...written.retire];
  const known = [...(status?.groupStatus ?? []).map(({ index }) => index), ...written.retire];
  return groups.map((group) => {
    const restore =
      restoreOf(group, spec, known) ?? (first && (isUnused(group) ? first : 'Skipped'));
    const restoredAt = restore === undefined ? restoredAtOf(group) : metadata.creationTimestamp;
    const properties = {
      ...backupProperties(spec, id),
      ...retentionProperties(spec, restoredAt),
      ...(restore === 'Restoring' && restoreProperties(spec, group.index, named)),
    };
    return { ...group, bucket: { id, restore, restoredAt, properties } };
  });
}

/** The claims outlive the set, so they remember the time of the restore. */
export function restoreMarks(groups: readonly Group[]): MarkRestored[] {
  return groups.flatMap(({ bucket, claims }) => {
    const at = bucket?.restoredAt;
    if (at === undefined) return [];
    return claims
      .filter(({ isDeleting, restoredAt }) => !isDeleting && restoredAt !== at)
      .map(({ name, uid }) => ({ kind: 'MarkRestored', claim: name, uid, at }) as const);
  });
}

function restoredAtOf({ claims }: Group): string | undefined {
  return claims.map(({ restoredAt }) => restoredAt).find(Boolean);
}

/** A later time in `config` holds. */
function retentionProperties(
  { config }: BrokerSetSpec,
  restoredAt: string | undefined,
): Properties {
  const isLater = Date.parse(config['retentionStartsAt'] ?? '') > Date.parse(restoredAt ?? '');
  return restoredAt === undefined || isLater ? {} : { retentionStartsAt: restoredAt };
}

/** The state in which a group begins now. Groups that are added during a restore are restored too. */
function firstStateOf(
  spec: BrokerSetSpec,
  status: BrokerSetStatus | undefined,
  others: readonly RestoringSet[],
): GroupRestore | undefined {
  if (hasRestoring(status)) return 'Restoring';
  if (!isNewSet(status)) return undefined;
  return comesLater(spec, others) ? 'Empty' : 'Restoring';
}

/** `known` has the indexes of the groups that are in the status, or retired. */
function restoreOf(
  group: Group,
  spec: BrokerSetSpec,
  known: readonly number[],
): GroupRestore | undefined {
  const { file, was } = group;
  const before = was?.restore;
  if (before !== undefined && before !== 'Restoring') return before;
  // The status is written after `broker.conf`, so the status may be one step behind.
  const isUnderWay = file === undefined ? before === 'Restoring' : isRestoring(file);
  if (before === undefined) return isUnderWay ? unrecordedOf(group) : undefined;
  if (beginsEmpty(group, known)) return 'Empty';
  return isUnderWay ? progressOf(group, spec) : 'Restored';
}

/** A group without a backup keeps the restore open until the groups that have one have begun. */
function beginsEmpty(group: Group, known: readonly number[]): boolean {
  const { hasNoBackup = false, indexes = [] } = findRefusal(group) ?? {};
  return hasNoBackup && indexes.every((index) => known.includes(index));
}

/** Only `broker.conf` knows of the restore. It must say so until the status does, or nothing would. */
function unrecordedOf({ set }: Group): GroupRestore {
  return (set?.replicas ?? 1) > 1 ? 'Restored' : 'Restoring';
}

/** Without `restore`, a person has given the restore up: see `findRestoreHold`. */
function progressOf(group: Group, spec: BrokerSetSpec): GroupRestore {
  if (hasStarted(group)) return 'Restored';
  return spec.restore === undefined ? 'Empty' : 'Restoring';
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
