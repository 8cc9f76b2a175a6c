/**
 * Takes the backups of a group when they are due. It runs on every broker of the group. It keeps no
 * state on disk, because the bucket shows when the last backup was taken. One broker (see `isChosen`)
 * takes the backup, and the others watch the bucket. If two brokers take a backup at the same time,
 * only the backup that finishes first is kept.
 */
import { type Bucket, BucketError } from '../../../network/bucket/mod.ts';
import { RemoteRefusal } from '../../../network/remoting/mod.ts';
import { Failure } from '../../../protocol/mod.ts';
import { type Clock, DiskError, type Log, NetworkError, type Timer } from '../../../runtime/mod.ts';
import { StoreError } from '../../../store/mod.ts';
import type { BrokerConfig } from '../../config.ts';
import { nextScheduled, parseTime, showTime } from '../../storing/times.ts';
import type { BackupKeys } from './backup-keys.ts';
import { type Backup, folderOf, listBackups, neededKeyIds, type Origin } from './catalog.ts';
import { type Window, windowsOf } from './coverage.ts';
import { HiddenObjects } from './hidden-objects.ts';
import type { FolderOwner } from './owner.ts';
import { pickExpiredIn, removeExpired } from './pruning.ts';

const TICK_MS = 1000;
/** The maximum pause between attempts. The pause doubles while attempts fail or a backup stays due. */
const PAUSE_MS_MAX = 30_000;
/** A backup's time counts as wrong if it is more than this ahead of the clock. */
const CLOCK_ERROR_MS_MAX = 5 * 60_000;
const DAY_MS = 86_400_000;
const NEVER = Number.POSITIVE_INFINITY;
const NO_PRUNING =
  'Pruned backups are only hidden, and with backupPruning=false brokers remove nothing';
const EXPECTED = [BucketError, StoreError, DiskError, NetworkError, RemoteRefusal, Failure];

export interface ScheduleParts {
  readonly clock: Clock;
  readonly log: Log;
  readonly config: Pick<
    BrokerConfig,
    | 'backupPruning'
    | 'backupRequestedAt'
    | 'backupRetentionDays'
    | 'backupSchedule'
    | 'backupSuspended'
  >;
  readonly origin: Origin;
  readonly keys: BackupKeys;
  readonly owner: Pick<FolderOwner, 'check' | 'mayPrune'>;
  /** Returns a cutoff time. Anything from before that time is older than `ageMs`. */
  readonly cutoffMs: (ageMs: number) => number;
  readonly open: (signal: AbortSignal) => Promise<Bucket>;
  readonly isChosen: () => Promise<boolean>;
  /** Resolves with undefined if the backup was left to another broker. */
  readonly take: (
    bucket: Bucket,
    backups: Backup[],
    signal: AbortSignal,
  ) => Promise<Backup | undefined>;
}

/** What the bucket held when it was last listed. */
export interface Known {
  readonly last: Backup | undefined;
  readonly all: readonly Backup[];
  readonly keyIds: readonly string[];
}

export class ScheduledBackups {
  readonly hidden: HiddenObjects;
  readonly #parts: ScheduleParts;
  readonly #stopping = new AbortController();
  #startMs: number;
  #timer: Timer | undefined;
  #isBusy = false;
  #pauseMs = 0;
  #nextTryMs = 0;
  #scheduled = { key: '', timeMs: 0 };
  /** The monotonic time at which the last backup appeared in the bucket. */
  #seenMs = 0;
  /** Undefined until the bucket has answered. */
  known: Known | undefined;
  failure: string | undefined;
  failures = 0;
  /** A message about a key that the backups need, but that is missing from the key file. */
  missingKey: string | undefined;
  /** The time at which a change of encryption keys made a backup due; otherwise `NEVER`. */
  #dueForRoomMs = NEVER;
  #dueForKeysMs = NEVER;

  constructor(parts: ScheduleParts) {
    this.#parts = parts;
    this.hidden = new HiddenObjects(parts, parts.cutoffMs);
    this.#startMs = parts.clock.wallMs();
  }

