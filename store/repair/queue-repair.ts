/**
 * Rebuilds damaged queue entries from the log, in the background. The damaged range cannot be read
 * meanwhile; pulls that wait there are woken when it is repaired.
 *
 * The log is scanned from the last valid entry before the damage to the first valid one after it,
 * for all damaged queues at once, some MiB at a time.
 */

import { PropertyScan } from '../../protocol/mod.ts';
import { type Clock, DiskError, type Log, type Timer } from '../../runtime/mod.ts';
import type { DispatchNotes } from '../dispatch/dispatch-requests.ts';
import type { CommitLog } from '../log/commit-log.ts';
import { LogScan, type ScannedRecord, tellDamage } from '../log/log-scan.ts';
import { hasQueuePlace, isBatch } from '../log/record-layout.ts';
import type { Observers } from '../observers.ts';
import { EntryRun } from '../queues/queue-entries.ts';
import type { SimpleQueue } from '../queues/simple-queue.ts';
import { DamagedStretch, type Surroundings } from './damaged-range.ts';

const SLICE_BYTES = 8 * 1024 * 1024;
const SLICE_DELAY_MS = 5;
const RETRY_DELAY_MS = 1000;

export interface QueueRepairParts {
  readonly clock: Clock;
  readonly logger: Log;
  readonly log: CommitLog;
  readonly notes: DispatchNotes;
  readonly observers: Observers;
  /** Log offset after the last message in the queues. */
  readonly dispatchEnd: () => number;
}

export class QueueRepair {
  readonly #parts: QueueRepairParts;
  readonly #scan: LogScan;
  /** Damaged queues that the running scan does not cover. */
  readonly #waiting = new Set<SimpleQueue>();
  /** The damaged ranges that the running scan repairs, by topic and queue id. */
  readonly #stretches = new Map<string, DamagedStretch>();
  #position = 0;
  #end = 0;
  readonly #walk = new PropertyScan();
  #timer: Timer | undefined;
  #isStopped = false;

  constructor(parts: QueueRepairParts) {
    this.#parts = parts;
    this.#scan = new LogScan(parts.log.segments);
  }

  /** Whether the entry matches the message in the log, or its message is gone. */
  isSound(queue: SimpleQueue, offset: number): boolean {
    if (offset >= queue.damagedFrom && offset < queue.damagedEnd) return false;
    const run = new EntryRun();
    queue.entries(offset, 1, run);
    const isGone = run.count === 1 && run.isGone(0, this.#parts.log.minOffset);
    return isGone || this.#confirm(queue, offset) !== undefined;
  }

  /** Requests a repair of the entries from `first` to `end`, of which at least some are damaged. */
  ask(queue: SimpleQueue, first: number, end = first + 1): void {
    if (first >= queue.damagedFrom && end <= queue.damagedEnd) return;
    this.#parts.logger.warn('A consume queue is damaged: it is rebuilt from the log', {
      topic: queue.topic.name,
      queueId: queue.queueId,
      queueOffset: first,
    });
    queue.damagedFrom = Math.min(queue.damagedFrom, first);
    queue.damagedEnd = Math.max(queue.damagedEnd, end);
    this.#waiting.add(queue);
    if (this.#timer === undefined) this.#arm(0);
  }

