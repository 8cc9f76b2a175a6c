/**
 * Decides in which order clusters are upgraded after an operator upgrade. This concerns clusters whose
 * spec names no version. They get the operator's version one at a time, and each must be ready for a
 * while before the next begins. So a faulty version affects only one cluster. Clusters that only get
 * new pod templates wait in the same queue. Pure.
 */
import { annotations, type ClusterStatus, type ReasonOf } from '../../../manifest/mod.ts';
import { type KubeObject, timeText } from '../../kube/mod.ts';
import type { Release } from '../../workloads/core/release.ts';
import { hasTurn, isOfFormerOperator } from '../../workloads/core/rendered-by.ts';
import { type LiveComponent, liveChild } from '../components.ts';
import { isOpen } from './upgrade-window.ts';

export interface LiveCluster extends KubeObject {
  readonly spec?: Release & {
    readonly nameServer?: Release;
    readonly controller?: Release;
    readonly brokerSets?: readonly Release[];
    readonly proxy?: Release;
  };
  readonly status?: ClusterStatus;
}

export interface TurnOptions {
  /** The pause between the end of one upgrade and the beginning of the next. */
  readonly pauseMs: number;
  /** Whether a person must start the upgrade of each cluster. */
  readonly isSupervised: boolean;
  /** When an upgrade may begin, as in `upgrade-window.ts`. */
  readonly window: string;
}

export interface Wait {
  readonly reason: ReasonOf<'UpgradePending'>;
  readonly message: string;
}

interface Now extends TurnOptions {
  readonly version: string;
  readonly nowMs: number;
  readonly renewalOf: (cluster: LiveCluster) => TemplateRollout;
}

/** Why the cluster `own` must wait for its upgrade or new pod templates; otherwise undefined. */
export function waitForTurn(
  own: LiveCluster,
  all: readonly LiveCluster[],
  now: Now,
): Wait | undefined {
  const { version, nowMs, isSupervised, window, renewalOf } = now;
  if (!isDue(own, now) || hasBegun(own) || renewalOf(own).isUnderWay) return undefined;
  const available = isBehind(own, version)
    ? `version ${version} is available`
    : `a restart with the pod templates of operator ${version} is due`;
  if (isSupervised && !isApproved(own, version)) {
    const message = `${available}: annotate the cluster with ${annotations.upgradeTo.name}=${version} when it may begin`;
    return { reason: 'Supervised', message };
  }
  if (!isOpen(window, nowMs)) {
    return {
      reason: 'WaitsForWindow',
      message: `${available}: it begins in the window ${window} UTC`,
    };
  }
  const others = all.filter(
    (one) => one.metadata.uid !== own.metadata.uid && !isDeleting(one) && hasSameOperator(one, own),
  );
  const wait = waitForOthers(own, others, now);
  return wait && { ...wait, message: `${available}: ${wait.message}` };
}

function waitForOthers(
  own: LiveCluster,
  others: readonly LiveCluster[],
  now: Now,
): Wait | undefined {
  const { version, nowMs, pauseMs, isSupervised, renewalOf } = now;
  const following = others.filter(followsOperator);
  const busy =
    following.find((one) => isUpgrading(one, version)) ??
    others.find((one) => renewalOf(one).isUnderWay);
  if (busy !== undefined) {
    return { reason: 'WaitsForTurn', message: `${nameOf(busy)} has to be ready with it first` };
  }
  const mayGo = (one: LiveCluster): boolean =>
    isDue(one, now) && !isHeldUp(one) && (!isSupervised || isApproved(one, version));
  const [first = own] = [own, ...others.filter(mayGo)].toSorted(byName);
  if (first !== own) return { reason: 'WaitsForTurn', message: `${nameOf(first)} gets it first` };
  const upgraded = following.filter(({ status }) => status?.version === version).map(readySinceMs);
  const untilMs = Math.max(...upgraded, ...others.map((one) => renewalOf(one).endedMs)) + pauseMs;
  if (untilMs <= nowMs) return undefined;
  return { reason: 'WaitsForPause', message: `it begins at ${timeText(untilMs)}` };
}

/** A new version of only one component, which a person has asked for, is not the cluster's turn. */
function hasBegun({ status: { upgrade } = {} }: LiveCluster): boolean {
  return upgrade !== undefined && upgrade.to !== upgrade.from;
}

function isDue(cluster: LiveCluster, { version, renewalOf }: Now): boolean {
  return isBehind(cluster, version) || renewalOf(cluster).next !== undefined;
}

