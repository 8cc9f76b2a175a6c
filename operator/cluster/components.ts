/** The facts that a RocketMQCluster needs about its components, from the caches. Pure. */
import {
  type BrokerSetSpec,
  type Child,
  type ConditionType,
  conditionTypes,
  findPatienceMs,
  type Phase,
  type ProxyStatus,
  type ReasonOf,
  type RocketMQCluster,
  type SecuritySpec,
  type StalledReason,
} from '../../manifest/mod.ts';
import { type Condition, controllerOf, type KubeObject } from '../kube/mod.ts';
import { backupsOfComponent, type SetBackups } from '../workloads/backup/summary.ts';
import type { Release } from '../workloads/core/release.ts';
import type { RenderedBy } from '../workloads/core/rendered-by.ts';

/** The security fields as stored in the API server. If the CRD is older, defaults may be missing. */
export interface GivenSecurity {
  readonly tls?: RocketMQCluster['spec']['tls'];
  readonly brokerTls?: SecuritySpec['brokerTls'];
  readonly auth?: Partial<SecuritySpec['auth']> | undefined;
}

export interface LiveComponent extends KubeObject {
  readonly kind: Child['kind'];
  readonly spec: Release &
    GivenSecurity &
    Partial<Pick<BrokerSetSpec, 'durability' | 'groups' | 'replicas'>>;
  readonly status?: {
    readonly observedGeneration?: number;
    readonly phase?: Phase;
    readonly conditions?: readonly Condition[];
    readonly version?: string;
    readonly renderedBy?: RenderedBy;
    readonly volumeFloor?: string;
    readonly groups?: number;
    readonly readyGroups?: number;
    readonly replicas?: number;
    readonly readyReplicas?: number;
    readonly updatedReplicas?: number;
    readonly addresses?: readonly string[];
    readonly endpoints?: ProxyStatus['endpoints'];
  };
}

export interface Work {
  readonly reason: ReasonOf<'Reconciling'>;
  readonly message: string;
}

export interface LiveChild {
  readonly kind: Child['kind'];
  readonly name: string;
  readonly uid: string;
  readonly isDeleting: boolean;
  /** It changes only when it is the component's turn to upgrade. */
  readonly release: Release;
  /** Whether the component is ready with its current spec. */
  readonly isReady: boolean;
  /** Whether the component is ready and idle, and all its pods have its release. The next may then begin. */
  readonly isSettled: boolean;
  readonly isPaused?: boolean;
  readonly phase: Phase | undefined;
  readonly reason: string;
  readonly message: string;
  readonly stalled: { readonly reason: StalledReason; readonly message: string } | undefined;
  /** Problems that a person has to solve; the component may still be ready. */
  readonly problems: readonly Problem[];
  /** Why the component would not survive the loss of a node or zone. */
  readonly risks: readonly string[];
  /** Why it is unknown whether the component would survive that. */
  readonly doubts?: readonly string[];
  readonly work: Work | undefined;
  readonly version: string | undefined;
  /** The number in the component's spec that `kubectl scale` changes. */
  readonly scale?: number | undefined;
  readonly volumeFloor?: string | undefined;
  readonly groups: number;
  readonly readyGroups: number;
  readonly readyReplicas?: number | undefined;
  readonly addresses: readonly string[];
  readonly endpoints?: ProxyStatus['endpoints'];
  readonly annotations: Readonly<Record<string, string>>;
  readonly security: GivenSecurity;
  readonly backups?: SetBackups;
  /** Only for a broker set: the name prefix of its groups, and the number of group indexes in use. */
  readonly groupCount?: readonly [string, number];
}

