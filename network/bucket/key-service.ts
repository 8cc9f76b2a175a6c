/**
 * Exchanges a token for temporary keys with one unsigned request: `AssumeRoleWithWebIdentity` of STS,
 * or a GET to the EKS Pod Identity agent. The answers contain secrets, so no error message quotes them.
 */
import {
  exchange,
  type HttpAnswer,
  type HttpParts,
  type HttpRequest,
  NetworkError,
} from '../../runtime/mod.ts';
import type { KeyService } from './key-source.ts';
import { codeOf, isBusy, Refusal, showAnswer, textOf } from './refusals.ts';
import type { Keys } from './signing.ts';

const REMEDIES: ReadonlyMap<string, string> = new Map(
  Object.entries({
    AccessDenied: 'check the role ARN, and that its trust policy names this service account',
    AccessDeniedException:
      'let the role trust pods.eks.amazonaws.com for sts:AssumeRole and sts:TagSession, and allow the node eks-auth:AssumeRoleForPodIdentity',
    InvalidTokenException: 'check the audience of the token',
    ExpiredTokenException: 'renew the token file, and check the clock',
    InvalidIdentityToken: 'register the issuer and the audience of the token as an OIDC provider',
    IDPCommunicationError: 'let STS reach the issuer of the token',
    RegionDisabledException: 'activate STS in this region, or use the endpoint of another one',
  }),
);
const USUAL_REMEDIES = {
  'web identity': 'check the STS endpoint, the role ARN, and the audience and expiry of the token',
  'pod identity':
    'check that the agent runs, and that a role is associated with this service account',
} as const;
/** Error codes worth a retry. STS also reports an invalid token if the token's issuer was slow. */
const TEMPORARY: readonly string[] = [
  'IDPCommunicationError',
  'InvalidIdentityToken',
  'Throttling',
];

/** Rejects with a `Refusal`, or with the reason of the signal. */
export async function askForKeys(
  parts: HttpParts,
  service: KeyService,
  token: string,
): Promise<Keys> {
  const { kind, url } = service;
  const refusal = (reason: string, isTemporary: boolean, code = ''): Refusal => {
    const remedy = REMEDIES.get(code) ?? USUAL_REMEDIES[kind];
    const message = `no keys by ${kind} from ${url.href}: ${reason}; ${remedy}`;
    return new Refusal(message, isTemporary ? 'wait' : 'give up', true);
  };
  const answer = await exchange(parts, requestOf(service, token)).catch((error: unknown) => {
    throw error instanceof NetworkError ? refusal(error.message, true) : error;
  });
  if (answer.status !== 200) {
    const code = codeOf(answer);
    throw refusal(showAnswer(answer), isBusy(answer) || TEMPORARY.includes(code), code);
  }
  const keys = keysOf(fieldsOf(service, answer));
  if (keys === undefined) throw refusal('the answer has no temporary keys', false);
  return keys;
}

function requestOf(service: KeyService, token: string): HttpRequest {
  const { url } = service;
  if (service.kind === 'pod identity') {
    const headers = { host: url.host, authorization: token };
    return { url, method: 'GET', headers, body: Buffer.alloc(0) };
  }
  const form = new URLSearchParams({
    Action: 'AssumeRoleWithWebIdentity',
    Version: '2011-06-15',
    RoleArn: service.roleArn,
    RoleSessionName: 'gantry',
    WebIdentityToken: token,
  });
  const body = Buffer.from(form.toString());
  const headers = {
    host: url.host,
    'content-type': 'application/x-www-form-urlencoded',
    'content-length': String(body.length),
  };
  return { url, method: 'POST', headers, body };
}

function fieldsOf({ kind }: KeyService, answer: HttpAnswer): unknown[] {
  const names = ['AccessKeyId', 'SecretAccessKey', 'Expiration'];
  if (kind === 'web identity') {
    return [...names, 'SessionToken'].map((name) => textOf(answer, name));
  }
  try {
    const fields = JSON.parse(answer.body.toString()) as Record<string, unknown> | null;
    return [...names, 'Token'].map((name) => fields?.[name]);
  } catch {
    return [];
  }
}

function keysOf([accessKeyId, secretAccessKey, expiry, sessionToken]: unknown[]): Keys | undefined {
  const expiresMs = isWord(expiry) ? Date.parse(expiry) : Number.NaN;
  return isWord(accessKeyId) && isWord(secretAccessKey) && isWord(sessionToken) && expiresMs > 0
    ? { accessKeyId, secretAccessKey, sessionToken, expiresMs }
    : undefined;
}

function isWord(value: unknown): value is string {
  return typeof value === 'string' && /^[!-~]+$/.test(value);
}
