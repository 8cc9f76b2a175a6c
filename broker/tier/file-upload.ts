/**
 * Copies one closed file of the log to the bucket, sorted by queue. The file is read twice: first to
 * learn the size of each queue, and then to put each record in its place. Records stay unchanged.
 */
import type { TieredFile } from '../../protocol/bodies/mod.ts';
import { viewOf } from '../../protocol/mod.ts';
import { assert, endOfTurn, type OpenFile, SLICE_BYTES } from '../../runtime/mod.ts';
import { countMessages, hasQueueOffset, ScannedRecord } from '../../store/mod.ts';
import type { LogFiles } from '../backup/log-files.ts';
import { NO_KEY } from '../keys/key.ts';
import {
  encodePage,
  encodeRuns,
  layOutTable,
  type QueueRows,
  queueKey,
  type Run,
  topicKey,
} from './directory.ts';
import { type PackParts, PackWriter, type Stream } from './packs.ts';
import { RecordSorter } from './record-sorter.ts';

/** A run is the least that a reader fetches. Only a single record may be larger. */
const RUN_BYTES_MAX = 256 * 1024;

export interface FileUploadParts extends PackParts {
  readonly log: Pick<LogFiles, 'readRecords'>;
  /** Empty, and as large as a file of the log afterwards. */
  readonly temporary: OpenFile;
  /** The retention time of a topic; undefined if it is not tiered. */
  readonly keptMsOf: (topic: string) => number | undefined;
}

export interface UploadPlan extends Stream, Pick<TieredFile, 'start' | 'end'> {
  /** The table of the file before, without the queues that have no tiered messages any more. */
  readonly before: QueueRows;
}

/** The messages that a queue has in this file. */
interface SortedQueue {
  readonly key: string;
  readonly keptMs: number;
  readonly bornAt: number;
  /** Earlier records belong to a deleted topic of the same name. */
  readonly firstAt: number;
  lastAt: number;
  end: number;
  lastMs: number;
  bytes: number;
  /** Their positions count from the queue's first record. */
  readonly runs: { -readonly [Name in keyof Run]: Run[Name] }[];
  position: number;
  placedBytes: number;
}

interface SortedTopic {
  readonly key: string;
  readonly keptMs: number | undefined;
  readonly queues: Map<number, SortedQueue>;
}

/** Rejects with a `BucketError`, a `DiskError` or a `StoreError`. */
export function uploadFile(parts: FileUploadParts, plan: UploadPlan): Promise<TieredFile> {
  return new FileUpload(parts, plan).run();
}

class FileUpload {
  readonly #parts: FileUploadParts;
  readonly #plan: UploadPlan;
  readonly #topics = new Map<string, SortedTopic>();

  constructor(parts: FileUploadParts, plan: UploadPlan) {
    this.#parts = parts;
    this.#plan = plan;
  }

  async run(): Promise<TieredFile> {
    const { before: _, ...file } = this.#plan;
    const writer = new PackWriter(this.#parts, file);
    await this.#visit((record, topic) => this.#count(record, topic));
    const queues = this.#placeQueues();
    const sorter = new RecordSorter(this.#parts.temporary);
    await this.#visit((record, topic, at) => {
      const queue = topic.queues.get(record.queueId);
      if (queue === undefined || record.logOffset < queue.firstAt) return;
      sorter.add(queue.position + queue.placedBytes, record.buffer, at);
      queue.placedBytes += record.size;
    });
    assert(
      queues.every(({ bytes, placedBytes }) => bytes === placedBytes),
      'a closed file to stay as it is',
    );
    for await (const part of sorter.sorted()) await writer.write(part);
    const recordBytes = writer.position;
    await writer.endPack();
    const table = await this.#writeDirectory(writer, queues);
    return {
      ...file,
      ...table,
      keyId: this.#parts.key?.id ?? NO_KEY,
      recordBytes,
      removedPacks: [],
    };
  }

