/**
 * One issuer of tokens: verifies tokens with its current keys, and rereads them for an unknown key.
 * The claims of a correctly signed token then say whether it is meant for this cluster, and whose it is.
 */
import type { KeyObject } from 'node:crypto';
import { type Runtime, sleep } from '../../../runtime/mod.ts';
import type { IssuerSettings } from './issuer-file.ts';
import { candidatesFor, KINDS_BY_ALGORITHM, type SigningKey, signingKeysOf } from './key-set.ts';
import { KeySource } from './key-source.ts';

const ALGORITHMS = [...KINDS_BY_ALGORITHM.keys()];
/** How long a token may wait for keys. This is shorter than the timeout of clients. */
const WAIT_MS_MAX = 2000;
const NO_KEY = 'no key of the issuer has signed it';
const NO_JWT = `expected a JWT with a usable key, and one of ${ALGORITHMS.join(', ')}`;
/** EKS signs with a new key every week, so a copy of its keys is soon out of date. */
const OF_EKS = /^https:\/\/oidc[.-]eks\.[a-z\d-]+\.(?:amazonaws\.com(?:\.cn)?|api\.aws)\/id\/\w+$/;

export class Issuer {
  readonly settings: IssuerSettings;
  readonly #runtime: Runtime;
  readonly #jose = import('jose');
  readonly #fixedKeys: readonly SigningKey[];
  /** A second source is first read when a token has a key that the first one lacks. */
  readonly #sources: readonly KeySource[];

  /** `onChange` is called when earlier results of `verify` become invalid. */
  constructor(runtime: Runtime, settings: IssuerSettings, onChange: () => void) {
    const { keys, keysPath, ...byDiscovery } = settings;
    const places = keys === undefined ? [settings] : [];
    if (keysPath !== undefined && OF_EKS.test(settings.issuer)) places.push(byDiscovery);
    this.settings = settings;
    this.#runtime = runtime;
    this.#fixedKeys = signingKeysOf(keys ?? []);
    this.#sources = places.map((place) => new KeySource(runtime, place, onChange));
  }

  /** Rereads the keys if a refresh is due. Call it every few seconds while tokens are in use. */
  refreshIfDue(): void {
    for (const [index, source] of this.#sources.entries()) {
      if (index === 0 || source.keys.length > 0) source.refreshIfDue();
    }
  }

  /** Resolves with the claims, even if the token has expired, or with a text that says what is wrong. */
  async verify(token: string): Promise<Claims | string> {
    const stale = this.#sources.filter(({ isStale }) => isStale);
    if (stale.length === 0) {
      const outcome = await this.#verifyNow(token);
      if (outcome !== NO_KEY || this.#sources.length === 0) return outcome;
    }
    const late = sleep(this.#runtime.clock, WAIT_MS_MAX);
    await Promise.race([Promise.all(stale.map((source) => source.refresh())), late]);
    let outcome = stale.length === 0 ? NO_KEY : await this.#verifyNow(token);
    for (const source of this.#sources) {
      if (outcome !== NO_KEY || stale.includes(source)) continue;
      await Promise.race([source.refresh(), late]);
      outcome = await this.#verifyNow(token);
    }
    return outcome;
  }

  async #verifyNow(token: string): Promise<Claims | string> {
    const { decodeProtectedHeader, errors } = await this.#jose;
    try {
      const { alg = '', kid } = decodeProtectedHeader(token);
      if (!KINDS_BY_ALGORITHM.has(alg)) return NO_JWT;
      const keys = [...this.#fixedKeys, ...this.#sources.flatMap((source) => source.keys)];
      for (const key of candidatesFor(keys, { alg, kid })) {
        const payload = await this.#findPayload(token, key);
        if (payload !== undefined) return readClaims(payload, this.settings);
      }
      return NO_KEY;
    } catch (error) {
      // Use our own texts, because the library's errors may quote the token.
      return error instanceof errors.JWTClaimValidationFailed ? wrongClaim(error.claim) : NO_JWT;
    }
  }

  /** Undefined if this key has not signed the token. */
  async #findPayload(token: string, key: KeyObject) {
    const { errors, jwtVerify } = await this.#jose;
    try {
      const { payload } = await jwtVerify(token, key, {
        algorithms: ALGORITHMS,
        issuer: this.settings.issuer,
        requiredClaims: ['exp'],
        // Turns off the library's time checks. Each request checks the times with the `Runtime` clock.
        currentDate: new Date(0),
        clockTolerance: Number.MAX_SAFE_INTEGER,
      });
      return payload;
    } catch (error) {
      if (error instanceof errors.JWSSignatureVerificationFailed) return undefined;
      throw error;
    }
  }
}

/** The claims of a verified token. Times are by the wall clock. */
export interface Claims {
  /** Includes the name of the issuer, like the `tokenSubject` of a user. */
  readonly subject: string;
  readonly startMs: number;
  readonly endMs: number;
}

interface Payload extends Readonly<Record<string, unknown>> {
  readonly exp?: number;
  readonly nbf?: number;
}

/** Returns the claims, or a text that says what is wrong. */
function readClaims(payload: Payload, settings: IssuerSettings): Claims | string {
  const { name, audience, audienceClaim = 'aud', subjectClaim = 'sub' } = settings;
  const { aud, sub, exp = 0, nbf = 0 } = payload;
  // A token that names its audience is meant for nobody else, whatever its other claims say.
  const claim = aud === undefined ? audienceClaim : 'aud';
  const value = payload[claim];
  const named = claim === 'scope' && typeof value === 'string' ? value.split(' ') : [value].flat();
  if (!named.includes(audience)) return wrongClaim(claim);
  const subject = payload[subjectClaim];
  if (typeof subject !== 'string') return wrongClaim(subjectClaim);
  // A token that a program got for a person also has the program's id, but is not the program's own.
  if (sub !== undefined && sub !== subject) return `its claim "sub" differs from "${subjectClaim}"`;
  return { subject: `${name}:${subject}`, startMs: nbf * 1000, endMs: exp * 1000 };
}

function wrongClaim(claim: string): string {
  return `its claim "${claim}" is missing or wrong`;
}
