/**
 * Users and required client certificates each keep strangers out. If one edit swaps the two, the old
 * protection stays until all pods have the new one. Pure.
 *
 * Invariant: a component that refuses strangers before and after an edit refuses them in between too.
 */
import type { RocketMQCluster } from '../../../manifest/mod.ts';
import type { LiveChild } from '../components.ts';

type Spec = RocketMQCluster['spec'];
type Tls = { readonly clientAuth?: string | undefined };

export interface Followers {
  /** The running components that follow the cluster's block of that name. */
  readonly auth: readonly LiveChild[];
  readonly tls: readonly LiveChild[];
  readonly isSettled: boolean;
}

export interface Interim {
  /** What the steps aim at for now. */
  readonly cluster: RocketMQCluster;
  /** Describes the protection that is kept. */
  readonly state: string | undefined;
}

export function withKeptProtection(wanted: RocketMQCluster, followers: Followers): Interim {
  const { spec } = wanted;
  const { auth: running, isSettled } = followers;
  const hasUsers = isSettled && running.every(({ security }) => enforcesUsers(security));
  if (enforcesUsers(spec) && hasUsers) return { cluster: wanted, state: undefined };
  const auth = findKeptAuth(spec, followers);
  const tls = findKeptTls(spec, followers);
  const proxy = findKeptProxy(spec, tls ?? spec.tls, followers);
  const kept = { ...(auth && { auth }), ...(tls && { tls }), ...(proxy && { proxy }) };
  return {
    cluster: { ...wanted, spec: { ...spec, ...kept } },
    state: (auth && 'auth stays on') ?? ((tls ?? proxy) && 'client certificates stay required'),
  };
}

function findKeptAuth(spec: Spec, { auth, tls, isSettled }: Followers): Spec['auth'] {
  if (enforcesUsers(spec) || !allServers(auth, enforcesUsers)) return undefined;
  // The cluster cannot have users while a component has an `auth` of its own.
  const components = [spec.nameServer, spec.controller, spec.proxy, ...spec.brokerSets];
  if (components.some((one) => one?.auth !== undefined)) return undefined;
  const isPending = tls
    .filter(({ kind }) =>
      requiresCertificates(kind === 'Proxy' && spec.proxy?.tls ? spec.proxy : spec),
    )
    .some(({ security }) => !isSettled || !requiresCertificates(security));
  return isPending ? { ...spec.auth, enabled: true, logOnly: false } : undefined;
}

function findKeptTls(spec: Spec, { tls: running }: Followers): Spec['tls'] {
  const isSwapped = enforcesUsers(spec) && !requiresCertificates(spec);
  if (!isSwapped || !allServers(running, requiresCertificates)) return undefined;
  const { clientCaSecretName } = serversAmong(running)[0]?.security.tls ?? {};
  const authorities = clientCaSecretName && { clientCaSecretName };
  return { ...spec.tls, ...authorities, mode: 'Enforcing', clientAuth: 'Required' };
}

/** A proxy may require certificates by a `tls` of its own, which the servers do not have. */
function findKeptProxy(
  spec: Spec,
  shared: Spec['tls'],
  { tls: running }: Followers,
): Spec['proxy'] {
  const { proxy } = spec;
  const { tls } = running.find(({ kind }) => kind === 'Proxy')?.security ?? {};
  if (proxy === undefined || !requiresCertificates({ tls })) return undefined;
  const willRequire = requiresCertificates({ tls: proxy.tls ?? shared });
  const canSwitch = proxy.tls !== undefined || allServers(running, requiresCertificates);
  const isKept = willRequire ? !canSwitch : enforcesUsers(spec);
  return isKept && tls !== undefined ? { ...proxy, tls } : undefined;
}

function allServers(
  running: readonly LiveChild[],
  holds: (security: LiveChild['security']) => boolean,
): boolean {
  const servers = serversAmong(running);
  return servers.length > 0 && servers.every(({ security }) => holds(security));
}

function serversAmong(running: readonly LiveChild[]): LiveChild[] {
  return running.filter(({ kind, isDeleting }) => kind !== 'Proxy' && !isDeleting);
}

function enforcesUsers({ auth }: Pick<LiveChild['security'], 'auth'>): boolean {
  return auth?.enabled === true && auth.logOnly !== true;
}

function requiresCertificates({ tls }: { readonly tls?: Tls | undefined }): boolean {
  return tls?.clientAuth === 'Required';
}
