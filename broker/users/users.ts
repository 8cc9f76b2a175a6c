/** The users of a broker group with their access rules, stored in `gantry-users.json`. */
import {
  type ConfiguredUsers,
  isEverPermitted,
  isOpenToAll,
  type KnownUser,
  topicNeed,
} from '../../access/mod.ts';
import type { StoredUser, UserTable } from '../../protocol/bodies/mod.ts';
import { ACCESS_KEY, brokerRequests, type Command, isSignedWith } from '../../protocol/mod.ts';
import type { BrokerConfig } from '../config.ts';
import type { OnChange } from '../metadata/recent-changes.ts';

export class Users {
  isUnsaved = false;
  onChange: OnChange = () => undefined;
  readonly #configured: ConfiguredUsers;
  readonly #stored = new Map<string, StoredUser>();

  constructor(configured: ConfiguredUsers) {
    this.#configured = configured;
  }

  get stored(): ReadonlyMap<string, StoredUser> {
    return this.#stored;
  }

  find(name: string): KnownUser | undefined {
    const configured = this.#configured.find(name);
    return configured?.fixedBy === undefined ? (this.#stored.get(name) ?? configured) : configured;
  }

  /** Checks the signature itself, because authentication may be off or may only log. */
  findSigner(command: Command): KnownUser | undefined {
    const user = this.find(command.fields[ACCESS_KEY] ?? '');
    const passwords = [user?.password, user?.otherPassword];
    return passwords.some((one) => one && isSignedWith(command, one)) ? user : undefined;
  }

  /** A transaction check shows the message. `name` is empty after a heartbeat that was not verified. */
  mayGetChecks(config: BrokerConfig, name: string, topic: string): boolean {
    if (isOpenToAll(config, String(brokerRequests.HEART_BEAT.code))) return true;
    const user = this.find(name);
    if (!config.authorizationEnabled) return user?.userStatus === 'enable';
    return isEverPermitted(user, topicNeed(topic, ['pub']));
  }

  /** Sorted. */
  names(): string[] {
    return [...new Set([...this.#configured.names(), ...this.#stored.keys()])].sort();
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
