/**
 * Has the damage repaired that a start has found. A later message shows that its queue lacks an entry.
 * But if the damaged message was the last of its queue, only the repaired record shows that. Until
 * then, a new message could get its queue offset.
 */
import type { Clock, Timer } from '../../runtime/mod.ts';
import { requireDiskError } from '../files/store-error.ts';
import type { CommitLog } from '../log/commit-log.ts';
import { type LogRange, LogScan, type ScannedRecord } from '../log/log-scan.ts';
import { hasQueueOffset } from '../log/record-layout.ts';
import { countMessages } from '../queues/batch-record.ts';
import type { Queues } from '../queues/queues.ts';
import type { LogRepair } from './log-repair.ts';

const CHECK_MS = 20;
/** Longer than one repair waits for a broker that is away. */
const HOLD_MS_MAX = 90_000;

export interface SkippedRecordsParts {
  readonly clock: Clock;
  readonly log: CommitLog;
  readonly queues: Queues;
  readonly skipped: readonly LogRange[];
}

export class SkippedRecords {
  readonly #parts: SkippedRecordsParts;
  readonly #repair: LogRepair;
  readonly #timer: Timer | undefined;
  #ranges: readonly LogRange[];
  /** Whether the next offsets of the queues are not known yet. */
  holdsAppends: boolean;

  constructor(parts: SkippedRecordsParts, repair: LogRepair) {
    this.#parts = parts;
    this.#repair = repair;
    this.#ranges = parts.skipped;
    this.holdsAppends = parts.skipped.length > 0 && parts.log.segments.hasCopies;
    if (parts.skipped.length === 0) return;
    const holdEndMs = parts.clock.monotonicMs() + HOLD_MS_MAX;
    this.#timer = parts.clock.every(CHECK_MS, () => {
      this.#check();
      this.holdsAppends &&= this.#ranges.length > 0 && parts.clock.monotonicMs() < holdEndMs;
    });
  }

  /** The log is cut at `offset`. */
  forgetFrom(offset: number): void {
    this.#ranges = this.#ranges.filter(({ end }) => end <= offset);
  }

  stop(): void {
    this.#timer?.cancel();
  }

  #check(): void {
    const [range, ...rest] = this.#ranges;
    if (range === undefined) this.stop();
    if (range === undefined || this.#repair.isRunning) return;
    const { from, end } = range;
    if (this.#repair.request(from, end - from)) return;
    try {
      new LogScan(this.#parts.log.segments).run(from, this.#add, { until: end, validEnd: end });
      this.#ranges = rest;
    } catch (error) {
      requireDiskError(error);
    }
  }

  readonly #add = (record: ScannedRecord): void => {
    const { queues } = this.#parts;
    const { buffer, logOffset, queueId, queueOffset, sysFlag, topicEnd, topicStart } = record;
    const topic = buffer.toString('utf8', topicStart, topicEnd);
    // The name or the queue id may be what has changed.
    const isKnown = () => queues.names.has(topic) && queues.storedIds(topic).has(queueId);
    if (!hasQueueOffset(sysFlag) || (record.isChanged && !isKnown())) return;
    const queue = queues.topic(topic).queue(queueId);
    const isNext = queue.nextOffset === queueOffset && queue.maxOffset === queueOffset;
    if (!isNext || queue.lastRecord > logOffset) return;
    queues.leaveHole(queue, queueOffset + countMessages(record));
  };
}
