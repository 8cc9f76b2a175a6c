/**
 * Recent rates: totals are sampled every ten seconds, and a rate is the difference between two samples.
 * No work is done per message.
 *
 * Bound: about forty numbers for each total. Only existing topics and groups have totals.
 */
import { assert, type Clock, endOfTurn, type Timer } from '../../runtime/mod.ts';
import type { Delivered, DeliveryCounts } from '../clients/delivery-counts.ts';
import type { BrokerConfig } from '../config.ts';
import type { TimerCounts } from '../send/timers/timer-counts.ts';
import type { SendCounts } from '../storing/send-counts.ts';
import type { Topic } from '../tables/topics/topic.ts';
import type { Topics } from '../tables/topics/topics.ts';

const SAMPLE_MS = 10_000;
/** Number of totals to sample in one turn: about a millisecond of work, which delays no request. */
const TOTALS_A_TURN = 500;
/**
 * Each time span has two numbers: how many samples to keep, and how many sampling rounds lie between
 * two samples. RocketMQ has the spans minute, hour and day. `tenMinutes` must be last, because most
 * histories leave it out by using a shorter array.
 */
const SPANS = { minute: [7, 1], hour: [7, 60], day: [25, 360], tenMinutes: [61, 1] } as const;

export type Span = keyof typeof SPANS;

export interface Total {
  /** RocketMQ's name of the statistic, such as `TOPIC_PUT_NUMS`. */
  readonly name: string;
  /** What is counted: a topic, `topic@group` or the cluster. */
  readonly key: string;
  readonly value: number;
  /** Only totals of the whole broker have the span `tenMinutes`, which needs the most memory. */
  readonly isOfBroker?: boolean;
}

/** Returns all current totals. If `key` is given, it may leave out the totals with other keys. */
type ReadTotals = (key?: string) => Iterable<Total>;

/**
 * The position of each span's ring buffer in the array of a `History`. Each ring has one spare slot. A
 * sampling round records its time first and its samples later, so the times can be one round ahead.
 */
const rings = new Map<string, { start: number; slots: number; every: number }>();
let slotCount = 0;
for (const [span, [length, every]] of Object.entries(SPANS)) {
  rings.set(span, { start: slotCount, slots: length + 1, every });
  slotCount += length + 1;
}
const slotCountOfTopics = rings.get('tenMinutes')?.start ?? slotCount;

/** The samples of one total. They are plain numbers, not objects, because there are millions. */
class History {
  readonly #samples: number[];
  /** The last sampling round before this total existed. `beginMs` is the time of that round. */
  readonly beginRound: number;
  readonly beginMs: number;
  readonly midnights: [number, number] = [0, 0];
  round = 0;

  constructor(beginRound: number, beginMs: number, isOfBroker: boolean) {
    this.#samples = Array<number>(isOfBroker ? slotCount : slotCountOfTopics).fill(0);
    this.beginRound = beginRound;
    this.beginMs = beginMs;
  }

