/**
 * The log offset at which each master began to write. Two brokers compare these epochs to find up to
 * where their logs are equal. Stored in RocketMQ's `epochFileCheckpoint`:
 *
 *     number of entries
 *     CRC-32 of the lines below
 *     epoch-offset
 *
 * Epochs and offsets grow from entry to entry, so an epoch names the bytes behind it uniquely. A
 * master that has written nothing is replaced by the next one.
 */
import { crc32 } from '../../protocol/mod.ts';
import { type Disk, readText } from '../../runtime/mod.ts';
import type { MessageStore } from '../../store/mod.ts';
import { replaceWithSpare } from './state/spare-file.ts';

export interface Epoch {
  readonly epoch: number;
  /** Log offset of its first byte. */
  readonly start: number;
}

/** In place of a start that is somewhere in expired files. No record begins at this offset. */
const UNKNOWN_START = 1;
/** The part of a log from before it was a DLedger log. Terms say nothing about its records. */
export const PLAIN_EPOCH = 0;
/** So many stay even if their records have expired. Replicas of RocketMQ take 1,000. */
const KEPT_EPOCHS = 500;

export class Epochs {
  readonly #disk: Disk;
  readonly #path: string;
  #entries: readonly Epoch[];

  constructor(disk: Disk, path: string) {
    this.#disk = disk;
    this.#path = path;
    this.#entries = read(readText(disk, path)) ?? read(readText(disk, `${path}.bak`)) ?? [];
  }

  get all(): readonly Epoch[] {
    return this.#entries;
  }

  get last(): Epoch | undefined {
    return this.#entries.at(-1);
  }

  /** Durable when it returns. A full disk refuses it, unless the spare file may be used. */
  begin(epoch: number, start: number, mayUseSpare = false): void {
    if (this.last?.epoch === epoch) return;
    const older = this.#entries.filter((entry) => entry.epoch < epoch && entry.start < start);
    this.#save([...older, { epoch, start }], mayUseSpare);
  }

  /** The terms of a DLedger log are its epochs. RocketMQ does not note them in this file. */
  adoptTerms(store: Pick<MessageStore, 'facts' | 'rawLog'>): void {
    const { rawLog } = store;
    const noted = this.at(rawLog.lastRecord() ?? 0)?.epoch;
    const isSame = noted === (rawLog.lastEntry()?.term ?? PLAIN_EPOCH);
    if (store.facts().wasOurs && (isSame || (noted !== undefined && rawLog.endsInDamage))) return;
    const entries = rawLog.findTerms().map(({ term, start }) => ({ epoch: term, start }));
    if (linesOf(entries) !== linesOf(this.#entries)) this.#save(entries);
  }

  /** For the terms of a DLedger log: brokers that kept different files disagree on where the first began. */
  forgetFirstStart(): void {
    const [first, ...later] = this.#entries;
    if (first === undefined || first.start <= UNKNOWN_START) return;
    this.#save([{ epoch: first.epoch, start: UNKNOWN_START }, ...later]);
  }

  /** Forgets old epochs of which a log that begins at `logStart` has no record. */
  shorten(logStart: number): void {
    const expired = this.#entries.findLastIndex(({ start }) => start <= logStart);
    const count = Math.min(expired, this.#entries.length - KEPT_EPOCHS);
    if (count > 0) this.#save(this.#entries.slice(count));
  }

  /** The log was cut at `offset`. */
  cutAt(offset: number): void {
    const left = this.#entries.filter(({ start }) => start < offset);
    if (left.length < this.#entries.length) this.#save(left);
  }

  /** The epoch that the byte at `offset` was written in. */
  at(offset: number): Epoch | undefined {
    return this.#entries.findLast(({ start }) => start <= offset) ?? this.#entries[0];
  }

  /** Where the epoch of the byte at `offset` ends; infinite for the last epoch. */
  endOf(offset: number): number {
    return this.#entries.find(({ start }) => start > offset)?.start ?? Number.POSITIVE_INFINITY;
  }

  #save(entries: readonly Epoch[], mayUseSpare = true): void {
    const lines = linesOf(entries);
    const bytes = Buffer.from(lines);
    const sum = crc32(bytes, 0, bytes.length);
    replaceWithSpare(this.#disk, this.#path, `${entries.length}\n${sum}\n${lines}`, mayUseSpare);
    this.#entries = entries;
  }
}

function linesOf(entries: readonly Epoch[]): string {
  return entries.map(({ epoch, start }) => `${epoch}-${start}\n`).join('');
}

/** Undefined for a missing or damaged file. */
function read(text: string): Epoch[] | undefined {
  const [count, sum, ...lines] = text.trimEnd().split('\n');
  const body = Buffer.from(lines.map((line) => `${line}\n`).join(''));
  if (text === '' || Number(count) !== lines.length) return undefined;
  if (sum !== '0' && Number(sum) !== crc32(body, 0, body.length)) return undefined;
  return lines.map((line) => {
    const [epoch, start] = line.split('-').map(Number);
    return { epoch: epoch ?? 0, start: start ?? 0 };
  });
}

export interface LogHistory {
  readonly epochs: readonly Epoch[];
  readonly end: number;
}

/**
 * The log offset up to which two logs are equal; undefined if they have no common history. `areTerms`:
 * the epochs are terms of Raft, each of which had one leader, so their starts need not be known.
 */
export function commonEnd(
  ours: LogHistory,
  theirs: LogHistory,
  areTerms = false,
): number | undefined {
  for (const [index, { epoch, start }] of [...ours.epochs.entries()].reverse()) {
    const place = theirs.epochs.findIndex(
      (each) =>
        each.epoch === epoch &&
        (areTerms ||
          each.start === start ||
          each.start === UNKNOWN_START ||
          start === UNKNOWN_START),
    );
    if (place < 0) continue;
    const ourEnd = ours.epochs[index + 1]?.start ?? ours.end;
    const theirEnd = theirs.epochs[place + 1]?.start ?? theirs.end;
    // A replica that cannot store what it receives has epochs beyond the end of its log.
    return Math.min(ourEnd, theirEnd, ours.end);
  }
  return areTerms ? undefined : startOfAbandoned(ours, theirs);
}

/** The first master of the group died before a replica that was elected later had any message. */
function startOfAbandoned(ours: LogHistory, theirs: LogHistory): number | undefined {
  const [first, second] = ours.epochs;
  const [theirFirst] = theirs.epochs;
  if (first === undefined || second !== undefined || theirFirst === undefined) return undefined;
  const isSameStart = first.start === theirFirst.start && first.start !== UNKNOWN_START;
  return isSameStart && first.epoch < theirFirst.epoch ? first.start : undefined;
}
