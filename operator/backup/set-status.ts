/** Computes the backup and restore status of a broker set from the reports of its brokers. Pure. */
import type {
  BackupSummary,
  BrokerSetSpec,
  GroupBackup,
  GroupStatus,
  StatedCondition,
} from '../../manifest/mod.ts';
import type { Condition } from '../kube/mod.ts';
import { checkedOf } from './check/report.ts';
import { type Group, holdsMessages } from './groups.ts';
import { summaryOf, worstOf } from './summary.ts';

/** The alert `GantryBackupOverdue` has the same limit. */
const OVERDUE_MS = 30 * 60_000;
const FAILURE_CHARACTERS_MAX = 1024;

interface ObservedSet {
  readonly brokerSet: { readonly spec: Pick<BrokerSetSpec, 'backup' | 'restore'> };
  readonly groups: readonly Group[];
  readonly nowMs: number;
  readonly restoredElsewhere?: readonly string[];
  readonly conditions?: readonly Condition[];
}

export function groupBackupStatus(
  group: Group,
  { brokerSet }: Pick<ObservedSet, 'brokerSet'>,
): Pick<GroupStatus, 'backup' | 'backupCheck' | 'restore'> {
  const backup = brokerSet.spec.backup && backupOf(group);
  const restore = group.bucket?.restore;
  const { backupCheck } = group;
  return {
    ...(backup && { backup }),
    ...(backupCheck && { backupCheck }),
    ...(restore && { restore }),
  };
}

export function setBackupStatus({ brokerSet, groups }: ObservedSet): { backup?: BackupSummary } {
  if (brokerSet.spec.backup === undefined) return {};
  const id = groups[0]?.bucket?.id;
  const each = groups.filter(holdsMessages).map(backupOf);
  return { backup: { ...(id && { id }), ...summaryOf(each) } };
}

export function backupConditions(set: ObservedSet): StatedCondition[] {
  const { brokerSet, groups, nowMs } = set;
  const { backup, restore } = brokerSet.spec;
  const wanted = groups.filter(({ isWanted }) => isWanted);
  const backedUp =
    backup && worstOf(groups.filter(holdsMessages).map((group) => backedUpOf(group, nowMs)));
  const restored =
    restore && (worstOf([...wanted.flatMap(restoredOf), ...leftOutOf(set)]) ?? NOTHING_RESTORED);
  const checked = backup?.check && worstOf(groups.filter(holdsMessages).map(checkedOf));
  return [backedUp, checked, restored].filter((condition) => condition !== undefined);
}

function factsOf({ brokers }: Group) {
  return brokers.flatMap(({ name, facts }) => (facts?.backup ? [{ name, ...facts.backup }] : []));
}

function bestInformed(group: Group) {
  return factsOf(group)
    .filter(({ isKnown }) => isKnown)
    .toSorted((one, other) => (other.last?.timeMs ?? 0) - (one.last?.timeMs ?? 0))[0];
}

/** Keeps the previous status until a broker has read the bucket. */
function backupOf(group: Group): GroupBackup | undefined {
  const best = bestInformed(group);
  if (best === undefined) return group.was?.backup;
  const { last } = best;
  return (
    last && { lastAt: show(last.timeMs), restorableFrom: show(last.fromMs), lastBytes: last.bytes }
  );
}

function backedUpOf(group: Group, nowMs: number): StatedCondition<'BackedUp'> {
  const [type, { name }] = ['BackedUp' as const, group];
  const failed = factsOf(group).find(({ failure }) => failure !== undefined);
  if (failed !== undefined) {
    const message = `${failed.name}: ${failed.failure?.slice(0, FAILURE_CHARACTERS_MAX)}`;
    return { type, status: 'False', reason: 'Failed', message };
  }
  const best = bestInformed(group);
  if (best === undefined) {
    const message = `no broker of ${name} has read the bucket yet`;
    return { type, status: 'Unknown', reason: 'Unknown', message };
  }
  const { dueMs = nowMs, last } = best;
  if (nowMs - dueMs > OVERDUE_MS) {
    const message = `a backup of ${name} is due since ${show(dueMs)}: it is still being copied, or the group has no master`;
    return { type, status: 'False', reason: 'Overdue', message };
  }
  if (last === undefined) {
    return { type, status: 'False', reason: 'NoBackupYet', message: `${name} has no backup yet` };
  }
  if (last.gapMs === undefined) {
    return { type, status: 'True', reason: 'Current', message: 'every group has a good backup' };
  }
  const message = `${name} cannot be restored to times between ${show(last.gapMs)} and ${show(last.fromMs)}: a part of its log, or of its backups, was lost`;
  return { type, status: 'True', reason: 'Gap', message };
}

const NOTHING_RESTORED: StatedCondition<'Restored'> = {
  type: 'Restored',
  status: 'False',
  reason: 'Skipped',
  message: 'none of the present groups began with a backup',
};

/**
 * Only a broker process that has restored a group knows which other groups the backups have. After all
 * such processes have ended, the previous condition is kept.
 */
function leftOutOf(set: ObservedSet): StatedCondition<'Restored'>[] {
  const partial = { type: 'Restored', status: 'True', reason: 'Partial' } as const;
  const known = set.groups
    .flatMap(({ brokers }) => brokers)
    .find(({ facts }) => facts?.otherBackedUpGroups)?.facts?.otherBackedUpGroups;
  if (known === undefined) {
    const before = set.conditions?.find(({ reason }) => reason === partial.reason);
    return before ? [{ ...partial, message: before.message }] : [];
  }
  const names = known.filter((name) => !set.restoredElsewhere?.includes(name)).join(', ');
  const message = `the backups also have ${names}, which no broker set restored. If these groups were not removed on purpose, their messages are missing`;
  return names === '' ? [] : [{ ...partial, message }];
}

function restoredOf({ name, bucket, brokers: [first] }: Group): StatedCondition<'Restored'>[] {
  const type = 'Restored';
  switch (bucket?.restore) {
    case undefined:
      return [];
    case 'Restored':
      return [{ type, status: 'True', reason: 'Done', message: 'the groups are restored' }];
    case 'Skipped': {
      const message = `${name} is not restored, because it has volumes from before. If these have the data that you want, remove \`restore\`. Otherwise use another name for the cluster, or delete the cluster and its claims first`;
      return [{ type, status: 'False', reason: 'Skipped', message }];
    }
    case 'Restoring': {
      // The pod's status contains the last lines of the broker's output.
      const [message] = /Cannot restore group .*/.exec(first?.pod?.trouble?.message ?? '') ?? [];
      return message === undefined
        ? [{ type, status: 'False', reason: 'Restoring', message: `${name} is being restored` }]
        : [{ type, status: 'False', reason: 'Failed', message }];
    }
  }
}

/** Formats a time with milliseconds, because users copy the time into `restore.until`. */
function show(timeMs: number): string {
  return new Date(timeMs).toISOString();
}
