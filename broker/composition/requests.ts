/** The table of request handlers: all handlers of a broker and the parts that they need. */

import { hasRole } from '../../access/mod.ts';
import { type brokerRequests, type Command, isSystemTopic } from '../../protocol/mod.ts';
import type { Handlers } from '../../remoting/mod.ts';
import { changeState, formatAddress } from '../../runtime/mod.ts';
import { groupHandlers } from '../admin/group-handlers.ts';
import { listDeletionHandlers } from '../admin/list-deletions.ts';
import { operationHandlers } from '../admin/operation-handlers.ts';
import { popStateHandlers } from '../admin/pop-state-handlers.ts';
import { relayHandlers } from '../admin/relay-handlers.ts';
import { resetHandlers } from '../admin/reset-handlers.ts';
import { rocksDbHandlers } from '../admin/rocksdb-handlers.ts';
import type { RuntimeFacts } from '../admin/runtime-info.ts';
import { brokerState } from '../admin/state.ts';
import { staticTopicHandlers } from '../admin/static-topic-handlers.ts';
import { statsHandlers } from '../admin/stats-handlers.ts';
import { summaryHandlers } from '../admin/summary-handlers.ts';
import { topicHandlers } from '../admin/topic-handlers.ts';
import { backupInfo } from '../backup/reporting.ts';
import { canaryStateHandler } from '../canary/state-handler.ts';
import { clientHandlers } from '../clients/client-handlers.ts';
import type { ClientConnection } from '../clients/held-requests.ts';
import { withSafeAnswers } from '../journal/changing-requests.ts';
import { withJournalRoom } from '../limits/journaled-requests.ts';
import { LiteLags } from '../lite/lite-lag.ts';
import { withBrokerNameCheck } from '../offsets/broker-name-check.ts';
import { offsetHandlers } from '../offsets/offset-handlers.ts';
import { ackHandlers } from '../pop/ack-handlers.ts';
import { assignmentHandlers } from '../pop/assignment-handlers.ts';
import { popHandlers } from '../pop/pop-handlers.ts';
import { coldReadHandlers } from '../pulling/cold-read-handlers.ts';
import { lookupHandlers } from '../pulling/lookup-handlers.ts';
import { withMissingHeartbeats } from '../pulling/missing-heartbeats.ts';
import { pullHandlers } from '../pulling/pull.ts';
import { searchHandlers } from '../pulling/search-handlers.ts';
import { memberHandlers } from '../registration/member-handlers.ts';
import type { Registration } from '../registration/registration.ts';
import { copyHandlers, roleHandlers } from '../replication/replication-handlers.ts';
import { sendBackHandlers } from '../retries/send-back.ts';
import { recallHandlers } from '../sending/recall.ts';
import { replyHandlers } from '../sending/reply.ts';
import { sendHandlers } from '../sending/send.ts';
import { lostHandlers, lostInfo } from '../site/lost/lost-handlers.ts';
import { siteHandlers } from '../site/site-handlers.ts';
import { withStandbyRefusals } from '../site/standby-refusals.ts';
import { logicalOffsetHandlers } from '../static-topics/offset-handlers.ts';
import { timerHandlers } from '../timers/timer-handlers.ts';
import { endHandlers } from '../transactions/end-handler.ts';
import { resumeHandlers } from '../transactions/resume-handler.ts';
import { withQuotas } from '../users/counted-requests.ts';
import { userHandlers } from '../users/user-handlers.ts';
import type { BrokerParts } from './components.ts';
import { forgetGroup, forgetTopic } from './deletions.ts';
import { withLightQueues } from './light-queues.ts';

export type BrokerHandlers = Partial<Handlers<typeof brokerRequests>>;

