/**
 * Measures the lag of groups per topic. All lag metrics of a scrape share one measurement.
 *
 * Groups without members are measured too. Otherwise an alert would end when the last consumer crashes.
 *
 * Bounds: for those groups, at most `WITHOUT_MEMBERS_MAX` pairs of group and topic are measured, the
 * most recently emptied groups first. A measurement reads the log at most `READS_MAX` times to find the
 * age of messages. Store times are cached, so a group that does not advance costs no reads.
 *
 * A scrape waits for the disk, but not for tiered storage. Until the time of a tiered message is known,
 * the time of the first message in the log is used instead.
 */
import { isRetryTopic, isSystemGroup, isSystemTopic } from '../../protocol/mod.ts';
import type { Clock } from '../../runtime/mod.ts';
import type { ConsumeQueue, SearchStore } from '../../store/mod.ts';
import type { SubscriptionGroups } from '../tables/groups/subscription-groups.ts';
import type { Topic } from '../tables/topics/topic.ts';
import type { Topics } from '../tables/topics/topics.ts';
import { type Consumers, topicsOfMembers } from './consumers.ts';
import { isSubscribed, type ProgressParts, progressIn } from './progress.ts';

const WITHOUT_MEMBERS_MAX = 20_000;
const READS_MAX = 5000;
/** This many lags are measured together, and share their waits for the disk. */
const LAGS_A_STEP = 32;
const REMEMBERED_MAX = 100_000;
/** Limits chosen so that an offset and a queue id together fit into one safe integer. */
const OFFSETS = 2 ** 36;
const QUEUE_IDS = 2 ** 17;
/** A measurement is reused for this time, because a scrape reads one metric after the other. */
const VALID_MS = 1000;

/** Lag in queues without ordinary offsets. Both methods yield undefined where they should pause. */
export interface OtherLags {
  all(): Generator<{ group: string; parent: string; messages: number } | undefined>;
  recent(group: string): Generator<undefined, OtherLag | undefined>;
}

interface OtherLag {
  /** The topic under which the lag is shown. */
  readonly parent: string;
  readonly messages: number;
  readonly oldest: readonly { readonly earliestUnconsumedTimestamp: number }[];
}

export interface Lag {
  readonly labels: Readonly<Record<'consumer_group' | 'topic' | 'is_retry' | 'is_system', string>>;
  readonly hasMembers: boolean;
  /** The number of uncommitted messages. `inflight` counts those that were delivered. */
  readonly messages: number;
  readonly inflight: number;
  /** Age of the oldest message that is not committed; undefined if not yet known. */
  readonly latencyMs: number | undefined;
  /** Age of the oldest message that is not delivered. */
  readonly queueingMs: number | undefined;
}

export interface LagParts extends ProgressParts {
  readonly clock: Clock;
  readonly topics: Topics;
  readonly groups: SubscriptionGroups;
  readonly consumers: Consumers;
  readonly store: SearchStore;
}

interface Reader {
  readonly group: string;
  readonly topic: Topic;
  readonly hasMembers: boolean;
}

/** A step is a reader or a pause (`undefined`). Pauses are needed, as many groups have no reader. */
type Step = Reader | undefined;

/** One measurement. It is computed lazily, as its results are read. */
interface Measurement {
  readonly lags: Lag[];
  readonly rest: Iterator<Step, void>;
  /** The readers to measure next, and the disk read that they wait for. */
  next: Reader[];
  load: Promise<void> | undefined;
  atMs: number;
  groupsLeftOut: number;
}

export class Lags {
  readonly #parts: LagParts;
  readonly #times: StoreTimes;
  #last: Measurement | undefined;

  constructor(parts: LagParts) {
    this.#parts = parts;
    this.#times = new StoreTimes(parts.store);
  }

  /**
   * Measures each lag on demand, so that a scrape may pause between any two steps. If the caller does
   * not await a yielded promise, the next step blocks on the disk.
   */
  *all(): Generator<Lag | undefined | Promise<void>, void> {
    const measurement = this.#current();
    const { lags } = measurement;
    for (let at = 0; at < lags.length || this.#measureNext(measurement);) {
      if (at < lags.length) yield lags[at++];
      else yield* pausesOf(measurement);
    }
  }

