/**
 * Counts the unexpired bytes of each tenant in the log. The count runs in the background and uses only
 * the records, so all brokers of a group agree, and deleting a topic changes nothing.
 *
 * The sums are saved to a file, without a sync. The broker reads the log again if that file is missing
 * or does not match the log, or if messages have a new owner. Memory is bounded: each tenant has one
 * sum for each log file and each period of time (`PERIOD`).
 */
import { ownsName } from '../../../network/access/mod.ts';
import { fullCrc } from '../../../protocol/mod.ts';
import { DiskError, type Runtime, readBytes } from '../../../runtime/mod.ts';
import type { QueueStore, RetentionStore, ScannedRecord } from '../../../store/mod.ts';
import type { Prefixes } from './accounts.ts';
import { type Counting, ITEMS_A_TURN } from './counting.ts';
import { type Bytes, bytesOf, type PayerParts, Payers, type Sums } from './payers.ts';

/** A count reads at most this many bytes of old files, to leave time for new records and clients. */
const OLD_BYTES_MAX = 64 * 1024 * 1024;
const CRC_BYTES = 4;
const VERSION = 2;
/** The retention time is divided into 64 periods. The bytes of one period expire together. */
const PERIOD = { msPerHour: 3_600_000 / 64, minMs: 1000 };
const COUNTS_A_SAVE = 10;

export interface LogBytesParts extends PayerParts {
  readonly runtime: Pick<Runtime, 'disk'>;
  readonly config: PayerParts['config'] & {
    readonly mappedFileSizeCommitLog: number;
    readonly storePathRootDir: string;
  };
  readonly store: QueueStore & RetentionStore;
}

/** The sums of each period, by the period's end time. */
type Periods = Map<number, Sums>;

interface FileCount {
  /** The log offset up to which `sums` includes the file's records. */
  next: number;
  readonly sums: Periods;
  /** The previous sums, which are used while the file is read again. */
  former?: Periods | undefined;
}

interface Saved {
  readonly prefixes: Prefixes;
  readonly version: number;
  readonly files: readonly [start: number, isComplete: boolean, [number, [string, Bytes][]][]][];
  /** A record after the complete files. Its CRC shows whether another program has changed the log. */
  readonly proof: readonly [offset: number, crc: number];
}

export class LogBytes {
  readonly #parts: LogBytesParts;
  readonly #payers: Payers;
  readonly #path: string;
  readonly #files = new Map<number, FileCount>();
  /** The tenants' name prefixes that the counts are based on; undefined before the first count. */
  #prefixes: Prefixes | undefined;
  /** The files from this log offset on are always read to their end. */
  #recentStart = 0;
  #isUnsaved = false;
  #savedEnd = 0;
  #counts = 0;

