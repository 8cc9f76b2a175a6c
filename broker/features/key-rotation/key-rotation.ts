/**
 * Watches the key file, re-encrypts the passwords when the file's first key changes, and shows which
 * keys are still needed (ADR 61). A replica leaves the passwords as its master has written them.
 */
import {
  type Clock,
  type Runtime,
  SampledWarning,
  SlicedJob,
  type Slices,
  type Timer,
  visitInSlices,
} from '../../../runtime/mod.ts';
import { type LogStore, StoreError } from '../../../store/mod.ts';
import type { BrokerMeter } from '../../metrics.ts';
import { NO_KEY } from '../../security/keys/key.ts';
import type { KeyFile } from '../../security/keys/key-file.ts';
import { isEncrypted, OWN_KEY_REMEDY } from '../../security/users/stored-passwords.ts';
import type { Users } from '../../security/users/users.ts';

const PERIOD_MS = 1000;
const USERS_PER_SLICE = 16;

interface RotationParts extends WaitParts {
  readonly runtime: Runtime;
  readonly metrics: BrokerMeter;
  readonly store: LogStore;
  readonly users: Users;
  readonly journal: Readonly<Record<'isInstalled' | 'isOn' | 'needsSnapshot', boolean>>;
  readonly userSharing: { findKeyRefusal(): string | undefined };
  readonly backups:
    | { readonly keyIds: readonly string[] | undefined; readonly missingKey: string | undefined }
    | undefined;
  readonly tiering: { readonly keyIds: readonly string[] | undefined } | undefined;
  readonly schedule: () => void;
}

/**
 * `keyMissing`: passwords are refused until this broker gets a key. `keyFileMissing`: only new
 * passwords are refused. `keyLost`: passwords must be set again. `keyOverwritten`: passwords work
 * only until a restart. Only `keyMissing` delays readiness, because the other problems can affect all
 * brokers at once, and no restart fixes them.
 */
interface KeyProblem {
  readonly kind: 'keyMissing' | 'keyFileMissing' | 'keyLost' | 'keyOverwritten';
  readonly reason: string;
}

const OVERWRITTEN: KeyProblem = {
  kind: 'keyOverwritten',
  reason: "the servers' password was replaced in one step, and they need the former one",
};

/** How the passwords of one version of the table relate to the keys for passwords only. */
interface Survey {
  readonly version: number;
  readonly isWaitOver: boolean;
  readonly hasOutdated: boolean;
  readonly needsOverwrittenKey: boolean;
  /** One id for each user whose key the broker lacks. */
  readonly lostIds: readonly string[];
}

export class KeyRotation {
  readonly #parts: RotationParts;
  readonly #keys: KeyFile;
  readonly #job: SlicedJob;
  readonly #wait: KeyWait;
  readonly #unusable: SampledWarning;
  #timer: Timer | undefined;
  #hasHadKeys = false;
  #reportedIds = '';
  #survey: Survey | undefined;

  constructor(parts: RotationParts) {
    this.#parts = parts;
    this.#keys = parts.users.passwords.keys;
    this.#wait = new KeyWait(parts.runtime.clock, parts);
    this.#job = new SlicedJob(parts.runtime.clock);
    this.#unusable = new SampledWarning(parts.runtime, 'Goes on with the old encryption keys');
  }

