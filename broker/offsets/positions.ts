/**
 * A broadcasting consumer commits nothing. So the master notes its position: the offset of its last
 * pull that counted. The same is done for a group until its first commit. Pure.
 */
import type { PositionEntry } from '../../protocol/bodies/mod.ts';

type Move = PositionEntry['setBack'];

/** The offset from which a consumer that asks for `offset` skips nothing. */
export function safeStartOf(
  position: PositionEntry | undefined,
  offset: number,
  endAtLoss: number,
): number {
  const { next = 0, setBack } = position ?? {};
  const start = Math.min(offset, Math.max(next, endAtLoss));
  // The offset in the file of a Java client never falls, so it may still be from the lost log.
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
