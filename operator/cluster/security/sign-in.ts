/**
 * Maintains the Secrets that servers use to check tokens and client certificates. Servers have no
 * Kubernetes permissions. They reload the mounted files by themselves.
 *
 * Invariant: the Secrets are always written, so that pods can start. If a source cannot be read, its
 * last content stays. If a source has never been read, nothing from it is trusted.
 */
import {
  clusterMetadata,
  ISSUERS_FILE,
  issuerNames,
  KUBERNETES_ISSUER,
  SECRET_FOLDERS,
  securityNames,
  serviceAccountAudience,
} from '../../../manifest/mod.ts';
import { KubeError, type Stall } from '../../kube/mod.ts';
import { pemsIn } from '../../security/certificates.ts';
import { findSecret, updateSecret } from '../../security/secret.ts';
import type { Kept, Securing } from './securing.ts';

const KEYS_POLL_MS = 30_000;
const KEYS_FILE = 'kubernetes.jwks';
const ISSUER_FILE = 'kubernetes.issuer';

/** The files for a Secret. A file that could not be read is left out. */
interface Files extends Pick<Kept<never>, 'problem' | 'waiting'> {
  readonly data?: Readonly<Record<string, string>>;
}

export async function keepIssuers(securing: Securing): Promise<Kept<never>> {
  const { object, cluster, context } = securing;
  const { metadata, spec } = cluster;
  const names = issuerNames(cluster);
  if (names.length === 0) return { isAvailable: true };
  const { issuers = [] } = spec.auth ?? {};
  const hasAccounts = names.includes(KUBERNETES_ISSUER);
  const own = hasAccounts ? await readKubernetesKeys(securing) : {};
  const read = [
    own,
    ...(await Promise.all(
      issuers.map((one) => readAuthorities(securing, one.caSecretName, `${one.name}.crt`)),
    )),
  ];
  const place = clusterMetadata(metadata, securityNames(metadata).issuersSecret);
  await updateSecret(context, object, place, (present) => {
    const data = Object.fromEntries(
      [present, ...read].flatMap((one) => Object.entries(one?.data ?? {})),
    );
    const folder = SECRET_FOLDERS['token-issuers'];
    const ofKubernetes = {
      name: KUBERNETES_ISSUER,
      issuer: data[ISSUER_FILE],
      audience: serviceAccountAudience(cluster),
      keysPath: `${folder}/${KEYS_FILE}`,
    };
    const others = issuers
      .filter(({ name, caSecretName }) => caSecretName === undefined || data[`${name}.crt`])
      .map(({ name, url, audience, audienceClaim, subjectClaim, caSecretName }) => ({
        name,
        issuer: url,
        audience,
        audienceClaim,
        subjectClaim,
        trustCertPath: caSecretName && `${folder}/${name}.crt`,
      }));
    const all = hasAccounts && ofKubernetes.issuer ? [ofKubernetes, ...others] : others;
    return { data: { ...data, [ISSUERS_FILE]: JSON.stringify(all) } };
  });
  const problem = read.find((one) => one.problem)?.problem;
  return { isAvailable: true, problem, waiting: own.waiting, requeueAfterMs: KEYS_POLL_MS };
}

/** Writes the trusted CAs: those of clients, and those of servers, which also call each other. */
export async function keepClientAuthorities(
  securing: Securing,
  ofServers = '',
): Promise<Stall | undefined> {
  const { object, cluster, context } = securing;
  const name = cluster.spec.tls?.clientCaSecretName;
  if (!name) return undefined;
  const { data, problem } = await readAuthorities(securing, name, 'clients.crt');
  const place = clusterMetadata(cluster.metadata, securityNames(cluster.metadata).trustSecret);
  await updateSecret(context, object, place, (present) => {
    const ofClients = (data ?? present?.data)?.['clients.crt'] ?? '';
    return { data: { 'clients.crt': ofClients, 'ca.crt': ofServers + ofClients } };
  });
  return problem;
}

async function readKubernetesKeys({ context: { platform, signal } }: Securing): Promise<Files> {
  try {
    const { issuer, keys } = await platform.tokenIssuer(signal);
    return { data: { [ISSUER_FILE]: issuer, [KEYS_FILE]: JSON.stringify({ keys }) } };
  } catch (error) {
    if (!(error instanceof KubeError)) throw error;
    const waiting = `Cannot read the keys of service accounts: ${error.message}`;
    if (error.status !== 403 && error.status !== 404) return { waiting };
    const message = `${waiting}. The operator needs the ClusterRole system:service-account-issuer-discovery, and the API server an issuer with https`;
    return { problem: { reason: 'Forbidden', message } };
  }
}

async function readAuthorities(
  { cluster, context }: Securing,
  name: string | undefined,
  file: string,
): Promise<Files> {
  if (name === undefined) return {};
  const secret = await findSecret(context, { namespace: cluster.metadata.namespace, name });
  const pems = pemsIn(secret?.data['ca.crt']);
  if (pems.length > 0) return { data: { [file]: pems.join('') } };
  const message = `Cannot use the authorities in Secret "${name}": expected certificates in PEM form in ca.crt`;
  return { problem: { reason: 'InvalidSecret', message } };
}
