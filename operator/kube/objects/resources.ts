/**
 * The table of all resources that the operator uses. Requests, caches and the Roles of the chart
 * are derived from it, so the operator can do nothing that is not listed here.
 */
import { labels, OLDEST_API_VERSION } from '../../../manifest/mod.ts';
import { assert } from '../../../runtime/mod.ts';
import type { Desired, Key, KubeObject } from './object.ts';

export type Verb = 'get' | 'list' | 'watch' | 'create' | 'patch' | 'delete';

export interface Resource {
  readonly apiVersion: string;
  readonly kind: string;
  readonly plural: string;
  readonly scope: 'Namespaced' | 'Cluster';
  /** Which objects are cached: all, those with our `managed-by` label, or none. */
  readonly watched: 'all' | 'managed' | 'no';
  /** Set if only `tls` or `auth` need the resource. The operator can start without access to it. */
  readonly isOptional?: true;
  readonly verbs: readonly Verb[];
  /** The subresources that the operator writes. Each needs its own rule in a Role. */
  readonly subresources: readonly ('status' | 'finalizers')[];
}

/** The label of all objects that the operator creates; objects without it are not watched. */
export const MANAGED_BY_LABEL = labels.managedBy.name;

const watching: readonly Verb[] = ['get', 'list', 'watch'];
/** Server-side apply needs the verb `create` for new objects, and `patch` for existing objects. */
const applying: readonly Verb[] = [...watching, 'create', 'patch'];
/** The verbs for child objects that may be deleted before their owner. */
const owning: readonly Verb[] = [...applying, 'delete'];

const MANAGED = { scope: 'Namespaced', watched: 'managed', subresources: [] } as const;

/** A kind of our own: users write the spec, the operator writes the status. */
function ours(kind: string, plural: string, verbs: readonly Verb[]): Resource {
  return {
    apiVersion: OLDEST_API_VERSION,
    kind,
    plural,
    scope: 'Namespaced',
    watched: 'all',
    verbs,
    subresources: ['status'],
  };
}

/**
 * A kind that owns child objects. To set an owner reference that blocks the owner's deletion, the
 * operator needs permission to update the owner's finalizers.
 */
function owner(kind: string, plural: string, verbs: readonly Verb[]): Resource {
  return { ...ours(kind, plural, verbs), subresources: ['status', 'finalizers'] };
}

