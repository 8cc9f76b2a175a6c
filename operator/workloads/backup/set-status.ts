/** Computes the backup and restore status of a broker set from the reports of its brokers. Pure. */
import type {
  BackupSummary,
  BrokerSetSpec,
  GroupBackup,
  GroupStatus,
  StatedCondition,
} from '../../../manifest/mod.ts';
import { isSilent } from '../core/unit.ts';
import { checkedOf } from './check/outcome.ts';
import type { Group } from './group.ts';
import { holdsMessages } from './groups.ts';
import { findRefusal } from './restored-groups.ts';
import { summaryOf, worstOf } from './summary.ts';

/** The alert `GantryBackupOverdue` has the same limit. */
const OVERDUE_MS = 30 * 60_000;
const FAILURE_CHARACTERS_MAX = 1024;

interface ObservedSet {
  readonly brokerSet: { readonly spec: Pick<BrokerSetSpec, 'backup' | 'restore'> };
  readonly groups: readonly Group[];
  readonly nowMs: number;
  readonly leftOut?: readonly string[];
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
  const type = 'BackedUp' as const;
  const { name } = group;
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
  const silent = group.brokers.find(isSilent);
  if (silent !== undefined && (last === undefined || nowMs - dueMs > OVERDUE_MS)) {
    const message = `${silent.name} does not answer the operator, and may have taken a newer backup`;
    return { type, status: 'Unknown', reason: 'Unknown', message };
  }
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

function leftOutOf({ leftOut = [] }: ObservedSet): StatedCondition<'Restored'>[] {
  const message = `the backups also have ${leftOut.join(', ')}, which no broker set restored. To get their messages, add their set. If you do not need them, remove \`restore\``;
  return leftOut.length > 0
    ? [{ type: 'Restored', status: 'True', reason: 'Partial', message }]
    : [];
}

function restoredOf(group: Group): StatedCondition<'Restored'>[] {
  const { name, bucket } = group;
  const type = 'Restored';
  switch (bucket?.restore) {
    case undefined:
      return [];
    case 'Restored':
      return [{ type, status: 'True', reason: 'Done', message: 'the groups are restored' }];
    case 'Empty':
      return [{ type, status: 'True', reason: 'Done', message: `${name} has begun empty` }];
    case 'Skipped': {
      const message = `${name} is not restored, because it has volumes from before. If these have the data that you want, remove \`restore\`. Otherwise use another name for the cluster, or delete the cluster and its claims first`;
      return [{ type, status: 'False', reason: 'Skipped', message }];
    }
    case 'Restoring': {
      const refusal = findRefusal(group);
      return refusal === undefined || refusal.indexes !== undefined
        ? [{ type, status: 'False', reason: 'Restoring', message: `${name} is being restored` }]
        : [{ type, status: 'False', reason: 'Failed', message: refusal.message }];
    }
  }
}

/** Formats a time with milliseconds, because users copy the time into `restore.until`. */
function show(timeMs: number): string {
  return new Date(timeMs).toISOString();
}
