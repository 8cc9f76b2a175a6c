/**
 * The last changes of a broker group's master and SyncStateSet. They are part of the replicated state,
 * so they survive restarts and changes of the leader. No decision depends on them.
 *
 * A command without a cause, as 0.1 has stored it, leaves no entry.
 *
 * Each group keeps `EVENTS_MAX` changes of the master, and as many changes of the SyncStateSet.
 */
import type { GroupEvent } from '../protocol/bodies/mod.ts';
import type { BrokerGroup, Cause } from './commands.ts';
import { laggingMaxOf } from './safety.ts';

const EVENTS_MAX = 32;
/** After a master's term has ended, working brokers report their log ends within this time. */
export const FENCING_MS = 1500;

/** Why an election is held. */
export interface Occasion {
  readonly why: Exclude<keyof typeof REASONS, 'first' | 'noMaster' | 'fellBehind' | 'replicaLost'>;
  /** The broker that should become master. If none is named, the broker that caused the election. */
  readonly brokerId?: number | undefined;
  /** The state of the group at the time when `brokerId` was chosen. */
  readonly seen?: Pick<BrokerGroup, 'masterEpoch'>;
  /** The broker process that asked for the election, and the master epoch that it knew. */
  readonly asker?: {
    readonly startId?: string | undefined;
    readonly masterEpoch?: number | undefined;
  };
}

export function causeOf(group: BrokerGroup, { why }: Occasion, timestamp: number): Cause {
  if (why === 'forced') return { timestamp, kind: 'forcedElection', reason: REASONS.forced };
  // If the group has no master, report the missing master as the reason, not the trigger.
  const vacancy = group.masterEpoch === 0 ? REASONS.first : REASONS.noMaster;
  if (group.masterId === undefined) return { timestamp, reason: vacancy };
  return { timestamp, kind: why === 'requested' ? 'handedOver' : 'elected', reason: REASONS[why] };
}

/** Tools show these sentences, and may translate them. */
const REASONS = {
  first: 'The group is new',
  closed: 'The connection of the master was closed',
  silent: 'The master was silent',
  notAlive: 'The master was not alive',
  noMaster: 'The group had no master',
  restarted: 'The master was restarted',
  betterLog: 'A broker with an earlier log has joined',
  stalled: 'The master reached too few replicas',
  requested: 'The master or an operator asked for it',
  newEpoch: 'The site has changed its role',
  forced: 'An operator forced it',
  fellBehind: 'The replica did not keep up with the master',
  replicaLost: 'The replica was not alive',
} as const;

export function withEvents(before: BrokerGroup, after: BrokerGroup, cause: Cause): BrokerGroup {
  const all = [...(before.history ?? []), ...eventsOf(before, after, cause)];
  const [lost, elected] = all.slice(-2);
  if (laggingMaxOf(before) > 0 && lost?.kind === 'masterLost' && elected?.kind === 'elected') {
    // If the term ended only to fence the brokers, merge `masterLost` and `elected` into one event.
    const isOne = elected.timestamp - lost.timestamp < FENCING_MS;
    if (isOne) all.splice(-2, 2, { ...elected, reason: lost.reason });
  }
  // Limit master events and sync events separately, so a flapping replica cannot evict elections.
  const sorts = Map.groupBy(all, ({ kind }) => kind === 'joinedSync' || kind === 'leftSync');
  const kept = new Set([...sorts.values()].flatMap((events) => events.slice(-EVENTS_MAX)));
  return { ...after, history: all.filter((event) => kept.has(event)) };
}

function* eventsOf(before: BrokerGroup, after: BrokerGroup, cause: Cause): Iterable<GroupEvent> {
  const { masterEpoch: epoch, masterId } = after;
  const { heard = [], reason, timestamp } = cause;
  if (epoch !== before.masterEpoch) {
    const formerMasterId = before.masterId ?? before.lastMasterId;
    const kind = masterId === undefined ? 'masterLost' : (cause.kind ?? 'elected');
    yield { timestamp, reason, kind, brokerId: masterId ?? formerMasterId, formerMasterId, epoch };
    return;
  }
  for (const brokerId of before.syncStateSet.filter((id) => !after.syncStateSet.includes(id))) {
    const why = heard.includes(brokerId) ? REASONS.fellBehind : REASONS.replicaLost;
    yield { timestamp, kind: 'leftSync', brokerId, epoch, reason: why };
  }
  for (const brokerId of after.syncStateSet.filter((id) => !before.syncStateSet.includes(id))) {
    yield { timestamp, kind: 'joinedSync', brokerId, epoch };
  }
}
