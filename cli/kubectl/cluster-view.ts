/** Computes the data that `status` shows about a cluster, also as JSON, from its objects. Pure. */
import {
  annotations,
  type ClusterStatus,
  type Condition,
  type ConditionType,
  type Gate,
  type GroupStatus,
  gates,
} from '../../manifest/mod.ts';
import type { BrokerSetObject, ComponentObject, LiveCluster } from './objects.ts';
import type { OperatorLiveness } from './operator-liveness.ts';

export interface ClusterView {
  readonly namespace: string;
  readonly name: string;
  /** `Partly` means that only some broker groups accept messages, or that no proxy is ready. */
  readonly serves: 'Yes' | 'Partly' | 'Unknown' | 'No';
  readonly groups: number;
  readonly readyGroups: number;
  readonly version: string | null;
  readonly phase: string | null;
  readonly paused: boolean;
  /** Whether an operator is running. If not, the other fields may be outdated. */
  readonly operator: OperatorLiveness;
  /** What a person has to do. */
  readonly needsAction: string | null;
  readonly notReady: string | null;
  /** Why the cluster would not survive the loss of a node or zone. */
  readonly atRisk: string | null;
  /** Why the drain of a node has to wait. */
  readonly blockedEvictions: readonly string[];
  readonly waitingUpgrade: string | null;
  readonly work: readonly WorkView[];
  readonly components: readonly ComponentView[];
  readonly brokerGroups: readonly GroupView[];
  /** The addresses at which clients reach the cluster's proxies. */
  readonly proxyEndpoints: readonly { readonly name: string; readonly address: string }[];
  readonly dashboard: NonNullable<ClusterStatus['dashboard']> | null;
}

export interface WorkProgress {
  readonly isDone: boolean;
  readonly text: string;
}

interface WorkView {
  readonly component: string;
  readonly reason: string;
  readonly message: string;
  /** What the next step waits for. */
  readonly gates: readonly { readonly name: string; readonly opens: string }[];
}

interface ComponentView {
  readonly kind: string;
  readonly name: string;
  readonly phase: string | null;
  readonly pods: number;
  /** The number of pods that the spec asks for, plus the pods of groups that are being removed. */
  readonly wantedPods: number;
  readonly readyPods: number;
  readonly version: string | null;
}

interface GroupView {
  readonly name: string;
  readonly phase: string | null;
  /** Pod of the master. */
  readonly master: string | null;
  /** The ready pods that do not answer the operator. One of them may be the master. */
  readonly silent: readonly string[];
  readonly brokers: number;
  /** Null if it is unknown. */
  readonly inSync: number | null;
}

export function clusterView(
  { cluster, components }: LiveCluster,
  operator: OperatorLiveness,
): ClusterView {
  const { metadata, status = {} } = cluster;
  const sets = components.filter(isBrokerSet);
  const groups = wantedGroups({ cluster, components });
  const readyGroups = sets.reduce((sum, set) => sum + (set.status?.readyGroups ?? 0), 0);
  const { conditions } = status;
  const ready = findCondition(conditions, 'Ready');
  return {
    namespace: metadata.namespace,
    name: metadata.name,
    serves: isUnanswered(sets, ready) ? 'Unknown' : servesOf(components, { groups, readyGroups }),
    groups,
    readyGroups,
    version: status.version ?? null,
    phase: status.phase ?? null,
    paused: metadata.annotations?.[annotations.paused.name] === 'true',
    operator,
    needsAction: messageIf(conditions, 'NeedsAction') ?? messageIf(conditions, 'Stalled'),
    notReady: ready?.status === 'True' ? null : (ready?.message ?? 'no operator has looked at it'),
    atRisk: messageIf(conditions, 'Redundant', 'False'),
    blockedEvictions: components.flatMap((one) => {
      const message = messageIf(one.status?.conditions, 'EvictionBlocked');
      return message === null ? [] : [`${shownName(one)}: ${message}`];
    }),
    waitingUpgrade: messageIf(conditions, 'UpgradePending'),
    work: components.flatMap(workOf),
    components: components.map(componentView),
    brokerGroups: sets.flatMap((set) =>
      (set.status?.groupStatus ?? []).map((group) => groupView(group, set)),
    ),
    proxyEndpoints: proxyEndpointsOf(cluster),
    dashboard: status.dashboard ?? null,
  };
}

