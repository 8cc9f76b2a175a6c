/**
 * Keeps the NetworkPolicy of a cluster.
 *
 * Invariant: the default policy opens nothing that another policy has closed. Policies add up, so it
 * exists only while no other NetworkPolicy selects a pod of the cluster, and Kubernetes has none of
 * `OTHER_POLICY_KINDS`. Without it, the servers still refuse calls that no server has signed.
 */
import {
  CLUSTER_LABEL,
  childrenOf,
  clusterMetadata,
  labels,
  networkPolicy,
  type RocketMQCluster,
  serverPortsPolicy,
} from '../../../manifest/mod.ts';
import { tenantsOf } from '../../entities/core/tenancy.ts';
import {
  applyChild,
  controllerOf,
  findLabelSelector,
  type KubeObject,
  resources,
  sweep,
} from '../../kube/mod.ts';
import { findApiProblem } from '../../workloads/core/refusals.ts';
import type { Kept, Securing } from './securing.ts';

interface Selector {
  readonly matchLabels?: Readonly<Record<string, string>>;
  readonly matchExpressions?: readonly {
    readonly key: string;
    readonly operator: 'In' | 'NotIn' | 'Exists' | 'DoesNotExist';
    readonly values?: readonly string[];
  }[];
}

interface LivePolicy extends KubeObject {
  readonly spec: { readonly podSelector?: Selector; readonly policyTypes?: readonly string[] };
}

/**
 * Kinds whose restrictions an allowing NetworkPolicy can lift. The operator may not read them, and they
 * select pods in languages of their own. So it is enough that Kubernetes serves one.
 */
const OTHER_POLICY_KINDS = [
  { apiVersion: 'crd.projectcalico.org/v1', plural: 'globalnetworkpolicies' },
  { apiVersion: 'projectcalico.org/v3', plural: 'globalnetworkpolicies' },
  { apiVersion: 'cilium.io/v2', plural: 'ciliumnetworkpolicies' },
  { apiVersion: 'cilium.io/v2', plural: 'ciliumclusterwidenetworkpolicies' },
  { apiVersion: 'crd.antrea.io/v1beta1', plural: 'clusternetworkpolicies' },
  { apiVersion: 'networking.k8s.aws/v1alpha1', plural: 'clusternetworkpolicies' },
  { apiVersion: 'policy.networking.k8s.io/v1alpha1', plural: 'baselineadminnetworkpolicies' },
  { apiVersion: 'policy.networking.k8s.io/v1alpha2', plural: 'clusternetworkpolicies' },
];

export async function keepNetworkPolicy(securing: Securing): Promise<Kept<never>> {
  const { object, cluster, externalPorts, operatorNamespace, context } = securing;
  const enabled = cluster.spec.networkPolicy?.enabled;
  if (enabled === true) {
    const tenants = tenantsOf(context.caches, cluster.metadata);
    const tenantNamespaces = tenants.flatMap((one) => one.namespaces);
    const policy = networkPolicy(cluster, externalPorts, { tenantNamespaces, operatorNamespace });
    await applyChild(context, object, policy);
  } else if (enabled === false || !(await applyDefault(securing))) {
    await sweep(context, object, resources.networkPolicies, []);
  }
  return { isAvailable: true };
}

/** Returns whether the cluster has the policy. Nobody has asked for it, so a refusal stalls nothing. */
async function applyDefault(securing: Securing): Promise<boolean> {
  const { object, cluster, operatorNamespace, context } = securing;
  try {
    if (usesHostNetwork(cluster) || (await hasOtherKind(securing))) return false;
    if (await hasOtherPolicy(securing)) return false;
    await applyChild(context, object, serverPortsPolicy(cluster, { operatorNamespace }));
    return true;
  } catch (error) {
    if (findApiProblem(error, 'NetworkPolicy') === undefined) throw error;
    return false;
  }
}

/** A policy cannot recognise such pods as the source of a connection. */
function usesHostNetwork(cluster: RocketMQCluster): boolean {
  type WithOverrides = { overrides?: { pod?: { spec?: { hostNetwork?: boolean } } } } | undefined;
  const specs = [
    ...childrenOf(cluster).map(({ manifest }) => manifest['spec']),
    cluster.spec.dashboard,
  ];
  return specs.some((spec) => (spec as WithOverrides)?.overrides?.pod?.spec?.hostNetwork === true);
}

async function hasOtherKind({ served, context }: Securing): Promise<boolean> {
  for (const kind of OTHER_POLICY_KINDS) if (await served.has(kind, context)) return true;
  return false;
}

async function hasOtherPolicy({ object, cluster: { metadata }, context }: Securing) {
  const { name, namespace } = metadata;
  // The caches have only the operator's own policies.
  const policies = await context.client.list<LivePolicy>(resources.networkPolicies, { namespace });
  const common = { ...clusterMetadata(metadata, name).labels, [labels.name.name]: 'gantry' };
  const ofPods = context.caches
    .of(resources.pods)
    .all(namespace)
    .map((pod) => pod.metadata.labels ?? {})
    .filter((given) => given[CLUSTER_LABEL] === name);
  return policies
    .filter((one) => controllerOf(one)?.uid !== object.metadata.uid)
    .filter(({ spec }) => spec.policyTypes?.includes('Ingress') ?? true)
    .some(({ spec }) => [common, ...ofPods].some(selects(spec.podSelector ?? {})));
}

function selects({ matchLabels = {}, matchExpressions = [] }: Selector) {
  const expressions = matchExpressions.map(({ key, operator, values = [] }) => {
    const list = `(${values.join(',')})`;
    return {
      In: `${key} in ${list}`,
      NotIn: `${key} notin ${list}`,
      Exists: key,
      DoesNotExist: `!${key}`,
    }[operator];
  });
  const pairs = Object.entries(matchLabels).map((pair) => pair.join('='));
  return findLabelSelector([...pairs, ...expressions].join(',')) ?? (() => true);
}
