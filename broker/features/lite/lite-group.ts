/**
 * The clients of one group, and the lite topics that they have subscribed to. Lite topics are
 * represented by numbers, so that a million subscriptions fit into memory. Nothing is saved, because
 * clients repeat their subscriptions.
 *
 * The clients of a wildcard group share one `Subscriber`, which holds only the ready lite topics.
 */

import type { ServerConnection } from '../../../network/remoting/mod.ts';
import { liteQueueOf } from '../../../protocol/mod.ts';
import { NameIndex, NO_NUMBER } from '../../../store/mod.ts';
import type { HeldRequest } from '../../clients/held-requests.ts';

export interface WaitingPop extends HeldRequest {
  readonly groupName: string;
  readonly client: LiteClient | undefined;
  readonly waitsAt: Subscriber | undefined;
  /** Searches again, and answers if it finds messages or is refused. */
  attempt(): void;
}

export class Subscriber {
  readonly topics = new Set<number>();
  /** The lite topics that may have unread messages, the oldest first. */
  readonly ready = new Set<number>();
  readonly pops = new Set<WaitingPop>();
  /** A reused iterator over `ready`. A new iterator would step over all deleted items again. */
  #next: Iterator<number> | undefined;

  takeReady(): number | undefined {
    if (this.ready.size === 0) return undefined;
    const { value } = (this.#next ??= this.ready.values()).next() as IteratorYieldResult<number>;
    this.ready.delete(value);
    return value;
  }
}

export class LiteClient extends Subscriber {
  readonly id: string;
  connection: ServerConnection;
  /** Lite topics taken over by another client. Kept until this client stops listing them. */
  readonly evicted = new Set<string>();
  /** Whether the client has named all its lite topics since this broker became the master. */
  isComplete = false;
  seenMs = 0;
  /** By the wall clock. */
  lastPopMs = 0;
  lastConsumeMs = 0;
  /** The attempt id and the lite topics of the last answer to the client. */
  attempt: { readonly id: string; readonly liteTopics: readonly string[] } | undefined;

  constructor(id: string, connection: ServerConnection) {
    super();
    this.id = id;
    this.connection = connection;
  }
}

export class LiteGroup {
  readonly name: string;
  readonly parent: string;
  /** The prefix of the names of the group's light queues. */
  readonly prefix: string;
  readonly clients = new Map<string, LiteClient>();
  readonly wildcard: Subscriber | undefined;
  subscriptions = 0;
  /** The group settings that were last checked. A change replaces the object, so `===` detects it. */
  checkedSettings: object | undefined = {};
  readonly #names: NameIndex;
  /** The subscribers of each lite topic, by its number. Most lite topics have one subscriber. */
  readonly #subscribers: (Subscriber | Set<Subscriber> | undefined)[] = [];

  constructor(name: string, parent: string, isWildcard: boolean, seed: number) {
    this.name = name;
    this.parent = parent;
    this.prefix = liteQueueOf(parent);
    this.wildcard = isWildcard ? new Subscriber() : undefined;
    this.#names = new NameIndex(seed);
  }

  nameOf(number: number): string {
    return this.#names.nameOf(number);
  }

  has(subscriber: Subscriber, liteTopic: string): boolean {
    return subscriber === this.wildcard || subscriber.topics.has(this.#names.find(liteTopic));
  }

  subscribersOf(liteTopic: string): Subscriber[] {
    const found = this.#subscribers[this.#names.find(liteTopic)];
    if (found === undefined) return [];
    return found instanceof Set ? [...found] : [found];
  }

  subscribe(subscriber: Subscriber, liteTopic: string): number {
    const number = this.#names.add(liteTopic);
    if (subscriber.topics.has(number)) return number;
    subscriber.topics.add(number);
    if (subscriber !== this.wildcard) this.subscriptions++;
    const others = this.#subscribers[number];
    if (others instanceof Set) others.add(subscriber);
    else this.#subscribers[number] = others ? new Set([others, subscriber]) : subscriber;
    return number;
  }

  unsubscribe(subscriber: Subscriber, liteTopic: string): boolean {
    const number = this.#names.find(liteTopic);
    if (number === NO_NUMBER || !subscriber.topics.delete(number)) return false;
    subscriber.ready.delete(number);
    if (subscriber !== this.wildcard) this.subscriptions--;
    const all = this.#subscribers[number];
    if (all instanceof Set && all.delete(subscriber) && all.size > 0) return true;
    this.#subscribers[number] = undefined;
    this.#names.remove(number);
    return true;
  }

  /** Marks the lite topic as ready for its subscribers, and adds the waiting subscribers to `woken`. */
  offer(liteTopic: string, woken: Set<Subscriber>): void {
    const { wildcard } = this;
    const number = wildcard ? this.subscribe(wildcard, liteTopic) : this.#names.find(liteTopic);
    const found = number === NO_NUMBER ? undefined : this.#subscribers[number];
    if (found === undefined) return;
    for (const subscriber of found instanceof Set ? found : [found]) {
      subscriber.ready.add(number);
      if (subscriber.pops.size > 0) woken.add(subscriber);
    }
  }

  /** Takes up to `count` ready lite topics. The caller must offer them again if messages remain. */
  takeReady(subscriber: Subscriber, count: number): string[] {
    const liteTopics: string[] = [];
    while (liteTopics.length < count) {
      const number = subscriber.takeReady();
      if (number === undefined) break;
      const liteTopic = this.nameOf(number);
      if (subscriber === this.wildcard) this.unsubscribe(subscriber, liteTopic);
      liteTopics.push(liteTopic);
    }
    return liteTopics;
  }
}
