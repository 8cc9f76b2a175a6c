/**
 * The Kubernetes objects of a `BrokerSet`: for each group a StatefulSet, a headless Service, a
 * ConfigMap and a PodDisruptionBudget, all with the name of the group. Pure.
 */
import {
  activeGroups,
  type BrokerSet,
  type BrokerSetSpec,
  clusterName,
  groupPrefix,
  hasElections,
  isDledger,
} from '../kinds/broker-set.ts';
import {
  BROKER_PORT,
  brokerProperties,
  DLEDGER_PORT,
  GROUP_PORT,
  inSyncReplicas,
  masterServiceName,
} from '../role-files/broker-conf.ts';
import { withBuckets, withoutRestore } from '../role-files/buckets.ts';
import { peerId } from '../role-files/controller-conf.ts';
import { everyKeyRestarts, type KeyTable, type Properties } from '../role-files/key-table.ts';
import { restartHash } from '../role-files/role-file.ts';
import { findBytes } from '../schema/quantity.ts';
import { labels } from '../vocabulary/labels.ts';
import { POD_INDEX } from './controller.ts';
import type {
  ClaimTemplate,
  EnvironmentVariable,
  PodDisruptionBudget,
  Rendered,
  Service,
  ServiceAccount,
} from './kubernetes.ts';
import { type Owner, selectorOf } from './labels.ts';
import type { Role } from './pod-template.ts';
import { spreadingOf } from './spread.ts';
import {
  configMap,
  disruptionBudget,
  headlessService,
  metadataOf,
  serviceAccount,
  statefulSet,
} from './workload.ts';

/** The memory of a broker with tiered storage, without the cache. */
const TIERED_BROKER_MIB = 384;
const TIER_CACHE_BYTES = 64 * 2 ** 20;

export const BROKER_FILE = 'broker.conf';

export const POD_NAME_LABEL = 'statefulset.kubernetes.io/pod-name';

const DLEDGER_POD = {
  assignments: [`dLegerSelfId=${peerId('$(POD_INDEX)')}`],
  env: [POD_INDEX],
  morePorts: [{ name: 'dledger', containerPort: DLEDGER_PORT }],
};

export interface BrokerContext {
  /** The operator's version. It is used if the spec names no version. */
  readonly version: string;
  readonly nameServers: readonly string[];
  readonly controllers: readonly string[];
  /** How long the controllers wait for a broker's heartbeat. */
  readonly heartbeatMs?: number | undefined;
}

/** The values that differ between the groups of a set, and over time. */
export interface GroupShape {
  readonly name: string;
  /** The content of the group's `broker.conf`. */
  readonly properties: Properties;
  /** The number of pods; by default the number in the spec. */
  readonly replicas?: number | undefined;
  /** Whether a pod that the group needs may be evicted now, for example when a node is drained. */
  readonly isEvictable?: boolean;
  /** The size of the group when it is not suspended; by default the number in the spec. */
  readonly copies?: number;
  /** Pods that are known not to be in sync. */
  readonly latePods?: readonly string[];
  /** The pod of the group's master, if a master is known to serve. */
  readonly masterPod?: string | undefined;
  /** The claim templates of the existing StatefulSet, because Kubernetes cannot change them. */
  readonly claimTemplates?: readonly ClaimTemplate[] | undefined;
  /** The size of new claims, if the group's volumes have grown beyond `storage.size`. */
  readonly volumeSize?: string | undefined;
  /** Retention of claims, if it differs from the spec. */
  readonly retention?: BrokerSet['spec']['storage']['retention'] | undefined;
}

export interface GroupContext {
  readonly version: string;
  readonly keys: Pick<KeyTable, 'isLive'>;
}

/** Renders all objects of a set with every group open for writing, as `gantry up` needs. */
export function brokerSetObjects(brokerSet: BrokerSet, context: BrokerContext): Rendered[] {
  const { version, ...servers } = context;
  return [
    brokerAccount(brokerSet, version),
    ...activeGroups(brokerSet.spec).flatMap((index) => {
      const name = brokerGroupName(brokerSet, index);
      const properties = brokerProperties(brokerSet, { group: name, ...servers });
      return groupObjects(brokerSet, { name, properties }, { version, keys: everyKeyRestarts });
    }),
  ];
}

export function brokerGroupName(brokerSet: BrokerSet, index: number): string {
  return `${groupPrefix(brokerSet)}-${index}`;
}

export function brokerAccount(brokerSet: BrokerSet, version: string): ServiceAccount {
  return serviceAccount(metadataOf(ownerOf(brokerSet, version), accountName(brokerSet)));
}

