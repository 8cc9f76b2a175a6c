/**
 * Which times the backups of a group can restore, and what retention may remove. Pure. Lists of
 * backups are sorted, the oldest first.
 *
 * A time between two backups is covered if the later one continues the log of the earlier one. The
 * earlier one gives the start of the log and a snapshot of the metadata, the later one the rest.
 */
import type { Backup, StoredPart } from './catalog.ts';

const DAY_MS = 86_400_000;

/** Both times are covered, and so is every time between them. */
export interface Window {
  readonly fromMs: number;
  readonly untilMs: number;
}

/** `base` and `top` are the same backup if nothing is cut off. */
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

/** Without `untilMs`, returns the last backup. Returns undefined if the time is not covered. */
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
 * What is not needed to restore the `days` before the last backup. The days count from that backup and
 * not from the present, so nothing expires while backups fail. Nothing after `cutoffMs` expires,
 * because the last backup may have the time of a wrong clock.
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
  const [limitMs, abandonedMs] = [timeBefore(days * DAY_MS), timeBefore(DAY_MS)];
  const recent = backups.filter(({ timeMs }) => timeMs > limitMs);
  const bases = new Set(recent.map(({ followsMs }) => followsMs));
  // After a gap, no recent backup needs the last older backup, but it may be all that is left of a log.
  bases.add(backups.findLast(({ timeMs }) => timeMs <= limitMs)?.timeMs ?? 0);
  const isKept = ({ timeMs }: Backup): boolean => timeMs > limitMs || bases.has(timeMs);
  const byKey = Map.groupBy(backups.filter(isKept), ({ keyId }) => keyId);
  const needed = new Map(Array.from(byKey, ([keyId, kept]) => [keyId, joinRanges(kept)]));
  const isNeeded = (part: StoredPart): boolean =>
    (needed.get(part.keyId) ?? []).some(({ start, end }) => part.start < end && start < part.end);
  // A new part after the end, or with another key, may belong to a backup that is being taken.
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
