/**
 * The components of a broker: tables, store and the parts that use them, connected but not yet
 * started. Only this file and `main.ts` see all of them; each part receives only what it needs.
 */
import { type MetricsRegistry, meter } from '../metrics/mod.ts';
import { parseIp } from '../protocol/mod.ts';
import type { Address, Runtime } from '../runtime/mod.ts';
import { MessageStore } from '../store/mod.ts';
import { Statistics } from './admin/statistics.ts';
import { totals } from './admin/totals.ts';
import { Consumers } from './clients/consumers.ts';
import { MemberNotices } from './clients/member-notices.ts';
import { Producers } from './clients/producers.ts';
import { QueueLocks } from './clients/queue-locks.ts';
import { RequestModes } from './clients/request-modes.ts';
import { SubscriptionGroups } from './clients/subscription-groups.ts';
import type { BrokerConfig } from './config.ts';
import { parseDelayLevels } from './delays/delay-levels.ts';
import { DelayProgress } from './delays/delay-progress.ts';
import { DelayService } from './delays/delay-service.ts';
import { DelayTopic } from './delays/delay-topic.ts';
import { Membership, type MembershipParts } from './failover/membership.ts';
import { Repeats } from './idempotence/repeats.ts';
import { sizesOf } from './message-sizes.ts';
import { LargeBodies } from './metadata/large-bodies.ts';
import { Metadata } from './metadata/metadata.ts';
import { type BrokerMeter, brokerMetrics } from './metrics.ts';
import { ConsumerOffsets } from './offsets/consumer-offsets.ts';
import { OrderTable } from './pop/order-table.ts';
import { PopService } from './pop/pop-service.ts';
import { ColdReads } from './pulling/cold-reads.ts';
import { KnownTerms } from './pulling/known-terms.ts';
import { LongPolling } from './pulling/long-polling.ts';
import { PullCounts } from './pulling/pull-counts.ts';
import { Replication } from './replication/replication.ts';
import { timePulls, timeSends } from './request-times.ts';
import { BrokerRole } from './role.ts';
import { Admission } from './sending/admission.ts';
import { BornHosts } from './sending/born-hosts.ts';
import { UniqueKeys } from './sending/unique-keys.ts';
import { LateMessages } from './static-topics/late-messages.ts';
import { OtherBrokers } from './static-topics/other-brokers.ts';
import { QueueMappings } from './static-topics/queue-mappings.ts';
import { storeOptions } from './store-options.ts';
import { Intake } from './storing/intake.ts';
import { SendAnswer } from './storing/send-answer.ts';
import { SendCounts } from './storing/send-counts.ts';
import { findMessage } from './storing/store-message.ts';
import { TimerCounts } from './timers/timer-counts.ts';
import { TimerTopic } from './timers/timer-topic.ts';
import { Timers } from './timers/timers.ts';
import { predefinedTopics } from './topics/predefined.ts';
import { restoreTopics } from './topics/restored.ts';
import { Topics } from './topics/topics.ts';
import { Transactions } from './transactions/transactions.ts';

export type BrokerParts = Awaited<ReturnType<typeof openParts>>;

export interface PartsOptions {
  readonly registry: MetricsRegistry;
  /** Requests the end-of-turn work of this turn. */
  readonly schedule: () => void;
  /** A controller has given this broker its role. */
  readonly onAssigned: () => void;
  /** A controller has named another master. */
  readonly onMaster: () => void;
  /** Neither the controllers nor the other brokers of the group can be reached. */
  readonly onCutOff: () => void;
}

