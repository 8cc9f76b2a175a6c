/**
 * Finds out which groups the backups have, and which of them no set restores. Pure.
 *
 * Only brokers read the bucket. A broker that would leave out a group of its set ends before it serves, and
 * names the groups. The set then runs them all, until somebody changes `groups` or `retire`.
 */
import { isDeepStrictEqual } from 'node:util';
import {
  activeGroups,
  type BrokerSet,
  type BrokerSetSpec,
  type BrokerSetStatus,
  backedUpName,
  isRestoring,
  type Properties,
  type RestoreStatus,
  type Unusable,
  withGroups,
} from '../../../manifest/mod.ts';
import { approvalCommand, isApproved } from '../core/gates.ts';
import type { Group } from './group.ts';

const LEFT_OUT_CHARACTERS_MAX = 8192;

/** A set as it is written, without the groups that it runs in addition. */
export interface RestoringSet {
  readonly spec: Pick<BrokerSetSpec, 'groups' | 'restore' | 'retire'>;
  readonly status?: BrokerSetStatus | undefined;
}

/** Why the first broker of a group has ended. */
export interface Refusal {
  readonly message: string;
  /** The indexes of the set's groups in the backups, if they are the reason. */
  readonly indexes: readonly number[] | undefined;
  readonly hasNoBackup: boolean;
}

/** The pod of a broker whose refusal `broker.conf` has answered. A new pod spares it the back-off. */
export interface RetryRestore {
  readonly kind: 'RetryRestore';
  readonly pod: string;
  readonly uid: string;
}

/** The pod's status contains the last lines of the broker's output. */
export function findRefusal({ brokers: [first] }: Pick<Group, 'brokers'>): Refusal | undefined {
  return parseRefusal(first?.pod?.trouble?.message ?? '');
}

/** A broker that has only named the groups of its set is not stuck. */
export function withoutAnsweredRefusal<Broker extends Group['brokers'][number]>(
  broker: Broker,
): Broker {
  if (findRefusal({ brokers: [broker] })?.indexes === undefined) return broker;
  return { ...broker, pod: { ...broker.pod, trouble: undefined } };
}

export function withRestoredGroups(brokerSet: BrokerSet, status?: BrokerSetStatus): BrokerSet {
  const { spec } = brokerSet;
  // A second site decides by itself which groups there are.
  const found = status?.followed === undefined ? keptIndexes({ spec, status }) : [];
  if (found.length === 0) return brokerSet;
  return { ...brokerSet, spec: withGroups(spec, [...activeGroups(spec), ...found]) };
}

/** The next `status.restore`. */
export function nextRestore(
  own: RestoringSet,
  groups: readonly Group[],
  others: readonly RestoringSet[],
): RestoreStatus | undefined {
  const named = groups
    .filter(({ was }) => was?.restore === 'Restoring')
    .flatMap((group) => findRefusal(group)?.indexes ?? []);
  const indexes = [...new Set([...keptIndexes(own), ...named])].sort((a, b) => a - b);
  const reported = groups.flatMap(({ brokers }) => brokers).find(knowsOthers)?.facts;
  const all = own.status?.restore?.leftOut?.split(',') ?? reported?.otherBackedUpGroups;
  const taken = new Set(['', ...[own, ...others].flatMap(takenBy)]);
  const leftOut = all?.filter((name) => !taken.has(name)).join();
  if (indexes.length === 0 && leftOut === undefined) return undefined;
  return {
    ...(indexes.length > 0 && { groups: indexes.join(), insteadOf: activeGroups(own.spec).join() }),
    ...(leftOut !== undefined && { leftOut: leftOut.slice(0, LEFT_OUT_CHARACTERS_MAX) }),
  };
}

/** The groups that no set restores. A set that has not finished may still find its own. */
export function listLeftOut(
  restore: RestoreStatus | undefined,
  others: readonly RestoringSet[],
): string[] {
  const unfinished = others.filter(({ status }) => isNewSet(status) || hasRestoring(status));
  const names = restore?.leftOut?.split(',').filter(Boolean) ?? [];
  return names.filter((name) => !unfinished.some(({ spec }) => isGroupOf(name, spec)));
}

/**
 * Whether a new set joins a cluster whose restore is over, or that got `restore` while it ran. Such a set
 * is restored only if its groups were left out so far.
 */
