/**
 * Explains why a call to an OIDC provider has failed. People who are not logged in may see the result.
 * The errors of openid-client contain whole answers, including tokens, so only selected fields are
 * read.
 */
import { HIDDEN } from '../../runtime/config/mod.ts';
import { findClaim } from './claims.ts';

export const REASON_LENGTH_MAX = 700;
const CAUSES_MAX = 5;
/** The error fields of OAuth and of Microsoft Graph, which serves the user info for Entra ID. */
const WORDS = ['error', 'error_description', 'error.code', 'error.message'];
const UNKNOWN_AUTHORITY = /SELF_SIGNED|^UNABLE_TO_(?:GET_ISSUER|VERIFY_LEAF)/;

/** Explains the error in one line. Masks `secrets`, in order, because a provider may echo them. */
export async function explainFailure(error: unknown, secrets: readonly string[]): Promise<string> {
  const chain = [error];
  while (chain.length < CAUSES_MAX) chain.push(findClaim(chain.at(-1), 'cause'));
  const reason =
    findWords(error) ??
    (await findAnswer(error)) ??
    [...new Set(chain.map(describeCause))].filter(Boolean).join(': ');
  return secrets
    .flatMap(spellingsOf)
    .reduce((text, secret) => text.replaceAll(secret, HIDDEN), reason)
    .replaceAll(/[\p{C}\s]+/gu, ' ')
    .slice(0, REASON_LENGTH_MAX);
}

function findWords(fields: unknown): string | undefined {
  const words = WORDS.map((name) => textAt(fields, name)).filter(Boolean);
  return words.length === 0 ? undefined : `the provider says "${words.join(': ')}"`;
}

/** Reads the response body. The library ignores it after `WWW-Authenticate` or an unusual status. */
async function findAnswer(error: unknown): Promise<string | undefined> {
  const cause = findClaim(error, 'cause');
  const response = [findClaim(error, 'response'), cause].find((one) => one instanceof Response);
  if (response === undefined) return undefined;
  const type = response.headers.get('content-type') ?? 'no content type';
  return (
    findWords(await response.json().catch(() => undefined)) ??
    findWords(findClaim(cause, '0.parameters')) ??
    `the provider answers with status ${response.status} and ${type}`
  );
}

function describeCause(cause: unknown): string {
  // Hide two kinds of message: a `SyntaxError` quotes the answer, and a system error names an address.
  if (cause instanceof SyntaxError) return '';
  const code = textAt(cause, 'code');
  const claim = textAt(cause, 'claim');
  if (/^E[A-Z]+$/.test(code)) return code;
  if (UNKNOWN_AUTHORITY.test(code)) {
    return `${code}: set the variable NODE_EXTRA_CA_CERTS to a file with the provider's authority`;
  }
  if (cause instanceof Error) return cause.message;
  if (claim === 'exp' || claim === 'nbf') return 'compare the clocks of dashboard and provider';
  if (claim === 'iss') {
    return `it is "${textAt(cause, 'claims.iss')}", expected "${textAt(cause, 'expected')}"`;
  }
  if (textAt(cause, 'attribute') !== 'issuer') return '';
  return `it is "${textAt(cause, 'body.issuer')}", but oidcIssuer is "${textAt(cause, 'expected')}"`;
}

function spellingsOf(secret: string): string[] {
  const inForm = new URLSearchParams({ '': secret }).toString().slice(1);
  return [inForm, encodeURIComponent(secret), secret];
}

function textAt(fields: unknown, path: string): string {
  const value = findClaim(fields, path);
  return typeof value === 'string' ? value : '';
}
