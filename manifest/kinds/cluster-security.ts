/**
 * Derives the security fields of components from `tls` and `auth` of a RocketMQCluster. Certificates
 * and passwords are generated only for the cluster. A component gets the names of their Secrets. Pure.
 */
import type { Metadata } from '../fields/metadata.ts';
import { KUBERNETES_ISSUER } from '../fields/sign-in.ts';
import { serversSignIn } from './cluster-defaults.ts';
import type { RocketMQCluster } from './rocketmq-cluster.ts';

type Role = 'NameServer' | 'Controller' | 'BrokerSet' | 'Proxy';

/** The names of a cluster's security objects, and the TLS server name that its servers share. */
export function securityNames({ name, namespace }: Pick<Metadata, 'name' | 'namespace'>) {
  return {
    /** The Secret that the pods mount. */
    tlsSecret: `${name}-server-tls`,
    /** The next two Secrets hold the newest certificate, from the operator's CA or from cert-manager. */
    authoritySecret: `${name}-authority`,
    issuedSecret: `${name}-issued-tls`,
    caBundle: `${name}-ca-bundle`,
    serverSecret: `${name}-server-user`,
    /** Holds only the proxies' credentials, which are derived from the servers' user. */
    proxySecret: `${name}-proxy-user`,
    /** Holds the keys of stored passwords, and outlives the cluster. */
    passwordKeysSecret: `${name}-password-keys`,
    adminSecret: `${name}-admin`,
    /** Holds the CA certificates of the servers and of the clients. */
    trustSecret: `${name}-trusted-authorities`,
    issuersSecret: `${name}-token-issuers`,
    serverName: `${name}-servers.${namespace}.svc`,
  };
}

export function issuerNames({ spec: { auth } }: RocketMQCluster): string[] {
  const names = auth?.issuers?.flatMap(({ name }) => name ?? []) ?? [];
  return auth?.serviceAccounts?.enabled === true ? [KUBERNETES_ISSUER, ...names] : names;
}

/** By default each cluster has its own audience, so that it refuses tokens meant for another cluster. */
export function serviceAccountAudience({ metadata, spec }: RocketMQCluster): string {
  return spec.auth?.serviceAccounts?.audience ?? `${metadata.name}.${metadata.namespace}.gantry`;
}

export function securityFields(
  cluster: RocketMQCluster,
  kind: Role,
): Readonly<Record<string, unknown>> {
  return { ...tlsFields(cluster, kind === 'Proxy'), ...authFields(cluster, kind) };
}

/** A server's own `auth` that names no users keeps the servers' identity, and the cluster's `enabled`. */
export function ownAuthFields(
  cluster: RocketMQCluster,
  kind: Role,
  own: Readonly<Record<string, unknown>>,
): object {
  if (kind === 'Proxy') return {};
  const logOnly = own['logOnly'] === true || cluster.spec.auth?.logOnly === true;
  const identity = serversSignIn(cluster) && identityOf(cluster, logOnly);
  return { auth: { ...chosenOpenness(cluster), ...own, ...identity } };
}

function tlsFields({ metadata, spec }: RocketMQCluster, isProxy: boolean): object {
  const { mode, clientAuth, clientCaSecretName } = spec.tls ?? {};
  const common = { ...(mode && { mode }), ...(clientAuth && { clientAuth }) };
  if (mode === undefined || mode === 'Disabled') {
    return Object.keys(common).length === 0 ? {} : { tls: common };
  }
  const { tlsSecret: secretName, serverName, trustSecret } = securityNames(metadata);
  const clients = clientCaSecretName && { clientCaSecretName: trustSecret };
  const tls = { ...common, ...clients, issuer: { type: 'Secret', secretName } };
  return isProxy
    ? { tls, brokerTls: { mode, secretName, serverName } }
    : { tls: { ...tls, serverName } };
}

function authFields(cluster: RocketMQCluster, kind: Role): object {
  const { metadata, spec } = cluster;
  const { serverSecret, proxySecret, adminSecret, issuersSecret } = securityNames(metadata);
  const { enabled = false, logOnly = false, adminSecretName = adminSecret } = spec.auth ?? {};
  if (!enabled) return withoutUsers(cluster, kind, logOnly);
  const checksTokens = ['BrokerSet', 'Proxy'].includes(kind) && issuerNames(cluster).length > 0;
  const common = { enabled, logOnly, ...(checksTokens && { issuersSecretName: issuersSecret }) };
  if (kind === 'Proxy') return { auth: { ...common, serverSecretName: proxySecret } };
  return { auth: { ...common, serverSecretName: serverSecret, adminSecretName } };
}

function withoutUsers(cluster: RocketMQCluster, kind: Role, logOnly: boolean): object {
  // An open proxy checks nothing, and each change of its settings would restart it.
  if (kind === 'Proxy') return {};
  const signing = serversSignIn(cluster) ? identityOf(cluster, logOnly) : logOnly && { logOnly };
  const auth = { ...chosenOpenness(cluster), ...signing };
  return Object.keys(auth).length === 0 ? {} : { auth };
}

/** Only a written `enabled: false` lets brokers serve the store of a secured cluster to everybody. */
function chosenOpenness({ spec }: RocketMQCluster): object {
  return spec.auth?.enabled === false ? { enabled: false } : {};
}

function identityOf({ metadata }: RocketMQCluster, logOnly: boolean): object {
  return { logOnly, serversSignIn: true, serverSecretName: securityNames(metadata).serverSecret };
}
