/** Keeps the certificate of a cluster's servers current, and publishes the CA certificates. */

import {
  annotations,
  type ClusterStatus,
  childrenOf,
  clusterMetadata,
  dnsNamesOf,
  parseDurationMs,
  securityNames,
  serverNamesOf,
} from '../../../manifest/mod.ts';
import { applyChild, resources, timeText } from '../../kube/mod.ts';
import { expiryMsOf, nextMounted, nextOffer, whyUnusable } from '../../security/certificates.ts';
import { msUntilNextStep, rotationStatus } from '../../security/rotation.ts';
import {
  findSecret,
  type SecretContent,
  updateSecret,
  updateSecretWithCopy,
} from '../../security/secret.ts';
import { groupCountOf, type LiveChild } from '../components.ts';
import { ownName } from '../plan.ts';
import { notIssued, readIssuance } from './issuance.ts';
import type { Kept, Securing } from './securing.ts';
import { keepClientAuthorities } from './sign-in.ts';
import { readSharedAuthority } from './site-secret.ts';

type Offer = Pick<Kept<never>, 'problem' | 'waiting'> & { readonly data?: SecretContent['data'] };

export async function keepCertificate(securing: Securing): Promise<Kept<ClusterStatus['tls']>> {
  const { object, cluster, children, context } = securing;
  const { metadata, spec } = cluster;
  const { tlsSecret, caBundle } = securityNames(metadata);
  const overlapMs = parseDurationMs(spec.tls?.overlap ?? '24h');
  const durations = { Announcing: overlapMs, Retiring: overlapMs };
  const facts = { nowMs: context.clock.wallMs(), durations, isHealthy: areReady(children) };
  const { data, problem, waiting } = await offerOf(securing);
  const mounted = await updateSecretWithCopy(
    context,
    object,
    clusterMetadata(metadata, tlsSecret),
    (present) => (data === undefined ? present : nextMounted(present, data, facts)),
  );
  if (mounted === undefined) return { isAvailable: false, problem, waiting };
  const bundle = {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: clusterMetadata(metadata, caBundle),
    data: { 'ca.crt': mounted.data['ca.crt'] },
  };
  await applyChild(context, object, bundle);
  const ofClients = await keepClientAuthorities(securing, mounted.data['ca.crt']);
  const expiryMs = expiryMsOf(mounted.data);
  return {
    isAvailable: true,
    problem: problem ?? ofClients,
    waiting,
    status: {
      caBundle,
      ...(expiryMs !== undefined && { expiresAt: timeText(expiryMs) }),
      ...rotationStatus(mounted.rotation, durations),
    },
    requeueAfterMs: msUntilNextStep(mounted.rotation, facts),
  };
}

export function areReady(children: readonly LiveChild[]): boolean {
  return children.every(
    ({ isReady, isDeleting, phase }) => isReady || isDeleting || phase === 'Suspended',
  );
}

async function offerOf(securing: Securing): Promise<Offer> {
  const { object, cluster, context } = securing;
  const { metadata, spec } = cluster;
  const { type = 'Operator', secretName = '' } = spec.tls?.issuer ?? {};
  if (type === 'Secret') return readOffer(secretName, securing);
  if (type === 'CertManager') return askCertManager(securing);
  const { given, problem } = await readSharedAuthority(securing);
  if (problem !== undefined) return { problem };
  const facts = {
    given,
    names: namesOf(securing),
    request: metadata.annotations[annotations.replaceAuthority.name],
    nowMs: context.clock.wallMs(),
  };
  const place = clusterMetadata(metadata, securityNames(metadata).authoritySecret);
  return {
    data: (await updateSecret(context, object, place, (present) => nextOffer(present, facts))).data,
  };
}

async function readOffer(name: string, { cluster, context }: Securing): Promise<Offer> {
  const { metadata } = cluster;
  const { data } = (await findSecret(context, { namespace: metadata.namespace, name })) ?? {};
  const why =
    data === undefined
      ? 'it does not exist'
      : serverNamesOf(cluster)
          .map((one) => whyUnusable(data, one, context.clock.wallMs()))
          .find((one) => one !== undefined);
  if (data !== undefined && why === undefined) return { data };
  return {
    problem: {
      reason: 'InvalidSecret',
      message: `Cannot use the certificate in Secret "${name}": ${why}`,
    },
  };
}

const COMMON_NAME_LENGTH_MAX = 64;

async function askCertManager(securing: Securing): Promise<Offer> {
  const { object, cluster, context } = securing;
  const { metadata, spec } = cluster;
  const { apiVersion, kind } = resources.certificates;
  if (!(await context.client.serves(resources.certificates))) {
    const message =
      'spec.tls.issuer.type is CertManager, but Kubernetes does not know the kind Certificate: install cert-manager';
    return { problem: { reason: 'InvalidSpec', message } };
  }
  const { issuedSecret: secretName } = securityNames(metadata);
  const names = Map.groupBy(namesOf(securing), (name) => (/^[\d.]+$/.test(name) ? 'ip' : 'dns'));
  const ipAddresses = names.get('ip');
  const dnsNames = names.get('dns');
  const certificate = {
    apiVersion,
    kind,
    metadata: clusterMetadata(metadata, secretName),
    spec: {
      secretName,
      // By default, Vault requires a common name that is a host name.
      commonName: dnsNames?.find((name) => name.length <= COMMON_NAME_LENGTH_MAX),
      dnsNames,
      ...(ipAddresses && { ipAddresses }),
      usages: ['digital signature', 'key encipherment', 'server auth', 'client auth'],
      issuerRef: { kind: 'Issuer', ...spec.tls?.issuer?.issuerRef },
    },
  };
  await applyChild(context, object, certificate);
  const key = { namespace: metadata.namespace, name: secretName };
  const issuance = await readIssuance(key, context);
  const offer = (await findSecret(context, key))
    ? await readOffer(secretName, securing)
    : { waiting: notIssued(secretName) };
  return { ...offer, ...issuance };
}

/** The certificate's names. They cover all running groups, even those added by `kubectl scale`. */
function namesOf({ cluster, children }: Securing): string[] {
  const wanted = childrenOf(cluster)
    .filter(({ kind }) => kind === 'BrokerSet')
    .map((child) => groupCountOf(ownName(child), child.manifest));
  const counts = new Map<string, number>();
  for (const [prefix, count] of [
    ...wanted,
    ...children.flatMap(({ groupCount }) => (groupCount ? [groupCount] : [])),
  ]) {
    counts.set(prefix, Math.max(count, counts.get(prefix) ?? 0));
  }
  return dnsNamesOf(cluster, counts);
}
