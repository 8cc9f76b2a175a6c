/**
 * Authenticates the requests of one connection by a certificate, a token or a signature. A user is
 * always looked up by name, never by the subject of a certificate or token. So an attacker cannot
 * disturb a client by assigning that client's subject to another user.
 *
 * For each request, call `prepare` until it returns undefined. Then call `identify` in the same turn.
 */
import type { StoredUser } from '../../../protocol/bodies/mod.ts';
import {
  type Address,
  type Clock,
  RECONNECT_BEFORE_MS,
  sleep,
  type TlsPeer,
} from '../../../runtime/mod.ts';
import type { FailedSignIns } from './failed-sign-ins.ts';
import { passwordsOf } from './passwords.ts';
import { type CheckedToken, TOKEN_LENGTH_MAX, type Tokens } from './tokens.ts';

// The first ten failed sign-ins cause no wait. After that, each request waits. The wait comes before
// the credentials are checked, so that an attacker who guesses passwords cannot skip it.
export const SERVER_PACE = { failureMs: 100, freeMs: 1000, debtMsMax: 10_000 };
/** A request may wait at both a proxy and a broker. The sum must fit into the client's 3 s timeout. */
const WAIT_MS_MAX = 1000;

export interface Peer {
  readonly remote: Address;
  readonly tls?: TlsPeer | undefined;
}

export interface SignInParts {
  readonly clock: Clock;
  readonly failures: FailedSignIns;
  readonly tokens?: Tokens | undefined;
}

export interface Claim {
  /** Empty if the request names no user. */
  readonly userName: string;
  readonly user: StoredUser | undefined;
  readonly token: string | undefined;
  readonly isSignedWith: (password: string) => boolean;
  /** Set if `isSignedWith` needs the answer of a broker. Returns a promise until that is there. */
  readonly prepareSignature?: (() => Promise<void> | undefined) | undefined;
  /** Returns the reason if a correct signature is too old to be accepted. */
  readonly whyOld?: (() => string | undefined) | undefined;
  /** When the stream's first message was authenticated. Set only for the stream's later messages. */
  readonly atMs?: number | undefined;
}

/** Why authentication failed. `reason` may reveal that a user exists; send it only if `isTold`. */
export interface Stranger {
  readonly reason: string;
  readonly isTold?: boolean;
  /** The credentials were not checked, and may be right. */
  readonly isUnchecked?: boolean;
}

/** A token is accepted this long before its start time, because the issuer's clock may be ahead. */
const EARLY_MS = 60_000;
const SHOWN_MAX = 256;
const WRONG: Stranger = { reason: 'The signature is wrong.' };
const UNCHECKED: Stranger = {
  reason:
    'Cannot sign in now: check signature failed too often on this connection. Try again in a second.',
  isTold: true,
  isUnchecked: true,
};
const NO_TLS: Stranger = {
  reason: 'Cannot sign in with a token: expected a connection with TLS, or tokensWithoutTls=true.',
  isTold: true,
};

export class SignIn {
  readonly peer: Peer;
  /** The user of the last request, if it was authenticated. This user's next request never waits. */
  userName: string | undefined;
  /** When the certificate or token of the last request expires; infinite for a password. */
  endMs = Number.POSITIVE_INFINITY;
  readonly #parts: SignInParts;
  /** The user of the last request, if it signed in by certificate or by the token in `#tokenBytes`. */
  #proved: StoredUser | undefined;
  #isByToken = false;
  #token: CheckedToken | undefined;
  #tokenBytes: Buffer | undefined;
  // Set when a request has finished its wait, and permits one check of its credentials. The request was
  // counted as a failure in advance. After the check, `takeBack` undoes that count.
  #waited: { userName: string; waitMs: number; takeBack: () => void } | undefined;
  /** Until this time, requests are refused instead of delayed. This keeps the backlog small. */
  #refusesUntilMs = 0;
  #isUnchecked = false;
  // Whether to ask the client to reconnect with a newer certificate. False if the certificate was
  // already about to expire when the client connected, because then the client has no newer one.
  #mayRenew: boolean;

