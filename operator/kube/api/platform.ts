/**
 * What kind of Kubernetes this is, and who signs its tokens. The first answer about the kind holds for
 * the life of the process, because another one would replace all pods. No Role is needed to ask.
 */
import { KubeError } from '../errors.ts';
import type { ApiServer } from './api-server.ts';

/** Without a version, so that Kubernetes answers even while OpenShift's own API server is down. */
const OPENSHIFT_GROUP = '/apis/security.openshift.io';

export interface Platform {
  /** Whether it chooses the user and the `fsGroup` of pods. Throws while that is not known. */
  assignsUsers(signal: AbortSignal): Promise<boolean>;
  /** Of the tokens of service accounts, as it is now. Throws a `KubeError`. */
  tokenIssuer(signal: AbortSignal): Promise<TokenIssuer>;
}

interface TokenIssuer {
  readonly issuer: string;
  /** Public keys, as in a JWKS. */
  readonly keys: readonly unknown[];
}

export function platformOf(server: Pick<ApiServer, 'call'>): Platform {
  let isOpenShift: boolean | undefined;
  return {
    assignsUsers: async (signal) => (isOpenShift ??= await hasGroup(server, signal)),
    tokenIssuer: (signal) => readIssuer(server, signal),
  };
}

async function readIssuer(
  server: Pick<ApiServer, 'call'>,
  signal: AbortSignal,
): Promise<TokenIssuer> {
  const read = (path: string): Promise<Partial<Record<keyof TokenIssuer, unknown>>> =>
    server.call({ method: 'GET', path, isRepeatable: true, signal });
  const { issuer } = await read('/.well-known/openid-configuration');
  // Not from `jwks_uri`, which may be a host that the operator cannot reach.
  const { keys } = await read('/openid/v1/jwks');
  if (typeof issuer === 'string' && Array.isArray(keys) && keys.length > 0) return { issuer, keys };
  throw new KubeError('the API server names no issuer, or no keys', {
    status: 0,
    reason: 'malformed',
  });
}

async function hasGroup(server: Pick<ApiServer, 'call'>, signal: AbortSignal): Promise<boolean> {
  try {
    await server.call({ method: 'GET', path: OPENSHIFT_GROUP, isRepeatable: true, signal });
    return true;
  } catch (error) {
    if (error instanceof KubeError && [403, 404].includes(error.status)) return false;
    throw error;
  }
}
