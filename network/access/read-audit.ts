/**
 * Keeps the audit log of message reads small, but still covers every read. In each period, a reader's
 * first `SINGLE_READS_MAX` reads get one record each. Further reads are summarized per topic, as ranges
 * of offsets. Callers must report only authenticated readers and existing topics.
 */
import type { Clock, Timer } from '../../runtime/mod.ts';

const PERIOD_MS = 10_000;
const SINGLE_READS_MAX = 20;
const TOPICS_A_RECORD = 100;
/** Maximum number of ranges for one topic. Further queues share one range with the key `*`. */
const PLACES_MAX = 64;
/** The period ends early when this many topics and ranges are in memory. */
const ENTRIES_MAX = 100_000;

/** Maps a location, such as a queue, to the first and the last offset that were read there. */
export type ReadRanges = Map<string, readonly [first: number, last: number]>;

interface TopicSum {
  reads: number;
  readonly ranges: ReadRanges;
}

export type ReadSummary = readonly {
  readonly topic: string;
  readonly reads: number;
  readonly offsets: readonly string[];
}[];

export class ReadAudit<Reader> {
  readonly #clock: Clock;
  readonly #write: (reader: Reader, topics: ReadSummary) => void;
  readonly #readers = new Map<
    string,
    { readonly reader: Reader; readonly sums: Map<string, TopicSum>; reads: number }
  >();
  #entries = 0;
  #timer: Timer | undefined;

  constructor(clock: Clock, writeSummary: (reader: Reader, topics: ReadSummary) => void) {
    this.#clock = clock;
    this.#write = writeSummary;
  }

  /** Returns true if the caller must record the read itself, false if a summary will include it. */
  note(reader: Reader, topic: string, ranges: ReadRanges): boolean {
    if (this.#entries >= ENTRIES_MAX) this.flush();
    this.#timer ??= this.#clock.after(PERIOD_MS, () => this.flush());
    const key = JSON.stringify(reader);
    const own = this.#readers.get(key) ?? { reader, sums: new Map<string, TopicSum>(), reads: 0 };
    this.#readers.set(key, own);
    if (own.reads++ === 0) this.#entries++;
    if (own.reads <= SINGLE_READS_MAX) return true;
    const sum: TopicSum = own.sums.get(topic) ?? { reads: 0, ranges: new Map() };
    const before = own.sums.size + sum.ranges.size;
    own.sums.set(topic, sum);
    sum.reads++;
    for (const [place, [first, last]] of ranges) widenRange(sum.ranges, place, first, last);
    this.#entries += own.sums.size + sum.ranges.size - before;
    return false;
  }

  /** Ends the period. Call it before the process stops. */
  flush(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
    for (const { reader, sums } of this.#readers.values()) {
      const all = Array.from(sums, ([topic, { ranges, reads }]) => {
        return { topic, reads, offsets: showRanges(ranges) };
      });
      while (all.length > 0) this.#write(reader, all.splice(0, TOPICS_A_RECORD));
    }
    this.#readers.clear();
    this.#entries = 0;
  }
}

export function widenRange(ranges: ReadRanges, place: string, first: number, last = first): void {
  const key = ranges.has(place) || ranges.size < PLACES_MAX ? place : '*';
  const [low, high] = ranges.get(key) ?? [first, last];
  ranges.set(key, [Math.min(low, first), Math.max(high, last)]);
}

export function showRanges(ranges: ReadRanges): string[] {
  return Array.from(ranges, ([place, [first, last]]) =>
    first === last ? `${place}: ${first}` : `${place}: ${first}-${last}`,
  );
}
