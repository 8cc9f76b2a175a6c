/**
 * Keeps the log of a secured cluster, or any copy of it, from being served to all by omission.
 *
 * A master notes in the table `access` what its settings say about authentication. The journal takes
 * the note to replicas, standbys and backups. A replica also learns of it before it copies the log,
 * because messages may come before the note. A broker whose settings do not name authentication does
 * not start with a secured log, and ends when its log becomes one.
 */
import { type Clock, NetworkError } from '../../../runtime/mod.ts';
import { StoreError } from '../../../store/mod.ts';
import type { BrokerConfig } from '../../config.ts';
import type { Metadata } from '../../tables/files/metadata.ts';
import type { Users } from './users.ts';

const KEY = 'authentication';
/** The values of the note, a storage format. Only `off` takes `enforced` back. */
const ENFORCED = 'enforced';
const LOG_ONLY = 'logOnly';
const OFF = 'off';

interface SecuredParts {
  readonly clock: Pick<Clock, 'endOfTurn'>;
  readonly config: BrokerConfig;
  /** The options that were written. If absent, all count as written. */
  readonly given: Pick<ReadonlySet<string>, 'has'> | undefined;
  readonly metadata: Pick<Metadata, 'saved' | 'stop'>;
  readonly role: {
    readonly isMaster: boolean;
    whileMaster(service: { start(): void; stop(): void }): void;
  };
  readonly schedule: () => void;
  readonly users: Users;
}

export class SecuredStore {
  readonly #parts: SecuredParts;
  readonly #isOpenByOmission: boolean;
  #isCheckDue = false;

  constructor(parts: SecuredParts) {
    const { config, given, role } = parts;
    this.#parts = parts;
    this.#isOpenByOmission =
      !config.authenticationEnabled && given?.has('authenticationEnabled') === false;
    role.whileMaster({ start: () => this.noteSettings(), stop: () => undefined });
  }

  /** Version 0.3.0 writes no note, so its users decide. */
  get isSecured(): boolean {
    return this.#note === undefined ? this.#hasSecuredUsers : this.#note === ENFORCED;
  }

  /** Throws a `StoreError` if this broker must not start. Call it when the tables are loaded. */
  requireChosenAccess(): void {
    if (!this.#isOpenByOmission) return;
    // Running brokers tolerate `logOnly`, because they get authentication one at a time.
    if (this.isSecured || (this.#note === LOG_ONLY && this.#hasSecuredUsers)) throw this.#refusal;
    this.#parts.users.journalListeners.push(() => this.#checkSoon());
  }

  /** Call it when `accessLogOnly` has changed. */
  noteSettings(): void {
    const { config, role, schedule, users } = this.#parts;
    if (!role.isMaster || this.#isOpenByOmission) return;
    const note = config.authenticationEnabled ? this.#noteOfChecks : OFF;
    // A cluster that never had authentication needs no file of users.
    if (note === OFF && this.#note === undefined && !this.isSecured) return;
    if (users.tables.access.set(KEY, note)) schedule();
  }

  /** Resolves when this replica may copy the log, and has the note on its disk. */
  async onSecuredMaster(): Promise<void> {
    const { metadata, users } = this.#parts;
    const isNew = users.tables.access.set(KEY, ENFORCED);
    if (this.#isOpenByOmission) {
      this.#checkSoon();
      throw new NetworkError('Refused', 'Cannot copy a secured log: authentication is not named');
    }
    // The answer may come after this broker has become the master.
    this.noteSettings();
    if (isNew) await metadata.saved();
  }

  get #note(): string | undefined {
    return this.#parts.users.tables.access.entries.get(KEY);
  }

  get #noteOfChecks(): string {
    return this.#parts.config.accessLogOnly && this.#note !== ENFORCED ? LOG_ONLY : ENFORCED;
  }

  /** Only users that were stored with authentication have versions. */
  get #hasSecuredUsers(): boolean {
    return this.#parts.users.stored.values().some(({ versions }) => (versions?.size ?? 0) > 0);
  }

  get #refusal(): StoreError {
    return new StoreError(
      'BadOption',
      `Cannot serve ${this.#parts.config.storePathRootDir} to everybody: it has the users of a secured cluster, or its messages. Set authenticationEnabled=true, or write authenticationEnabled=false to open it. In a manifest, that is auth.enabled`,
    );
  }

  /** Ends the process at once, because a clean stop would serve strangers while it lasts. */
  #checkSoon(): void {
    if (this.#isCheckDue) return;
    this.#isCheckDue = true;
    this.#parts.clock.endOfTurn(() => {
      this.#isCheckDue = false;
      if (!this.isSecured) return;
      // Saves the note, so that the next start is refused.
      this.#parts.metadata.stop();
      throw this.#refusal;
    });
  }
}
