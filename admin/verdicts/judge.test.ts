/** The rules on made-up observations. Most cases are pairs: a fault, and its harmless twin. */
import { describe, expect, test } from 'vitest';
import type { AssignedQueue, MemberState, PopQueueState } from '../../client/mod.ts';
import { versionOfClient } from '../../protocol/bodies/mod.ts';
import { type CanaryOnMaster, type CanaryPhase, sumCanary } from '../groups/canary-state.ts';
import { judgeGroup } from './judge.ts';
import {
  holdersByQueue,
  type Observations,
  type ObservedBroker,
  type ObservedMember,
  type ObservedQueue,
} from './observations.ts';
import { type VerdictKind, verdictTexts } from './texts.ts';

const NOW = 1_000_000_000;
const LONG_MS = 120_000;
const HOUR_MS = 3_600_000;

interface Scene {
  readonly members?: readonly ObservedMember[];
  /** The members at the second look, if they have changed. */
  readonly later?: readonly ObservedMember[];
  /** Changes to the four queues, which are otherwise consumed to their end. */
  readonly queues?: readonly Partial<ObservedQueue>[];
  readonly broker?: Partial<ObservedBroker>;
  readonly topic?: Partial<ObservedBroker['topics'][number]>;
  /** In and out. */
  readonly rates?: readonly [number, number];
  readonly matching?: number;
  readonly more?: Partial<Observations>;
}

const place = (queueId: number) => ({ topic: 'T', brokerName: 'a', queueId });
const filter = (expression: string, topic = 'T') => ({
  subscriptions: [{ topic, expression, expressionType: 'TAG' }],
});
const work = (consumedPerSecond: number, failedPerSecond = 0) => ({
  work: [{ topic: 'T', consumedPerSecond, failedPerSecond, failed: 0, handlerMs: 1 }],
});

/** A queue with `lag` old messages from offset 100 on, of which `fetched` were delivered. */
function behind(lag: number, fetched = 0, pop: Partial<PopQueueState> | null = null) {
  const state = { ...place(0), inFlight: 0, lagMs: LONG_MS, isOrdered: false, isLocked: false };
  const offsets = { brokerOffset: 100 + lag, pullOffset: 100 + fetched };
  return { ...offsets, lag, lagMs: LONG_MS, pop: pop && { ...state, ...pop } };
}

function inFlight(count: number, attempts = 1, sinceMs = LONG_MS): Partial<PopQueueState> {
  const times = { popTimestamp: NOW - sinceMs, visibleTimestamp: NOW + 9000 };
  return { inFlight: count, oldest: { queueOffset: 100, attempts, ...times } };
}

function member(
  clientId: string,
  queues: Readonly<Record<number, Partial<AssignedQueue>>>,
  state: Partial<MemberState> = {},
): ObservedMember {
  const idle = { unfinished: 0, inOrderedHandler: 0, firstOffset: 100, isDropped: false };
  const assigned = Object.entries(queues).map(([queueId, changes]) => {
    return { ...place(Number(queueId)), ...idle, lastConsumeTimestamp: NOW, ...changes };
  });
  const usual = { startTimestamp: NOW - HOUR_MS, work: [], stacks: undefined, isOrdered: false };
  return {
    clientId,
    address: '',
    language: 'JAVA',
    version: 0,
    refusal: null,
    isDuplicate: false,
    state: {
      ...usual,
      ...filter('*'),
      protocol: 'remoting',
      mode: 'push',
      queues: assigned,
      ...state,
    },
  };
}

/** The only member, with changes to its queue 0. */
const sole = (first: Partial<AssignedQueue> = {}, state: Partial<MemberState> = {}) => [
  member('m', { 0: first, 1: {}, 2: {}, 3: {} }, state),
];
const grpc = (clientId = 'g', state: Partial<MemberState> = {}) =>
  member(clientId, {}, { protocol: 'grpc', mode: 'pop', startTimestamp: 0, ...state });