/** Opens the store and loads the saved tables. */
export async function openParts(runtime: Runtime, config: BrokerConfig, options: PartsOptions) {
  const storeHost = { address: parseIp(config.storeHostAddress), port: config.listenPort };
  const store = await MessageStore.open(
    runtime,
    storeOptions(config, storeHost, runtime.disk.memoryBytes),
  );
  try {
    const stored = storedParts(runtime, config, store, options);
    const { replication, timers } = stored;
    const parts = {
      ...stored,
      timerTopic: new TimerTopic({ ...stored, clock: runtime.clock, config }),
      ...clientParts(runtime, config, stored),
      others: new OtherBrokers(runtime, config),
      runtime,
      clock: runtime.clock,
      random: runtime.random,
      config,
      store,
      registry: options.registry,
      address: { host: config.brokerIP1, port: config.listenPort } satisfies Address,
      bootMs: runtime.clock.wallMs(),
      repeats: new Repeats({ clock: runtime.clock, config, store }),
    };
    const delayService = new DelayService({ ...parts, log: runtime.log, progress: parts.delays });
    const transactions = new Transactions({ ...parts, log: runtime.log, host: storeHost });
    const lateMessages = new LateMessages({
      ...parts,
      log: runtime.log,
      findMessage: (logOffset) => findMessage(store, logOffset),
    });
    const pop = new PopService({ ...parts, ...options, log: runtime.log, host: storeHost });
    const users = {
      'unacknowledged popped messages': pop,
      'delayed messages': delayService,
      'timed messages': timers,
      'open transactions': transactions,
      replicas: replication.replicas,
    };
    for (const [name, user] of Object.entries(users)) {
      if (user !== undefined) store.keepFor({ name, neededFrom: () => user.neededFrom() });
    }
    const role = makeRole(config, store);
    const services = [replication.replicas, delayService, timers, transactions, lateMessages, pop];
    for (const service of services) if (service !== undefined) role.whileMaster(service);
    role.whileSlave(replication.following);
    return {
      ...parts,
      role,
      membership: config.enableControllerMode
        ? membershipOf({ ...parts, role }, options)
        : undefined,
      statistics: new Statistics(runtime.clock, (key) => totals(parts, key)),
      delayService,
      lateMessages,
      transactions,
      pop,
    };
  } catch (error) {
    await store.decline();
    throw error;
  }
}

/** The tables, and what stores messages or copies them. Timers and replication need each other. */
function storedParts(
  runtime: Runtime,
  config: BrokerConfig,
  store: MessageStore,
  options: PartsOptions,
) {
  const tables = openTables(runtime, config, store, options.schedule);
  let timers: Timers | undefined;
  const own = { runtime, config, store };
  const replication = new Replication({ ...tables, ...options, ...own, timers: () => timers });
  const sending = sendingParts(runtime, config, store, { ...options, replication });
  timers = config.timerWheelEnable ? new Timers({ ...tables, ...sending, ...own }) : undefined;
  return { ...tables, ...sending, replication, timers };
}

function makeRole(config: BrokerConfig, store: MessageStore): BrokerRole {
  const role = new BrokerRole(firstId(config));
  role.onChange(() => store.fence(!role.isMaster));
  store.fence(!role.isMaster);
  if (config.enableControllerMode) {
    showRole(config, role);
    role.onChange(() => showRole(config, role));
  }
  return role;
}

/** Whoever reads the settings sees the role that controllers have decided, as in RocketMQ. */
function showRole(config: BrokerConfig, { brokerId, isMaster }: BrokerRole): void {
  const shown: Partial<BrokerConfig> = { brokerId, brokerRole: isMaster ? 'SYNC_MASTER' : 'SLAVE' };
  Object.assign(config, shown);
}

/** With a controller, every broker begins as a slave. */
function firstId({ brokerId, brokerRole, enableControllerMode }: BrokerConfig): number {
  if (enableControllerMode) return 1;
  return brokerRole === 'SLAVE' ? brokerId : 0;
}

function membershipOf(
  parts: Omit<
    MembershipParts,
    'onAssigned' | 'onCutOff' | 'onElected' | 'onHandOver' | 'onInSync' | 'onMaster'
  > & {
    readonly admission: Admission;
    readonly topics: Topics;
  },
  { onAssigned, onCutOff, onMaster }: PartsOptions,
): Membership {
  const { admission, config, runtime, store, topics } = parts;
  return new Membership({
    ...parts,
    onAssigned,
    onMaster,
    onCutOff,
    onElected: (epoch) => {
      // The last copy of the old master's table may be older than its messages.
      restoreTopics(topics, store, runtime.log);
      topics.beginEpoch(epoch);
    },
    onHandOver: (isUnderWay) => admission.handOver(isUnderWay),
    onInSync: (replicas) => admission.inSync(replicas, config.minInSyncReplicas),
  });
}

