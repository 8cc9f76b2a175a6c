/**
 * What this broker knows about its own log: whether it may lack records, and which part is from its
 * group. A process that is killed loses nothing that it has written; a machine that stops does.
 */
import { type LogState, UNKNOWN_EPOCHS } from '../../../protocol/mod.ts';
import type { Runtime } from '../../../runtime/mod.ts';
import type { LogStore } from '../../../store/mod.ts';
import { Epochs } from '../epochs.ts';
import { findDiskError } from './reserve-file.ts';
import { LACKS, type Lack, loadState, type Rank, type Saved, saveState } from './state-file.ts';

type Store = Pick<LogStore, 'facts' | 'minOffset' | 'writtenEnd'>;

export class ReplicaState {
  /** Empty unless this store has been in a group with elections. */
  readonly epochs: Epochs;
  /** Whether the machine has restarted since the last process started. */
  readonly isNewBoot: boolean;
  /** Only `note` and `save` may change it. */
  saved: Saved;
  readonly #store: Store;
  readonly #write: (saved: Saved, isDurable?: boolean) => void;
  /** What this process has saved last, if the disk has exactly that state. */
  #durable = '';
  /** Whether this process has had all that its group had confirmed. */
  hasCaughtUp = false;

  constructor({ disk, log }: Pick<Runtime, 'disk' | 'log'>, folder: string, store: Store) {
    this.epochs = new Epochs(disk, `${folder}/epochFileCheckpoint`);
    this.#store = store;
    this.#write = (saved, isDurable) => saveState(disk, folder, saved, isDurable);
    const before = loadState(disk, folder, log);
    this.isNewBoot = before.bootId !== disk.bootId;
    const { acknowledgedEnd, exit } = before;
    // RocketMQ or Gantry 0.1 may have led the store back into a group.
    const isExitValid =
      exit?.epoch === this.epochs.last?.epoch ||
      this.epochs.all.some(({ start }) => start === exit?.offset);
    this.saved = {
      ...before,
      bootId: disk.bootId || '?',
      stoppedAt: undefined,
      lack: worseOf(before.lack, findLack(before, store, this.isNewBoot)),
      exit: isExitValid ? exit : undefined,
      // What is written in the place of a lost tail was not acknowledged.
      acknowledgedEnd: acknowledgedEnd && Math.min(acknowledgedEnd, store.writtenEnd),
    };
  }

  get logState(): LogState {
    if (this.saved.lack !== undefined) return 'mayLackTail';
    return this.hasCaughtUp ? 'complete' : 'restarted';
  }

  /** Where the records begin that the epochs assign to the group, but that were written outside it. */
  get exitOffset(): number {
    const { exit } = this.saved;
    const isOutside = exit !== undefined && exit.epoch === this.epochs.last?.epoch;
    return isOutside ? exit.offset : Number.POSITIVE_INFINITY;
  }

  /** Records from outside the group, missing tables and missing first files only decide ties. */
  get rank(): Rank {
    const { minOffset, writtenEnd } = this.#store;
    const losesTie = this.saved.lack === 'tables';
    if (losesTie && minOffset === writtenEnd) return { epoch: -1, end: 0 };
    const end = Math.min(writtenEnd, this.exitOffset + 1) - Number(losesTie);
    return { epoch: this.epochs.at(writtenEnd)?.epoch ?? -1, end };
  }

  /**
   * Controllers without a history may choose among too few brokers. If they lose their data again, the
   * new epochs must not rank this log above a complete log. So this log keeps its former rank until
   * enough replicas for a send have accepted it: the controllers have then compared it with their logs.
   */
  get formerRank(): Rank | undefined {
    const { lone } = this.saved;
    return lone?.lastEpoch === this.epochs.last?.epoch ? lone : undefined;
  }

  /** Call it before this broker begins an epoch as the master. Throws `DiskError`. */
  keepFormerRank(lastEpoch: number): void {
    const hasSkipped = lastEpoch > (this.epochs.last?.epoch ?? lastEpoch) + UNKNOWN_EPOCHS;
    const before = this.formerRank ?? (hasSkipped ? this.rank : undefined);
    if (before !== undefined) this.save({ lone: { ...before, lastEpoch } });
  }

  /** The log goes on from its end without elections. Returns whether that is new. */
  noteExit(): boolean {
    const [epoch, offset] = [this.epochs.last?.epoch, this.#store.writtenEnd];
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

  /** Durable when it returns. Throws `DiskError`. */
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
  // A backup has no state, and looks like a crash.
  const isUnknown = [before.bootId, stoppedAt, before.lack].every((one) => one === undefined);
  if (lacksLastFiles || (wasCrash && (isUnknown || (hasCutRecords && !isNewBoot)))) {
    return 'restored';
  }
  if (stoppedAt === undefined) return wasCrash && isNewBoot ? 'lost' : undefined;
  // After a stop the store may still need a recovery, and RocketMQ may have appended to it.
  const isKept = wasCrash ? store.writtenEnd === stoppedAt : store.writtenEnd >= stoppedAt;
  return isKept ? undefined : 'lost';
}

function worseOf(one: Lack | undefined, other: Lack | undefined): Lack | undefined {
  return LACKS.findLast((lack) => lack === one || lack === other);
}
