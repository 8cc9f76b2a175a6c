/**
 * The interface through which reconcilers call running brokers and name servers, each by the
 * `host:port` of its pod.
 *
 * Invariant: a missing answer (no connection, too late, aborted) is `undefined`, which means
 * unknown and never "bad"; no method throws because of it. A refusal is returned as `{ refused }`.
 * Every call has a short timeout and is cancelled by its signal.
 */
import type { SiteGroup, TierFacts } from '../../admin/mod.ts';
import type {
  Credentials,
  ElectionLoss,
  Grant,
  LightBacklog,
  TenantChange,
  TenantInfo,
  TenantUse,
  TlsOptions,
  UserInfo,
  WholeUser,
} from '../../client/mod.ts';
import type { BackupFacts } from './backup-facts.ts';

export interface ClusterAccess extends AsyncDisposable {
  /** The same access for the servers of a closed cluster. It is closed together with this one. */
  as(caller: Caller): ClusterAccess;

  /** The identity of a broker and how full its log is. */
  brokerFacts(address: string, signal?: AbortSignal): Promise<BrokerFacts | undefined>;
  brokerConfig(address: string, signal?: AbortSignal): Promise<Settings | undefined>;
  /** All of the changes are made, or none. */
  updateBrokerConfig(
    address: string,
    changes: Settings,
    signal?: AbortSignal,
  ): Promise<ChangeAnswer | undefined>;

  /** The master lets a replica that is in sync take its place; senders wait for a moment. */
  handOver(address: string, to?: number, signal?: AbortSignal): Promise<ChangeAnswer | undefined>;

  /** The current leader, as the controller at this address sees it. */
  controllerFacts(address: string, signal?: AbortSignal): Promise<ControllerFacts | undefined>;
  controllerConfig(address: string, signal?: AbortSignal): Promise<Settings | undefined>;
  updateControllerConfig(
    address: string,
    changes: Settings,
    signal?: AbortSignal,
  ): Promise<ChangeAnswer | undefined>;
  /** The replicas of the groups that controllers know; only the leading controller answers. */
  replicas(
    controller: string,
    groups: readonly string[],
    signal?: AbortSignal,
  ): Promise<ReadonlyMap<string, ReplicaSet> | undefined>;
  /** Controllers forget replicas that are not alive, or a whole group if no ids are given. */
  forgetReplicas(
    controller: string,
    replicas: ForgottenReplicas,
    signal?: AbortSignal,
  ): Promise<ChangeAnswer | undefined>;

  /** What a forced election would do now; undefined also if no broker of the group is alive. */
  previewElection(
    controller: string,
    group: string,
    signal?: AbortSignal,
  ): Promise<ElectionPreview | undefined>;
  /** Elects a broker that may lack messages, unless there was an election since `masterEpoch`. */
  forceElection(
    controller: string,
    election: { readonly group: string; readonly brokerId: number; readonly masterEpoch: number },
    signal?: AbortSignal,
  ): Promise<ChangeAnswer | undefined>;

  /** `'none'`: the broker has no second site. Only an elected one knows the role of its site. */
  siteOfBroker(address: string, signal?: AbortSignal): Promise<Found<BrokerSite>>;
  siteGroups(brokers: SiteBrokers, signal?: AbortSignal): Promise<readonly SiteGroup[] | undefined>;
  /** The site of these brokers takes over without loss. This and `promote` may take 30 seconds. */
  switchOver(brokers: SiteBrokers, signal?: AbortSignal): Promise<ChangeAnswer | undefined>;
  promote(
    brokers: SiteBrokers,
    shown: readonly SiteGroup[],
    signal?: AbortSignal,
  ): Promise<ChangeAnswer | undefined>;

  /** The brokers a name server knows, by broker name. */
  routedBrokers(
    nameServer: string,
    signal?: AbortSignal,
  ): Promise<readonly RoutedBroker[] | undefined>;
  nameServerConfig(nameServer: string, signal?: AbortSignal): Promise<Settings | undefined>;
  updateNameServerConfig(
    nameServer: string,
    changes: Settings,
    signal?: AbortSignal,
  ): Promise<ChangeAnswer | undefined>;
  /** Removes a topic from the routes of one cluster. */
  forgetTopic(
    nameServer: string,
    topic: TopicOfCluster,
    signal?: AbortSignal,
  ): Promise<ChangeAnswer | undefined>;

