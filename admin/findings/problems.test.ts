import { expect, test } from 'vitest';
import type { UniformSettings } from '../../protocol/bodies/mod.ts';
import { findTierFacts, retentionFactsOf, type TierFacts } from '../brokers/runtime-facts.ts';
import { NOT_YET } from '../survey/probe.ts';
import type { GroupRow, Tables, TopicRow } from '../survey/tables.ts';
import type {
  BrokerGroup,
  GroupSite,
  Replica,
  ReplicaEvent,
  Topology,
} from '../survey/topology.ts';
import { type ProblemKind, problemTexts } from './problem-texts.ts';
import { findProblems, type Survey } from './problems.ts';

const HOUR_MS = 3_600_000;
const NOW = 100 * HOUR_MS;
const SILENT = { error: 'refused', state: 'no answer' } as const;

interface Changes {
  readonly topology?: Partial<Topology>;
  readonly master?: Partial<Replica>;
  readonly replica?: Partial<Replica>;
  readonly brokerGroup?: Partial<BrokerGroup>;
  readonly tables?: Partial<Tables>;
}

function replica(id: number, changes: Partial<Replica> = {}): Replica {
  const isMaster = id === 1;
  return {
    ...({} as Replica),
    address: `b${id}:10911`,
    error: null,
    id,
    isMaster,
    isInRoutes: true,
    isInSync: true,
    implementation: 'gantry',
    version: '0.3.0',
    state: isMaster ? 'ready' : 'replica',
    behindBytes: 0,
    diskUsedRatio: 0.8,
    retentionMs: 10 * HOUR_MS,
    ...changes,
  };
}

function group(changes: Partial<GroupRow>): GroupRow {
  const figures = { lag: 7, lagMs: 60_000, inPerSecond: 1, outPerSecond: 1, deadLetters: 0 };
  return { group: 'billing', topics: [], members: 1, isEnabled: true, ...figures, ...changes };
}

function atSites(...changes: Partial<GroupSite>[]): Changes {
  const usual = { name: 'west', state: 'standby', completeTimestamp: NOW, lagMs: 10_000 } as const;
  const brokerGroups = changes.map((change, at) => ({
    ...({} as BrokerGroup),
    brokerName: `g${at}`,
    replicas: [replica(1, { state: 'standby' })],
    site: { ...usual, problems: [], otherGroups: ['g0'], ...change },
  }));
  return { topology: { brokerGroups } };
}

/** Without changes, every figure is at the limit of what is healthy. */
function survey(changes: Changes): Survey {
  const replicas = [replica(1, changes.master), replica(2, changes.replica)];
  const brokerGroup = { brokerName: 'a', inSyncMin: 1, replicas, ...changes.brokerGroup };
  return {
    topology: {
      timestamp: NOW,
      nameServers: [{ address: 'n:9876', error: null }],
      controllers: [],
      brokerGroups: [brokerGroup as BrokerGroup],
      events: events(2, 'elected'),
      ...changes.topology,
    },
    tables: { timestamp: NOW, topics: [], groups: [group({})], gaps: [], ...changes.tables },
  };
}

function events(length: number, kind: ReplicaEvent['kind'], changes = {}): ReplicaEvent[] {
  const event = { timestamp: NOW, brokerName: 'a', id: 1, formerMasterId: 2, epoch: 2 };
  return Array.from({ length }, () => ({
    ...event,
    kind,
    reason: null,
    isRecorded: true,
    ...changes,
  }));
}

const groups = (changes: Partial<GroupRow>, length = 1): Changes => ({
  tables: { groups: Array.from({ length }, () => group(changes)) },
});
const server = (error: string | null) => ({ address: 'x:1', error, id: 'x', term: 1 });
const filling = {
  topic: '%DLQ%billing',
  brokerNames: ['a'],
  inPerSecond: 0.1,
} as never as TopicRow;
const manySilent = Array.from({ length: 40 }, (_, index) => replica(index + 2, SILENT));

/** A group whose oldest message in a topic with this cleanup has waited so many hours. */
const readerOf = (cleanup: object, hours: number) => ({
  tables: {
    topics: [{ ...filling, topic: 'a', kind: 'normal' as const, ...cleanup }],
    groups: [group({ topics: ['a'], lagMs: hours * HOUR_MS })],
  },
});