function inLiteTopics(ageMs: number): Partial<ObservedBroker> {
  const lag = { lag: 3, oldestTimestamp: NOW - ageMs };
  const liteTopics = [{ brokerName: 'a', liteTopic: 'chat', consumerOffset: 0, ...lag }];
  return { lite: { parentTopic: 'T', ...lag, liteTopics } };
}

function throttledIn(topic: string): Partial<ObservedBroker> {
  return { throttles: [{ topic, ownerKind: 'group', owner: 'g', limit: 'receiveBytes', max: 9 }] };
}

function observe(scene: Scene): Observations {
  const { members = sole(), later = members, queues = [], rates = [1, 1] } = scene;
  const holders = holdersByQueue(later);
  const flow = { inPerSecond: rates[0], outPerSecond: rates[1] };
  const topic = { topic: 'T', isReadable: true, lastStoreTimestamp: NOW, ...flow, ...scene.topic };
  const broker = { brokerName: 'a', settings, forbiddenTopics: [], topics: [topic], recentPops: 0 };
  const limits = { isReadable: true, retentionMs: 72 * HOUR_MS };
  return {
    group: 'g',
    timestamp: NOW,
    messageModel: 'CLUSTERING',
    members,
    gaps: [],
    brokers: [{ ...broker, ...limits, recentFailures: 0, failureSamples: [], ...scene.broker }],
    queues: [0, 1, 2, 3].map((queueId) => {
      const offsets = { offsetMin: 0, brokerOffset: 100, consumerOffset: 100, pullOffset: 100 };
      const idle = { ...place(queueId), ...offsets, lag: 0, lagMs: 0, lastTimestamp: 0, pop: null };
      const queue = { ...idle, ...queues[queueId] };
      const { pop, pullOffset } = queue;
      const again = {
        holders: holders.get(`T@a:${queueId}`) ?? [],
        matching: scene.matching ?? null,
      };
      return { recheck: { pop, pullOffset, ...again }, ...queue };
    }),
    ...scene.more,
  };
}

const settings = {
  group: 'g',
  cluster: 'c',
  brokerName: 'a',
  consume: true,
  broadcast: true,
  order: false,
  retries: 16,
  retryQueues: 1,
};
const stale = { unfinished: 10, lastConsumeTimestamp: NOW - LONG_MS };
const busy = { unfinished: 50 };
const allBusy = { 0: busy, 1: busy, 2: busy, 3: busy };
const allBehind = Array.from({ length: 4 }, () => behind(500, 50));
const half = member('m', { 0: {}, 1: {} });
const lastTwo = [{}, {}, behind(5), behind(5)];
const silent = { ...member('s', {}), state: null };
const ordered = { isOrdered: true, ...work(3, 1) };
const young = { startTimestamp: NOW - 5000 };
const gaps = [{ brokerName: 'b', error: 'no answer' }];
const burst = { topic: 'T', lastStoreTimestamp: NOW - 40_000, inPerSecond: 30, outPerSecond: 10 };
const unreadable = [{ ...burst, isReadable: false }];
const locked = { isOrdered: true, isLocked: true };

const rule = { messages: 'a = 1', consumers: 'new', timeoutSeconds: 30 };
const all = { 0: {}, 1: {}, 2: {}, 3: {} };
const [stable, canary] = [member('old', all), member('new', all)];

/** The versions have these lags in queue 0. `others` are further broker groups. */
function withCanary(
  members: readonly ObservedMember[],
  [stableLag, canaryLag]: readonly [number, number],
  phase: CanaryPhase = 'running',
  others: readonly CanaryOnMaster[] = [],
): Scene {
  const lag = Math.max(stableLag, canaryLag);
  const maxOffset = 100 + lag;
  const offsets = { stable: maxOffset - stableLag, canary: maxOffset - canaryLag };
  const state = {
    rule: { ...rule, percent: undefined },
    members: members.map(({ clientId }) => ({
      clientId,
      version: versionOfClient(rule, clientId),
    })),
    delivered: { stable: 0, canary: 0 },
    topics: [{ topic: 'T', phase, queues: [{ queueId: 0, maxOffset, ...offsets }] }],
  };
  const sum = sumCanary([{ brokerName: 'a', rule, state }, ...others]);
  return { members, queues: lag === 0 ? [] : [behind(lag, lag)], more: { canary: sum } };
}

