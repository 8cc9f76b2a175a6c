/**
 * Describes one broker group from the answers of its brokers. The controllers or the DLedger master
 * report which broker is the master and which are in sync. Without such a report, both facts are
 * inferred from the routes and from the brokers' answers.
 */
import { findStandbyLagMs, type SiteStatus, siteStateOf } from '../../protocol/bodies/mod.ts';
import { findAging } from '../brokers/aging.ts';
import { findTierFacts, findTransactionFacts, retentionFactsOf } from '../brokers/runtime-facts.ts';
import { type BrokerState, figuresOf } from '../brokers/status.ts';
import { judgeSite } from '../sites/site-groups.ts';
import type { BrokerGroup, GroupSite, Replica } from './topology.ts';
import type { GroupSettings, WatchedBroker } from './watched-broker.ts';
import type { Members } from './watched-controllers.ts';

/** The ends of two logs can be compared only if they were read at almost the same time. */
const SAME_TIME_MS = 250;

const UNLISTED = {
  error: 'No name server lists it',
  isMaster: false,
  isInRoutes: false,
  implementation: null,
  state: 'no answer',
  isInSync: null,
  behindBytes: null,
  ...figuresOf(undefined),
  startTimestamp: null,
  retentionMs: null,
  timersWaiting: null,
} as const;

interface Roles {
  readonly mode: BrokerGroup['mode'];
  readonly master: WatchedBroker | undefined;
  /** Undefined if it is not known which brokers are in sync. */
  readonly inSync: ReadonlySet<WatchedBroker> | undefined;
}

/** `brokers` must not be empty. */
export function describeGroup(
  brokerName: string,
  brokers: readonly WatchedBroker[],
  members: Members | undefined,
): BrokerGroup {
  const master = findMaster(brokers, members);
  const ordered = master === undefined ? brokers : [master, ...brokers];
  const settings = ordered.find((broker) => broker.settings.last)?.settings.last;
  const mode = modeOf(brokers, settings, members);
  const inSync = findInSync(brokers, { mode, master }, members);
  const replicas = brokers.map((broker) => replicaOf(broker, { mode, master, inSync }));
  replicas.push(...missingPeers(brokers));
  return {
    cluster: brokers[0]?.cluster ?? '',
    brokerName,
    mode,
    implementation: ordered.find((broker) => broker.implementation)?.implementation ?? null,
    epoch: members?.masterEpoch ?? null,
    lossesTolerated: lossesTolerated(replicas, settings),
    inSyncMin: settings?.inSyncMin ?? null,
    replicas: replicas.toSorted((left, right) => left.id - right.id),
    ...siteOf(master, brokers),
    ...lostMessagesOf(brokers),
  };
}

export function findMaster(
  brokers: readonly WatchedBroker[],
  members?: Members,
): WatchedBroker | undefined {
  if (members !== undefined) {
    return brokers.find(({ address }) => address === members.masterAddress);
  }
  // The controllers have not answered. A master that has left the routes still counts as the master
  // until another master appears.
  const named = brokers
    .filter(({ routeId }) => routeId === 0)
    .toSorted((left, right) => right.seenMs - left.seenMs);
  return (
    named.find(({ isInRoutes, error }) => isInRoutes && error === null) ??
    brokers.find(({ replication, site }) => replication.value?.isMaster || site?.own.isElected) ??
    named.find(({ isInRoutes }) => isInRoutes) ??
    named.find(({ replication }) => replication.value === undefined)
  );
}

/** The broker's permanent id, which does not change when the master changes. */
export function idOf({ memberId, routeId, settings }: WatchedBroker): number {
  return memberId ?? settings.last?.dledgerId ?? routeId ?? 0;
}

function modeOf(
  brokers: readonly WatchedBroker[],
  settings: GroupSettings | undefined,
  members: Members | undefined,
): BrokerGroup['mode'] {
  const mode = settings?.mode ?? (members === undefined ? 'configured' : 'controller');
  const isAlone = brokers.length === 1 && brokers[0]?.routeId === 0;
  return mode === 'configured' && isAlone ? 'single' : mode;
}

function findInSync(
  brokers: readonly WatchedBroker[],
  { master, mode }: Omit<Roles, 'inSync'>,
  members: Members | undefined,
): Roles['inSync'] {
  if (members !== undefined) {
    const ids = new Set(members.inSyncReplicas.map(({ brokerId }) => brokerId));
    return new Set(brokers.filter((broker) => ids.has(idOf(broker))));
  }
  if (master === undefined || master.error !== null) return undefined;
  if (mode === 'single') return new Set([master]);
  const connections = master.replication.value?.replicas;
  if (connections === undefined) return undefined;
  // A master identifies its replicas only by source port, so we cannot match them to brokers. We count
  // the replicas in sync, and assume that they are the brokers with the longest logs.
  const count = connections.filter(({ isInSync }) => isInSync).length;
  const replicas = brokers
    .filter((broker) => broker !== master && broker.error === null)
    .toSorted((left, right) => (right.logEnd?.offset ?? 0) - (left.logEnd?.offset ?? 0));
  return new Set([master, ...replicas.slice(0, count)]);
}

