/**
 * `config/timercheck`: how far timed messages are delivered and on the wheel.
 *
 *     RocketMQ's, 56 bytes:  i64 start of the first slot that is not delivered
 *                            i64 end of the timer log | twice: i64 offset in the timer topic, below
 *                            which earlier slots are delivered | i64 state | i64 time | i64 counter
 *     ours, from byte 64:    "GNTT" | i32 CRC of all the rest and RocketMQ's 56 bytes
 *                            i64 offset of the next message for the wheel | i64 sum of the wheel
 *                            i64 time until which the first slot is delivered
 *     from byte 96:          i64 `lateEnd` | i32 CRC of all before it. Older versions leave both as they are.
 *
 * After RocketMQ has written its part, the CRC no longer matches, and our part is ignored. There is a
 * second copy, because without the file everything would be delivered again.
 */
import { crc32, readLong, writeLong } from '../../../protocol/mod.ts';
import { type Disk, makeDurableFolder, type OpenFile, readBytes } from '../../../runtime/mod.ts';

const FILE_BYTES = 4096;
const JAVA_BYTES = 56;
const OURS = 64;
const MAGIC = 0x474e_5454;
const CRC_AT = OURS + 4;
const NEXT_AT = OURS + 8;
const SUM_AT = OURS + 16;
const UNTIL_AT = OURS + 24;
const OURS_END = OURS + 32;
const LATE_CRC_AT = OURS_END + 8;
const USED_BYTES = LATE_CRC_AT + 4;
/** Size of the checkpoint for slaves: RocketMQ's fields and three of Gantry's. */
const CHECKPOINT_BYTES = JAVA_BYTES + 24;
/** The value that is stored if there is no sum. Real sums have 32 bits. */
const NO_SUM = 2 ** 40;

/**
 * The progress of delivery. A message before `queueOffset` in the timer topic has been delivered if its
 * slot is before `readMs`, or if it is in the slot `readMs` and due by `untilMs`.
 */
export interface Delivered {
  readonly readMs: number;
  readonly untilMs: number;
  readonly queueOffset: number;
  /**
   * The offset in the timer topic up to which late messages are delivered, if they were due by
   * `untilMs`. A message is late if it arrives after its slot has passed. Such a message waits in the
   * open slot, and `queueOffset` stops advancing until the message is delivered. If the clock was once
   * set ahead, all messages are late, perhaps for days.
   */
  readonly lateEnd: number;
}

export interface SafelyDelivered extends Delivered {
  /** All delivered copies are before this log offset. */
  readonly logEnd: number;
}

export interface SavedTimers extends Delivered {
  /** End of the timer log. */
  readonly logEnd: number;
  /** Number of times that the file was saved, and the time of the last save. */
  readonly counter: number;
  readonly savedMs: number;
  /** Undefined if RocketMQ wrote the file. A missing `sum` means that the wheel is outdated. */
  readonly ours: { readonly next: number; readonly sum: number | undefined } | undefined;
}

/** Limits the progress to a timer topic that ends at `queueEnd`. */
export function limitTo<T extends Delivered>(delivered: T, queueEnd: number): T {
  const { lateEnd, queueOffset } = delivered;
  if (Math.max(lateEnd, queueOffset) <= queueEnd) return delivered;
  return {
    ...delivered,
    queueOffset: Math.min(queueOffset, queueEnd),
    lateEnd: Math.min(lateEnd, queueEnd),
  };
}

/** Encodes the part that RocketMQ stores and sends to replicas. */
export function encodeJavaPart(
  saved: Omit<SavedTimers, 'ours' | 'untilMs' | 'lateEnd'>,
  into: Buffer,
): void {
  const { counter, logEnd, queueOffset, readMs, savedMs } = saved;
  const numbers = [readMs, logEnd, queueOffset, queueOffset, 0, savedMs, counter];
  for (const [index, number] of numbers.entries()) writeLong(into, number, 8 * index);
}

/** Returns undefined if the bytes are damaged. RocketMQ's part (`JAVA_BYTES`) alone is enough. */
export function decode(part: Buffer): SavedTimers | undefined {
  if (part.length < JAVA_BYTES) return undefined;
  const bytes = Buffer.alloc(Math.max(part.length, USED_BYTES));
  part.copy(bytes);
  const isOurs = bytes.readInt32BE(OURS) === MAGIC && bytes.readInt32BE(CRC_AT) === crcOf(bytes);
  const saved = {
    readMs: readLong(bytes, 0),
    untilMs: 0,
    lateEnd: 0,
    logEnd: readLong(bytes, 8),
    // The file has two offsets. The second is the master's, and only the master delivers.
    queueOffset: Math.min(readLong(bytes, 16), readLong(bytes, 24)),
    savedMs: readLong(bytes, 40),
    counter: readLong(bytes, 48),
  };
  if (isOurs) {
    const sum = readLong(bytes, SUM_AT);
    const ours = { next: readLong(bytes, NEXT_AT), sum: sum === NO_SUM ? undefined : sum };
    const hasLate = bytes.readInt32BE(LATE_CRC_AT) === crc32(bytes, 0, LATE_CRC_AT);
    const lateEnd = hasLate ? readLong(bytes, OURS_END) : 0;
    return { ...saved, untilMs: readLong(bytes, UNTIL_AT), lateEnd, ours };
  }
  const hasOurs = bytes.readInt32BE(OURS) === MAGIC;
  const isPossible = Object.values(saved).every((value) => value >= 0 && value < 2 ** 48);
  return isPossible && (saved.readMs > 0 || hasOurs) ? { ...saved, ours: undefined } : undefined;
}

