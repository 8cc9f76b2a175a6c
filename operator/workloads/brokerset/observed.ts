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
} from '../../../manifest/mod.ts';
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
} from '../../admin/mod.ts';
import type { Stall } from '../../kube/mod.ts';
import type { GroupBucket } from '../backup/group.ts';
import { isNew, isServing, type ObservedUnit } from '../core/unit.ts';

/** How many name servers there are, how many answered, and how many have routes to the group. */
export interface Routes {
  readonly asked: number;
  readonly answered: number;
  readonly leading: number;
}

/** A broker of a group. The broker has the same name as its pod. */
export interface ObservedBroker extends ObservedUnit {
  readonly group: string;
  /** 0 if the broker says that it is the master. */
  readonly brokerId: number | undefined;
  /** What the controllers know of the broker. */
  readonly replica: Replica | undefined;
  /** What the broker says about its store; undefined: no answer. */
  readonly facts: BrokerFacts | undefined;
  /** Present only if there are two sites, and the broker reports that it is elected at this site. */
  readonly site?: BrokerSite | undefined;
  /** Number of stored messages that the other site lacked when it was promoted; absent if unknown. */
  readonly lostMessages?: number;
}

/**
 * A broker group that is wanted or has any objects. The group's pod, answers and settings are taken
 * from its master, because clients see the master. The claims come from all brokers.
 */
export interface ObservedGroup extends ObservedUnit {
  readonly index: number;
  /** Whether the spec lacks the group, and only its undrained claims exist so far. */
  readonly isAdopted?: boolean;
  /** Sorted by ordinal. */
  readonly brokers: readonly ObservedBroker[];
  /** What the controllers know of the group; undefined if they do not answer or do not know it. */
  readonly replicas: ReplicaSet | undefined;
  /** What a forced election would do; queried only while the group has no working master. */
  readonly preview?: ElectionPreview | undefined;
  readonly facts: BrokerFacts | undefined;
  readonly file: Properties | undefined;
  /** Why a node evicted a pod that the last status lists. Looked up only after the pod is gone. */
  readonly eviction: string | undefined;
  readonly routes: Routes;
  /** Queried only while the set scales. */
  readonly topics: readonly TopicSettings[] | undefined;
  readonly inventory: Inventory | undefined;
  /** Queried only if the group is next to leave, is returning, or its history is due for a check. */
  readonly contents: readonly TopicContents[] | undefined;
  /** Queried only for a returning group. */
  readonly leftoverUsers?: readonly string[] | undefined;
  readonly was: GroupStatus | undefined;
  /** Absent if the set has no `backup`, and never had `restore`. */
  readonly bucket?: GroupBucket;
  /** Present only if there is a second site. At a standby, the elected broker counts as master. */
  readonly site?: BrokerSite | undefined;
  /** The settings of the elected broker at the other site; queried at a standby, or during a removal. */
  readonly peerSettings?: Settings | undefined;
  /** `lostMessages` of the other site's elected broker; queried only while the group is leaving. */
  readonly peerLostMessages?: number;
  /** The report of this group's broker at the other site; queried only if this site has no master. */
  readonly peerSite?: BrokerSite;
}

export interface ObservedSite {
  /** Whether the other site decides which groups there are. */
  readonly isFollowing: boolean;
  /** Whether this site was the primary, but no broker confirms that it still is. */
  readonly isInDoubt: boolean;
  readonly followed: BrokerSetStatus['followed'];
  /** The group indexes that the spec itself asks for, separated by commas. */
  readonly written: string;
  /** Indexes of the groups that only the primary has. Known only if there is a RocketMQCluster. */
  readonly newIndexes: readonly number[] | undefined;
  /** The groups that the other site lists; none while it does not answer. */
  readonly peerGroups: readonly string[];
}

/** A broker group that belongs to another set of the cluster, and that clients may have used. */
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
  /** Whether serving pods are kept although their templates have changed. See `rendered-by.ts`. */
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
  /** Sorted by index. */
  readonly groups: readonly ObservedGroup[];
  /** Queried only while the set scales. */
  readonly otherGroups: readonly OtherGroup[];
  /** Whether another set of the cluster stays, and is to have groups. */
  readonly hasOtherSet?: boolean;
  /** The next `status.restore`. */
  readonly restore?: BrokerSetStatus['restore'];
  /** The groups in the backups that no set restores. */
  readonly leftOut?: readonly string[];
  /** Reports the undrained claims that the set cannot adopt. */
  readonly unusedClaims?: Stall | undefined;
  /** Whether the storage class lets volumes grow. */
  readonly isExpandable: boolean | undefined;
  readonly conditions: readonly Condition[];
}

/** The fields of a group that are known before its brokers have answered. */
export type GroupObjects = Omit<ObservedGroup, FieldsOfBrokers>;
type FieldsOfBrokers =
  'answers' | 'brokers' | 'creationFailure' | 'facts' | 'node' | 'pod' | 'replicas' | 'settings';

/** Builds the group as clients see it. If it has no master, the group counts as not answering. */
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

/**
 * The number of brokers of a group that only serves its history; 0 if no history is kept. The default
 * is two, as the open log file, offsets and catalog are not tiered. With backups, it is one.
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

/** Claims count only if they are adopted, because a removed group leaves its claims behind. */
export function hasObjects({
  set,
  brokers,
  file,
  isAdopted = false,
}: Pick<ObservedGroup, 'set' | 'file' | 'isAdopted'> & {
  readonly brokers: readonly Pick<ObservedBroker, 'pod'>[];
}): boolean {
  const hasPod = brokers.some(({ pod }) => pod !== undefined);
  return isAdopted || set !== undefined || file !== undefined || hasPod;
}

/**
 * Whether the group keeps running without controllers until the spec's controllers have a leader. A
 * broker that is configured with controllers refuses messages until a controller has answered.
 */
export function waitsForLeader(
  { file }: ObservedGroup,
  { controllers, leader }: Observed,
): boolean {
  const hasNone = file !== undefined && file['controllerAddr'] === undefined;
  return hasNone && leader === undefined && (controllers ?? []).length > 0;
}

export function isUnrouted({ routes: { asked, answered, leading } }: ObservedGroup): boolean {
  return asked > 0 && answered === asked && leading === 0;
}

/**
 * Whether some name server answered but has no route to the group. For a new group, also true if no
 * name server has answered.
 */
export function isMissingRoutes(group: ObservedGroup): boolean {
  const { answered, leading } = group.routes;
  return leading < answered || (isNew(group) && leading === 0);
}

export function takesWrites(settings: Settings | undefined): boolean {
  return (Number(settings?.['brokerPermission']) & MAY_WRITE) !== 0;
}

const MAY_WRITE = 2;