  /** The user topics on a broker: no system, retry or dead-letter topics. */
  topics(address: string, signal?: AbortSignal): Promise<readonly TopicSettings[] | undefined>;
  findTopic(address: string, topic: string, signal?: AbortSignal): Promise<Found<TopicSettings>>;
  putTopic(
    address: string,
    topic: TopicSettings,
    signal?: AbortSignal,
  ): Promise<ChangeAnswer | undefined>;
  /** Removes a topic with its messages; succeeds if there is none. */
  removeTopic(
    address: string,
    topic: string,
    signal?: AbortSignal,
  ): Promise<ChangeAnswer | undefined>;
  /** The queues of one topic, and how far each group has consumed it. */
  findTopicContents(
    address: string,
    topic: string,
    signal?: AbortSignal,
  ): Promise<Found<TopicContents>>;

  /** The consumer groups of users on a broker. */
  groups(address: string, signal?: AbortSignal): Promise<readonly GroupSettings[] | undefined>;
  findGroup(address: string, group: string, signal?: AbortSignal): Promise<Found<GroupSettings>>;
  /** Creates or changes a group; settings that `GroupSettings` does not name keep their values. */
  putGroup(
    address: string,
    group: GroupSettings,
    signal?: AbortSignal,
  ): Promise<ChangeAnswer | undefined>;
  /** Removes a group with its offsets; succeeds if there is none. */
  removeGroup(
    address: string,
    group: string,
    signal?: AbortSignal,
  ): Promise<ChangeAnswer | undefined>;

  /** With its passwords, which a broker tells only to the user of the servers. */
  findUser(address: string, name: string, signal?: AbortSignal): Promise<Found<WholeUser>>;
  putUser(
    address: string,
    user: NamedUser,
    signal?: AbortSignal,
  ): Promise<ChangeAnswer | undefined>;
  /** Changes of users no longer wait for that group. */
  forgetBrokerGroup(
    address: string,
    group: string,
    signal?: AbortSignal,
  ): Promise<ChangeAnswer | undefined>;
  /** Without passwords and rules. */
  users(address: string, signal?: AbortSignal): Promise<readonly UserInfo[] | undefined>;
  disableUser(
    address: string,
    name: string,
    signal?: AbortSignal,
  ): Promise<ChangeAnswer | undefined>;
  removeUser(
    address: string,
    name: string,
    signal?: AbortSignal,
  ): Promise<ChangeAnswer | undefined>;

  /** Older brokers have none. */
  tenants(address: string, signal?: AbortSignal): Promise<readonly TenantInfo[] | undefined>;
  tenantUse(address: string, signal?: AbortSignal): Promise<TenantUse | undefined>;
  putTenant(
    address: string,
    tenant: NamedTenant,
    signal?: AbortSignal,
  ): Promise<ChangeAnswer | undefined>;
  removeTenant(
    address: string,
    name: string,
    signal?: AbortSignal,
  ): Promise<ChangeAnswer | undefined>;
  /** Without actions, removes the grant. */
  putGrant(address: string, grant: Grant, signal?: AbortSignal): Promise<ChangeAnswer | undefined>;

  /** Everything stored on a broker: the proof that it is empty, or what is on it. */
  contents(address: string, signal?: AbortSignal): Promise<readonly TopicContents[] | undefined>;
  inventory(address: string, signal?: AbortSignal): Promise<Inventory | undefined>;
  /** The groups that read a topic at `from` get an offset in each of its queues at `to`. */
  copyReaders(route: ReadersRoute, signal?: AbortSignal): Promise<ChangeAnswer | undefined>;
  /** The users that no witness has, or that have another password or other rules there. */
  leftoverUsers(groups: Compared, signal?: AbortSignal): Promise<readonly string[] | undefined>;
  removeLeftovers(leftovers: Leftovers, signal?: AbortSignal): Promise<ChangeAnswer | undefined>;
  /**
   * Copies users, consumer groups and then topics from `from` to `to`, and reads them
   * back. Ordered topics (FIFO, `order`) and compacted ones stay where they are. May be repeated.
   */
  copyMetadata(route: CopyRoute, signal?: AbortSignal): Promise<Copied | Refused | undefined>;
}

