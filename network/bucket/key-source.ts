/** Checks the settings that say where a bucket's access keys come from. There is no default. */
import { BucketError } from './bucket.ts';

/** Settings that do not apply are empty or left out. */
export interface KeySettings {
  /** A folder with `AWS_ACCESS_KEY_ID`, `AWS_SECRET_ACCESS_KEY` and perhaps `AWS_SESSION_TOKEN`. */
  readonly credentialsPath: string;
  readonly stsEndpoint?: string;
  readonly roleArn?: string;
  readonly podIdentityEndpoint?: string;
  /** The file with the token that is sent to STS or to the Pod Identity agent. */
  readonly tokenPath?: string;
}

export type KeyService = { readonly url: URL; readonly tokenPath: string } & (
  | { readonly kind: 'web identity'; readonly roleArn: string }
  | { readonly kind: 'pod identity' }
);

export type KeySource = { readonly kind: 'files'; readonly folder: string } | KeyService;

const ENDPOINT = /^https?:\/\/[\w.:[\]-]+(?:\/[\w./-]*)?$/;
/** Detects a token given in place of its path. Error messages quote the path and would reveal it. */
const TOKEN = /eyJ[\w-]+\.eyJ/;
/** Loopback addresses, and the two addresses of the EKS Pod Identity agent on each node. */
const SAME_MACHINE = /^(?:localhost|127(?:\.\d+){3}|\[::1\]|169\.254\.170\.23|\[fd00:ec2::23\])$/;

export function keySourceOf(settings: KeySettings, storage: URL): KeySource {
  const { credentialsPath, stsEndpoint, podIdentityEndpoint, roleArn, tokenPath } = settings;
  const count = [credentialsPath, stsEndpoint, podIdentityEndpoint].filter(Boolean).length;
  if (count !== 1) {
    refuse(
      `${count} sources are set, expected one: a folder with credentials, an STS endpoint or a pod identity endpoint`,
    );
  }
  if (!stsEndpoint !== !roleArn) refuse('expected both an STS endpoint and a role ARN, or neither');
  const endpoint = stsEndpoint || podIdentityEndpoint;
  if (!endpoint) {
    if (tokenPath) refuse('a token file is only for an STS endpoint or a pod identity endpoint');
    return { kind: 'files', folder: credentialsPath };
  }
  if (!tokenPath) refuse('no token file is set, and their endpoint needs one');
  if (TOKEN.test(tokenPath)) refuse('a token is given, expected the path of a file that has it');
  const url = urlOf(endpoint, storage);
  return roleArn
    ? { kind: 'web identity', url, tokenPath, roleArn }
    : { kind: 'pod identity', url, tokenPath };
}

function urlOf(endpoint: string, storage: URL): URL {
  // The message does not quote the endpoint, because it may contain a password.
  if (!ENDPOINT.test(endpoint) || !URL.canParse(endpoint)) {
    refuse('expected an endpoint with http:// or https://, a host, and perhaps a port and a path');
  }
  const url = new URL(endpoint);
  // Allow plain HTTP to the storage's own STS, because the user already trusts that network.
  const isTrusted = SAME_MACHINE.test(url.hostname) || url.origin === storage.origin;
  if (url.protocol === 'https:' || isTrusted) return url;
  return refuse(`${endpoint} would get the token without encryption, expected https://`);
}

function refuse(reason: string): never {
  throw new BucketError(`Cannot get keys for the bucket: ${reason}`);
}
