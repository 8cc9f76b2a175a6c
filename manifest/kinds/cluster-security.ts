/**
 * What `tls` and `auth` of a RocketMQCluster mean for its components. Only the cluster makes
 * certificates and passwords; a component gets the names of their Secrets. Pure.
 */
import type { Metadata } from '../fields/metadata.ts';
import type { RocketMQCluster } from './rocketmq-cluster.ts';

/** The objects that a cluster makes, and the name by which its servers know each other. */
export function securityNames({ name, namespace }: Pick<Metadata, 'name' | 'namespace'>) {
  return {
    /** What the pods mount. */
    tlsSecret: `${name}-server-tls`,
    /** The newest certificate, from the operator's authority or from cert-manager. */
    authoritySecret: `${name}-authority`,
    issuedSecret: `${name}-issued-tls`,
    caBundle: `${name}-ca-bundle`,
    serverSecret: `${name}-server-user`,
    /** Has only the identity of proxies, which follows from the user of the servers. */
    proxySecret: `${name}-proxy-user`,
    adminSecret: `${name}-admin`,
    serverName: `${name}-servers.${namespace}.svc`,
  };
}

/** The fields of a component that follow from `tls` and `auth`. */
export function securityFields(
  cluster: RocketMQCluster,
  isProxy: boolean,
): Readonly<Record<string, unknown>> {
  return { ...tlsFields(cluster, isProxy), ...authFields(cluster, isProxy) };
}

function tlsFields({ metadata, spec }: RocketMQCluster, isProxy: boolean): object {
  const { mode, clientAuth } = spec.tls ?? {};
  const common = { ...(mode && { mode }), ...(clientAuth && { clientAuth }) };
  if (mode === undefined || mode === 'Disabled') {
    return Object.keys(common).length === 0 ? {} : { tls: common };
  }
  const { tlsSecret: secretName, serverName } = securityNames(metadata);
  const tls = { ...common, issuer: { type: 'Secret', secretName } };
  return isProxy
    ? { tls, brokerTls: { mode, secretName, serverName } }
    : { tls: { ...tls, serverName } };
}

function authFields({ metadata, spec }: RocketMQCluster, isProxy: boolean): object {
  const { serverSecret, proxySecret, adminSecret } = securityNames(metadata);
  const { enabled = false, logOnly = false, adminSecretName = adminSecret } = spec.auth ?? {};
  if (!enabled) return logOnly ? { auth: { logOnly } } : {};
  if (isProxy) return { auth: { enabled, logOnly, serverSecretName: proxySecret } };
  return { auth: { enabled, logOnly, serverSecretName: serverSecret, adminSecretName } };
}
