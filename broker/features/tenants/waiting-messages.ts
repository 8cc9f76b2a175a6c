/**
 * Counts what delayed, timed and half messages will add when they are delivered. Each record is read
 * once. A message stops counting when delivery has moved past its position in the queue, so the
 * delivering code need not report each message.
 */
import {
  DELAY_PROPERTIES,
  feedsLightQueues,
  HALF_TOPIC,
  PROPERTY,
  type PropertyLookup,
  parseProperties,
  recallKey,
  SCHEDULE_TOPIC,
  TIMER_TOPIC,
  WAITING_TOPICS,
} from '../../../protocol/mod.ts';
import type { Runtime } from '../../../runtime/mod.ts';
import {
  type ConsumeQueue,
  QueueEntries,
  type QueueStore,
  type RetentionStore,
  type SearchStore,
} from '../../../store/mod.ts';
import type { BrokerConfig } from '../../config.ts';
import type { DelayProgress } from '../../send/delays/delay-progress.ts';
import {
  type RollConfig,
  readTimed,
  requestedMs,
  rollMsOf,
  slotOf,
  wantedRollMs,
} from '../../send/timers/timed-message.ts';
import { findMessage } from '../../storing/store-message.ts';
import type { Account, Accounts } from './accounts.ts';
import { type Counting, ITEMS_A_TURN } from './counting.ts';

const HOUR_MS = 3_600_000;
/** Properties that hold lists. Each item after the first adds an index or light queue entry. */
const LISTS = [
  { name: PROPERTY.KEYS, separator: ' ' },
  { name: PROPERTY.INNER_MULTI_DISPATCH, separator: ',' },
];
const ENTRY_BYTES = 20;
/** Steps are small: a record takes about 15 microseconds, and three counts can run in the same turn. */
const RECORDS_A_STEP = { min: 4, max: 128 };
/** Wait times are rounded up by at most this fraction, which limits the number of sums. */
const ROUNDING = 1 / 128;

export interface WaitingParts {
  readonly runtime: Pick<Runtime, 'clock'>;
  readonly config: RollConfig & Pick<BrokerConfig, 'enableLmq'>;
  readonly accounts: Accounts;
  readonly store: QueueStore & SearchStore & RetentionStore;
  readonly shares: { readonly isShared: boolean };
  readonly delays: DelayProgress;
  readonly timers: { facts(): { readonly lateMs: number } } | undefined;
  readonly halves: { readonly readEnd: number; logOffsetOf(queueOffset: number): number };
}

export interface Waiting {
  readonly owner: Account | undefined;
  /** The tenant whose share of the disk the messages take. */
  readonly payer: Account | undefined;
  messages: number;
  bytes: number;
  lightQueues?: Set<string>;
}

interface Followed {
  readonly ownership: number;
  next: number;
  /** The end of the queue at the last step. */
  seenEnd: number;
  /** The sums by position: by slot in the timer topic, and by queue offset in the other topics. */
  readonly sums: Map<number, Map<unknown, Waiting>>;
}

/** How many more times a message in the topic `storedIn` will be stored. */
export function copiesToCome(storedIn: string, properties: PropertyLookup): number {
  if (storedIn !== HALF_TOPIC) return Number(WAITING_TOPICS.includes(storedIn));
  for (const property of DELAY_PROPERTIES) if (properties.has(property)) return 2;
  return 1;
}

/** The room that one copy of a record of `size` bytes needs. */
export function copyBytesOf(size: number, properties: PropertyLookup): number {
  let bytes = size;
  for (const { name, separator } of LISTS) {
    const list = properties.get(name) ?? '';
    for (let at = list.indexOf(separator); at >= 0; at = list.indexOf(separator, at + 1)) {
      bytes += ENTRY_BYTES;
    }
  }
  return bytes;
}

/** A long timer is stored again (rolled) as it waits. Returns how many such copies exist at once. */
export function rollsToCome(
  config: WaitingParts['config'],
  properties: PropertyLookup,
  storedMs: number,
): number {
  const outMs = Number(properties.get(PROPERTY.TIMER_OUT_MS) ?? requestedMs(properties, storedMs));
  const windowMs = wantedRollMs(config);
  const keptCount = 1 + Math.ceil((config.fileReservedTime * HOUR_MS) / windowMs);
  return outMs > storedMs ? Math.min(Math.floor((outMs - storedMs) / windowMs), keptCount) : 0;
}

export class WaitingMessages {
  readonly #parts: WaitingParts;
  readonly #run = new QueueEntries();
  readonly #recalls: { sum: Waiting; logOffset: number }[] = [];
  #followed = new WeakMap<ConsumeQueue, Followed>();

