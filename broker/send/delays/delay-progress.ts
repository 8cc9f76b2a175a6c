/**
 * The delivery progress of each delay level: the queue offset of the next message, stored in
 * `delayOffset.json` in RocketMQ's format. To deliver a delayed message means to append a copy of it to
 * its real topic.
 *
 * Invariant: the file holds only *settled* progress, whose delivered copies are on disk and confirmed.
 * So after a crash or an election, some messages are delivered again, but none is lost.
 */
import type { DataVersion, DelayOffsetTable } from '../../../protocol/bodies/mod.ts';
import type { Watermarks } from '../../../store/mod.ts';
import { Changes } from '../../tables/files/changes.ts';
import { nextVersion, noVersion } from '../../tables/files/data-version.ts';

type Offsets = Map<number, number>;

export class DelayProgress {
  readonly #wallMs: () => number;
  #version: DataVersion = noVersion;
  /** Progress by level, counting only the delivered copies that are written to the log. */
  readonly #delivered: Offsets = new Map();
  /** On a master: progress by level, including delivered copies that the log may still lose. */
  readonly #appended: Offsets = new Map();
  #hasMoved = false;
  /** Progress that may be saved once the log is on disk and confirmed up to `logEnd`. */
  #settling: { readonly offsets: Offsets; readonly logEnd: number } | undefined;
  #settled: Offsets = new Map();
  isUnsaved = false;
  /** Keys are levels. */
  readonly changes = new Changes();

  constructor(wallMs: () => number) {
    this.#wallMs = wallMs;
  }

  levels(): Iterable<number> {
    return this.#delivered.keys();
  }

  next(level: number): number {
    return this.#delivered.get(level) ?? 0;
  }

  /** Records that all messages of the level below `offset` are delivered and written. */
  move(level: number, offset: number): void {
    this.#delivered.set(level, offset);
    this.#hasMoved = true;
  }

  /** Records that the level's messages below `offset` are copied to the log, but are not safe yet. */
  noteAppended(level: number, offset: number): void {
    if ((this.#appended.get(level) ?? this.next(level)) === offset) return;
    this.#appended.set(level, offset);
    this.changes.note(String(level));
  }

  /** The level's progress, including all copies that are appended to the log so far. */
  entryOf(level: string): number {
    return this.#appended.get(Number(level)) ?? this.next(Number(level));
  }

  keys(): string[] {
    return Array.from(new Set([...this.#delivered.keys(), ...this.#appended.keys()]), String);
  }

  setEntry(level: string, offset = 0): void {
    this.#appended.delete(Number(level));
    this.move(Number(level), offset);
  }

  /** Returns to the last settled progress, after the log was truncated. */
  goBack(): void {
    this.#appended.clear();
    this.#delivered.clear();
    for (const [level, offset] of this.#settled) this.#delivered.set(level, offset);
    this.#settling = undefined;
    this.#hasMoved = false;
  }

  get isSettled(): boolean {
    return this.#settling === undefined && !this.#hasMoved;
  }

  /** Lets progress be saved once its copies are flushed and confirmed. Cheap; runs in each turn. */
  settle(watermarks: Watermarks & { readonly confirmOffset?: number }): void {
    const { writtenEnd, flushedEnd, confirmOffset = writtenEnd } = watermarks;
    if (this.#settling === undefined) {
      if (!this.#hasMoved) return;
      this.#settling = { offsets: new Map(this.#delivered), logEnd: writtenEnd };
      this.#hasMoved = false;
    }
    if (Math.min(flushedEnd, confirmOffset) < this.#settling.logEnd) return;
    this.#settled = this.#settling.offsets;
    this.#settling = undefined;
    this.#version = nextVersion(this.#version, this.#wallMs());
    this.isUnsaved = true;
    // Repeat for progress that was made meanwhile, because an idle broker may get no further turn.
    this.settle(watermarks);
  }

  load({ dataVersion, offsetTable }: DelayOffsetTable): void {
    this.#version = dataVersion;
    this.#settled = new Map(offsetTable);
    this.#appended.clear();
    for (const [level, offset] of offsetTable) this.#delivered.set(level, offset);
  }

  toBody(): DelayOffsetTable {
    return { dataVersion: this.#version, offsetTable: this.#settled };
  }
}
