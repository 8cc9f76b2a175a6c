/** "Did you mean …?": finds the name that was probably meant by a misspelt name. */

/** The most similar of `names`, if at most about one letter in four differs. */
export function findNearest(name: string, names: Iterable<string>): string | undefined {
  const wanted = name.toLowerCase();
  let nearest: string | undefined;
  let best = Math.max(1, Math.floor(name.length / 4)) + 1;
  for (const candidate of names) {
    if (Math.abs(candidate.length - wanted.length) >= best) continue;
    const other = candidate.toLowerCase();
    if (countMissing(wanted, other) >= best) continue;
    const distance = editDistance(wanted, other, best);
    if (distance < best) {
      best = distance;
      nearest = candidate;
    }
  }
  return nearest;
}

const letterCounts = new Int32Array(128);

/** Counts the letters of `from` that `to` lacks. This is a fast lower bound of the edit distance. */
function countMissing(from: string, to: string): number {
  letterCounts.fill(0);
  for (let at = 0; at < to.length; at++) (letterCounts[to.charCodeAt(at) % 128] as number)++;
  let missing = 0;
  for (let at = 0; at < from.length; at++) {
    if ((letterCounts[from.charCodeAt(at) % 128] as number)-- <= 0) missing++;
  }
  return missing;
}

/**
 * Number of letters to insert, remove, change or swap with a neighbour to get from `from` to `to`.
 * It may stop counting at `limit`.
 */
function editDistance(from: string, to: string, limit: number): number {
  let beforeLast: number[] = [];
  let last = Array.from({ length: to.length + 1 }, (_, index) => index);
  for (let row = 1; row <= from.length; row++) {
    const current = [row];
    for (let column = 1; column <= to.length; column++) {
      const changed = from[row - 1] === to[column - 1] ? 0 : 1;
      const swapped = from[row - 1] === to[column - 2] && from[row - 2] === to[column - 1];
      current[column] = Math.min(
        (last[column] ?? 0) + 1,
        (current[column - 1] ?? 0) + 1,
        (last[column - 1] ?? 0) + changed,
        swapped ? (beforeLast[column - 2] ?? 0) + 1 : Number.POSITIVE_INFINITY,
      );
    }
    if (current.every((distance) => distance >= limit)) return limit;
    beforeLast = last;
    last = current;
  }
  return last[to.length] ?? 0;
}