  /** Visits the messages of tiered topics. `at` is the place of the record in its buffer. */
  async #visit(visit: (record: ScannedRecord, topic: SortedTopic, at: number) => void) {
    const { log, runtime } = this.#parts;
    const record = new ScannedRecord();
    record.verifies = false;
    for (let { start } = this.#plan; start < this.#plan.end; ) {
      const { bytes, end } = await log.readRecords(start, this.#plan.end);
      const view = viewOf(bytes);
      for (let at = 0, pauseAt = SLICE_BYTES; record.read(bytes, view, at, bytes.length) > 0; ) {
        const topic = this.#topicOf(record);
        at += record.headerBytes;
        if (topic.keptMs !== undefined && hasQueueOffset(record.sysFlag)) visit(record, topic, at);
        at += record.size;
        if (at < pauseAt) continue;
        pauseAt = at + SLICE_BYTES;
        await endOfTurn(runtime.clock);
      }
      start = end;
    }
  }

  #topicOf({ buffer, topicEnd, topicStart }: ScannedRecord): SortedTopic {
    const name = buffer.toString('utf8', topicStart, topicEnd);
    let topic = this.#topics.get(name);
    if (topic === undefined) {
      topic = { key: topicKey(name), keptMs: this.#parts.keptMsOf(name), queues: new Map() };
      this.#topics.set(name, topic);
    }
    return topic;
  }

  #count(record: ScannedRecord, topic: SortedTopic): void {
    const { logOffset, queueOffset, size } = record;
    const queue = this.#queueOf(record, topic);
    queue.lastAt = logOffset;
    queue.end = queueOffset + countMessages(record);
    queue.lastMs = Math.max(queue.lastMs, record.storeTimestamp);
    let run = queue.runs.at(-1);
    if (run === undefined || run.bytes + size > RUN_BYTES_MAX) {
      run = { first: queueOffset, end: 0, lastMs: 0, position: queue.bytes, bytes: 0 };
      queue.runs.push(run);
    }
    run.end = queue.end;
    run.lastMs = queue.lastMs;
    run.bytes += size;
    queue.bytes += size;
  }

  /** Offsets go back only if the topic was deleted and created again. The queue then begins anew. */
  #queueOf({ logOffset, queueId, queueOffset }: ScannedRecord, topic: SortedTopic): SortedQueue {
    const known = topic.queues.get(queueId);
    if (known !== undefined && queueOffset >= known.end) return known;
    const key = queueKey(topic.key, queueId);
    const before = known ?? this.#plan.before.get(key);
    const goesOn = before !== undefined && queueOffset >= before.end;
    const { bornAt, lastMs } = goesOn ? before : { bornAt: logOffset, lastMs: 0 };
    const empty = { lastAt: 0, end: 0, bytes: 0, runs: [], position: 0, placedBytes: 0 };
    const queue = { ...empty, key, keptMs: topic.keptMs ?? 0, bornAt, firstAt: logOffset, lastMs };
    topic.queues.set(queueId, queue);
    return queue;
  }

  /** Topics with the same retention time lie together, so that whole packs expire. */
  #placeQueues(): SortedQueue[] {
    const topics = [...this.#topics.values()].sort((a, b) => (a.keptMs ?? 0) - (b.keptMs ?? 0));
    const queues = topics.flatMap((topic) => [...topic.queues.values()]);
    let position = 0;
    for (const queue of queues) {
      queue.position = position;
      position += queue.bytes;
    }
    return queues;
  }

  async #writeDirectory(writer: PackWriter, queues: readonly SortedQueue[]) {
    const rows: QueueRows = new Map();
    const nothing = { position: 0, bytes: 0, runsAt: 0, runsBytes: 0 };
    for (const [key, row] of this.#plan.before) rows.set(key, { ...row, ...nothing });
    for (const { bornAt, bytes, end, key, lastAt, lastMs, position, runs } of queues) {
      const encoded = encodeRuns(
        runs.map((run) => ({ ...run, position: position + run.position })),
      );
      const place = { position, bytes, runsAt: writer.position, runsBytes: encoded.length };
      rows.set(key, { ...place, bornAt, end, lastAt, lastMs });
      await writer.write(encoded);
    }
    await writer.endPage();
    const [tableAt, pages] = [writer.position, layOutTable([...rows.keys()])];
    for (const keys of pages) await writer.write(encodePage(keys, rows));
    await writer.endPack();
    return { tableAt, tablePages: pages.length };
  }
}
