/** The users of a broker group with their access rules, stored in `gantry-users.json`. */
import type { StoredUser, UserTable } from '../../protocol/bodies/mod.ts';
import type { OnChange } from '../metadata/recent-changes.ts';

export class Users {
  isUnsaved = false;
  onChange: OnChange = () => undefined;
  /** The user with which servers call each other. Only the options define it. */
  readonly ownName: string | undefined;
  readonly #configured: ReadonlyMap<string, StoredUser>;
  readonly #stored = new Map<string, StoredUser>();

  constructor(configured: ReadonlyMap<string, StoredUser>, ownName: string | undefined) {
    this.#configured = configured;
    this.ownName = ownName;
  }

  get stored(): ReadonlyMap<string, StoredUser> {
    return this.#stored;
  }

  find(name: string): StoredUser | undefined {
    const stored = name === this.ownName ? undefined : this.#stored.get(name);
    return stored ?? this.#configured.get(name);
  }

  /** Sorted. */
  names(): string[] {
    return [...new Set([...this.#configured.keys(), ...this.#stored.keys()])].sort();
  }

  /** Undefined removes the user. */
  set(name: string, user: StoredUser | undefined): void {
    if (JSON.stringify(this.#stored.get(name)) === JSON.stringify(user)) return;
    if (user === undefined) this.#stored.delete(name);
    else this.#stored.set(name, user);
    this.isUnsaved = true;
    this.onChange(name, true);
  }

  load({ users }: UserTable): void {
    for (const [name, user] of users) this.#stored.set(name, user);
  }

  toBody(): UserTable {
    return { users: this.#stored };
  }
}
