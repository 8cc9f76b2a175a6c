/**
 * Detects that the other site's log is unrelated to this log. Within a site, equal epochs mean equal
 * records. But a site that was rebuilt, empty or from a backup, reuses epochs. So records are compared
 * too.
 */
import type { Address } from '../../../runtime/mod.ts';
import type { QueueStore } from '../../../store/mod.ts';
import { journalQueue } from '../../storing/journal/records.ts';
import { isShared, type Readers } from './log-comparison.ts';
import { findSharedEnd, hasOtherGeneration, type MasterLog, type OwnLog } from './log-fit.ts';
import { findTimeAt } from './own-log.ts';

export async function isOtherLog(
  readers: Readers & { readonly store: QueueStore },
  address: Address,
  own: OwnLog,
  master: MasterLog,
): Promise<boolean> {
  if (own.start === own.end || master.sharedEnd !== undefined) return false;
  const { minOffset = 0, minOffsetMs = Infinity } = master;
  const shared = findSharedEnd(own, master);
  if (shared === undefined) return own.end > minOffset;
  // This log no longer has any shared record. That is normal only after a promotion.
  if (shared <= own.start) return shared === 0 || !hasOtherGeneration(own, master);
  const last = findRecordBefore(readers.store, shared);
  if (last === undefined) return false;
  if (last >= minOffset) return !(await isShared(readers, address, last));
  // The other site has removed `last`. In related logs, `last` is older than that site's records.
  const isNewer = (findTimeAt(readers.store, last) ?? 0) > minOffsetMs;
  return isNewer && hasOtherGeneration(own, master);
}

/**
 * Finds the last record before `end`; undefined if the log is damaged. The scan is short, because it
 * starts at the nearest journal record, and the journal has several records a second.
 */
function findRecordBefore(store: QueueStore, end: number): number | undefined {
  const { rawLog } = store;
  if (end === store.writtenEnd) return rawLog.lastRecord();
  const queue = journalQueue(store);
  let start = rawLog.fileStarts.findLast((file) => file < end);
  if (start === undefined) return undefined;
  let low = Number(queue.minOffset);
  let high = Number(queue.maxOffset);
  while (low < high) {
    const middle = Math.floor((low + high) / 2);
    const offset = queue.logOffsetOf(middle);
    if (offset < end) {
      low = middle + 1;
      start = Math.max(start, offset);
    } else high = middle;
  }
  let last: number | undefined;
  for (
    let next = rawLog.recordEnd(start);
    start < end && next > start;
    next = rawLog.recordEnd(start)
  ) {
    last = start;
    start = next;
  }
  return last;
}
