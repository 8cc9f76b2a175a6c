/**
 * Sends admin requests to single processes at their addresses, without a name server. For callers
 * that know all addresses already and need the answer of each process.
 */
import {
  type SubscriptionGroupConfig as AnsweredGroup,
  type BrokerReplicas,
  brokerNames,
  brokerReplicas,
  clusterInfo,
  consumerConnection,
  consumerOffsetTable,
  type ForcedElection,
  forcedElection,
  groupDeletions,
  kvTable,
  type LightBacklog,
  lightBacklogs,
  subscriptionGroupConfig,
  subscriptionGroupList,
  subscriptionGroupTable,
  topicConfigAndQueueMapping,
  topicConfigTable,
  topicList,
  topicStatsTable,
} from '../../protocol/bodies/mod.ts';
import {
  brokerRequests,
  controllerRequests,
  nameServerRequests,
  type RequestHeader,
  responseCodes,
} from '../../protocol/mod.ts';
import type { CallOptions } from '../../remoting/mod.ts';
import type { Runtime } from '../../runtime/mod.ts';
import { type StartArguments, withRuntime } from '../session/start-arguments.ts';
import {
  type ClusterInfo,
  clusterInfoOf,
  type QueueStatus,
  queueStatuses,
  type TopicConfig,
  type TopicDetails,
  topicDetails,
} from './admin-answers.ts';
import { type CommittedOffset, committedOffsets } from './direct-answers.ts';
import { type DirectAdminOptions, DirectCalls } from './direct-calls.ts';
import { commitFirstOffset } from './first-offset.ts';
import { type GroupMembers, groupMembers, groupRequest } from './group-answers.ts';
import { readPages } from './pages.ts';
import { parseSettings, printSettings } from './settings.ts';
import { SiteAdmin } from './site-admin.ts';
import { type AttributeChanges, topicHeader } from './topic-header.ts';

const { TOPIC_NOT_EXIST, CONSUMER_NOT_ONLINE, QUERY_NOT_FOUND } = responseCodes;

/** A consumer group with all its settings on one broker. */
export type GroupConfig = AnsweredGroup;

/** A group in one queue of a broker. */
export interface GroupQueue {
  readonly group: string;
  readonly topic: string;
  readonly queueId: number;
}

/** The leader of the controllers, as one controller sees it. */
export interface ControllerState {
  /** Undefined while there is no leader. */
  readonly leader: string | undefined;
  readonly leaderAddress?: string | undefined;
  /** The ids of all controllers. */
  readonly members: readonly string[];
  readonly term: number | undefined;
}

/** The replicas of broker groups, by the name of the group. */
export type ReplicasByGroup = BrokerReplicas['replicasInfoTable'];

/** The wanted settings of a topic. Attributes that are not named stay unchanged. */
export interface TopicUpdate extends Omit<TopicConfig, 'attributes'> {
  readonly attributes: AttributeChanges;
}

/** About 4 MiB. */
const ENTRIES_PER_PAGE = 10_000;
/** An entry has the offsets of all queues of a topic. */
const OFFSETS_PER_PAGE = 2000;

export class DirectAdmin implements AsyncDisposable {
  readonly site: SiteAdmin;
  readonly #calls: DirectCalls;

