/** Writes a store and a tier as RocketMQ leaves them, for the broker `group` of a simulation. */
import { createHash } from 'node:crypto';
import { encodeRecord, MAGIC_BLANK, SYS_FLAG } from '../../protocol/mod.ts';
import { type Disk, makeDurableFolder } from '../../runtime/mod.ts';
import { STORE } from '../simulation/clusters/servers.ts';
import { LOG_FILE_BYTES } from '../simulation/life/cluster.ts';

export const TIER = '/data/tier';
const METADATA = `${STORE}/config/tieredStoreMetadata.json`;
const SEGMENT_BYTES = { COMMIT_LOG: 30_000, CONSUME_QUEUE: 100 };
const QUEUE_FILE_BYTES = { consumequeue: 2000, batchconsumequeue: 46 * 300_000 };
const HOST = { address: Buffer.from([127, 0, 0, 1]), port: 10_911 };

type Kind = keyof typeof SEGMENT_BYTES;

interface Message {
  readonly logOffset: number;
  readonly queueOffset: number;
  /** Above 1 for a batch. */
  readonly count: number;
  readonly storeMs: number;
  readonly record: Buffer;
}

class TieredQueue {
  readonly messages: Message[] = [];
  /** RocketMQ has not tiered the messages from this offset on. */
  tieredEnd = Number.POSITIVE_INFINITY;
  /** So many of the first segments of records have been removed. */
  expiredSegments = 0;
  /** Before the message at this offset, a crash has left one and a half records without entries. */
  crashAt = -1;

  get end(): number {
    const { count = 0, queueOffset = 0 } = this.messages.at(-1) ?? {};
    return queueOffset + count;
  }
}

export class TieredByRocketmq {
  /** By `TOPIC/QUEUE`. */
  readonly queues = new Map<string, TieredQueue>();
  readonly attributes = new Map<string, Readonly<Record<string, string>>>();
  readonly #log: Buffer[] = [];
  #logEnd = 0;

