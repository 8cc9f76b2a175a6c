/** Chooses where a message goes: its queue, and the broker group of a repeat. */
import type { Clock, Random } from '../../runtime/mod.ts';
import type { MessageQueue } from '../messages/message.ts';
import { brokerForId, type QueueRoute, queueForKey, type TopicRoute } from '../session/route.ts';
import type { KeyTurn } from './key-turns.ts';
import type { SendPayload } from './send-payload.ts';

/** Selects the queue for a message by round robin, and skips queues that should be avoided. */
export class QueueChoice {
  readonly #random: Random;
  readonly #next = new Map<string, number>();

  constructor(random: Random) {
    this.#random = random;
  }

  /**
   * Returns the next queue whose broker is in none of the `avoided` sets. If there is no such queue,
   * tries again without the last set, and so on. Returns undefined if `queues` is empty.
   */
  choose(
    queues: readonly MessageQueue[],
    ...avoided: readonly ReadonlySet<string>[]
  ): MessageQueue | undefined {
    const [first] = queues;
    if (first === undefined) return undefined;
    for (let sets = avoided.length; sets > 0; sets--) {
      const queue = this.#chooseOutside(queues, avoided.slice(0, sets));
      if (queue !== undefined) return queue;
    }
    return queues[this.#turn(first.topic, queues.length)];
  }

  #chooseOutside(
    queues: readonly MessageQueue[],
    avoided: readonly ReadonlySet<string>[],
  ): MessageQueue | undefined {
    for (let tries = 0; tries < queues.length; tries++) {
      const queue = queues[this.#turn(queues[0]?.topic ?? '', queues.length)];
      if (queue !== undefined && !avoided.some((set) => set.has(queue.brokerName))) return queue;
    }
    return undefined;
  }

  #turn(topic: string, count: number): number {
    const turn = this.#next.get(topic) ?? this.#random.below(count);
    this.#next.set(topic, (turn + 1) % 0x7fff_ffff);
    return turn % count;
  }
}

/** How long lite topics stay assigned to a broker group after a send last saw it in the route. */
const ABSENCE_MS_MAX = 600_000;

interface Seen {
  readonly queues: QueueRoute;
  readonly ms: number;
}

/**
 * Chooses the broker group for a lite topic, as a proxy does. If a group disappears from the route, its
 * lite topics stay assigned to it for a while. If they moved to another group, new messages would
 * overtake those that still wait in the missing group.
 */
export class LiteRoutes {
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  /** The queues that were last seen in the route, by parent topic and broker group. */
  readonly #seen = new Map<string, Map<string, Seen>>();

  constructor(clock: Pick<Clock, 'monotonicMs'>) {
    this.#clock = clock;
  }

  /** Chooses the queue for a lite topic. The same rule applies to message groups. */
  queueFor(route: TopicRoute, key: string): MessageQueue | undefined {
    // A broker group that gets no message never has the topic, so no key must wait for it.
    if (route.isPredicted === true) return queueForKey(route, key);
    const ms = this.#clock.monotonicMs();
    const groups = this.#seen.get(route.topic) ?? new Map<string, Seen>();
    this.#seen.set(route.topic, groups);
    for (const queues of route.queues) groups.set(queues.brokerName, { queues, ms });
    for (const [name, seen] of groups) if (ms - seen.ms >= ABSENCE_MS_MAX) groups.delete(name);
    const queues = Array.from(groups.values(), (seen) => seen.queues);
    return queueForKey({ ...route, queues }, key);
  }
}

/**
 * Pins a message whose answer was lost to one broker group. Only that group can recognize a message that it
 * has stored already, so a retry on another group might store it twice.
 */
export class BrokerPin {
  /** False with `idempotent: false`, until a broker says that the topic is idempotent. */
  staysInDoubt: boolean;
  /** The pinned broker group. Undefined as long as the message may go to any group. */
  brokerName: string | undefined;
  /** For a message with a key: the queue that may have it already, although the key may have moved. */
  queueOfKey: MessageQueue | undefined;
  /** For a message with a key: its place among the unfinished sends of that key. */
  turn: KeyTurn | undefined;
  readonly #isIdempotent: boolean;
  readonly #payload: SendPayload;

  constructor(isIdempotent: boolean | undefined, payload: SendPayload) {
    this.staysInDoubt = isIdempotent !== false;
    this.#isIdempotent = isIdempotent === true;
    this.#payload = payload;
  }

  noteRoute(route: TopicRoute): void {
    const { givenId } = this.#payload;
    // The application may send its own id twice. Choose the group by id, so both sends go to one group.
    if (this.#isIdempotent && givenId !== undefined) {
      this.brokerName ??= brokerForId(route, givenId);
    }
  }

  /** Call it when the send has ended. */
  release(): void {
    this.turn?.end();
  }

  /** Call it after a try that may have stored the message in `queue`. */
  noteDoubt(queue: MessageQueue): void {
    if (this.staysInDoubt) this.brokerName = queue.brokerName;
  }
}
