/**
 * Compares the records that the log patrol has read with their queue entries. This finds damage that
 * readers miss: a changed tags code, or an oldest message that wrongly looks expired.
 *
 * Up to about `RECORDS_MAX` records are collected first, so that one read of a queue serves many
 * records.
 */
import { PropertyScan } from '../../protocol/mod.ts';
import { DiskError } from '../../runtime/mod.ts';
import type { DispatchRequests } from '../dispatch/dispatch-requests.ts';
import type { ColdFiles } from '../files/cold-files.ts';
import { StoreError } from '../files/store-error.ts';
import type { CommitLog } from '../log/commit-log.ts';
import type { ScannedRecord } from '../log/log-scan.ts';
import { hasQueueOffset, isBatch } from '../log/record-layout.ts';
import type { ConsumeQueue } from '../queues/consume-queue.ts';
import type { Extents } from '../queues/extents.ts';
import { QueueEntries } from '../queues/queue-entries.ts';
import type { Queues } from '../queues/queues.ts';
import type { StoredTopic } from '../queues/stored-topic.ts';

const RECORDS_MAX = 32_768;
const RECORDS_PER_STEP = 512;

export interface EntryCheckParts {
  readonly cold: ColdFiles;
  readonly extents: Extents;
  readonly log: CommitLog;
  readonly queues: Queues;
  readonly requests: DispatchRequests;
}

interface EntryRepair {
  isIntact(queue: ConsumeQueue, offset: number): boolean;
  request(queue: ConsumeQueue, first: number, end: number): void;
}

interface Expected {
  readonly queueOffset: number;
  readonly logOffset: number;
  readonly size: number;
  readonly tagsCode: number;
}

interface Collected {
  readonly topic: StoredTopic;
  readonly queueId: number;
  readonly records: Expected[];
}

export class EntryCheck {
  readonly #parts: EntryCheckParts;
  readonly #repair: EntryRepair;
  readonly #scan = new PropertyScan();
  readonly #collected = new Map<string, Collected>();
  /** How many more records are collected before the comparison. */
  #room = RECORDS_MAX;

  constructor(parts: EntryCheckParts, repair: EntryRepair) {
    this.#parts = parts;
    this.#repair = repair;
  }

  add(record: ScannedRecord): void {
    const { extents, queues, requests } = this.#parts;
    const { buffer, logOffset, queueId, queueOffset, size, sysFlag } = record;
    const name = buffer.toString('utf8', record.topicStart, record.topicEnd);
    // A record of a deleted topic must not bring back the topic or a queue.
    if (!hasQueueOffset(sysFlag) || !queues.names.has(name)) return;
    const topic = queues.topic(name);
    const isInFile = topic.isOpen(queueId)
      ? !topic.queue(queueId).isInMemory(queueOffset)
      : extents.find(name, queueId) !== undefined;
    if (!isInFile || (isBatch(sysFlag) && !topic.hasBatches)) return;
    this.#scan.run(buffer, record.propertiesStart, record.ownPropertiesEnd);
    const tagsCode = requests.tagsCode(topic, record.storeTimestamp, { buffer, scan: this.#scan });
    const key = `${queueId}@${name}`;
    const collected = this.#collected.get(key) ?? { topic, queueId, records: [] };
    collected.records.push({ queueOffset, logOffset, size, tagsCode });
    this.#collected.set(key, collected);
    this.#room--;
  }

  makeDue(): void {
    this.#room = 0;
  }

  forget(): void {
    this.#collected.clear();
  }

  /** Compares some records of one queue, and calls `done`. Returns false if none are due. */
  comparesNext(done: () => void): boolean {
    const [next] = this.#collected;
    if (next === undefined) this.#room = RECORDS_MAX;
    if (next === undefined || this.#room > 0) return false;
    const [key, collected] = next;
    const records = collected.records.splice(0, RECORDS_PER_STEP);
    const queue = findQueue(collected);
    const compare = (): void => {
      if (queue?.isRemoved === false && this.#collected.has(key)) this.#compare(queue, records);
    };
    const finish = (): void => {
      if (collected.records.length === 0) this.#collected.delete(key);
      done();
    };
    if (!this.#parts.cold.delays(compare, finish)) finish();
    return true;
  }

  #compare(queue: ConsumeQueue, records: readonly Expected[]): void {
    // Skip a queue under repair, because a new request would be lost. The next pass checks it again.
    if (queue.damagedFrom < queue.damagedEnd) return;
    const logMin = this.#parts.log.minOffset;
    const { minOffset, maxOffset } = queue;
    // Also check the message before `minOffset`. One damaged entry can make that message look expired.
    const hidden = minOffset > queue.firstEntry ? queue.firstOfRecord(minOffset - 1) : minOffset;
    const kept = records.filter(
      ({ logOffset, queueOffset }) =>
        logOffset >= logMin && queueOffset >= hidden && queueOffset < maxOffset,
    );
    const { changed, elsewhere } = findDifferences(queue, kept, logMin);
    // An entry may rightly point to another record if the topic was recreated. So verify the entry.
    const last = elsewhere.at(-1);
    if (last !== undefined && !this.#repair.isIntact(queue, last)) changed.push(last);
    if (changed.length === 0) return;
    queue.lowerMin(Math.min(...changed));
    this.#repair.request(queue, Math.min(...changed), Math.max(...changed) + 1);
  }
}

function findQueue({ topic, queueId }: Collected): ConsumeQueue | undefined {
  try {
    return topic.isRemoved ? undefined : topic.queue(queueId);
  } catch (error) {
    // Ignore the error. The queue's readers get it too.
    if (error instanceof DiskError || error instanceof StoreError) return undefined;
    throw error;
  }
}

/** The offsets of the entries that describe their record wrongly, or do not point to it. */
function findDifferences(queue: ConsumeQueue, records: readonly Expected[], logMin: number) {
  const changed: number[] = [];
  const elsewhere: number[] = [];
  const run = new QueueEntries();
  const entriesMax = queue.topic.hasBatches ? 1 : RECORDS_PER_STEP;
  let first = 0;
  for (const { logOffset, queueOffset, size, tagsCode } of records) {
    if (queueOffset < first || queueOffset >= first + run.count) {
      first = queueOffset;
      queue.entries(first, entriesMax, run);
    }
    const index = queueOffset - first;
    if (run.count === 0 || run.logOffset(index) !== logOffset) {
      (looksExpired(run, index, logMin) ? changed : elsewhere).push(queueOffset);
      continue;
    }
    // Skip delay topics: their tags codes come from delay levels, which may have changed since.
    const hasHash = !queue.topic.isDelayTopic && run.hasTagsHash(index);
    const hasOtherHash = hasHash && run.tagsHash(index) !== tagsCode;
    if (hasOtherHash || run.size(index) !== size) changed.push(queueOffset);
  }
  return { changed, elsewhere };
}

function looksExpired(run: QueueEntries, index: number, logMin: number): boolean {
  return run.count > 0 && run.isMessage(index) && run.logOffset(index) < logMin;
}
