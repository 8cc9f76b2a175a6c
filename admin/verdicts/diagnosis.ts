/** Explains why a group is behind: the verdicts, with the figures of its members and queues. */
import {
  type GroupSubscription,
  type MessageQueue,
  type PopQueueState,
  showQueue,
} from '../../client/mod.ts';
import { versionOfClient } from '../../protocol/bodies/mod.ts';
import { isRetryTopic } from '../../protocol/mod.ts';
import type { Gap } from '../brokers/answering-masters.ts';
import type { Connection } from '../connection.ts';
import { type Canary, queuesByVersion } from '../groups/canary-state.ts';
import type { GroupSettings } from '../groups/configs.ts';
import { type GroupLiteLag, sumLag } from '../groups/lag.ts';
import type { MemberReport, MembersQuery } from '../groups/members.ts';
import { flowOf } from './flow-rules.ts';
import { judgeGroup } from './judge.ts';
import {
  findLiteLagOf,
  findSubscription,
  type Holder,
  heldBy,
  holdersByQueue,
  type Observations,
  type ObservedMember,
  type ObservedQueue,
} from './observations.ts';
import { observeGroup } from './observe.ts';
import { sumOf, type Verdict } from './verdict.ts';

export type DiagnosisQuery = MembersQuery;

export interface Diagnosis {
  readonly group: string;
  readonly timestamp: number;
  /** Most severe first. Empty if the group keeps up. */
  readonly verdicts: readonly Verdict[];
  /** The total lag of `queues` and `lite`. */
  readonly lag: number;
  /** Age of the oldest waiting message. */
  readonly lagMs: number | null;
  /** The average over the last minute, for the group's topics. Retries are excluded. */
  readonly inPerSecond: number | null;
  readonly outPerSecond: number | null;
  readonly messageModel: Observations['messageModel'];
  readonly settings: readonly GroupSettings[];
  readonly members: readonly DiagnosedMember[];
  /** Empty in broadcast mode, because the brokers do not have the offsets then. */
  readonly queues: readonly DiagnosedQueue[];
  /** Present only if the group consumes lite topics. */
  readonly lite?: GroupLiteLag;
  /** Present only while the group has a canary, or is catching up after a canary. */
  readonly canary?: Canary;
  /** The broker groups that did not answer. They are missing from all figures. */
  readonly gaps: readonly Gap[];
}

/** POP members share all queues, so their `queues` and `lag` are null. */
export interface DiagnosedMember extends MemberReport {
  /** This field and the next are null if the member sent no report. */
  readonly protocol: 'remoting' | 'grpc' | null;
  readonly subscriptions: readonly GroupSubscription[] | null;
}

export interface DiagnosedQueue extends MessageQueue {
  readonly offsetMin: number | null;
  readonly brokerOffset: number;
  readonly consumerOffset: number;
  readonly lag: number;
  /** Age of the oldest waiting message. */
  readonly lagMs: number | null;
  /** The client ids of the members that consume the queue. */
  readonly owners: readonly string[];
  /** Messages that were delivered and are not finished. */
  readonly inFlight: number | null;
  /** Null if the group does not pop from the queue, or the broker does not report POP state. */
  readonly pop: PopQueueState | null;
}

/**
 * Diagnoses a group. Takes half a second longer if a queue seems stuck, and at most three seconds if a
 * master or member does not answer. Throws if all masters answer and none has the group.
 */
export async function diagnoseGroup(
  connection: Connection,
  group: string,
  query: DiagnosisQuery = {},
): Promise<Diagnosis> {
  const seen = await observeGroup(connection, group, query);
  const { brokers, canary, gaps, messageModel, timestamp } = seen;
  const verdicts = judgeGroup(seen);
  const holders = holdersByQueue(seen.members);
  const queues = seen.queues.map((it) => queueOf(it, holders.get(showQueue(it)) ?? [], seen));
  const byVersion = queuesByVersion(canary, queues);
  const lite = findLiteLagOf(seen);
  const lagging = lite === undefined ? queues : [...queues, lite];
  const ages = lagging.flatMap(({ lagMs }) => lagMs ?? []);
  const topics = new Set(brokers.flatMap((broker) => broker.topics.map(({ topic }) => topic)));
  const flows = [...topics].filter((it) => !isRetryTopic(it)).map((it) => flowOf(seen, it));
  return {
    group,
    timestamp,
    verdicts,
    lag: sumLag(lagging),
    lagMs: ages.length === 0 ? null : ages.reduce((max, age) => Math.max(max, age)),
    inPerSecond: flows.length === 0 ? null : sumOf(flows, (it) => it.inPerSecond),
    outPerSecond: flows.length === 0 ? null : sumOf(flows, (it) => it.outPerSecond),
    messageModel,
    settings: brokers.flatMap(({ settings }) => settings ?? []),
    members: seen.members.map((member) => {
      const version = versionOfClient(canary?.rule ?? undefined, member.clientId);
      return memberOf(member, byVersion[version], verdicts);
    }),
    queues,
    ...(lite && { lite }),
    ...(canary && { canary }),
    gaps,
  };
}

function queueOf(
  queue: ObservedQueue,
  holders: readonly Holder[],
  { members }: Observations,
): DiagnosedQueue {
  const { topic, brokerName, queueId, offsetMin, brokerOffset, consumerOffset, lag, lagMs, pop } =
    queue;
  const popping = members.filter(
    (member) =>
      member.state?.mode === 'pop' &&
      (findSubscription(member, topic) !== undefined || (pop !== null && isRetryTopic(topic))),
  );
  const offsets = { offsetMin, brokerOffset, consumerOffset };
  return {
    topic,
    brokerName,
    queueId,
    ...offsets,
    lag,
    lagMs,
    owners: (holders.length > 0 ? holders : popping).map(({ clientId }) => clientId),
    inFlight: holders.length > 0 ? sumOf(holders, heldBy) : (pop?.inFlight ?? null),
    pop,
  };
}

function memberOf(
  { state, refusal, clientId, address, language, version }: ObservedMember,
  queues: readonly DiagnosedQueue[],
  verdicts: readonly Verdict[],
): DiagnosedMember {
  const member = { clientId, address, language, version, refusal };
  if (state === null) {
    const unknown = { queues: null, lag: null, startTimestamp: null, isHanging: null };
    return { ...member, ...unknown, work: [], stacks: null, protocol: null, subscriptions: null };
  }
  const hangs = verdicts.filter(({ kind }) => kind === 'memberHangs' || kind === 'popMembersHang');
  const pops = state.mode === 'pop';
  return {
    ...member,
    queues: pops ? null : state.queues.length,
    lag: pops ? null : sumLag(queues.filter(({ owners }) => owners.includes(clientId))),
    startTimestamp: state.startTimestamp > 0 ? state.startTimestamp : null,
    isHanging: hangs.some(({ members }) => members.includes(clientId)),
    work: state.work,
    stacks: state.stacks ?? null,
    protocol: state.protocol,
    subscriptions: state.subscriptions,
  };
}
