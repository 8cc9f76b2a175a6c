/** Backups as a bucket lists them, and the choice that a broker makes among them. */
import type { Backup } from '../../broker/mod.ts';

export { type Backup, chooseBackups } from '../../broker/mod.ts';

const HOUR_MS = 3_600_000;
const NOW_HOUR = 1000;

/** Hourly backups, of which the last is `hoursAgo` old. */
export function backupsOf(group: string, hoursAgo = 0): Backup[] {
  return [2, 1, 0].map((before) => {
    const timeMs = (NOW_HOUR - hoursAgo - before) * HOUR_MS;
    const log = { start: 0, end: timeMs, head: '', addedBytes: 0, sum: '' };
    return { cluster: 'shop', id: 'one', group, timeMs, followsMs: timeMs - HOUR_MS, ...log };
  });
}