  /** Finishes the measurement, yielding after each step, and returns the number of omitted groups. */
  *countGroupsLeftOut(): Generator<undefined | Promise<void>, number> {
    const measurement = this.#current();
    while (this.#measureNext(measurement)) yield* pausesOf(measurement);
    return measurement.groupsLeftOut;
  }

  #current(): Measurement {
    const atMs = this.#parts.clock.monotonicMs();
    if (this.#last !== undefined && atMs - this.#last.atMs < VALID_MS) return this.#last;
    this.#times.begin();
    const measurement: Measurement = {
      lags: [],
      rest: this.#measure(() => measurement.groupsLeftOut++),
      next: [],
      load: undefined,
      atMs,
      groupsLeftOut: 0,
    };
    this.#last = measurement;
    return measurement;
  }

  /** Returns false if nothing is left to measure. */
  #measureNext(measurement: Measurement): boolean {
    const { clock } = this.#parts;
    const { load, next } = measurement;
    if (load === undefined) {
      const { done = false, value } = measurement.rest.next();
      if (done && next.length === 0) return false;
      measurement.atMs = clock.monotonicMs();
      if (value) next.push(value);
      if (!done && next.length < LAGS_A_STEP) return true;
    }
    this.#measureAll(measurement);
    return true;
  }

  /** Measures the readers in `next`. A retry after a background read blocks, and throws disk errors. */
  #measureAll(measurement: Measurement): void {
    const { clock, store } = this.#parts;
    const { load, next } = measurement;
    const measure = (): Lag[] => {
      const readers = next.filter(({ topic }) => !topic.stored.isRemoved);
      return store.readEach(readers, (reader) => this.#lagOf(reader));
    };
    const found = load === undefined ? store.whenLoaded(measure) : measure();
    measurement.atMs = clock.monotonicMs();
    measurement.load = found instanceof Promise ? found.then(ignore, ignore) : undefined;
    if (found instanceof Promise) return;
    measurement.lags.push(...found);
    measurement.next = [];
  }

  *#measure(leaveOut: () => void): Generator<Step, void> {
    const { consumers, offsets } = this.#parts;
    // Avoids duplicate series, because a group may leave and join again between two steps.
    const measured = new Set<string>();
    for (const group of consumers.all()) {
      const { name } = group;
      if (measured.has(name)) continue;
      measured.add(name);
      const subscriptions = topicsOfMembers(group);
      const topics = offsets.topicsOf(name);
      const wanted =
        subscriptions.size === 0
          ? topics
          : topics.filter((topic) => isSubscribed(subscriptions, name, topic));
      yield undefined;
      yield* this.#readersOf(name, wanted, true);
    }
    yield* this.#withoutMembers(measured, leaveOut);
  }

  *#withoutMembers(measured: ReadonlySet<string>, leaveOut: () => void): Generator<Step, void> {
    const { consumers, groups, offsets } = this.#parts;
    const left = consumers.left();
    let count = 0;
    for (const group of eachOnce([...left.keys()].toReversed(), [...offsets.groups()])) {
      yield undefined;
      if (isSystemGroup(group) || measured.has(group)) continue;
      if (groups.peek(group) === undefined) continue;
      const subscribed = left.get(group);
      const topics = offsets
        .topicsOf(group)
        .filter((topic) => subscribed === undefined || isSubscribed(subscribed, group, topic));
      if (count + topics.length > WITHOUT_MEMBERS_MAX) {
        leaveOut();
        continue;
      }
      for (const reader of this.#readersOf(group, topics, false)) {
        count++;
        yield reader;
      }
    }
  }

  *#readersOf(group: string, topics: readonly string[], hasMembers: boolean): Generator<Reader> {
    for (const name of topics) {
      const topic = this.#parts.topics.find(name);
      if (topic !== undefined) yield { group, topic, hasMembers };
    }
  }

  #lagOf({ group, hasMembers, topic }: Reader): Lag {
    const { clock, store } = this.#parts;
    let messages = 0;
    let inflight = 0;
    const nowMs = clock.wallMs();
    const uncommitted = new Oldest(nowMs);
    const undelivered = new Oldest(nowMs);
    store.readEach(progressIn(this.#parts, topic, group), (progress) => {
      const { brokerOffset, consumerOffset, oldestOffset, pullOffset, queue } = progress;
      messages += brokerOffset - consumerOffset;
      inflight += pullOffset - consumerOffset;
      uncommitted.see(this.#times.find(queue, oldestOffset, hasMembers));
      if (hasMembers) undelivered.see(this.#times.find(queue, pullOffset, true));
    });
    const latencyMs = uncommitted.ageMs;
    const queueingMs = undelivered.ageMs;
    const labels = {
      consumer_group: group,
      topic: topic.name,
      is_retry: String(isRetryTopic(topic.name)),
      is_system: String(isSystemTopic(topic.name) || isSystemGroup(group)),
    };
    return { labels, hasMembers, messages, inflight, latencyMs, queueingMs };
  }
}

