/**
 * A broker receives, stores and delivers messages. This file and `composition/` are the composition
 * root. In that folder, `components.ts` creates the parts, `requests.ts` assigns requests to them, and
 * `services.ts` says in which order they start and stop.
 */

import { ownCredentialsOf, proxySendersOf } from '../access/mod.ts';
import { openBucket as openS3 } from '../bucket/mod.ts';
import { MetricsRegistry, parseLabels } from '../metrics/mod.ts';
import { brokerRequests, loadNativeCrc32, METADATA_JOURNAL_TOPIC } from '../protocol/mod.ts';
import {
  BUFFER_BYTES_MIN,
  bufferBytesMaxOf,
  connectionsMaxOf,
  dispatcher,
  overloadOf,
  plainOf,
  RemotingServer,
  secured,
  serverTlsOf,
  WaitingBodies,
} from '../remoting/mod.ts';
import { type Address, formatAddress, parseAddress, type Runtime } from '../runtime/mod.ts';
import type { MessageStore } from '../store/mod.ts';
import type { OpenBucket } from './backup/backups.ts';
import { restoreAtStart } from './backup/restoring.ts';
import { addActingMaster, preferElections } from './composition/acting-master.ts';
import { type BrokerParts, openParts } from './composition/components.ts';
import { dropTopic } from './composition/deletions.ts';
import { fastHandlersOf } from './composition/fast-requests.ts';
import {
  type BrokerHandlers,
  handlersOf,
  releasePolls,
  takeOverSettings,
} from './composition/requests.ts';
import { servicesOf } from './composition/services.ts';
import type { BrokerConfig } from './config.ts';
import { ElectionNotices } from './failover/election-notices.ts';
import { GroupPort, holdGroupAddress } from './failover/group-port.ts';
import { type RedirectParts, withRedirects } from './failover/redirects.ts';
import { startServices } from './lifecycle/lifecycle.ts';
import type { BrokerRole } from './lifecycle/role.ts';
import { withAccounts } from './limits/shares.ts';
import { timeOthers } from './monitoring/request-times.ts';
import { Registration } from './registration/registration.ts';
import type { OpenPort } from './replication/elections.ts';
import type { Replication } from './replication/replication.ts';
import { HistoryCheck } from './site/history-check.ts';
import type { Site } from './site/site.ts';
import { Surroundings } from './site/surroundings.ts';
import { fitLogFiles } from './storing/log-file-size.ts';
import { withStoredNames } from './storing/stored-names.ts';
import type { OpenTierThreads } from './tier/tiering.ts';
import { AuditedReads } from './users/audited-reads.ts';
import { brokerAccess } from './users/broker-access.ts';

export interface BrokerOptions {
  /** The broker's properties file. Settings that are changed by request are written to it. */
  readonly configFile?: string | undefined;
  /** The keys of arguments and variables that override the file. */
  readonly overridden?: ReadonlySet<string> | undefined;
  /** Names of the options that were set explicitly. If absent, all options count as set. */
  readonly given?: ReadonlySet<string>;
  readonly labels?: Readonly<Record<string, string>>;
  /** Opens the bucket for backups and restores. The default uses S3. */
  readonly openBucket?: OpenBucket;
  /** If absent, all work for tiered storage is done on the broker's own thread. */
  readonly openTierThreads?: OpenTierThreads;
  /** The version of Gantry, for tools. */
  readonly version?: string;
}

export interface Broker extends AsyncDisposable {
  readonly address: Address;
  readonly registry: MetricsRegistry;
  readonly requests: readonly string[];
  readonly role: BrokerRole;
  /** The broker's message store, for tools in the same process. */
  readonly store: MessageStore;
  readonly replication: Replication;
  readonly site: Site | undefined;
  /** Whether the broker is running and clients can find it. */
  ready(): boolean;
  /** Applies new values of live options. The broker's file stays as it is. */
  follow(changes: Partial<BrokerConfig>): void;
  close(): Promise<void>;
}