const noCanary = { members: [], delivered: { stable: 0, canary: 0 }, topics: [] };

const removed = { group: 'g', topic: 'T', cause: 'expired', count: 20 };

const cases: Readonly<Record<string, readonly [Scene, ...VerdictKind[]]>> = {
  'a group at the end of its queues': [{}],
  'lag that is younger than a commit period': [{ queues: [{ ...behind(9000), lagMs: 20_000 }] }],
  'two versions in each queue': [withCanary([stable, canary], [0, 0])],
  'two stable members in a queue, beside a canary': [
    withCanary([stable, member('older', all), canary], [0, 0]),
    'queueShared',
  ],
  'a canary with another filter': [withCanary([stable, member('new', all, filter('A'))], [0, 0])],
  'a canary that is behind': [withCanary([stable, canary], [0, 500]), 'canaryBehind'],
  'a canary that hangs': [
    withCanary([stable, member('new', { ...all, 0: stale })], [0, 500]),
    'memberHangs',
  ],
  'a canary that does not read the topic': [
    withCanary([stable, member('new', {})], [0, 500], 'waiting'),
    'canaryBehind',
  ],
  'stable members that are behind': [withCanary([stable, canary], [500, 0]), 'stableBehind'],
  'two versions that are both behind': [withCanary([stable, canary], [50, 60]), 'behind'],
  'a canary without members': [withCanary([stable], [0, 500], 'waiting'), 'canaryAbsent'],
  'a canary with all members': [withCanary([canary], [500, 0]), 'stableAbsent'],
  'a broker without the rule of the canary': [
    withCanary([stable, canary], [0, 0], 'running', [
      { brokerName: 'b', rule: undefined, state: { ...noCanary, rule: undefined } },
    ]),
    'canaryRulesDiffer',
  ],
  'a broker that has no canaries': [
    withCanary([stable, canary], [0, 0], 'running', [{ brokerName: 'b', rule, state: undefined }]),
    'canaryIgnored',
  ],
  'no members and nothing to do': [{ members: [] }],
  'no members, and offsets only in the retry topic': [
    { members: [], queues: Array.from({ length: 4 }, () => ({ topic: '%RETRY%g' })) },
    'topicsUnknown',
  ],
  'no members': [{ members: [], queues: [behind(5)] }, 'noMembers'],
  'deliveries to members that a Java broker cannot see': [
    { members: [], queues: [behind(5)], broker: { recentPops: null } },
    'behind',
  ],
  'a disabled group, whose member is therefore idle': [
    { queues: [behind(5)], rates: [1, 0], broker: { settings: { ...settings, consume: false } } },
    'groupDisabled',
  ],
  'an unreadable topic, whose queues nobody takes': [
    { members: [member('m', {})], queues: allBehind, broker: { topics: unreadable } },
    'topicNotReadable',
  ],
  'an unreadable broker': [
    { queues: [behind(5)], broker: { isReadable: false } },
    'brokerNotReadable',
  ],
  'a forbidden topic': [{ broker: { forbiddenTopics: ['T'] } }, 'topicForbidden'],
  'a forbidden topic that the group does not use': [{ broker: { forbiddenTopics: ['U'] } }],
  'forbidden broadcasts that are not used': [
    { broker: { settings: { ...settings, broadcast: false } } },
  ],
  'forbidden broadcasts': [
    {
      broker: { settings: { ...settings, broadcast: false } },
      more: { messageModel: 'BROADCASTING', queues: [] },
    },
    'broadcastDisabled',
  ],
  'different tags': [{ members: [half, member('n', {}, filter('A'))] }, 'subscriptionsDiffer'],
  'the same tags in another order': [
    { members: [member('m', {}, filter('B||A')), member('n', {}, filter('A || B'))] },
  ],
  'different topics, which leave queues unowned': [
    { members: [half, member('n', {}, filter('*', 'U'))], queues: lastTwo },
    'subscriptionsDiffer',
    'subscriptionsDiffer',
  ],
  'POP members with different topics': [{ members: [grpc(), grpc('h', filter('*', 'U'))] }],
  'unowned queues': [{ members: [half], queues: lastTwo }, 'queueUnowned'],
  'unowned queues just after a start': [
    { members: [member('m', { 0: {} }, young)], queues: lastTwo },
    'behind',
  ],
  'queues that have an owner at the second look': [
    { members: [half], later: sole(), queues: lastTwo },
    'behind',
  ],
  'a pull consumer that reports no queues': [
    { members: [member('m', {}, { mode: 'pull' })], queues: lastTwo },
    'behind',
  ],
  'two members with one id': [
    { members: [{ ...half, isDuplicate: true }], queues: lastTwo },
    'duplicateClientId',
  ],
  'a silent member': [{ members: [half, silent], queues: lastTwo }, 'memberSilent'],
  'a member that refuses to report': [
    { members: [half, { ...silent, refusal: 'unsupported' }], queues: lastTwo },
    'behind',
  ],
  'a queue with two owners': [{ members: [...sole(), member('n', { 0: {} })] }, 'queueShared'],
  'a queue that one owner is giving up': [
    { members: [...sole(), member('n', { 0: { isDropped: true } })] },
  ],
  'a member that says it is paused': [
    { members: sole(stale, { pausedTopics: ['T'] }), queues: [behind(500, 10)] },
    'memberPaused',
  ],
  'a hanging member': [{ members: sole(stale), queues: [behind(500, 10)] }, 'memberHangs'],
  'a message that has just reached a long idle queue': [
    { members: sole(stale), queues: [{ ...behind(10, 10), lagMs: 20 }] },
  ],
  'a queue that waits for the threads of a busy member': [
    {
      members: [member('m', { ...allBusy, 0: stale })],
      queues: [behind(500, 10), ...allBehind.slice(1)],
    },
    'behind',
  ],
  'one unfinished message, even after a quiet minute': [
    { members: sole({ ...stale, unfinished: 1 }), queues: [behind(500, 500)] },
    'messageHoldsOffset',
  ],
  'an unfinished message that is done at the second look': [
    {
      members: sole({ unfinished: 1 }),
      later: sole({ firstOffset: 150 }),
      queues: [behind(50, 50)],
    },
    'behind',
  ],
  'messages that a filter skipped': [
    { members: sole({ unfinished: 1 }, filter('A')), queues: [behind(50, 50)], matching: 1 },
    'behind',
  ],
  'one unfinished message under a filter': [
    { members: sole({ unfinished: 1 }, filter('A')), queues: [behind(50, 50)], matching: 25 },
    'messageHoldsOffset',
  ],
  'a failing ordered message': [
    { members: sole(busy, ordered), queues: [behind(500, 50)] },
    'orderBlocked',
  ],
  'a slow ordered handler': [
    {
      members: sole({ ...busy, inOrderedHandler: 1 }, { ...ordered, ...work(1) }),
      queues: [behind(51, 51)],
    },
    'behind',
  ],
  'a POP lock after many deliveries': [
    { members: [grpc()], queues: [behind(500, 1, { ...inFlight(1, 5, 100), ...locked })] },
    'orderLocked',
  ],
  'a hold for an older message in another queue': [
    { members: [grpc()], broker: waitingAt(100, 7), queues: [behind(500, 0)] },
    'orderAwaitsMessage',
  ],
  'a hold for a silent broker group': [
    { members: [grpc()], broker: waitingAt(100, undefined), queues: [behind(500, 0)] },
    'orderAwaitsBroker',
  ],
  'a hold that the group has not reached': [
    { members: [grpc()], rates: [1, 0], broker: waitingAt(200, 7), queues: [behind(500, 0)] },
    'membersIdle',
  ],
  'a fresh POP lock in a backlog': [
    { members: [grpc()], queues: [behind(500, 1, { ...inFlight(1, 1, 100), ...locked })] },
    'hotQueue',
  ],
  'POP members that hold messages': [
    { members: [grpc()], rates: [1, 0], queues: [behind(50, 8, inFlight(8))] },
    'popMembersHang',
  ],
  'POP members whose first pops are not in the rate yet': [
    {
      members: [grpc()],
      rates: [1, 0],
      broker: { recentPops: 8 },
      queues: [behind(50, 8, inFlight(8, 1, 100))],
    },
    'behind',
  ],
  'one unacknowledged message': [
    { members: [grpc()], queues: [behind(1, 1, inFlight(1))] },
    'messageUnacknowledged',
  ],
  'a paused member': [{ rates: [1, 0], queues: [behind(5)] }, 'membersIdle'],
  'a new member whose rate is not sampled yet': [
    { members: sole({}, young), rates: [1, 0], queues: [behind(5)] },
    'behind',
  ],
  'failures that members count': [{ members: sole({}, work(1, 1)) }, 'handlerFails'],
  'failures that only the store shows': [
    { members: [grpc()], broker: { recentFailures: 30 } },
    'handlerFails',
  ],
  'a few failures among many messages': [{ rates: [100, 100], broker: { recentFailures: 30 } }],
  'lag in one queue': [{ members: sole(busy), queues: [behind(500, 50)] }, 'hotQueue'],
  'lag in one queue that all POP members share': [
    { members: [grpc()], queues: [behind(500, 0, {})] },
    'behind',
  ],
  'lag in one ordered queue between two pops': [
    {
      members: [grpc()],
      queues: [behind(500, 0, {})],
      broker: { settings: { ...settings, order: true } },
    },
    'hotQueue',
  ],
  'lag in the queues of one member': [
    {
      members: [member('m', { 0: busy, 1: busy }), member('n', { 2: {}, 3: {} })],
      queues: allBehind.slice(2),
    },
    'slowMember',
  ],
  'more in than out': [
    { members: [member('m', allBusy)], queues: allBehind, rates: [30, 10] },
    'tooFewMembers',
  ],
  'more in than out, with a member for each queue': [
    {
      members: [0, 1, 2, 3].map((id) => member(`m${id}`, { [id]: busy })),
      queues: allBehind,
      rates: [30, 10],
    },
    'tooFewQueues',
  ],
  'a burst that has ended': [
    {
      members: [member('m', allBusy)],
      queues: allBehind,
      broker: { topics: [{ ...burst, isReadable: true }] },
    },
    'behind',
  ],
  'more in than out under a filter': [
    { members: [member('m', allBusy, filter('A'))], queues: allBehind, rates: [30, 10] },
    'behind',
  ],
  'rates that lack a silent master': [
    { members: [member('m', allBusy)], queues: allBehind, rates: [30, 10], more: { gaps } },
    'behind',
  ],
  'fetching ahead, which is not consuming': [
    { members: [member('m', allBusy, work(10))], queues: allBehind, rates: [30, 90] },
    'tooFewMembers',
  ],
  'more out than in': [
    { members: [member('m', allBusy)], queues: allBehind, rates: [10, 30] },
    'catchingUp',
  ],
  'messages near their retention': [
    { members: [], queues: [{ ...behind(5), lagMs: 70 * HOUR_MS }] },
    'noMembers',
    'messagesExpiring',
  ],
  'a lite topic that waits': [
    { members: [grpc()], broker: inLiteTopics(LONG_MS) },
    'liteTopicsBehind',
  ],
  'a lite topic that waits for a quota': [
    { members: [grpc()], broker: { ...inLiteTopics(LONG_MS), ...throttledIn('T') } },
    'throttled',
  ],
  'a quota that lets nothing through for minutes': [
    { queues: [behind(50)], rates: [1, 0], broker: throttledIn('T') },
    'throttled',
  ],
  'a quota of consumers that use HTTP': [
    { members: [], queues: [behind(50, 0, {})], broker: throttledIn('T') },
    'throttled',
  ],
  'a quota in another topic': [
    { queues: [behind(50)], rates: [1, 0], broker: throttledIn('other') },
    'membersIdle',
  ],
  'a quota of a group that keeps up': [{ broker: throttledIn('T') }],
  'a quota beside a member that hangs': [
    { members: sole(stale), queues: [behind(500, 10)], broker: throttledIn('T') },
    'memberHangs',
  ],
  'a lite topic with a new message': [{ members: [grpc()], broker: inLiteTopics(1000) }],
  'a lite topic without members': [{ members: [], broker: inLiteTopics(1000) }, 'noMembers'],
  'old keys of a compacted topic': [
    { members: [], queues: [{ ...behind(5), lagMs: 900 * HOUR_MS }], topic: { isCompacted: true } },
    'noMembers',
  ],
  'messages near the retention of their topic': [
    { members: [], queues: [{ ...behind(5), lagMs: 5 * HOUR_MS }], topic: { retentionHours: 6 } },
    'noMembers',
    'messagesExpiring',
  ],
  'an offset before the first message': [
    { members: [], queues: [{ ...behind(50), offsetMin: 120 }] },
    'noMembers',
    'messagesExpired',
  ],
  'a committed 0 before the first message': [
    { members: [], queues: [{ ...behind(50), consumerOffset: 0, isAtZero: true, offsetMin: 120 }] },
    'noMembers',
    'messagesExpired',
  ],
  'a loss that the broker has counted': [
    {
      members: [],
      queues: [{ ...behind(50), offsetMin: 120 }],
      broker: { removedUnread: [{ ...removed, lastMs: NOW }] },
    },
    'noMembers',
    'messagesRemoved',
  ],
  'a loss of last week': [
    { broker: { removedUnread: [{ ...removed, lastMs: NOW - 7 * 24 * 3_600_000 }] } },
    'messagesRemovedEarlier',
  ],
  'a queue that the group has never read': [
    { members: [], queues: [{ ...behind(50), consumerOffset: 0, offsetMin: 120 }] },
    'noMembers',
  ],
};

