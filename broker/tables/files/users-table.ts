/** One of the tables in `gantry-users.json`. The metadata journal replicates each of them. */
import { changeState } from '../../../runtime/mod.ts';
import { Changes } from './changes.ts';

export class UsersTable<V> {
  readonly changes = new Changes();
  version = 0;
  readonly #entries = new Map<string, V>();
  readonly #textOf: (value: V) => string;
  readonly #onSet: (key: string) => void;

  constructor(textOf: (value: V) => string, onSet: (key: string) => void) {
    this.#textOf = textOf;
    this.#onSet = onSet;
  }

  get entries(): ReadonlyMap<string, V> {
    return this.#entries;
  }

  /** Removes the key if `value` is undefined. Returns whether anything has changed. */
  set(key: string, value: V | undefined): boolean {
    const old = this.#entries.get(key);
    const hasBoth = old !== undefined && value !== undefined;
    if (old === value || (hasBoth && this.#textOf(old) === this.#textOf(value))) return false;
    changeState(() => {
      if (value === undefined) this.#entries.delete(key);
      else this.#entries.set(key, value);
      this.version++;
      this.#onSet(key);
      this.changes.note(key);
    });
    return true;
  }
}