  add(value: number, round: number): void {
    this.round = round;
    for (const { start, slots, every } of rings.values()) {
      if (round % every > 0 || start >= this.#samples.length) continue;
      this.#samples[start + ((round / every) % slots)] = value;
    }
  }

  /** Returns the sample from `round`, which must be a recent sampling round of this span. */
  at(span: Span, round: number): number {
    const ring = rings.get(span);
    assert(ring !== undefined && ring.start < this.#samples.length, 'a span that the total has');
    return this.#samples[ring.start + ((round / ring.every) % ring.slots)] ?? 0;
  }
}

export interface Rate {
  readonly sum: number;
  readonly perSecond: number;
}

export class Statistics {
  readonly #clock: Clock;
  readonly #readTotals: ReadTotals;
  /** Keyed by topic or cluster, then by `idOf`, so that deleting a topic needs no search. */
  readonly #histories = new Map<string, Map<string, History>>();
  /** The start time of each sampling round. */
  readonly #times = new History(0, 0, true);
  #round = 0;
  #formerMs: number;
  #day: number | undefined;
  #timer: Timer | undefined;

  constructor(clock: Clock, readTotals: ReadTotals) {
    this.#clock = clock;
    this.#readTotals = readTotals;
    this.#formerMs = clock.monotonicMs();
  }

  start(): void {
    void this.sample();
    this.#timer = this.#clock.every(SAMPLE_MS, () => void this.sample());
  }

  stop(): void {
    this.#timer?.cancel();
  }

  async sample(): Promise<void> {
    const atMs = this.#clock.monotonicMs();
    this.#round++;
    this.#times.add(atMs, this.#round);
    const day = new Date(this.#clock.wallMs()).getDate();
    const isMidnight = this.#day !== undefined && day !== this.#day;
    this.#day = day;
    let inTurn = 0;
    for (const total of this.#readTotals()) {
      if (++inTurn % TOTALS_A_TURN === 0) await endOfTurn(this.#clock);
      const history = this.#find(total.name, total.key) ?? this.#add(total);
      if (isMidnight) history.midnights.splice(0, 2, total.value, history.midnights[0]);
      history.add(total.value, this.#round);
    }
    this.#formerMs = atMs;
    await this.#dropMissing(this.#round);
  }

  forgetTopic(topic: string): void {
    this.#histories.delete(topic);
  }

  /** The total at the last midnight (`back` 0) or the one before (1); 0 if the broker was down. */
  atMidnight(name: string, key: string, back: 0 | 1): number {
    return this.#find(name, key)?.midnights[back] ?? 0;
  }

  /** Whether this total exists, even if it has not been sampled yet. */
  knows(name: string, key: string): boolean {
    if (this.#find(name, key) !== undefined) return true;
    for (const total of this.#readTotals(key)) {
      if (total.name === name && total.key === key) return true;
    }
    return false;
  }

  /** The rate over the last `back` samples of a time span; undefined if the total is unknown. */
  rate(name: string, key: string, span: Span, back = Number.MAX_SAFE_INTEGER): Rate | undefined {
    const history = this.#find(name, key);
    if (history === undefined) return undefined;
    const { round } = history;
    const [length, every] = SPANS[span];
    const first = (Math.floor(round / every) - Math.min(back, length - 1)) * every;
    const isSampled = first > history.beginRound;
    const sum = history.at('minute', round) - (isSampled ? history.at(span, first) : 0);
    const firstMs = isSampled ? this.#times.at(span, first) : history.beginMs;
    const seconds = (this.#times.at('minute', round) - firstMs) / 1000;
    return { sum, perSecond: seconds > 0 ? sum / seconds : 0 };
  }

  /** The increase over the last minute. Unlike `rate`, it includes what is not sampled yet. */
  recentSum(name: string, key: string): number {
    const history = this.#find(name, key);
    const sampled = history?.at('minute', history.round) ?? 0;
    const current = [...this.#readTotals(key)].find((it) => it.name === name && it.key === key);
    return (this.rate(name, key, 'minute')?.sum ?? 0) + (current?.value ?? sampled) - sampled;
  }

  #find(name: string, key: string): History | undefined {
    return this.#histories.get(topicOf(key))?.get(idOf(name, key));
  }

  #add({ name, key, isOfBroker = false }: Total): History {
    const history = new History(this.#round - 1, this.#formerMs, isOfBroker);
    const histories = this.#histories.get(topicOf(key)) ?? new Map<string, History>();
    this.#histories.set(topicOf(key), histories.set(idOf(name, key), history));
    return history;
  }

  async #dropMissing(round: number): Promise<void> {
    let inTurn = 0;
    for (const [topic, histories] of this.#histories) {
      for (const [id, history] of histories) {
        if (history.round < round) histories.delete(id);
        if (++inTurn % TOTALS_A_TURN === 0) await endOfTurn(this.#clock);
      }
      if (this.#histories.get(topic)?.size === 0) this.#histories.delete(topic);
    }
  }
}

function topicOf(key: string): string {
  const at = key.indexOf('@');
  return at < 0 ? key : key.slice(0, at);
}

function idOf(name: string, key: string): string {
  return `${name} ${key}`;
}

export interface Counted {
  readonly config: BrokerConfig;
  readonly topics: Topics;
  readonly sent: SendCounts;
  readonly delivered: DeliveryCounts;
  readonly timerCounts: TimerCounts;
}

/**
 * Yields all totals that rates are computed from.
 * If `key` is given, yields only the totals of the broker and the totals with this key.
 */
export function* totals(counted: Counted, key?: string): Generator<Total> {
  const { topics, delivered } = counted;
  yield* totalsOfBroker(counted);
  if (key === undefined) {
    for (const topic of topics.all()) if (topic.messagesIn !== 0) yield* totalsOfTopic(topic);
    for (const pair of delivered.all()) yield* totalsOfGroup(pair);
    return;
  }
  const topic = topics.find(key);
  if (topic !== undefined && topic.messagesIn !== 0) yield* totalsOfTopic(topic);
  const at = key.indexOf('@');
  const pair = at < 0 ? undefined : delivered.find(key.slice(0, at), key.slice(at + 1));
  if (pair !== undefined) yield* totalsOfGroup(pair);
}

function totalsOfBroker({ config, sent, delivered, timerCounts }: Counted): Total[] {
  let arrived = 0;
  let left = 0;
  for (const [, count] of timerCounts.all()) {
    arrived += count.arrived;
    left += count.delivered;
  }
  const values = {
    BROKER_PUT_NUMS: sent.messages,
    BROKER_GET_NUMS: delivered.messages,
    BROKER_FOUND: delivered.found,
    BROKER_MISSED: delivered.missed,
    BROKER_PULLS: delivered.found + delivered.missed,
    TIMER_ENQUEUED: arrived,
    TIMER_DEQUEUED: left,
  };
  const key = config.brokerClusterName;
  return Object.entries(values).map(([name, value]) => ({ name, key, value, isOfBroker: true }));
}

function* totalsOfTopic({ name, messagesIn, bytesIn }: Topic): Generator<Total> {
  yield { name: 'TOPIC_PUT_NUMS', key: name, value: messagesIn };
  yield { name: 'TOPIC_PUT_SIZE', key: name, value: bytesIn };
}

function* totalsOfGroup(pair: Delivered): Generator<Total> {
  const { topic, group, messages, bytes, sentBack } = pair;
  const key = `${topic}@${group}`;
  yield { name: 'GROUP_GET_NUMS', key, value: messages };
  yield { name: 'GROUP_GET_SIZE', key, value: bytes };
  if (sentBack > 0) yield { name: 'SNDBCK_PUT_NUMS', key, value: sentBack };
}