/** The fast port is `listenPort` minus this. That port serves no pulls, so sends are not delayed. */
export const FAST_PORT_BELOW = 2;
const DEPOSED = 'service not available now: this broker is no longer the master';

/**
 * Resolves when the broker listens; rejects with a `StoreError`, a `NetworkError` or a `DiskError`.
 * The broker then registers with name servers; `ready` returns true when that is done.
 */
export async function startBroker(
  machine: Runtime,
  asked: BrokerConfig,
  options: BrokerOptions = {},
): Promise<Broker> {
  const { configFile, given, labels, openBucket = s3Of(machine), ...ports } = options;
  const restored = await restoreAtStart(machine, asked, openBucket);
  const { config, runtime } = await completeSettings(machine, asked, given);
  const registry = createRegistry(config, labels);
  const checksums = loadNativeCrc32();
  let schedule = (): void => undefined;
  const parts: BrokerParts = await openParts(runtime, config, {
    ...ports,
    given,
    registry,
    openBucket,
    restored,
    dropTopic: (name) => dropTopic(parts, name),
    schedule: () => schedule(),
    membershipPorts: {
      onMaster: (isFirst) => {
        groupPort?.onElected();
        if (isFirst) registration.start();
      },
      onCutOff: () => groupPort?.onCutOff(),
      isListed: () => registration.isListed,
    },
  });
  const { role, replication, site } = parts.group;
  refuseWhenDeposed(parts);
  const registration: Registration = createRegistration(parts);
  const served = addActingMaster(parts, registration, handlersOf(parts, registration, configFile));
  const reads = auditOf(parts);
  let server: RemotingServer;
  let groupPort: GroupPort | undefined;
  try {
    await loadTables(parts);
    parts.securedStore.requireChosenAccess();
    const guard = guardOf(parts, reads);
    await replication.elections.listen?.(furtherPorts(parts, guard));
    server = await listen(parts, served, guard);
    groupPort = await serveGroup(parts, server);
  } catch (error) {
    await abandon(parts);
    throw error;
  }
  schedule = () => server.schedule();
  // Run a turn now, to answer the sends that arrived and were synced while the broker started.
  schedule();
  const stopServices = startServices(servicesOf(parts, { server, groupPort, registration }));
  const { address } = server;
  logStart(parts, formatAddress(address), checksums);
  let closing: Promise<void> | undefined;
  const stop = (): Promise<void> =>
    (closing ??= stopServices()
      .finally(() => reads.flush())
      .then(() => runtime.log.info('Broker stopped')));
  return {
    address,
    registry,
    requests: Object.keys(served),
    role,
    store: parts.store,
    replication,
    site,
    ready: () => closing === undefined && isReady(parts, registration),
    follow: (changes) => takeOverSettings(parts, registration, changes),
    close: stop,
    [Symbol.asyncDispose]: stop,
  };
}

/** Adds the settings that follow from the store and its group, and secures the runtime with them. */
async function completeSettings(
  machine: Runtime,
  asked: BrokerConfig,
  given: BrokerOptions['given'],
) {
  const config = given === undefined ? asked : withStoredNames(machine, asked, given);
  preferElections(machine.log, config);
  const runtime = secured(machine, config, ownCredentialsOf(machine, config, 'broker'));
  if (given?.has('mappedFileSizeCommitLog') === false) await fitLogFiles(runtime, config);
  return { config, runtime };
}

function logStart({ config, runtime }: BrokerParts, address: string, checksums: string): void {
  const { brokerName: broker, storePathRootDir: store } = config;
  runtime.log.info('Broker started', { address, broker, store, checksums });
}

function s3Of(machine: Runtime): OpenBucket {
  return openS3.bind(undefined, machine);
}

function isReady({ group, keyRotation }: BrokerParts, registration: Registration): boolean {
  return group.replication.hasRole && registration.isKnown && keyRotation.isReady;
}

