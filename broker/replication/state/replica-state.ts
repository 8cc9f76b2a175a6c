/**
 * What this broker knows about its own log: whether the log may lack records, and which part came from
 * the group. Written records survive a killed process, but not always a crash of the machine.
 */
import { type LogState, UNKNOWN_EPOCHS } from '../../../protocol/mod.ts';
import type { Runtime } from '../../../runtime/mod.ts';
import type { LogStore } from '../../../store/mod.ts';
import { Epochs } from '../epochs.ts';
import { findDiskError } from './reserve-file.ts';
import { LACKS, type Lack, loadState, type Rank, type Saved, saveState } from './state-file.ts';

type Store = Pick<LogStore, 'facts' | 'minOffset' | 'writtenEnd'>;

/** What controllers report. Those that may not know all brokers send no `replicaCount`. */
interface GroupSizes {
  readonly syncStateSet: readonly number[];
  readonly reachedSize?: number | undefined;
  readonly replicaCount?: number | undefined;
}

export class ReplicaState {
  /** Empty unless this store has been in a group with elections. */
  readonly epochs: Epochs;
  /** Whether the machine has restarted since the last process started. */
  readonly isNewBoot: boolean;
  /** The saved state. Only `note` and `save` may change it. */
  saved: Saved;
  readonly #store: Store;
  readonly #write: (saved: Saved, isDurable?: boolean) => void;
  /** The JSON that this process saved last; empty if the disk may have a different state. */
  #durable = '';
  /** Whether this process has caught up with all records that its group had confirmed. */
  hasCaughtUp = false;

  constructor({ disk, log }: Pick<Runtime, 'disk' | 'log'>, folder: string, store: Store) {
    this.epochs = new Epochs(disk, `${folder}/epochFileCheckpoint`);
    this.#store = store;
    this.#write = (saved, isDurable) => saveState(disk, folder, saved, isDurable);
    const before = loadState(disk, folder, log);
    this.isNewBoot = before.bootId !== disk.bootId;
    const { acknowledgedEnd, exit } = before;
    // The saved `exit` is outdated if RocketMQ or Gantry 0.1 has since used the store in a group.
    const isExitValid =
      exit?.epoch === this.epochs.last?.epoch ||
      this.epochs.all.some(({ start }) => start === exit?.offset);
    this.saved = {
      ...before,
      bootId: disk.bootId || '?',
      stoppedAt: undefined,
      lack: worseOf(before.lack, findLack(before, store, this.isNewBoot)),
      exit: isExitValid ? exit : undefined,
      // Limit the offset to the log end: records that replace a lost tail are not acknowledged yet.
      acknowledgedEnd: acknowledgedEnd && Math.min(acknowledgedEnd, store.writtenEnd),
    };
  }

  get logState(): LogState {
    if (this.saved.lack !== undefined) return 'mayLackTail';
    return this.hasCaughtUp ? 'complete' : 'restarted';
  }

  /** The log offset from which records were written outside the group; infinite if none were. */
  get exitOffset(): number {
    const { exit } = this.saved;
    const isOutside = exit !== undefined && exit.epoch === this.epochs.last?.epoch;
    return isOutside ? exit.offset : Number.POSITIVE_INFINITY;
  }

  /**
   * This log's rank in an election. Among otherwise equal logs, a log with records written outside the
   * group wins, and a log without its tables or first files loses.
   */
  get rank(): Rank {
    const { minOffset, writtenEnd } = this.#store;
    const losesTie = this.saved.lack === 'tables';
    if (losesTie && minOffset === writtenEnd) return { epoch: -1, end: 0 };
    const end = Math.min(writtenEnd, this.exitOffset + 1) - Number(losesTie);
    return { epoch: this.epochs.at(writtenEnd)?.epoch ?? -1, end };
  }

  /**
   * This log's rank before it was elected by controllers that had lost their data. Those controllers
   * may have compared too few brokers, so this log may be incomplete. If they lose their data again,
   * this log's new epochs must not rank it above a complete log. So the log keeps its former rank until
   * as many replicas as a send needs have accepted the log. By then, the controllers have compared the
   * logs.
   */
  get formerRank(): Rank | undefined {
    const { lone } = this.saved;
    return lone?.lastEpoch === this.epochs.last?.epoch ? lone : undefined;
  }

  /** Call this before this broker begins an epoch as the master. Throws `DiskError`. */
  keepFormerRank(lastEpoch: number): void {
    const hasSkipped = lastEpoch > (this.epochs.last?.epoch ?? lastEpoch) + UNKNOWN_EPOCHS;
    const before = this.formerRank ?? (hasSkipped ? this.rank : undefined);
    if (before !== undefined) this.save({ lone: { ...before, lastEpoch } });
  }

  /** Notes that the log continues outside its group from here. Returns false if already noted. */
  noteExit(): boolean {
    const epoch = this.epochs.last?.epoch;
    const offset = this.#store.writtenEnd;
    if (epoch === undefined || offset >= this.exitOffset) return false;
    this.note({ exit: { epoch, offset } });
    return true;
  }

  noteLack(lack: Lack): void {
    this.note({ lack: worseOf(this.saved.lack, lack) });
  }

  noteComplete(): void {
    this.hasCaughtUp = true;
    if (this.saved.lack !== undefined) this.note({ lack: undefined });
  }

  /** Saves the largest size that the group has reached, capped at its current number of brokers. */
  noteGroupSize({ reachedSize = 0, replicaCount, syncStateSet }: GroupSizes): void {
    const reached = Math.max(this.saved.groupSize ?? 0, reachedSize, syncStateSet.length);
    const groupSize = Math.min(reached, replicaCount ?? reached);
    if (groupSize !== this.saved.groupSize) this.note({ groupSize });
  }

  noteAcknowledged(acknowledgedEnd: number): void {
    if (acknowledgedEnd <= (this.saved.acknowledgedEnd ?? 0)) return;
    this.saved = { ...this.saved, acknowledgedEnd };
    this.#durable = '';
    findDiskError(() => this.#write(this.saved, false));
  }

  /** Like `save`, but the change holds for this process even if the disk refuses it. */
  note(changes: Saved): void {
    if (findDiskError(() => this.save(changes))) this.saved = { ...this.saved, ...changes };
  }

  /** Saves the changes durably before it returns. Throws `DiskError`. */
  save(changes: Saved): void {
    const saved = { ...this.saved, ...changes };
    if (JSON.stringify(saved) === this.#durable) return;
    this.#durable = '';
    this.#write(saved);
    this.#durable = JSON.stringify(saved);
    this.saved = saved;
  }
}

/** What the log may have lost since the last start. */
function findLack(before: Saved, store: Store, isNewBoot: boolean): Lack | undefined {
  const { hasCutRecords, lacksLastFiles, wasCrash } = store.facts();
  const { stoppedAt } = before;
  // A store that was restored from a backup has no saved state, and looks as if it had crashed.
  const isUnknown = [before.bootId, stoppedAt, before.lack].every((one) => one === undefined);
  if (lacksLastFiles || (wasCrash && (isUnknown || (hasCutRecords && !isNewBoot)))) {
    return 'restored';
  }
  if (stoppedAt === undefined) return wasCrash && isNewBoot ? 'lost' : undefined;
  // Compare the ends even after a clean stop: recovery may have run, or RocketMQ may have appended.
  const isKept = wasCrash ? store.writtenEnd === stoppedAt : store.writtenEnd >= stoppedAt;
  return isKept ? undefined : 'lost';
}

function worseOf(one: Lack | undefined, other: Lack | undefined): Lack | undefined {
  return LACKS.findLast((lack) => lack === one || lack === other);
}
