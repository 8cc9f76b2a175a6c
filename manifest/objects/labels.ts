/**
 * The labels of all rendered objects. A selector uses only the fewest labels that are unique and never
 * change, because the selector of a StatefulSet is immutable.
 */
import type { Metadata } from '../fields/metadata.ts';
import { CLUSTER_LABEL } from '../kinds/cluster-children.ts';
import { labels, MANAGED_BY } from '../vocabulary/labels.ts';

/** The label `master` or `slave` on broker pods. For Services and people, not for the operator. */
export const ROLE_LABEL = labels.role.name;

export type Component = 'nameserver' | 'controller' | 'broker' | 'proxy' | 'dashboard';

export type Labels = Readonly<Record<string, string>>;

export interface Owner {
  readonly component: Component;
  readonly metadata: Metadata;
  readonly version: string;
  readonly group?: string;
  /** The cluster name that clients use. Set only for the data of brokers. */
  readonly clusterName?: string;
}

type Selected = Omit<Owner, 'metadata' | 'version'> & { readonly metadata: Pick<Metadata, 'name'> };

export function selectorOf({ component, metadata, group }: Owner | Selected): Labels {
  return {
    [labels.component.name]: component,
    [labels.instance.name]: metadata.name,
    [labels.name.name]: 'gantry',
    ...(group === undefined ? {} : { [labels.brokerGroup.name]: group }),
  };
}

export function labelsOf(owner: Owner): Labels {
  const { component, metadata, version } = owner;
  return {
    ...selectorOf(owner),
    [labels.managedBy.name]: MANAGED_BY,
    [labels.partOf.name]: 'gantry',
    [labels.version.name]: version,
    [CLUSTER_LABEL]: clusterOf(owner),
    ...(component === 'broker' ? { [labels.brokerSet.name]: metadata.name } : {}),
  };
}

export function clusterOf({ metadata }: Owner): string {
  return metadata.labels[CLUSTER_LABEL] ?? metadata.name;
}

const KINDS: Readonly<Record<Component, string>> = {
  nameserver: 'NameServer',
  controller: 'Controller',
  broker: 'BrokerSet',
  proxy: 'Proxy',
  dashboard: 'RocketMQCluster',
};

/** The owner of the data on a volume, for the annotation `gantrymq.io/owner` of its claim. */
export function dataOwner({ component, metadata, group, clusterName }: Owner): string {
  const { namespace, name } = metadata;
  const data = [group, clusterName].filter((part) => part !== undefined);
  return [KINDS[component], namespace, name, ...data].join('/');
}

/** A selector as text, for `kubectl -l` and the scale subresource. */
export function selectorText(selector: Labels): string {
  return Object.entries(selector)
    .map(([name, value]) => `${name}=${value}`)
    .join(',');
}

/** The metadata of an object that belongs to a whole cluster, not to one of its components. */
export function clusterMetadata(cluster: Pick<Metadata, 'name' | 'namespace'>, name: string) {
  const own = { [labels.managedBy.name]: MANAGED_BY, [labels.partOf.name]: 'gantry' };
  return { name, namespace: cluster.namespace, labels: { ...own, [CLUSTER_LABEL]: cluster.name } };
}