function replicaOf(broker: WatchedBroker, { master, inSync }: Roles): Replica {
  const { address, error, isInRoutes } = broker;
  const info = broker.figures;
  const figures = figuresOf(info);
  const tier = findTierFacts(info);
  return {
    address,
    error,
    id: idOf(broker),
    isMaster: broker === master,
    isInRoutes,
    implementation: broker.implementation,
    state: stateOf(broker, broker === master),
    isInSync: inSync?.has(broker) ?? null,
    behindBytes: error === null ? behindBytes(broker, master) : null,
    ...figures,
    // RocketMQ reports -1 for an empty store.
    oldestTimestamp: figures.oldestTimestamp === -1 ? null : figures.oldestTimestamp,
    startTimestamp: broker.startTimestamp,
    retentionMs: broker.settings.last?.retentionMs ?? null,
    aging: findAging(info),
    refusesStrangers: broker.settings.last?.refusesStrangers,
    keyProblem: findKeyProblem(info),
    ...bucketFactsOf(info),
    transactions: findTransactionFacts(info),
    retention: retentionFactsOf(info),
    ...troubledNamesOf(info),
    ...(tier && { tier }),
    ...(broker.settings.last?.mayWrite === false && { isClosed: true }),
    timersWaiting: timersWaiting(info),
  };
}

function troubledNamesOf(info: WatchedBroker['figures']) {
  return {
    lostValues: info?.get('topicsWithLostValues'),
    pendingChanges: info?.get('clusterChangesPending'),
  };
}

/**
 * The peers in `dLegerPeers` that no server has reported. This can happen with RocketMQ, whose brokers
 * do not report each other. We cannot query these peers, because we know only their election addresses.
 */
function missingPeers(brokers: readonly WatchedBroker[]): Replica[] {
  const ids = brokers.map(({ settings }) => settings.last?.dledgerId);
  if (ids.includes(undefined)) return [];
  const peers = [...(brokers[0]?.settings.last?.dledgerPeers ?? [])];
  return peers
    .filter(([id]) => !ids.includes(id))
    .map(([id, address]) => ({ id, address, ...UNLISTED }));
}

/** Counts the waiting timer messages, except those that the broker uses to track popped messages. */
function timersWaiting(info: ReadonlyMap<string, string> | undefined): number | null {
  const part = (key: string): number => Number(info?.get(key) ?? 0);
  const onWheel = Number(info?.get('timerCongestNum'));
  const count = onWheel + part('timerOffsetBehind') - part('popTimerNotes');
  return Number.isNaN(count) ? null : Math.max(0, count);
}

function stateOf(broker: WatchedBroker, isMaster: boolean): BrokerState {
  if (broker.error !== null) return 'no answer';
  if (isMaster && isStandingBy(broker.site)) return 'standby';
  // A newly elected broker counts as a replica until it has learned of its election.
  if (!isMaster || broker.replication.value?.isMaster === false) return 'replica';
  // Ignore `brokerActive` of RocketMQ brokers. There it describes the delivery services, not sends.
  const isActive =
    broker.implementation === 'java' || broker.info.last?.get('brokerActive') !== 'false';
  return isActive && broker.settings.last?.mayWrite !== false ? 'ready' : 'read only';
}

function behindBytes(broker: WatchedBroker, master: WatchedBroker | undefined): number | null {
  if (broker === master) return 0;
  const own = broker.logEnd;
  const wanted = master?.error === null ? master.logEnd : undefined;
  if (own === undefined || wanted === undefined) return null;
  const isComparable = Math.abs(own.atMs - wanted.atMs) <= SAME_TIME_MS;
  return isComparable ? Math.max(0, wanted.offset - own.offset) : null;
}

function lossesTolerated(
  replicas: readonly Replica[],
  settings: GroupSettings | undefined,
): number | null {
  if (settings === undefined) return null;
  const answering = replicas.filter(({ error }) => error === null);
  if (settings.mode === 'dledger') {
    // A majority has each acknowledged message, but the silent brokers may be part of that majority.
    const missing = Math.max(0, settings.dledgerPeers.size - answering.length);
    const inSync = answering.filter(({ isInSync }) => isInSync === true).length;
    return Math.max(0, Math.max(settings.copies - missing, Math.min(settings.copies, inSync)) - 1);
  }
  if (!settings.waitsForAll && settings.copies === 1) return 0;
  if (answering.some(({ isInSync }) => isInSync === null)) return null;
  const inSync = answering.filter(({ isInSync }) => isInSync).length;
  return Math.max(0, (settings.waitsForAll ? inSync : Math.min(inSync, settings.copies)) - 1);
}

function bucketFactsOf(info: WatchedBroker['figures']) {
  return {
    backupFailure: info?.get('backupFailure'),
    versionsProblem: info?.get('tierVersionsProblem') ?? info?.get('backupVersionsProblem'),
  };
}

function findKeyProblem(info: WatchedBroker['figures']): Replica['keyProblem'] {
  const kind = info?.get('encryptionProblem');
  return kind ? { kind, reason: info?.get('encryptionProblemReason') ?? '' } : undefined;
}

function isStandingBy(status: SiteStatus | undefined): boolean {
  return status?.own.isElected === true && !status.own.isServing;
}

function lostMessagesOf(brokers: readonly WatchedBroker[]): Pick<BrokerGroup, 'lostMessages'> {
  const counts = brokers.map(({ figures }) => Number(figures?.get('lostMessages') ?? 0));
  return counts.some((count) => count > 0) ? { lostMessages: Math.max(...counts) } : {};
}

function siteOf(
  master: WatchedBroker | undefined,
  brokers: readonly WatchedBroker[],
): { site: GroupSite } | undefined {
  const status = master?.site;
  if (status?.own.isElected !== true) return undefined;
  const { completeUntilMs = null, differences = [], obstacles } = judgeSite(status);
  const site = {
    name: status.own.siteName,
    state: siteStateOf(status),
    completeTimestamp: completeUntilMs,
    lagMs: findStandbyLagMs(status) ?? null,
    problems: [...obstacles, ...differences],
    otherGroups: status.peerGroups,
    lostMessages: Math.max(...brokers.map((broker) => broker.site?.lostMessages ?? 0)),
  };
  return { site };
}
