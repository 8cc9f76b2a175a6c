/**
 * Sums over the messages of a queue that grows at its end and shrinks at its start. The queue is divided
 * into ranges with a sum each. So a message is read when it arrives, and again only when the start has
 * moved into its range.
 */

/** Ranges are joined up to this fraction of the queue. That bounds their number. */
const JOINED_FRACTION = 1 / 16;

export interface Range<Owner> {
  readonly from: number;
  readonly end: number;
  readonly sums: ReadonlyMap<Owner, number>;
}

export class QueueSums<Owner> {
  readonly totals = new Map<Owner, number>();
  /** Ascending, perhaps with gaps. */
  readonly #ranges: Range<Owner>[] = [];
  /** The offsets of which the ranges cover all, if known. */
  #whole = { from: 0, end: 0 };

  /** Drops what is outside of these offsets. Returns the first part between them that has no sum. */
  findGap(first: number, end: number): { from: number; end: number } | undefined {
    const ranges = this.#ranges;
    if (first === this.#whole.from && end === this.#whole.end) return undefined;
    this.#whole = { from: -1, end: -1 };
    this.#dropOutside(first, end);
    let from = first;
    for (const range of ranges) {
      if (range.from > from) return { from, end: range.from };
      from = range.end;
    }
    if (from < end) return { from, end };
    this.#whole = { from: first, end };
    return undefined;
  }

  /** `range` begins where the last gap did. Ranges are always joined up to `shortLength`. */
  add(range: Range<Owner>, shortLength: number): void {
    const ranges = this.#ranges;
    addSums(this.totals, range.sums);
    const index = ranges.findLastIndex(({ end }) => end === range.from);
    const before = ranges[index];
    const lengthMax = Math.max(shortLength, (range.end - (ranges[0]?.from ?? 0)) * JOINED_FRACTION);
    if (before === undefined || range.end - before.from > lengthMax) {
      ranges.splice(index + 1, 0, range);
      return;
    }
    const sums = new Map(before.sums);
    addSums(sums, range.sums);
    ranges[index] = { from: before.from, end: range.end, sums };
  }

  #dropOutside(first: number, end: number): void {
    const ranges = this.#ranges;
    while ((ranges[0]?.from ?? first) < first) addSums(this.totals, ranges.shift()?.sums, -1);
    while ((ranges.at(-1)?.end ?? end) > end) addSums(this.totals, ranges.pop()?.sums, -1);
  }
}

export function addSums<Owner>(
  totals: Map<Owner, number>,
  sums: Iterable<readonly [Owner, number]> = [],
  sign = 1,
): void {
  for (const [owner, sum] of sums) totals.set(owner, (totals.get(owner) ?? 0) + sign * sum);
}
