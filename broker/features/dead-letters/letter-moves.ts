/**
 * One round of writing waiting dead letters again, at the end of their queue, so that their file can go.
 * An original is hidden only after its copy is on the disk and confirmed.
 *
 * Letters beyond the limits of `kept-limits.ts` are dropped, the first in the queue first. But no letter
 * is dropped before the retention time has ended, unless `cleanFileForciblyEnable` is true.
 */
import {
  formatFirstLetter,
  PROPERTY,
  PropertyList,
  parseProperties,
} from '../../../protocol/mod.ts';
import { type Clock, sleep } from '../../../runtime/mod.ts';
import type { AppendStatus, QueueStore, RetentionStore } from '../../../store/mod.ts';
import type { BrokerConfig } from '../../config.ts';
import type { Intake } from '../../storing/intake.ts';
import { findExcess, KEPT_MS } from '../../storing/kept-limits.ts';
import { logOffsetFrom } from '../../storing/message-reader.ts';
import { copyOf, storeFitted } from '../../storing/store-message.ts';
import type { LetterQueue } from './letter-queue.ts';
import type { Letter, LetterReader } from './letter-reader.ts';

export interface LetterMovesParts {
  readonly clock: Clock;
  readonly config: Pick<BrokerConfig, 'cleanFileForciblyEnable'>;
  readonly store: QueueStore & Pick<RetentionStore, 'retention'>;
  readonly intake: Intake;
}

export interface Round {
  readonly reader: LetterReader;
  /** The queues whose letters are kept. They share the room. */
  readonly queues: readonly LetterQueue[];
  /** The disk needs the log before this offset, even if that part has not expired. */
  readonly releasedEnd: number;
}

/** `stays`: the queue's move ends at this letter. */
type Fate = 'handled' | 'copied' | 'dropped' | 'stays';

interface Room {
  readonly usedBytes: number;
  readonly excess: Map<LetterQueue, number>;
}

/** After so many bytes of copies, the round waits until they are safe. */
const BATCH_BYTES = 16 * 1_048_576;
const SAFETY_POLL_MS = 50;
/** While the log has little else than letters, moving them frees nothing. They then rest for this long. */
const REST_MS = 3_600_000;
const PASSING_REFUSALS: readonly AppendStatus[] = ['notWritable', 'fenced', 'busy', 'topicRemoved'];

export class LetterMoves {
  readonly #parts: LetterMovesParts;
  readonly #round: Round;
  #room: Room | undefined;
  /** The log offset after the last copy. */
  #copiedEnd = 0;
  #copiedBytes = 0;

  constructor(parts: LetterMovesParts, round: Round) {
    this.#parts = parts;
    this.#round = round;
  }

  async move(letters: LetterQueue): Promise<void> {
    const end = letters.queue.maxOffset;
    let hasMore = true;
    while (hasMore) hasMore = await this.#moveBatch(letters, end);
  }

  /** Returns true if more letters may be due. */
  async #moveBatch(letters: LetterQueue, end: number): Promise<boolean> {
    const first = letters.queue.servedFrom;
    let offset = first;
    let dropped = 0;
    this.#copiedBytes = 0;
    for (; offset < end && this.#copiedBytes < BATCH_BYTES; offset++) {
      const fate = await this.#moveOne(letters, offset);
      if (fate === 'stays') break;
      if (fate === 'dropped') dropped++;
    }
    if (offset === first) return false;
    await this.#waitUntilSafe();
    letters.hideBefore(offset);
    letters.noteDropped(dropped);
    return this.#copiedBytes >= BATCH_BYTES;
  }

  async #moveOne(letters: LetterQueue, offset: number): Promise<Fate> {
    const { reader, releasedEnd } = this.#round;
    const { rawLog, retention, writtenEnd } = this.#parts.store;
    const { queue } = letters;
    const openStart = rawLog.fileStarts.findLast((start) => start < writtenEnd) ?? 0;
    if ((await reader.read(() => logOffsetFrom(queue, offset))) >= openStart) return 'stays';
    const letter = await reader.find(queue, offset);
    if (letter === 'later') return 'stays';
    if (letter === undefined) return 'handled';
    const { logOffset, storeTimestamp } = letter.record;
    if (logOffset >= releasedEnd && storeTimestamp > retention.cutoffMs) return 'stays';
    if (offset < letters.firstWaiting || (await reader.isResent(letter))) return 'handled';
    this.#room ??= await this.#measureRoom();
    return queue.isRemoved ? 'stays' : this.#keep(letters, letter, this.#room);
  }

  #keep(letters: LetterQueue, letter: Letter, { excess, usedBytes }: Room): Fate {
    const { config, store } = this.#parts;
    const { first, record } = letter;
    const excessBytes = excess.get(letters) ?? 0;
    const isBeyondLimits =
      excessBytes > 0 || first.storeTimestamp <= store.expiry.cutoffMs(KEPT_MS);
    const hasExpired = first.storeTimestamp <= store.retention.cutoffMs;
    if (isBeyondLimits && (hasExpired || config.cleanFileForciblyEnable === true)) {
      excess.set(letters, excessBytes - record.size);
      return 'dropped';
    }
    const isCopy = first.storeTimestamp < record.storeTimestamp;
    const isCrowded = store.appendedEnd - record.logOffset < 2 * usedBytes;
    const isResting = isCopy && isCrowded && record.storeTimestamp > store.expiry.cutoffMs(REST_MS);
    return isResting ? 'stays' : this.#copy(letters, letter);
  }

  #copy({ queue: { queueId }, topic }: LetterQueue, { first, record }: Letter): Fate {
    const { intake, store } = this.#parts;
    const marked = parseProperties(record.properties);
    marked.set(PROPERTY.FIRST_LETTER, formatFirstLetter(first));
    const properties = PropertyList.of(marked).bytes();
    const status = storeFitted(intake, copyOf(record, { topic, queueId, properties }));
    if (PASSING_REFUSALS.includes(status)) return 'stays';
    // The letter is too large for today's settings. It would keep its file for ever.
    if (status !== 'stored') return 'dropped';
    this.#copiedEnd = store.appendedEnd;
    this.#copiedBytes += record.size;
    return 'copied';
  }

  async #measureRoom(): Promise<Room> {
    const { queues, reader } = this.#round;
    const bytesByQueue = new Map<LetterQueue, number>();
    let usedBytes = 0;
    for (const letters of queues) {
      const bytes = await reader.measure(letters.queue, letters.firstWaiting);
      bytesByQueue.set(letters, bytes);
      usedBytes += bytes;
    }
    const { totalBytes } = this.#parts.store.retention.measureRoom().log;
    return { usedBytes, excess: findExcess(bytesByQueue, totalBytes) };
  }

  async #waitUntilSafe(): Promise<void> {
    const { clock, store } = this.#parts;
    const { signal } = this.#round.reader;
    while (Math.min(store.flushedEnd, store.confirmOffset) < this.#copiedEnd) {
      await sleep(clock, SAFETY_POLL_MS, signal);
    }
    signal.throwIfAborted();
  }
}
