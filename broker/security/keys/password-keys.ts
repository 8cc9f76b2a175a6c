/**
 * The keys for passwords only. They encrypt passwords while no key of `encryptionKeyPath` does. Nothing
 * else needs them, so their loss costs no message, stops no backup and keeps no broker from becoming
 * ready (ADR 61).
 *
 * A key is derived from each password of the servers' user, which all brokers share and no backup has.
 * The derivation is a storage format. The optional key file `passwordKeys` beside the servers' user
 * chooses another key for new passwords.
 */
import { scryptSync } from 'node:crypto';
import type { Disk } from '../../../runtime/mod.ts';
import { KEY_BYTES, Key } from './key.ts';
import { KeyFile } from './key-file.ts';

const SALT = 'gantry passwords';
const DERIVED_MAX = 64;
/** By password. When it is full, it is emptied. */
const derivedKeys = new Map<string, Key>();

export class PasswordKeys {
  /** Empty if the servers' user has no folder. */
  readonly #path: string;
  readonly #disk: Disk;
  readonly #findPasswords: () => readonly string[];
  readonly #mayUseDerived: () => boolean;
  #file: KeyFile | undefined;
  #passwords: readonly string[] = [];
  /** The last passwords since the start, in the order in which they first appeared. */
  #seen: readonly string[] = [];

  /**
   * `findPasswords` returns those of the servers' user, the current one first. `mayUseDerived` says
   * whether new passwords may use a key that is derived from one of them.
   */
  constructor(
    disk: Disk,
    serverUserPath: string,
    findPasswords: () => readonly string[],
    mayUseDerived = () => true,
  ) {
    this.#mayUseDerived = mayUseDerived;
    this.#disk = disk;
    this.#path = serverUserPath && `${serverUserPath}/passwordKeys`;
    this.#findPasswords = findPasswords;
    this.reload();
  }

  get exists(): boolean {
    return this.#file !== undefined || this.#passwords.length > 0;
  }

  get current(): Key | undefined {
    if (this.#file !== undefined) return this.#file.current;
    const [password] = this.#passwords;
    return password !== undefined && this.#mayUseDerived() ? deriveKey(password) : undefined;
  }

  find(id: string): Key | undefined {
    const derived = [...this.#passwords, ...this.#seen].values().map(deriveKey);
    return this.#file?.find(id) ?? derived.find((key) => key.id === id);
  }

  /**
   * Whether the key is from a password that was replaced in one step. That may be an accident, so what
   * it encrypts must stay readable with the kept copy. A return to an earlier password is no accident.
   */
  isOverwritten(id: string): boolean {
    if (this.#file !== undefined) return false;
    const earlier = this.#seen.slice(0, this.#seen.indexOf(this.#passwords[0] ?? ''));
    return earlier.some((one) => !this.#passwords.includes(one) && deriveKey(one).id === id);
  }

  /** Returns whether the keys have changed. On a `StoreError`, the old keys stay. */
  reload(): boolean {
    const hasNewFile = this.#reloadFile();
    const before = this.#passwords;
    const passwords = this.#findPasswords();
    if (JSON.stringify(passwords) === JSON.stringify(before)) return hasNewFile;
    this.#seen = [...new Set([...this.#seen, ...passwords])].slice(-DERIVED_MAX / 2);
    this.#passwords = passwords;
    return true;
  }

  #reloadFile(): boolean {
    if (this.#file !== undefined) return this.#file.reload();
    if (this.#path === '' || !this.#disk.exists(this.#path)) return false;
    this.#file = new KeyFile(this.#disk, this.#path);
    return true;
  }
}

/** Slow on purpose, because whoever reads a backup can test guesses of the password against the key. */
function deriveKey(password: string): Key {
  if (derivedKeys.size > DERIVED_MAX) derivedKeys.clear();
  return derivedKeys.getOrInsertComputed(
    password,
    () => new Key(scryptSync(password, SALT, KEY_BYTES)),
  );
}
