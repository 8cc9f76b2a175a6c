/**
 * Reads how an HTTP request signs in: Basic with a password, Bearer with a token, or only a user name
 * if the connection has that user's certificate. `ProxyAccess` checks the request like a gRPC call.
 */
import { createHmac, timingSafeEqual } from 'node:crypto';
import type { HttpCall } from '../../network/grpc/mod.ts';
import type { Shown } from '../access.ts';
import type { ProxyConfig } from '../config.ts';

/** The header with the user's name. A request with a token or a certificate must have it. */
export const USER_HEADER = 'x-mq-access-key';
export const SIGN_IN_HEADERS = ['authorization', USER_HEADER];

/** An unchecked sign-in gets 429 and not 401, so that clients behind a gateway retry. */
const CODES: Shown['codes'] = { denied: 'FORBIDDEN', unchecked: 'TOO_MANY_REQUESTS' };
/** The proxy signs this text with a password that a broker must check. */
const SIGNED_TEXT = 'HTTP Basic';
const COLON = 0x3a;
const AUTHORIZATION = /^(basic|bearer) +([\w.~+/-]+=*)$/i;
const EXPECTED = `expected "Authorization: Basic" with access key and secret key, or ${USER_HEADER} with "Authorization: Bearer" or a client certificate`;
const NO_TLS =
  'Cannot sign in with a password: expected a connection with TLS, or passwordsWithoutTls=true.';

type Proof = Pick<Shown, 'userName' | 'token' | 'isSignedWith' | 'findSigned' | 'whyRefused'>;

const never = (): boolean => false;

export function shownBy(
  call: HttpCall,
  config: ProxyConfig,
  clientId: string,
  bytes: number,
): Shown {
  const { userName, token, isSignedWith, findSigned, whyRefused } = proofOf(call, config);
  return { clientId, userName, token, isSignedWith, findSigned, whyRefused, codes: CODES, bytes };
}

function proofOf({ connection, head }: HttpCall, config: ProxyConfig): Proof {
  const authorization = head.headers.get('authorization');
  const [, scheme = '', value = ''] = AUTHORIZATION.exec(authorization ?? '') ?? [];
  if (scheme.toLowerCase() === 'basic') {
    return proofByPassword(value, connection.tls !== undefined || config.passwordsWithoutTls);
  }
  const userName = Buffer.from(head.headers.get(USER_HEADER) ?? '', 'latin1').toString();
  const isComplete = userName !== '' && (authorization === undefined || value !== '');
  const whyRefused = isComplete ? undefined : `The request is not signed: ${EXPECTED}.`;
  return { userName, token: value || undefined, isSignedWith: never, whyRefused };
}

/** Refuses a password on an unencrypted connection, to discourage sending passwords that way. */
function proofByPassword(encoded: string, isPrivate: boolean): Proof {
  const pair = Buffer.from(encoded, 'base64');
  const colon = pair.indexOf(COLON);
  // A text without a colon may be a password, so it must not reach the log as a user name.
  const userName = pair.toString(undefined, 0, Math.max(0, colon));
  const given = pair.subarray(colon + 1);
  return {
    userName,
    token: undefined,
    isSignedWith: (password) => isSame(given, Buffer.from(password)),
    findSigned: () => ({
      text: SIGNED_TEXT,
      signature: createHmac('sha1', given).update(SIGNED_TEXT).digest('hex'),
    }),
    whyRefused: isPrivate ? undefined : NO_TLS,
  };
}

/** Compares in constant time, even if the lengths differ. */
function isSame(given: Buffer, expected: Buffer): boolean {
  const hasSameLength = given.length === expected.length;
  return timingSafeEqual(given, hasSameLength ? expected : given) && hasSameLength;
}
