/** The access keys that sign requests. They are renewed as needed, as a restore may take a day. */
import { DiskError, type HttpParts, type Runtime, readTypedText } from '../../runtime/mod.ts';
import { BucketError } from './bucket.ts';
import { askForKeys } from './key-service.ts';
import type { KeySource } from './key-source.ts';
import type { Keys } from './signing.ts';

/** Keys are kept at least this long, unless the storage refuses them. */
const KEPT_MS_MIN = 60_000;

export type KeyParts = HttpParts & { readonly runtime: Pick<Runtime, 'disk' | 'log' | 'random'> };

export class RenewedKeys {
  readonly #parts: KeyParts;
  readonly #source: KeySource;
  #keys: Keys | undefined;
  #renewAtMs = 0;
  #renewal: Promise<Keys> | undefined;

  /** Reads the files, so that a missing file is reported before any request. */
  constructor(parts: KeyParts, source: KeySource) {
    this.#parts = parts;
    this.#source = source;
    if (source.kind === 'files') this.#keep(this.#readKeys(source.folder));
    else this.#requireWord(source.tokenPath);
  }

  /** The current keys. If a renewal fails, the old keys are used until they expire. */
  async current(): Promise<Keys> {
    const { clock } = this.#parts.runtime;
    const old = this.#keys;
    if (old !== undefined && clock.wallMs() < this.#renewAtMs) return old;
    try {
      return await this.renew();
    } catch (error) {
      if (old === undefined || clock.wallMs() >= (old.expiresMs ?? Infinity)) throw error;
      return this.#keep(old);
    }
  }

  /** Renews the keys. Concurrent calls share one renewal. */
  renew(): Promise<Keys> {
    this.#renewal ??= this.#askSource().finally(() => void (this.#renewal = undefined));
    return this.#renewal;
  }

  async #askSource(): Promise<Keys> {
    const source = this.#source;
    if (source.kind === 'files') return this.#keep(this.#readKeys(source.folder));
    return this.#keep(await askForKeys(this.#parts, source, this.#requireWord(source.tokenPath)));
  }

  #keep(keys: Keys): Keys {
    const nowMs = this.#parts.runtime.clock.wallMs();
    this.#keys = keys;
    this.#renewAtMs = nowMs + Math.max(KEPT_MS_MIN, ((keys.expiresMs ?? nowMs) - nowMs) / 2);
    return keys;
  }

  #readKeys(folder: string): Keys {
    return {
      accessKeyId: this.#requireWord(`${folder}/AWS_ACCESS_KEY_ID`),
      secretAccessKey: this.#requireWord(`${folder}/AWS_SECRET_ACCESS_KEY`),
      sessionToken: this.#readWord(`${folder}/AWS_SESSION_TOKEN`),
    };
  }

  #requireWord(path: string): string {
    return this.#readWord(path) || refuse(`${path} is missing or empty`);
  }

  #readWord(path: string): string {
    try {
      const word = readTypedText(this.#parts.runtime.disk, path).trim();
      return /^[!-~]*$/.test(word) ? word : refuse(`${path} has more than one word of ASCII`);
    } catch (error) {
      if (error instanceof DiskError) refuse(error.message);
      throw error;
    }
  }
}

function refuse(reason: string): never {
  throw new BucketError(`Cannot read the credentials of the bucket: ${reason}`);
}
