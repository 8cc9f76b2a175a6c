/**
 * The file `gantry-extents`. It has the first and last offsets (the "extents") of the log and of each
 * queue. They reveal a lost or emptied file, which otherwise looks like one that never existed.
 *
 *     header:      "GNTX" | i32 CRC of the rest | i32 bytes of a queue file | i32 index files
 *                  i64 begin of the log | i64 its last record, -1 when there is none | i64 its end
 *     each queue:  i32 CRC of the rest | i64 first entry | i64 end | i32 queue id | u8 length, topic
 *
 * The record of a removed queue is used again for a topic with a name of the same length, so the file
 * does not grow while topics come and go.
 *
 * The file is updated in place, only for the changed queues, before the checkpoint gets a new durable
 * point. It is valid only together with that point, because RocketMQ may have written the store later.
 * Damage to this file only disables the check for missing files.
 *
 * Invariant: on disk, the extents are never ahead of the log.
 */
import { crc32, hasBytesAt, readLong, viewOf, writeLong } from '../../protocol/mod.ts';
import type { FileRange } from '../../runtime/mod.ts';
import type { OpenFiles } from '../files/open-files.ts';
import type { ConsumeQueue } from './consume-queue.ts';
import type { QueueExtent } from './queue-files.ts';

const MAGIC = 0x474e_5458;
const HEADER_BYTES = 40;
/** Size of a queue's record without the topic name. */
const QUEUE_BYTES = 25;
const AT = { crc: 0, first: 4, end: 12, queueId: 20, name: 24 };

/** The state of log and index at the time when the queues' extents were taken. */
export interface LogExtent {
  readonly start: number;
  /** Log offset of the last record; -1 if there is none. */
  readonly lastRecord: number;
  readonly end: number;
  readonly indexFiles: number;
}

export class Extents {
  readonly #files: OpenFiles;
  readonly #path: string;
  readonly #queueFileBytes: number;
  #bytes: Buffer = Buffer.alloc(4096);
  #size = HEADER_BYTES;
  /** The range of `#bytes` that must still be written. */
  #changedFrom = 0;
  #changedEnd = 0;
  /** True between `take` and `write`. */
  #isTaken = false;
  /** Position of each queue in `#bytes`, by topic and queue id. */
  readonly #places = new Map<string, Map<number, number>>();
  /** The positions of unused records, by the length of their topic name. */
  readonly #free = new Map<number, number[]>();
  /** Counts the calls of `take`. */
  #round = 0;
  /** The queues that changed since the last `take`. */
  #noted: ConsumeQueue[] = [];
  /** The queues that changed before the last `take` and may not be recorded yet. */
  #taken: ConsumeQueue[] = [];
  /** The extent of the log; undefined if it is unknown. */
  log: LogExtent | undefined;

  constructor(files: OpenFiles, path: string, queueFileBytes: number) {
    this.#files = files;
    this.#path = path;
    this.#queueFileBytes = queueFileBytes;
  }

  get folder(): string {
    return this.#path.slice(0, this.#path.lastIndexOf('/'));
  }

