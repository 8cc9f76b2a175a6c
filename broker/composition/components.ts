/**
 * Creates the parts of a broker and connects them, but does not start them. Only the files that connect
 * parts may use `BrokerParts`. Every other part lists the dependencies that it needs, which
 * `tools/tidy/bags.ts` checks. If a part must call a higher layer, it is given a function: a *port*.
 */

import { type MetricsRegistry, meter, showInternalErrors } from '../../metrics/mod.ts';
import { bufferBytesMaxOf, refusalsOf } from '../../remoting/mod.ts';
import { type Runtime } from '../../runtime/mod.ts';
import { MessageStore } from '../../store/mod.ts';
import { MetricExport } from '../../telemetry/mod.ts';
import { TakenEscapes } from '../acting/escapes.ts';
import { Statistics } from '../admin/statistics.ts';
import { totals } from '../admin/totals.ts';
import { bucketOf, createBackups, type OpenBucket } from '../backup/backups.ts';
import type { Restored } from '../backup/restoring.ts';
import { HeldMemory } from '../clients/held-memory.ts';
import { type BrokerConfig, hasElections } from '../config.ts';
import { StoreCounts } from '../limits/counts.ts';
import { observeUse, useHandlers } from '../limits/shown-use.ts';
import { UseSharing } from '../limits/use-sharing.ts';
import type { LightService } from '../lite/light-service.ts';
import { LargeBodies } from '../metadata/large-bodies.ts';
import { type BrokerMeter, brokerMetrics } from '../metrics.ts';
import { wasWrittenElsewhere } from '../offsets/broker-name-check.ts';
import type { PullHandlerParts } from '../pulling/pull-request.ts';
import { readGroupSize } from '../replication/state/state-file.ts';
import { NamedMessages } from '../storing/named-messages.ts';
import { storeOptions } from '../storing/store-options.ts';
import { type OpenTierThreads, Tiering } from '../tier/tiering.ts';
import type { Transactions } from '../transactions/transactions.ts';
import { KeyRotation } from '../users/key-rotation.ts';
import { SecuredStore } from '../users/secured-store.ts';
import { UserSharing } from '../users/user-sharing.ts';
import {
  addressOf,
  type Base,
  type Core,
  type CorePorts,
  createCore,
  sourceOf,
  storeHostOf,
} from './core.ts';
import { createDelivery, keepLogFor, runWithRole } from './delivery.ts';
import { openLight } from './light-queues.ts';
import { createQueueChanges } from './queues.ts';
import { createPulling, createSending } from './sends-and-pulls.ts';

export type BrokerParts = Awaited<ReturnType<typeof openParts>>;

export interface PartsOptions extends Omit<CorePorts, 'listLiteSubscribers'> {
  readonly registry: MetricsRegistry;
  /** The options that were written. If absent, all count as written. */
  readonly given?: ReadonlySet<string> | undefined;
  /** Asks the server to run the end-of-turn work in this turn. */
  readonly schedule: () => void;
  /** If absent, the broker takes no backups. */
  readonly openBucket?: OpenBucket;
  readonly openTierThreads?: OpenTierThreads | undefined;
  readonly overridden?: ReadonlySet<string> | undefined;
  readonly version?: string | undefined;
  readonly restored?: Restored | undefined;
}

function createBase(
  given: Pick<Base, 'config' | 'runtime' | 'schedule' | 'store'>,
  registry: MetricsRegistry,
): Base {
  const { runtime } = given;
  const metrics: BrokerMeter = registry.add(meter(brokerMetrics));
  showInternalErrors(runtime, metrics);
  const noteRefusal = refusalsOf(runtime, metrics);
  const heldMemory = new HeldMemory(bufferBytesMaxOf(runtime.disk), noteRefusal);
  return { ...given, metrics, noteRefusal, heldMemory, escaped: new TakenEscapes() };
}

export async function openParts(runtime: Runtime, config: BrokerConfig, options: PartsOptions) {
  const { clock } = runtime;
  const { registry, schedule } = options;
  const store = await openStore(runtime, config);
  try {
    const base = createBase({ runtime, config, store, schedule }, registry);
    const { escaped, heldMemory, metrics, noteRefusal } = base;
    const metricExport = MetricExport.of(runtime, config, registry, sourceOf(config));
    // Retention may ask while the light queues are still being opened.
    let lite: LightService['lite'] | undefined;
    const listLiteSubscribers = (parent: string, name: string) =>
      lite?.groupsOf(parent, name) ?? [];
    const core = createCore(base, { ...options, listLiteSubscribers });
    const { tables, group, storing, logTables, journal, clients, delivered, otherBrokers } = core;
    heldMemory.tenants = tables.accounts;
    const { topics, timerCounts } = tables;
    const counted = { config, topics, sent: storing.sent, delivered, timerCounts };
    const delivery = createDelivery(base, core);
    const pulling = createPulling(base, core);
    keepLogFor(store, core, delivery);
    runWithRole(core, delivery);
    const keyUsers = createKeyUsers(
      base,
      core,
      { pulling, light: { prepareReplica: () => light.prepareReplica() } },
      options,
    );
    const light: LightService = await openLight(base, core, pulling, keyUsers.tiering);
    ({ lite } = light);
    return {
      runtime,
      config,
      store,
      registry,
      metrics,
      metricExport,
      noteRefusal,
      address: addressOf(config),
      mayHaveMoved: wasWrittenElsewhere(store, storeHostOf(config)),
      overridden: options.overridden,
      version: options.version,
      restored: options.restored,
      bootMs: clock.wallMs(),
      tables,
      group,
      storing,
      logTables,
      journal,
      clients,
      delivered,
      diskTrend: core.diskTrend,
      lostOffsets: core.lostOffsets,
      nameServers: core.nameServers,
      otherBrokers,
      tenantUse: createTenantUse(base, core, delivery.transactions),
      escaped,
      delivery,
      ...createQueueChanges(base, core, delivery),
      sending: createSending(base, core, delivery),
      pulling,
      light,
      statistics: new Statistics(clock, (key) => totals(counted, key)),
      ...keyUsers,
      securedStore: createSecuredStore(base, core, options),
      largeBodies: new LargeBodies(clock, noteRefusal),
    };
  } catch (error) {
    await store.decline();
    throw error;
  }
}