export interface Caller {
  readonly tls?: TlsOptions;
  readonly credentials?: Credentials;
}

/** The addresses of a site's brokers, by group. */
export type SiteBrokers = ReadonlyMap<string, readonly string[]>;

export type BrokerSite = Pick<SiteGroup, 'role'> &
  Pick<
    NonNullable<SiteGroup['elected']>,
    'lostMessages' | 'own' | 'peer' | 'peerAddress' | 'peerGroups' | 'problem'
  >;

export type NamedTenant = TenantChange & { readonly name: string };

export interface NamedUser {
  readonly name: string;
  readonly user: WholeUser;
}

export type Settings = Readonly<Record<string, string>>;

/** Why a process refused the request. */
export interface Refused {
  readonly refused: string;
}

export type ChangeAnswer = 'done' | Refused;

/** `'none'`: the process answered that it has no such thing; undefined: unknown. */
export type Found<T> = T | 'none' | undefined;

export interface BrokerFacts {
  readonly brokerName: string;
  readonly clusterName: string;
  /** 0: the master. */
  readonly brokerId: number;
  /** The wire protocol's version, such as `V5_3_3`. */
  readonly version: string;
  /** Offsets of the log, in bytes. */
  readonly offsetMin: number;
  readonly offsetMax: number;
  /** Store time of the oldest message; the present if there is none. */
  readonly oldestMessageMs: number;
  /** False while the store refuses messages, as on a full disk. */
  readonly isWritable: boolean;
  /** Share of the volume that is used, 0 to 1; undefined when the broker cannot tell. */
  readonly diskUsed: number | undefined;
  readonly bootTimestamp: number;
  readonly pending: PendingMessages;
  readonly backup?: BackupFacts;
  readonly tier?: TierFacts;
  /** How many it keeps that the other site lacked at a promotion; absent if there are none. */
  readonly lostMessages?: number;
}

/** Messages that a broker keeps for itself, until it delivers them to their topics. */
export interface PendingMessages {
  /** By their delay, such as `5m`. */
  readonly delayed: ReadonlyMap<string, number>;
  /** Messages with a delivery time. */
  readonly timed: number;
  /** Open transactions; undefined if the broker does not count them. */
  readonly transactions: number | undefined;
  /** Messages that POP groups have not acknowledged; undefined if the broker does not count them. */
  readonly popped?: number | undefined;
}

export interface ControllerFacts {
  /** The id of the leading controller; undefined while there is none. */
  readonly leader: string | undefined;
  readonly members: readonly string[];
  readonly term: number | undefined;
}

/** The replicas of one broker group, as the controllers know them. */
export interface ReplicaSet {
  /** Undefined while there is no master. */
  readonly masterId: number | undefined;
  readonly masterEpoch: number;
  readonly syncStateSetEpoch: number;
  readonly replicas: readonly Replica[];
}

export interface Replica {
  readonly id: number;
  /** The address that it gives to clients. */
  readonly address: string;
  readonly isAlive: boolean;
  /** Whether it is in the SyncStateSet. */
  readonly isInSync: boolean;
}

export interface ElectionPreview extends ElectionLoss {
  readonly masterEpoch: number;
  /** The broker that would be elected. */
  readonly brokerId: number;
  /** Whether a running broker had every confirmed record when it last served. */
  readonly hasCompleteBroker: boolean;
}

export interface ForgottenReplicas {
  readonly group: string;
  readonly ids?: readonly number[];
}

export interface RoutedBroker {
  readonly brokerName: string;
  readonly clusterName: string;
  /** `host:port` by broker id. */
  readonly addresses: ReadonlyMap<number, string>;
}

export interface TopicOfCluster {
  readonly topic: string;
  readonly clusterName: string;
}

