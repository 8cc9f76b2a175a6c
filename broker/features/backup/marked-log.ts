/**
 * Marks the end of a backup: asks the master to write a metadata snapshot into the log, and waits until
 * this broker sees the snapshot confirmed. Because of the snapshot, a backup needs no file but the log.
 * The snapshot's time also shows up to when the backup is complete, even in an idle group.
 */
import { journalRecord } from '../../../protocol/bodies/mod.ts';
import { METADATA_JOURNAL_TOPIC } from '../../../protocol/mod.ts';
import { type Clock, sleep } from '../../../runtime/mod.ts';
import { type QueueStore, StoreError } from '../../../store/mod.ts';
import { findMessage } from '../../storing/store-message.ts';
import type { MarkedLog } from './upload.ts';

const CONFIRM_MS = 30_000;
const POLL_MS = 20;

export interface MarkParts {
  readonly clock: Clock;
  readonly store: QueueStore;
  /** Asks the master for a snapshot. Resolves with its end offset, or undefined if none was written. */
  readonly askForSnapshot: () => Promise<number | undefined>;
  readonly signal: AbortSignal;
}

export async function markLog(parts: MarkParts): Promise<MarkedLog> {
  const { askForSnapshot, clock, signal, store } = parts;
  const end = await askForSnapshot();
  signal.throwIfAborted();
  if (end === undefined) {
    throw unmarked('there is no master, or its disk is full');
  }
  const untilMs = clock.monotonicMs() + CONFIRM_MS;
  while (store.confirmOffset < end) {
    if (clock.monotonicMs() > untilMs) throw unmarked('too few brokers are in sync to confirm it');
    await sleep(clock, POLL_MS, signal);
  }
  const lastRecord = lastJournalRecordBefore(store, end);
  const requireTime = (expectedMs?: number): number => {
    signal.throwIfAborted();
    const timeMs = findSnapshotTime(store, lastRecord, end);
    if (timeMs !== undefined && timeMs === (expectedMs ?? timeMs)) return timeMs;
    throw unmarked('the group got another master meanwhile');
  };
  const timeMs = requireTime();
  return {
    start: store.minOffset,
    end,
    timeMs,
    isUnchanged: () => findSnapshotTime(store, lastRecord, end) === timeMs,
    requireUnchanged: () => void requireTime(timeMs),
    hasEndOf(backup) {
      // The last record of every snapshot has the same size, so compute its offset from `backup.end`.
      // Searching the journal's queue would be slow, and the queue may be damaged.
      const storeMs = findSnapshotTime(store, backup.end - (end - lastRecord), backup.end);
      // If a clock was wrong, the backup's time can be later than the time of its snapshot.
      return backup.end <= end && storeMs !== undefined && storeMs <= backup.timeMs;
    },
  };
}

function lastJournalRecordBefore(store: QueueStore, end: number): number {
  const queue = store.topic(METADATA_JOURNAL_TOPIC).queue(0);
  for (let offset = queue.maxOffset - 1; offset >= queue.minOffset; offset--) {
    if (queue.logOffsetOf(offset) < end) return queue.logOffsetOf(offset);
  }
  return -1;
}

/** The store time of the record at `offset`, if that record ends a snapshot at `end`. */
function findSnapshotTime(store: QueueStore, offset: number, end: number): number | undefined {
  const message = findMessage(store, offset);
  if (message === undefined || store.rawLog.recordEnd(offset) !== end) return undefined;
  const isLast =
    message.topic === METADATA_JOURNAL_TOPIC && journalRecord.decode(message.body).endsSnapshot;
  return isLast === true ? message.storeTimestamp : undefined;
}

function unmarked(reason: string): StoreError {
  return new StoreError('Backup', `Cannot get a snapshot of the metadata: ${reason}`);
}
