/**
 * Decides when a group begins to encrypt passwords with a derived key. Version 0.3.0 cannot derive it,
 * so after a failover or a rollback it would refuse all users. A group with plain passwords therefore
 * waits until its master has been alone with newer brokers for a while. It never goes back.
 */
import type { Clock } from '../../../runtime/mod.ts';
import { isEncrypted } from '../../security/users/stored-passwords.ts';
import type { Users } from '../../security/users/users.ts';

/** Longer than the restart of a broker, during which its version is unknown. */
const WAIT_MS = 600_000;

export interface WaitParts {
  readonly users: Pick<Users, 'stored'>;
  readonly role: { readonly isMaster: boolean };
  readonly replication: { readonly hasOlderReplica: boolean };
}

export class KeyWait {
  readonly #parts: WaitParts;
  readonly #clock: Clock;
  #leadsSinceMs: number;
  #sawOlderMs = -Infinity;
  #hasEncrypted: boolean;

  constructor(clock: Clock, parts: WaitParts) {
    this.#parts = parts;
    this.#clock = clock;
    this.#leadsSinceMs = clock.monotonicMs();
    this.#hasEncrypted = parts.users.stored.values().some(isEncrypted);
  }

  /** Call this every second. */
  observe(): void {
    const { replication, role, users } = this.#parts;
    const nowMs = this.#clock.monotonicMs();
    if (!role.isMaster) this.#leadsSinceMs = nowMs;
    if (replication.hasOlderReplica) this.#sawOlderMs = nowMs;
    this.#hasEncrypted ||= users.stored.values().some(isEncrypted);
  }

  get isOver(): boolean {
    const { replication, users } = this.#parts;
    // The first user may have been stored since `observe`.
    const [first] = users.stored.values();
    if (this.#hasEncrypted || (first !== undefined && isEncrypted(first))) return true;
    const sinceMs = Math.max(this.#sawOlderMs, first ? this.#leadsSinceMs : -Infinity);
    return !replication.hasOlderReplica && this.#clock.monotonicMs() >= sinceMs + WAIT_MS;
  }
}