export function isBrokerSet(component: ComponentObject): component is BrokerSetObject {
  return component.kind === 'BrokerSet';
}

export function findCondition(
  conditions: readonly Condition[] | undefined,
  type: ConditionType,
): Condition | undefined {
  return conditions?.find((one) => one.type === type);
}

function messageIf(
  conditions: readonly Condition[] | undefined,
  type: ConditionType,
  status: Condition['status'] = 'True',
): string | null {
  const found = findCondition(conditions, type);
  return found?.status === status ? found.message : null;
}

/** The number of groups that the spec asks for, even in sets that do not exist yet. */
function wantedGroups({ cluster: { metadata, spec }, components }: LiveCluster): number {
  return spec.brokerSets.reduce((sum, { name, groups }) => {
    const set = components
      .filter(isBrokerSet)
      .find((one) => one.metadata.name === `${metadata.name}-${name}`);
    return sum + (groups ?? set?.spec.groups ?? 1);
  }, 0);
}

function proxyEndpointsOf({ status }: LiveCluster['cluster']): ClusterView['proxyEndpoints'] {
  return status?.endpoints?.filter(({ name }) => name.startsWith('proxy-')) ?? [];
}

/** Whether all that speaks against the cluster is that brokers do not answer the operator. */
function isUnanswered(sets: readonly BrokerSetObject[], ready: Condition | undefined): boolean {
  const readiness = sets.map(({ status }) => findCondition(status?.conditions, 'Ready'));
  return ready?.reason === 'NoAnswer' && readiness.some((one) => one?.reason === 'NoAnswer');
}

/** Whether the cluster serves clients, which takes at least one name server and one broker group. */
function servesOf(
  components: readonly ComponentObject[],
  { groups, readyGroups }: { readonly groups: number; readonly readyGroups: number },
): ClusterView['serves'] {
  const hasNameServer = components.some(
    ({ kind, status }) => kind === 'NameServer' && (status?.readyReplicas ?? 0) > 0,
  );
  if (!hasNameServer || readyGroups === 0) return 'No';
  const lacksProxy = components.some(
    ({ kind, status }) =>
      kind === 'Proxy' && status?.phase !== 'Ready' && (status?.readyReplicas ?? 0) === 0,
  );
  return readyGroups < groups || lacksProxy ? 'Partly' : 'Yes';
}

export function shownName({ kind, metadata }: Pick<ComponentObject, 'kind' | 'metadata'>): string {
  return `${kind}/${metadata.name}`;
}

/** The work in progress. A removal that only waits for consumers counts as work too. */
export function workOf(component: ComponentObject): WorkView[] {
  const { conditions, gates: held = [] } = component.status ?? {};
  return (['Reconciling', 'DrainBlocked'] as const).flatMap((type) => {
    const condition = findCondition(conditions, type);
    if (condition?.status !== 'True') return [];
    const { reason, message } = condition;
    const holding = type === 'Reconciling' ? held.map(gateView) : [];
    return [{ component: shownName(component), reason, message, gates: holding }];
  });
}

function gateView(name: string): WorkView['gates'][number] {
  return { name, opens: Object.hasOwn(gates, name) ? gates[name as Gate].doc : '' };
}

function wantedPods(component: ComponentObject): number {
  if (!isBrokerSet(component)) return component.spec?.replicas ?? component.status?.replicas ?? 0;
  const { spec, status } = component;
  return spec.suspend === true ? 0 : Math.max(spec.groups, status?.groups ?? 0) * spec.replicas;
}

function componentView(component: ComponentObject): ComponentView {
  const { kind, metadata, status = {} } = component;
  return {
    kind,
    name: metadata.name,
    phase: status.phase ?? null,
    pods: status.replicas ?? 0,
    wantedPods: wantedPods(component),
    readyPods: status.readyReplicas ?? 0,
    version: status.version ?? null,
  };
}

function groupView(group: GroupStatus, { spec }: BrokerSetObject): GroupView {
  return {
    name: group.name,
    phase: group.phase ?? null,
    master: group.master?.pod ?? null,
    silent: silentPods(group),
    brokers: spec.replicas,
    inSync: group.inSync ?? null,
  };
}

/** The API server drops empty lists, so `members` may be missing. */
function silentPods({ members = [] }: Partial<GroupStatus>): string[] {
  return members.filter(({ ready, role }) => ready && role === 'Unknown').map(({ pod }) => pod);
}
