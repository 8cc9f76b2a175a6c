/**
 * Decides whether a master may use its folder in the bucket. There is one for each term as master.
 *
 * Addresses prove nothing, and a copy of a store knows all that the original knows. So only the bucket can
 * show that there are two writers. Each master keeps a mark there (`owner-marks.ts`), and renews it while
 * it sees other marks. A mark that stays the same is from a former master, and is removed. A mark that
 * changes is from a running one:
 *
 * - A log that has nothing in common with the uploads is a stranger, and is refused if their owner runs.
 *   If the owner is silent, the stranger replaces a lost store, and counts as moved.
 * - The master of the other site runs too after a promotion. Both upload, and nothing is removed until one
 *   follows the other.
 * - Any other master is a rival. The one whose store has moved, or else the later one, stops uploading,
 *   and neither removes anything for `DISPUTE_MS`.
 *
 * Uploads never overwrite anything, so a master with a higher epoch need not wait for its predecessor.
 * Silence is counted in answered listings, because an outage of the bucket silences everybody.
 */
import { type Bucket, BucketError } from '../../../../network/bucket/mod.ts';
import { generationOf } from '../../../../protocol/bodies/mod.ts';
import { type Runtime, sleep } from '../../../../runtime/mod.ts';
import { showTime } from '../../../storing/times.ts';
import { DISPUTE_MS, type StorePlace } from '../../backup/store-place.ts';
import type { TierCatalog } from '../catalog.ts';
import { attemptOf } from '../packs.ts';
import { type Attempt, type LogAttempts, parsePackName } from './attempts.ts';
import {
  type Dispute,
  disputeKey,
  listMarks,
  type Mark,
  markKey,
  marksIn,
  type Stored,
} from './owner-marks.ts';

const DAY_MS = 86_400_000;
/** The pauses between listings. */
const PAUSES_MS = { unclaimed: 500, alone: 15_000, watching: 5000 };
/** A running master would have answered twice within this many listings. */
const SILENT_LISTINGS = 8;
/** One change proves no life: the last request of a former master may arrive late. */
const CHANGES_OF_RUNNING = 2;
const NO_BYTES = Buffer.alloc(0);
export const OWN_ID_REMEDY = 'Give the cluster that came later a tierId of its own';

export interface OwnershipParts {
  readonly runtime: Pick<Runtime, 'clock' | 'random'>;
  readonly bucket: Pick<Bucket, 'list' | 'remove' | 'write'>;
  readonly catalog: TierCatalog;
  readonly attempts: LogAttempts;
  readonly folder: string;
  readonly address: string;
  readonly hasSites: boolean;
  readonly place: StorePlace;
  readonly epoch: () => number;
  readonly logEnd: () => number;
}

interface Other {
  mark: Mark;
  changes: number;
  silentListings: number;
  /** Whether it was there before this master. */
  readonly isSenior: boolean;
}

export class Ownership {
  readonly #parts: OwnershipParts;
  readonly #writer: string;
  readonly #others = new Map<string, Other>();
  /** The last marks of former masters, for as long as the bucket does not let them be removed. */
  #silent: Mark[] = [];
  #beat = 0;
  /** The key of the newest mark that the bucket has taken. */
  #key: string | undefined;
  /** How this log stands to the uploads in the folder. A `successor` was a stranger. */
  #standing: 'unchecked' | 'related' | 'stranger' | 'successor' = 'unchecked';
  /** The running owner that this stranger has met. An owner may be stopped for some days. */
  #refusal: Dispute | undefined;
  /** Whether the other site was promoted. Its log then needs what it shares with this one. */
  #isReplaced = false;
  #isGuest = false;
  /** Whether the last look at the marks has succeeded. */
  #isCurrent = false;
  #dispute: Dispute | undefined;

  constructor(parts: OwnershipParts) {
    this.#parts = parts;
    this.#writer = parts.runtime.random.bytes(8).toString('hex');
  }

