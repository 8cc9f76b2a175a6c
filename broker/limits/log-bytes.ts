/**
 * The bytes of each tenant in each file of the log. They are read from the records alone, in the
 * background, so all brokers of a group agree, and deleting a topic changes nothing.
 *
 * The sums of complete files are saved, without a sync. If they are missing or do not fit, or if
 * messages have got another owner, the log is read again. Bound: two numbers for each file and tenant.
 */
import { ownsName } from '../../access/mod.ts';
import { fullCrc } from '../../protocol/mod.ts';
import { DiskError, type Runtime, readBytes } from '../../runtime/mod.ts';
import type { MessageStore, ScannedRecord } from '../../store/mod.ts';
import type { Prefixes } from './accounts.ts';
import { type Counting, ITEMS_A_TURN } from './counting.ts';
import { type PayerParts, Payers } from './payers.ts';

/** In one count, so that new records are counted meanwhile and the disk has time for clients. */
const OLD_BYTES_MAX = 64 * 1024 * 1024;
const CRC_BYTES = 4;

export interface LogBytesParts extends PayerParts {
  readonly runtime: Pick<Runtime, 'disk'>;
  readonly config: PayerParts['config'] & {
    readonly mappedFileSizeCommitLog: number;
    readonly storePathRootDir: string;
  };
  readonly store: MessageStore;
}

type Sums = Map<string, number>;

interface FileCount {
  /** The log offset up to which `sums` has its records. */
  next: number;
  readonly sums: Sums;
  /** While the file is read again: the last result. */
  former?: Sums | undefined;
}

interface Saved {
  readonly prefixes: Prefixes;
  readonly files: readonly [start: number, sums: [string, number][]][];
  /** A record after these files. Another program may have cut or replaced the log. */
  readonly proof: readonly [offset: number, crc: number];
}

export class LogBytes {
  readonly #parts: LogBytesParts;
  readonly #payers: Payers;
  readonly #path: string;
  /** By their start. */
  readonly #files = new Map<number, FileCount>();
  /** Those by which the files were counted; undefined before the first count. */
  #prefixes: Prefixes | undefined;
  /** The files from here on are always read to their end. */
  #recentStart = 0;
  #isUnsaved = false;

  constructor(parts: LogBytesParts) {
    this.#parts = parts;
    this.#payers = new Payers(parts);
    this.#path = `${parts.config.storePathRootDir}/gantry-tenant-bytes`;
    parts.store.observe({ onLost: (from) => this.#readAgain(this.#startOf(from)) });
  }

  /** Reads the new records, and some old ones that are not counted yet. True if there were none. */
  *follow(): Counting<boolean> {
    const { store } = this.#parts;
    const end = store.writtenEnd;
    if (this.#prefixes === undefined) this.#load();
    yield* this.#followOwners();
    for (const start of this.#files.keys()) {
      if (start < store.minOffset || start >= end) this.#files.delete(start);
    }
    let leftBytes = OLD_BYTES_MAX;
    for (const start of store.rawLog.fileStarts.filter((one) => one < end).reverse()) {
      const file = this.#files.get(start) ?? { next: start, sums: new Map() };
      this.#files.set(start, file);
      const [{ next }, isOld] = [file, start < this.#recentStart];
      yield* this.#read(start, file, isOld ? next + leftBytes : end);
      if (isOld) leftBytes -= file.next - next;
    }
    this.#recentStart = this.#startOf(end);
    if (this.#isUnsaved) this.#save();
    return leftBytes === OLD_BYTES_MAX;
  }

  /** By the keys of `Payers`, of the files that begin before `end`. */
  *sumBefore(end: number): Counting<Sums> {
    const totals: Sums = new Map();
    for (const [start, { former, sums }] of this.#files) {
      if (start >= end) continue;
      for (const [tenant, bytes] of former ?? sums) add(totals, tenant, bytes);
      yield 1 + sums.size / 16;
    }
    return totals;
  }

  *#read(start: number, file: FileCount, limit: number): Counting {
    const { config, store } = this.#parts;
    const fileEnd = start + config.mappedFileSizeCommitLog;
    const charge = (tenant: string, bytes: number): void => add(file.sums, tenant, bytes);
    const visit = (record: ScannedRecord): void => this.#payers.charge(record, charge);
    const end = Math.min(fileEnd, limit, store.writtenEnd);
    const isOutdated = (): boolean => this.#files.get(start) !== file || start < store.minOffset;
    let [owedBytes, seenEnd] = [0, store.writtenEnd];
    while (file.next < end && !isOutdated()) {
      yield (done) => store.logWalk.loads(file.next, done);
      if (isOutdated()) return;
      const from = file.next;
      file.next = store.logWalk.visitSome(file.next, end, visit);
      this.#isUnsaved ||= file.next >= fileEnd;
      // Reads twice as fast as the log grows, however long the turns are.
      owedBytes = Math.max(0, owedBytes + 2 * (store.writtenEnd - seenEnd) - (file.next - from));
      seenEnd = store.writtenEnd;
      yield owedBytes > 0 ? 0 : ITEMS_A_TURN;
    }
    if (file.next >= fileEnd || start >= this.#recentStart) file.former = undefined;
  }

  *#followOwners(): Counting {
    const { accounts, store } = this.#parts;
    const [before, { prefixes }] = [this.#prefixes ?? [], accounts];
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

  #load(): void {
    const { config, runtime, store } = this.#parts;
    this.#prefixes = [];
    this.#recentStart = this.#startOf(store.writtenEnd);
    const bytes = readBytes(runtime.disk, this.#path);
    const json = bytes.subarray(CRC_BYTES);
    if (json.length === 0 || bytes.readInt32BE(0) !== crcOf(json)) return;
    const { files, prefixes, proof } = JSON.parse(json.toString()) as Saved;
    const record = this.#findFirst(proof[0]);
    if (record === undefined || crcOf(record) !== proof[1]) return;
    this.#prefixes = prefixes;
    for (const [start, sums] of files) {
      this.#files.set(start, { next: start + config.mappedFileSizeCommitLog, sums: new Map(sums) });
    }
  }

  #save(): void {
    const { config, runtime } = this.#parts;
    const record = this.#findFirst(this.#recentStart);
    if (record === undefined) return;
    const saved: Saved = {
      prefixes: this.#prefixes ?? [],
      files: [...this.#files]
        .filter(([start, { next }]) => next >= start + config.mappedFileSizeCommitLog)
        .map(([start, { sums }]) => [start, [...sums]]),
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
    } catch (error) {
      // The next count tries again.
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

/** The prefixes of `some` that the same tenant does not have in `others`. */
function onlyIn(some: Prefixes, others: Prefixes): string[] {
  const known = new Map(others);
  return some.flatMap(([tenant, all]) => all.filter((one) => !known.get(tenant)?.includes(one)));
}

function add(sums: Sums, tenant: string, bytes: number): void {
  sums.set(tenant, (sums.get(tenant) ?? 0) + bytes);
}

function crcOf(bytes: Buffer): number {
  return fullCrc(bytes, 0, bytes.length) | 0;
}
