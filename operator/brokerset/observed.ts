/**
 * An observed broker set: its objects in Kubernetes, and the answers of brokers and name servers.
 * Plain data, so that plans are functions of it. `undefined` is unknown, never "bad".
 */
import {
  type BrokerSet,
  type BrokerSetStatus,
  type Condition,
  type GroupStatus,
  isDledger,
  type Properties,
} from '../../manifest/mod.ts';
import type {
  BrokerFacts,
  BrokerSite,
  ElectionPreview,
  Inventory,
  Replica,
  ReplicaSet,
  Settings,
  TopicContents,
  TopicSettings,
} from '../admin/mod.ts';
import type { GroupBucket } from '../backup/groups.ts';
import { isNew, isServing, type ObservedUnit } from '../workload/unit.ts';

/** How many name servers there are, how many answered, and how many have routes to the group. */
export interface Routes {
  readonly asked: number;
  readonly answered: number;
  readonly leading: number;
}

/** A broker of a group. It has the name of its pod. */
export interface ObservedBroker extends ObservedUnit {
  readonly group: string;
  /** 0 if the broker says that it is the master. */
  readonly brokerId: number | undefined;
  /** What the controllers know of the broker. */
  readonly replica: Replica | undefined;
  /** What the broker says about its store; undefined: no answer. */
  readonly facts: BrokerFacts | undefined;
  /** Present only if the broker says that it is the elected broker of one of two sites. */
  readonly site?: BrokerSite | undefined;
  /** The number of kept messages that the other site lacked at a promotion; absent if unknown. */
  readonly lostMessages?: number;
}

/**
 * A broker group that is wanted or has any objects. Clients see its master, so its pod, answers and
 * settings are those of the master; its claims are those of all brokers.
 */
export interface ObservedGroup extends ObservedUnit {
  readonly index: number;
  /** By ordinal. */
  readonly brokers: readonly ObservedBroker[];
  /** What the controllers know of the group; undefined if they do not answer or do not know it. */
  readonly replicas: ReplicaSet | undefined;
  /** What a forced election would do; queried only while the group has no master. */
  readonly preview?: ElectionPreview | undefined;
  /** What its master says about its store. */
  readonly facts: BrokerFacts | undefined;
  /** The group's current `broker.conf`. */
  readonly file: Properties | undefined;
  /**
   * Why the node evicted a pod that the last status names; looked up only when that pod is gone.
   */
  readonly eviction: string | undefined;
  readonly routes: Routes;
  /** Queried only while the set scales. */
  readonly topics: readonly TopicSettings[] | undefined;
  readonly inventory: Inventory | undefined;
  /** Queried only for the next group to leave, returning groups, and histories due for a check. */
  readonly contents: readonly TopicContents[] | undefined;
  /** Queried only for a group that returns. */
  readonly leftoverUsers?: readonly string[] | undefined;
  readonly was: GroupStatus | undefined;
  /** Only with `backup` or `restore`. */
  readonly bucket?: GroupBucket;
  /** With a second site. The elected broker of a standby counts as its master. */
  readonly site?: BrokerSite | undefined;
  /** The settings of the elected broker at the other site; queried at a standby, or during a removal. */
  readonly peerSettings?: Settings | undefined;
  /** The lost messages of that elected broker; queried only while the group leaves. */
  readonly peerLostMessages?: number;
  /** What a broker of the group at the other site says; queried only while no master is here. */
  readonly peerSite?: BrokerSite;
}

export interface ObservedSite {
  /** Whether the other site decides which groups there are. */
  readonly isFollowing: boolean;
  /** This site was the primary, and no broker confirms that it still is. */
  readonly isInDoubt: boolean;
  readonly followed: BrokerSetStatus['followed'];
  /** The group indexes that the spec itself asks for, separated by commas. */
  readonly written: string;
  /** The indexes of groups that only the primary has. Only a RocketMQCluster finds them. */
  readonly newIndexes: readonly number[] | undefined;
  /** The groups that the other site lists; none while it does not answer. */
  readonly peerGroups: readonly string[];
}

/** A group of another set of the same cluster, which clients may have used. */
export interface OtherGroup {
  readonly set: string;
  readonly name: string;
  /** The address of the group's master; undefined if no master answers. */
  readonly address: string | undefined;
  readonly inventory: Inventory | undefined;
  readonly takesMessages: boolean;
  readonly topics: readonly TopicSettings[] | undefined;
}

export interface Observed {
  readonly brokerSet: BrokerSet;
  /** The set is being deleted. It disappears when all its groups are gone. */
  readonly isDeleting: boolean;
  /** The set is deleted without a drain, and only waits until its tiered messages are deleted. */
  readonly skipsDrain?: boolean;
  /** The UID of the set's RocketMQCluster, or else of the set itself. */
  readonly uid: string;
  readonly nowMs: number;
  readonly version: string;
  /** Whether serving pods stay although their templates have changed: see `rendered-by.ts`. */
  readonly keepsPods?: boolean | undefined;
  /** host:port of each name server; undefined if the NameServer that the spec names does not exist. */
  readonly nameServers: readonly string[] | undefined;
  /**
   * host:port of each controller; undefined if the Controller that the spec names does not exist, and
   * empty if the spec names none.
   */
  readonly controllers: readonly string[] | undefined;
  /** How long the Controller that the spec names waits for a heartbeat. */
  readonly heartbeatMs?: number | undefined;
  /** Address of the controller that leads; undefined if none answers as the leader. */
  readonly leader: string | undefined;
  readonly areControllersRolling?: boolean;
  readonly site?: ObservedSite | undefined;
  /** The groups that the set took over from a second site that has since been removed. */
  readonly inherited?: BrokerSetStatus['followed'];
  /** By index. */
  readonly groups: readonly ObservedGroup[];
  /** Queried only while the set scales. */
  readonly otherGroups: readonly OtherGroup[];
  /** Whether the storage class lets volumes grow. */
  readonly isExpandable: boolean | undefined;
  readonly conditions: readonly Condition[];
}