/**
 * Whether any component gets its version from the operator. A cluster that names its own image still
 * gets the version as a pod label, and a changed label restarts the pods.
 */
function followsOperator(cluster: LiveCluster): boolean {
  const { version, nameServer = {}, controller = {}, brokerSets = [], proxy } = cluster.spec ?? {};
  // A cluster may have controllers without the block `controller`.
  const hasControllers = cluster.status?.components?.some(({ kind }) => kind === 'Controller');
  const blocks = [nameServer, ...brokerSets, proxy, hasControllers ? controller : undefined];
  const isLeftOpen = blocks.some((block) => block !== undefined && block.version === undefined);
  return version === undefined && isLeftOpen && !isDeleting(cluster);
}

function isDeleting({ metadata }: LiveCluster): boolean {
  return metadata.deletionTimestamp !== undefined;
}

/** Whether one operator manages both clusters. True if `one` has no operator yet. */
function hasSameOperator(one: LiveCluster, other: LiveCluster): boolean {
  const [first, second] = [one, other].map(
    ({ metadata }) => metadata.annotations?.[annotations.operator.name],
  );
  return first === undefined || first === second;
}

function isBehind(cluster: LiveCluster, version: string): boolean {
  const { status } = cluster;
  return followsOperator(cluster) && status?.version !== undefined && status.version !== version;
}

/** Whether an upgrade runs, or may have failed: the cluster has `version` but is not ready. */
function isUpgrading({ status }: LiveCluster, version: string): boolean {
  if (status === undefined || isSuspended(status)) return false;
  return status.upgrade !== undefined || (status.version === version && !isReady(status));
}

function isReady({ conditions = [] }: ClusterStatus): boolean {
  return conditions.some(({ type, status }) => type === 'Ready' && status === 'True');
}

function isSuspended({ conditions = [] }: ClusterStatus): boolean {
  return conditions.some(({ type, reason }) => type === 'Ready' && reason === 'Suspended');
}

function readySinceMs({ status }: LiveCluster): number {
  const ready = status?.conditions?.find(({ type }) => type === 'Ready');
  return ready === undefined ? 0 : Date.parse(ready.lastTransitionTime);
}

/** Whether the cluster may be stuck until a person acts. Other clusters do not wait for it. */
function isHeldUp({ metadata, status }: LiveCluster): boolean {
  const isPaused = metadata.annotations?.[annotations.paused.name] === 'true';
  return isPaused || status?.conditions?.some(({ type }) => type === 'Stalled') === true;
}

function isApproved({ metadata }: LiveCluster, version: string): boolean {
  return metadata.annotations?.[annotations.upgradeTo.name] === version;
}

function nameOf({ metadata }: LiveCluster): string {
  return `${metadata.namespace}/${metadata.name}`;
}

function byName(one: LiveCluster, other: LiveCluster): number {
  return nameOf(one) < nameOf(other) ? -1 : 1;
}

// Rolls out the pod templates of a new operator version to a cluster, one component at a time. If a
// component's templates have not changed, it reports that in its first reconcile and is skipped.

export interface TemplateRollout {
  /** The component to update next; undefined while another component is being updated. */
  readonly next?: LiveComponent | undefined;
  readonly isUnderWay: boolean;
  /** When the last component finished its update; 0 if none has finished. */
  readonly endedMs: number;
}

/** `components` must be in upgrade order. A component is updated only when it is ready. */
export function templateRolloutOf(
  components: readonly LiveComponent[],
  operator: string,
): TemplateRollout {
  const left = components.filter((one) => isOfFormerOperator(one, operator) && !isAtRest(one));
  if (left.some((one) => hasTurn(one, operator))) return { isUnderWay: true, endedMs: 0 };
  const next = left.find((one) => liveChild(one).isReady);
  const ends = components
    .filter((one) => hasTurn(one, operator) && !isOfFormerOperator(one, operator))
    .flatMap(({ status }) => status?.renderedBy?.since ?? [])
    .map((since) => Date.parse(since));
  return { next, isUnderWay: next !== undefined && ends.length > 0, endedMs: Math.max(0, ...ends) };
}

/** Whether the component is paused, suspended or being deleted. Other components do not wait for it. */
function isAtRest({ metadata, status }: LiveComponent): boolean {
  const isPaused = metadata.annotations?.[annotations.paused.name] === 'true';
  return isPaused || status?.phase === 'Suspended' || metadata.deletionTimestamp !== undefined;
}