  start(): void {
    this.#observe();
    this.#reportMissing();
    if (this.#keys.path === '' && !this.#parts.users.passwords.ownKeys.exists) return;
    this.#timer = this.#parts.runtime.clock.every(PERIOD_MS, () => this.#tick());
    if (this.#keys.path !== '') this.#logKeys();
    this.#tick();
  }

  stop(): void {
    this.#timer?.cancel();
    this.#job.cancel();
  }

  /** False while the broker lacks keys that it needed at startup. This stops a rolling update. */
  get mayUseDerivedKeys(): boolean {
    return this.#wait.isOver;
  }

  get isReady(): boolean {
    if (this.#hasHadKeys) return true;
    const hasKeys = this.#findProblem()?.kind !== 'keyMissing';
    // A replica knows that its key file is right only after it has copied its master's users.
    this.#hasHadKeys = hasKeys && this.#hasCurrentTables;
    return hasKeys;
  }

  get runtimeInfo(): Record<string, string> {
    if (!this.#isShown) return {};
    const { backups, passwords, tier } = this.#needs();
    const problem = this.#findProblem();
    return {
      ...(problem && { encryptionProblem: problem.kind, encryptionProblemReason: problem.reason }),
      encryptionKeys: this.#keys.ids.join(),
      encryptionKeysOfPasswords: passwords.join(),
      encryptionKeysOfBackups: backups.join(),
      ...(tier && { encryptionKeysOfTier: tier.join() }),
    };
  }

  get #isShown(): boolean {
    return this.#keys.path !== '' || this.#findProblem() !== undefined;
  }

  get #mayWrite(): boolean {
    return this.#parts.role.isMaster || !this.#parts.journal.isOn;
  }

  get #hasCurrentTables(): boolean {
    const { journal, role } = this.#parts;
    return role.isMaster || (!journal.needsSnapshot && journal.isInstalled);
  }

  /** The ids of the needed keys. If backups or journal records are unread, all keys count as needed. */
  #needs(): { backups: string[]; passwords: string[]; tier?: string[] } {
    const { backups, journal, tiering, users } = this.#parts;
    const possible = journal.isOn && !this.#hasCurrentTables ? this.#keys.ids : [];
    const ofTable = (ids: readonly string[]) => [...new Set([...ids, ...possible])].sort();
    return {
      ...(tiering?.keyIds && { tier: ofTable(tiering.keyIds) }),
      backups: backups === undefined ? [] : (backups.keyIds ?? this.#keys.ids).toSorted(),
      passwords: ofTable([...users.keyIds, ...users.savedKeyIds]),
    };
  }

  #observe(): void {
    const { backups, metrics, tiering } = this.#parts;
    metrics.gantry_encryption_key_missing.observe(() => {
      const problem = this.#findProblem();
      const isMissing = problem !== undefined && problem.kind !== 'keyLost';
      return [
        { labels: { data: 'passwords' }, value: Number(isMissing) },
        { labels: { data: 'backups' }, value: Number(backups?.missingKey !== undefined) },
        ...(tiering?.keyIds === undefined
          ? []
          : [
              { labels: { data: 'tier' }, value: Number(this.#lacking(tiering.keyIds).length > 0) },
            ]),
      ];
    });
    metrics.gantry_encryption_key_position.observe(() =>
      (this.#isShown ? this.#keys.ids : []).map((key, at) => ({ labels: { key }, value: at + 1 })),
    );
    metrics.gantry_encryption_key_needed.observe(() =>
      Object.entries<string[]>(this.#isShown ? this.#needs() : {}).flatMap(([data, needed]) =>
        Array.from(new Set([...this.#keys.ids, ...needed]), (key) => ({
          labels: { key, data },
          value: Number(needed.includes(key)),
        })),
      ),
    );
  }

  #tick(): void {
    const { users } = this.#parts;
    if (this.#keys.path !== '' && this.#reload(this.#keys)) this.#logKeys();
    this.#reload(users.passwords.ownKeys);
    this.#wait.observe();
    this.#reportMissing();
    const isOld = (id: string): boolean => id !== this.#keys.ids[0] && this.#canRead(id);
    if (!this.#mayWrite) return;
    const usesOwnKeys = this.#keys.current === undefined && users.passwords.ownKeys.exists;
    if (users.keyIds.some(isOld) || (usesOwnKeys && this.#surveyUsers().hasOutdated)) {
      this.#job.start(this.#encryptAgain());
    }
  }

  #reload(file: { reload(): boolean }): boolean {
    try {
      if (!file.reload()) return false;
    } catch (error) {
      if (!(error instanceof StoreError)) throw error;
      this.#unusable.raise({ reason: error.message });
      return false;
    }
    this.#parts.users.onKeysChanged();
    this.#survey = undefined;
    if (this.#surveyUsers().needsOverwrittenKey) {
      this.#parts.runtime.log.error('Stored passwords work only until a restart', {
        reason: OVERWRITTEN.reason,
        remedy: 'put it back as password, or add it as otherPassword',
      });
    }
    return true;
  }

  #surveyUsers(): Survey {
    const { passwords, stored, tables } = this.#parts.users;
    const { version } = tables.users;
    const isWaitOver = this.#wait.isOver;
    if (this.#survey?.version === version && this.#survey.isWaitOver === isWaitOver) {
      return this.#survey;
    }
    const outdated = stored
      .values()
      .filter((user) => !passwords.isCurrent(user))
      .toArray();
    const lostIds = outdated.flatMap((user) => passwords.findLostKeyId(user) ?? []);
    return (this.#survey = {
      version,
      isWaitOver,
      hasOutdated: outdated.length > lostIds.length,
      needsOverwrittenKey: stored.values().some((user) => passwords.needsOverwrittenKey(user)),
      lostIds,
    });
  }