export const resources = {
  rocketMQClusters: owner('RocketMQCluster', 'rocketmqclusters', [...watching, 'patch', 'delete']),
  nameServers: owner('NameServer', 'nameservers', owning),
  brokerSets: owner('BrokerSet', 'brokersets', owning),
  controllers: owner('Controller', 'controllers', owning),
  proxies: owner('Proxy', 'proxies', owning),
  topics: ours('Topic', 'topics', [...watching, 'patch']),
  consumerGroups: ours('ConsumerGroup', 'consumergroups', [...watching, 'patch']),
  users: { ...owner('User', 'users', [...watching, 'patch']), isOptional: true },
  tenants: { ...ours('Tenant', 'tenants', [...watching, 'patch']), isOptional: true },

  statefulSets: {
    ...MANAGED,
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    plural: 'statefulsets',
    verbs: owning,
  },
  deployments: {
    ...MANAGED,
    apiVersion: 'apps/v1',
    kind: 'Deployment',
    plural: 'deployments',
    verbs: owning,
  },
  pods: {
    ...MANAGED,
    apiVersion: 'v1',
    kind: 'Pod',
    plural: 'pods',
    verbs: owning,
  },
  services: { ...MANAGED, apiVersion: 'v1', kind: 'Service', plural: 'services', verbs: owning },
  configMaps: {
    ...MANAGED,
    apiVersion: 'v1',
    kind: 'ConfigMap',
    plural: 'configmaps',
    verbs: owning,
  },
  secrets: {
    ...MANAGED,
    apiVersion: 'v1',
    kind: 'Secret',
    plural: 'secrets',
    isOptional: true,
    verbs: applying,
  },
  networkPolicies: {
    ...MANAGED,
    apiVersion: 'networking.k8s.io/v1',
    kind: 'NetworkPolicy',
    plural: 'networkpolicies',
    isOptional: true,
    verbs: owning,
  },
  claims: {
    ...MANAGED,
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    plural: 'persistentvolumeclaims',
    verbs: [...watching, 'patch', 'delete'],
  },
  serviceAccounts: {
    ...MANAGED,
    apiVersion: 'v1',
    kind: 'ServiceAccount',
    plural: 'serviceaccounts',
    verbs: owning,
  },
  disruptionBudgets: {
    ...MANAGED,
    apiVersion: 'policy/v1',
    kind: 'PodDisruptionBudget',
    plural: 'poddisruptionbudgets',
    verbs: owning,
  },

  podMonitors: unwatched('monitoring.coreos.com/v1', 'PodMonitor', 'podmonitors', [
    'get',
    'list',
    'create',
    'patch',
    'delete',
  ]),
  prometheusRules: unwatched('monitoring.coreos.com/v1', 'PrometheusRule', 'prometheusrules', [
    'get',
    'list',
    'create',
    'patch',
    'delete',
  ]),
  ingresses: unwatched('networking.k8s.io/v1', 'Ingress', 'ingresses', [
    'get',
    'list',
    'create',
    'patch',
    'delete',
  ]),
  httpRoutes: route('HTTPRoute', 'httproutes'),
  grpcRoutes: route('GRPCRoute', 'grpcroutes'),
  tlsRoutes: route('TLSRoute', 'tlsroutes'),
  tcpRoutes: route('TCPRoute', 'tcproutes'),
  certificates: unwatched('cert-manager.io/v1', 'Certificate', 'certificates', [
    'get',
    'create',
    'patch',
  ]),
  certificateRequests: unwatched(
    'cert-manager.io/v1',
    'CertificateRequest',
    'certificaterequests',
    ['get'],
  ),
  leases: unwatched('coordination.k8s.io/v1', 'Lease', 'leases', ['get', 'create', 'patch']),
  events: unwatched('events.k8s.io/v1', 'Event', 'events', ['list']),
  // Write `v1` events. Only they may have `lastTimestamp`, which people use to sort events.
  writtenEvents: unwatched('v1', 'Event', 'events', ['create', 'patch']),
  namespaces: ofTheCluster('v1', 'Namespace', 'namespaces'),
  nodes: { ...ofTheCluster('v1', 'Node', 'nodes'), verbs: ['get', 'list'] },
  volumes: ofTheCluster('v1', 'PersistentVolume', 'persistentvolumes'),
  storageClasses: ofTheCluster('storage.k8s.io/v1', 'StorageClass', 'storageclasses'),
} as const satisfies Readonly<Record<string, Resource>>;

function unwatched(
  apiVersion: string,
  kind: string,
  plural: string,
  verbs: readonly Verb[],
): Resource {
  return { apiVersion, kind, plural, verbs, scope: 'Namespaced', watched: 'no', subresources: [] };
}

function route(kind: string, plural: string): Resource {
  const verbs = owning.filter((verb) => verb !== 'watch');
  return unwatched('gateway.networking.k8s.io/v1', kind, plural, verbs);
}

/**
 * Cluster-wide resources are only read, and not watched. With namespaced Roles these reads are
 * refused, so callers must work without them.
 */
function ofTheCluster(apiVersion: string, kind: string, plural: string): Resource {
  return {
    apiVersion,
    kind,
    plural,
    verbs: ['get'],
    scope: 'Cluster',
    watched: 'no',
    subresources: [],
  };
}

const byKind = new Map<string, Resource>(
  Object.values<Resource>(resources).map((resource) => [
    `${resource.apiVersion} ${resource.kind}`,
    resource,
  ]),
);

export function resourceOf({
  apiVersion,
  kind,
}: Pick<KubeObject | Desired, 'apiVersion' | 'kind'>): Resource {
  const resource = byKind.get(`${apiVersion} ${kind}`);
  assert(resource !== undefined, `${apiVersion} ${kind} in the table of resources`);
  return resource;
}

export function collectionPath({ apiVersion, plural }: Resource, namespace?: string): string {
  const root = apiVersion.includes('/') ? `/apis/${apiVersion}` : `/api/${apiVersion}`;
  const place = namespace === undefined ? '' : `/namespaces/${encodeURIComponent(namespace)}`;
  return `${root}${place}/${plural}`;
}

export function objectPath(resource: Resource, { namespace, name }: Key, part?: string): string {
  const path = `${collectionPath(resource, namespace)}/${encodeURIComponent(name)}`;
  return part === undefined ? path : `${path}/${part}`;
}
