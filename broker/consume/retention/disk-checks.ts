/**
 * Checks the disk usage whenever the log has grown by a certain amount, and not only on a timer.
 * Otherwise fast senders could use up the reserve of a small disk between two checks. The journal could
 * then record no acknowledgement and no upload, and so no file could be removed.
 */
import type { Clock } from '../../../runtime/mod.ts';
import type { LogStore, RetentionStore } from '../../../store/mod.ts';

/** The log may grow by this share of the disk between checks. The reserve is usually 16 times that. */
const UNCHECKED_SHARE = 0.005;

export function checkDiskAsLogGrows(clock: Clock, store: LogStore & RetentionStore): void {
  const stepBytes = store.disks.log.totalBytes * UNCHECKED_SHARE;
  let checkedEnd = store.writtenEnd;
  const onWatermark = (): void => {
    if (Math.abs(store.writtenEnd - checkedEnd) <= stepBytes) return;
    checkedEnd = store.writtenEnd;
    // Clean at the end of the turn, because the caller may be reading the log.
    clock.endOfTurn(() => store.clean());
  };
  store.observe({ onWatermark });
}