  constructor(parts: WaitingParts) {
    this.#parts = parts;
    parts.store.observe({ onLost: () => void (this.#followed = new WeakMap()) });
  }

  /** The messages that wait in `queue`. Several counts may call this at the same time. */
  *findIn(queue: ConsumeQueue): Counting<Waiting[]> {
    if (queue.isRemoved) return [];
    yield* this.#follow(queue);
    const { sums } = this.#of(queue);
    const first = this.#firstPlace(queue);
    const found: Waiting[] = [];
    for (const [place, ofOwners] of sums) {
      if (place < first || this.#hasEnded(queue, place)) sums.delete(place);
      else found.push(...ofOwners.values());
      yield ofOwners.size;
    }
    return found;
  }

  *#follow(queue: ConsumeQueue): Counting {
    const { halves, shares, store } = this.#parts;
    const { name } = queue.topic;
    const end = Math.min(queue.maxOffset, name === HALF_TOPIC ? halves.readEnd : Infinity);
    this.#of(queue).seenEnd = queue.maxOffset;
    for (;;) {
      const { next, seenEnd } = this.#of(queue);
      const first = name === TIMER_TOPIC ? queue.minOffset : this.#firstPlace(queue);
      const from = Math.max(next, first);
      // If several tenants are active, a step reads just enough to keep up with the queue.
      const needed = shares.isShared ? 2 * (queue.maxOffset - seenEnd) : Infinity;
      this.#of(queue).seenEnd = queue.maxOffset;
      const countMax = Math.min(Math.max(needed, RECORDS_A_STEP.min), RECORDS_A_STEP.max);
      const count = Math.min(countMax, Math.min(end, queue.maxOffset) - from);
      if (count <= 0) return;
      yield (done) => store.coldReader.loadsRange(queue, { from, count, withRecords: true }, done);
      if (queue.isRemoved) return;
      if (this.#of(queue).next !== next) continue;
      if (!this.#read(queue, from, count)) return;
      yield* this.#subtractRecalled(queue);
      yield 2 * count;
      if (countMax < RECORDS_A_STEP.max) yield (done) => this.#waitsOneTurn(done);
    }
  }

  #waitsOneTurn(done: () => void): boolean {
    this.#parts.runtime.clock.endOfTurn(done);
    return true;
  }

  *#subtractRecalled(queue: ConsumeQueue): Counting {
    const { config, store } = this.#parts;
    const slotMs = config.timerPrecisionMs;
    for (const { logOffset, sum } of this.#recalls.splice(0)) {
      if (freesTimer(store, logOffset, slotMs, this.#firstPlace(queue) * slotMs)) sum.messages--;
      yield ITEMS_A_TURN / 8;
    }
  }

  /** Returns false if the entries must be repaired first. */
  #read(queue: ConsumeQueue, from: number, count: number): boolean {
    const { store } = this.#parts;
    const run = this.#run;
    const followed = this.#of(queue);
    const first = this.#firstPlace(queue);
    queue.entries(from, count, run);
    if (run.count === 0 && !store.isIntact(queue, from)) return false;
    followed.next = from + 1;
    for (let index = 0; index < run.count; index++) {
      followed.next = from + index + 1;
      const logOffset = run.logOffset(index);
      const isInLog =
        logOffset >= store.minOffset && logOffset + run.size(index) <= store.writtenEnd;
      if (!run.isMessage(index) || !isInLog || this.#hasEnded(queue, from + index)) continue;
      const place = this.#placeOf(queue, from + index, index, first);
      if (place >= first) this.#add(queue, place, from + index, index);
    }
    return true;
  }

  #placeOf(queue: ConsumeQueue, offset: number, index: number, first: number): number {
    if (queue.topic.name === HALF_TOPIC) return offset;
    if (queue.topic.name === SCHEDULE_TOPIC) return roundUp(offset, first);
    const { config, store } = this.#parts;
    const slotMs = config.timerPrecisionMs;
    const properties = this.#propertiesAt(index);
    const outMs = Number(properties?.get(PROPERTY.TIMER_OUT_MS));
    if (properties === undefined || !(outMs >= first * slotMs)) return -1;
    const rollMs = rollMsOf(properties, slotMs);
    const storedMs = store.storeTimeOf(queue, offset) ?? outMs;
    return roundUp(Math.floor(slotOf({ outMs, rollMs, storedMs }) / slotMs), first);
  }

  #add(queue: ConsumeQueue, place: number, offset: number, index: number): void {
    const { config, store } = this.#parts;
    const storedMs = store.storeTimeOf(queue, offset) ?? 0;
    const properties = this.#propertiesAt(index);
    if (properties === undefined) return;
    const sum = this.#sumAt(queue, place, properties);
    const copyBytes = copyBytesOf(this.#run.size(index), properties);
    sum.bytes += copyBytes * rollsToCome(config, properties, storedMs);
    if (queue.topic.isTimerTopic && properties.has(PROPERTY.TIMER_DELETE_UNIQUE_KEY)) {
      if (sum.owner === undefined || properties.has(PROPERTY.RECALL_REPEATED)) return;
      this.#recalls.push({ sum, logOffset: this.#run.logOffset(index) });
      return;
    }
    sum.messages++;
    sum.bytes += copyBytes * copiesToCome(queue.topic.name, properties);
    if (this.#hasLightQueues(properties)) this.#addLightQueues(sum, properties);
  }

  #addLightQueues(sum: Waiting, properties: PropertyLookup): void {
    const { accounts, store } = this.#parts;
    for (const name of properties.get(PROPERTY.INNER_MULTI_DISPATCH)?.split(',') ?? []) {
      // Remember names only for tenants with a limit, because that limit bounds their memory.
      const max = accounts.findOwner(name)?.liteTopics.max ?? Infinity;
      if (max === Infinity) continue;
      if (store.light.nextOffset(name) === 0) (sum.lightQueues ??= new Set()).add(name);
    }
  }

  /** Whether the message will go to light queues. If not, its list of queues was never validated. */
  #hasLightQueues(properties: PropertyLookup): boolean {
    const isAsked = this.#parts.config.enableLmq || properties.has(PROPERTY.LITE_TOPIC);
    return isAsked && feedsLightQueues(properties.get(PROPERTY.REAL_TOPIC) ?? '');
  }

  #sumAt(queue: ConsumeQueue, place: number, properties: PropertyLookup): Waiting {
    const { accounts } = this.#parts;
    const { sums } = this.#of(queue);
    const owner = accounts.findOfWaiting(properties);
    const payer = accounts.findPayerOfWaiting(properties);
    const key = payer === owner ? owner : `${owner?.timers.tenant} ${payer?.timers.tenant}`;
    const ofOwners = sums.get(place) ?? new Map<unknown, Waiting>();
    const sum = ofOwners.get(key) ?? { owner, payer, messages: 0, bytes: 0 };
    sums.set(place, ofOwners.set(key, sum));
    return sum;
  }

  #propertiesAt(index: number): PropertyLookup | undefined {
    return this.#parts.store.properties.find(this.#run.logOffset(index), this.#run.size(index));
  }

  /** The first slot or queue offset at which a message may still wait. */
  #firstPlace(queue: ConsumeQueue): number {
    const { config, delays, runtime, timers } = this.#parts;
    if (queue.topic.name === HALF_TOPIC) return queue.minOffset;
    if (queue.topic.name === SCHEDULE_TOPIC) {
      const next = Math.max(queue.minOffset, delays.next(queue.queueId + 1));
      return next < queue.maxOffset ? next : Infinity;
    }
    const deliveredMs = runtime.clock.wallMs() - (timers?.facts().lateMs ?? 0);
    return Math.floor(deliveredMs / config.timerPrecisionMs);
  }