  load(): void {
    const { disk } = this.#files;
    if (!disk.exists(this.#path)) return;
    const file = this.#files.open(this.#path);
    const bytes = Buffer.alloc(file.size());
    file.read(bytes, 0);
    if (bytes.length < HEADER_BYTES || !isHeader(bytes)) return;
    // Ignore extents written for another queue file size. Opening the queue files, if any exist,
    // reports the difference.
    if (bytes.readInt32BE(8) !== this.#queueFileBytes) return;
    this.log = {
      start: readLong(bytes, 16),
      lastRecord: readLong(bytes, 24),
      end: readLong(bytes, 32),
      indexFiles: bytes.readInt32BE(12),
    };
    this.#bytes = bytes;
    this.#loadQueues(bytes);
  }

  #loadQueues(bytes: Buffer): void {
    const view = viewOf(bytes);
    // The queues of a topic mostly follow each other, so the topic's name is decoded only once.
    let topic = '';
    let topicBytes = bytes.subarray(0, 0);
    for (let at = HEADER_BYTES; at + QUEUE_BYTES <= bytes.length; at = this.#size) {
      const start = at + QUEUE_BYTES;
      const end = start + view.getUint8(at + AT.name);
      if (end > bytes.length || view.getInt32(at) !== crc32(bytes, at + 4, end)) return;
      if (topicBytes.length !== end - start || !hasBytesAt(topicBytes, bytes, start)) {
        topicBytes = bytes.subarray(start, end);
        topic = topicBytes.toString();
      }
      if (readLong(bytes, at + AT.end) === 0) this.#release(at);
      else this.#keep(topic, view.getInt32(at + AT.queueId), at);
      this.#size = end;
    }
    this.#changedFrom = this.#size;
  }

  /** Topics with queues that have had messages. */
  *topics(): Generator<string> {
    for (const [topic, queues] of this.#places) {
      for (const at of queues.values()) {
        if (readLong(this.#bytes, at + AT.end) <= 0) continue;
        yield topic;
        break;
      }
    }
  }

  /** Ids of the topic's queues that have had messages. */
  queuesOf(topic: string): number[] {
    const ids = [...(this.#places.get(topic)?.keys() ?? [])];
    return ids.filter((queueId) => this.find(topic, queueId) !== undefined);
  }

  find(topic: string, queueId: number): QueueExtent | undefined {
    const at = this.#places.get(topic)?.get(queueId);
    if (at === undefined) return undefined;
    const end = readLong(this.#bytes, at + AT.end);
    return end > 0 ? { first: readLong(this.#bytes, at + AT.first), end } : undefined;
  }

  /** Marks the queue for the next `take`. Call it before the queue grows. */
  note(queue: ConsumeQueue): void {
    if (queue.notedRound === this.#round) return;
    this.#recordTaken(queue);
    queue.notedRound = this.#round;
    this.#noted.push(queue);
  }

  /**
   * Takes a snapshot of the current ends of the log and of the changed queues. Call `write` when the
   * log is flushed up to that end. Each queue's end is copied lazily, but before the queue grows.
   */
  take(log: LogExtent): void {
    this.recordSome(Number.POSITIVE_INFINITY);
    this.#isTaken = true;
    this.#taken = this.#noted;
    this.#noted = [];
    this.#round++;
    this.#setHeader(log);
  }

  /** Records up to `queuesMax` queues, so that `write` has less to do. True when none is left. */
  recordSome(queuesMax: number): boolean {
    for (let count = 0; count < queuesMax; count++) {
      const queue = this.#taken.pop();
      if (queue === undefined) return true;
      this.#recordTaken(queue);
    }
    return false;
  }

  #recordTaken(queue: ConsumeQueue): void {
    if (queue.notedRound < 0 || queue.notedRound === this.#round) return;
    queue.notedRound = -1;
    const { topic, queueId, firstEntry, maxOffset } = queue;
    // Do not record a queue that was only looked up and never had a message.
    if (queue.isRemoved || (maxOffset === 0 && !this.find(topic.name, queueId))) return;
    this.#set(topic.name, queueId, { first: firstEntry, end: maxOffset });
  }

  /** Whether a log that begins at `start` has lost files that retention did not remove. */
  lacksFirstFiles(start: number): boolean {
    // An empty log has lost nothing: on a replica, it restarts wherever the master's log begins.
    return this.log !== undefined && this.log.end > this.log.start && start > this.log.start;
  }

  /** Call this before the log's files up to `start` are removed. The change is durable on return. */
  noteLogStart(start: number): void {
    if (this.log === undefined) return;
    this.#setHeader({ ...this.log, start });
    // Change only this field on disk: the header in memory may belong to an unfinished checkpoint.
    const header = Buffer.alloc(HEADER_BYTES);
    const file = this.#files.open(this.#path, 'create');
    if (file.read(header, 0) < HEADER_BYTES || !isHeader(header)) return;
    writeLong(header, start, 16);
    header.writeInt32BE(crc32(header, 8, HEADER_BYTES), 4);
    file.write(header, 0);
    file.syncNow();
  }

  /** Records that files of the log or index were removed, and writes that at once. */
  noteRemoved(start: number, indexFiles: number): void {
    const { log } = this;
    if (log === undefined || (log.start === start && log.indexFiles === indexFiles)) return;
    this.#setHeader({ ...log, start, indexFiles });
    if (!this.#isTaken) this.#writePart(0, HEADER_BYTES);
  }

  #setHeader(log: LogExtent): void {
    this.log = log;
    const header = this.#bytes;
    header.writeInt32BE(MAGIC, 0);
    header.writeInt32BE(this.#queueFileBytes, 8);
    header.writeInt32BE(log.indexFiles, 12);
    writeLong(header, log.start, 16);
    writeLong(header, log.lastRecord, 24);
    writeLong(header, log.end, 32);
    header.writeInt32BE(crc32(header, 8, HEADER_BYTES), 4);
    this.#change(0, HEADER_BYTES);
  }

  /** The pages that `write` changes only in part. Load them before calling `write`. */
  listRanges(): FileRange[] {
    const ends = [this.#changedFrom, Math.max(0, this.#changedEnd - 1)];
    return ends.map((position) => ({ path: this.#path, position, bytes: 1 }));
  }

  /** Writes the changes; returns the path of the file to sync. */
  write(): string {
    this.recordSome(Number.POSITIVE_INFINITY);
    const file = this.#files.open(this.#path, 'create');
    file.write(this.#bytes.subarray(this.#changedFrom, this.#changedEnd), this.#changedFrom);
    if (file.size() > this.#size) file.resize(this.#size);
    this.#changedFrom = this.#size;
    this.#changedEnd = 0;
    this.#isTaken = false;
    return this.#path;
  }

  /** Called when a topic is removed, so that its missing queues do not count as damage. */
  forget(topic: string): void {
    for (const queueId of this.#places.get(topic)?.keys() ?? []) {
      const [at, end] = this.#set(topic, queueId, { first: 0, end: 0 });
      this.#writePart(at, end);
      this.#release(at);
    }
    this.#places.delete(topic);
  }

  /** Records that the queue's oldest files were removed. Writes at once, as the queue may stay idle. */
  noteStart(queue: ConsumeQueue): void {
    const { topic, queueId, firstEntry } = queue;
    const extent = this.find(topic.name, queueId);
    if (extent === undefined || extent.first === firstEntry) return;
    const [at, end] = this.#set(topic.name, queueId, { first: firstEntry, end: extent.end });
    if (!this.#isTaken) this.#writePart(at, end);
  }

  /** Called when the queue restarts from the beginning. */
  restart({ topic, queueId }: ConsumeQueue): void {
    if (this.find(topic.name, queueId)) this.#set(topic.name, queueId, { first: 0, end: 0 });
  }

  #writePart(at: number, end: number): void {
    this.#files.open(this.#path, 'create').write(this.#bytes.subarray(at, end), at);
  }

  #set(topic: string, queueId: number, { first, end }: QueueExtent): readonly [number, number] {
    const at = this.#places.get(topic)?.get(queueId) ?? this.#add(topic, queueId);
    const bytes = this.#bytes;
    const after = at + QUEUE_BYTES + bytes.readUInt8(at + AT.name);
    writeLong(bytes, first, at + AT.first);
    writeLong(bytes, end, at + AT.end);
    bytes.writeInt32BE(crc32(bytes, at + 4, after), at);
    this.#change(at, after);
    return [at, after];
  }

  #add(topic: string, queueId: number): number {
    const name = Buffer.from(topic);
    const at = this.#free.get(name.length)?.pop() ?? this.#extend(QUEUE_BYTES + name.length);
    this.#bytes.writeInt32BE(queueId, at + AT.queueId);
    this.#bytes.writeUInt8(name.length, at + AT.name);
    name.copy(this.#bytes, at + QUEUE_BYTES);
    this.#keep(topic, queueId, at);
    return at;
  }

  #extend(bytes: number): number {
    const at = this.#size;
    this.#size = at + bytes;
    if (this.#size > this.#bytes.length) {
      const larger = Buffer.alloc(2 * this.#size);
      this.#bytes.copy(larger, 0, 0, at);
      this.#bytes = larger;
    }
    return at;
  }

  #release(at: number): void {
    const nameBytes = this.#bytes.readUInt8(at + AT.name);
    const free = this.#free.get(nameBytes);
    if (free === undefined) this.#free.set(nameBytes, [at]);
    else free.push(at);
  }

  #keep(topic: string, queueId: number, at: number): void {
    let queues = this.#places.get(topic);
    if (queues === undefined) {
      queues = new Map();
      this.#places.set(topic, queues);
    }
    queues.set(queueId, at);
  }

  #change(from: number, end: number): void {
    this.#changedFrom = Math.min(this.#changedFrom, from);
    this.#changedEnd = Math.max(this.#changedEnd, end);
  }
}

function isHeader(bytes: Buffer): boolean {
  return bytes.readInt32BE(0) === MAGIC && bytes.readInt32BE(4) === crc32(bytes, 8, HEADER_BYTES);
}
