/** The decision of each field of a RocketMQCluster, and the losses of its components. Pure. */
import { type Child, childrenOf } from '../kinds/cluster-children.ts';
import { kinds } from '../kinds/kinds.ts';
import type { ClusterSpec, RocketMQCluster } from '../kinds/rocketmq-cluster.ts';
import { withDefaults } from '../schema/check.ts';
import {
  allowUnauthenticated,
  brokerSetDecisions,
  buckets,
  controllerDecisions,
  gateway,
  image,
  NO_SITE,
  nameServerDecisions,
  PLAIN,
  pods,
  policyEnabled,
  proxyDecisions,
  proxyTelemetry,
  restore,
  service,
  sharedAuth,
  sharedTls,
  site,
} from './components.ts';
import { judgeConfig } from './config-keys.ts';
import {
  type Decisions,
  fields,
  harmless,
  type Judge,
  type Loss,
  lossesOf,
  ordered,
  told,
  turnedOff,
  turnedOn,
  type Values,
} from './decision.ts';
import { peersOpened, rangesOpened } from './peers.ts';

/** The blocks of components have no defaults, so the finished components are judged instead. */
export const COMPONENT_BLOCKS = {
  nameServer: 'NameServer',
  controller: 'Controller',
  brokerSets: 'BrokerSet',
  proxy: 'Proxy',
} as const;

export const componentDecisions: Readonly<Record<Child['kind'], Decisions>> = {
  NameServer: nameServerDecisions,
  Controller: controllerDecisions,
  BrokerSet: brokerSetDecisions,
  Proxy: proxyDecisions,
};

/** Without a mode, a cluster with users may have TLS or not: that depends on when it was created. */
const judgeTlsMode: Judge = ({ before, now = 'Disabled', specs }) => {
  const was = before ?? ((specs.before as ClusterSpec).auth?.enabled ? 'Permissive' : 'Disabled');
  const levels: readonly unknown[] = ['Disabled', 'Permissive', 'Enforcing'];
  return levels.indexOf(now) < levels.indexOf(was) ? told(was, now, PLAIN) : undefined;
};

const dashboard = fields({
  ...image,
  ...pods,
  config: judgeConfig,
  readOnly: ({ before, now, specs }) =>
    before === true && specs.now['dashboard'] !== undefined
      ? told(before, now, 'people may change the cluster in the dashboard')
      : undefined,
  allowPlainHttp: turnedOn('passwords of the dashboard may be read on the network'),
  service,
  // The API server refuses to publish a dashboard without TLS or `allowPlainHttp`.
  ingress: fields(harmless('host', 'path', 'className', 'tlsSecretName', 'annotations')),
  route: fields({ gateway, ...harmless('annotations', 'host', 'path') }),
  oidc: fields(harmless('issuer', 'clientId', 'clientSecretName', 'scopes', 'rolesClaim')),
  ...harmless('publicUrl', 'trustedProxies', 'accountsSecretName', 'traceUrl'),
});

export const clusterDecisions: Decisions = {
  ...image,
  ...buckets,
  dashboard,
  tls: fields({ ...sharedTls, mode: judgeTlsMode, ...harmless('dnsNames', 'overlap') }),
  auth: fields({
    ...sharedAuth,
    serviceAccounts: fields(harmless('enabled', 'audience')),
    ...harmless('issuers', 'overlap'),
  }),
  external: fields({
    ...harmless('type', 'host', 'ports', 'annotations', 'trafficPolicy'),
    sourceRanges: rangesOpened,
    allowUnauthenticated,
  }),
  restore: fields(restore),
  // A promotion needs an approval of its own.
  site: fields({ ...site, ...harmless('primary', 'generation', 'secretName') }, NO_SITE),
  monitoring: fields(harmless('podMonitor', 'prometheusRule', 'alerts', 'dashboards')),
  telemetry: proxyTelemetry,
  networkPolicy: fields({
    enabled: policyEnabled,
    clients: peersOpened('more pods may reach the ports of clients'),
    monitoring: peersOpened('more pods may read the metrics'),
    dashboard: peersOpened('more pods may reach the dashboard'),
  }),
  allowedNamespaces: 'harmless',
  deletionPolicy: ordered(['Delete', 'Retain'], 'volumes are deleted with the cluster'),
  deletionProtection: turnedOff('the cluster can be deleted'),
};

export function clusterLosses(before: RocketMQCluster, now: RocketMQCluster): Loss[] {
  // A set may have its own bucket, so only the sets show what is lost.
  const judged = { ...clusterDecisions, ...harmless(...Object.keys(buckets)) };
  const own = lossesOf(judged, { before: before.spec, now: now.spec });
  const present = childrenOf(now);
  // A new proxy is a new way in, so it is compared with one that inherits everything.
  const withProxy = { ...before, spec: { proxy: {}, ...before.spec } } as RocketMQCluster;
  const ofComponents = childrenOf(now.spec.proxy ? withProxy : before).flatMap((child) => {
    const next = present.find((one) => one.kind === child.kind && nameOf(one) === nameOf(child));
    const setName = nameOf(child).slice(before.metadata.name.length + 1);
    const placed = ({ path, message }: Loss): Loss => ({
      path: (next && topOf(path) in (next.manifest['spec'] as Values) ? next : child)
        .placeOf(path)
        .replace(/^spec\./, '')
        .replace(/\[\d+\]/, `[${setName}]`),
      message,
    });
    return componentLosses(child, next).map(placed);
  });
  // What the components inherit is said once.
  const isSaid = ({ path }: Loss): boolean =>
    own.some((one) => topOf(one.path) === topOf(path).replace('brokerTls', 'tls'));
  const all = [...own, ...ofComponents.filter((loss) => !isSaid(loss))];
  return [...new Map(all.map((loss) => [loss.path, loss])).values()];
}

const REMOVED_SET =
  'left out: the set is drained and removed, which cannot be undone. The messages that were read, and its tiered history, leave the cluster';

function componentLosses(before: Child, now: Child | undefined): Loss[] {
  if (now === undefined && before.kind === 'BrokerSet') return [{ path: '', message: REMOVED_SET }];
  // Proxies hold nothing. A cluster keeps its controllers, which then get their defaults.
  if (now === undefined && before.kind === 'Proxy') return [];
  const manifest = now?.manifest ?? { ...before.manifest, spec: {} };
  const specs = {
    before: specOf(before.kind, before.manifest),
    now: specOf(before.kind, manifest),
  };
  const losses = lossesOf(componentDecisions[before.kind], specs);
  return now === undefined ? losses.filter(({ path }) => !/^(?:tls|auth)\b/.test(path)) : losses;
}

function specOf(kind: Child['kind'], manifest: unknown): Values {
  return (withDefaults(kinds[kind].schema, manifest) as { readonly spec: Values }).spec;
}

function nameOf({ manifest }: Child): string {
  return (manifest['metadata'] as { readonly name: string }).name;
}

function topOf(path: string): string {
  return path.split('.', 1)[0] ?? '';
}
