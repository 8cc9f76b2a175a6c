/**
 * RocketMQ's tiered store in a POSIX folder. It is only read.
 *
 *     FOLDER/HASH_CLUSTER/BROKER/TOPIC/QUEUE/COMMIT_LOG/      the records of that queue
 *     FOLDER/HASH_CLUSTER/BROKER/TOPIC/QUEUE/CONSUME_QUEUE/   for each queue offset:
 *                                                             i64 position | i32 size | i64 tags code
 *
 * Each of the two is a sequence of segments, named by a hash and their first position. Only the
 * entries say which records count: after a crash, a segment has torn and repeated records between
 * the others. And a batch is stored again for each of its messages.
 */
import { createHash } from 'node:crypto';
import { rocketmqTierTable } from '../../../../protocol/bodies/mod.ts';
import { Failure, RECORD_BYTES_MIN, readLong, viewOf } from '../../../../protocol/mod.ts';
import { type Disk, readBytes } from '../../../../runtime/mod.ts';
import {
  countMessages,
  FileSequence,
  hasQueueOffset,
  ScannedRecord,
  StoreError,
  searchQueue,
} from '../../../../store/mod.ts';
import type { BrokerConfig } from '../../../config.ts';
import { offsetName } from '../../backup/catalog.ts';

const ENTRY_BYTES = 20;
const SIZE_AT = 8;
const QUEUE_PATH = /^(.*)\/([^/]+)\/(\d+)$/;

type Names = Pick<BrokerConfig, 'brokerClusterName' | 'brokerName' | 'storePathRootDir'>;

interface Segments {
  readonly starts: readonly number[];
  /** The end position according to the file listing. The last file may be longer. */
  readonly end: number;
}

export interface TieredQueue {
  /** The broker name in the queue's path. RocketMQ itself reads only the broker's current name. */
  readonly brokerName: string;
  readonly topic: string;
  readonly queueId: number;
  /** The folder of the cluster. */
  readonly folder: string;
  readonly records: Segments;
  readonly entries: Segments;
}

export interface RocketmqTier {
  readonly queues: readonly TieredQueue[];
  /** The retention time in hours of each topic that has the attribute `reserve.time`. */
  readonly reservedHours: ReadonlyMap<string, number>;
}

export function readRocketmqTier(disk: Disk, config: Names, root: string): RocketmqTier {
  const table = readTable(disk, `${config.storePathRootDir}/config/tieredStoreMetadata.json`);
  const folder = `${root}/${hashOf(config.brokerClusterName)}_${config.brokerClusterName}`;
  const queues = [...table.consumeQueueFileSegmentTable].flatMap(([path, entries]) => {
    const [, brokerName = '', topic = '', queueId] = QUEUE_PATH.exec(path) ?? [];
    if (queueId === undefined || entries.size === 0) return [];
    const records = segmentsOf(table.commitLogFileSegmentTable.get(path));
    const place = { brokerName, topic, queueId: Number(queueId), folder };
    return [{ ...place, records, entries: segmentsOf(entries) }];
  });
  if (queues.length > 0 && !disk.exists(`${folder}/${config.brokerName}`)) {
    throw new StoreError(
      'BadOption',
      `there is no ${folder}/${config.brokerName}. Give tieredStoreFilePath, brokerClusterName and brokerName the values that RocketMQ had. Only the files of its PosixFileSegment can be converted`,
    );
  }
  const reserved = [...table.topicMetadataTable].filter(([, { reserveTime }]) => reserveTime > 0);
  const reservedHours = new Map(reserved.map(([topic, it]) => [topic, it.reserveTime]));
  return { queues, reservedHours };
}

/** Keeps up to two files open. Its methods throw `DiskError`. */
export class TieredQueueReader implements Disposable {
  readonly #queue: TieredQueue;
  readonly #topic: Buffer;
  readonly #records: FileSequence;
  readonly #entries: FileSequence;
  readonly #record = new ScannedRecord();

  constructor(disk: Disk, queue: TieredQueue) {
    const { brokerName, folder, queueId, topic } = queue;
    const open = (kind: string, { starts }: Segments) =>
      new FileSequence(disk, starts, (start) => {
        const name = `${hashOf(String(start))}${offsetName(start)}`;
        return `${folder}/${brokerName}/${topic}/${queueId}/${kind}/${name}`;
      });
    this.#queue = queue;
    this.#topic = Buffer.from(topic);
    this.#records = open('COMMIT_LOG', queue.records);
    this.#entries = open('CONSUME_QUEUE', queue.entries);
  }

  /** The range of queue offsets that still have records. RocketMQ removes records before entries. */
  findRange(): { first: number; end: number } {
    const { entries, records } = this.#queue;
    const end = Math.floor(Math.max(entries.end, this.#entries.findEnd()) / ENTRY_BYTES);
    const [recordsStart = Number.POSITIVE_INFINITY] = records.starts;
    const first = searchQueue(Math.ceil((entries.starts[0] ?? 0) / ENTRY_BYTES), end, (offset) => {
      const entry = this.#findEntry(offset);
      return entry && entry.position < recordsStart;
    });
    return { first, end };
  }

  /**
   * Returns the record at this queue offset; undefined if it is missing or damaged. The record's
   * `buffer` holds only this record, and is valid until the next call.
   */
  find(offset: number): ScannedRecord | undefined {
    const entry = this.#findEntry(offset);
    const bytes = entry && this.#records.find(entry.position, entry.size);
    if (bytes === undefined) return undefined;
    const record = this.#record;
    if (record.read(bytes, viewOf(bytes), 0, bytes.length) <= 0) return undefined;
    const { queueId, queueOffset, size, sysFlag } = record;
    const isOfQueue = record.hasTopic(this.#topic) && queueId === this.#queue.queueId;
    const hasOffset = queueOffset <= offset && offset < queueOffset + countMessages(record);
    const isMessage = size === bytes.length && hasQueueOffset(sysFlag);
    return isMessage && isOfQueue && hasOffset ? record : undefined;
  }

  [Symbol.dispose](): void {
    this.#records[Symbol.dispose]();
    this.#entries[Symbol.dispose]();
  }

  #findEntry(offset: number): { position: number; size: number } | undefined {
    const entry = this.#entries.find(offset * ENTRY_BYTES, ENTRY_BYTES);
    const size = entry?.readInt32BE(SIZE_AT) ?? 0;
    return entry && size >= RECORD_BYTES_MIN ? { position: readLong(entry, 0), size } : undefined;
  }
}

function readTable(disk: Disk, path: string) {
  if (!disk.exists(path)) {
    throw new StoreError('NotSupported', `there is no ${path}, so RocketMQ has not tiered it`);
  }
  try {
    return rocketmqTierTable.decode(readBytes(disk, path));
  } catch (error) {
    if (!(error instanceof Failure)) throw error;
    const reason = `${path} is damaged: ${error.message}. Replace it by its copy ${path}.bak`;
    throw new StoreError('Unreadable', reason);
  }
}

function segmentsOf(table: ReadonlyMap<number, { readonly size: number }> = new Map()): Segments {
  const starts = [...table.keys()].sort((a, b) => a - b);
  const last = starts.at(-1) ?? 0;
  return { starts, end: last + (table.get(last)?.size ?? 0) };
}

function hashOf(text: string): string {
  return createHash('md5').update(text).digest('hex').slice(0, 8);
}
