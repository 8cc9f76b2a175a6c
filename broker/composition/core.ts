/** Creates the parts that all others are built on: tables, replication, intake, journal and clients. */

import { type Host, METADATA_JOURNAL_TOPIC, parseIp } from '../../protocol/mod.ts';
import { bufferBytesMaxOf, type NoteRefusal } from '../../remoting/mod.ts';
import { type Address, type FairShares, formatAddress, type Runtime } from '../../runtime/mod.ts';
import type { MessageStore } from '../../store/mod.ts';
import { type Source, SpanExport } from '../../telemetry/mod.ts';
import type { TakenEscapes } from '../acting/escapes.ts';
import { Canaries } from '../canary/canaries.ts';
import type { ClientParts } from '../clients/client-handlers.ts';
import { Consumers } from '../clients/consumers.ts';
import { DeliveryCounts } from '../clients/delivery-counts.ts';
import type { HeldMemory } from '../clients/held-memory.ts';
import { MemberMemory } from '../clients/member-memory.ts';
import { Producers } from '../clients/producers.ts';
import { RebalanceNotices } from '../clients/rebalance-notices.ts';
import { NameServerList } from '../cluster/name-server-list.ts';
import { OtherBrokers } from '../cluster/other-brokers.ts';
import type { BrokerConfig } from '../config.ts';
import { repairCompacted } from '../failover/compacted-repair.ts';
import { recordSource } from '../failover/record-source.ts';
import { MetadataJournal } from '../journal/journal.ts';
import { LogTables } from '../journal/log-tables.ts';
import { type TableParts, tablesOf } from '../journal/tables.ts';
import { chargeOwners, createShares } from '../limits/shares.ts';
import type { BrokerMeter } from '../metrics.ts';
import { sizesOf } from '../monitoring/message-sizes.ts';
import { timeSends } from '../monitoring/request-times.ts';
import { LostOffsets } from '../offsets/lost-offsets.ts';
import type { MembershipPorts, Replication } from '../replication/replication.ts';
import type { DiskTrend } from '../retention/disk-trend.ts';
import { Removals } from '../retention/removals.ts';
import { Review } from '../retention/review.ts';
import { Admission } from '../storing/admission.ts';
import { Intake } from '../storing/intake.ts';
import { SendAnswer } from '../storing/send-answer.ts';
import { SendCounts } from '../storing/send-counts.ts';
import { SendPath } from '../storing/send-path.ts';
import { Timers } from '../timers/timers.ts';
import { predefinedTopics } from '../topics/predefined.ts';
import { MessageSpans } from '../tracing/message-spans.ts';
import { logAccessOf } from '../users/log-access.ts';
import { Owners } from '../users/owners.ts';
import { GroupsElsewhere } from '../waiting/groups-elsewhere.ts';
import { openGroup, type ReplicaGroup } from './replication-mode.ts';
import { openTables } from './tables.ts';
import { createWaiting } from './waiting.ts';

export interface CorePorts {
  readonly membershipPorts: MembershipPorts;
  /** Tells all parts that the master has deleted the topic (`deletions.ts`). */
  readonly dropTopic: (name: string) => void;
  /** The groups that have subscribed to a lite topic. */
  readonly listLiteSubscribers: (parent: string, liteTopic: string) => string[];
}

export interface Base {
  readonly runtime: Runtime;
  readonly config: BrokerConfig;
  readonly store: MessageStore;
  readonly metrics: BrokerMeter;
  readonly noteRefusal: NoteRefusal;
  readonly heldMemory: HeldMemory;
  readonly escaped: TakenEscapes;
  readonly schedule: () => void;
}

type Tables = ReturnType<typeof openTables>;

export interface Storing {
  readonly admission: Admission;
  readonly answer: SendAnswer;
  readonly sent: SendCounts;
  readonly intake: Intake;
  readonly sendPath: SendPath;
  readonly shares: FairShares;
}

export interface Core {
  readonly tables: Tables;
  readonly group: ReplicaGroup;
  readonly storing: Storing;
  readonly timers: Timers | undefined;
  readonly logTables: LogTables;
  readonly journal: MetadataJournal;
  readonly clients: ClientParts & {
    readonly canaries: Canaries;
    readonly rebalances: RebalanceNotices;
  };
  readonly diskTrend: DiskTrend;
  readonly lostOffsets: LostOffsets;
  readonly delivered: DeliveryCounts;
  readonly nameServers: NameServerList;
  readonly otherBrokers: OtherBrokers;
  readonly readers: ReturnType<typeof createWaiting>;
}

