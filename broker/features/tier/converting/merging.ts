/**
 * Reads the records of many queues in the order of their store times, hour by hour, so that the
 * converted files expire in order. A finer order would not help, as retention times are whole hours.
 *
 * Only one queue is open at a time. Each other queue needs memory only for a few numbers.
 */
import type { Disk } from '../../../../runtime/mod.ts';
import { countMessages, type ScannedRecord } from '../../../../store/mod.ts';
import type { Loss, Span } from './plan.ts';
import { TieredQueueReader } from './rocketmq-tier.ts';

const ROUND_MS = 3_600_000;

interface Cursor extends Span {
  next: number;
  nextMs: number;
}

/** `record` is valid until the next one is taken. */
export interface MergedRecord {
  readonly topic: string;
  readonly record: ScannedRecord;
}

export function* mergeByTime(
  disk: Disk,
  spans: readonly Span[],
  onLoss: (loss: Loss) => void,
): Generator<MergedRecord> {
  // The first round reads no records. It only finds the first store time of each queue.
  let untilMs = Number.NEGATIVE_INFINITY;
  let cursors = spans.map((span): Cursor => ({ ...span, next: span.first, nextMs: untilMs }));
  while (cursors.length > 0) {
    for (const cursor of cursors) {
      if (cursor.nextMs <= untilMs) yield* readUntil(disk, cursor, untilMs, onLoss);
    }
    cursors = cursors.filter(({ end, next }) => next < end);
    untilMs = cursors.reduce((ms, { nextMs }) => Math.min(ms, nextMs), Infinity) + ROUND_MS;
  }
}

function* readUntil(
  disk: Disk,
  cursor: Cursor,
  untilMs: number,
  onLoss: (loss: Loss) => void,
): Generator<MergedRecord> {
  const { end, queue } = cursor;
  using reader = new TieredQueueReader(disk, queue);
  while (cursor.next < end) {
    const record = reader.find(cursor.next);
    if (record === undefined) {
      const first = cursor.next;
      do cursor.next++;
      while (cursor.next < end && reader.find(cursor.next) === undefined);
      onLoss({ queue, first, end: cursor.next, reason: 'are damaged or missing in the tier' });
      continue;
    }
    cursor.nextMs = record.storeTimestamp;
    if (cursor.nextMs > untilMs) return;
    cursor.next = record.queueOffset + countMessages(record);
    yield { topic: queue.topic, record };
  }
}
