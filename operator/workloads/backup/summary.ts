/** Sums up backups, restores and tiered storage over a set's groups, and over a cluster's sets. Pure. */
import {
  type BackupSummary,
  conditionTypes,
  type ReasonOf,
  type StatedCondition,
} from '../../../manifest/mod.ts';
import type { Condition } from '../../kube/mod.ts';

const TYPES = ['BackedUp', 'BackupChecked', 'Restored', 'Tiered'] as const;
type Type = (typeof TYPES)[number];

const WORST_FIRST: readonly { [T in Type]: ReasonOf<T> }[Type][] = [
  'Damaged',
  'Failed',
  'NotRun',
  'Overdue',
  'Skipped',
  'Restoring',
  'NoBackupYet',
  'Pending',
  'Unknown',
  'Off',
  'Gap',
  'Partial',
  'Current',
  'Done',
  'Passed',
];
const MESSAGE_CHARACTERS_MAX = 32_768;

export interface SetBackups {
  readonly summary: BackupSummary | undefined;
  readonly conditions: readonly StatedCondition<Type>[];
}

interface Component {
  readonly backups?: SetBackups;
}

/** The time range to which all groups or sets can be restored; empty if one of them has no backup. */
export function summaryOf(each: readonly (BackupSummary | undefined)[]): BackupSummary {
  const lasts = each.flatMap((one) => one?.lastAt ?? []).toSorted();
  const froms = each.flatMap((one) => one?.restorableFrom ?? []).toSorted();
  const lastAt = lasts[0];
  const restorableFrom = froms.at(-1);
  if (lastAt === undefined || lasts.length < each.length) return {};
  const isShared = restorableFrom !== undefined && froms.length === each.length;
  return { lastAt, ...(isShared && restorableFrom <= lastAt && { restorableFrom }) };
}

/** Returns the worst of the conditions, with the messages of all conditions of the same reason. */
export function worstOf<C extends StatedCondition<Type>>(conditions: readonly C[]): C | undefined {
  const rankOf = ({ reason }: C): number => WORST_FIRST.indexOf(reason);
  const [worst] = conditions.toSorted((one, other) => rankOf(one) - rankOf(other));
  if (worst === undefined) return undefined;
  const alike = conditions.filter(({ reason }) => reason === worst.reason);
  const messages = [...new Set(alike.map(({ message }) => message))];
  return { ...worst, message: messages.join('\n').slice(0, MESSAGE_CHARACTERS_MAX) };
}

export function backupsOfComponent(status: {
  readonly backup?: BackupSummary;
  readonly conditions?: readonly Condition[];
}): Component {
  const conditions = (status.conditions ?? []).flatMap(({ type, status: is, reason, message }) => {
    const own = TYPES.find((one) => one === type);
    if (own === undefined || !Object.hasOwn(conditionTypes[own].reasons, reason)) return [];
    return [{ type: own, status: is, reason, message } as StatedCondition<Type>];
  });
  return conditions.length === 0 ? {} : { backups: { summary: status.backup, conditions } };
}

export function clusterBackupConditions(components: readonly Component[]): StatedCondition[] {
  const all = components.flatMap(({ backups }) => backups?.conditions ?? []);
  return TYPES.flatMap((wanted) => worstOf(all.filter(({ type }) => type === wanted)) ?? []);
}

export function clusterBackupStatus(components: readonly Component[]): { backup?: BackupSummary } {
  const each = components.flatMap(({ backups }) => backups?.summary ?? []);
  if (each.length === 0) return {};
  const id = each[0]?.id;
  return { backup: { ...(id && { id }), ...summaryOf(each) } };
}
