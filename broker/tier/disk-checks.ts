/**
 * Checks the disk also by the growth of the log, and not only by the clock. Otherwise fast senders use
 * up the reserve of a small disk between two checks. The journal could then confirm no upload, and
 * without that no file may be removed.
 */
import type { Clock } from '../../runtime/mod.ts';
import type { LogStore, RetentionStore } from '../../store/mod.ts';

/** A share of the disk. The reserve usually is eight times as large. */
const UNCHECKED_SHARE = 0.01;

export function checkDiskAsLogGrows(clock: Clock, store: LogStore & RetentionStore): void {
  const stepBytes = store.disks.log.totalBytes * UNCHECKED_SHARE;
  let checkedEnd = store.writtenEnd;
  const onWatermark = (): void => {
    if (Math.abs(store.writtenEnd - checkedEnd) <= stepBytes) return;
    checkedEnd = store.writtenEnd;
    // The caller may be reading the log.
    clock.endOfTurn(() => store.clean());
  };
  store.observe({ onWatermark });
}