  constructor(parts: SignInParts, peer: Peer) {
    this.#parts = parts;
    this.peer = peer;
    this.#mayRenew = !this.#isCertificateEnding();
  }

  /** Whether a request of this user must wait for its check, or has waited already. */
  isSlowed(userName: string): boolean {
    return this.#waited?.userName === userName || this.#waitMsOf(userName) > 0;
  }

  prepare(claim: Claim): Promise<void> | undefined {
    const { userName } = claim;
    const { clock, failures } = this.#parts;
    const waitMs = this.#waited?.userName === userName ? 0 : this.#waitMsOf(userName);
    this.#isUnchecked = waitMs > 0 && clock.monotonicMs() < this.#refusesUntilMs;
    if (this.#isUnchecked) return undefined;
    if (waitMs === 0) return this.#prepareToken(claim) ?? claim.prepareSignature?.();
    const takeBack = failures.add(this.peer.remote.host, userName);
    return sleep(clock, waitMs).then(() => void (this.#waited = { userName, waitMs, takeBack }));
  }

  /** Returns undefined if the claim is true. Counts a failed sign-in only if the request is refused. */
  identify(claim: Claim, refusesStranger: () => boolean): Stranger | undefined {
    const { userName, user } = claim;
    if (userName === '') return whyNotEnabled(userName, user);
    if (this.#isUnchecked) return UNCHECKED;
    this.#proved = undefined;
    const stranger = whyNotEnabled(userName, user) ?? this.#prove(claim, user as StoredUser);
    this.userName = stranger === undefined ? userName : undefined;
    this.#endWait(userName);
    if (stranger === undefined) return undefined;
    // An expired token is not counted as a guess, so the client can use its next token without a wait.
    const mayBeGuess = stranger.isTold !== true || passwordsOf(user).length > 0;
    if (mayBeGuess && refusesStranger()) this.#parts.failures.add(this.peer.remote.host, userName);
    return claim.token && this.#lacksTls ? NO_TLS : stranger;
  }

  /** For the fast path: whether the last sign-in also covers a request whose token is in `buffer`. */
  isStillProved(user: StoredUser, buffer: Buffer, start: number, end: number): boolean {
    if (user !== this.#proved) return false;
    const nowMs = this.#parts.clock.wallMs();
    if (nowMs >= this.endMs) return false;
    if (!this.#isByToken) return true;
    const token = this.#token;
    if (token === undefined || this.#parts.tokens?.isCurrent(token, nowMs) !== true) return false;
    // Avoids Node's buffer pool, because this long-lived buffer would keep a whole pool chunk alive.
    this.#tokenBytes ??= Buffer.alloc(Buffer.byteLength(token.text), token.text);
    return this.#tokenBytes.compare(buffer, start, end) === 0;
  }

  /** Whether to ask the client to reconnect with a newer certificate. Returns true at most once. */
  takeRenewal(): boolean {
    const isByCertificate = this.#proved !== undefined && !this.#isByToken;
    if (!isByCertificate || !this.#mayRenew || !this.#isCertificateEnding()) return false;
    this.#mayRenew = false;
    return true;
  }

  #waitMsOf(userName: string): number {
    if (userName === this.userName || userName === '') return 0;
    return Math.min(this.#parts.failures.waitMsOf(this.peer.remote.host, userName), WAIT_MS_MAX);
  }

  #endWait(userName: string): void {
    if (this.#waited?.userName !== userName) return;
    const { takeBack, waitMs } = this.#waited;
    this.#waited = undefined;
    takeBack();
    if (this.userName === userName) return;
    this.#refusesUntilMs =
      this.#parts.clock.monotonicMs() + Math.max(waitMs, SERVER_PACE.failureMs);
  }

  #isCertificateEnding(): boolean {
    return this.#parts.clock.wallMs() >= (this.peer.tls?.endMs ?? 0) - RECONNECT_BEFORE_MS;
  }

  get #lacksTls(): boolean {
    return this.#parts.tokens?.needsTls === true && this.peer.tls === undefined;
  }

  #prepareToken({ token, user }: Claim): Promise<void> | undefined {
    const subject = user?.tokenSubject;
    if (!token || !subject || token.length > TOKEN_LENGTH_MAX || this.#lacksTls) return undefined;
    const issuerName = subject.slice(0, subject.indexOf(':'));
    const checked = this.#parts.tokens?.check(token, issuerName, this.#token);
    if (checked instanceof Promise) return checked.then((result) => this.#useToken(result));
    if (checked !== this.#token) this.#useToken(checked);
    return undefined;
  }

  #useToken(token: CheckedToken | undefined): void {
    this.#token = token;
    this.#proved = this.#tokenBytes = undefined;
  }

  #prove(claim: Claim, user: StoredUser): Stranger | undefined {
    const { certificateSubject, tokenSubject } = user;
    const byCertificate = certificateSubject
      ? this.#byCertificate(claim, certificateSubject)
      : WRONG;
    const proof =
      typeof byCertificate !== 'number' && tokenSubject && claim.token
        ? this.#byToken(claim, tokenSubject)
        : byCertificate;
    if (typeof proof === 'number') {
      this.#proved = user;
      this.endMs = proof;
      this.#isByToken = typeof byCertificate !== 'number';
      return undefined;
    }
    const passwords = passwordsOf(user);
    if (proof === WRONG && passwords.length === 0) {
      return {
        reason: 'The user has no password: expected a token, and a tokenSubject of the user.',
      };
    }
    if (!passwords.some(claim.isSignedWith)) return proof;
    this.endMs = Number.POSITIVE_INFINITY;
    const reason = claim.whyOld?.();
    return reason === undefined ? undefined : { reason, isTold: true };
  }

  /** Returns the certificate's expiry time, or the reason for refusing the certificate. */
  #byCertificate({ atMs = this.#parts.clock.wallMs() }: Claim, subject: string): number | Stranger {
    const { names = [], endMs = 0 } = this.peer.tls ?? {};
    if (names.includes(subject)) return atMs < endMs ? endMs : expired('certificate', atMs - endMs);
    const shown = names.join('; ').slice(0, SHOWN_MAX) || 'none';
    return { reason: `Expected a verified client certificate for ${subject}, is ${shown}.` };
  }

  #byToken(
    { token, atMs = this.#parts.clock.wallMs() }: Claim,
    subject: string,
  ): number | Stranger {
    const outcome = this.#token?.text === token ? this.#token?.outcome : undefined;
    if (typeof outcome !== 'object') {
      const unchecked = `expected tokenIssuersPath, and at most ${TOKEN_LENGTH_MAX} characters`;
      return { reason: `Cannot use the token: ${outcome ?? unchecked}.` };
    }
    if (outcome.subject !== subject) {
      return {
        reason: `Expected a token for ${subject}, is for ${outcome.subject.slice(0, SHOWN_MAX)}.`,
      };
    }
    if (this.#parts.clock.wallMs() < outcome.startMs - EARLY_MS) {
      return { reason: 'Cannot sign in: the token is not valid yet.', isTold: true };
    }
    return atMs < outcome.endMs ? outcome.endMs : expired('token', atMs - outcome.endMs);
  }
}

/** The reasons contain the key words of RocketMQ's error texts, because applications look for them. */
export function whyNotEnabled(
  userName: string,
  user: StoredUser | undefined,
): Stranger | undefined {
  if (userName === '') {
    return { reason: 'The request is not signed: username cannot be null.', isTold: true };
  }
  if (user?.userStatus === 'enable') return undefined;
  return { reason: `User:${userName.slice(0, 128)} is ${user ? 'disabled' : 'not found'}.` };
}

function expired(proof: string, agoMs: number): Stranger {
  return {
    reason: `Cannot sign in: the ${proof} expired ${Math.ceil(agoMs / 1000)} s ago.`,
    isTold: true,
  };
}