export function createCore(base: Base, ports: CorePorts): Core {
  const { runtime, config, store, metrics, escaped, schedule } = base;
  const { clock, internalErrors, log } = runtime;
  const tables = openTables(base);
  const { topics, timerCounts } = tables;
  const admission = new Admission(clock, config.startAcceptSendRequestTimeStamp);
  const group = openGroup({
    runtime,
    config,
    store,
    schedule,
    journal: () => journal,
    logAccess: () => logAccessOf(config, tables.users),
    address: addressOf(config),
    admission,
    topics,
    ports: ports.membershipPorts,
  });
  const { replication } = group;
  const storing = createStoring(base, admission, replication, tables);
  const { intake, sendPath } = storing;
  const timers = config.timerWheelEnable
    ? new Timers({ runtime, config, store, topics, intake, timerCounts, metrics, escaped })
    : undefined;
  const clients = createClients(base, tables, group);
  const logTables = new LogTables({ clock, log, internalErrors, store, replication, schedule });
  sendPath.on('beforeWrite', () => logTables.write());
  sendPath.on('atEnd', (safeEnd) => logTables.release(safeEnd));
  const ownTopics = predefinedTopics(config).map(({ topicName }) => topicName);
  const { nameServers, otherBrokers, readers } = createCluster(base, { tables, group, clients });
  const review = createReview(base, { tables, group, clients, readers }, ownTopics, ports);
  const hasJournal = (): boolean => journal.isOn;
  const removals = new Removals({ clock, store, group, hasJournal, review, losses: tables.losses });
  const journal: MetadataJournal = new MetadataJournal({
    clock,
    log,
    internalErrors,
    config,
    store,
    intake,
    metadata: tables.metadata,
    logTables,
    schedule,
    topics,
    tables: journalTables(tables, { removals, timers, ownTopics, dropTopic: ports.dropTopic }),
  });
  repairFromOthers(base, otherBrokers, group);
  return {
    tables,
    group,
    storing,
    timers,
    logTables,
    journal,
    clients,
    diskTrend: review.trend,
    lostOffsets: createLostOffsets(base, tables, clients, replication),
    delivered: new DeliveryCounts(intake.spans),
    nameServers,
    otherBrokers,
    readers,
  };
}

function createCluster(
  { config, runtime, store }: Base,
  { clients, group, tables }: Pick<Core, 'clients' | 'group' | 'tables'>,
): Pick<Core, 'nameServers' | 'otherBrokers' | 'readers'> {
  const nameServers = new NameServerList(runtime, config);
  const otherBrokers = new OtherBrokers(runtime, nameServers);
  const elsewhere = new GroupsElsewhere({ config, nameServers, otherBrokers });
  const sources = { tables, consumers: clients.consumers, role: group.role, elsewhere };
  return { nameServers, otherBrokers, readers: createWaiting(runtime, store, sources) };
}

function createReview(
  { config, runtime, store }: Base,
  { clients, group, readers, tables }: Pick<Core, 'clients' | 'group' | 'readers' | 'tables'>,
  ownTopics: readonly string[],
  { listLiteSubscribers }: CorePorts,
): Review {
  const { groups, losses, topics } = tables;
  return new Review({
    runtime,
    config,
    store,
    topics,
    groups,
    waiting: readers.waiting,
    losses,
    ownTopics,
    listLiteSubscribers,
    consumers: clients.consumers,
    role: group.role,
  });
}

function createLostOffsets(
  { config, runtime: { clock, disk, log }, store }: Base,
  { offsets, topics }: Tables,
  { consumers }: ClientParts,
  replication: Replication,
): LostOffsets {
  return new LostOffsets({
    clock,
    log,
    config,
    memoryBytes: disk.memoryBytes,
    store,
    topics,
    consumers,
    offsets,
    replication,
  });
}

/** Lets the store repair its log from other brokers. With fixed roles, the name servers list them. */
function repairFromOthers(
  { config, store }: Base,
  others: OtherBrokers,
  { replication, role, site }: Core['group'],
): void {
  const { brokerClusterName: clusterName, brokerId, brokerName } = config;
  // `undefined` means that the other brokers are unknown. A master without a journal has never had a
  // slave, so for such a master the list is known to be empty.
  const findRegistered = async () =>
    (await others.findMembers({ brokerName, clusterName }, brokerId)) ??
    (brokerId === 0 && !store.topicNames.has(METADATA_JOURNAL_TOPIC) ? [] : undefined);
  if (!replication.hasElections) replication.findOthers = findRegistered;
  const findPrimarySite = (): string | undefined => {
    const address = role.isStandby ? site?.other.contact?.address : undefined;
    return address && formatAddress(address);
  };
  store.rawLog.repairFrom(recordSource(replication, findPrimarySite));
  repairCompacted(replication);
}

