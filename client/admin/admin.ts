/**
 * The admin client: inspects a running cluster, creates and removes topics and groups, and changes settings.
 * Every method asks the cluster again; nothing is cached between calls.
 */
import {
  clusterInfo,
  consumeStats,
  groupDeletions,
  kvTable,
  subscriptionGroupConfig,
  topicConfig,
  topicList,
  topicStatsTable,
} from '../../protocol/bodies/mod.ts';
import {
  brokerRequests,
  Failure,
  nameServerRequests,
  PERMISSION,
  requireGroupName,
  requireReaderName,
  requireTopicName,
  responseCodes,
} from '../../protocol/mod.ts';
import { RemoteRefusal } from '../../remoting/mod.ts';
import { type Runtime, sleep } from '../../runtime/mod.ts';
import type { ClientOptions } from '../session/options.ts';
import { MASTER_ID, mastersOf, type TopicRoute } from '../session/route.ts';
import { Session } from '../session/session.ts';
import { type StartArguments, withRuntime } from '../session/start-arguments.ts';
import {
  type BrokerStatus,
  type ClusterInfo,
  type ConsumerProgress,
  clusterInfoOf,
  compareQueues,
  type QueueStatus,
  queueProgress,
  queueStatuses,
  type TopicDetails,
  topicDetails,
} from './admin-answers.ts';
import { type GroupConfig, newGroupConfig } from './direct-admin.ts';
import type { Calls } from './direct-calls.ts';
import { groupRequest, withAttributes } from './group-answers.ts';
import { GroupInspector } from './group-inspector.ts';
import {
  type LiteClientQuery,
  type LiteClientState,
  LiteInspector,
  type LiteLag,
  type LiteLagQuery,
  type LiteParent,
  type LiteTopicState,
} from './lite-inspector.ts';
import { readPages } from './pages.ts';
import { parseSettings, printSettings } from './settings.ts';
import { type AttributeChanges, topicHeader } from './topic-header.ts';

const ROUTE_WAIT = { looks: 30, pauseMs: 100 };

/** At most 13 MiB. */
const NAMES_PER_PAGE = 50_000;

/** A handover waits until the replicas have caught up. */
const HANDOVER_MS_MAX = 10_000;
const TIMEOUT_MS = 5000;
const { TOPIC_NOT_EXIST, CONSUMER_NOT_ONLINE } = responseCodes;
const QUEUES = 8;

/** A topic to create or change. */
export interface TopicRequest {
  readonly topic: string;
  /** On every master of the cluster. */
  readonly cluster?: string;
  /** Only on this broker, given by name or as `host:port`. */
  readonly broker?: string;
  readonly readQueues?: number;
  readonly writeQueues?: number;
  /** 2 write, 4 read, 6 both. */
  readonly perm?: number;
  readonly order?: boolean;
  /** For example `message.type`. An undefined value removes the attribute. */
  readonly attributes?: AttributeChanges;
}

/** A consumer group to create or change. Settings and attributes that are left out stay. */
export interface GroupRequest extends Partial<Omit<GroupConfig, 'groupName' | 'attributes'>> {
  readonly group: string;
  /** On every master of the cluster; of all clusters if none is named. */
  readonly cluster?: string;
  /** For example `lite.bind.topic`. An undefined value removes the attribute. */
  readonly attributes?: AttributeChanges;
}

/** The answers of the masters that have a topic, sorted by their names. */
export type ByBroker<T> = (T & { readonly brokerName: string })[];

export class Admin implements AsyncDisposable {
  readonly #session: Session;
  readonly #groups: GroupInspector;
  readonly #lite: LiteInspector;