  constructor(parts: LogBytesParts) {
    this.#parts = parts;
    this.#payers = new Payers(parts);
    this.#path = `${parts.config.storePathRootDir}/gantry-tenant-bytes`;
    parts.store.observe({ onLost: (from) => this.#readAgain(this.#startOf(from)) });
  }

  /** Reads the new records, and some uncounted old ones. Returns true if it read no old record. */
  *follow(): Counting<boolean> {
    const { store } = this.#parts;
    const end = store.writtenEnd;
    yield* this.#followOwners();
    for (const start of this.#files.keys()) {
      if (start < store.minOffset || start >= end) this.#files.delete(start);
    }
    let leftBytes = OLD_BYTES_MAX;
    for (const start of store.rawLog.fileStarts.filter((one) => one < end).reverse()) {
      const file = this.#files.get(start) ?? { next: start, sums: new Map() };
      this.#files.set(start, file);
      const { next } = file;
      const isOld = start < this.#recentStart;
      yield* this.#read(start, file, isOld ? next + leftBytes : end);
      if (isOld) leftBytes -= file.next - next;
    }
    this.#recentStart = this.#startOf(end);
    this.#isUnsaved ||= ++this.#counts % COUNTS_A_SAVE === 0 && end !== this.#savedEnd;
    if (this.#isUnsaved) this.#save();
    return leftBytes === OLD_BYTES_MAX;
  }

  /** Adds the sums to `totals`. Drops expired periods, even if their log file still exists. */
  *sumInto(totals: Sums): Counting {
    const { cutoffMs } = this.#parts.store.retention;
    for (const file of this.#files.values()) {
      const periods = file.former ?? file.sums;
      for (const [endMs, sums] of periods) {
        if (endMs <= cutoffMs) periods.delete(endMs);
        else addAll(totals, sums);
        yield 1 + sums.size / 16;
      }
    }
  }

  *#read(start: number, file: FileCount, limit: number): Counting {
    const { config, store } = this.#parts;
    const fileEnd = start + config.mappedFileSizeCommitLog;
    const periodMs = Math.max(
      PERIOD.minMs,
      store.retention.options.reservedHours * PERIOD.msPerHour,
    );
    const visit = (record: ScannedRecord): void => {
      const endMs = Math.ceil(record.storeTimestamp / periodMs) * periodMs;
      if (!file.sums.has(endMs)) file.sums.set(endMs, new Map());
      this.#payers.charge(record, file.sums.get(endMs) as Sums);
    };
    const end = Math.min(fileEnd, limit, store.writtenEnd);
    const isOutdated = (): boolean => this.#files.get(start) !== file || start < store.minOffset;
    let owedBytes = 0;
    let seenEnd = store.writtenEnd;
    while (file.next < end && !isOutdated()) {
      yield (done) => store.logWalk.loads(file.next, done);
      if (isOutdated()) return;
      const from = file.next;
      file.next = store.logWalk.visitSome(file.next, end, visit);
      this.#isUnsaved ||= file.next >= fileEnd;
      // Read at least twice as fast as the log grows, even if turns are long. Pause only if not behind.
      owedBytes = Math.max(0, owedBytes + 2 * (store.writtenEnd - seenEnd) - (file.next - from));
      seenEnd = store.writtenEnd;
      yield owedBytes > 0 ? 0 : ITEMS_A_TURN;
    }
    if (file.next >= fileEnd || start >= this.#recentStart) file.former = undefined;
  }

  *#followOwners(): Counting {
    const { accounts, store } = this.#parts;
    const before = this.#prefixes ?? [];
    const { prefixes } = accounts;
    if (before === prefixes) return;
    const changed = [...onlyIn(before, prefixes), ...onlyIn(prefixes, before)];
    this.#isUnsaved ||= changed.length > 0;
    for (const name of changed.length === 0 ? [] : store.topicNames) {
      const isMoved = ownsName({ prefixes: changed }, name);
      if (isMoved && store.queuesOf(name).some(({ nextOffset }) => nextOffset > 0)) {
        this.#readAgain(0);
        break;
      }
      yield isMoved ? ITEMS_A_TURN / 8 : 1;
    }
    this.#prefixes = prefixes;
  }

  #readAgain(from: number): void {
    for (const [start, { former, sums }] of this.#files) {
      if (start < from) continue;
      this.#files.set(start, { next: start, sums: new Map(), former: former ?? sums });
    }
  }

  get isLoaded(): boolean {
    return this.#prefixes !== undefined;
  }

  /** Call it before the first count. */
  load(): void {
    const { config, runtime, store } = this.#parts;
    this.#prefixes = [];
    this.#recentStart = this.#startOf(store.writtenEnd);
    const bytes = readBytes(runtime.disk, this.#path);
    const json = bytes.subarray(CRC_BYTES);
    if (json.length === 0 || bytes.readInt32BE(0) !== crcOf(json)) return;
    const { files, prefixes, proof, version } = JSON.parse(json.toString()) as Saved;
    const record = this.#findFirst(proof[0]);
    if (version !== VERSION || record === undefined || crcOf(record) !== proof[1]) return;
    this.#prefixes = prefixes;
    for (const [start, isComplete, periods] of files) {
      const sums = new Map(periods.map(([endMs, all]) => [endMs, new Map(all)]));
      const next = start + config.mappedFileSizeCommitLog;
      this.#files.set(
        start,
        isComplete ? { next, sums } : { next: start, sums: new Map(), former: sums },
      );
    }
  }

  #save(): void {
    const { config, runtime } = this.#parts;
    const record = this.#findFirst(this.#recentStart);
    if (record === undefined) return;
    const saved: Saved = {
      prefixes: this.#prefixes ?? [],
      version: VERSION,
      files: Array.from(this.#files, ([start, { former, next, sums }]) => [
        start,
        next >= start + config.mappedFileSizeCommitLog,
        Array.from(former ?? sums, ([endMs, all]) => [endMs, [...all]]),
      ]),
      proof: [this.#recentStart, crcOf(record)],
    };
    const bytes = Buffer.from(' '.repeat(CRC_BYTES) + JSON.stringify(saved));
    bytes.writeInt32BE(crcOf(bytes.subarray(CRC_BYTES)));
    try {
      const file = runtime.disk.open(this.#path, 'create');
      using _ = { [Symbol.dispose]: () => file.close() };
      file.write(bytes, 0);
      file.resize(bytes.length);
      this.#isUnsaved = false;
      this.#savedEnd = this.#parts.store.writtenEnd;
    } catch (error) {
      // Ignore a failed save, because the next count tries again.
      if (!(error instanceof DiskError)) throw error;
    }
  }

  #findFirst(start: number): Buffer | undefined {
    return this.#parts.store.rawLog.copyForRepair(start);
  }

  #startOf(offset: number): number {
    return offset - (offset % this.#parts.config.mappedFileSizeCommitLog);
  }
}

function onlyIn(some: Prefixes, others: Prefixes): string[] {
  const known = new Map(others);
  return some.flatMap(([tenant, all]) => all.filter((one) => !known.get(tenant)?.includes(one)));
}

function addAll(totals: Sums, sums: Sums): void {
  for (const [tenant, { entries, journals, owned, sent }] of sums) {
    const total = bytesOf(totals, tenant);
    total.entries += entries;
    total.journals += journals;
    total.owned += owned;
    total.sent += sent;
  }
}

function crcOf(bytes: Buffer): number {
  return fullCrc(bytes, 0, bytes.length) | 0;
}
