/**
 * `gantry-replica`: what a broker must remember about its log. The file has two copies of one page
 * each, `CRC JSON`, and the first valid one counts. They are overwritten in place, one after the other.
 * So a full disk takes a change, a torn write leaves a whole copy, and damage brings no old state back.
 *
 * Earlier versions have a marker file for each fact. A marker that exists is never older than the
 * state, so it wins, and is then removed. Three remain for as long as their warning holds, because
 * such a version would trust the log after a rollback.
 */
import { crc32 } from '../../../protocol/mod.ts';
import {
  type Disk,
  DiskError,
  type OpenFile,
  readText,
  replaceFile,
} from '../../../runtime/mod.ts';

const COPY_BYTES = 4096;

/**
 * What a log may lack until it has caught up with a master, from the least to the most: what was not
 * synced; also what was synced; also metadata or its first files.
 */
export const LACKS = ['lost', 'restored', 'tables'] as const;
export type Lack = (typeof LACKS)[number];

/** Controllers compare logs by their last epoch, and then by their end. */
export interface Rank {
  readonly epoch: number;
  readonly end: number;
}

export interface Saved {
  /** Of the machine, at the last start. */
  readonly bootId?: string | undefined;
  /** The end of the log, from a stop that has synced it until the next start. */
  readonly stoppedAt?: number | undefined;
  readonly lack?: Lack | undefined;
  /** Where the log of a group ended when this store began to run without elections. */
  readonly exit?: { readonly epoch: number; readonly offset: number } | undefined;
  /** The rank of the log before controllers without a history elected it, for up to `lastEpoch`. */
  readonly lone?: ({ readonly lastEpoch: number } & Rank) | undefined;
  /** Controllers that have lost their data may have to wait for so many brokers. */
  readonly groupSize?: number | undefined;
  /** The rest is for configured roles. The last start at which the log may have lost its end. */
  readonly loss?: { readonly logEnd: number; readonly wallMs: number } | undefined;
  /** Whether the last master of this store waited for it. */
  readonly origin?: 'async' | 'sync' | undefined;
  /** The end of the log when a person made this slave the master. */
  readonly promotedAt?: number | undefined;
  /** How much this master has acknowledged together with a slave. It is up to a second behind. */
  readonly acknowledgedEnd?: number | undefined;
}

const WORST: Saved = { lack: 'tables', origin: 'sync', acknowledgedEnd: Number.MAX_SAFE_INTEGER };

interface Marker {
  readonly read: (words: readonly string[], numbers: readonly number[]) => Saved;
  readonly warning?: (saved: Saved) => string | undefined;
}

/** A later row overrides an earlier one. */
const MARKERS: Readonly<Record<string, Marker>> = {
  'gantry-loss': {
    read: ([bootId, end, time]) => ({
      bootId,
      ...(time !== undefined && { loss: { logEnd: Number(end), wallMs: Number(time) } }),
    }),
  },
  'gantry-boot': {
    read: ([word], [end]) => {
      const lack = LACKS.find((one) => one === word);
      if (lack !== undefined) return { lack };
      return word === 'synced'
        ? { lack, stoppedAt: end }
        : { lack, stoppedAt: undefined, bootId: word };
    },
    warning: ({ lack }) => lack,
  },
  'gantry-exit': {
    read: (_, [epoch = 0, offset]) => ({
      exit: offset === undefined ? undefined : { epoch, offset },
    }),
    warning: ({ exit }) => exit && JSON.stringify(exit, ['epoch', 'offset']),
  },
  'gantry-lone': {
    read: (_, [lastEpoch = 0, epoch = 0, end]) => ({
      lone: end === undefined ? undefined : { lastEpoch, epoch, end },
    }),
    warning: ({ lone }) => lone && JSON.stringify(lone, ['lastEpoch', 'epoch', 'end']),
  },
  'gantry-origin': {
    read: ([word], [promotedAt]) => ({
      origin: word === 'sync' ? 'sync' : 'async',
      promotedAt,
      acknowledgedEnd: undefined,
    }),
  },
  'gantry-acknowledged': { read: (_, [acknowledgedEnd]) => ({ acknowledgedEnd }) },
};

