/**
 * Checks signatures by asking a broker. A proxy that cannot sign in at the brokers gets no passwords.
 *
 * The signatures of gRPC and HTTP repeat, and their answers are cached as long as a user is. Each
 * remoting signature is new, and a round trip for each would make a connection slow. So a right one
 * signs its connection in for that same time.
 */
import type { Claim } from '../../network/access/mod.ts';
import type { StoredUser } from '../../protocol/bodies/mod.ts';
import { type Command, SIGNATURE, signedTextsOf } from '../../protocol/mod.ts';
import type { Clock } from '../../runtime/mod.ts';
import { Cache } from './cache.ts';
import { USER_REFRESH_MS, type Users } from './users.ts';

export type Proof = Pick<Claim, 'isSignedWith' | 'prepareSignature'>;

/** A text and its HMAC-SHA1 in hexadecimal. */
export interface SignedText {
  readonly text: string;
  readonly signature: string;
}

type Verdict = boolean | Promise<boolean>;

const TEXT_LENGTH_MAX = 64;
const SIGNATURE_LENGTH = 40;
const SIGNED_IN: Proof = { isSignedWith: () => true };

export class AskedSignatures {
  readonly #users: Users;
  readonly #clock: Clock;
  readonly #answers: Cache<boolean>;
  /** By connection. */
  readonly #signedIn = new WeakMap<object, { readonly name: string; readonly untilMs: number }>();

  constructor(clock: Clock, users: Users) {
    this.#users = users;
    this.#clock = clock;
    this.#answers = new Cache(clock, USER_REFRESH_MS, (key) => {
      const [name, text, signature] = JSON.parse(key) as [string, string, string];
      return users.askSignature(name, Buffer.from(text), signature);
    });
  }

  /** Undefined if the proxy has the user's password. */
  findProofOfText(
    name: string,
    user: StoredUser | undefined,
    findSigned?: () => SignedText,
  ): Proof | undefined {
    if (!this.#users.mustAsk(user)) return undefined;
    return proofBy(() => {
      const signed = findSigned?.();
      if (signed?.signature.length !== SIGNATURE_LENGTH) return false;
      if (signed.text === '' || signed.text.length > TEXT_LENGTH_MAX) return false;
      const key = JSON.stringify([name, signed.text, signed.signature]);
      return this.#answers.find(key) ?? this.#answers.fresh(key);
    });
  }

  findProofOfRequest(
    name: string,
    user: StoredUser | undefined,
    command: Command,
    connection: object,
  ): Proof | undefined {
    if (!this.#users.mustAsk(user)) return undefined;
    const nowMs = this.#clock.monotonicMs();
    const known = this.#signedIn.get(connection);
    if (known?.name === name && nowMs < known.untilMs) return SIGNED_IN;
    return proofBy(async () => {
      const signature = Buffer.from(command.fields[SIGNATURE] ?? '', 'base64').toString('hex');
      if (signature.length !== SIGNATURE_LENGTH) return false;
      for (const text of signedTextsOf(command)) {
        const content = Buffer.concat([Buffer.from(text), command.body]);
        if (!(await this.#users.askSignature(name, content, signature))) continue;
        this.#signedIn.set(connection, { name, untilMs: nowMs + USER_REFRESH_MS });
        return true;
      }
      return false;
    });
  }
}

/** Asks at most once, when the sign-in is ready for it. */
function proofBy(findVerdict: () => Verdict): Proof {
  let isRight: boolean | undefined;
  const keep = (verdict: boolean): undefined => void (isRight = verdict);
  return {
    isSignedWith: () => isRight === true,
    prepareSignature() {
      const verdict = isRight ?? findVerdict();
      return typeof verdict === 'boolean' ? keep(verdict) : verdict.then(keep);
    },
  };
}
