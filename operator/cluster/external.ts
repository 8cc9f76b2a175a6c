/** Keeps the Services for outside clients, and passes their addresses on to the components. */
import {
  dashboardNames,
  type ExternalSpec,
  type ExternalTarget,
  externalNameServers,
  externalService,
  externalServiceName,
  GROUP_PORT,
  meets,
  type RocketMQCluster,
  refusesStrangers,
  withName,
} from '../../manifest/mod.ts';
import { type Address, formatAddress } from '../../runtime/mod.ts';
import { applyChild, type Context, type KubeObject, resources, sweep } from '../kube/mod.ts';
import { findApiProblem } from '../workloads/core/refusals.ts';
import { findLoadBalancer, type LiveService } from '../workloads/core/services.ts';
import { externalTargets, type LiveSet, type Targets } from './external-targets.ts';
import type { Stalled } from './plan.ts';

export interface Exposure {
  /** The cluster with the external addresses in its spec. Components and the certificate need them. */
  readonly cluster: RocketMQCluster;
  /** The ports of pods that the Services lead to. */
  readonly podPorts: readonly number[];
  /** host:port of the name servers. */
  readonly address?: string | undefined;
  readonly problem?: Stalled | undefined;
  /** Why outside clients cannot reach every broker group yet. */
  readonly pending?: string | undefined;
}

export async function expose(
  object: KubeObject,
  wanted: RocketMQCluster,
  context: Context,
): Promise<Exposure> {
  const { metadata, spec } = wanted;
  const { external } = spec;
  const sets = context.caches.of<LiveSet>(resources.brokerSets).ownedBy(object.metadata);
  const services = context.caches.of<LiveService>(resources.services);
  const { name: ofDashboard } = dashboardNames(metadata);
  if (external === undefined) {
    await sweep(context, object, resources.services, [ofDashboard]);
    if (services.ownedBy(object.metadata).every((one) => one.metadata.name === ofDashboard)) {
      return { cluster: wanted, podPorts: [] };
    }
    const pending = 'external waits until its Services are gone';
    return { cluster: keepingClosed(wanted, sets), podPorts: [], pending };
  }
  const findService = (target: ExternalTarget): LiveService | undefined => {
    const found = services.find({
      namespace: metadata.namespace,
      name: externalServiceName(target),
    });
    return found?.metadata.deletionTimestamp === undefined ? found : undefined;
  };
  const hasService = (target: ExternalTarget): boolean => findService(target) !== undefined;
  const targets = externalTargets({ cluster: metadata, external, sets, hasService });
  await sweep(context, object, resources.services, [
    ofDashboard,
    ...targets.open.map(externalServiceName),
  ]);
  const problems: (Stalled | undefined)[] = [];
  const addresses = new Map<string, Address>();
  for (const target of targets.open) {
    const problem = await applyService(
      object,
      externalService(metadata, external, target),
      context,
    );
    problems.push(problem);
    const address = findAddress(findService(target), external, target);
    if (address !== undefined && problem?.reason !== 'ForeignObject') {
      addresses.set(target.name, address);
    }
  }
  const address = addresses.get(externalNameServers(metadata).name);
  return {
    cluster: withAddresses(wanted, addresses),
    podPorts: [...new Set(targets.open.map(({ podPort }) => podPort))].toSorted(
      (one, other) => one - other,
    ),
    address: address && formatAddress(address),
    problem: problems.find((one) => one !== undefined),
    pending: pendingOf(targets, addresses),
  };
}

/** Keeps strangers out while load balancers exist. They may outlive the request to delete them. */
function keepingClosed(cluster: RocketMQCluster, sets: readonly LiveSet[]): RocketMQCluster {
  const { spec } = cluster;
  const isClosed = (one: { readonly spec: object }) => meets(one.spec, refusesStrangers());
  if (sets.length === 0 || isClosed(cluster) || !sets.every(isClosed)) return cluster;
  const kept = sets.every((set) => set.spec.tls?.clientAuth === 'Required')
    ? ({ tls: { ...spec.tls, mode: 'Enforcing', clientAuth: 'Required' } } as const)
    : { auth: { ...spec.auth, enabled: true, logOnly: false } };
  return { ...cluster, spec: { ...spec, ...kept } };
}

async function applyService(
  object: KubeObject,
  service: ReturnType<typeof externalService>,
  context: Context,
): Promise<Stalled | undefined> {
  try {
    await applyChild(context, object, service);
    return undefined;
  } catch (error) {
    const problem = findApiProblem(error, 'Service');
    if (problem === undefined) throw error;
    return problem;
  }
}

/** The Service's address; undefined until its load balancer has one, even if the spec sets a host. */
function findAddress(
  service: LiveService | undefined,
  { type, host: template }: ExternalSpec,
  { name }: ExternalTarget,
): Address | undefined {
  if (service === undefined) return undefined;
  const [first] = service.spec.ports ?? [];
  const [own, port] =
    type === 'NodePort' ? [template, first?.nodePort] : [findLoadBalancer(service), first?.port];
  if (own === undefined || port === undefined) return undefined;
  return { host: withName(template ?? own, name), port };
}

function pendingOf(
  { open, held }: Targets,
  addresses: ReadonlyMap<string, Address>,
): string | undefined {
  const lacking = open.filter(({ name }) => !addresses.has(name)).map(externalServiceName);
  const waits = [
    ...(held.length > 0 ? [`until all brokers of ${held.join(', ')} refuse strangers`] : []),
    ...(lacking.length > 0 ? [`for an address of Service ${lacking.join(', ')}`] : []),
  ];
  return waits.length === 0 ? undefined : `external waits ${waits.join(', and ')}`;
}

function withAddresses(
  cluster: RocketMQCluster,
  addresses: ReadonlyMap<string, Address>,
): RocketMQCluster {
  const { metadata, spec } = cluster;
  const nameServers = externalNameServers(metadata).name;
  const brokers = [...addresses]
    .filter(([name]) => name !== nameServers)
    .map(([name, address]) => ({ name, address: formatAddress(address) }))
    .toSorted((one, other) => (one.name < other.name ? -1 : 1));
  // IPv6 addresses are not put into certificates.
  const hosts = [...addresses.values()]
    .map(({ host }) => host)
    .filter((host) => !host.includes(':'));
  const dnsNames = [...(spec.tls?.dnsNames ?? []), ...hosts.toSorted()];
  return {
    ...cluster,
    spec: {
      ...spec,
      nameServer: { ...spec.nameServer, external: brokers.length === 0 ? {} : { brokers } },
      brokerSets: spec.brokerSets.map(withGroupPort),
      ...(spec.tls && { tls: { ...spec.tls, dnsNames } }),
    },
  };
}

type SetTemplate = RocketMQCluster['spec']['brokerSets'][number];

/** Adds `groupListenPort` if `advertise.mode` is `PodIP`. In other modes, brokers already have it. */
function withGroupPort(set: SetTemplate): SetTemplate {
  if (set.advertise?.mode !== 'PodIP') return set;
  return { ...set, config: { groupListenPort: String(GROUP_PORT), ...set.config } };
}
