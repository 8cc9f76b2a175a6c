/** Merges the log lines of several pods by time. */

export interface PodLogLine {
  readonly pod: string;
  readonly line: string;
}

/** The lines of one pod, in their original order. */
export interface PodLog {
  readonly pod: string;
  readonly lines: readonly string[];
}

const TIME = /"time":"([^"]+)"/;

/**
 * Sorts the lines by time. The lines of one pod keep their order even if its clock went back. A line
 * without a time, as in a stack trace, stays after the line before it.
 */
export function merged(logs: readonly PodLog[]): PodLogLine[] {
  const timed = logs.flatMap(({ pod, lines }) => {
    let latestMs = Number.NEGATIVE_INFINITY;
    return lines.map((line) => {
      const timeMs = Date.parse(TIME.exec(line)?.[1] ?? '');
      if (timeMs > latestMs) latestMs = timeMs;
      return { pod, line, timeMs: latestMs };
    });
  });
  return timed
    .toSorted((left, right) =>
      left.timeMs < right.timeMs ? -1 : Number(left.timeMs > right.timeMs),
    )
    .map(({ pod, line }) => ({ pod, line }));
}

export function lastOfAll(logs: readonly PodLog[], count: number): PodLogLine[] {
  return count === 0 ? [] : merged(logs).slice(-count);
}