/** The fields of a group that are known before its brokers have answered. */
export type GroupObjects = Omit<ObservedGroup, FieldsOfBrokers>;
type FieldsOfBrokers =
  | 'answers'
  | 'brokers'
  | 'creationFailure'
  | 'facts'
  | 'node'
  | 'pod'
  | 'replicas'
  | 'settings';

/** The group as clients see it. Without a master it counts as silent, even if its brokers answer. */
export function groupOf(
  objects: GroupObjects,
  brokers: readonly ObservedBroker[],
  replicas: ReplicaSet | undefined,
): ObservedGroup {
  const master = brokers.find(({ membership }) => membership?.isLeader === true);
  const shown = master ?? brokers.find((broker) => !isServing(broker)) ?? brokers[0];
  return {
    ...objects,
    brokers,
    replicas,
    pod: shown?.pod,
    node: shown?.node ?? 'Unknown',
    creationFailure: shown?.creationFailure,
    answers: master?.answers,
    settings: master?.settings,
    facts: master?.facts,
    site: master?.site,
  };
}

/** The group's number of brokers, even while they are suspended; undefined if it never had any. */
export function brokerCount({ set, was }: Pick<ObservedGroup, 'set' | 'was'>): number | undefined {
  return set !== undefined && set.replicas > 0 ? set.replicas : was?.brokers;
}

export type ReplicaSpec = Pick<BrokerSet['spec'], 'backup' | 'election' | 'replicas' | 'tiering'>;

type GroupState = Pick<ObservedGroup, 'isWanted' | 'set' | 'was'>;

/** Whether the group was removed, and only serves its tiered messages until they expire. */
export function servesHistory({ isWanted, was }: Omit<GroupState, 'set'>): boolean {
  return !isWanted && was?.drain?.step === 'History';
}

/** Whether the group's pods are repaired and get new templates. Most steps of a removal need neither. */
export function isLookedAfter({ isWanted, was }: Omit<GroupState, 'set'>): boolean {
  return isWanted || ['TimedOut', 'History', 'Discarding'].includes(was?.drain?.step ?? '');
}

/**
 * The number of brokers of a group that only serves its history; 0 if no history is kept. The open log
 * file, the offsets and the catalog exist only on volumes, so a single broker needs backups.
 */
export function historyReplicas(spec: ReplicaSpec): number {
  const { backup, replicas, tiering } = spec;
  if (tiering === undefined || tiering.discard === true) return 0;
  const wanted = tiering.historyReplicas ?? (backup === undefined ? 2 : 1);
  return wanted > 0 && isDledger(spec) ? replicas : Math.min(wanted, replicas);
}

/** The spec as it applies to a group. A group that is being removed keeps its number of brokers. */
export function specOf<Spec extends ReplicaSpec>(group: GroupState, spec: Spec): Spec {
  if (group.isWanted) return spec;
  const ofHistory = servesHistory(group) ? historyReplicas(spec) : 0;
  return { ...spec, replicas: ofHistory || (brokerCount(group) ?? spec.replicas) };
}

/** Whether the group has any object in Kubernetes besides claims. */
export function hasObjects({
  set,
  brokers,
  file,
}: Pick<ObservedGroup, 'set' | 'file'> & {
  readonly brokers: readonly Pick<ObservedBroker, 'pod'>[];
}): boolean {
  return set !== undefined || file !== undefined || brokers.some(({ pod }) => pod !== undefined);
}

/**
 * Whether the group keeps running without the spec's controllers until they have a leader. A broker
 * with controllers takes no messages before a controller has answered.
 */
export function waitsForLeader(
  { file }: ObservedGroup,
  { controllers, leader }: Observed,
): boolean {
  const hasNone = file !== undefined && file['controllerAddr'] === undefined;
  return hasNone && leader === undefined && (controllers ?? []).length > 0;
}

/** Whether all name servers have answered and none has a route to the group. */
export function isUnrouted({ routes: { asked, answered, leading } }: ObservedGroup): boolean {
  return asked > 0 && answered === asked && leading === 0;
}

/**
 * Whether an answering name server lacks a route to the group. A new group also needs at least one
 * name server with a route.
 */
export function isMissingRoutes(group: ObservedGroup): boolean {
  const { answered, leading } = group.routes;
  return leading < answered || (isNew(group) && leading === 0);
}

/** Whether a broker with these settings lets clients write. */
export function takesWrites(settings: Settings | undefined): boolean {
  return (Number(settings?.['brokerPermission']) & MAY_WRITE) !== 0;
}

const MAY_WRITE = 2;