export function handlersOf(
  parts: BrokerParts,
  registration: Registration,
  configFile: string | undefined,
): BrokerHandlers {
  const { role, replication } = parts.group;
  const { journal, runtime, store, storing } = parts;
  const { clock } = runtime;
  const safety = {
    clock,
    journal,
    metadata: parts.tables.metadata,
    locks: parts.clients.locks,
    admission: storing.admission,
    store,
    role,
    hasElections: replication.hasElections,
    mayBeDeposed: () => replication.core.mayBeDeposed(replication.elections),
  };
  const ordinary = withSafeAnswers(safety, {
    ...producerHandlers(parts),
    ...consumerHandlers(parts),
    ...replicaGroupHandlers(parts, registration),
    ...tableAdminHandlers(parts),
    ...progressAdminHandlers(parts),
    ...brokerAdminHandlers(parts, registration, configFile),
  });
  const { sendQuotas, receiveQuotas } = parts.tables;
  const single = withQuotas(
    { store, sendQuotas, receiveQuotas },
    withMissingHeartbeats(
      parts.pulling.subscriptionRefresh,
      withJournalRoom(parts.tables, withLightQueues(parts.light, parts.otherBrokers, ordinary)),
    ),
  );
  const all = { ...single, ...listDeletionHandlers({ clock, config: parts.config }, single) };
  const handlers = parts.group.site === undefined ? all : withStandbyRefusals(role, all);
  const { mayHaveMoved, tables } = parts;
  const { brokerName } = parts.config;
  return withBrokerNameCheck({ brokerName, clock, mayHaveMoved, topics: tables.topics }, handlers);
}

/** Answers the held requests of a connection that its client no longer uses. */
export function releasePolls(parts: BrokerParts, connection: ClientConnection): void {
  const { delivery, light, pulling } = parts;
  for (const { held } of [pulling.polling, delivery.pop.polls, light.lite]) {
    held.giveUpOn(connection);
  }
}

function producerHandlers(parts: BrokerParts): BrokerHandlers {
  const { runtime, config, store, sending } = parts;
  const { role } = parts.group;
  const { transactions } = parts.delivery;
  const { owners } = sending.producers;
  return {
    ...sendHandlers(sending),
    ...replyHandlers(sending),
    ...recallHandlers(sending),
    ...endHandlers({
      clock: runtime.clock,
      config,
      store,
      role,
      transactions,
      owners,
    }),
    ...resumeHandlers({ store, role, transactions }),
  };
}

function consumerHandlers(parts: BrokerParts): BrokerHandlers {
  const { runtime, config, store, metrics, clients, pulling, delivered, otherBrokers } = parts;
  const { topics, groups, offsets, modes, metadata, delayTopic, timerTopic } = parts.tables;
  const { canaries, consumers } = clients;
  const { pop } = parts.delivery;
  const { offsetLimit } = parts.tables;
  const { namedMessages, tiering } = parts;
  const isCatchingUp = (): boolean => parts.group.replication.isCatchingUp;
  const { role } = parts.group;
  const ordinary = offsetHandlers({
    role,
    topics,
    groups,
    offsets,
    offsetLimit,
    lostOffsets: pulling.lostOffsets,
    canaryPulls: pulling.canaryPulls,
    firstOffsets: parts.firstOffsets,
    store,
    isCatchingUp,
  });
  return {
    ...clientHandlers(clients),
    ...pullHandlers(pulling),
    ...lookupHandlers({ topics, consumers, namedMessages, store }),
    ...searchHandlers({ config, store, tiering }),
    ...logicalOffsetHandlers({ config, topics, otherBrokers, ordinary }),
    ...popHandlers(pop, parts.firstOffsets),
    ...ackHandlers(pop),
    ...assignmentHandlers({ config, topics, groups, canaries, modes, metadata, otherBrokers }),
    ...sendBackHandlers({
      config,
      random: runtime.random,
      store,
      namedMessages,
      topics,
      groups,
      metadata,
      metrics,
      admission: parts.storing.admission,
      lostOffsets: pulling.lostOffsets,
      retryOwners: parts.tables.retryOwners,
      quotas: parts.tables.sendQuotas,
      limits: parts.tables.sendLimits,
      intake: parts.storing.intake,
      delayTopic,
      timerTopic,
      delivered,
    }),
  };
}