  #hasEnded({ topic }: ConsumeQueue, offset: number): boolean {
    return topic.name === HALF_TOPIC && this.#parts.halves.logOffsetOf(offset) === Infinity;
  }

  #of(queue: ConsumeQueue): Followed {
    const { ownership } = this.#parts.accounts;
    const known = this.#followed.get(queue);
    if (known?.ownership === ownership) return known;
    const followed = { ownership, next: 0, seenEnd: 0, sums: new Map() };
    this.#followed.set(queue, followed);
    return followed;
  }
}

function roundUp(place: number, first: number): number {
  const step = 2 ** Math.floor(Math.log2(Math.max(1, (place - first) * ROUNDING)));
  return Math.ceil(place / step) * step;
}

/** If this many records share a key, the recall is ignored, and the timer counts until it is due. */
const HITS_MAX = 16;

type Store = SearchStore;

/**
 * Whether a recall frees one of a tenant's timers: it must be the first for its message, and the
 * message's slot must be `firstMs` or later.
 */
function freesTimer(store: Store, logOffset: number, slotMs: number, firstMs: number): boolean {
  const recall = findTimed(store, logOffset, slotMs);
  if (recall === undefined || recall.recalls !== recallKey(recall.topic, recall.key)) return false;
  const { key, outMs, topic } = recall;
  const endMs = Number.MAX_SAFE_INTEGER;
  const hits = store.keys.find({ topic: TIMER_TOPIC, key, hitsMax: HITS_MAX, beginMs: 0, endMs });
  if (hits.length >= HITS_MAX) return false;
  const earlier = hits
    .filter((offset) => offset < logOffset)
    .flatMap((offset) => findTimed(store, offset, slotMs) ?? [])
    .filter((one) => one.key === key && one.topic === topic && one.outMs === outMs)
    .filter((one) => !one.isRepeated && slotOf(one) >= firstMs);
  return earlier.length > 0 && earlier.every(({ recalls }) => recalls === undefined);
}

function findTimed(store: Store, logOffset: number, slotMs: number) {
  const record = findMessage(store, logOffset);
  if (record?.topic !== TIMER_TOPIC) return undefined;
  const properties = parseProperties(record.properties);
  const timed = readTimed(record, properties, slotMs);
  return timed && { ...timed, key: properties.get(PROPERTY.UNIQUE_KEY) ?? '' };
}