async function loadTables(parts: BrokerParts): Promise<void> {
  const { delivery, group, journal, store, tables, userSharing } = parts;
  // A configured master waits here until the journal is repaired. With elections, see `prepareToLead`.
  const { journalOffset, lacksJournalled } = tables.metadata;
  const first = lacksJournalled ? 0 : journalOffset;
  if (group.role.isMaster && first !== undefined) {
    await store.whenIntact(METADATA_JOURNAL_TOPIC, first);
  }
  if (!journal.load()) group.replication.onTablesLost();
  if (group.role.isMaster) {
    journal.skipDamage();
    await delivery.transactions.load();
  }
  await userSharing.catchUp('start');
}

async function abandon(parts: BrokerParts): Promise<void> {
  const { group, journal, otherBrokers, store, tables, userSharing } = parts;
  userSharing.stop();
  await otherBrokers.close();
  await group.replication.stop();
  // If the save failed, force a recovery: older versions replay the journal only after a crash.
  if (journal.isOn && !tables.metadata.stop()) store.requireRecovery();
  await store.close();
}

function createRegistry(config: BrokerConfig, labels: BrokerOptions['labels']): MetricsRegistry {
  return new MetricsRegistry({
    cluster: config.brokerClusterName,
    node_type: 'broker',
    node_id: config.brokerName,
    ...labels,
    ...parseLabels(config.metricsLabel),
  });
}

function createRegistration(parts: BrokerParts): Registration {
  const { runtime, config, address, nameServers, tables, group, escaped } = parts;
  const { role, configured, site } = group;
  const registration = new Registration({
    runtime,
    config,
    address,
    nameServers,
    role,
    topics: tables.topics,
    hasTenant: (topic) => tables.users.tenants.findOwner(topic) !== undefined,
    siteFields: () => site?.surroundings?.fields,
    isHeld: () => escaped.isAwaited,
    // Used only with configured roles. With elections, a name server may still list a former master.
    onMaster: (master) => configured?.elections.onRegistered(master),
  });
  role.onChange(() => registration.refresh());
  if (site === undefined) return registration;
  const [catalog, { probeBucket, readHistory }] = [tables.tier, parts.tiering];
  site.lost.start({ catalog, readHistory });
  parts.tiering.lostKeyIds = () => site.lost.keyIds;
  const { keys } = tables;
  site.surroundings = new Surroundings({
    config,
    nameServers,
    role,
    otherBrokers: parts.otherBrokers,
    replication: group.replication,
    version: parts.version,
    site,
    history: new HistoryCheck({ catalog, probeBucket, readHistory, runtime, config, keys }),
    users: tables.users,
    knownGroups: () => (config.authenticationEnabled ? parts.userSharing.groups.names() : []),
    // If the other site is the primary, `refresh` registers all topics, so that their routes lead
    // there. Otherwise `askForMaster` registers only the changed fields, because registering many
    // topics would delay a switchover.
    onFields: ({ primaryAddr }) =>
      primaryAddr === undefined ? registration.askForMaster() : registration.refresh(),
  });
  return registration;
}

function auditOf({ namedMessages, runtime, store, tables }: BrokerParts): AuditedReads {
  return new AuditedReads(runtime, { namedMessages, store }, tables);
}

function guardOf(
  { runtime, config, metrics, namedMessages, store, tables }: BrokerParts,
  reads: AuditedReads,
) {
  const { clock, log } = runtime;
  const { connections, retryOwners, users } = tables;
  const machine = { clock, log, plain: plainOf(runtime) };
  const named = { config, metrics, connections, namedMessages, retryOwners, store, users };
  const guard = reads.after(brokerAccess({ ...machine, ...named }), config);
  namedMessages.access = guard.access;
  return guard;
}

function furtherPorts(
  { config, runtime }: BrokerParts,
  { access }: ReturnType<typeof guardOf>,
): OpenPort {
  return (port, served) => {
    const options = {
      address: { host: config.bindAddress, port },
      bufferBytesMax: BUFFER_BYTES_MIN,
      idleMs: config.serverChannelMaxIdleTimeSeconds * 1000,
      tls: serverTlsOf(runtime, config),
      isProxySender: proxySendersOf(config),
    };
    return RemotingServer.listen(runtime, options, { ...served, ...(access && { access }) });
  };
}