function waitingAt(offset: number, awaitedOffset: number | undefined) {
  const awaited = { brokerName: 'b', queueId: 0, offset: awaitedOffset };
  return { orderWaits: [{ topic: 'T', queueId: 0, offset, awaited }] };
}

describe('the verdicts for', () => {
  test.each(Object.entries(cases))('%s', (_name, [scene, ...kinds]) => {
    const verdicts = judgeGroup(observe(scene));
    expect(verdicts.map(({ kind }) => kind)).toEqual(kinds);
    for (const { summary, advice } of verdicts) expect(summary + advice).not.toMatch(/[{}]|NaN/);
  });
});

test('every kind of verdict has a case', () => {
  const covered = new Set(Object.values(cases).flatMap(([, ...kinds]) => kinds));
  expect(covered).toEqual(new Set(Object.keys(verdictTexts)));
});

test('a verdict has its figures and its evidence', () => {
  const [hang] = judgeGroup(observe({ members: sole(stale), queues: [behind(500, 10)] }));
  expect(hang).toMatchObject({
    summary: expect.stringMatching(
      /^Member m has finished no message for 2 min, .* 10\. .* 100 of T@a:0/,
    ),
    queues: [place(0)],
    members: ['m'],
    messages: [{ ...place(0), queueOffset: 100 }],
  });
  const factsAt = (rates: readonly [number, number]) =>
    judgeGroup(observe({ members: [member('m', allBusy)], queues: allBehind, rates }))[0]?.facts;
  expect(factsAt([25, 10])).toMatchObject({ membersNeeded: 3 });
  expect(factsAt([10, 30])).toMatchObject({ catchUpMs: 100_000 });
});
