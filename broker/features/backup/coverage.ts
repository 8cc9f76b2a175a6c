/**
 * Computes which times the backups of a group can restore, and what retention may remove. The functions
 * are pure. Lists of backups are sorted, the oldest first.
 *
 * A time between two backups can be restored if the later backup continues the log of the earlier
 * backup. The earlier backup gives the start of the log and a metadata snapshot. The later backup gives
 * the rest.
 */
import type { Backup, StoredPart } from './catalog.ts';

const DAY_MS = 86_400_000;

/** A range of times that can be restored, including both ends. */
export interface Window {
  readonly fromMs: number;
  readonly untilMs: number;
}

/** The backups before (`base`) and after (`top`) a restore time. Both can be the same backup. */
export interface Span {
  readonly base: Backup;
  readonly top: Backup;
}

export interface Expired {
  readonly backups: readonly Backup[];
  readonly parts: readonly StoredPart[];
}

export function windowsOf(backups: readonly Backup[]): Window[] {
  const times = new Set(backups.map(({ timeMs }) => timeMs));
  const windows: Window[] = [];
  for (const { timeMs, followsMs } of backups) {
    let fromMs = times.has(followsMs) ? followsMs : timeMs;
    while ((windows.at(-1)?.untilMs ?? -1) >= fromMs) {
      fromMs = Math.min(fromMs, windows.pop()?.fromMs ?? fromMs);
    }
    windows.push({ fromMs, untilMs: timeMs });
  }
  return windows;
}

/** The backups needed to restore to `untilMs` (default: the last backup); undefined if impossible. */
export function findSpan(backups: readonly Backup[], untilMs?: number): Span | undefined {
  const wantedMs = untilMs ?? backups.at(-1)?.timeMs ?? 0;
  const byTime = new Map(backups.map((backup) => [backup.timeMs, backup]));
  for (const top of backups) {
    const base = byTime.get(top.followsMs);
    if (base === undefined) continue;
    if (base.timeMs <= wantedMs && wantedMs < top.timeMs) return { base, top };
  }
  const exact = byTime.get(wantedMs);
  return exact && { base: exact, top: exact };
}

/**
 * Finds the expired backups and parts. The last `days` before the newest backup must stay restorable.
 * The days count back from that backup and not from now, so nothing expires while backups fail.
 * Anything newer than `cutoffMs` is kept too, in case a wrong clock gave the newest backup a future
 * time.
 */
export function findExpired(
  backups: readonly Backup[],
  parts: readonly StoredPart[],
  days: number,
  cutoffMs: (ageMs: number) => number = () => Number.POSITIVE_INFINITY,
): Expired {
  const last = backups.at(-1);
  if (last === undefined) return { backups: [], parts: [] };
  const timeBefore = (ageMs: number): number => Math.min(last.timeMs - ageMs, cutoffMs(ageMs));
  const limitMs = timeBefore(days * DAY_MS);
  const abandonedMs = timeBefore(DAY_MS);
  const recent = backups.filter(({ timeMs }) => timeMs > limitMs);
  const bases = new Set(recent.map(({ followsMs }) => followsMs));
  // Always keep the newest backup from before `limitMs`. If no later backup continues its log, this
  // backup may hold the only copy of its messages.
  bases.add(backups.findLast(({ timeMs }) => timeMs <= limitMs)?.timeMs ?? 0);
  const isKept = ({ timeMs }: Backup): boolean => timeMs > limitMs || bases.has(timeMs);
  const byKey = Map.groupBy(backups.filter(isKept), ({ keyId }) => keyId);
  const needed = new Map(Array.from(byKey, ([keyId, kept]) => [keyId, joinRanges(kept)]));
  const isNeeded = (part: StoredPart): boolean =>
    (needed.get(part.keyId) ?? []).some(({ start, end }) => part.start < end && start < part.end);
  // Keep the parts that a backup in progress may have written. Such a part is recent, and either ends
  // after the last backup or has another encryption key.
  const isUnderWay = (part: StoredPart): boolean =>
    (part.end > last.end || part.keyId !== last.keyId) && part.writtenMs > abandonedMs;
  return {
    backups: backups.filter((backup) => !isKept(backup)),
    parts: parts.filter((part) => !isNeeded(part) && !isUnderWay(part)),
  };
}

function joinRanges(backups: readonly Backup[]): { start: number; end: number }[] {
  const ranges: { start: number; end: number }[] = [];
  for (const { start, end } of backups.toSorted((one, other) => one.start - other.start)) {
    const last = ranges.at(-1);
    if (last !== undefined && start <= last.end) last.end = Math.max(last.end, end);
    else ranges.push({ start, end });
  }
  return ranges;
}
