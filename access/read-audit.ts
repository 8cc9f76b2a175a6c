/**
 * Bounds the records of who has read which messages, without dropping a read. In each period, the first
 * reads of a reader get a record each. Later reads are summed up for each topic, with ranges that
 * contain all their offsets. Callers name only readers that have signed in, and topics that exist.
 */
import type { Clock, Timer } from '../runtime/mod.ts';

const PERIOD_MS = 10_000;
const SINGLE_READS_MAX = 20;
const TOPICS_A_RECORD = 100;
/** Further places of a topic share the range of `*`. */
const PLACES_MAX = 64;
/** With this many topics and ranges in memory, the period ends early. */
const ENTRIES_MAX = 100_000;

/** The first and the last offset, by a place such as a queue. */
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

  /** Returns whether the caller must record the read itself. Otherwise a summary will have it. */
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

/** Such as `queue 3: 10-41`. */
export function showRanges(ranges: ReadRanges): string[] {
  return Array.from(ranges, ([place, [first, last]]) =>
    first === last ? `${place}: ${first}` : `${place}: ${first}-${last}`,
  );
}