  private constructor(runtime: Runtime, options: DirectAdminOptions) {
    this.#calls = new DirectCalls(runtime, options);
    this.site = new SiteAdmin(this.#calls);
  }

  static start(options: DirectAdminOptions): DirectAdmin;
  static start(runtime: Runtime, options: DirectAdminOptions): DirectAdmin;
  static start(...given: StartArguments<DirectAdminOptions>): DirectAdmin {
    return new DirectAdmin(...withRuntime(given));
  }

  /** The broker's description of itself, by RocketMQ's names. */
  async runtimeInfo(broker: string, limits: CallOptions): Promise<ReadonlyMap<string, string>> {
    const { GET_BROKER_RUNTIME_INFO } = brokerRequests;
    const request = { header: {}, what: 'read the state of a broker', ...limits };
    return kvTable.decode((await this.#calls.ask(broker, GET_BROKER_RUNTIME_INFO, request)).body)
      .table;
  }

  async brokerConfig(broker: string, limits: CallOptions): Promise<Map<string, string>> {
    const request = { header: {}, what: 'read the settings of a broker', ...limits };
    return parseSettings(
      (await this.#calls.ask(broker, brokerRequests.GET_BROKER_CONFIG, request)).body,
    );
  }

  /** Makes either all changes or none. */
  async updateBrokerConfig(
    broker: string,
    changes: Readonly<Record<string, string>>,
    limits: CallOptions,
  ): Promise<void> {
    const body = printSettings(changes);
    const request = { header: {}, body, what: 'change settings of a broker', ...limits };
    await this.#calls.ask(broker, brokerRequests.UPDATE_BROKER_CONFIG, request);
  }

  /** The brokers that a name server knows. */
  async clusterInfo(nameServer: string, limits: CallOptions): Promise<ClusterInfo> {
    const { GET_BROKER_CLUSTER_INFO } = nameServerRequests;
    const request = { header: {}, what: 'list the clusters', ...limits };
    const { body } = await this.#calls.ask(nameServer, GET_BROKER_CLUSTER_INFO, request);
    return clusterInfoOf(clusterInfo.decode(body));
  }

  async nameServerConfig(nameServer: string, limits: CallOptions): Promise<Map<string, string>> {
    const { GET_NAMESRV_CONFIG } = nameServerRequests;
    const request = { header: {}, what: 'read the settings of a name server', ...limits };
    return parseSettings((await this.#calls.ask(nameServer, GET_NAMESRV_CONFIG, request)).body);
  }

  async updateNameServerConfig(
    nameServer: string,
    changes: Readonly<Record<string, string>>,
    limits: CallOptions,
  ): Promise<void> {
    const body = printSettings(changes);
    const request = { header: {}, body, what: 'change settings of a name server', ...limits };
    await this.#calls.ask(nameServer, nameServerRequests.UPDATE_NAMESRV_CONFIG, request);
  }

  /** Removes a topic from the routes of a cluster. */
  async deleteRoute(
    nameServer: string,
    { topic, clusterName }: { readonly topic: string; readonly clusterName: string },
    limits: CallOptions,
  ): Promise<void> {
    const what = `delete topic "${topic}" from the routes`;
    const request = { header: { topic, clusterName }, what, ...limits };
    await this.#calls.ask(nameServer, nameServerRequests.DELETE_TOPIC_IN_NAMESRV, request);
  }

  /** Every topic of a broker, including its internal topics. */
  async topicConfigs(broker: string, limits: CallOptions): Promise<TopicDetails[]> {
    const mapped = new Set<string>();
    const topics = await readPages(ENTRIES_PER_PAGE, async ({ first, count, dataVersion }) => {
      const { body, header } = await this.#calls.ask(broker, brokerRequests.GET_ALL_TOPIC_CONFIG, {
        header: { topicSeq: first, maxTopicNum: count, dataVersion },
        what: 'list the topics of a broker',
        ...limits,
      });
      const table = topicConfigTable.decode(body);
      for (const topic of table.topicQueueMappingDetailMap?.keys() ?? []) mapped.add(topic);
      return { ...table, entries: table.topicConfigTable, total: header.totalTopicNum };
    });
    return Array.from(topics, ([topicName, config]) => ({
      ...topicDetails({ ...config, topicName }),
      ...(mapped.has(topicName) && { isStatic: true }),
    }));
  }

  /** The settings of a topic on a broker; undefined if the broker does not have it. */
  async findTopic(
    broker: string,
    topic: string,
    limits: CallOptions,
  ): Promise<TopicDetails | undefined> {
    const { code, body } = await this.#calls.ask(broker, brokerRequests.GET_TOPIC_CONFIG, {
      header: { topic, lo: true },
      outcomes: [TOPIC_NOT_EXIST],
      what: `read topic "${topic}"`,
      ...limits,
    });
    if (code === TOPIC_NOT_EXIST) return undefined;
    const { mappingDetail, ...config } = topicConfigAndQueueMapping.decode(body);
    return { ...topicDetails(config), ...(mappingDetail !== undefined && { isStatic: true }) };
  }

  /** The names of a broker's internal topics. */
  async ownTopics(broker: string, limits: CallOptions): Promise<readonly string[]> {
    const { GET_SYSTEM_TOPIC_LIST_FROM_BROKER } = brokerRequests;
    const request = { header: {}, what: 'list the own topics of a broker', ...limits };
    const { body } = await this.#calls.ask(broker, GET_SYSTEM_TOPIC_LIST_FROM_BROKER, request);
    return topicList.decode(body).topicList;
  }

  async putTopic(broker: string, wish: TopicUpdate, limits: CallOptions): Promise<void> {
    const request = { header: topicHeader(wish), what: `make topic "${wish.topic}"`, ...limits };
    await this.#calls.ask(broker, brokerRequests.UPDATE_AND_CREATE_TOPIC, request);
  }

  /** Removes a topic and its messages. The topic need not exist. */
  async deleteTopic(broker: string, topic: string, limits: CallOptions): Promise<void> {
    const request = { header: { topic }, what: `delete topic "${topic}"`, ...limits };
    await this.#calls.ask(broker, brokerRequests.DELETE_TOPIC_IN_BROKER, request);
  }

  /** Like `deleteTopic` in one request, which RocketMQ knows since 5.5.1. */
  async deleteTopics(
    broker: string,
    topics: readonly string[],
    limits: CallOptions,
  ): Promise<void> {
    const body = topicList.encode({ topicList: [...topics] });
    const request = { header: {}, body, what: `delete ${topics.length} topics`, ...limits };
    await this.#calls.ask(broker, brokerRequests.DELETE_TOPIC_IN_BROKER_LIST, request);
  }

  /** The offsets of a topic's queues on a broker; undefined if the broker has no such topic. */
  async findTopicStatus(
    broker: string,
    topic: string,
    limits: CallOptions,
  ): Promise<QueueStatus[] | undefined> {
    const { code, body } = await this.#calls.ask(broker, brokerRequests.GET_TOPIC_STATS_INFO, {
      header: { topic },
      outcomes: [TOPIC_NOT_EXIST],
      what: `read the state of topic "${topic}"`,
      ...limits,
    });
    return code === TOPIC_NOT_EXIST ? undefined : queueStatuses(topicStatsTable.decode(body));
  }