/** Yields until no load is running. Another scrape may start a new load while this scrape waits. */
function* pausesOf(measurement: Measurement): Generator<undefined | Promise<void>> {
  let load: Promise<void> | undefined;
  do yield (load = measurement.load);
  while (measurement.load !== undefined && measurement.load !== load);
}

function ignore(): void {}

function* eachOnce(few: readonly string[], many: readonly string[]): Generator<string> {
  const seen = new Set(few);
  yield* few;
  for (const name of many) if (!seen.has(name)) yield name;
}

/** The age of the oldest message; undefined if any age is unknown. */
class Oldest {
  readonly #nowMs: number;
  ageMs: number | undefined = 0;

  constructor(nowMs: number) {
    this.#nowMs = nowMs;
  }

  see(storedMs: number | 'none' | undefined): void {
    if (storedMs === 'none' || this.ageMs === undefined) return;
    this.ageMs = storedMs === undefined ? undefined : Math.max(this.ageMs, this.#nowMs - storedMs);
  }
}

class StoreTimes {
  readonly #store: LagParts['store'];
  /**
   * Cached store times, by topic and position. A map for each queue would need much more memory. When
   * the cache is full, the times that the last measurement did not use are dropped.
   */
  #known = new Map<ConsumeQueue['topic'], Map<number, number>>();
  #older = new Map<ConsumeQueue['topic'], Map<number, number>>();
  #count = 0;
  #readsLeft = 0;

  constructor(store: LagParts['store']) {
    this.#store = store;
  }

  begin(): void {
    this.#readsLeft = READS_MAX;
    this.#older = new Map();
    if (this.#count < REMEMBERED_MAX) return;
    this.#older = this.#known;
    this.#known = new Map();
    this.#count = 0;
  }

  /**
   * The store time of the first existing message from `offset` on; `none` at the end of the queue.
   * Undefined if the time is not cached and no reads are left. `isUrgent` ignores the limit on reads.
   */
  find(queue: ConsumeQueue, offset: number, isUrgent: boolean): number | 'none' | undefined {
    if (offset >= queue.maxOffset) return 'none';
    const at = Math.max(offset, queue.servedFrom);
    if (at >= queue.maxOffset) return 'none';
    const position = (at % OFFSETS) * QUEUE_IDS + queue.queueId;
    const known = this.#known.get(queue.topic)?.get(position);
    if (known !== undefined) return known;
    const time = this.#older.get(queue.topic)?.get(position) ?? this.#read(queue, at, isUrgent);
    if (time === 'tiered') return this.#store.times.tieredUntilMs;
    if (typeof time === 'number') this.#remember(queue, position, time);
    return time;
  }

  #read(queue: ConsumeQueue, offset: number, isUrgent: boolean) {
    if (!isUrgent && this.#readsLeft <= 0) return undefined;
    const time = this.#store.times.find(queue, offset);
    if (!isUrgent && time !== 'tiered') this.#readsLeft--;
    return time ?? 'none';
  }

  #remember({ topic }: ConsumeQueue, position: number, time: number): void {
    const times = this.#known.get(topic) ?? new Map<number, number>();
    this.#known.set(topic, times.set(position, time));
    this.#count++;
  }
}