  start(): void {
    this.#timer = this.#parts.clock.every(TICK_MS, () => void this.#tick());
  }

  stop(): void {
    this.#timer?.cancel();
    this.#stopping.abort(new BucketError('The broker stops'));
  }

  /**
   * When the last backup was taken. If a wrong clock has dated the backup in the future, returns the
   * time when it appeared in the bucket. A future time would delay the next backup and the alert.
   */
  get takenMs(): number | undefined {
    const { clock } = this.#parts;
    const timeMs = this.known?.last?.timeMs;
    if (timeMs === undefined || !this.#isInFuture(timeMs)) return timeMs;
    return Math.round(clock.wallMs() - (clock.monotonicMs() - this.#seenMs));
  }

  /** When the next backup is or was due; infinite if none is planned. */
  get dueMs(): number {
    const { backupRequestedAt, backupSuspended } = this.#parts.config;
    const lastMs = this.takenMs;
    const requestedMs = parseTime(backupRequestedAt) ?? 0;
    const extraMs = Math.min(this.#dueForKeysMs, this.#dueForRoomMs);
    return Math.min(
      backupSuspended ? NEVER : Math.min(this.#nextAfter(lastMs), extraMs),
      requestedMs > (lastMs ?? 0) ? Math.max(requestedMs, lastMs ?? this.#startMs) : NEVER,
    );
  }

  /** The times that can be restored with the keys in the key file. */
  get windows(): readonly Window[] | undefined {
    const { keys } = this.#parts;
    return this.known && windowsOf(this.known.all.filter(({ keyId }) => !keys.isDropped(keyId)));
  }

  /** The keys that existing backups need, plus the keys that were in use since the last backup. */
  get keyIds(): readonly string[] | undefined {
    const { known } = this;
    return known && [...new Set([...known.keyIds, ...this.#parts.keys.usedSince(known.last)])];
  }

  /** A lower bound on the times of all backups, even unfinished ones. 0 until the bucket answers. */
  get oldestMs(): number {
    const { known } = this;
    return known === undefined ? 0 : (known.all[0]?.timeMs ?? this.#parts.cutoffMs(DAY_MS));
  }

  /** The next backup needs the log from this offset on, in order to continue the last backup. */
  neededFrom(): number {
    return this.#parts.config.backupSuspended ? NEVER : (this.known?.last?.end ?? 1) - 1;
  }

  /** Makes a backup due now, because the disk needs the room of the log that waits for it. */
  hurry(): void {
    if (this.known === undefined) return;
    this.#dueForRoomMs = Math.min(this.#dueForRoomMs, this.#parts.clock.wallMs());
  }

  #nextAfter(lastMs: number | undefined): number {
    if (lastMs === undefined) return this.#startMs;
    const { backupSchedule } = this.#parts.config;
    const key = `${lastMs} ${backupSchedule}`;
    if (key !== this.#scheduled.key) {
      this.#scheduled = { key, timeMs: nextScheduled(backupSchedule, lastMs) };
    }
    return this.#scheduled.timeMs;
  }

  #isInFuture(timeMs: number): boolean {
    return timeMs > this.#parts.clock.wallMs() + CLOCK_ERROR_MS_MAX;
  }

  get #isDue(): boolean {
    return this.dueMs <= this.#parts.clock.wallMs();
  }

  #isSettled(): boolean {
    return this.known !== undefined && this.failure === undefined && !this.#isDue;
  }

  async #tick(): Promise<void> {
    const { clock } = this.#parts;
    // If the clock was ahead at startup and has been corrected, move the start time back too.
    this.#startMs = Math.min(this.#startMs, clock.wallMs());
    this.#checkKeys();
    if (this.#isBusy || this.#isSettled() || clock.monotonicMs() < this.#nextTryMs) return;
    this.#isBusy = true;
    try {
      await this.#attempt();
      this.failure = undefined;
    } catch (error) {
      if (!EXPECTED.some((kind) => error instanceof kind)) throw error;
      this.#noteFailure((error as Error).message);
    }
    this.#pauseMs = this.#isSettled() ? 0 : Math.min(PAUSE_MS_MAX, 2 * this.#pauseMs + TICK_MS / 2);
    this.#nextTryMs = clock.monotonicMs() + this.#pauseMs;
    this.#isBusy = false;
  }

  async #attempt(): Promise<void> {
    const { config, isChosen, open, origin, owner, take } = this.#parts;
    const { signal } = this.#stopping;
    const bucket = await open(signal);
    const backups = await listBackups(bucket, origin);
    await owner.check(bucket, backups);
    this.#note(backups);
    if (!this.#isDue && this.failure === undefined) return;
    if (!(await isChosen())) return this.hidden.leave();
    signal.throwIfAborted();
    if (this.#isDue) {
      const backup = await take(bucket, backups, signal);
      if (backup === undefined) return;
      this.#report(backup, backups.at(-1));
      backups.push(backup);
      this.#note(backups);
    }
    if (!config.backupPruning) return this.#sweep(bucket, NO_PRUNING);
    if (!(await owner.mayPrune(bucket, backups))) return;
    await this.#prune(bucket, backups);
    await this.#sweep(bucket);
  }

  #sweep(bucket: Bucket, whyKept?: string): Promise<void> {
    const { config, cutoffMs, origin } = this.#parts;
    return this.hidden.sweep({
      whyKept,
      versions: bucket.versions,
      // The manifests go last, because they show that compacted copies have expired.
      folders: (['compacted', 'log', 'backups'] as const).map((kind) => folderOf(kind, origin)),
      findExpired: pickExpiredIn(bucket, origin, config.backupRetentionDays, cutoffMs),
    });
  }

  async #prune(bucket: Bucket, backups: readonly Backup[]): Promise<void> {
    const { config, cutoffMs, origin } = this.#parts;
    const days = config.backupRetentionDays;
    try {
      this.#note(await removeExpired(bucket, origin, { backups, days }, cutoffMs));
    } catch (error) {
      if (!(error instanceof BucketError)) throw error;
      const remedy = 'If brokers may not delete, switch off backupPruning (`backup.prune`)';
      throw new BucketError(`${error.message}. ${remedy}`, { cause: error });
    }
  }

  #note(backups: readonly Backup[]): void {
    const last = backups.at(-1);
    const { clock } = this.#parts;
    // For a backup taken before this process started, use the age that the bucket reports.
    const ageMs = this.known ? 0 : Math.max(0, clock.wallMs() - (last?.writtenMs ?? NEVER));
    if (last?.sum !== this.known?.last?.sum) {
      this.#seenMs = clock.monotonicMs() - ageMs;
      this.#dueForRoomMs = NEVER;
    }
    const keyIds = [...new Set(backups.flatMap(neededKeyIds))];
    this.known = { last, all: [...backups], keyIds };
    this.#checkKeys();
  }

  #checkKeys(): void {
    const { clock, keys, log } = this.#parts;
    const isDue = keys.callsForBackup(this.known?.last);
    this.#dueForKeysMs = isDue ? Math.min(this.#dueForKeysMs, clock.wallMs()) : NEVER;
    const reason = keys.explainMissing(this.keyIds ?? []);
    if (reason && reason !== this.missingKey) log.error('A key of backups is missing', { reason });
    this.missingKey = reason;
  }

  #report({ timeMs, followsMs, start, end, addedBytes }: Backup, before: Backup | undefined): void {
    const { log } = this.#parts;
    log.info('Took a backup', { until: showTime(timeMs), start, end, addedBytes });
    if (this.#isInFuture(timeMs)) {
      log.warn('The time of the backup is in the future. Check the clocks of the brokers');
    }
    if (before === undefined || followsMs !== 0) return;
    log.warn(
      'The backup does not continue the last one: the times between them cannot be restored',
      { from: showTime(before.timeMs), until: showTime(timeMs), lastEnd: before.end },
    );
  }

  #noteFailure(reason: string): void {
    if (this.#stopping.signal.aborted) return;
    if (reason !== this.failure) this.#parts.log.warn('Backups fail; trying again', { reason });
    this.failure = reason;
    this.failures++;
  }
}