const tiered = (tier: Partial<TierFacts>): Partial<Replica> => ({
  tier: { ...(findTierFacts(new Map([['tierFiles', '3']])) as TierFacts), ...tier },
});

const stopped = { aging: { pauses: [{ fromMs: NOW - 5 * HOUR_MS, toMs: NOW }], startMs: 0 } };
const restored = { aging: { pauses: [], startMs: NOW - HOUR_MS } };

function disk(diskUsedRatio: number, status: Record<string, string>): Partial<Replica> {
  return { diskUsedRatio, retention: retentionFactsOf(new Map(Object.entries(status))) };
}

function removed(cause: string): Record<string, string> {
  const entries = [{ group: 'shop', topic: 'orders', cause, count: 3, lastMs: NOW }];
  return { removedUnread: JSON.stringify({ entries }) };
}

/** So many topics, or groups, have these settings on one broker group and the defaults on another. */
function withTopicOnFirst(names: string[], messageType = 'NORMAL'): Changes {
  const [usual] = survey({}).topology.brokerGroups;
  const brokerGroups = names.map((brokerName) => ({ ...usual, brokerName }) as BrokerGroup);
  const brokerNames = names.slice(0, 1);
  const topic = { ...filling, topic: 'a', kind: 'normal', brokerNames, messageType } as const;
  return { topology: { brokerGroups }, tables: { topics: [topic] } };
}

function differing(type: 'topic' | 'group', settings: UniformSettings, length = 1): Changes {
  const names = Array.from({ length }, (_, at) => `n${at}`);
  const variants = [
    { settings, brokerNames: ['a'] },
    { settings: {}, brokerNames: ['b'] },
  ];
  const found = new Map(names.map((name) => [name, { cluster: 'c', variants }]));
  return {
    tables: {
      topics: names.map((topic) => ({ ...filling, topic, kind: 'normal' })),
      groups: names.map((name) => group({ group: name })),
      differences: { topic: new Map(), group: new Map(), [type]: found },
    },
  };
}