/** Whether no access check has seen the request, and no server has signed it although servers can. */
function lacksServerIdentity(
  { config, tables: { users } }: BrokerParts,
  command: Command,
): boolean {
  if (config.authenticationEnabled || !users.hasServerUser) return false;
  return users.findSigner(command)?.role === undefined;
}

function replicaGroupHandlers(parts: BrokerParts, registration: Registration): BrokerHandlers {
  const { replication, site } = parts.group;
  const isFromBroker = (command: Command): boolean =>
    hasRole(parts.tables.users.findSigner(command), 'broker');
  const { delayTopic, timerTopic, topics } = parts.tables;
  const { admission, intake } = parts.storing;
  const { transactions } = parts.delivery;
  return {
    ...copyHandlers({
      replication,
      light: parts.light,
      securedStore: parts.securedStore,
      isFromBroker,
    }),
    ...siteHandlers({ replication, site, admission, isFromBroker }),
    ...lostHandlers({
      replication,
      site,
      admission,
      isFromBroker,
      intake,
      topics,
      delayTopic,
      timerTopic,
      transactions,
    }),
    ...roleHandlers(replication, (command) => lacksServerIdentity(parts, command)),
    ...memberHandlers(registration),
    ...timerHandlers({ timers: parts.delivery.timers, timerCounts: parts.tables.timerCounts }),
  };
}

function tableAdminHandlers(parts: BrokerParts): BrokerHandlers {
  const { runtime, config, store, largeBodies } = parts;
  const { clock } = runtime;
  const { topics, mappings, groups, offsets, metadata } = parts.tables;
  const { consumers, producers } = parts.clients;
  const { lateMessages } = parts.delivery;
  return {
    ...topicHandlers({
      config,
      topics,
      mappings,
      metadata,
      largeBodies,
      offsets,
      consumers,
      queueRemovals: parts.queueRemovals,
      waiting: parts.waiting,
      firstOffsets: parts.firstOffsets,
      forgetTopic: (topic) => forgetTopic(parts, topic),
      removeQueues: (name) => {
        if (store.topicNames.has(name) && !isSystemTopic(name)) parts.journal.removeQueues(name);
      },
    }),
    ...userHandlers({
      disk: parts.runtime.disk,
      random: parts.runtime.random,
      clock,
      config,
      users: parts.tables.users,
      sharing: parts.userSharing,
      metadata,
    }),
    ...parts.tenantUse.handlers,
    ...staticTopicHandlers({
      clock,
      config,
      topics,
      mappings,
      metadata,
      lateMessages,
      queueRemovals: parts.queueRemovals,
      store,
      users: parts.tables.users,
    }),
    ...groupHandlers({
      config,
      groups,
      metadata,
      largeBodies,
      consumers,
      producers,
      offsets,
      address: formatAddress(parts.address),
      clock,
      forgetGroup: (group, withOffsets) => forgetGroup(parts, group, withOffsets),
    }),
  };
}

function progressAdminHandlers(parts: BrokerParts): BrokerHandlers {
  const { runtime, config, store, statistics, largeBodies } = parts;
  const { topics, groups, offsets } = parts.tables;
  const { consumers } = parts.clients;
  const { pop } = parts.delivery;
  const liteLags = new LiteLags(parts.light.lite);
  return {
    ...resetHandlers({ config, topics, groups, offsets, store, pop }),
    ...relayHandlers({
      config,
      consumers,
      groups,
      namedMessages: parts.namedMessages,
      topics,
      store,
    }),
    ...coldReadHandlers({ config, groups, coldReads: parts.pulling.coldReads }),
    ...summaryHandlers({
      clock: runtime.clock,
      topics,
      groups,
      consumers,
      offsets,
      pop,
      store,
      statistics,
      losses: parts.tables.losses,
      delivered: parts.delivered,
      liteLag: (group) => liteLags.recent(group),
    }),
    ...popStateHandlers({ pop, statistics }),
    ...canaryStateHandler({
      canaries: parts.clients.canaries,
      canaryPulls: parts.pulling.canaryPulls,
      topics,
      offsets,
      findPopped: (topic, group) => pop.state?.findQueues(topic, group),
    }),
    ...statsHandlers({
      config,
      topics,
      groups,
      consumers,
      offsets,
      pop,
      store,
      statistics,
      largeBodies,
      losses: parts.tables.losses,
      address: formatAddress(parts.address),
      wallMs: () => runtime.clock.wallMs(),
    }),
  };
}

