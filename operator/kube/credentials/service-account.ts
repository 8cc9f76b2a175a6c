/**
 * Reads credentials from the pod's service account. Kubernetes mounts three files: the token, the CA
 * certificate of the API server, and the namespace. It replaces the token long before it expires.
 *
 * The files are read again every minute, and when the API server refuses the token. While a file cannot
 * be read, the last values are used.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { CredentialsError } from '../errors.ts';
import { ConnectionPool, type CredentialSources, type Identity } from './credentials.ts';

interface Material {
  readonly token: string;
  readonly ca: string;
}

const REREAD_MS = 60_000;

export function serviceAccountIdentity(
  folder: string,
  { clock, environment }: CredentialSources,
): Identity {
  const server = serverOf(environment);
  const connections = new ConnectionPool(server);
  let material = readMaterial(folder);
  let readMs = clock.monotonicMs();
  const current = (): Material => {
    const nowMs = clock.monotonicMs();
    if (nowMs - readMs < REREAD_MS) return material;
    material = findMaterial(folder) ?? material;
    readMs = nowMs;
    return material;
  };
  return {
    namespace: readIn(folder, 'namespace'),
    credentials: {
      server,
      options: () => {
        const { token, ca } = current();
        const headers = { Authorization: `Bearer ${token}` };
        return Promise.resolve({ headers, agent: connections.agentFor({ ca }) });
      },
      renew: () => {
        readMs = Number.NEGATIVE_INFINITY;
      },
      close: () => connections.close(),
    },
  };
}

function serverOf(environment: CredentialSources['environment']): string {
  const { KUBERNETES_SERVICE_HOST: host = '', KUBERNETES_SERVICE_PORT: port = '' } = environment;
  if (host === '' || port === '') {
    throw new CredentialsError(
      'Unusable',
      'Cannot find the API server: a pod has its address in KUBERNETES_SERVICE_HOST and ' +
        `KUBERNETES_SERVICE_PORT, which are "${host}" and "${port}"`,
    );
  }
  return `https://${host.includes(':') ? `[${host}]` : host}:${port}`;
}

function findMaterial(folder: string): Material | undefined {
  try {
    return readMaterial(folder);
  } catch {
    return undefined;
  }
}

function readMaterial(folder: string): Material {
  return { token: readIn(folder, 'token'), ca: readIn(folder, 'ca.crt') };
}

function readIn(folder: string, name: string): string {
  const file = join(folder, name);
  try {
    const text = readFileSync(file, 'utf8').trim();
    if (text !== '') return text;
  } catch (error) {
    const { message } = error as Error;
    const sentence = `Cannot read the account of the pod: ${message}`;
    throw new CredentialsError('Unusable', sentence, { cause: error });
  }
  throw new CredentialsError('Unusable', `Cannot read the account of the pod: ${file} is empty`);
}