  /** Starts the repair again for all damaged queues. Needed when queues have changed during it. */
  restart(): void {
    for (const { queue } of this.#stretches.values()) this.#waiting.add(queue);
    this.#stretches.clear();
  }

  stop(): void {
    this.#isStopped = true;
    this.#timer?.cancel();
  }

  #arm(delayMs: number): void {
    if (!this.#isStopped) this.#timer = this.#parts.clock.after(delayMs, this.#tick);
  }

  readonly #tick = (): void => {
    this.#timer = undefined;
    let delayMs = SLICE_DELAY_MS;
    try {
      this.#step();
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      this.#parts.logger.warn('Cannot repair a consume queue: trying again', { error });
      this.restart();
      delayMs = RETRY_DELAY_MS;
    }
    if (this.#stretches.size > 0 || this.#waiting.size > 0) this.#arm(delayMs);
  };

  #step(): void {
    if (this.#stretches.size === 0) this.#begin();
    const until = Math.min(this.#end, this.#position + SLICE_BYTES);
    const { log, logger } = this.#parts;
    const start = Math.max(this.#position, log.minOffset);
    this.#position = this.#scan.run(start, this.#visit, {
      until,
      soundEnd: this.#end,
      onDamage: (from, end) => tellDamage(logger, log.segments, from, end),
    });
    if (this.#position >= this.#end) this.#finish();
  }

  #begin(): void {
    for (const queue of this.#waiting) {
      if (queue.isRemoved || queue.damagedFrom >= queue.damagedEnd) {
        queue.damagedFrom = Number.POSITIVE_INFINITY;
        continue;
      }
      const stretch = new DamagedStretch(queue, this.#lookAround(queue));
      queue.damagedFrom = stretch.around.first;
      queue.damagedEnd = stretch.around.end;
      this.#stretches.set(keyOf(queue.topic.name, queue.queueId), stretch);
    }
    this.#waiting.clear();
    const around = [...this.#stretches.values()].map((stretch) => stretch.around);
    this.#position = Math.min(...around.map(({ logStart }) => logStart));
    this.#end = Math.max(0, ...around.map(({ logEnd }) => logEnd));
  }

  readonly #visit = (record: ScannedRecord): void => {
    const { buffer, topicStart, topicEnd, queueId, sysFlag } = record;
    if (!hasQueuePlace(sysFlag) || isBatch(sysFlag)) return;
    const key = keyOf(buffer.toString('utf8', topicStart, topicEnd), queueId);
    const stretch = this.#stretches.get(key);
    if (stretch === undefined) return;
    this.#walk.run(buffer, record.propertiesStart, record.propertiesEnd);
    const found = { buffer, walk: this.#walk };
    const tagsCode = this.#parts.notes.tagsCode(stretch.queue.topic, record.storeTimestamp, found);
    stretch.add(record.queueOffset, record.logOffset, record.size, tagsCode);
  };

  #finish(): void {
    const { log, logger, observers } = this.#parts;
    for (const [key, stretch] of this.#stretches) {
      const { queue, around, lost, found } = stretch;
      this.#stretches.delete(key);
      if (queue.isRemoved) continue;
      stretch.finish();
      queue.damagedFrom = Number.POSITIVE_INFINITY;
      queue.damagedEnd = 0;
      queue.correctMin(log.minOffset);
      const facts = {
        topic: queue.topic.name,
        queueId: queue.queueId,
        first: around.first,
        end: around.end,
        found,
      };
      logger.info('A consume queue is repaired', facts);
      if (lost > 0) {
        const { folder } = log.segments;
        logger.error('Messages are lost: they are missing from the log', {
          ...facts,
          lost,
          folder,
        });
      }
      observers.arrival(queue);
    }
  }

  /**
   * Searches from the damage in both directions, in growing steps, for entries that match the log.
   */
  #lookAround(queue: SimpleQueue): Surroundings {
    const { firstEntry, maxOffset } = queue;
    let first = Math.max(queue.damagedFrom, firstEntry);
    let before = this.#confirm(queue, first - 1);
    for (let step = 1; before === undefined && first > firstEntry; step *= 2) {
      first = Math.max(firstEntry, first - step);
      before = this.#confirm(queue, first - 1);
    }
    let end = Math.min(queue.damagedEnd, maxOffset);
    let behind = this.#confirm(queue, end);
    for (let step = 1; behind === undefined && end < maxOffset; step *= 2) {
      end = Math.min(maxOffset, end + step);
      behind = this.#confirm(queue, end);
    }
    return {
      first,
      end,
      logStart: before ?? this.#parts.log.minOffset,
      logEnd: behind ?? this.#parts.dispatchEnd(),
      hasBefore: before !== undefined,
    };
  }

  /** The log offset of an entry's message, if the log has that message there. */
  #confirm(queue: SimpleQueue, offset: number): number | undefined {
    if (offset < queue.firstEntry || offset >= queue.maxOffset) return undefined;
    const run = new EntryRun();
    queue.entries(offset, 1, run);
    if (run.count === 0 || !run.isMessage(0)) return undefined;
    const record = this.#scan.find(run.logOffset(0));
    const isIts =
      record?.queueOffset === offset &&
      record.queueId === queue.queueId &&
      record.size === run.size(0) &&
      record.buffer.toString('utf8', record.topicStart, record.topicEnd) === queue.topic.name;
    return isIts ? record.logOffset : undefined;
  }
}

function keyOf(topic: string, queueId: number): string {
  return `${queueId}@${topic}`;
}
