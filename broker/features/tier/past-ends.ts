/**
 * Tells where each queue ended at a log offset that is no longer on disk. After a promotion, consumer
 * offsets are compared with these ends for days. Only the table of one file is kept in memory.
 */
import type { TieredFile } from '../../../protocol/bodies/mod.ts';
import { type QueueRows, queueKey, topicKey } from './directory.ts';
import type { History } from './history.ts';

interface PastEndsParts {
  readonly history: Pick<History, 'readTable'>;
  /** Throws a `BucketError` while this broker may not know all files. */
  readonly requireFiles: () => readonly TieredFile[];
  readonly onFailure: (error: unknown) => void;
}

export class PastEnds {
  readonly #parts: PastEndsParts;
  #table: { readonly logOffset: number; rows?: QueueRows | undefined } | undefined;

  constructor(parts: PastEndsParts) {
    this.#parts = parts;
  }

  /** Starts to load the table for `logOffset`, once. If `logOffset` is undefined, frees the table. */
  prepare(logOffset?: number): void {
    if (this.#table?.logOffset === logOffset) return;
    this.#table = logOffset === undefined ? undefined : { logOffset };
    if (this.#table !== undefined) void this.#load(this.#table);
  }

  /** The queue's end, possibly too low by one file's messages. Undefined until the table is loaded. */
  find(topic: string, queueId: number): number | undefined {
    const rows = this.#table?.rows;
    return rows && (rows.get(queueKey(topicKey(topic), queueId))?.end ?? 0);
  }

  async #load(table: { readonly logOffset: number; rows?: QueueRows | undefined }): Promise<void> {
    const { history, onFailure, requireFiles } = this.#parts;
    try {
      const file = requireFiles().findLast(({ end }) => end <= table.logOffset);
      table.rows = file === undefined ? new Map() : await history.readTable(file);
    } catch (error) {
      onFailure(error);
      if (this.#table === table) this.#table = undefined;
    }
  }
}
