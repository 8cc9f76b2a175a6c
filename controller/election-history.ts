/**
 * The last changes of a broker group's master and SyncStateSet. They are part of the replicated state,
 * so they survive restarts and changes of the leader, but no decision depends on them.
 *
 * Controllers of version 0.1 ignore the cause of a command and keep a saved history unchanged, so the
 * history has gaps for the time in which they ran.
 *
 * Bound: `EVENTS_MAX` changes of the master and as many of the set, for each group.
 */
import type { BrokerGroup, Cause, GroupEvent } from './commands.ts';

const EVENTS_MAX = 32;

/** Why an election is held. */
export interface Occasion {
  readonly why: Exclude<keyof typeof REASONS, 'first' | 'noMaster' | 'fellBehind' | 'replicaLost'>;
  /** The broker that is wanted; otherwise the one that has asked, or has registered. */
  readonly brokerId?: number | undefined;
  /** The state in which that broker was chosen. */
  readonly seen?: Pick<BrokerGroup, 'masterEpoch'>;
}

export function causeOf(group: BrokerGroup, { why }: Occasion, timestamp: number): Cause {
  if (why === 'forced') return { timestamp, kind: 'forcedElection', reason: REASONS.forced };
  // Without a master there is no hand-over and no loss, whatever has started the election.
  const vacancy = group.masterEpoch === 0 ? REASONS.first : REASONS.noMaster;
  if (group.masterId === undefined) return { timestamp, reason: vacancy };
  return { timestamp, kind: why === 'requested' ? 'handedOver' : 'elected', reason: REASONS[why] };
}

/** `after` is the group after an election, or after its master was lost without a successor. */
export function withElection(
  before: BrokerGroup,
  after: BrokerGroup,
  cause: Cause | undefined,
): BrokerGroup {
  if (cause === undefined) return after;
  const { masterEpoch: epoch, masterId } = after;
  const formerMasterId = before.masterId ?? before.lastMasterId;
  const kind = masterId === undefined ? 'masterLost' : (cause.kind ?? 'elected');
  const brokerId = masterId ?? formerMasterId;
  const { reason, timestamp } = cause;
  return withEvents(after, [{ timestamp, reason, kind, brokerId, formerMasterId, epoch }]);
}

/** `after` is the group after its master has changed the SyncStateSet. */
export function withSetChange(
  before: BrokerGroup,
  after: BrokerGroup,
  cause: Cause | undefined,
): BrokerGroup {
  if (cause === undefined) return after;
  const { timestamp } = cause;
  const eventsOf = (kind: GroupEvent['kind'], one: BrokerGroup, other: BrokerGroup): GroupEvent[] =>
    one.syncStateSet
      .filter((id) => !other.syncStateSet.includes(id))
      .map((brokerId) => ({ timestamp, kind, brokerId, epoch: after.masterEpoch }));
  const left = eventsOf('leftSync', before, after).map((event) => {
    const isAlive = cause.heard?.includes(event.brokerId ?? 0) === true;
    return Object.assign(event, { reason: isAlive ? REASONS.fellBehind : REASONS.replicaLost });
  });
  return withEvents(after, [...left, ...eventsOf('joinedSync', after, before)]);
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
  forced: 'An operator forced it',
  fellBehind: 'The replica did not keep up with the master',
  replicaLost: 'The replica was not alive',
} as const;

function withEvents(group: BrokerGroup, events: readonly GroupEvent[]): BrokerGroup {
  const all = [...(group.history ?? []), ...events];
  // A replica that leaves and joins all the time must not displace the elections.
  const isOfSet = ({ kind }: GroupEvent): boolean => kind === 'joinedSync' || kind === 'leftSync';
  const kept = new Set([
    ...all.filter(isOfSet).slice(-EVENTS_MAX),
    ...all.filter((event) => !isOfSet(event)).slice(-EVENTS_MAX),
  ]);
  return { ...group, history: all.filter((event) => kept.has(event)) };
}