export interface TopicSettings {
  readonly topic: string;
  readonly readQueues: number;
  readonly writeQueues: number;
  /** 2 write, 4 read, 6 both. */
  readonly perm: number;
  readonly order: boolean;
  /** Such as `message.type`. */
  readonly attributes: Readonly<Record<string, string>>;
}

export interface GroupSettings {
  readonly group: string;
  readonly consumeEnabled: boolean;
  readonly consumeBroadcast: boolean;
  readonly consumeOrderly: boolean;
  readonly retryTimesMax: number;
  readonly retryQueues: number;
  /** Absent when read: the defaults. Absent when written: the broker keeps what it has. */
  readonly retryPauses?: RetryPauses;
  /** When written, an undefined value removes one, and those that are not named stay. */
  readonly attributes?: Readonly<Record<string, string | undefined>>;
}

/** In milliseconds: a list, or pauses that grow. */
export type RetryPauses =
  | { readonly next: readonly number[] }
  | { readonly initial: number; readonly max: number; readonly multiplier: number };

export interface TopicContents {
  readonly topic: string;
  readonly kind: 'user' | 'retry' | 'deadLetter' | 'system';
  readonly queues: readonly QueueContents[];
  /** The store time of its newest message; absent if there is none, or the broker does not tell it. */
  readonly newestMs?: number;
  /** Its `retention.hours`. */
  readonly retentionHours?: number;
  /** Its keys are meant to stay, also after every group has read them. */
  readonly isCompacted?: boolean;
  /** Its lite topics. All other light queues are in the topic `%LMQ%`, which has no queues. */
  readonly light?: Omit<LightBacklog, 'topic'>;
  /** Its type is `LITE`, so its messages are meant to be read from its lite topics. */
  readonly isLiteParent?: boolean;
  /** What connected groups without offsets, such as broadcasting ones, have not pulled yet. */
  readonly unpulled?: ReadonlyMap<string, number>;
  /** Groups that were deleted and have left their offsets. */
  readonly deletedReaders?: readonly string[];
  /** It holds the retries of a group that was deleted. */
  readonly isOrphaned?: boolean;
}

/** The names that a broker group knows, and who reads what there. */
export interface Inventory {
  /** Of all kinds. */
  readonly topics: ReadonlySet<string>;
  /** The consumer groups of users. */
  readonly groups: ReadonlySet<string>;
  /** Those that have offsets, by topic. */
  readonly readers: ReadonlyMap<string, ReadonlySet<string>>;
  /** Those that have one in every queue, for each topic to which readers can be copied. */
  readonly begun: ReadonlyMap<string, ReadonlySet<string>>;
  readonly light: readonly LightBacklog[];
}

export interface Compared {
  readonly address: string;
  /** Addresses of the masters of all other groups; at least one. */
  readonly witnesses: readonly string[];
}

/** What only the broker at `address` has, and a person has given up. */
export interface Leftovers extends Compared {
  readonly topics: readonly string[];
  readonly groups: readonly string[];
  readonly users: readonly string[];
  /** Its own name and those of the witnesses. */
  readonly brokerNames: readonly string[];
  readonly nameServers: readonly string[];
  readonly clusterName: string;
}

export interface QueueContents {
  readonly queueId: number;
  /** Messages `[offsetMin, offsetMax)` are there. */
  readonly offsetMin: number;
  readonly offsetMax: number;
  /** The next message of each group that has consumed the topic on this broker. */
  readonly consumerOffsets: ReadonlyMap<string, number>;
}

interface Route {
  readonly from: string;
  readonly to: string;
  /** `to` has old data: its users stay as they are, and new readers begin after its messages. */
  readonly isReturning?: boolean;
}

export interface ReadersRoute extends Route {
  /** Without it, all topics that `to` has. */
  readonly topic?: string;
}

export interface CopyRoute extends Route {
  /** Topics that are not copied. */
  readonly exceptTopics?: readonly string[];
  /** Nothing that `to` already has is changed. */
  readonly onlyAdds?: boolean;
}

export interface Copied {
  readonly topics: number;
  readonly groups: number;
}