async function listen(
  parts: BrokerParts,
  handlers: BrokerHandlers,
  guard: ReturnType<typeof guardOf>,
): Promise<RemotingServer> {
  const { runtime, config, metrics, noteRefusal, clients } = parts;
  const { intake, sendPath } = parts.storing;
  const { bindAddress: host, listenPort: port } = config;
  const served = withRedirects(
    redirectsOf(parts, () => !server.isHalfFull),
    handlers,
  );
  const server: RemotingServer = await RemotingServer.listen(
    runtime,
    {
      address: { host, port },
      idleMs: config.serverChannelMaxIdleTimeSeconds * 1000,
      acceptsFirst: true,
      gatheringMs: () => config.requestGatheringMicros / 1000,
      tls: serverTlsOf(runtime, config),
      isProxySender: proxySendersOf(config),
    },
    {
      ...withAccounts(guard, parts.storing.shares, parts.tables.users),
      dispatcher: dispatcher(runtime, brokerRequests, served, {
        onDone: timeOthers(metrics),
        waitingBodies: new WaitingBodies(bufferBytesMaxOf(runtime.disk), noteRefusal),
      }),
      fast: fastHandlersOf(parts),
      overload: overloadOf(runtime.clock, noteRefusal),
      hasBacklog: () => intake.hasBacklog,
      beforeAnswers: () => sendPath.makeSafe(),
      afterAnswers: (turn) => sendPath.confirm(turn),
      onClosed: (connection) => {
        clients.memory.forget(connection);
        releasePolls(parts, connection);
      },
    },
  );
  try {
    await server.alsoListen({
      address: { host, port: port - FAST_PORT_BELOW },
      codes: fastCodes(),
    });
  } catch (error) {
    await server.close();
    throw error;
  }
  return server;
}

function redirectsOf(parts: BrokerParts, hasRoom: () => boolean): RedirectParts {
  const { clients, config, group, runtime, tables } = parts;
  return {
    clock: runtime.clock,
    config,
    role: group.role,
    replication: group.replication,
    users: tables.users,
    consumers: clients.consumers,
    producers: clients.producers,
    hasRoom,
    releasePolls: (connection) => releasePolls(parts, connection),
  };
}

/** Gives clients one address that always leads to the current master of the group. */
async function serveGroup(
  { clients, config, group: { replication, role }, noteRefusal, runtime }: BrokerParts,
  server: RemotingServer,
): Promise<GroupPort | undefined> {
  // The group port uses no TLS itself. It relays raw bytes, including the clients' TLS handshakes.
  const { clock, disk, network } = plainOf(runtime);
  const { bindAddress: host, groupListenPort: port } = config;
  const groupAddress = parseAddress(config.groupAddress);
  if (!replication.hasElections) return undefined;
  if (port === 0) {
    if (groupAddress !== undefined) {
      role.whileMaster(holdGroupAddress(runtime, server, groupAddress));
    }
    return undefined;
  }
  const { consumers, rebalances } = clients;
  const groupPort = new GroupPort({
    clock,
    network,
    address: { host, port },
    server,
    replication,
    notices: new ElectionNotices({ clock, config, role, consumers, rebalances }),
    // Relays may use half of the open files. Each needs two sockets, hence a quarter. The other half is
    // left for the broker's own clients.
    relaysMax: connectionsMaxOf(disk, 1 / 4),
    noteRefusal,
  });
  try {
    await groupPort.listen();
  } catch (error) {
    await server.close();
    throw error;
  }
  return groupPort;
}

function refuseWhenDeposed({ group: { role }, pulling, storing }: BrokerParts): void {
  role.onChange(() => {
    if (role.isMaster) return;
    storing.intake.refuse(0, DEPOSED);
    pulling.polling.wakeAll();
  });
}

function fastCodes(): ReadonlySet<number> {
  const rows = Object.values(brokerRequests);
  return new Set(
    rows
      .filter(({ servedBy }) => (servedBy as readonly string[]).includes('fast'))
      .map(({ code }) => code),
  );
}