/** The tables that are stored in the metadata files. */
function openTables(
  runtime: Runtime,
  config: BrokerConfig,
  store: MessageStore,
  schedule: () => void,
) {
  const wallMs = (): number => runtime.clock.wallMs();
  const topics = new Topics(wallMs, store);
  const mappings = new QueueMappings(wallMs, topics);
  const groups = new SubscriptionGroups(wallMs, () => config.autoCreateSubscriptionGroup);
  const offsets = new ConsumerOffsets(wallMs);
  const delays = new DelayProgress(wallMs);
  const timerCounts = new TimerCounts(wallMs);
  const tables = {
    topics,
    mappings,
    groups,
    offsets,
    delays,
    timerCounts,
    modes: new RequestModes(),
    orders: new OrderTable(),
  };
  const metadata = new Metadata(
    { runtime, folder: `${config.storePathRootDir}/config`, schedule },
    tables,
  );
  metadata.load();
  // Existing topics keep the settings of the operator.
  const missing = predefinedTopics(config).filter(({ topicName }) => !topics.find(topicName));
  topics.putAll(missing);
  if (!metadata.hasAllTopics) restoreTopics(topics, store, runtime.log);
  const delayTopic = new DelayTopic(topics, parseDelayLevels(config.messageDelayLevel));
  return { ...tables, metadata, delayTopic };
}

function sendingParts(
  { clock, random }: Runtime,
  config: BrokerConfig,
  store: MessageStore,
  { registry, replication, schedule }: PartsOptions & { readonly replication: Replication },
) {
  const metrics: BrokerMeter = registry.add(meter(brokerMetrics));
  const address = parseIp(config.storeHostAddress);
  const answer = new SendAnswer({
    storeHost: hostBytes(address, config.listenPort),
    region: config.regionId,
    traceOn: config.traceOn,
  });
  const sent = new SendCounts((topic, arrival) => sizesOf(metrics, topic, arrival));
  const intake = new Intake({
    clock,
    log: store,
    answer,
    counts: sent,
    onAnswered: timeSends(metrics),
    waitsForSafety: config.flushDiskType === 'SYNC_FLUSH' || replication.isSync,
    patience: () => replication.patience,
    schedule,
  });
  return {
    metrics,
    answer,
    sent,
    pullTimes: timePulls(metrics),
    intake,
    admission: new Admission(clock, config.startAcceptSendRequestTimeStamp),
    bornHosts: new BornHosts(),
    uniqueKeys: new UniqueKeys({ clock, random }, address.subarray(-4)),
    extraProperties: extraProperties(config),
  };
}

/** The parts for clients, their waiting pulls and delivery counts. */
function clientParts(
  { clock }: Runtime,
  config: BrokerConfig,
  { groups }: { readonly groups: SubscriptionGroups },
) {
  const notices = new MemberNotices({ clock, config, groups });
  return {
    consumers: new Consumers((group) => notices.changed(group)),
    producers: new Producers(),
    locks: new QueueLocks(clock),
    polling: new LongPolling(clock, config.heldPullsMax),
    delivered: new PullCounts(),
    coldReads: new ColdReads(clock, config),
    knownTerms: new KnownTerms(),
    largeBodies: new LargeBodies(clock),
  };
}

/** Encodes an address: four or sixteen bytes for the host, four for the port. */
function hostBytes(address: Buffer, port: number): Buffer {
  const bytes = Buffer.alloc(address.length + 4);
  address.copy(bytes);
  bytes.writeInt32BE(port, address.length);
  return bytes;
}

/** The properties that the broker adds to every message. */
function extraProperties({ regionId, traceOn, brokerClusterName }: BrokerConfig): Buffer {
  const added = { MSG_REGION: regionId, TRACE_ON: String(traceOn), CLUSTER: brokerClusterName };
  const texts = Object.entries(added).map(([name, value]) => `${name}\u0001${value}\u0002`);
  return Buffer.from(texts.join(''));
}