/** Renders a group's objects in the order in which they are needed. The StatefulSet is last. */
export function groupObjects(
  brokerSet: BrokerSet,
  shape: GroupShape,
  { version, keys }: GroupContext,
): Rendered[] {
  const { spec } = brokerSet;
  const { name, properties, volumeSize: size = spec.storage.size } = shape;
  const replicas = shape.replicas ?? (spec.suspend ? 0 : spec.replicas);
  const set = ownerOf(brokerSet, version);
  const owner: Owner = { ...set, group: name, clusterName: clusterName(brokerSet) };
  const withCopies = { ...spec, replicas: shape.copies ?? spec.replicas };
  const dledger = isDledger(spec) ? DLEDGER_POD : { assignments: [], env: [], morePorts: [] };
  const role: Role = {
    owner,
    spec: { ...withBuckets(spec), storage: { ...spec.storage, size } },
    file: { name: BROKER_FILE, configMap: name },
    restartHash: restartHash(withoutRestore(properties), keys),
    listenPort: BROKER_PORT,
    assignments: [`brokerIP1=${advertised(brokerSet, name)}`, ...dledger.assignments],
    env: [...heapLimit(brokerSet), ...dledger.env],
    morePorts: dledger.morePorts,
    requests: tierRequests(spec),
    serviceAccount: accountName(brokerSet),
    spreading: spreadingOf(spec.spread, { group: selectorOf(owner), set: selectorOf(set) }),
  };
  const onlyPod = spec.advertise.target === 'Master' ? shape.masterPod : undefined;
  return [
    configMap(role, properties),
    headlessService(role, name),
    ...(hasElections(spec) ? [masterService(role, name, onlyPod)] : []),
    groupBudget(role, withCopies, shape),
    statefulSet(role, {
      name,
      serviceName: name,
      replicas,
      claimTemplates: shape.claimTemplates,
      retention: shape.retention ?? retentionOf(withCopies, replicas),
    }),
  ];
}

/** Retains the claims while `suspend` has scaled the group down, or Kubernetes might delete them. */
function retentionOf({ replicas, storage: { retention } }: BrokerSetSpec, running: number) {
  return running < replicas ? ({ ...retention, whenScaled: 'Retain' } as const) : retention;
}

/** The number of in-sync brokers that must remain after an eviction, in a group with replicas. */
export function keptInSync(spec: BrokerSetSpec): number {
  const majority = Math.floor(spec.replicas / 2) + 1;
  // Always allow one eviction. Otherwise a group that needs all brokers would block node drains.
  return Math.min(spec.replicas - 1, Math.max(majority, inSyncReplicas(spec)));
}

/**
 * The group's disruption budget. It counts only pods that the operator has labelled as in sync, because
 * a replica is ready before it has the log. New pods have no label, so the budget stays safe while no
 * operator is running.
 */
function groupBudget(role: Role, spec: BrokerSetSpec, shape: GroupShape): PodDisruptionBudget {
  const { name, isEvictable = true, latePods = [] } = shape;
  const budget = disruptionBudget(role, name, isEvictable ? 1 : 0);
  if (spec.replicas === 1) return budget;
  const matchLabels = { ...selectorOf(role.owner), [labels.inSync.name]: 'true' };
  const minAvailable = isEvictable ? keptInSync(spec) : spec.replicas;
  // Also exclude `latePods` by name. Kubernetes recounts pods after a budget change, not a relabel.
  const matchExpressions = [{ key: POD_NAME_LABEL, operator: 'NotIn', values: latePods }];
  const selector = { matchLabels, ...(latePods.length > 0 && { matchExpressions }) };
  return { ...budget, spec: { minAvailable, selector } };
}

/** The master's Service. Without `onlyPod` it selects all brokers, which forward to the master. */
function masterService({ owner }: Role, group: string, onlyPod: string | undefined): Service {
  return {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: metadataOf(owner, masterServiceName(group)),
    spec: {
      type: 'ClusterIP',
      ipFamilyPolicy: 'PreferDualStack',
      selector: { ...selectorOf(owner), ...(onlyPod && { [POD_NAME_LABEL]: onlyPod }) },
      ports: [{ name: 'master', port: GROUP_PORT, targetPort: GROUP_PORT }],
    },
  };
}

function ownerOf({ metadata, spec }: BrokerSet, version: string): Owner {
  return { component: 'broker', metadata, version: spec.version ?? version };
}

/** The address that clients get; the kubelet inserts the name or IP address of the pod. */
function advertised({ metadata, spec }: BrokerSet, group: string): string {
  if (spec.advertise.mode === 'PodIP') return '$(POD_IP)';
  return `$(POD_NAME).${group}.${metadata.namespace}.svc`;
}

/** Adds memory for tiering: its threads, and twice the cache size to cover downloads in progress. */
function tierRequests({ tiering }: BrokerSetSpec): Record<string, string> {
  if (tiering === undefined) return {};
  const cacheMiB = (findBytes(tiering.cacheSize) ?? TIER_CACHE_BYTES) / 2 ** 20;
  return { memory: `${Math.ceil(TIERED_BROKER_MIB + 2 * cacheMiB)}Mi` };
}

/** Sets the heap limit, because Node ignores the container's memory limit when it sizes the heap. */
function heapLimit({ spec }: BrokerSet): EnvironmentVariable[] {
  const limits = spec.pod.resources['limits'] as Readonly<Record<string, unknown>> | undefined;
  const limitBytes = findBytes(limits?.['memory']);
  // Ignore an invalid quantity here, because the API server refuses it.
  if (limitBytes === undefined) return [];
  const heapBytes = (limitBytes * spec.memory.heapPercent) / 100;
  const heapMiB = Math.floor(heapBytes / 2 ** 20);
  return [{ name: 'NODE_OPTIONS', value: `--max-old-space-size=${heapMiB}` }];
}

function accountName({ metadata }: BrokerSet): string {
  return `${metadata.name}-broker`;
}
