/**
 * Converts the state to journal entries and back. A checkpoint is a row of numbers: start offset, pop
 * time, invisible time, revive queue, acknowledged bits, the acknowledged bits in its revive notes (-1
 * if it has no notes), then the distance of each message from the start offset.
 */
import type { OrderInfo, PopJournalEntry, VersionAhead } from '../../../protocol/bodies/mod.ts';
import { POP_MESSAGES_MAX } from './message-bits.ts';
import { type Checkpoint, GroupQueue, type PopState } from './state.ts';

/** A checkpoint, or the position and the lock of a queue. */
export type Item = Checkpoint | GroupQueue;

type Row = readonly [number, number, number, number, number, number, ...number[]];

/** Formats the items as JSON, without the codec, which is too slow for every pop. */
export function formatEntries(items: readonly Item[]): string {
  const entries = new Map<GroupQueue, { position: string; rows: string[]; suspended: number[] }>();
  for (const item of items) {
    const queue = item instanceof GroupQueue ? item : item.queue;
    const entry = entries.get(queue) ?? { position: '', rows: [], suspended: [] };
    entries.set(queue, entry);
    if (item instanceof GroupQueue) {
      entry.position = `"next":${item.next ?? -1},${formatLock(item.lock)}${formatAhead(item.ahead)}`;
    } else {
      if (item.isSuspended === true) entry.suspended.push(entry.rows.length);
      entry.rows.push(formatRow(item));
    }
  }
  const texts = Array.from(
    entries,
    ([{ topic, group, queueId }, { position, rows, suspended }]) =>
      `{"topic":${JSON.stringify(topic)},"group":${JSON.stringify(group)},"queueId":${queueId},${position}${formatSuspended(suspended)}"checkpoints":[${rows.join(',')}]}`,
  );
  return `[${texts.join(',')}]`;
}

export function applyEntry(state: PopState, entry: PopJournalEntry, readAt = 0): void {
  const { topic, group, queueId, next, lock, ahead } = entry;
  const queue = state.queue(topic, group, queueId);
  if (next !== undefined) {
    state.move(queue, next < 0 ? undefined : next, lock, ahead);
    queue.readAt = readAt;
  }
  for (const [index, row] of entry.checkpoints.entries()) {
    const [startOffset, popMs, invisibleMs, reviveQueueId, acked, noted, ...distances] = row as Row;
    if (distances.length === 0 || distances.length > POP_MESSAGES_MAX) continue;
    const offsets = distances.map((distance) => startOffset + distance);
    const isSuspended = entry.suspended?.includes(index) === true;
    const checkpoint =
      queue.findCheckpoint(startOffset, popMs) ??
      state.add(queue, { startOffset, popMs, invisibleMs, reviveQueueId, offsets, isSuspended });
    checkpoint.readAt = readAt;
    if (noted >= 0) state.note(checkpoint, noted);
    state.ack(checkpoint, acked);
  }
}

function formatSuspended(indexes: readonly number[]): string {
  return indexes.length === 0 ? '' : `"suspended":[${indexes.join(',')}],`;
}

function formatLock(lock: OrderInfo | undefined): string {
  if (lock === undefined) return '';
  const [oc, ot] = [lock.oc, lock.ot].map((table) => table && Object.fromEntries(table));
  return `"lock":${JSON.stringify({ ...lock, oc, ot })},`;
}

function formatAhead(ahead: VersionAhead | undefined): string {
  return ahead === undefined ? '' : `"ahead":${JSON.stringify(ahead)},`;
}

function formatRow(checkpoint: Checkpoint): string {
  const { startOffset, popMs, invisibleMs, reviveQueueId, acked, noted, offsets } = checkpoint;
  const distances = offsets.map((offset) => offset - startOffset).join(',');
  return `[${startOffset},${popMs},${invisibleMs},${reviveQueueId},${acked >>> 0},${noted === undefined ? -1 : noted >>> 0},${distances}]`;
}
