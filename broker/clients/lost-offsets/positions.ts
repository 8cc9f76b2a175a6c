/**
 * Pure functions for positions. A position is the offset of a consumer's last accepted pull. The master
 * records it for broadcasting consumers, which never commit, and for a group before its first commit.
 */
import type { PositionEntry } from '../../../protocol/bodies/mod.ts';

type Move = PositionEntry['setBack'];

/** The offset at which to serve a consumer that asks for `offset`, so that it skips nothing. */
export function safeStartOf(
  position: PositionEntry | undefined,
  offset: number,
  endAtLoss: number,
): number {
  const start = Math.min(offset, Math.max(position?.next ?? 0, endAtLoss));
  return repeatSetBack(position?.setBack, start);
}

/**
 * Repeats an earlier move back (`setBack`) if `start` is within its range. A Java client never lowers
 * the offset in its local file, so after a restart it may again ask for an offset of the lost log.
 */
export function repeatSetBack(setBack: Move, start: number): number {
  return setBack !== undefined && start <= setBack.from ? Math.min(start, setBack.to) : start;
}

/** The position after a pull; undefined if it stays the same. */
export function positionAfter(
  former: PositionEntry | undefined,
  pull: { readonly last: number; readonly setBack?: Move },
  logEnd: number,
): PositionEntry | undefined {
  const setBack = joinSetBacks(former?.setBack, pull.setBack);
  if (former?.next === pull.last && former.setBack?.from === setBack?.from) return undefined;
  return { next: pull.last, at: logEnd, setBack };
}

function joinSetBacks(former: Move, later: Move): Move {
  if (later === undefined) return former;
  const { from, to } = former !== undefined && later.to <= former.from ? former : later;
  return { from: Math.max(from, later.from), to: Math.min(to, later.to) };
}