function createStoring(
  { runtime, config, store, metrics, schedule }: Base,
  admission: Admission,
  replication: Replication,
  { delays, metadata, topics, users }: Tables,
): Storing {
  const shares = createShares(runtime.clock, config, store, () => replication.safeEnd);
  const answer = new SendAnswer({
    storeHost: hostBytes(storeHostOf(config)),
    region: config.regionId,
    traceOn: config.traceOn,
  });
  const sent = new SendCounts((topic, arrival) => sizesOf(metrics, topic, arrival));
  const intake = new Intake({
    clock: runtime.clock,
    log: store,
    answer,
    counts: sent,
    spans: createSpans({ runtime, config, metrics }),
    onAnswered: timeSends(metrics),
    isShared: () => shares.isShared,
    onCopy: chargeOwners(shares, users.tenants, topics),
    isAccepting: runtime.network.isAccepting,
    // Ignore `inSyncReplicas` and `allAckInSyncStateSet` here, because they can change at run time.
    waitsForSafety:
      config.flushDiskType === 'SYNC_FLUSH' ||
      config.brokerRole === 'SYNC_MASTER' ||
      replication.hasElections,
    sendTimeout: () => replication.sendTimeout,
    schedule,
  });
  const takeSafeEnd = (): number => replication.takeSafeEnd();
  const sendPath = new SendPath({ store, intake, takeSafeEnd, schedule });
  sendPath.on('afterWrite', () => metadata.settle());
  // Send to the replicas first, so that they work while this broker answers its clients. Their
  // acknowledgements can then arrive by the next turn.
  sendPath.on('afterRelease', () => {
    if (intake.waiting > 0) replication.replicas.send();
  });
  sendPath.on('afterRelease', () => delays.settle(store));
  return { admission, answer, sent, intake, sendPath, shares };
}

function createSpans({ runtime, config, metrics }: Pick<Base, 'runtime' | 'config' | 'metrics'>) {
  if (config.tracingTarget === '') return undefined;
  const spans = new SpanExport(runtime, config, sourceOf(config), metrics.gantry_spans_total);
  return new MessageSpans(runtime.clock, spans);
}

export function sourceOf(config: BrokerConfig): Source {
  const instance = `${config.brokerName}@${formatAddress(addressOf(config))}`;
  return { role: 'broker', cluster: config.brokerClusterName, instance };
}

/** The broker allows one queue lock for every 2 KiB of its memory. A lock itself needs far less. */
const MEMORY_PER_LOCK = 2048;

function createClients(
  { runtime, config, noteRefusal }: Base,
  tables: Tables,
  { role }: ReplicaGroup,
): Core['clients'] {
  const { clock, disk } = runtime;
  const { topics, groups, locks, users } = tables;
  const rebalances = new RebalanceNotices({ clock, config, groups });
  const consumers = new Consumers((group) => rebalances.changed(group));
  const notify = rebalances.changed.bind(rebalances);
  const canaries = new Canaries({ clock, groups, consumers, notify });
  role.onChange(() => canaries.restartTimeouts());
  const producers = new Producers(new Owners(config, users));
  const bytesMax = bufferBytesMaxOf(disk);
  const memory = new MemberMemory({ bytesMax, consumers, producers, noteRefusal });
  const locksMax = Math.floor(disk.memoryBytes / MEMORY_PER_LOCK);
  return {
    clock,
    config,
    topics,
    groups,
    consumers,
    producers,
    memory,
    locks,
    locksMax,
    canaries,
    rebalances,
    tenantLimits: tables.tableLimits,
    noteRefusal,
  };
}

export function addressOf({ brokerIP1, listenPort }: BrokerConfig): Address {
  return { host: brokerIP1, port: listenPort };
}

/** The address that this broker writes into records and message ids. */
export function storeHostOf({ storeHostAddress, listenPort }: BrokerConfig): Host {
  return { address: parseIp(storeHostAddress), port: listenPort };
}

function hostBytes({ address, port }: Host): Buffer {
  const bytes = Buffer.alloc(address.length + 4);
  address.copy(bytes);
  bytes.writeInt32BE(port, address.length);
  return bytes;
}

function journalTables(
  tables: Core['tables'],
  { dropTopic, ownTopics, removals, timers }: Omit<TableParts, keyof Core['tables']>,
): MetadataJournal['tables'] {
  const { delays, groupLocks, groups, losses, mappings, modes, offsets, tier, topics, users } =
    tables;
  return tablesOf({
    delays,
    dropTopic,
    groupLocks,
    groups,
    losses,
    mappings,
    modes,
    offsets,
    ownTopics,
    removals,
    tier,
    timers,
    topics,
    users,
  });
}