  private constructor(runtime: Runtime, options: ClientOptions) {
    this.#session = new Session(runtime, { requestTimeoutMs: TIMEOUT_MS, ...options });
    const calls: Calls = { ask: (...call) => this.#session.remoting.request(...call) };
    this.#groups = new GroupInspector(calls);
    this.#lite = new LiteInspector(calls);
  }

  /** Throws a `Failure` if an option is wrong. Connections are opened when first needed. */
  static start(options: ClientOptions): Admin;
  static start(runtime: Runtime, options: ClientOptions): Admin;
  static start(...given: StartArguments<ClientOptions>): Admin {
    return new Admin(...withRuntime(given));
  }

  /** Clusters and the addresses of their brokers, as a name server knows them. */
  async clusterInfo(): Promise<ClusterInfo> {
    const { GET_BROKER_CLUSTER_INFO } = nameServerRequests;
    const request = { header: {}, what: 'list the clusters' };
    const { body } = await this.#session.nameServers.request(GET_BROKER_CLUSTER_INFO, request);
    return clusterInfoOf(clusterInfo.decode(body));
  }

  /** Every broker process and its description of itself, sorted by cluster, name and id. */
  async brokers(): Promise<BrokerStatus[]> {
    const { brokers } = await this.clusterInfo();
    const members = [...brokers.values()].flatMap(({ cluster, brokerName, addresses }) =>
      Array.from(addresses, ([brokerId, address]) => ({ cluster, brokerName, brokerId, address })),
    );
    const statuses = members.map((member) =>
      this.runtimeInfo(member.address).then(
        (runtimeInfo) => ({ ...member, runtimeInfo }),
        (error: Error) => ({ ...member, runtimeInfo: undefined, error }),
      ),
    );
    return (await Promise.all(statuses)).toSorted(
      (left, right) =>
        left.cluster.localeCompare(right.cluster) ||
        left.brokerName.localeCompare(right.brokerName) ||
        left.brokerId - right.brokerId,
    );
  }

  /** The description that the broker at `address` gives of itself, by RocketMQ's names. */
  async runtimeInfo(address: string): Promise<Map<string, string>> {
    const { GET_BROKER_RUNTIME_INFO } = brokerRequests;
    const request = { header: {}, what: 'read the state of a broker' };
    const { body } = await this.#session.remoting.request(
      address,
      GET_BROKER_RUNTIME_INFO,
      request,
    );
    return new Map(kvTable.decode(body).table);
  }

  /** The names of all topics, sorted. */
  async topics(): Promise<string[]> {
    const { GET_ALL_TOPIC_LIST_FROM_NAMESERVER } = nameServerRequests;
    const { nameServers } = this.#session;
    const all = await readPages(NAMES_PER_PAGE, async ({ first, count }) => {
      const request = { header: { topicSeq: first, maxTopicNum: count }, what: 'list the topics' };
      const answer = await nameServers.request(GET_ALL_TOPIC_LIST_FROM_NAMESERVER, request);
      const entries = new Map(topicList.decode(answer.body).topicList.map((name) => [name, true]));
      return { entries, total: answer.header.totalTopicNum };
    });
    return [...all.keys()].toSorted();
  }

  /** The brokers and queues of a topic; undefined if no broker has it. */
  async findRoute(topic: string): Promise<TopicRoute | undefined> {
    return this.#session.nameServers.findRoute(topic);
  }

