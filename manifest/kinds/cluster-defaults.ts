/**
 * The defaults of a RocketMQCluster that differ from those of its components. A cluster that was
 * created without `withSafeDefaults` never gets it, because its clients may rely on what it does. Pure.
 */
import { annotations } from '../vocabulary/annotations.ts';
import { type ClusterSpec, type RocketMQCluster, serversOf } from './rocketmq-cluster.ts';

/** Also marks the cluster, so that its components remember that it has these defaults. */
export function withSafeDefaults(cluster: RocketMQCluster): RocketMQCluster {
  const { metadata, spec } = cluster;
  const marked = { ...metadata.annotations, [annotations.safeDefaults.name]: 'true' };
  const brokerSets = spec.brokerSets.map((set) => ({
    ...set,
    config: { autoCreateTopicEnable: 'false', ...set.config },
  }));
  return {
    ...cluster,
    metadata: { ...metadata, annotations: marked },
    spec: { ...spec, brokerSets, ...tlsForUsers(spec) },
  };
}

/** Whether the servers sign their calls to each other even while the cluster has no users. */
export function serversSignIn({ spec }: RocketMQCluster): boolean {
  return !serversOf(spec).some((one) => one !== undefined && hasOwnUsers(one));
}

function hasOwnUsers({
  auth,
  config = {},
}: NonNullable<ReturnType<typeof serversOf>[number]>): boolean {
  const { authenticationEnabled = 'false' } = config;
  return (
    auth?.enabled === true ||
    auth?.serverSecretName !== undefined ||
    String(authenticationEnabled).toLowerCase() !== 'false' ||
    ['innerClientAuthenticationCredentials', 'serverUserPath'].some((key) => key in config)
  );
}

function tlsForUsers(spec: ClusterSpec): Pick<ClusterSpec, 'tls'> {
  const hasOwn = serversOf(spec).some((one) => one?.tls !== undefined);
  if (spec.auth?.enabled !== true || hasOwn) return {};
  return { tls: { ...spec.tls, mode: spec.tls?.mode ?? 'Permissive' } };
}
