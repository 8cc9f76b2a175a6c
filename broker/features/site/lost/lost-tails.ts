/**
 * The log tails that this broker has cut, or is about to cut, to follow the other site (ADR 67). After
 * a forced election, a tail that begins before the first file on the disk is kept in the same way.
 *
 * Invariant: a tail stays in the log until it has a durable copy, or a person has discarded it. If
 * there is no room for a copy, the broker does not follow the other site. The tail is then listed and
 * resent directly from the log.
 */
import type { LostTail } from '../../../../protocol/bodies/mod.ts';
import { Failure } from '../../../../protocol/mod.ts';
import { SampledWarning } from '../../../../runtime/mod.ts';
import { requireDiskError, type TailRange } from '../../../../store/mod.ts';
import type { LostPage } from './earlier-part.ts';
import { Tail, type TailParts } from './tail.ts';
import type { TailSurvey } from './tail-survey.ts';

const SAVING = 'This broker saves the messages that the new master lacks';
const NO_ROOM =
  'This broker cannot save the messages that the new master lacks, and so does not follow it. Give it more disk space, or see `gantry admin site lost`';

export class LostTails {
  readonly #parts: TailParts;
  readonly #warning: SampledWarning;
  #tails: Tail[];
  /** The tail that the log still has, and why it cannot be cut yet. */
  #newest: { readonly tail: Tail; obstacle: string | undefined } | undefined;
  /** Runs reads, copies and removals one at a time. */
  #work = Promise.resolve();

  constructor(parts: Omit<TailParts, 'isWanted'>) {
    this.#parts = { ...parts, isWanted: (tail) => this.#isWanted(tail) };
    this.#warning = new SampledWarning(parts.runtime, NO_ROOM);
    this.#tails = this.#files.list().map((range) => new Tail(this.#parts, range));
    this.#files.hold(() => this.#all.find(({ place }) => place === 'log')?.range.from);
    parts.replica.atStop(() => this.#work);
    this.#enqueue(() => this.#files.removeUnfinished());
    for (const tail of this.#tails) this.#enqueue(() => tail.scan());
  }

  /** Counts lost messages. An unscanned tail counts as 1, so that the operator keeps the group. */
  get messageCount(): number {
    return this.list().reduce((sum, { summary }) => sum + (summary?.messages ?? 1), 0);
  }

  /** The encryption keys that lost messages in tiered storage need. */
  get keyIds(): string[] {
    return this.#all.flatMap(({ tieredFiles }) => tieredFiles.map(({ keyId }) => keyId));
  }

  list(): LostTail[] {
    return this.#all.map(({ range, summary }) => ({ ...range, summary }));
  }

  async read(
    range: TailRange,
    offset: number,
    wantsRecalls: boolean,
  ): Promise<LostPage & { readonly survey: TailSurvey }> {
    const tail = this.#find(range);
    if (tail?.survey === undefined || offset < range.from || offset >= range.end) {
      const reason = `this broker has none ready at ${offset} of epoch ${range.epoch}`;
      throw new Failure('IllegalOperation', `Cannot read lost messages: ${reason}`);
    }
    return { survey: tail.survey, ...(await tail.read(offset, wantsRecalls)) };
  }

  /** See `SiteHooks.keepTail`. */
  keep(fork: number): string | undefined {
    const range = this.#rangeFrom(Math.max(fork, findLogStart(this.#parts)));
    const known = this.#newest && isSame(this.#newest.tail.range, range) ? this.#newest : undefined;
    if (known !== undefined && known.obstacle !== NO_ROOM) return known.obstacle;
    if (this.#find(range)?.place === 'copy') return undefined;
    const tail = known?.tail ?? new Tail(this.#parts, range, fork);
    const newest = (this.#newest = { tail, obstacle: SAVING as string | undefined });
    this.#tails = [...this.#tails.filter(({ place }) => place === 'copy'), tail];
    this.#enqueue(async () => {
      try {
        await this.#save(tail);
      } finally {
        newest.obstacle &&= NO_ROOM;
        await this.#files.removeUnfinished();
      }
    });
    return this.#hasRoom(tail) ? (known?.obstacle ?? SAVING) : NO_ROOM;
  }

  /** Discards a tail. Throws `DiskError`. */
  discard(range: TailRange): void {
    const tail = this.#find(range);
    if (tail === undefined) return;
    if (tail.place === 'copy') this.#files.discard(range);
    const folders = tail.ownFolders;
    if (folders.length > 0) {
      const text = 'Gave up lost messages: their objects stay in the bucket';
      this.#parts.runtime.log.info(text, { folders });
    }
    this.#tails = this.#tails.filter((other) => other !== tail);
    this.#allowCut(tail);
    this.#enqueue(() => this.#files.removeUnfinished());
  }

  get #files() {
    return this.#parts.store.rawLog.lostFiles;
  }

  /** The valid tails. An unsaved tail is invalid once the log has changed, as after a promotion. */
  get #all(): Tail[] {
    return this.#tails.filter(
      ({ place, range }) => place === 'copy' || isSame(range, this.#rangeFrom(range.from)),
    );
  }

  #find(range: TailRange): Tail | undefined {
    return this.#all.find((tail) => isSame(tail.range, range));
  }

  #rangeFrom(from: number): TailRange {
    const { replica, store } = this.#parts;
    const end = store.writtenEnd;
    return { epoch: Math.max(0, replica.findLogEpoch(end - 1) ?? 0), from, end };
  }

  #hasRoom({ copyBytes }: Tail): boolean {
    return this.#files.hasRoom(copyBytes, this.#parts.store.forcedCleaningRatio);
  }

  async #save(tail: Tail): Promise<void> {
    if (tail.survey === undefined) await tail.scan();
    if (!this.#isWanted(tail)) return;
    if (tail.isEmpty) this.discard(tail.range);
    else if (!this.#hasRoom(tail)) this.#warning.raise({ bytes: tail.copyBytes });
    else if (await tail.save()) {
      this.#parts.runtime.log.warn(
        'Saved what the new master lacks: see `gantry admin site lost`',
        { ...tail.range, messages: tail.summary?.messages },
      );
      this.#allowCut(tail);
    }
  }

  #isWanted(tail: Tail): boolean {
    return !this.#parts.replica.isStopped() && this.#all.includes(tail);
  }

  #allowCut(tail: Tail): void {
    if (this.#newest?.tail !== tail || this.#newest.obstacle === undefined) return;
    this.#newest.obstacle = undefined;
    this.#parts.replica.reconnect('its log can be cut now');
  }

  #enqueue(job: () => Promise<void>): void {
    this.#work = this.#work.then(job).catch((error: unknown) => {
      const facts = { error: requireDiskError(error) };
      this.#parts.runtime.log.warn('Cannot change the folder gantry-lost', facts);
    });
  }
}

/** The first log offset that the disk or the bucket has. */
function findLogStart({ catalog, store }: TailParts): number {
  return Math.min(store.minOffset, catalog.files[0]?.start ?? store.minOffset);
}

function isSame(one: TailRange, other: TailRange): boolean {
  return one.epoch === other.epoch && one.from === other.from && one.end === other.end;
}