  /** Where the log begins after `write`. */
  get logStart(): number {
    return (this.#log.length - 1) * LOG_FILE_BYTES;
  }

  queue(name: string): TieredQueue {
    const queue = this.queues.get(name) ?? new TieredQueue();
    this.queues.set(name, queue);
    return queue;
  }

  add(name: string, storeMs: number, bytes = 5000, count = 1): void {
    const [queue, [topic = '', queueId]] = [this.queue(name), name.split('/')];
    const queueOffset = queue.end;
    const batch = `INNER_NUM\u0001${count}\u0002INNER_BASE\u0001${queueOffset}\u0002`;
    const record = encodeRecord({
      topic,
      queueId: Number(queueId),
      queueOffset,
      logOffset: 0,
      flag: 0,
      sysFlag: count > 1 ? SYS_FLAG.innerBatch : 0,
      bornTimestamp: storeMs,
      bornHost: HOST,
      storeTimestamp: storeMs,
      storeHost: HOST,
      reconsumeTimes: 0,
      preparedTransactionOffset: 0,
      body: Buffer.from(`message at ${this.#logEnd}`.padEnd(bytes)),
      properties: Buffer.from(count > 1 ? batch : 'TAGS\u0001tag\u0002'),
    });
    queue.messages.push({ logOffset: this.#append(record), queueOffset, count, storeMs, record });
  }

  /** Replaces the files of an earlier call. Of the log, only the last file is left. */
  async write(disk: Disk): Promise<void> {
    makeDurableFolder(disk, STORE);
    const folders = ['commitlog', ...Object.keys(QUEUE_FILE_BYTES)];
    for (const path of [TIER, ...folders.map((it) => `${STORE}/${it}`)]) await disk.remove(path);
    writeFile(disk, `${STORE}/commitlog/${digitsOf(this.logStart)}`, this.#log.at(-1) as Buffer);
    const tables = { COMMIT_LOG: {}, CONSUME_QUEUE: {} };
    for (const [name, queue] of this.queues) {
      writeLocalQueue(disk, name, queue);
      for (const [kind, segments] of segmentsOf(queue)) {
        for (const [start, bytes] of segments) writeFile(disk, pathOf(name, kind, start), bytes);
        const sizes = segments.map(([start, { length }]) => [start, { size: length }]);
        Object.assign(tables[kind], { [`group/${name}`]: Object.fromEntries(sizes) });
      }
    }
    const topics = new Set(Array.from(this.queues.keys(), (name) => name.split('/')[0] ?? ''));
    const byTopic = (make: (topic: string) => object) =>
      Object.fromEntries(Array.from(topics, (topic) => [topic, make(topic)]));
    const attributesOf = (topic: string) => this.attributes.get(topic) ?? {};
    const metadata = {
      commitLogFileSegmentTable: tables.COMMIT_LOG,
      consumeQueueFileSegmentTable: tables.CONSUME_QUEUE,
      topicMetadataTable: byTopic((it) => ({
        reserveTime: attributesOf(it)['reserve.time'] ?? -1,
      })),
    };
    const topicConfigTable = byTopic((it) => ({ topicName: it, attributes: attributesOf(it) }));
    writeFile(disk, METADATA, JSON.stringify(metadata));
    writeFile(disk, `${STORE}/config/topics.json`, JSON.stringify({ topicConfigTable }));
  }

  #append(record: Buffer): number {
    const left = this.#log.length * LOG_FILE_BYTES - this.#logEnd;
    if (record.length + 8 > left) {
      this.#log.at(-1)?.writeInt32BE(left, LOG_FILE_BYTES - left);
      this.#log.at(-1)?.writeInt32BE(MAGIC_BLANK, LOG_FILE_BYTES - left + 4);
      this.#log.push(Buffer.alloc(LOG_FILE_BYTES));
      this.#logEnd += left;
    }
    const logOffset = this.#logEnd;
    record.writeBigInt64BE(BigInt(logOffset), 28);
    this.#log.at(-1)?.set(record, logOffset % LOG_FILE_BYTES);
    this.#logEnd += record.length;
    return logOffset;
  }
}

export function pathOf(queue: string, kind: Kind, start: number): string {
  const hash = createHash('md5').update(String(start)).digest('hex').slice(0, 8);
  return `${TIER}/212d6b50_DefaultCluster/group/${queue}/${kind}/${hash}${digitsOf(start)}`;
}

/** Durable, so that a test may cut the power. */
export function writeFile(disk: Disk, path: string, content: Buffer | string, bytes?: number) {
  makeDurableFolder(disk, path.slice(0, path.lastIndexOf('/')));
  const file = disk.open(path, 'create');
  file.resize(0);
  file.write(Buffer.from(content), 0);
  if (bytes !== undefined) file.resize(bytes);
  file.syncNow();
  file.close();
  disk.syncFolder(path.slice(0, path.lastIndexOf('/')));
}

function writeLocalQueue(disk: Disk, name: string, { messages }: TieredQueue): void {
  const hasBatches = messages.some(({ count }) => count > 1);
  const entries = messages.map(({ count, logOffset, queueOffset, record, storeMs }) => {
    const rest = Buffer.alloc(hasBatches ? 26 : 0);
    if (hasBatches) {
      rest.writeBigInt64BE(BigInt(storeMs), 0);
      rest.writeBigInt64BE(BigInt(queueOffset), 8);
      rest.writeInt16BE(count, 16);
    }
    return Buffer.concat([entryOf(logOffset, record), rest]);
  });
  const kind = hasBatches ? 'batchconsumequeue' : 'consumequeue';
  const [all, fileBytes] = [Buffer.concat(entries), QUEUE_FILE_BYTES[kind]];
  for (let at = 0; at < all.length; at += fileBytes) {
    const path = `${STORE}/${kind}/${name}/${digitsOf(at)}`;
    writeFile(disk, path, all.subarray(at, at + fileBytes), fileBytes);
  }
}

function segmentsOf(queue: TieredQueue) {
  const [records, entries] = [[] as Buffer[], [] as Buffer[]];
  let position = 0;
  const append = (record: Buffer): void => {
    const copy = Buffer.from(record);
    copy.writeBigInt64BE(BigInt(position), 28);
    records.push(copy);
    position += copy.length;
  };
  for (const { count, queueOffset, record } of queue.messages) {
    if (queueOffset === queue.crashAt) {
      for (const it of [record, record.subarray(0, 60)]) append(it);
    }
    for (let at = queueOffset; at < Math.min(queueOffset + count, queue.tieredEnd); at++) {
      entries.push(entryOf(position, record));
      append(record);
    }
  }
  return [
    ['COMMIT_LOG', cut(records, SEGMENT_BYTES.COMMIT_LOG).slice(queue.expiredSegments)],
    ['CONSUME_QUEUE', cut(entries, SEGMENT_BYTES.CONSUME_QUEUE)],
  ] as const;
}

function cut(items: readonly Buffer[], bytesMax: number): [start: number, bytes: Buffer][] {
  const segments: [number, Buffer][] = [];
  for (const item of items) {
    const last = segments.at(-1);
    if (last && last[1].length + item.length <= bytesMax) last[1] = Buffer.concat([last[1], item]);
    else segments.push([last ? last[0] + last[1].length : 0, item]);
  }
  return segments;
}

function entryOf(position: number, record: Buffer): Buffer {
  const entry = Buffer.alloc(20);
  entry.writeBigInt64BE(BigInt(position), 0);
  entry.writeInt32BE(record.length, 8);
  return entry;
}

function digitsOf(offset: number): string {
  return String(offset).padStart(20, '0');
}