  /** The offsets of every group in every topic of a broker. */
  async consumerOffsets(broker: string, limits: CallOptions): Promise<CommittedOffset[]> {
    const { GET_ALL_CONSUMER_OFFSET: row } = brokerRequests;
    const offsetTable = await readPages(OFFSETS_PER_PAGE, async ({ first, count }) => {
      const { body, header } = await this.#calls.ask(broker, row, {
        header: { offsetSeq: first, maxOffsetNum: count },
        what: 'read the offsets of a broker',
        ...limits,
      });
      return {
        entries: consumerOffsetTable.decode(body).offsetTable,
        total: header.totalOffsetNum,
      };
    });
    return committedOffsets(offsetTable);
  }

  /** What is unread in light queues. Empty if the broker does not know the request, as RocketMQ. */
  async lightBacklogs(broker: string, limits: CallOptions): Promise<readonly LightBacklog[]> {
    const { REQUEST_CODE_NOT_SUPPORTED: unknown } = responseCodes;
    const request = { header: {}, outcomes: [unknown], what: 'read the light queues', ...limits };
    const { body, code } = await this.#calls.ask(broker, brokerRequests.GET_LIGHT_BACKLOG, request);
    return code === unknown ? [] : lightBacklogs.decode(body).backlogs;
  }

  /** Every consumer group of a broker, including its internal groups. */
  async groupConfigs(broker: string, limits: CallOptions): Promise<GroupConfig[]> {
    const { GET_ALL_SUBSCRIPTIONGROUP_CONFIG: row } = brokerRequests;
    const groups = await readPages(ENTRIES_PER_PAGE, async ({ first, count, dataVersion }) => {
      const { body, header } = await this.#calls.ask(broker, row, {
        header: { groupSeq: first, maxGroupNum: count, dataVersion },
        what: 'list the groups of a broker',
        ...limits,
      });
      const table = subscriptionGroupTable.decode(body);
      return { ...table, entries: table.subscriptionGroupTable, total: header.totalGroupNum };
    });
    return Array.from(groups, ([groupName, config]) => ({ ...config, groupName }));
  }

  /** Creates or changes groups: either all or none. */
  async putGroups(
    broker: string,
    groups: readonly GroupConfig[],
    limits: CallOptions,
  ): Promise<void> {
    const { UPDATE_AND_CREATE_SUBSCRIPTIONGROUP_LIST } = brokerRequests;
    const body = subscriptionGroupList.encode({ groupConfigList: groups.map(groupRequest) });
    const request = { header: {}, body, what: 'make consumer groups', ...limits };
    await this.#calls.ask(broker, UPDATE_AND_CREATE_SUBSCRIPTIONGROUP_LIST, request);
  }

  /** Removes a group, and its offsets unless `keepOffsets` is set. The group need not exist. */
  async deleteGroup(
    broker: string,
    group: string,
    { keepOffsets = false, ...limits }: CallOptions & { readonly keepOffsets?: boolean },
  ): Promise<void> {
    const header = { groupName: group, cleanOffset: !keepOffsets };
    const request = { header, what: `delete group "${group}"`, ...limits };
    await this.#calls.ask(broker, brokerRequests.DELETE_SUBSCRIPTIONGROUP, request);
  }

  /** Like `deleteGroup` in one request, which RocketMQ knows since 5.5.1. */
  async deleteGroups(
    broker: string,
    groups: readonly string[],
    { keepOffsets = false, ...limits }: CallOptions & { readonly keepOffsets?: boolean },
  ): Promise<void> {
    const body = groupDeletions.encode({ groupNameList: [...groups], cleanOffset: !keepOffsets });
    const request = { header: {}, body, what: `delete ${groups.length} groups`, ...limits };
    await this.#calls.ask(broker, brokerRequests.DELETE_SUBSCRIPTION_GROUP_LIST, request);
  }

  /** The members of a group on a broker; undefined if there are none. */
  async findMembers(
    broker: string,
    group: string,
    limits: CallOptions,
  ): Promise<GroupMembers | undefined> {
    const { GET_CONSUMER_CONNECTION_LIST } = brokerRequests;
    const { code, body } = await this.#calls.ask(broker, GET_CONSUMER_CONNECTION_LIST, {
      header: { consumerGroup: group },
      outcomes: [CONSUMER_NOT_ONLINE],
      what: `list the members of group "${group}"`,
      ...limits,
    });
    return code === CONSUMER_NOT_ONLINE ? undefined : groupMembers(consumerConnection.decode(body));
  }

  /** The group's offset in a queue; undefined if the group has never committed one. */
  async findOffset(
    broker: string,
    { group, topic, queueId }: GroupQueue,
    limits: CallOptions,
  ): Promise<number | undefined> {
    const { header } = await this.#calls.ask(broker, brokerRequests.QUERY_CONSUMER_OFFSET, {
      header: { consumerGroup: group, topic, queueId, setZeroIfNotFound: false },
      outcomes: [QUERY_NOT_FOUND],
      what: `look up the offset of group "${group}"`,
      ...limits,
    });
    return header.offset;
  }

  /** Moves a group to another offset. Its members continue from there with their next pull. */
  async resetOffset(
    broker: string,
    { group, topic, queueId }: GroupQueue,
    { offset, ...limits }: CallOptions & { readonly offset: number },
  ): Promise<void> {
    await this.#calls.ask(broker, brokerRequests.INVOKE_BROKER_TO_RESET_OFFSET, {
      header: { group, topic, queueId, offset, timestamp: -1, isForce: true },
      what: `reset the offset of group "${group}" in queue ${queueId} of "${topic}"`,
      ...limits,
    });
  }

  /**
   * Sets where a group begins in a queue that it has not consumed yet. Creates the group if
   * necessary, on brokers that create groups on first use. Rejects if the offset is not taken.
   */
  async beginAt(
    broker: string,
    { group, topic, queueId }: GroupQueue,
    { offset, ...limits }: CallOptions & { readonly offset: number },
  ): Promise<void> {
    await commitFirstOffset(this.#calls, broker, { group, topic, queueId, offset }, limits);
  }

  /** The offset of the first message in a queue that was stored at `timestamp` or later. */
  async offsetByTime(
    broker: string,
    { topic, queueId }: Omit<GroupQueue, 'group'>,
    { timestamp, ...limits }: CallOptions & { readonly timestamp: number },
  ): Promise<number> {
    const { header } = await this.#calls.ask(broker, brokerRequests.SEARCH_OFFSET_BY_TIMESTAMP, {
      header: { topic, queueId, timestamp },
      what: `find a time in "${topic}"`,
      ...limits,
    });
    return header.offset ?? 0;
  }

  /** The master at `broker` lets a replica that is in sync take its place. */
  async handOver(broker: string, limits: CallOptions, to?: number): Promise<void> {
    const request = { header: { brokerId: to }, what: 'hand over', ...limits };
    await this.#calls.ask(broker, brokerRequests.HAND_OVER, request);
  }

  async controllerState(controller: string, limits: CallOptions): Promise<ControllerState> {
    const { CONTROLLER_GET_METADATA_INFO } = controllerRequests;
    const request = { header: {}, what: 'read who leads the controllers', ...limits };
    const { header } = await this.#calls.ask(controller, CONTROLLER_GET_METADATA_INFO, request);
    const members = (header.peers ?? '').split(';').filter((peer) => peer !== '');
    return {
      leader: header.controllerLeaderId,
      members: members.map((peer) => peer.slice(0, peer.indexOf(':'))),
      term: header.term,
      leaderAddress: header.controllerLeaderAddress,
    };
  }

  async controllerConfig(controller: string, limits: CallOptions): Promise<Map<string, string>> {
    const { GET_CONTROLLER_CONFIG } = controllerRequests;
    const request = { header: {}, what: 'read the settings of a controller', ...limits };
    return parseSettings((await this.#calls.ask(controller, GET_CONTROLLER_CONFIG, request)).body);
  }

  async updateControllerConfig(
    controller: string,
    changes: Readonly<Record<string, string>>,
    limits: CallOptions,
  ): Promise<void> {
    const body = printSettings(changes);
    const request = { header: {}, body, what: 'change settings of a controller', ...limits };
    await this.#calls.ask(controller, controllerRequests.UPDATE_CONTROLLER_CONFIG, request);
  }

  /** Only the leading controller answers. Groups that it does not know are left out. */
  async replicas(
    controller: string,
    groups: readonly string[],
    limits: CallOptions,
  ): Promise<ReplicasByGroup> {
    const { CONTROLLER_GET_SYNC_STATE_DATA } = controllerRequests;
    const body = brokerNames.encode([...groups]);
    const request = { header: {}, body, what: 'list the replicas of groups', ...limits };
    const answer = await this.#calls.ask(controller, CONTROLLER_GET_SYNC_STATE_DATA, request);
    return brokerReplicas.decode(answer.body).replicasInfoTable;
  }

  /**
   * Elects a broker of the group even if it lacks messages. Without `masterEpoch` it changes nothing,
   * and returns what would happen. Only the leading controller answers.
   */
  async forceElection(
    controller: string,
    header: RequestHeader<typeof controllerRequests, 'CONTROLLER_FORCE_ELECTION'>,
    limits: CallOptions,
  ): Promise<ForcedElection> {
    const request = {
      header,
      what: `force an election in group "${header.brokerName}"`,
      ...limits,
    };
    const { CONTROLLER_FORCE_ELECTION: row } = controllerRequests;
    return forcedElection.decode((await this.#calls.ask(controller, row, request)).body);
  }

  /** Removes dead brokers from the controllers' state, or a whole group if no ids are given. */
  async forgetReplicas(
    controller: string,
    { group, ids }: { readonly group: string; readonly ids?: readonly number[] | undefined },
    limits: CallOptions,
  ): Promise<void> {
    await this.#calls.ask(controller, controllerRequests.CLEAN_BROKER_DATA, {
      header: { brokerName: group, brokerControllerIdsToClean: ids?.join(';') },
      what: `remove brokers of group "${group}"`,
      ...limits,
    });
  }

  /** The addresses that have a connection. */
  get connected(): string[] {
    return this.#calls.connected;
  }

  async close(): Promise<void> {
    await this.#calls.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}

/** A group with every setting at its default. */
export function newGroupConfig(group: string): GroupConfig {
  return { ...subscriptionGroupConfig.fallback(), groupName: group };
}