export function liveChild(component: LiveComponent): LiveChild {
  const { kind, metadata, spec, status = {} } = component;
  const { groups = 0, readyGroups = 0, addresses = [] } = status;
  const isDeleting = metadata.deletionTimestamp !== undefined;
  const said = reportedState(component);
  const isSettled = said.isReady && !isDeleting && !concernsPods(said.work);
  return {
    kind,
    name: metadata.name,
    uid: metadata.uid,
    isDeleting,
    release: { version: spec.version, image: spec.image },
    ...said,
    problems: [...heldOf(component), ...said.problems],
    isReady: said.isReady && !isDeleting,
    isSettled: isSettled && !hasOutdatedPods(component, said),
    isPaused: isPaused(component),
    phase: status.phase,
    risks: risksOf(component),
    doubts: safetyMessages(component, 'Unknown'),
    scale: spec[scaleField(kind)],
    version: runningVersion(component, said),
    volumeFloor: status.volumeFloor,
    groups,
    readyGroups,
    readyReplicas: status.readyReplicas,
    addresses,
    endpoints: status.endpoints,
    annotations: metadata.annotations ?? {},
    security: { tls: spec.tls, brokerTls: spec.brokerTls, auth: spec.auth },
    ...backupsOfComponent(status),
    ...(kind === 'BrokerSet' && { groupCount: groupCountOf(metadata.name, component) }),
  };
}

function heldOf({ held }: LiveComponent): Problem[] {
  return held === undefined ? [] : [{ message: held.message }];
}

/** Whether the work changes pods. A wait for a Gateway may never end, and must not delay other steps. */
export function concernsPods(work: Work | undefined): boolean {
  return work !== undefined && work.reason !== 'Exposing';
}

export function scaleField(kind: Child['kind']): 'groups' | 'replicas' {
  return kind === 'BrokerSet' ? 'groups' : 'replicas';
}

interface Grouped {
  readonly spec?: Partial<Pick<BrokerSetSpec, 'groupPrefix' | 'groups' | 'retire'>>;
  readonly status?: { readonly groupStatus?: readonly { readonly index: number }[] };
}

/**
 * The groups' name prefix and the number of group indexes in use, including those of leaving groups.
 * The spec of `set` may lack its default values.
 */
export function groupCountOf(name: string, set: object): readonly [string, number] {
  const { spec = {}, status = {} } = set as Grouped;
  const { groupPrefix = name, groups = 1, retire = [] } = spec;
  const existing = (status.groupStatus ?? []).map(({ index }) => index + 1);
  return [groupPrefix, Math.max(groups + retire.length, ...existing)];
}

/** The version of all pods; undefined while they differ. A ready component may have no pods. */
function runningVersion({ spec, status = {} }: LiveComponent, { isReady }: ReportedState) {
  const { version, replicas = 0 } = status;
  return version ?? (isReady && replicas === 0 ? spec.version : undefined);
}

/** A paused or stalled component reports no work, even in the middle of a rolling update. */
function hasOutdatedPods(component: LiveComponent, said: ReportedState): boolean {
  const { spec, status: { replicas = 0, updatedReplicas = 0 } = {} } = component;
  const isHalted = isPaused(component) || said.stalled !== undefined;
  if (isHalted && updatedReplicas < replicas) return true;
  return spec.version !== undefined && runningVersion(component, said) !== spec.version;
}

function isPaused({ status: { conditions = [] } = {} }: LiveComponent): boolean {
  return conditions.some(({ type, reason }) => type === 'Paused' && reason === 'ByAnnotation');
}

type ReportedState = Pick<
  LiveChild,
  'isReady' | 'reason' | 'message' | 'stalled' | 'problems' | 'work'
>;

function reportedState({ metadata, status = {} }: LiveComponent): ReportedState {
  if (status.observedGeneration !== metadata.generation) {
    return notYetObserved('it has not processed its newest spec');
  }
  const { conditions = [] } = status;
  const ready = conditions.find(({ type }) => type === 'Ready');
  const stalled = conditions.find(({ type, status: is }) => type === 'Stalled' && is === 'True');
  return {
    isReady: ready?.status === 'True',
    reason: ready?.reason ?? 'Creating',
    message: messageOf(conditions, ready),
    stalled:
      stalled !== undefined && isStalledReason(stalled.reason)
        ? { reason: stalled.reason, message: stalled.message }
        : undefined,
    problems: problemsOf(conditions),
    work: workOf(conditions),
  };
}

