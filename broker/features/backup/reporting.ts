/** What a broker shows of the backups of its group: metrics, and texts for the operator. */
import type { Clock } from '../../../runtime/mod.ts';
import type { BrokerMeter } from '../../metrics.ts';
import type { ScheduledBackups } from './scheduled-backups.ts';

type State = Pick<
  ScheduledBackups,
  'dueMs' | 'failure' | 'failures' | 'hidden' | 'known' | 'missingKey' | 'takenMs' | 'windows'
>;

export function observeBackups(metrics: BrokerMeter, clock: Clock, backups: State): void {
  const secondsSince = (timeMs: number | undefined) =>
    timeMs === undefined
      ? []
      : [{ labels: {}, value: Math.max(0, clock.wallMs() - timeMs) / 1000 }];
  metrics.gantry_backup_age_seconds.observe(() => secondsSince(backups.takenMs));
  metrics.gantry_backup_overdue_seconds.observe(() => secondsSince(backups.dueMs));
  metrics.gantry_backup_failures_total.observe(() => [{ labels: {}, value: backups.failures }]);
}

/** Entries of the answer to `GET_BROKER_RUNTIME_INFO`. What is not known is left out. */
export function backupInfo({
  dueMs,
  failure,
  hidden,
  known,
  missingKey,
  windows,
}: State): Record<string, string> {
  const entries = Object.entries({
    backupDueTimestamp: Number.isFinite(dueMs) ? dueMs : undefined,
    backupFailure: failure ?? missingKey,
    backupVersionsProblem: hidden.problem,
    backupWindows: windows?.length,
    backupLastTimestamp: known?.last?.timeMs,
    backupLastBytes: known?.last?.addedBytes,
    backupFromTimestamp: windows?.at(-1)?.fromMs,
    backupGapTimestamp: windows?.at(-2)?.untilMs,
  });
  return Object.fromEntries(
    entries.flatMap(([key, value]) => (value === undefined ? [] : [[key, String(value)]])),
  );
}
