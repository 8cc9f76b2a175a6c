/** Clusters and their components, as `kubectl get -o json` shows them. */
import type {
  BrokerSetSpec,
  BrokerSetStatus,
  ClusterStatus,
  ControllerStatus,
  NameServerStatus,
} from '../../manifest/mod.ts';
import { CommandError } from '../command-error.ts';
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

/** A cluster with its components, in the order in which they are created. */
export interface LiveCluster {
  readonly cluster: ClusterObject;
  readonly components: readonly ComponentObject[];
}

const GROUP = 'gantrymq.io';
const COMPONENTS = ['NameServer', 'Controller', 'BrokerSet', 'Proxy'];
const PLURALS = ['rocketmqclusters', 'nameservers', 'controllers', 'brokersets'];

/** A name for the command line of `kubectl`, which could not be taken for another kind. */
export function typedName({ kind, metadata }: KubeObject): string {
  return `${kind.toLowerCase()}.${GROUP}/${metadata.name}`;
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
  // People whose clusters have no proxies need no right to list them.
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
