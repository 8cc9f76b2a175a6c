/**
 * Reads from the caches the cluster that a topic or consumer group refers to, and its brokers'
 * addresses.
 *
 * A new broker group counts as serving only once it has the other groups' topics, so that no route
 * leads to it too early. A group that is being removed does not count, unless it still serves its old
 * messages. Such a group runs for months, and needs retention settings, new consumer groups and users.
 */
import {
  BROKER_PORT,
  type ClusterReference,
  type ClusterStatus,
  EXTERNAL_ENDPOINT,
  type GroupStatus,
  labels,
  NAME_SERVER_PORT,
  readObject,
  type SecuritySpec,
} from '../../../manifest/mod.ts';
import { formatAddress } from '../../../runtime/mod.ts';
import {
  type Caches,
  type Context,
  controllerOf,
  type KubeObject,
  keyText,
  resources,
} from '../../kube/mod.ts';
import { signedIn } from '../../security/signed-in.ts';
import type { LivePod } from '../../workloads/core/pod-facts.ts';
import { tenantsOf, tenantsWith } from './tenancy.ts';

export interface GroupPlace {
  /** The name of the group's broker set in the cluster. */
  readonly set: string;
  readonly group: string;
  /** `host:port` of the pod that accepts changes; undefined if no pod does. */
  readonly address: string | undefined;
  /** Whether the group serves clients. Groups that do not serve matter only for deletions. */
  readonly isServing: boolean;
}

export interface ClusterView {
  readonly state: 'missing' | 'notAllowed' | 'deleting' | 'standby' | 'there';
  /** Present only for a standby. */
  readonly site?: ClusterStatus['site'];
  /** The cluster's `namespace/name`, for messages. */
  readonly shown: string;
  /** The cluster name that clients use. */
  readonly clusterName: string;
  readonly groups: readonly GroupPlace[];
  /** `host:port` of every name server's pod. */
  readonly nameServers: readonly string[];
  /** `host:port` of the name servers for clients outside of Kubernetes. */
  readonly externalAddress?: string | undefined;
  readonly namespace: string;
  /** `tls` and `auth` as the cluster's brokers have received them. */
  readonly security?: SecuritySpec | undefined;
}

interface LiveCluster extends KubeObject {
  readonly spec: { readonly allowedNamespaces?: readonly string[] };
  readonly status?: ClusterStatus;
}

interface LiveBrokerSet extends KubeObject {
  readonly status?: { readonly groupStatus?: readonly GroupStatus[] };
}

/** `namespace` is the namespace of the object that refers to the cluster. */
export function clusterView(
  caches: Caches,
  namespace: string,
  reference: ClusterReference,
): ClusterView {
  const key = { namespace: reference.namespace ?? namespace, name: reference.name };
  const cluster = caches.of<LiveCluster>(resources.rocketMQClusters).find(key);
  const view = {
    shown: keyText(key),
    clusterName: key.name,
    namespace: key.namespace,
    groups: [],
    nameServers: [],
  };
  if (cluster === undefined) return { ...view, state: 'missing' };
  if (cluster.metadata.deletionTimestamp !== undefined) return { ...view, state: 'deleting' };
  const isAllowed =
    key.namespace === namespace ||
    cluster.spec.allowedNamespaces?.includes(namespace) === true ||
    tenantsWith(tenantsOf(caches, key), namespace).length > 0;
  if (!isAllowed) return { ...view, state: 'notAllowed' };
  const { endpoints, site } = { ...cluster.status };
  if (site?.role === 'Standby') return { ...view, state: 'standby', site };
  return {
    ...view,
    state: 'there',
    groups: groupsOf(caches, cluster),
    nameServers: nameServersOf(caches, cluster),
    externalAddress: endpoints?.find(({ name }) => name === EXTERNAL_ENDPOINT)?.address,
    security: securityOf(caches, cluster),
  };
}

/** Returns `context` with the credentials for the cluster that `object` refers to. */
export function signedInFor(
  { metadata, spec }: KubeObject & { readonly spec: { readonly clusterRef: ClusterReference } },
  context: Context,
): Promise<Context> {
  const { namespace, security } = clusterView(
    context.caches,
    metadata.namespace ?? '',
    spec.clusterRef,
  );
  return signedIn(context, namespace, security);
}

function securityOf(caches: Caches, { metadata }: LiveCluster): SecuritySpec | undefined {
  const sets = caches.of(resources.brokerSets).ownedBy(metadata);
  const staying = sets.filter((set) => set.metadata.deletionTimestamp === undefined);
  // The last set of a cluster runs on after its deletion.
  for (const set of staying.length > 0 ? staying : sets) {
    const read = readObject('BrokerSet', set);
    if ('manifest' in read) return read.manifest.spec;
  }
  return undefined;
}

function groupsOf(caches: Caches, cluster: LiveCluster): GroupPlace[] {
  const { name, uid } = cluster.metadata;
  return caches
    .of<LiveBrokerSet>(resources.brokerSets)
    .ownedBy(cluster.metadata)
    .filter((set) => controllerOf(set)?.uid === uid)
    .flatMap((set) => {
      const pods = podsWith(caches, labels.brokerSet.name, set);
      return (set.status?.groupStatus ?? []).map((group) => ({
        set: set.metadata.name.slice(name.length + 1),
        group: group.name,
        address: addressOf(masterOf(pods, group), BROKER_PORT),
        isServing: isServingGroup(group),
      }));
    })
    .toSorted((left, right) => (left.group < right.group ? -1 : 1));
}

const NOT_SERVING: readonly GroupStatus['phase'][] = [
  undefined,
  'Pending',
  'Creating',
  'Draining',
  'Deleting',
];

export function isServingGroup({ phase, drain }: GroupStatus): boolean {
  return drain === undefined ? !NOT_SERVING.includes(phase) : drain.step === 'History';
}

/** The master's pod from the set's status. If the status names none, the group's only pod. */
function masterOf(
  pods: readonly LivePod[],
  { name, master, siteRole = 'Primary' }: GroupStatus,
): LivePod | undefined {
  if (siteRole !== 'Primary') return undefined;
  const members = pods.filter(
    ({ metadata }) => metadata.labels?.[labels.brokerGroup.name] === name,
  );
  if (master !== undefined) return members.find(({ metadata }) => metadata.name === master.pod);
  return members.length === 1 ? members[0] : undefined;
}

function nameServersOf(caches: Caches, cluster: LiveCluster): string[] {
  return caches
    .of(resources.nameServers)
    .ownedBy(cluster.metadata)
    .flatMap((nameServer) => podsWith(caches, labels.instance.name, nameServer))
    .filter(({ metadata }) => metadata.labels?.[labels.component.name] === 'nameserver')
    .flatMap((pod) => addressOf(pod, NAME_SERVER_PORT) ?? []);
}

export function podsWith(caches: Caches, label: string, owner: KubeObject): LivePod[] {
  const { name, namespace } = owner.metadata;
  return caches
    .of<LivePod>(resources.pods)
    .labelled(label, name)
    .filter(({ metadata }) => metadata.namespace === namespace);
}

/** The pod's address. Undefined if the pod is being deleted, as its IP address may be reused. */
export function addressOf(pod: LivePod | undefined, port: number): string | undefined {
  const ip = pod?.status?.podIP;
  if (ip === undefined || ip === '' || pod?.metadata.deletionTimestamp !== undefined) {
    return undefined;
  }
  return formatAddress({ host: ip, port });
}
