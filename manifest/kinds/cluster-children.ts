/**
 * Turns a RocketMQCluster into the manifests of its components. They contain only what the user wrote,
 * plus references and labels. Defaults are added later, when a component is read. Pure.
 */

import { API_VERSION } from '../fields/metadata.ts';
import { telemetryFor } from '../fields/telemetry.ts';
import { labels } from '../vocabulary/labels.ts';
import { type BrokerSetSpec, isDledger } from './broker-set.ts';
import { ownAuthFields, securityFields } from './cluster-security.ts';
import { siteFields } from './cluster-site.ts';
import { type ClusterSpec, INHERITED, type RocketMQCluster } from './rocketmq-cluster.ts';

/** The manifest of a component, and where each of its fields comes from in the RocketMQCluster. */
export interface Child {
  readonly kind: 'NameServer' | 'Controller' | 'BrokerSet' | 'Proxy';
  readonly manifest: Readonly<Record<string, unknown>>;
  /** The path in the RocketMQCluster for a path in the component's spec. */
  readonly placeOf: (field: string) => string;
}

export const CLUSTER_LABEL = labels.cluster.name;

export function childrenOf(cluster: RocketMQCluster): Child[] {
  const { metadata, spec } = cluster;
  const nameServer = child(cluster, 'NameServer', {
    name: metadata.name,
    path: 'spec.nameServer',
    given: spec.nameServer ?? {},
    extra: {},
  });
  const isWanted = spec.controller !== undefined;
  const hasControllers = isWanted || spec.brokerSets.some(needsControllers);
  const controller = child(cluster, 'Controller', {
    name: metadata.name,
    path: 'spec.controller',
    given: spec.controller ?? {},
    extra: {},
  });
  const ref = { name: metadata.name };
  const brokerSets = spec.brokerSets.map(({ name, ...given }, index) =>
    child(cluster, 'BrokerSet', {
      name: `${metadata.name}-${name}`,
      path: `spec.brokerSets[${index}]`,
      given,
      extra: {
        ...sharedFields(spec, { name, ...given }),
        ...siteFields(spec),
        clusterName: metadata.name,
        nameServers: { ref },
        ...((isWanted || needsControllers(given)) && !isDledger(given) && { controllers: { ref } }),
      },
    }),
  );
  return [nameServer, ...(hasControllers ? [controller] : []), ...brokerSets, ...proxyOf(cluster)];
}

/** Fields that a broker set gets from its cluster, unless it has its own. */
const SHARED = ['backup', 'encryption', 'tiering'] as const;

function sharedFields(spec: ClusterSpec, set: ClusterSpec['brokerSets'][number]): object {
  const fields = SHARED.filter((field) => set[field] === undefined && spec[field] !== undefined);
  const restore = set.restore ?? spec.restore;
  return {
    ...Object.fromEntries(fields.map((field) => [field, spec[field]])),
    ...(restore && { restore: { groupPrefix: `${restore.cluster}-${set.name}`, ...restore } }),
  };
}

function proxyOf(cluster: RocketMQCluster): Child[] {
  const {
    metadata: { name },
    spec,
  } = cluster;
  if (spec.proxy === undefined) return [];
  const { autoscaled = false, replicas, ...rest } = spec.proxy;
  const given = autoscaled || replicas === undefined ? rest : { replicas, ...rest };
  const extra = { clusterRef: { name } };
  return [child(cluster, 'Proxy', { name, path: 'spec.proxy', given, extra })];
}

/** Whether the set has replicas and no DLedger. A group of one broker works without controllers. */
function needsControllers(set: Partial<Pick<BrokerSetSpec, 'election' | 'replicas'>>): boolean {
  return (set.replicas ?? 1) > 1 && !isDledger(set);
}

interface Placed {
  readonly name: string;
  readonly path: string;
  readonly given: Readonly<Record<string, unknown>>;
  readonly extra: Readonly<Record<string, unknown>>;
}

function child(
  cluster: RocketMQCluster,
  kind: Child['kind'],
  { name, path, given, extra }: Placed,
): Child {
  const { metadata, spec } = cluster;
  const inherited = new Map<string, unknown>(
    [
      ...INHERITED.map((field) => [field, spec[field]] as const),
      ...Object.entries(securityFields(cluster, kind)),
      ['telemetry', telemetryFor(kind, spec.telemetry)] as const,
    ].filter(([field, value]) => given[field] === undefined && value !== undefined),
  );
  return {
    kind,
    manifest: {
      apiVersion: API_VERSION,
      kind,
      metadata: {
        name,
        namespace: metadata.namespace,
        labels: labelsOfChildren(metadata),
        annotations: {},
      },
      spec: {
        ...Object.fromEntries(inherited),
        ...given,
        ...(given['auth'] !== undefined && ownAuthFields(cluster, kind, blockOf(given['auth']))),
        ...(kind !== 'Proxy' && storageOf(spec, given)),
        ...extra,
      },
    },
    placeOf: (field) => {
      const [top = ''] = field.split(/[.[]/, 1);
      const isShared = [...SHARED, 'restore', 'site'].includes(top) && given[top] === undefined;
      return inherited.has(top) || isShared
        ? `spec.${field}`
        : `${path}${field === '' ? '' : `.${field}`}`;
    },
  };
}

/** Labels of tools such as Helm. Components do not inherit them, or the tool would manage them too. */
const OF_TOOLS =
  /^(?:app\.kubernetes\.io\/(?:managed-by|instance|version)|helm\.sh\/.*|argocd\.argoproj\.io\/.*|[a-z]+\.toolkit\.fluxcd\.io\/.*)$/;

export function labelsOfChildren({
  name,
  labels: given,
}: RocketMQCluster['metadata']): Readonly<Record<string, string>> {
  const inherited = Object.entries(given).filter(([label]) => !OF_TOOLS.test(label));
  return { ...Object.fromEntries(inherited), [CLUSTER_LABEL]: name };
}

/** Derives the retention of claims from `deletionPolicy`. A component may override the retention. */
function storageOf(
  { deletionPolicy }: RocketMQCluster['spec'],
  given: Readonly<Record<string, unknown>>,
): object {
  if (deletionPolicy === 'Retain') return {};
  const storage = blockOf(given['storage']);
  const retention = { whenDeleted: deletionPolicy, ...blockOf(storage['retention']) };
  return { storage: { ...storage, retention } };
}

function blockOf(value: unknown): Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null ? (value as Record<string, unknown>) : {};
}
