/**
 * Finds the messages that a broker acknowledged or delivered and that are not in its queues in the
 * end.
 */

export interface Placed {
  readonly queueId: number;
  readonly queueOffset: number;
  readonly body: string;
  /** For a stored message: the time from its creation until the broker stored it. */
  readonly ageMs?: number;
}

/** The messages that clients know of, and those stored at the end of the run. */
export interface MessageRecords {
  /** All readable messages, in the order of reading. */
  readonly stored: readonly Placed[];
  /** What the broker acknowledged. */
  readonly acknowledged: readonly Placed[];
  /** What consumers received. */
  readonly seen: readonly Placed[];
}

/** The promises that were not kept, each as a sentence. */
export function brokenPromises({ stored, acknowledged, seen }: MessageRecords): string[] {
  const bodies = new Map(stored.map((message) => [placeOf(message), message.body]));
  const missing = (expected: readonly Placed[], what: string): string[] =>
    expected
      .filter((message) => bodies.get(placeOf(message)) !== message.body)
      .map((message) => {
        const is = shown(bodies.get(placeOf(message)));
        return `${shown(message.body)}, ${what} at ${placeOf(message)}: there is ${is}`;
      });
  return [...gaps(stored), ...missing(acknowledged, 'acknowledged'), ...missing(seen, 'received')];
}

/** Offsets of a queue follow each other from 0 on. */
function gaps(stored: readonly Placed[]): string[] {
  const next = new Map<number, number>();
  return stored.flatMap(({ queueId, queueOffset }) => {
    const expected = next.get(queueId) ?? 0;
    next.set(queueId, queueOffset + 1);
    return queueOffset === expected
      ? []
      : [`queue ${queueId}: offset ${queueOffset} follows ${expected - 1}`];
  });
}

function placeOf({ queueId, queueOffset }: Placed): string {
  return `${queueId}@${queueOffset}`;
}

/** The first words of the body; the rest is padding. */
function shown(body: string | undefined): string {
  return body === undefined ? 'nothing' : `"${body.slice(0, 20).trimEnd()}"`;
}
