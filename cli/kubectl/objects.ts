/** Clusters, their components and their pods, as `kubectl get -o json` shows them. */

import {
  type BrokerSetSpec,
  type BrokerSetStatus,
  type ClusterStatus,
  type ControllerStatus,
  labels,
  MANAGED_BY,
  type NameServerStatus,
} from '../../manifest/mod.ts';
import { CommandError } from '../../runtime/command/mod.ts';
import type { Kubectl } from './kubectl.ts';

export interface KubeObject {
  readonly kind: string;
  readonly metadata: {
    readonly name: string;
    readonly namespace: string;
    readonly uid: string;
    readonly annotations?: Readonly<Record<string, string>>;
    readonly labels?: Readonly<Record<string, string>>;
    readonly deletionTimestamp?: string;
    readonly ownerReferences?: readonly { readonly uid: string }[];
  };
}

export interface ClusterObject extends KubeObject {
  readonly spec: {
    readonly brokerSets: readonly { readonly name: string; readonly groups?: number }[];
    readonly proxy?: object;
  };
  readonly status?: ClusterStatus;
}

export interface BrokerSetObject extends KubeObject {
  readonly kind: 'BrokerSet';
  readonly spec: Pick<BrokerSetSpec, 'groups' | 'replicas'> & Partial<BrokerSetSpec>;
  readonly status?: BrokerSetStatus;
}

export interface ServersObject extends KubeObject {
  readonly kind: 'NameServer' | 'Controller' | 'Proxy';
  readonly spec?: { readonly replicas?: number };
  readonly status?: NameServerStatus & ControllerStatus;
}

export type ComponentObject = BrokerSetObject | ServersObject;

/** A cluster with its components. The components are sorted in the order of their creation. */
export interface LiveCluster {
  readonly cluster: ClusterObject;
  readonly components: readonly ComponentObject[];
}

const GROUP = 'gantrymq.io';
const COMPONENTS = ['NameServer', 'Controller', 'BrokerSet', 'Proxy'];
const PLURALS = ['rocketmqclusters', 'nameservers', 'controllers', 'brokersets'];

/** The object's full name for `kubectl`, including the API group, so that the kind is unambiguous. */
export function typedName({ kind, metadata }: KubeObject): string {
  return `${kind.toLowerCase()}.${GROUP}/${metadata.name}`;
}

/** `change` sets an annotation, as `name=value`, or removes it, as `name-`. */
export function annotate(kubectl: Kubectl, objects: readonly KubeObject[], change: string) {
  return kubectl.run(['annotate', '--overwrite', ...objects.map(typedName), change]);
}

export async function listObjects<Listed extends KubeObject>(
  kubectl: Kubectl,
  args: readonly string[],
): Promise<readonly Listed[]> {
  const text = await kubectl.run(['get', ...args, '--output=json']);
  return (JSON.parse(text) as { readonly items: readonly Listed[] }).items;
}

/** All clusters of the namespace, by name. */
export async function listClusters(
  kubectl: Kubectl,
  args: readonly string[] = [],
): Promise<readonly LiveCluster[]> {
  const kinds = PLURALS.map((plural) => `${plural}.${GROUP}`).join(',');
  const objects = await listObjects<KubeObject>(kubectl, [kinds, ...args]);
  const clusters = objects.filter(({ kind }) => kind === 'RocketMQCluster') as ClusterObject[];
  // List proxies only if a cluster has some, so that users without proxies need no permission.
  const hasProxies = clusters.some(({ spec }) => spec.proxy !== undefined);
  const proxies = hasProxies ? await listObjects(kubectl, [`proxies.${GROUP}`, ...args]) : [];
  const all = [...objects, ...proxies];
  return clusters.map((cluster) => ({ cluster, components: componentsOf(cluster, all) }));
}

function componentsOf(
  { metadata: { uid } }: ClusterObject,
  objects: readonly KubeObject[],
): readonly ComponentObject[] {
  const own = objects.filter(
    ({ kind, metadata }) =>
      COMPONENTS.includes(kind) && metadata.ownerReferences?.some((owner) => owner.uid === uid),
  ) as ComponentObject[];
  return own.toSorted(
    (one, other) => COMPONENTS.indexOf(one.kind) - COMPONENTS.indexOf(other.kind),
  );
}

export async function requireCluster(kubectl: Kubectl, name: string): Promise<LiveCluster> {
  const clusters = await listClusters(kubectl);
  const found = clusters.find(({ cluster }) => cluster.metadata.name === name);
  if (found !== undefined) return found;
  const names = clusters.map(({ cluster }) => cluster.metadata.name);
  const others = names.length === 0 ? NO_CLUSTER : `There is ${names.join(', ')}`;
  throw new CommandError('NotFound', `There is no RocketMQCluster "${name}". ${others}`);
}

export const NO_CLUSTER =
  'There is no RocketMQCluster in this namespace: -n chooses another, `status -A` shows all';

export interface PodObject extends KubeObject {
  readonly status?: {
    readonly conditions?: readonly { readonly type: string; readonly status: string }[];
    readonly containerStatuses?: readonly {
      readonly name: string;
      readonly containerID?: string;
      readonly restartCount: number;
    }[];
  };
}

/** The selector for all objects that the operator creates for a cluster, except claims. */
export function podsOf(cluster: string): string {
  return `--selector=${labels.managedBy.name}=${MANAGED_BY},${labels.cluster.name}=${cluster}`;
}

export function listPods(kubectl: Kubectl, cluster: string): Promise<readonly PodObject[]> {
  return listObjects<PodObject>(kubectl, ['pods', podsOf(cluster)]);
}

export function isReady({ metadata, status }: PodObject): boolean {
  const isTrue = status?.conditions?.some((one) => one.type === 'Ready' && one.status === 'True');
  return isTrue === true && metadata.deletionTimestamp === undefined;
}

/** The name of the container that runs Gantry, which is the role. Other containers are the user's. */
export function containerOf({ metadata }: KubeObject): string {
  return metadata.labels?.[labels.component.name] ?? '';
}