  /** The time until the next call of `watch`. */
  get pauseMs(): number {
    if (this.#key === undefined) return PAUSES_MS.unclaimed;
    return this.#others.size === 0 ? PAUSES_MS.alone : PAUSES_MS.watching;
  }

  get mayUpload(): boolean {
    // A restart need not wait for its own old mark.
    const mayBeOwner = (other: Other): boolean =>
      other.isSenior && other.mark.address !== this.#parts.address && this.#yieldsTo(other);
    const isAdmitted = this.#key !== undefined && !this.#isGuest && this.#standing !== 'stranger';
    return isAdmitted && !this.#writers.some(mayBeOwner);
  }

  /**
   * Looks at the folder once, and claims it if `isNeeded`. Rejects with a `BucketError`, also while the
   * folder has another owner or a rival.
   */
  async watch(isNeeded: boolean, signal: AbortSignal): Promise<void> {
    if (this.#key === undefined) {
      if (isNeeded || this.#standing === 'unchecked') this.#standing = await this.#findStanding();
      if (!isNeeded && this.#standing !== 'stranger') return;
    }
    try {
      await this.#exchangeMarks(signal);
      this.#isCurrent = true;
    } catch (error) {
      this.#isCurrent = false;
      throw error;
    }
    const conflict = this.#findConflict();
    if (conflict !== undefined) throw new BucketError(conflict);
  }

  /** Resolves when this master is alone. Rejects with a `BucketError` if the folder is disputed. */
  async whenAlone(signal: AbortSignal): Promise<void> {
    const isAlone = () => this.#isCurrent && !this.#isReplaced && this.#writers.length === 0;
    while (this.#dispute === undefined && !isAlone()) {
      await sleep(this.#parts.runtime.clock, PAUSES_MS.unclaimed, signal);
    }
    if (this.#dispute === undefined) return;
    const { address, untilMs } = this.#dispute;
    const { folder } = this.#parts;
    throw new BucketError(
      `Cannot remove expired objects until ${showTime(untilMs)}: two clusters have used ${folder}, one at ${address}. If only this one uses it now, delete ${marksIn(folder)}`,
    );
  }

  /** Removes the mark. Call it when the group has no objects in the folder. */
  async release(): Promise<void> {
    if (this.#standing === 'stranger' || this.#standing === 'successor') return;
    if (this.#key !== undefined) await this.#parts.bucket.remove(this.#key);
    this.#key = undefined;
    this.#isCurrent = false;
  }

  get #isMoved(): boolean {
    return this.#parts.runtime.clock.wallMs() < this.#parts.place.movedUntilMs;
  }

  /** The other masters that may have objects in the folder. */
  get #writers(): Other[] {
    return [...this.#others.values()].filter(({ mark }) => mark.role !== 'stranger');
  }

  get #rival(): Other | undefined {
    if (this.#standing === 'stranger') return undefined;
    return this.#writers.find((other) => isRunning(other) && !this.#isOfOtherSite(other.mark));
  }

  /** One site's generations are even, the other's odd. */
  #isOfOtherSite(mark: Mark): boolean {
    const { epoch, hasSites } = this.#parts;
    return hasSites && (generationOf(mark.epoch) + generationOf(epoch())) % 2 === 1;
  }

  #findConflict(): string | undefined {
    const { folder } = this.#parts;
    if (this.#refusal !== undefined) {
      return `Cannot use ${folder}: it has the messages of another log, whose master runs at ${this.#refusal.address}, so this broker uploads and removes nothing. ${OWN_ID_REMEDY}. If that master is gone for good, restart this broker`;
    }
    const other = this.#rival ?? this.#writers.find(isRunning);
    if (other === undefined) return undefined;
    const start = `Cannot use ${folder} alone: the master ${other.mark.address}`;
    if (other !== this.#rival) {
      return `${start} of the other site is a primary too, so this broker removes nothing. Let the sites reach each other again`;
    }
    const effect = this.#isGuest ? 'uploads and removes nothing' : 'removes nothing';
    return `${start} of another cluster uses it too, so this broker ${effect}. ${OWN_ID_REMEDY}`;
  }

  /** Whether this master leaves the uploads to `other`, if that one runs. */
  #yieldsTo({ isSenior, mark }: Other): boolean {
    if (mark.role === 'guest' || this.#isOfOtherSite(mark)) return false;
    if (this.#isMoved !== (mark.role === 'moved')) return this.#isMoved;
    // A guest stays one if the owner restarts, and so comes back with a new mark.
    return mark.epoch >= this.#parts.epoch() && (isSenior || this.#isGuest);
  }

  async #findStanding(): Promise<'related' | 'stranger'> {
    const { bucket, folder } = this.#parts;
    const others = await this.#listIfUnrelated();
    if (others.length === 0) return 'related';
    if (others.every(({ first, next }) => (first ?? next) !== undefined)) return 'stranger';
    const { marks } = await listMarks(bucket, folder);
    if (marks.some(({ role }) => role !== 'stranger')) return 'stranger';
    // A master of Gantry 0.3 would not answer, and would delete the uploads of this one.
    throw new BucketError(
      `Cannot use ${folder}: it has the messages of another log, so this broker uploads and removes nothing. ${OWN_ID_REMEDY}. If the other log is gone for good, you can also delete the folder`,
    );
  }

  /** The first attempts in the folder; none if one of them has a common past with this log. */
  async #listIfUnrelated(): Promise<Attempt[]> {
    const { attempts, bucket, catalog, folder, logEnd } = this.#parts;
    if (catalog.files.some((file) => file.folder.startsWith(folder))) return [];
    const known = new Set(catalog.files.map(attemptOf));
    const others = new Map<string, Attempt>();
    for await (const page of bucket.list(folder)) {
      const found = page.flatMap(
        ({ key }) => parsePackName(key.slice(folder.length))?.attempt ?? [],
      );
      for (const attempt of found) {
        if (others.has(attempt.name)) continue;
        if (known.has(attempt.name) || (await attempts.isRelated(attempt))) return [];
        others.set(attempt.name, attempt);
      }
      // The names are sorted by their start.
      if (found.some(({ start }) => start > logEnd())) break;
    }
    return [...others.values()];
  }

  async #exchangeMarks(signal: AbortSignal): Promise<void> {
    const { bucket, folder } = this.#parts;
    const { disputes, marks } = await listMarks(bucket, folder);
    signal.throwIfAborted();
    const isFirst = this.#key === undefined;
    this.#noteOthers(marks, isFirst);
    const isAdmitted = this.#standing === 'stranger' && this.#admitIfAlone();
    const isMarked = !isAdmitted && marks.some(({ key }) => key === this.#key);
    if (this.#others.size > 0 || !isMarked) await this.#mark();
    const ended = await this.#noteDisputes(disputes);
    const outdated = marks.filter(
      ({ key, writer }) => key !== this.#key && !this.#others.has(writer),
    );
    // What stays is tried again. The lack of the right to delete must not stop uploads.
    await Promise.allSettled([...outdated, ...ended].map(({ key }) => bucket.remove(key)));
  }

  #noteOthers(marks: readonly Mark[], isSenior: boolean): void {
    for (const other of this.#others.values()) other.silentListings++;
    for (const mark of new Map(marks.map((one) => [one.writer, one])).values()) {
      const other = this.#others.get(mark.writer);
      if (mark.writer === this.#writer || this.#silent.some(isSameAs(mark))) continue;
      if (other === undefined) {
        this.#others.set(mark.writer, { mark, changes: 0, silentListings: 0, isSenior });
      } else if (mark.beat > other.mark.beat) {
        Object.assign(other, { mark, changes: other.changes + 1, silentListings: 0 });
      }
    }
    this.#silent = this.#silent.filter((mark) => marks.some(isSameAs(mark)));
    for (const { mark, silentListings } of this.#others.values()) {
      if (silentListings < SILENT_LISTINGS) continue;
      this.#others.delete(mark.writer);
      this.#silent.push(mark);
    }
    const outranks = (other: Other): boolean =>
      (this.#isGuest || isRunning(other)) && this.#yieldsTo(other);
    this.#isGuest = this.#standing !== 'stranger' && this.#writers.some(outranks);
    this.#isReplaced ||= this.#writers.some(
      ({ mark }) => this.#isOfOtherSite(mark) && mark.epoch > this.#parts.epoch(),
    );
  }

  /** Returns whether this stranger has become the successor. */
  #admitIfAlone(): boolean {
    const { place, runtime } = this.#parts;
    const nowMs = runtime.clock.wallMs();
    const owner = this.#writers.find(isRunning);
    if (owner) this.#refusal = { address: owner.mark.address, untilMs: nowMs + DISPUTE_MS };
    if (this.#writers.length > 0 || (this.#refusal?.untilMs ?? 0) > nowMs) return false;
    this.#refusal = undefined;
    this.#standing = 'successor';
    place.noteMoved();
    return true;
  }

  async #mark(): Promise<void> {
    const { address, bucket, epoch, folder } = this.#parts;
    const asWriter = this.#isMoved ? 'moved' : 'owner';
    const usual = this.#standing === 'stranger' ? 'stranger' : asWriter;
    const own = { address, beat: this.#beat++, epoch: epoch(), writer: this.#writer };
    const key = markKey(folder, { ...own, role: this.#isGuest ? 'guest' : usual });
    await bucket.write(key, NO_BYTES);
    this.#key = key;
  }

  /** Begins a dispute with a rival, or prolongs it once a day. Resolves with those that have ended. */
  async #noteDisputes(disputes: readonly Stored<Dispute>[]): Promise<Stored<Dispute>[]> {
    const { bucket, folder, runtime } = this.#parts;
    const nowMs = Math.floor(runtime.clock.wallMs());
    const last = disputes.toSorted((one, other) => one.untilMs - other.untilMs).at(-1);
    this.#dispute = last !== undefined && last.untilMs > nowMs ? last : undefined;
    const rival = this.#rival;
    if (rival !== undefined && (last?.untilMs ?? 0) < nowMs + DISPUTE_MS - DAY_MS) {
      this.#dispute = { untilMs: nowMs + DISPUTE_MS, address: rival.mark.address };
      await bucket.write(disputeKey(folder, this.#dispute), NO_BYTES);
    }
    return disputes.filter(({ untilMs }) => untilMs <= nowMs);
  }
}

function isSameAs({ beat, writer }: Mark): (mark: Mark) => boolean {
  return (mark) => mark.writer === writer && mark.beat === beat;
}

function isRunning({ changes }: Other): boolean {
  return changes >= CHANGES_OF_RUNNING;
}