const SAFE: readonly string[] = ['ReplicationHealthy', 'Spread'] satisfies ConditionType[];

const ASYNC = 'with durability: Async, the loss of a master loses acknowledged messages';

/** The risks in the component's spec and status. An outdated status counts too: pods move slowly. */
function risksOf(component: LiveComponent): string[] {
  const { durability, replicas = 1 } = component.spec;
  const reported = safetyMessages(component, 'False');
  return durability === 'Async' && replicas > 1 ? [...reported, ASYNC] : reported;
}

function safetyMessages({ status }: LiveComponent, wanted: Condition['status']): string[] {
  return (status?.conditions ?? [])
    .filter(({ type, status: is }) => SAFE.includes(type) && is === wanted)
    .map(({ message }) => message);
}

/** Why the component is not ready. Includes pending claims, because pods cannot start without them. */
function messageOf(conditions: readonly Condition[], ready: Condition | undefined): string {
  if (ready === undefined) return 'it has no status yet';
  const volumes = conditions.find(({ type }) => type === 'VolumesReady');
  const isHeldUp = ready.status !== 'True' && volumes?.status === 'False';
  return isHeldUp ? `${ready.message}; ${volumes.message}` : ready.message;
}

/** The state of a component that has not processed its newest spec. */
export function notYetObserved(message: string): ReportedState {
  const work = { reason: 'Applying', message } as const;
  return { isReady: false, reason: 'NotReady', message, stalled: undefined, problems: [], work };
}

/** The component's work in progress. A ready component may have some, such as a rolling update. */
function workOf(conditions: readonly Condition[]): Work | undefined {
  const said = conditions.find(({ type, status }) => type === 'Reconciling' && status === 'True');
  if (said === undefined) return undefined;
  const { reason, message } = said;
  return { reason: isWorkReason(reason) ? reason : 'Applying', message };
}

function isWorkReason(reason: string): reason is Work['reason'] {
  return Object.hasOwn(conditionTypes.Reconciling.reasons, reason);
}

function isStalledReason(reason: string): reason is StalledReason {
  return Object.hasOwn(conditionTypes.Stalled.reasons, reason);
}

export function isOwn(component: KubeObject, cluster: KubeObject): boolean {
  return controllerOf(component)?.uid === cluster.metadata.uid;
}

/**
 * Whether the component was left behind by a cluster of the same name that was deleted with
 * `--cascade=orphan`. Such a component has no owner, and may be adopted.
 */
export function isOrphan(component: KubeObject, cluster: KubeObject, label: string): boolean {
  const { name } = cluster.metadata;
  return controllerOf(component) === undefined && component.metadata.labels?.[label] === name;
}

// The problems that only a person can solve, by the column `needsPerson` of the conditions.

export interface Problem {
  readonly message: string;
  /** Until this time, the problem may pass by itself. */
  readonly mayPassUntilMs?: number;
}

type Said = Pick<Condition, 'message' | 'reason' | 'type'> & Partial<Condition>;

export function problemsOf(conditions: readonly Said[]): Problem[] {
  return conditions.flatMap(({ type, reason, message, lastTransitionTime = '' }): Problem[] => {
    const patienceMs = findPatienceMs(type, reason);
    if (patienceMs === undefined) return [];
    if (patienceMs === 0) return [{ message }];
    return [{ message, mayPassUntilMs: Date.parse(lastTransitionTime) + patienceMs }];
  });
}

/** The messages of the problems that need a person now, each once. */
export function dueMessages(problems: readonly Problem[], nowMs: number): string[] {
  const due = problems.filter(({ mayPassUntilMs = nowMs }) => mayPassUntilMs <= nowMs);
  return [...new Set(due.map(({ message }) => message))];
}