export function comesLater(spec: RestoringSet['spec'], others: readonly RestoringSet[]): boolean {
  const sourceOf = ({ restore }: RestoringSet['spec']) => ({ ...restore, groupPrefix: '' });
  const alike = others.filter((other) => isDeepStrictEqual(sourceOf(other.spec), sourceOf(spec)));
  const lists = alike.flatMap(({ status }) => status?.restore?.leftOut ?? []);
  const names = lists.flatMap((list) => list.split(','));
  if (lists.length > 0) return !names.some((name) => isGroupOf(name, spec));
  return alike.some(({ status: { groupStatus = [] } = {} }) => {
    return groupStatus.length > 0 && groupStatus.every(({ restore }) => restore === undefined);
  });
}

export function restoreRetries(groups: readonly Group[]): RetryRestore[] {
  return groups.flatMap((group) => {
    const pod = group.brokers[0]?.pod;
    const refusal = findRefusal(group);
    if (!group.file || !pod || !refusal || pod.isReady || pod.isDeleting) return [];
    const isAnswered = answers(group.file, refusal);
    return isAnswered ? [{ kind: 'RetryRestore', pod: pod.name, uid: pod.uid }] : [];
  });
}

/** Without `restore`, a group that is not restored yet would begin empty. That could not be undone. */
export function findRestoreHold(
  { metadata, spec }: BrokerSet,
  status: BrokerSetStatus | undefined,
): Unusable | undefined {
  const step = 'give-up-restore';
  if (spec.restore !== undefined || !hasRestoring(status)) return undefined;
  if (isApproved(step, metadata)) return undefined;
  const path = 'spec.restore';
  const message = `it was removed before all groups were restored. Put it back, or let them begin empty with ${approvalCommand(step, metadata)}`;
  return { reason: 'InvalidSpec', message: `${path}: ${message}`, problems: [{ path, message }] };
}

/** Whether the operator has not planned the set yet. An invalid spec leaves a status without `groups`. */
export function isNewSet(status: BrokerSetStatus | undefined): boolean {
  return status?.groups === undefined && (status?.groupStatus ?? []).length === 0;
}

export function hasRestoring(status: BrokerSetStatus | undefined): boolean {
  return status?.groupStatus?.some(({ restore }) => restore === 'Restoring') === true;
}

function keptIndexes({ spec, status }: RestoringSet): number[] {
  const { groups, insteadOf } = status?.restore ?? {};
  const isKept = insteadOf === activeGroups(spec).join() || hasRestoring(status);
  if (groups === undefined || !isKept) return [];
  return parseIndexes(groups).filter((index) => !spec.retire.includes(index));
}

function parseRefusal(output: string): Refusal | undefined {
  const [message] = /Cannot restore group .*/.exec(output) ?? [];
  if (message === undefined) return undefined;
  const [, list] = /The groups of its set are (\d{1,3}(?:, \d{1,3})*)$/.exec(message) ?? [];
  const hasNoBackup = list !== undefined && message.includes('there is no backup of it');
  return { message, indexes: list === undefined ? undefined : parseIndexes(list), hasNoBackup };
}

/** Drops indexes that no group can have. */
function parseIndexes(list: string): number[] {
  return list
    .split(',')
    .map(Number)
    .filter((index) => index < 128);
}

function answers(file: Properties, { hasNoBackup, indexes }: Refusal): boolean {
  if (hasNoBackup) return !isRestoring(file);
  const named = (file['restoreSetGroups'] ?? '').split(';');
  return indexes?.every((index) => named.some((name) => name.endsWith(`-${index}`))) === true;
}

function knowsOthers({ facts }: Group['brokers'][number]): boolean {
  return facts?.otherBackedUpGroups !== undefined;
}

/** The names in the backups of the groups that a set restores, or leaves out on purpose. */
function takenBy({ spec: { restore, retire }, status }: RestoringSet): string[] {
  const restored = (status?.groupStatus ?? [])
    .filter((group) => group.restore !== undefined && group.restore !== 'Empty')
    .map(({ index }) => index);
  return restore ? [...restored, ...retire].map((index) => backedUpName(restore, index)) : [];
}

function isGroupOf(name: string, { restore }: RestoringSet['spec']): boolean {
  return restore !== undefined && name.replace(/\d+$/, '0') === backedUpName(restore, 0);
}
