/**
 * Finds the broker group that a scale-down removes next, and the progress of the removal. The number of
 * groups is changed in the RocketMQCluster if the user set it there. Otherwise it is changed on the
 * BrokerSet, as an autoscaler does. Pure.
 */

import { activeGroups, type GroupStatus } from '../../manifest/mod.ts';
import { CommandError } from '../../runtime/command/mod.ts';
import { findCondition, isBrokerSet, type WorkProgress } from './cluster-view.ts';
import { type BrokerSetObject, type LiveCluster, typedName } from './objects.ts';

export interface SetState {
  readonly set: BrokerSetObject;
  /** The index of the set in the RocketMQCluster's `brokerSets`. */
  readonly index: number;
  readonly groups: number;
  /** Whether the RocketMQCluster sets the number of groups. */
  readonly isWritten: boolean;
  /** Groups that are being removed, the newest last. */
  readonly leaving: readonly GroupStatus[];
  /** Removed groups that only serve their tiered messages. */
  readonly histories: readonly GroupStatus[];
}

/** `name` is the name of the set in the RocketMQCluster, or the name of the BrokerSet. */
export function requireSet({ cluster, components }: LiveCluster, name: string): SetState {
  const { metadata, spec } = cluster;
  const index = spec.brokerSets.findIndex((one) => {
    return one.name === name || `${metadata.name}-${one.name}` === name;
  });
  const written = spec.brokerSets[index];
  const set = components
    .filter(isBrokerSet)
    .find((one) => one.metadata.name === `${metadata.name}-${written?.name}`);
  if (written === undefined || set === undefined) {
    const names = spec.brokerSets.map((one) => one.name).join(', ');
    const message = `${metadata.name} has no broker set "${name}": it has ${names}`;
    throw new CommandError('NotFound', message);
  }
  const groups = written.groups ?? set.spec.groups;
  const isWritten = written.groups !== undefined;
  const unwanted = leavingGroups(set, groups);
  const histories = unwanted.filter(({ drain }) => drain?.step === 'History');
  const leaving = unwanted.filter((group) => !histories.includes(group));
  return { set, index, groups, isWritten, leaving, histories };
}

/** The groups that a scale-down is removing. Omits retired ones: raising `groups` cannot keep those. */
function leavingGroups({ spec, status }: BrokerSetObject, groups: number): GroupStatus[] {
  const { retire = [] } = spec;
  const active = activeGroups({ groups, retire });
  return (status?.groupStatus ?? [])
    .filter(({ index }) => !active.includes(index) && !retire.includes(index))
    .toSorted((one, other) => one.index - other.index);
}

/** The name of the group that is removed when the set is scaled down by one. */
export function requireNewestGroup(live: LiveCluster, { set, groups }: SetState): string {
  const all = live.components.filter(isBrokerSet);
  const others = all.filter((one) => one !== set).reduce((sum, one) => sum + one.spec.groups, 0);
  const { name } = set.metadata;
  if (groups === 0) throw new CommandError('NotFound', `BrokerSet ${name} has no group`);
  if (groups + others === 1) {
    const message = 'Cannot drain the last broker group of a cluster: no other would take messages';
    throw new CommandError('Refused', message);
  }
  const { groupPrefix = name, retire = [] } = set.spec;
  return `${groupPrefix}-${activeGroups({ groups, retire }).at(-1)}`;
}

/** The `kubectl` arguments that set the number of groups. They fail if the number has changed. */
export function scaling({ cluster }: LiveCluster, state: SetState, groups: number): string[] {
  const { set, index, isWritten } = state;
  if (!isWritten) {
    const counts = [`--current-replicas=${state.groups}`, `--replicas=${groups}`];
    return ['scale', typedName(set), ...counts];
  }
  const path = `/spec/brokerSets/${index}`;
  const patch = [
    { op: 'test', path: `${path}/name`, value: cluster.spec.brokerSets[index]?.name },
    { op: 'test', path: `${path}/groups`, value: state.groups },
    { op: 'replace', path: `${path}/groups`, value: groups },
  ];
  return ['patch', typedName(cluster), '--type=json', `--patch=${JSON.stringify(patch)}`];
}

const STEPS: Readonly<Record<string, string>> = {
  Waiting: 'another group is removed first',
  Checking: 'it still takes messages while it is checked',
  Emptying: 'it takes no new messages, and consumers read the rest',
  WriteClosed: 'it is empty, and clients learn that it takes no messages',
  Discarding: 'it deletes its tiered messages from the bucket',
  Stopping: 'it is being removed',
};

/** Reasons of `DrainBlocked` that do not go away by themselves. */
const PERMANENT_REASONS = ['LastGroup', 'Forbidden', 'Immovable'];

function endText(histories: readonly GroupStatus[]): string {
  const lines = histories.map(
    ({ name, drain }) => `${name} serves its history until ${drain?.expiresAt ?? 'it has expired'}`,
  );
  return ['The group is removed', ...lines].join('\n');
}

/** `cancel` is the command that cancels the drain. */
export function drainProgress(live: LiveCluster, name: string, cancel: string): WorkProgress {
  const { set, leaving, histories } = requireSet(live, name);
  if (leaving.length === 0) return { isDone: true, text: endText(histories) };
  const blocked = findCondition(set.status?.conditions, 'DrainBlocked');
  if (blocked?.status === 'True' && PERMANENT_REASONS.includes(blocked.reason)) {
    const message = `It cannot be drained: ${blocked.message}. \`${cancel}\` gives the group back`;
    throw new CommandError('NotReady', message);
  }
  const lines = leaving.flatMap(({ name: group, drain }) => {
    const step = drain === undefined ? 'the operator has not begun' : STEPS[drain.step];
    const blockers = drain?.blockers ?? [];
    return [`${group}: ${step ?? drain?.step}`, ...blockers.map((blocker) => `  ${blocker}`)];
  });
  // Add other causes, such as a broker that does not answer. Unread messages are already listed.
  const more = blocked?.status === 'True' && blocked.reason === 'Unknown' ? [blocked.message] : [];
  return { isDone: false, text: [...lines, ...more].join('\n') };
}
