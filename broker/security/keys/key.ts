/**
 * A key for data at rest (ADR 61). This is a storage format.
 *
 * Encrypted data consists of a random salt (16 bytes), the AES-256-GCM ciphertext, and its tag (16
 * bytes). HKDF-SHA256 derives a new key and nonce from each salt, so one key may be used any number of
 * times. The tag also covers `place`, the data's location, so the data is valid nowhere else.
 */
import { createCipheriv, createDecipheriv, createHmac, hkdfSync } from 'node:crypto';
import type { Random } from '../../../runtime/mod.ts';

export const KEY_BYTES = 32;
/** The id that means "not encrypted" in a list of keys. */
export const NO_KEY = 'none';
export const KEY_ID_LENGTH = 12;
export const KEY_ID = `[\\da-f]{${KEY_ID_LENGTH}}`;
/** Precedes the id of the key in a stored password. */
export const PASSWORD_PREFIX = '~~~encrypted:';
/** Ends a stored password whose key is for passwords only. Decoders of base64 skip it. */
export const PASSWORD_KEY_MARK = '~';

const CIPHER = 'aes-256-gcm';
const NONCE_BYTES = 12;
const SALT_BYTES = 16;
const TAG_BYTES = 16;
const SLICE_BYTES = 256 * 1024;

export const ADDED_BYTES = SALT_BYTES + TAG_BYTES;

/** Work that pauses after each slice, so that the caller can run other work in between. */
export type Steps<T> = Generator<'pause', T>;

export class Key {
  /** The id is public. It is derived from the key, so a wrong key is reported as a missing key. */
  readonly id: string;
  readonly #secret: Buffer;

  constructor(secret: Buffer) {
    this.#secret = secret;
    this.id = this.#derive('id', KEY_ID_LENGTH / 2).toString('hex');
  }

  /** A copy of the secret in its own memory, from which another thread can create the same key. */
  get secret(): Uint8Array {
    return Uint8Array.from(this.#secret);
  }

  /** Returns an HMAC of a checksum. A plain checksum would let anybody verify a guess of the data. */
  hide(sum: string): string {
    return createHmac('sha256', this.#derive('sums', KEY_BYTES)).update(sum).digest('hex');
  }

  *encrypt(place: string, plain: Buffer, random: Random): Steps<Buffer> {
    const salt = random.bytes(SALT_BYTES);
    const cipher = createCipheriv(CIPHER, ...this.#keyAndNonce(salt)).setAAD(Buffer.from(place));
    const bytes = Buffer.alloc(plain.length + ADDED_BYTES);
    salt.copy(bytes);
    yield* convert(cipher, plain, bytes.subarray(SALT_BYTES));
    cipher.final();
    cipher.getAuthTag().copy(bytes, SALT_BYTES + plain.length);
    return bytes;
  }

  /** Returns undefined unless `bytes` were encrypted with this key for `place`, and are unchanged. */
  *decrypt(place: string, bytes: Buffer): Steps<Buffer | undefined> {
    if (bytes.length < ADDED_BYTES) return undefined;
    const cipher = createDecipheriv(CIPHER, ...this.#keyAndNonce(bytes.subarray(0, SALT_BYTES)));
    cipher.setAAD(Buffer.from(place)).setAuthTag(bytes.subarray(-TAG_BYTES));
    const plain = Buffer.alloc(bytes.length - ADDED_BYTES);
    yield* convert(cipher, bytes.subarray(SALT_BYTES, -TAG_BYTES), plain);
    try {
      cipher.final();
      return plain;
    } catch {
      return undefined;
    }
  }

  #keyAndNonce(salt: Buffer): [Buffer, Buffer] {
    const both = this.#derive('text', KEY_BYTES + NONCE_BYTES, salt);
    return [both.subarray(0, KEY_BYTES), both.subarray(KEY_BYTES)];
  }

  #derive(purpose: string, bytes: number, salt: Buffer | string = ''): Buffer {
    return Buffer.from(hkdfSync('sha256', this.#secret, salt, `gantry ${purpose}`, bytes));
  }
}

export function withoutPauses<T>(steps: Steps<T>): T {
  for (;;) {
    const step = steps.next();
    if (step.done === true) return step.value;
  }
}

function* convert(
  cipher: { update(bytes: Buffer): Buffer },
  from: Buffer,
  to: Buffer,
): Steps<void> {
  for (let at = 0; at < from.length; at += SLICE_BYTES) {
    if (at > 0) yield 'pause';
    cipher.update(from.subarray(at, at + SLICE_BYTES)).copy(to, at);
  }
}
