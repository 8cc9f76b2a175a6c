/** Derives the events that are specific to broker sets by comparing two statuses. Pure. */
import type { BrokerSetStatus, GroupStatus } from '../../../manifest/mod.ts';
import { checkEvents } from '../backup/check/report.ts';
import type { Report } from '../core/events.ts';
import { isNew } from '../core/unit.ts';
import { openedGroups } from './scaling/new-groups.ts';

export function eventsOf(before: BrokerSetStatus | undefined, after: BrokerSetStatus): Report[] {
  const each = (reason: Report['reason'], messages: readonly string[]): Report[] =>
    messages.map((message) => ({ reason, action: 'Reconcile', message }));
  const opened = openedGroups(before, after).map((name) => `group ${name} takes messages`);
  const masters = (after.groupStatus ?? []).flatMap((group) => {
    const was = before?.groupStatus?.find(({ name }) => name === group.name);
    return (was && findMasterChange(was, group)) ?? [];
  });
  const histories = (after.groupStatus ?? [])
    .filter(({ name }) => hasHistory(after, name) && !hasHistory(before, name))
    .map(({ name, drain }) => {
      return `group ${name} takes no messages, and serves its history until ${drain?.expiresAt ?? 'it has expired'}`;
    });
  const hasStopped = isStopped(after) && !isStopped(before ?? {});
  return [
    ...each('ScaledOut', opened),
    ...each('MasterChanged', masters),
    ...each('HistoryKept', histories),
    ...checkEvents(before, after),
    ...each('Suspended', hasStopped ? ['all pods are stopped'] : []),
  ];
}

/** Detects a new master by comparing statuses, because the operator takes no part in elections. */
function findMasterChange(was: GroupStatus, group: GroupStatus): string | undefined {
  const { brokers = 0, master, masterEpoch = 0, members, name } = group;
  if (master === undefined || Math.max(brokers, members.length) < 2 || isNew({ was })) {
    return undefined;
  }
  const now = `${master.pod} is the master of ${name}`;
  if (was.master === undefined) return `${now}, after a time in which none was seen to serve`;
  if (was.master.pod !== master.pod) return `${now} in place of ${was.master.pod}`;
  return masterEpoch > (was.masterEpoch ?? Infinity)
    ? `${now} again, after an election`
    : undefined;
}

function hasHistory(status: BrokerSetStatus | undefined, group: string): boolean {
  return status?.groupStatus?.find(({ name }) => name === group)?.drain?.step === 'History';
}

function isStopped({ phase, groupStatus = [] }: BrokerSetStatus): boolean {
  // The API server drops empty lists.
  const hasPods = ({ members = [] }: Partial<GroupStatus>): boolean => members.length > 0;
  return phase === 'Suspended' && !groupStatus.some(hasPods);
}