const cases: readonly (readonly [Changes, ...ProblemKind[]])[] = [
  [{}],
  [{ master: { ...SILENT, error: NOT_YET } }],
  [groups({ lag: null, lagMs: null, members: null, deadLetters: null })],
  [groups({ lag: 0, lagMs: 0, members: 0, isEnabled: false })],
  [{ topology: { events: events(9, 'handedOver') } }],
  [{ topology: { events: events(9, 'elected', { isRecorded: false }) } }],
  [{ topology: { events: events(9, 'elected', { timestamp: NOW - HOUR_MS }) } }],
  [{ topology: { nameServers: [server('refused')], brokerGroups: [] } }, 'noNameServer'],
  [{ topology: { nameServers: [server('refused'), server(null)] } }, 'nameServerDown'],
  [{ topology: { brokerGroups: [] } }, 'noBroker'],
  [
    { topology: { controllers: [{ ...server('refused'), isLeader: false }] } },
    'noControllerLeader',
    'controllerDown',
  ],
  [{ master: SILENT, tables: { gaps: [{ brokerName: 'a', error: 'refused' }] } }, 'brokerDown'],
  [{ master: { isMaster: false, state: 'replica' } }, 'noMaster'],
  [
    {
      replica: SILENT,
      brokerGroup: { mode: 'controller' },
      topology: { controllers: [{ ...server(null), isLeader: false }] },
    },
    'noControllerLeader',
    'sendsMayStall',
    'replicaDown',
  ],
  [{ replica: SILENT, brokerGroup: { inSyncMin: 2 } }, 'tooFewInSync', 'replicaDown'],
  [{ replica: { isInSync: false } }, 'replicaOutOfSync'],
  [{ replica: { behindBytes: 65 * 2 ** 20 } }, 'replicaBehind'],
  [{ replica: { implementation: 'java' } }, 'mixedVersions'],
  [{ replica: { version: '0.4.0' } }, 'mixedVersions'],
  [{ replica: { diskUsedRatio: 0.81 } }, 'diskFilling'],
  [{ master: { diskUsedRatio: 0.89 } }, 'diskAlmostFull'],
  [{ master: disk(0.8, { retentionBlockedBy: 'group billing on topic orders' }) }],
  [{ master: disk(0.81, { retentionBlockedBy: 'group billing' }) }, 'diskFilling', 'diskBlocked'],
  [{ master: disk(0.91, { diskRefuseRatio: '0.98' }) }, 'diskFilling'],
  [{ master: disk(0.71, { diskRefuseRatio: '0.7' }) }, 'diskFull'],
  [{ master: disk(0.2, removed('expired')) }],
  [{ master: disk(0.2, removed('givenUp')) }, 'sendsRemoved'],
  [{ master: { diskUsedRatio: 0.91, state: 'read only' } }, 'diskFull', 'masterReadOnly'],
  [{ master: { refusesStrangers: true }, replica: { refusesStrangers: false } }, 'partlyOpen'],
  [{ master: { refusesStrangers: false }, replica: { refusesStrangers: true } }, 'partlyOpen'],
  [{ master: { refusesStrangers: false }, replica: { refusesStrangers: false } }],
  [{ master: { refusesStrangers: true } }],
  ...(['keyMissing', 'keyOverwritten', 'keyFileMissing', 'keyLost'] as const).map(
    (kind) => [{ replica: { keyProblem: { kind, reason: 'why' } } }, kind] as const,
  ),
  [{ master: tiered({ dueTimestamp: NOW - HOUR_MS / 4 }), replica: tiered({ dueTimestamp: 1 }) }],
  [{ master: tiered({ dueTimestamp: NOW - HOUR_MS }) }, 'tierUploadOverdue'],
  [{ replica: { backupFailure: 'the bucket is away' } }, 'backupFailing'],
  [{ master: { versionsProblem: 'no right' } }, 'expiredObjectsStay'],
  [{ replica: tiered({ failure: 'the bucket is away' }) }, 'tierFailing'],
  [{ master: tiered({ borrowedFiles: 2 }) }, 'tierBorrowed'],
  [{ master: { ...tiered({}), state: 'read only', isClosed: true } }, 'servesHistory'],
  [{ master: { ...tiered({}), state: 'read only' } }, 'masterReadOnly'],
  [{ master: { transactions: { givenUp: 0, oldestOpenMs: HOUR_MS / 2 } } }],
  [{ master: { transactions: { givenUp: 0, oldestOpenMs: HOUR_MS } } }, 'transactionUndecided'],
  [{ master: { transactions: { givenUp: 1, oldestOpenMs: 0 } } }, 'transactionsGivenUp'],
  [{ master: { isInRoutes: false } }, 'masterNotInRoutes'],
  [{ topology: { absentGroups: ['b'] } }, 'brokerGroupAbsent'],
  [{ master: { pendingChanges: 'topic orders' } }, 'changesPending'],
  [{ replica: { pendingChanges: 'topic orders' } }],
  [{ master: { lostValues: 'prices' } }, 'movedValuesLost'],
  [differing('topic', { '+cleanup.policy': 'COMPACTION' }), 'topicFormatsDiffer'],
  [differing('topic', { order: true }, 6), 'topicSettingsDiffer', 'moreDifferences'],
  [differing('group', { retries: 3 }), 'groupSettingsDiffer'],
  [withTopicOnFirst(['main-0', 'main-1']), 'topicsOnSomeGroups'],
  [withTopicOnFirst(['main-0', 'hot-0'])],
  [withTopicOnFirst(['main-0', 'main-1'], 'LITE')],
  [
    { tables: { groups: [group({ group: 'old' })], unorderedGroups: new Set(['old']) } },
    'fifoReadUnordered',
  ],
  [{ tables: { groups: [], unorderedGroups: new Set(['hidden']) } }],
  [{ tables: { ...differing('topic', { order: true }).tables, topics: [] } }],
  [{ ...atSites({}), ...groups({ members: 0 }) }, 'siteIsStandby'],
  [atSites({ state: 'primary' }), 'siteIsPrimary'],
  [atSites({ state: 'primary' }, {}), 'sitesSplit'],
  [atSites({ state: 'conflict' }), 'twoPrimaries'],
  [atSites({ state: 'waiting' }), 'primaryWaiting'],
  [atSites({ lagMs: 10_001 }, {}), 'standbyBehind'],
  [atSites({ lagMs: null }), 'standbyNotReady'],
  [atSites({ problems: ['the standby has a full disk'] }), 'standbyNotReady'],
  [atSites({ lostMessages: 1 }), 'lostMessages'],
  [
    { topology: { brokerGroups: [{ replicas: [replica(1)], lostMessages: 1 } as never] } },
    'lostMessages',
  ],
  [atSites({ otherGroups: ['g1'] }), 'siteLacksGroups'],
  [{ topology: { events: events(3, 'elected') } }, 'frequentElections'],
  [{ topology: { events: events(10, 'handedOver') } }, 'frequentElections'],
  [{ tables: { gaps: [{ brokerName: 'a', error: 'busy' }] } }, 'figuresMissing'],
  [groups({ lag: null, lagMs: null, isEnabled: false }), 'groupDisabled'],
  [
    { tables: { topics: [{ ...filling, topic: 'a', kind: 'normal', unreadQueues: 6 }] } },
    'queuesNotRead',
  ],
  [groups({ lagMs: HOUR_MS }), 'groupBehind'],
  [groups({ lagMs: HOUR_MS, members: 0 }), 'groupWithoutMembers'],
  [groups({ lagMs: 9.5 * HOUR_MS }), 'messagesExpiring'],
  [{ ...groups({ lagMs: 13 * HOUR_MS }), master: stopped }, 'groupBehind'],
  [{ ...groups({ lagMs: 15 * HOUR_MS }), master: stopped }, 'messagesExpiring'],
  [{ ...groups({ lagMs: 15 * HOUR_MS }), master: restored }, 'groupBehind'],
  [{ ...readerOf({ retentionHours: 2 }, 1.9), master: restored }, 'messagesExpiring'],
  [readerOf({ isCompacted: true }, 900), 'groupBehind'],
  [readerOf({ retentionHours: 100 }, 50), 'groupBehind'],
  [readerOf({ retentionHours: 2 }, 1.9), 'messagesExpiring'],
  [groups({ isEnabled: false }), 'groupDisabled'],
  [groups({ removedUnread: { count: 90, lastMs: NOW - 23 * HOUR_MS } }), 'messagesRemoved'],
  [
    groups({ removedUnread: { count: 90, lastMs: NOW - 25 * HOUR_MS } }, 6),
    'messagesRemovedEarlier',
    'moreMessagesRemoved',
  ],
  [groups({ members: 0 }, 6), 'groupIdle', 'moreGroupsIdle'],
  [groups({ lagMs: HOUR_MS }, 6), 'groupBehind', 'moreGroupsBehind'],
  [groups({ deadLetters: 2 }, 6), 'deadLetters', 'moreDeadLetters'],
  [{ tables: { groups: [group({ deadLetters: 2 })], topics: [filling] } }, 'deadLettersArriving'],
  [{ brokerGroup: { replicas: [replica(1), ...manySilent] } }, 'replicaDown', 'moreBrokerProblems'],
];

test.for(cases.map(([changes, ...kinds]) => ({ changes, kinds })))(
  'finds exactly $kinds, and fills in all their facts (%#)',
  ({ changes, kinds }) => {
    const findings = findProblems(survey(changes));
    expect([...new Set(findings.map(({ kind }) => kind))]).toEqual(kinds);
    for (const { summary, advice } of findings) expect(summary + advice).not.toMatch(/[{}]/);
  },
);

test('every kind has a case', () => {
  const covered = new Set(cases.flatMap(([, ...kinds]) => kinds));
  expect([...covered].toSorted()).toEqual(Object.keys(problemTexts).toSorted());
});

test('names the groups that are furthest behind, and counts the others', () => {
  const rows = Array.from({ length: 9005 }, (_, at) =>
    group({ group: `g${at}`, lagMs: HOUR_MS + at }),
  );
  const findings = findProblems(survey({ tables: { groups: rows } }));
  expect(findings.map(({ subject }) => subject.name).slice(0, 2)).toEqual(['g9004', 'g9003']);
  expect(findings).toHaveLength(6);
  expect(findings.at(-1)?.summary).toBe('More groups are behind: 9,000.');
});
