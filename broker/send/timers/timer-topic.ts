/**
 * Decides which messages wait for a delivery time. They are stored in RocketMQ's timer topic; their
 * properties contain the real topic and queue, and the slot of the time.
 */
import {
  Failure,
  PROPERTY,
  type PropertyList,
  type PropertyLookup,
  TIMER_TOPIC,
} from '../../../protocol/mod.ts';
import { BoundedMap, type Clock } from '../../../runtime/mod.ts';
import type { BrokerConfig } from '../../config.ts';
import {
  type Destination,
  ownTopic,
  requireDeliverable,
  setRealQueue,
  type Target,
} from '../../storing/waiting.ts';
import type { Topics } from '../../tables/topics/topics.ts';
import { outOf, requestedMs, setRollTime, timeRequest } from './timed-message.ts';

export interface TimedDestination extends Destination {
  /** The start of the message's slot. The message can be recalled until then. */
  readonly outMs: number;
}

interface OwnersPort {
  readonly all: ReadonlyMap<string, unknown>;
  findOwner(topic: string): { readonly name: string } | undefined;
}

export interface TimerTopicParts {
  readonly clock: Clock;
  readonly config: BrokerConfig;
  readonly topics: Topics;
  readonly tenants: OwnersPort;
}

const SLOTS_MAX = 16_384;
const OLD_TIMER_PROPERTIES = [
  PROPERTY.TIMER_DELAY_SECONDS,
  PROPERTY.TIMER_DELIVER_MS,
  PROPERTY.TIMER_OUT_MS,
  PROPERTY.TIMER_DELETE_UNIQUE_KEY,
];

export class TimerTopic {
  readonly #parts: TimerTopicParts;
  readonly #shares: SlotShares;

  constructor(parts: TimerTopicParts) {
    this.#parts = parts;
    const queueEnd = () => ownTopic(parts.topics, TIMER_TOPIC).stored.queue(0).nextOffset;
    this.#shares = new SlotShares(parts.config, parts.tenants, queueEnd);
  }

  require(properties: PropertyLookup): void {
    const request = timeRequest(properties);
    if (request === undefined) return;
    const { clock, config } = this.#parts;
    const nowMs = clock.wallMs();
    const dueMs = requestedMs(properties, nowMs);
    if (!config.timerWheelEnable) {
      const remark =
        'Cannot store the message: it has a delivery time, and timerWheelEnable is false';
      throw new Failure('UnfitMessage', remark);
    }
    if (Number.isNaN(dueMs)) {
      refuse(`its property ${request} is "${properties.get(request)}", expected a whole number`);
    }
    if (dueMs - nowMs > config.timerMaxDelaySec * 1000) {
      const seconds = Math.ceil((dueMs - nowMs) / 1000);
      refuse(
        `its delay is ${seconds} seconds (property ${request}), limit is timerMaxDelaySec, ${config.timerMaxDelaySec}`,
      );
    }
    if (dueMs <= nowMs && properties.has(PROPERTY.TIMER_DELETE_UNIQUE_KEY)) {
      refuse('it takes back another one, whose time has passed');
    }
  }

  /** Like `route`, with a delay that replaces whatever timer the message had before. */
  routeAfter(
    delayMs: number,
    target: Target,
    properties: PropertyList,
  ): TimedDestination | undefined {
    for (const name of OLD_TIMER_PROPERTIES) properties.delete(name);
    return this.route(target, properties.set(PROPERTY.TIMER_DELAY_MS, String(delayMs)));
  }

  /** Call `require` first. Updates `properties`, or returns undefined if the message need not wait. */
  route(target: Target, properties: PropertyList): TimedDestination | undefined {
    if (timeRequest(properties) === undefined) return undefined;
    const { clock, config, topics } = this.#parts;
    const nowMs = clock.wallMs();
    const dueMs = requestedMs(properties, nowMs);
    if (!(dueMs > nowMs)) return undefined;
    requireDeliverable(target.topic);
    const askedMs = outOf(dueMs, config.timerPrecisionMs);
    // Never move a recall to another slot: it must be in the slot of its message.
    const isRecall = properties.has(PROPERTY.TIMER_DELETE_UNIQUE_KEY);
    const outMs = isRecall ? askedMs : this.#shares.take(target.topic.name, askedMs);
    properties.set(PROPERTY.TIMER_OUT_MS, String(outMs));
    setRealQueue(properties, target);
    setRollTime(properties, config, nowMs);
    return {
      topic: ownTopic(topics, TIMER_TOPIC),
      queueId: 0,
      properties: properties.bytes(),
      outMs,
    };
  }
}

function refuse(why: string): never {
  throw new Failure('IllegalMessage', `Cannot store the message: ${why}`);
}

/**
 * Limits the number of timed messages that one tenant has in a slot. Slots are delivered in order, so a
 * crowded slot would delay the messages of all tenants. Excess messages go to the next slot with room.
 *
 * Each tenant has counts for at most `SLOTS_MAX` slots; the oldest is dropped. The counts are not
 * saved.
 */
class SlotShares {
  readonly #config: BrokerConfig;
  readonly #tenants: OwnersPort;
  readonly #counts = new Map<string, Map<number, number>>();
  /** The slot counts of the last message's tenant. The message is counted once it is stored. */
  #lastCounts: Map<number, number> | undefined;
  #lastSlotMs = 0;
  #lastEnd = 0;
  readonly #queueEnd: () => number;

  constructor(config: BrokerConfig, tenants: OwnersPort, queueEnd: () => number) {
    this.#queueEnd = queueEnd;
    this.#config = config;
    this.#tenants = tenants;
  }

  /** Returns the start of the slot for a message that asks for the slot at `outMs`. */
  take(topic: string, outMs: number): number {
    const { tenantTimersPerSecond, timerPrecisionMs } = this.#config;
    const isShared = this.#tenants.all.size > 1 && tenantTimersPerSecond > 0;
    this.#countLast();
    const owner = isShared ? this.#tenants.findOwner(topic) : undefined;
    if (owner === undefined) return outMs;
    const counts = this.#counts.get(owner.name) ?? new BoundedMap<number, number>(SLOTS_MAX);
    if (counts.size === 0) this.#counts.set(owner.name, counts);
    const countMax = (tenantTimersPerSecond * timerPrecisionMs) / 1000;
    let slotMs = outMs;
    while ((counts.get(slotMs) ?? 0) >= countMax) slotMs += timerPrecisionMs;
    this.#lastCounts = counts;
    this.#lastSlotMs = slotMs;
    this.#lastEnd = this.#queueEnd();
    return slotMs;
  }

  #countLast(): void {
    const counts = this.#lastCounts;
    this.#lastCounts = undefined;
    if (counts === undefined || this.#queueEnd() <= this.#lastEnd) return;
    counts.set(this.#lastSlotMs, (counts.get(this.#lastSlotMs) ?? 0) + 1);
  }
}