/** Encodes the checkpoint for slaves. A slave uses it only after its log has reached `logEnd`. */
export function encodeCheckpoint(
  progress: SafelyDelivered,
  files: Pick<SavedTimers, 'counter' | 'logEnd' | 'savedMs'>,
): Buffer {
  const bytes = Buffer.alloc(CHECKPOINT_BYTES);
  encodeJavaPart({ ...progress, ...files }, bytes);
  writeLong(bytes, progress.logEnd, JAVA_BYTES);
  writeLong(bytes, progress.untilMs, JAVA_BYTES + 8);
  writeLong(bytes, progress.lateEnd, JAVA_BYTES + 16);
  return bytes;
}

/** A checkpoint from RocketMQ has no log offset, so the parameter `logEnd` is used instead. */
export function decodeCheckpoint(bytes: Buffer, logEnd: number): SafelyDelivered | undefined {
  const theirs = decode(bytes);
  const ours = (at: number, fallback = 0): number =>
    bytes.length >= JAVA_BYTES + at + 8 ? readLong(bytes, JAVA_BYTES + at) : fallback;
  return theirs && { ...theirs, logEnd: ours(0, logEnd), untilMs: ours(8), lateEnd: ours(16) };
}

export class TimerCheck {
  readonly #disk: Disk;
  readonly #paths: readonly [string, string];
  readonly #bytes = Buffer.alloc(FILE_BYTES);
  readonly #files: OpenFile[] = [];

  constructor(disk: Disk, store: string) {
    this.#disk = disk;
    this.#paths = [`${store}/config/timercheck`, `${store}/config/timercheck.bak`];
  }

  /** What was saved last; undefined if there is nothing or all is damaged. */
  load(): SavedTimers | undefined {
    const [bytes, copyBytes] = this.#paths.map((path) => readBytes(this.#disk, path));
    const saved = decode(bytes as Buffer);
    const copy = decode(copyBytes as Buffer);
    if (saved === undefined) return copy;
    if (copy?.ours === undefined) return saved;
    // Prefer the copy if `lateEnd` is damaged. A damaged `lateEnd` is read as 0.
    if (saved.counter === copy.counter && saved.ours && saved.lateEnd < copy.lateEnd) return copy;
    if (saved.ours !== undefined) return saved;
    // If several fields differ from the copy, RocketMQ wrote them. Damage rarely changes more than one.
    const names = ['readMs', 'logEnd', 'queueOffset', 'savedMs', 'counter'] as const;
    return names.filter((name) => saved[name] !== copy[name]).length > 1 ? saved : copy;
  }

  /** Whether a file exists, even if it is damaged. */
  get exists(): boolean {
    return this.#paths.some((path) => this.#disk.exists(path));
  }

  /** Writes both copies and returns them, so that the caller can sync them one after the other. */
  write(saved: SavedTimers): readonly OpenFile[] {
    if (this.#files.length === 0) {
      const folder = this.#paths[0].slice(0, this.#paths[0].lastIndexOf('/'));
      makeDurableFolder(this.#disk, folder);
      for (const path of this.#paths) this.#files.push(this.#disk.open(path, 'create'));
      for (const file of this.#files) if (file.size() < FILE_BYTES) file.write(this.#bytes, 0);
      this.#disk.syncFolder(folder);
    }
    const bytes = this.#bytes;
    encodeJavaPart(saved, bytes);
    bytes.writeInt32BE(MAGIC, OURS);
    writeLong(bytes, saved.ours?.next ?? 0, NEXT_AT);
    writeLong(bytes, saved.ours?.sum ?? NO_SUM, SUM_AT);
    writeLong(bytes, saved.untilMs, UNTIL_AT);
    bytes.writeInt32BE(crcOf(bytes), CRC_AT);
    writeLong(bytes, saved.lateEnd, OURS_END);
    bytes.writeInt32BE(crc32(bytes, 0, LATE_CRC_AT), LATE_CRC_AT);
    for (const file of this.#files) file.write(bytes.subarray(0, USED_BYTES), 0);
    return this.#files;
  }

  close(): void {
    for (const file of this.#files.splice(0)) file.close();
  }
}

function crcOf(bytes: Buffer): number {
  const all = Buffer.concat([bytes.subarray(0, JAVA_BYTES), bytes.subarray(NEXT_AT, OURS_END)]);
  return crc32(all, 0, all.length);
}