  /** Creates or changes a topic; returns the addresses of the brokers that now have it. */
  async putTopic(request: TopicRequest): Promise<string[]> {
    requireTopicName(request.topic);
    const addresses = await this.#targets(request);
    const { readQueues = QUEUES, writeQueues = QUEUES, order = false } = request;
    const { perm = PERMISSION.read | PERMISSION.write, attributes = {} } = request;
    for (const address of addresses) {
      await this.#session.remoting.request(address, brokerRequests.UPDATE_AND_CREATE_TOPIC, {
        header: topicHeader({
          topic: request.topic,
          readQueues,
          writeQueues,
          perm,
          order,
          attributes,
        }),
        what: `make topic "${request.topic}"`,
      });
    }
    return addresses;
  }

  /**
   * Removes a topic and its messages from the brokers of a cluster, or of all clusters if none is
   * named, and from the name servers. With `masters`, only the brokers at these addresses are told.
   * Returns the addresses of the brokers.
   */
  async deleteTopic(
    topic: string,
    cluster?: string,
    masters?: readonly string[],
  ): Promise<string[]> {
    requireTopicName(topic);
    const addresses = masters ? [...masters] : await this.#masters(cluster);
    for (const address of addresses) {
      const what = `delete topic "${topic}"`;
      const { remoting } = this.#session;
      await remoting.request(address, brokerRequests.DELETE_TOPIC_IN_BROKER, {
        header: { topic },
        what,
      });
    }
    await this.#deleteRoute(topic, cluster);
    return addresses;
  }

  /** Like `deleteTopic`, with one request to each broker. RocketMQ knows it since 5.5.1. */
  async deleteTopics(topics: readonly string[], cluster?: string): Promise<string[]> {
    for (const topic of topics) requireTopicName(topic);
    const addresses = await this.#masters(cluster);
    const body = topicList.encode({ topicList: [...topics] });
    const request = { header: {}, body, what: `delete ${topics.length} topics` };
    const { DELETE_TOPIC_IN_BROKER_LIST: row } = brokerRequests;
    for (const address of addresses) await this.#session.remoting.request(address, row, request);
    for (const topic of topics) await this.#deleteRoute(topic, cluster);
    return addresses;
  }

  /** Creates or changes a group; returns the addresses of the brokers that now have it. */
  async putGroup({ group, cluster, attributes, ...settings }: GroupRequest): Promise<string[]> {
    requireGroupName(group);
    const addresses = await this.#masters(cluster);
    const given = Object.entries(settings).filter(([, value]) => value !== undefined);
    const { UPDATE_AND_CREATE_SUBSCRIPTIONGROUP: row } = brokerRequests;
    for (const address of addresses) {
      const before = (await this.findGroupConfig(address, group)) ?? newGroupConfig(group);
      const after = withAttributes({ ...before, ...Object.fromEntries(given) }, attributes);
      const body = subscriptionGroupConfig.encode(groupRequest(after));
      const what = `make group "${group}"`;
      await this.#session.remoting.request(address, row, { header: {}, body, what });
    }
    return addresses;
  }

  /** The settings of a group on one broker; undefined if the broker does not have it. */
  async findGroupConfig(address: string, group: string): Promise<GroupConfig | undefined> {
    return (await this.#groups.entry(address, group)).config;
  }

  /**
   * Removes groups, and their offsets unless `keepOffsets` is set, with one request to each broker.
   * RocketMQ knows it since 5.5.1. Returns the addresses of the brokers.
   */
  async deleteGroups(
    groups: readonly string[],
    { cluster, keepOffsets = false }: { cluster?: string; keepOffsets?: boolean } = {},
  ): Promise<string[]> {
    for (const group of groups) requireReaderName(group);
    const addresses = await this.#masters(cluster);
    const body = groupDeletions.encode({ groupNameList: [...groups], cleanOffset: !keepOffsets });
    const request = { header: {}, body, what: `delete ${groups.length} groups` };
    const { DELETE_SUBSCRIPTION_GROUP_LIST: row } = brokerRequests;
    for (const address of addresses) await this.#session.remoting.request(address, row, request);
    return addresses;
  }

  /** The offsets of every queue of a topic, sorted. */
  async topicStatus(topic: string): Promise<QueueStatus[]> {
    const route = await this.#requireRoute(topic);
    const answers = await Promise.all(
      mastersOf(route.brokers).map((address) =>
        this.#session.remoting.request(address, brokerRequests.GET_TOPIC_STATS_INFO, {
          header: { topic },
          what: `read the state of topic "${topic}"`,
        }),
      ),
    );
    return answers
      .flatMap(({ body }) => queueStatuses(topicStatsTable.decode(body)))
      .toSorted(compareQueues);
  }

  /** The settings of a topic on one broker; undefined if the broker does not have it. */
  async findTopicConfig(address: string, topic: string): Promise<TopicDetails | undefined> {
    const { body, code } = await this.#session.remoting.request(
      address,
      brokerRequests.GET_TOPIC_CONFIG,
      { header: { topic }, outcomes: [TOPIC_NOT_EXIST], what: `read topic "${topic}"` },
    );
    if (code === TOPIC_NOT_EXIST) return undefined;
    return topicDetails(topicConfig.decode(body));
  }

  /** The progress of a group in one topic, or in all topics that it has offsets for. */
  async consumerProgress(group: string, topic?: string): Promise<ConsumerProgress> {
    requireGroupName(group);
    const route = topic === undefined ? undefined : await this.#requireRoute(topic);
    const addresses = route ? mastersOf(route.brokers) : await this.#masters();
    const answers = await Promise.all(
      addresses.map((address) =>
        this.#session.remoting.request(address, brokerRequests.GET_CONSUME_STATS, {
          // For static topics too, the offsets are then those of the queues of each broker.
          header: { consumerGroup: group, topic, lo: false },
          outcomes: [CONSUMER_NOT_ONLINE],
          what: `read the progress of group "${group}"`,
        }),
      ),
    );
    const parts = answers
      .filter(({ code }) => code !== CONSUMER_NOT_ONLINE)
      .map(({ body }) => consumeStats.decode(body));
    return {
      tps: parts.reduce((sum, { consumeTps }) => sum + consumeTps, 0),
      queues: parts.flatMap(queueProgress).toSorted(compareQueues),
    };
  }

  /** How many lite topics a topic of the type LITE has, and its groups. */
  liteParent(topic: string): Promise<ByBroker<LiteParent>> {
    return this.#askMastersOf(topic, (address) => this.#lite.parent(address, topic));
  }

  /** The offsets and subscribers of a lite topic. After scaling, several brokers may have it. */
  liteTopic(parentTopic: string, liteTopic: string): Promise<ByBroker<LiteTopicState>> {
    return this.#askMastersOf(parentTopic, (at) => this.#lite.topic(at, parentTopic, liteTopic));
  }

  /** The lite topics of a client. Brokers that do not know it are left out. */
  liteClient(query: LiteClientQuery): Promise<ByBroker<LiteClientState>> {
    return this.#askMastersOf(query.parentTopic, (at) => this.#lite.findClient(at, query));
  }

  /** The lag of a group that is bound to `parentTopic`; `consumerProgress` does not include it. */
  liteLag(group: string, parentTopic: string, query?: LiteLagQuery): Promise<ByBroker<LiteLag>> {
    return this.#askMastersOf(parentTopic, (address) => this.#lite.lag(address, group, query));
  }

  /** The settings of the broker at `address`. */
  async brokerConfig(address: string): Promise<Map<string, string>> {
    const { GET_BROKER_CONFIG } = brokerRequests;
    const request = { header: {}, what: 'read the settings of a broker' };
    const { body } = await this.#session.remoting.request(address, GET_BROKER_CONFIG, request);
    return parseSettings(body);
  }

  /** Changes settings of the broker at `address`: either all of them or none. */
  async updateBrokerConfig(
    address: string,
    changes: Readonly<Record<string, string>>,
  ): Promise<void> {
    await this.#session.remoting.request(address, brokerRequests.UPDATE_BROKER_CONFIG, {
      header: {},
      body: printSettings(changes),
      what: 'change settings of a broker',
    });
  }

  /**
   * Makes the master at `address` hand its role over to a replica, to the one with the id `to` if
   * that is given. Resolves with the id of the new master.
   */
  async handOver(address: string, to?: number): Promise<number> {
    const { header } = await this.#session.remoting.request(address, brokerRequests.HAND_OVER, {
      header: { brokerId: to },
      what: 'hand over',
      timeoutMs: HANDOVER_MS_MAX,
    });
    return header.masterBrokerId;
  }

  /** The settings of every name server, by its address. */
  async nameServerConfig(): Promise<Map<string, Map<string, string>>> {
    const { addresses } = this.#session.nameServers;
    const request = { header: {}, what: 'read the settings of the name servers' };
    const { GET_NAMESRV_CONFIG } = nameServerRequests;
    const replies = await this.#session.nameServers.requestAll(GET_NAMESRV_CONFIG, request);
    return new Map(
      addresses.map((address, place) => {
        return [address, parseSettings(replies[place]?.body ?? Buffer.alloc(0))] as const;
      }),
    );
  }

  /** Changes settings of every name server. */
  async updateNameServerConfig(changes: Readonly<Record<string, string>>): Promise<void> {
    await this.#session.nameServers.requestAll(nameServerRequests.UPDATE_NAMESRV_CONFIG, {
      header: {},
      body: printSettings(changes),
      what: 'change settings of the name servers',
    });
  }

  async close(): Promise<void> {
    await this.#session.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #askMastersOf<T extends object>(
    topic: string,
    question: (address: string) => Promise<T | undefined>,
  ): Promise<ByBroker<T>> {
    const { brokers } = await this.#requireRoute(topic);
    const sorted = brokers.toSorted((a, b) => a.brokerName.localeCompare(b.brokerName));
    const answers = sorted.map(async ({ addresses, brokerName }) => {
      const address = addresses.get(MASTER_ID);
      const answer = address === undefined ? undefined : await question(address);
      return answer === undefined ? [] : [{ brokerName, ...answer }];
    });
    return (await Promise.all(answers)).flat();
  }

  async #deleteRoute(topic: string, cluster: string | undefined): Promise<void> {
    try {
      await this.#session.nameServers.requestAll(nameServerRequests.DELETE_TOPIC_IN_NAMESRV, {
        header: { topic, clusterName: cluster },
        what: `delete topic "${topic}" from the routes`,
      });
    } catch (error) {
      if (!(error instanceof RemoteRefusal) || error.failure !== 'NoPermission') throw error;
      // Name servers know no users of tenants. Brokers take their topics out of the routes.
      for (let looks = 0; await this.findRoute(topic); looks++) {
        if (looks === ROUTE_WAIT.looks) throw error;
        await sleep(this.#session.runtime.clock, ROUTE_WAIT.pauseMs);
      }
    }
  }

  async #targets({ topic, cluster, broker }: TopicRequest): Promise<string[]> {
    if (broker === undefined) return this.#masters(cluster);
    if (broker.includes(':')) return [broker];
    const { brokers } = await this.clusterInfo();
    const address = brokers.get(broker)?.addresses.get(MASTER_ID);
    if (address !== undefined) return [address];
    const known = [...brokers.keys()].join(', ') || 'none';
    throw new Failure(
      'BrokerNotFound',
      `Cannot make topic "${topic}": broker "${broker}" has no master; brokers are: ${known}`,
    );
  }

  /** The masters of a cluster, or of all clusters if none is named. */
  async #masters(cluster?: string): Promise<string[]> {
    const { atOtherSite, brokers, clusters } = await this.clusterInfo();
    const all = [...brokers.values()];
    const chosen = cluster === undefined ? all : all.filter((broker) => broker.cluster === cluster);
    const addresses = mastersOf(chosen);
    if (addresses.length > 0) return addresses;
    const where = cluster === undefined ? 'no cluster' : `cluster "${cluster}"`;
    const known = [...clusters.keys()].join(', ') || 'none';
    const reason =
      atOtherSite && chosen.length > 0
        ? 'this site is a standby, use the name servers of the primary'
        : `${where} has none now; clusters are: ${known}`;
    throw new Failure('BrokerNotFound', `Cannot find a master: ${reason}`);
  }

  async #requireRoute(topic: string): Promise<TopicRoute> {
    const route = await this.findRoute(topic);
    if (route !== undefined) return route;
    throw new Failure('TopicNotFound', `Cannot find topic "${topic}": no broker has it`);
  }
}