  *#encryptAgain(): Slices {
    const { runtime, schedule, store, users } = this.#parts;
    let count = 0;
    const visit = (name: string): void => {
      if (!this.#mayWrite || !users.encryptAgain(name)) return;
      count++;
      schedule();
    };
    yield* visitInSlices(users.stored.keys(), visit, USERS_PER_SLICE);
    const key = (this.#keys.current ?? users.passwords.ownKeys.current)?.id ?? NO_KEY;
    const facts = { key, users: count, logOffset: store.appendedEnd };
    if (count > 0) runtime.log.info('Stored the passwords with another key', facts);
  }

  #findProblem(): KeyProblem | undefined {
    const { users, userSharing } = this.#parts;
    const ids = this.#missingIds().join(', ');
    if (ids !== '') {
      return { kind: 'keyMissing', reason: `they are encrypted with ${ids}, ${this.#keys.remedy}` };
    }
    const reason = userSharing.findKeyRefusal();
    if (reason !== undefined) {
      const { passwords, stored } = users;
      const lacksPasswords = stored
        .entries()
        .some(([name, user]) => passwords.isUnreadable(passwords.decrypt(name, user)));
      return { kind: lacksPasswords ? 'keyMissing' : 'keyFileMissing', reason };
    }
    const lostId = users.keyIds.find((id) => !this.#canRead(id));
    if (lostId !== undefined) {
      const count = users.countUsersOf(lostId);
      return { kind: 'keyLost', reason: `${lostId} is needed by ${count} of its users` };
    }
    const { lostIds, needsOverwrittenKey } = this.#surveyUsers();
    if (lostIds.length === 0) return needsOverwrittenKey ? OVERWRITTEN : undefined;
    return {
      kind: 'keyLost',
      reason: `${lostIds.length} of its users need a key, ${OWN_KEY_REMEDY}`,
    };
  }

  #canRead(id: string): boolean {
    return id === NO_KEY || this.#keys.find(id) !== undefined;
  }

  /** The needed keys that the key file lacks. A removed key keeps working only until a restart. */
  #lacking(neededIds: readonly string[]): string[] {
    const { ids, lostIds } = this.#keys;
    return neededIds.filter((id) => !ids.includes(id) && !lostIds.includes(id));
  }

  #missingIds(): string[] {
    const { lostIds } = this.#keys;
    return this.#parts.users.keyIds.filter((id) => !this.#canRead(id) && !lostIds.includes(id));
  }

  #reportMissing(): void {
    const ids = this.#missingIds().join(', ');
    if (ids !== '' && ids !== this.#reportedIds) {
      this.#parts.runtime.log.error('A key is missing: its passwords are kept, but refused', {
        reason: this.#findProblem()?.reason,
      });
    }
    this.#reportedIds = ids;
  }

  #logKeys(): void {
    this.#parts.runtime.log.info('Read the encryption keys', { ids: this.#keys.ids });
  }
}

/** Longer than the restart of a broker, during which its version is unknown. */
const WAIT_MS = 600_000;

interface WaitParts {
  readonly users: Pick<Users, 'stored'>;
  readonly role: { readonly isMaster: boolean };
  readonly replication: { readonly hasOlderReplica: boolean };
}

/**
 * Decides when a group begins to encrypt passwords with a derived key. Version 0.3.0 cannot derive it,
 * so after a failover or a rollback it would refuse all users. A group with plain passwords therefore
 * waits until its master has been alone with newer brokers for a while. It never goes back.
 */
class KeyWait {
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
