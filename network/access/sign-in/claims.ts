/** Decides whether a correctly signed token is meant for this cluster, and whose it is. */
import type { IssuerSettings } from './issuer-file.ts';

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
export function readClaims(payload: Payload, settings: IssuerSettings): Claims | string {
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

export function wrongClaim(claim: string): string {
  return `its claim "${claim}" is missing or wrong`;
}