function openStore(runtime: Runtime, config: BrokerConfig): Promise<MessageStore> {
  const { disk } = runtime;
  // In a group with elections, a broker confirms no new messages until it has a role.
  const confirmBy = hasElections(config) ? () => 0 : undefined;
  const groupSize = readGroupSize(disk, config.storePathRootDir);
  return MessageStore.open(
    runtime,
    storeOptions(config, storeHostOf(config), disk.memoryBytes, { confirmBy, groupSize }),
  );
}

function createKeyUsers(
  base: Base,
  core: Core,
  { light, pulling }: { light: Pick<LightService, 'prepareReplica'>; pulling: PullHandlerParts },
  { openBucket, openTierThreads }: PartsOptions,
) {
  const { runtime, metrics, store, schedule } = base;
  const { group, journal } = core;
  const { users } = core.tables;
  const userSharing = createUserSharing(base, core);
  const backups =
    openBucket && createBackups(base, { group, journal, light, users, userSharing }, openBucket);
  const tiering = createTiering(base, core, pulling, { backups, openBucket, openTierThreads });
  const named = {
    runtime,
    metrics,
    store,
    schedule,
    users,
    role: group.role,
    replicas: group.replication.replicas,
    journal,
    backups,
    tiering,
    userSharing,
  };
  core.lostOffsets.tieredEnds = tiering.pastEnds;
  const namedMessages = new NamedMessages({ store, tiering });
  return { backups, tiering, namedMessages, userSharing, keyRotation: new KeyRotation(named) };
}

interface Buckets {
  readonly openTierThreads: OpenTierThreads | undefined;
  readonly openBucket: OpenBucket | undefined;
  readonly backups: { readonly oldestMs: number } | undefined;
}

function createTiering(
  { config, metrics, runtime, schedule, store }: Base,
  { group, journal, tables }: Core,
  { polling }: PullHandlerParts,
  { backups, openBucket, openTierThreads }: Buckets,
): Tiering {
  const open = config.tierEndpoint === '' ? undefined : openBucket;
  return new Tiering({
    runtime,
    config,
    store,
    metrics,
    journal,
    catalog: tables.tier,
    keys: tables.keys,
    topics: tables.topics,
    role: group.role,
    epoch: () => Math.max(0, group.replication.core.epoch),
    oldestBackupMs: () => backups?.oldestMs ?? Number.POSITIVE_INFINITY,
    threads: open && openTierThreads?.(runtime.clock, bucketOf(config, 'tier')),
    open: open && ((signal) => open(bucketOf(config, 'tier'), signal)),
    onLoaded: (queue) => {
      polling.onArrival(queue);
      schedule();
    },
  });
}

function createUserSharing({ runtime, config, store }: Base, core: Core): UserSharing {
  const { group, nameServers, otherBrokers } = core;
  const { metadata, users } = core.tables;
  return new UserSharing({
    runtime,
    config,
    nameServers,
    otherBrokers,
    metadata,
    users,
    role: group.role,
    hasEmptyLog: store.writtenEnd === 0,
  });
}

function createSecuredStore(
  { config, runtime: { clock }, schedule }: Base,
  { group: { replication, role }, tables: { metadata, users } }: Core,
  { given }: PartsOptions,
): SecuredStore {
  const secured = new SecuredStore({ clock, config, given, metadata, role, schedule, users });
  replication.follower.onSecuredMaster = () => secured.onSecuredMaster();
  return secured;
}

function createTenantUse(base: Base, core: Core, transactions: Transactions) {
  const { runtime, config, store, metrics } = base;
  const { accounts, connections, delays, tableLimits, topics, users } = core.tables;
  const { nameServers, otherBrokers } = core;
  const { role } = core.group;
  const sharing = new UseSharing({
    runtime,
    config,
    accounts,
    tableLimits,
    role,
    nameServers,
    otherBrokers,
  });
  const counts = new StoreCounts({
    runtime,
    accounts,
    store,
    topics,
    delays,
    config,
    shares: core.storing.shares,
    timers: core.timers,
    disk: core.tables.diskShares,
    halves: transactions.halves,
  });
  const shown = { accounts, connections, sharing, tableLimits, users };
  // Count again after a role change. As a slave, this broker may have received a retry topic before the
  // group that it belongs to.
  role.onChange(() => tableLimits.recount());
  return {
    handlers: useHandlers(shown),
    start(): void {
      observeUse(shown, metrics, role);
      if (!config.authenticationEnabled) return;
      counts.start();
      sharing.start();
    },
    stop(): void {
      counts.stop();
      sharing.stop();
    },
  };
}