export class StateFile {
  /** Empty for a new store, and for one from a backup or from RocketMQ. */
  readonly atStart: Saved;
  readonly isDamaged: boolean;
  readonly #disk: Disk;
  readonly #folder: string;
  readonly #path: string;
  /** The text of each marker that exists. */
  readonly #markers = new Map<string, string>();
  /** What this process has saved last, if the disk has that and nothing newer. */
  #durable: Buffer | undefined;

  constructor(disk: Disk, folder: string) {
    this.#disk = disk;
    this.#folder = folder;
    this.#path = `${folder}/gantry-replica`;
    const saved = disk.exists(this.#path) ? (this.#readCopy(0) ?? this.#readCopy(1)) : {};
    this.isDamaged = saved === undefined;
    this.atStart = { ...(saved ?? WORST) };
    for (const [name, { read }] of Object.entries(MARKERS)) {
      const text = readText(disk, `${folder}/${name}`);
      if (text === '') continue;
      this.#markers.set(name, text);
      Object.assign(this.atStart, read(text.split(' '), text.match(/-?\d+/g)?.map(Number) ?? []));
    }
  }

  /** Durable when it returns. Throws `DiskError`. */
  save(saved: Saved): void {
    const copy = encode(saved);
    if (this.#durable?.equals(copy) === true) return;
    this.#durable = undefined;
    if (this.#disk.exists(this.#path)) for (const place of [0, 1]) this.#write(copy, place, true);
    else replaceFile(this.#disk, this.#path, Buffer.concat([copy, copy]));
    const changed = Object.entries(MARKERS)
      .map(([name, { warning }]) => ({ name, text: warning?.(saved) }))
      .filter(({ name, text }) => text !== this.#markers.get(name));
    // All removals first: they work on a full disk.
    for (const { name } of changed) {
      this.#removeMarker(name);
      this.#markers.delete(name);
    }
    for (const { name, text } of changed) {
      if (text === undefined) continue;
      unlessDiskFails(() => {
        replaceFile(this.#disk, `${this.#folder}/${name}`, text);
        this.#markers.set(name, text);
      });
    }
    this.#durable = copy;
  }

  /** For a change that a power cut may undo. Throws `DiskError`. */
  saveUnsynced(saved: Saved): void {
    this.#durable = undefined;
    if (this.#disk.exists(this.#path)) this.#write(encode(saved), 0, false);
    else this.save(saved);
  }

  #write(copy: Buffer, place: number, isSynced: boolean): void {
    this.#change(this.#path, isSynced, (file) => file.write(copy, place * COPY_BYTES));
  }

  #change(path: string, isSynced: boolean, change: (file: OpenFile) => void): void {
    const file = this.#disk.open(path, 'existing');
    try {
      change(file);
      if (isSynced) file.syncNow();
    } finally {
      file.close();
    }
  }

  #readCopy(place: number): Saved | undefined {
    const copy = Buffer.alloc(COPY_BYTES);
    const file = this.#disk.open(this.#path, 'read');
    unlessDiskFails(() => file.read(copy, place * COPY_BYTES));
    file.close();
    const [, sum, json = ''] = /^(\d+) (\{.*\})/.exec(copy.toString()) ?? [];
    return Number(sum) === sumOf(json) ? (JSON.parse(json) as Saved) : undefined;
  }

  #removeMarker(name: string): void {
    const [path, removed] = [`${this.#folder}/${name}`, `${this.#path}.removed`];
    if (!this.#disk.exists(path)) return;
    // An empty marker says nothing, and even a rename may need space.
    this.#change(path, true, (file) => file.resize(0));
    // A removal ends later, and could hit the next marker of this name.
    unlessDiskFails(() => this.#disk.rename(path, removed));
    this.#disk.remove(removed).catch(() => undefined);
  }
}

/** A broker must start and go on with a disk that is full. Returns whether `use` has succeeded. */
export function unlessDiskFails(use: () => unknown): boolean {
  try {
    use();
    return true;
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
    return false;
  }
}

function encode(saved: Saved): Buffer {
  const json = JSON.stringify(saved);
  const copy = Buffer.alloc(COPY_BYTES, ' ');
  copy.write(`${sumOf(json)} ${json}\n`);
  return copy;
}

function sumOf(json: string): number {
  const bytes = Buffer.from(json);
  return crc32(bytes, 0, bytes.length);
}