function brokerAdminHandlers(
  parts: BrokerParts,
  registration: Registration,
  configFile: string | undefined,
): BrokerHandlers {
  const { runtime, config, store, statistics, largeBodies } = parts;
  const { topics, offsets, delays } = parts.tables;
  return {
    ...rocksDbHandlers({ config }),
    ...operationHandlers({
      runtime,
      config,
      configFile,
      overridden: parts.overridden,
      store,
      offsets,
      delays,
      statistics,
      largeBodies,
      state: () => stateOf(parts),
      lacksServerIdentity: (command) => lacksServerIdentity(parts, command),
      onConfigChanged: (names) => followSettings(parts, registration, names),
      removeUnusedTopics: () => {
        // Only a master removes topics. A replica may get a topic's messages before the topic's
        // settings.
        if (!parts.group.role.isMaster) return;
        for (const name of store.topicNames) {
          if (!topics.find(name) && !isSystemTopic(name)) parts.journal.removeQueues(name);
        }
      },
    }),
  };
}

function stateOf(parts: BrokerParts): RuntimeFacts {
  const { runtime, config, store, bootMs, delivered, statistics } = parts;
  const { delays, delayTopic, timerCounts } = parts.tables;
  const { intake, sent } = parts.storing;
  const { timers, transactions, pop } = parts.delivery;
  return brokerState({
    clock: runtime.clock,
    config,
    store,
    bootMs,
    version: parts.version,
    sent,
    delivered,
    statistics,
    delays,
    delayTopic,
    timers,
    timerCounts,
    intake,
    transactions,
    pop,
    forecast: parts.diskTrend.findForecast(),
    backups: {
      ...(parts.backups && backupInfo(parts.backups)),
      ...(parts.restored && { restoreOtherGroups: parts.restored.otherGroups.join(';') }),
      ...parts.keyRotation.runtimeInfo,
      ...parts.tiering.runtimeInfo,
      ...parts.tables.losses.runtimeInfo,
    },
    group: { ...parts.group.replication.runtimeInfo, ...lostInfo(parts.group.site) },
  });
}

/** Applies settings that do not come from an admin request. The config file stays unchanged. */
export function takeOverSettings(
  parts: BrokerParts,
  registration: Registration,
  changes: Partial<BrokerParts['config']>,
): void {
  Object.assign(parts.config, changes);
  followSettings(parts, registration, Object.keys(changes));
}

/** Applies changed settings to the parts that cache them. Most settings are read on each use. */
function followSettings(
  { config, securedStore, sending, store, storing, tables }: BrokerParts,
  registration: Registration,
  changed: readonly string[],
): void {
  changeState(() => {
    sending.addedProperties.follow(config);
    storing.answer.setTracing({ region: config.regionId, traceOn: config.traceOn });
    storing.admission.startAt(config.startAcceptSendRequestTimeStamp);
    if (changed.includes('accessLogOnly')) securedStore.noteSettings();
    if (changed.includes('maxMessageSize')) store.bodyBytesMax = config.maxMessageSize;
    if (changed.includes('namesrvAddr')) registration.followNameServers();
    if (changed.includes('brokerZones')) registration.refresh();
    if (changed.includes('brokerPermission')) {
      tables.topics.bumpVersion();
      registration.refresh();
    }
  });
}
