/**
 * One pop of a lite consumer, from its arrival to its answer. The pop names no queue: it reads and
 * locks the lite topics that are ready for its client. A notification is a pop that takes no messages.
 */

import { type ServerConnection } from '../../../network/remoting/mod.ts';
import { groupAttribute, type OrderInfo } from '../../../protocol/bodies/mod.ts';
import { Failure } from '../../../protocol/mod.ts';
import { FatalError } from '../../../runtime/mod.ts';
import { HeldRequest } from '../../clients/held-requests.ts';
import { isSameAttempt, lockAfterPop } from '../../consume/pop/order-lock.ts';
import { requireReadable } from '../../consume/pop/request-checks.ts';
import type { Topic } from '../../tables/topics/topic.ts';
import { type LightMessages, loadsMessages, readMessages } from './light/reading.ts';
import type { LiteConsumers } from './lite-consumers.ts';
import type { LiteClient, LiteGroup, Subscriber, WaitingPop } from './lite-group.ts';
import type { LiteGate } from './lite-order.ts';

const HELD_BYTES = 2048;
/** A lite topic that cannot be read now is tried again after this time. */
const RETRY_MS = 200;
/** Deadlines are rounded down to a multiple of this, so that many pops share a timer. */
const DEADLINE_STEP_MS = 100;
const NONE: readonly string[] = [];

export interface LitePopRequest {
  readonly connection: ServerConnection;
  /** The user whose quota is charged; may be empty. */
  readonly userName: string;
  readonly topic: string;
  readonly consumerGroup: string;
  readonly clientId: string;
  /** 0 for a notification. */
  readonly messagesMax: number;
  readonly invisibleMs: number;
  readonly attemptId: string | undefined;
  readonly waitMs: number;
  /**
   * The client says that it has sent its subscriptions. If the broker does not have them, the pop ends
   * at once with `unknownClient`.
   */
  readonly hasSubscribed: boolean;
  readonly asksRemoved?: boolean | undefined;
}

export interface Popped {
  readonly outcome: 'found' | 'nothing' | 'full' | 'unknownClient';
  readonly popMs: number;
  readonly invisibleMs: number;
  readonly records: readonly Buffer[];
  readonly bytes: number;
  /** How often each message was delivered before. */
  readonly counts: readonly number[];
  readonly removedCount?: number | undefined;
}

/** Exactly one of these methods is called, once. */
export interface PopListener {
  onPopped(popped: Popped): void;
  onRefused(error: unknown): void;
}

interface Taken extends Popped {
  readonly records: Buffer[];
  readonly counts: number[];
  readonly liteTopics: string[];
  bytes: number;
}

export class LitePop extends HeldRequest implements WaitingPop {
  override readonly connection: ServerConnection;
  override readonly heldBytes = HELD_BYTES;
  waitsAt: Subscriber | undefined;
  client: LiteClient | undefined;
  readonly #lite: LiteConsumers;
  readonly #request: LitePopRequest;
  readonly #listener: PopListener;
  readonly #deadlineMs: number;
  #group: LiteGroup | undefined;
  #isNew = true;
  #keptMs: number | undefined;
  #gate: LiteGate | undefined;

  constructor(lite: LiteConsumers, request: LitePopRequest, listener: PopListener) {
    super();
    this.connection = request.connection;
    this.#listener = listener;
    this.#lite = lite;
    this.#request = request;
    this.#deadlineMs = lite.parts.clock.monotonicMs() + request.waitMs;
  }

  get groupName(): string {
    return this.#request.consumerGroup;
  }

  start(): void {
    const topic = this.#check();
    const { asksRemoved, consumerGroup } = this.#request;
    const { losses } = this.#lite.parts;
    const removedCount = asksRemoved === true ? losses.takeUntold(consumerGroup, topic.name) : 0;
    if (removedCount > 0) this.#end('nothing', removedCount);
    else this.#search(topic, NONE);
  }

  attempt(): void {
    this.#run(NONE);
  }

  override giveUp(): void {
    this.#end('nothing');
  }

