/** When the clients of a history had reason to wait or to fail. */
import type { History } from './history.ts';

/** A stretch of time, as a sender or the members of `group` have lived it. */
export interface Stretch {
  readonly group?: string;
  readonly fromMs: number;
  readonly untilMs: number;
}

/** After a disturbance, clients may wait this long for a new route, a lock or a hidden message. */
export const RECOVERY_MS = 60_000;
/** A broker hides a message for 30 s, and a member renews that at half time. */
const LONG_STALL_MS = 12_000;

export function isCalm(history: History, { group, fromMs, untilMs }: Stretch): boolean {
  return listDisturbances(history, group).every(
    ({ askedMs, endMs }) => askedMs > untilMs || endMs < fromMs,
  );
}

export function longestCalmMs(history: History, { group, fromMs, untilMs }: Stretch): number {
  let calmFromMs = fromMs;
  let longestMs = 0;
  const disturbances = listDisturbances(history, group).sort((a, b) => a.askedMs - b.askedMs);
  for (const { askedMs, endMs } of disturbances) {
    longestMs = Math.max(longestMs, Math.min(askedMs, untilMs) - calmFromMs);
    calmFromMs = Math.max(calmFromMs, endMs);
  }
  return Math.max(longestMs, untilMs - calmFromMs);
}

/** For how long the applications of the group have hindered their members. */
export function hinderedMs(history: History, { group, fromMs, untilMs }: Stretch): number {
  return history
    .all('hindered')
    .filter((it) => it.group === group)
    .map(({ askedMs, atMs }) => Math.min(atMs, untilMs) - Math.max(askedMs, fromMs))
    .reduce((sum, overlapMs) => sum + Math.max(0, overlapMs), 0);
}

/** Brokers cannot tell a member in a long stall from a dead one. */
function listDisturbances(history: History, group: string | undefined) {
  const stalls = group === undefined ? [] : history.all('hindered');
  const all: { askedMs: number; atMs: number; recoveryMs?: number | undefined }[] = [
    ...history.all('disturbed').filter((it) => !it.isHarmless),
    ...stalls.filter(
      (it) => it.what === 'stalled' && it.group === group && it.atMs - it.askedMs > LONG_STALL_MS,
    ),
  ];
  return all.map(({ askedMs, atMs, recoveryMs = RECOVERY_MS }) => {
    return { askedMs, endMs: atMs + recoveryMs };
  });
}