  /** `loaded` are lite topics that this pop took earlier, and whose messages are now in memory. */
  #run(loaded: readonly string[]): void {
    const former = this.#group;
    this.waitsAt?.pops.delete(this);
    try {
      const topic = this.#check();
      this.#search(topic, this.#group === former ? loaded : []);
    } catch (error) {
      if (error instanceof FatalError) throw error;
      this.#lite.held.release(this);
      this.#listener.onRefused(error);
    }
    if (former === undefined) return;
    // If this pop took a lite topic but did not lock it, mark that topic as ready again.
    for (const liteTopic of loaded) this.#lite.offerIfUnread(former, liteTopic);
  }

  #check(): Topic {
    const lite = this.#lite;
    const { clock, groups, quotas } = lite.parts;
    const { clientId, consumerGroup, topic: name, userName } = this.#request;
    lite.journal.requireWritable();
    const place = { consumerGroup, topic: name, queueId: -1, isLite: true };
    const topic = requireReadable(lite.parts, place, this.#isNew ? 'new' : 'waiting');
    if (!topic.isLite) {
      throw new Failure(
        'InvalidParameter',
        `Cannot pop lite topics: ${name} does not have message.type=LITE`,
      );
    }
    this.#keptMs = topic.keptMs;
    this.#gate = lite.order.findGate(name);
    this.#group = lite.find(consumerGroup);
    const parent =
      this.#group?.parent ?? groupAttribute(groups.peek(consumerGroup), 'lite.bind.topic');
    if (parent !== name) {
      throw new Failure(
        'InvalidParameter',
        `Cannot pop lite topics: group ${consumerGroup} does not have lite.bind.topic=${name}`,
      );
    }
    this.client = this.#group?.clients.get(clientId);
    if (this.#isNew) {
      quotas.requireCredit(topic, consumerGroup, userName);
      if (this.client !== undefined) this.client.seenMs = clock.monotonicMs();
      if (this.client !== undefined) this.client.lastPopMs = clock.wallMs();
    }
    return topic;
  }

  #search(topic: Topic, loaded: readonly string[]): void {
    const { client } = this;
    const group = this.#group;
    const { connection, hasSubscribed, messagesMax } = this.#request;
    const taken = this.#isNew ? this.#lastAnswer() : loaded;
    this.#isNew = false;
    if (connection.closed) return this.#end('nothing');
    if (hasSubscribed && client?.isComplete !== true) return this.#end('unknownClient');
    if (group === undefined || client === undefined) return this.#wait(undefined);
    const subscriber = group.wildcard ?? client;
    if (messagesMax === 0) return this.#notify(subscriber);
    const subscribed = taken.filter((liteTopic) => group.has(subscriber, liteTopic));
    if (!this.#deliver(topic, group, subscribed)) this.#takeReady(topic, group, subscriber);
  }

  #notify(subscriber: Subscriber): void {
    if (subscriber.ready.size > 0) this.#end('found');
    else this.#wait(subscriber);
  }

  #takeReady(topic: Topic, group: LiteGroup, subscriber: Subscriber): void {
    while (subscriber.ready.size > 0) {
      const liteTopics = group.takeReady(subscriber, this.#request.messagesMax);
      if (this.#loads(group, liteTopics) || this.#deliver(topic, group, liteTopics)) return;
    }
    this.#wait(subscriber);
  }

  /** A client repeats its attempt id if it got no answer. It then gets the same messages again. */
  #lastAnswer(): readonly string[] {
    const attempt = this.client?.attempt;
    return attempt !== undefined && attempt.id === this.#request.attemptId
      ? attempt.liteTopics
      : NONE;
  }

  /** Returns true if messages must first be read from disk; the pop then continues by itself. */
  #loads(group: LiteGroup, liteTopics: readonly string[]): boolean {
    const { journal, parts } = this.#lite;
    const { light } = parts.store;
    if (!light.hasColdMessages && parts.tiering.light === undefined) return false;
    const reads = liteTopics.map((liteTopic) => {
      const name = group.prefix + liteTopic;
      const queue = light.find(name);
      const offset = (queue && journal.offsetOf(queue, group.name)) ?? 0;
      return { name, offset, count: this.#request.messagesMax };
    });
    // A gate may look at the message before them.
    const earlier = this.#gate === undefined ? [] : reads.filter(({ offset }) => offset > 0);
    for (const { name, offset } of earlier) reads.push({ name, offset: offset - 1, count: 1 });
    const isLoading = loadsMessages(parts, reads, () => {
      this.#run(liteTopics);
      this.#lite.wakeSoon();
    });
    if (isLoading) this.#lite.held.release(this);
    return isLoading;
  }

  /** Answers the pop and returns true if the lite topics have messages for it. */
  #deliver(topic: Topic, group: LiteGroup, liteTopics: readonly string[]): boolean {
    if (liteTopics.length === 0) return false;
    const { clock, delivered, quotas } = this.#lite.parts;
    const { attemptId, invisibleMs, userName } = this.#request;
    const client = this.client as LiteClient;
    const taken: Taken = {
      outcome: 'found',
      popMs: clock.wallMs(),
      invisibleMs,
      records: [],
      counts: [],
      liteTopics: [],
      bytes: 0,
    };
    let done = 0;
    try {
      for (const liteTopic of liteTopics) {
        this.#take(group, liteTopic, taken);
        done++;
      }
    } finally {
      // After a disk error, retry the remaining lite topics later.
      while (done < liteTopics.length) this.#retryLater(group, liteTopics[done++] as string);
    }
    const { bytes, records } = taken;
    if (records.length === 0) return false;
    client.lastConsumeMs = taken.popMs;
    client.attempt =
      attemptId === undefined ? undefined : { id: attemptId, liteTopics: taken.liteTopics };
    delivered.pulled(topic.name, group.name, { messages: records.length, bytes });
    delivered.spans?.delivered(records, group.name, this.#request.connection.remote);
    quotas.count(topic, group.name, userName, records.length, bytes);
    this.#answer(taken);
    return true;
  }

  /** Takes the next messages of an unlocked lite topic. The topic stays ready if they do not fit. */
  #take(group: LiteGroup, liteTopic: string, taken: Taken): void {
    const { locks } = this.#lite;
    const former = locks.find(group.name, liteTopic);
    const isHeld = former !== undefined && locks.holds(former, taken.popMs);
    if (isHeld && !isSameAttempt(former.info, this.#request.attemptId)) return;
    if (former === undefined && !locks.hasRoom()) this.#retryLater(group, liteTopic);
    else if (taken.records.length === this.#request.messagesMax) this.#lite.offer(group, liteTopic);
    else this.#read(group, liteTopic, taken, former?.info);
  }

  #read(group: LiteGroup, liteTopic: string, taken: Taken, former?: OrderInfo): void {
    const { journal, order, parts } = this.#lite;
    const { connection } = this.#request;
    const queue = parts.store.light.find(group.prefix + liteTopic);
    if (queue === undefined) return;
    const offset = journal.offsetOf(queue, group.name) ?? 0;
    const messagesMax = this.#request.messagesMax - taken.records.length;
    const answerBytesMax = Math.min(
      parts.config.maxTransferBytesOnMessageInMemory,
      connection.answerBytesMax,
    );
    const bytesMax = answerBytesMax - taken.bytes;
    const query = {
      offset,
      messagesMax,
      bytesMax,
      mayBeEmpty: taken.bytes > 0,
      keptMs: this.#keptMs,
    };
    const read = readMessages(parts, queue, query);
    const { nextOffset, records } = read;
    if (records.length === 0) {
      if (nextOffset > offset) journal.commit(queue.name, group.name, nextOffset);
      if (nextOffset >= queue.maxOffset) return;
      if (query.mayBeEmpty) this.#lite.offer(group, liteTopic);
      else this.#retryLater(group, liteTopic);
      return;
    }
    const gate = this.#gate;
    const passed =
      gate && order.pass(gate, { parent: group.parent, liteTopic, group: group.name }, queue, read);
    this.#lock(group, liteTopic, passed ?? read, taken, former);
  }

  #lock(
    group: LiteGroup,
    liteTopic: string,
    read: LightMessages,
    taken: Taken,
    former?: OrderInfo,
  ) {
    const { locks } = this.#lite;
    const { attemptId, invisibleMs } = this.#request;
    const { bytes, offsets, records } = read;
    if (records.length === 0) return;
    const info = lockAfterPop(former, offsets, { attemptId, popMs: taken.popMs, invisibleMs });
    locks.set({ group: group.name, liteTopic, info, untilMs: taken.popMs + invisibleMs });
    for (const record of records) taken.records.push(record);
    for (const popped of offsets) taken.counts.push(info.oc?.get(popped) ?? 0);
    taken.liteTopics.push(liteTopic);
    taken.bytes += bytes;
  }

  #retryLater({ name: group }: LiteGroup, liteTopic: string): void {
    const { locks, parts } = this.#lite;
    const info = locks.find(group, liteTopic)?.info;
    if (locks.isHeld(group, liteTopic)) return;
    locks.set({ group, liteTopic, info, untilMs: parts.clock.wallMs() + RETRY_MS });
  }

  #wait(subscriber: Subscriber | undefined): void {
    const { held, parts } = this.#lite;
    const leftMs = this.#deadlineMs - parts.clock.monotonicMs();
    if (leftMs <= 0) return this.#end('nothing');
    if (!this.isHeld) {
      const tenant = parts.heldMemory.findOwners().findOfUser(this.#request.userName);
      const earlyMs = leftMs > DEADLINE_STEP_MS ? this.#deadlineMs % DEADLINE_STEP_MS : 0;
      if (!held.hold(this, this.#deadlineMs - earlyMs, tenant)) return this.#end('full');
    }
    this.waitsAt = subscriber;
    subscriber?.pops.add(this);
  }

  #end(outcome: Popped['outcome'], removedCount?: number): void {
    const popMs = this.#lite.parts.clock.wallMs();
    const { invisibleMs } = this.#request;
    this.#answer({ outcome, popMs, invisibleMs, records: [], bytes: 0, counts: [], removedCount });
  }

  #answer(popped: Popped): void {
    this.#lite.held.release(this);
    this.#listener.onPopped(popped);
  }
}
