/**
 * Consumes one queue until it is stopped: pulls from the group's offset, delivers the messages and
 * commits the progress. It continues after errors, because brokers recover. A broadcasting member keeps
 * its own offsets, which brokers do not know. An ordered member pulls and commits only while it holds
 * the queue lock, and reads the group's offset again each time it gets the lock. Whether the queue is
 * ordered can change between two pulls.
 *
 * `queue-run.ts` has the messages, and says when to pull. Pulls are large while there is a backlog and the
 * handlers are fast (ADR 58).
 */
import { RemoteRefusal, type Reply, type SilenceWatch } from '../../network/remoting/mod.ts';
import {
  brokerRequests,
  EXACT_NAME,
  Failure,
  isRetryTopic,
  LARGE_PULL_FACTOR,
  MASTER_ID,
  PROPERTY,
  PULL_FLAG,
  RESET_REMARK,
  responseCodes,
} from '../../protocol/mod.ts';
import { AssertionError, sleep } from '../../runtime/mod.ts';
import { type MessageQueue, type ReceivedMessage, showQueue } from '../messages/message.ts';
import { decodeMessages } from '../messages/message-decoding.ts';
import { abortable } from '../session/abortable.ts';
import { findMaster, findReplica } from '../session/route.ts';
import type { Session } from '../session/session.ts';
import { unlessRefused } from '../session/unless-refused.ts';
import type { Hold } from './handling.ts';
import type { Member } from './member.ts';
import {
  BATCH_BYTES_MAX,
  BATCH_MESSAGES,
  PULL_TIMEOUT_MS,
  pauseMsAfter,
  SUSPEND_MS,
} from './pull-limits.ts';
import type { QueueLock } from './queue-lock.ts';
import type { QueueOrders } from './queue-orders.ts';
import { QueueRun } from './queue-run.ts';
import { type StartPlace, wire } from './start/start-place.ts';
import type { QueueState } from './status/running-info.ts';
import { type Subscription, wants } from './subscription.ts';

const FLOW_CONTROL_MS = 20;
/** The remark of a pull's answer if the member must drop its messages, and not only go on elsewhere. */
const OFFSET_RESET = 'OFFSET_RESET';
/** Pulls are large only if handling a message takes less than this, so other queues are not delayed. */
const FAST_MESSAGE_MS = 0.25;

const { PULL_MESSAGE, UPDATE_CONSUMER_OFFSET } = brokerRequests;
const { PULL_NOT_FOUND, PULL_RETRY_IMMEDIATELY, PULL_OFFSET_MOVED } = responseCodes;

/**
 * Stores the offsets of a broadcasting member, with keys like `orders@broker-a:0`. You can pass a
 * `Map`. `set` is called every 5 s and when the consumer is closed.
 */
export interface OffsetStore {
  get(queue: string): number | undefined | Promise<number | undefined>;
  set(queue: string, offset: number): unknown;
}

export interface QueueConsumerParts {
  readonly session: Session;
  readonly silenceWatch: SilenceWatch;
  readonly group: string;
  readonly queue: MessageQueue;
  readonly subscription: Subscription;
  readonly startPlace: StartPlace;
  readonly started: Promise<void>;
  readonly batchMessages: number | undefined;
  /** A broadcasting member's own offsets. The broker keeps only one offset per group and queue. */
  readonly ownOffsets: OffsetStore | undefined;
  readonly orders: QueueOrders;
  /** The lock that is held while the queue is ordered. A broadcasting member has none. */
  readonly lock: QueueLock | undefined;
  readonly member: Member;
  /** Aborted when the whole consumer is closed. */
  readonly closed: AbortSignal;
  readonly onError: (error: Error) => void;
}

export class QueueConsumer {
  readonly #parts: QueueConsumerParts;
  readonly #end = new AbortController();
  readonly #unlocked: Hold = { signal: this.#end.signal, isHeld: true };
  readonly #placed = Promise.withResolvers<void>();
  readonly #running: Promise<void>;
  #current: QueueRun | undefined;
  /** Resolves when the handlers of all former runs have ended. */
  #former: Promise<unknown> | undefined;
  /** Where the next run begins, if not at the stored offset. */
  #nextOffset: number | undefined;
  /** Whether the consumer waits for its handlers or for `resume`, and so has no pull at the broker. */
  #isBusy = false;
  #lastPullTimestamp = 0;
  #brokerId = MASTER_ID;
  #isFast = false;
  #isOrdered = false;
  /** Whether the consumer began at a stored offset. */
  #hasResumed = false;

  constructor(parts: QueueConsumerParts) {
    this.#parts = parts;
    this.#running = this.#run();
  }

  get queue(): MessageQueue {
    return this.#parts.queue;
  }

  /** Resolves when the first attempt to find the start offset has ended, even if it failed. */
  get placed(): Promise<void> {
    return this.#placed.promise;
  }

  get work(): QueueState {
    const run = this.#current;
    return {
      queue: this.#parts.queue,
      offset: run?.progress.offset ?? 0,
      unfinished: run?.progress.unfinished ?? 0,
      lastPullTimestamp: this.#lastPullTimestamp,
      lastConsumeTimestamp: run?.lastConsumeTimestamp ?? 0,
      failures: run?.failures ?? 0,
      locked: this.#lock?.isHeld ?? false,
    };
  }

  /** Sends the group's offset to the broker, even if it is unchanged: a new master may lack it. */
  async commit(): Promise<void> {
    const { session, group, queue, ownOffsets } = this.#parts;
    const run = this.#current;
    const findOffset = () => this.#nextOffset ?? run?.progress.offset;
    const first = findOffset();
    if (first === undefined) return;
    if (ownOffsets !== undefined) {
      await this.#save(ownOffsets, first);
      return;
    }
    const address = await this.#findMaster();
    if (address === undefined) return;
    await session.greet(address);
    // Read the offset only now, because the broker may have moved it back during the waits above.
    const commitOffset = findOffset();
    if (commitOffset === undefined || run !== this.#current || !this.#hold.isHeld) return;
    const header = { consumerGroup: group, ...wire(queue), commitOffset };
    if (this.#lock === undefined && !this.#isBusy) {
      const fields = { ...UPDATE_CONSUMER_OFFSET.request.encode(header), ...EXACT_NAME };
      await session.remoting.notify(address, { code: UPDATE_CONSUMER_OFFSET.code, fields });
      return;
    }
    // Waits for the answer before a lock is released: the lock's next owner starts at this offset.
    const request = { header, fields: EXACT_NAME };
    const { remark } = await session.remoting.request(address, UPDATE_CONSUMER_OFFSET, request);
    // A pull would tell of the reset, but a busy consumer sends none.
    if (remark === RESET_REMARK && this.#isBusy && run === this.#current) this.#endRun();
  }

  /** Gives up the unfinished messages, and goes on at `offset`. */
  async resetTo(offset: number): Promise<void> {
    this.#endRun();
    this.#nextOffset = offset;
    await this.commit();
  }

  async relieve(): Promise<void> {
    await this.#current?.relieve();
  }

  /** Stops consuming. Aborts the signal of the running handlers, and waits for them up to their grace. */
  async stop(): Promise<void> {
    const { closed, lock } = this.#parts;
    const reason = new Error('The queue is no longer consumed here');
    this.#end.abort(reason);
    lock?.interrupt(reason);
    await this.#running;
    await Promise.all([this.#former, this.#current?.waitForHandlers()]);
    // After a rebalance it is too late for that: the next member has begun already.
    if (closed.aborted) await this.#current?.spareRepeats();
    await unlessRefused(this.commit());
    await lock?.release();
  }

  get #lock(): QueueLock | undefined {
    return this.#isOrdered ? this.#parts.lock : undefined;
  }

  get #hold(): Hold {
    return this.#lock ?? this.#unlocked;
  }

  async #save(store: OffsetStore, offset: number): Promise<void> {
    const { onError, queue } = this.#parts;
    try {
      await store.set(showQueue(queue), offset);
    } catch (cause) {
      onError(new Error(`Cannot save the offset of ${showQueue(queue)}`, { cause }));
    }
  }

  async #run(): Promise<void> {
    const { signal } = this.#end;
    while (!signal.aborted) {
      try {
        const isOrdered = this.#parts.orders.find(this.queue) ?? (await this.#askOrder());
        if (isOrdered !== this.#isOrdered) await this.#changeOrder(isOrdered);
        if (!this.#hold.isHeld || this.#current?.signal.aborted === true) this.#endRun();
        if (!this.#hold.isHeld) await this.#lock?.acquire(signal, this.#placed.resolve);
        await this.#pullAndDeliver(this.#current ?? (await this.#beginRun()));
      } catch (error) {
        this.#placed.resolve();
        if (error instanceof AssertionError) throw error;
        await this.#backOff(error);
      }
    }
  }

  async #askOrder(): Promise<boolean> {
    const { orders, queue } = this.#parts;
    return abortable(orders.ask(queue, await this.#requireReplica()), this.#end.signal);
  }

  async #changeOrder(isOrdered: boolean): Promise<void> {
    const { lock } = this.#parts;
    const run = this.#current;
    if (run !== undefined) {
      await this.#whileBusy(run.waitForHandlers());
      await this.commit();
      if (lock === undefined && run === this.#current) this.#nextOffset = run.progress.offset;
      this.#endRun();
    }
    this.#isOrdered = isOrdered;
    if (!isOrdered) await lock?.release();
  }

  async #beginRun(): Promise<QueueRun> {
    const { member, queue, started } = this.#parts;
    const stored = this.#nextOffset ?? (await this.#startOffset());
    const start = { offset: this.#nextOffset ?? stored, isOrdered: this.#isOrdered };
    const run = new QueueRun(member, queue, this.#hold, start);
    this.#current = run;
    this.#nextOffset = undefined;
    this.#placed.resolve();
    await abortable(started, this.#end.signal);
    return run;
  }

  #endRun(): void {
    const run = this.#current;
    if (run === undefined) return;
    this.#current = undefined;
    run.end(new Error(`The consumer begins again in ${showQueue(this.queue)}`));
    this.#former = Promise.all([this.#former, run.waitForHandlers()]).then(() => undefined);
  }

  async #whileBusy(work: Promise<void>): Promise<void> {
    this.#isBusy = true;
    await work;
    this.#isBusy = false;
  }

  async #pullAndDeliver(run: QueueRun): Promise<void> {
    const { progress } = run;
    if (!run.hasRoom) {
      await this.#whileBusy(run.waitForRoom());
      return;
    }
    const reply = await this.#pull(run).catch((error: unknown) => {
      // A reset has aborted the pull.
      if (run === this.#current) throw error;
    });
    if (reply === undefined || run !== this.#current) return;
    const { code, header, body, remark } = reply;
    this.#brokerId = header.suggestWhichBrokerId;
    if (code === PULL_OFFSET_MOVED) {
      this.#reportRemoved(progress.next, header.minOffset);
      progress.next = header.nextBeginOffset;
      await (remark === OFFSET_RESET ? this.resetTo(progress.next) : this.commit());
      return;
    }
    const { subscription, queue, session } = this.#parts;
    const { clock } = session.runtime;
    const pulledFrom = progress.next;
    const messages = decodeMessages(body, queue.brokerName)
      .map((message) => withOriginalTopic(message, header.offsetDelta ?? 0))
      // Skips earlier messages: a batch is returned whole, even if the offset is in its middle.
      .filter(({ queueOffset, tags }) => queueOffset >= pulledFrom && wants(subscription, tags));
    const startMs = clock.monotonicMs();
    const unfinishedBefore = progress.unfinished;
    await this.#whileBusy(run.deliver(messages, header.nextBeginOffset));
    this.#isFast =
      this.#parts.batchMessages === undefined &&
      messages.length >= BATCH_MESSAGES &&
      progress.unfinished <= unfinishedBefore &&
      clock.monotonicMs() - startMs < messages.length * FAST_MESSAGE_MS;
  }

  #reportRemoved(offset: number, firstStored: number): void {
    const { group, queue, session } = this.#parts;
    // A new group may begin at 0 in a queue whose first messages are long gone.
    if (offset >= firstStored || (offset === 0 && !this.#hasResumed)) return;
    const what = `${firstStored - offset} messages of ${showQueue(queue)}`;
    session.problems.noteRemoved(
      `Cannot deliver ${what}: they were removed before "${group}" read them`,
    );
  }

  async #pull({ progress, signal }: QueueRun): Promise<Reply<PullAnswer>> {
    const { session, group, queue, subscription, batchMessages, ownOffsets } = this.#parts;
    const address = await this.#requireReplica();
    this.#lastPullTimestamp = session.runtime.clock.wallMs();
    const isLarge = this.#isFast;
    const isAtMaster = ownOffsets === undefined && address === (await this.#findMaster());
    const { next, offset } = progress;
    const commits = isAtMaster && offset > 0;
    const flags = (isLarge ? PULL_FLAG.large : 0) | (commits ? PULL_FLAG.commitOffset : 0);
    return session.ask(address, PULL_MESSAGE, {
      header: {
        consumerGroup: group,
        ...wire(queue),
        queueOffset: next,
        maxMsgNums: batchMessages ?? BATCH_MESSAGES * (isLarge ? LARGE_PULL_FACTOR : 1),
        maxMsgBytes: BATCH_BYTES_MAX,
        sysFlag: PULL_FLAG.suspend | PULL_FLAG.subscription | flags,
        commitOffset: commits ? offset : 0,
        suspendTimeoutMillis: SUSPEND_MS,
        subscription: subscription.expression,
        subVersion: subscription.version,
        expressionType: subscription.type,
      },
      fields: EXACT_NAME,
      outcomes: [PULL_NOT_FOUND, PULL_RETRY_IMMEDIATELY, PULL_OFFSET_MOVED],
      what: `pull from "${queue.topic}"`,
      // Send a large pull at once, so that the broker works on it while handlers serve other queues.
      isUrgent: isLarge,
      timeoutMs: PULL_TIMEOUT_MS,
      silenceWatch: this.#parts.silenceWatch,
      signal,
    });
  }

  async #startOffset(): Promise<number> {
    const { group, queue, ownOffsets } = this.#parts;
    const address = await this.#requireReplica();
    if (ownOffsets !== undefined) {
      const reading = Promise.resolve(ownOffsets.get(showQueue(queue)));
      const saved: unknown = (await abortable(reading, this.#end.signal)) ?? undefined;
      if (saved === undefined) return this.#firstOffset(address);
      this.#hasResumed = true;
      if (typeof saved === 'number' && Number.isSafeInteger(saved) && saved >= 0) return saved;
      const message = `Cannot use the saved offset of ${showQueue(queue)}: it is ${JSON.stringify(saved)}, expected a whole number`;
      throw new Failure('InvalidParameter', message);
    }
    const { offset, isStored } = await this.#parts.startPlace.offsetOf(group, queue, address);
    this.#hasResumed = isStored;
    return offset;
  }

  async #firstOffset(address: string): Promise<number> {
    const { queue, startPlace } = this.#parts;
    return isRetryTopic(queue.topic) ? 0 : startPlace.offsetIn(queue, address);
  }

  async #requireReplica(): Promise<string> {
    const { session, queue } = this.#parts;
    const route = await session.routes.find(queue.topic);
    const address = route && findReplica(route, queue.brokerName, this.#brokerId);
    if (address !== undefined) return address;
    throw new Error(`Cannot pull from "${queue.topic}": broker "${queue.brokerName}" is gone`);
  }

  async #findMaster(): Promise<string | undefined> {
    const { session, queue } = this.#parts;
    const route = await session.routes.find(queue.topic);
    return route && findMaster(route, queue.brokerName);
  }

  async #backOff(error: unknown): Promise<void> {
    const { session, queue, onError, orders } = this.#parts;
    const { signal } = this.#end;
    if (signal.aborted) return;
    const code = error instanceof RemoteRefusal ? error.code : undefined;
    if (code === responseCodes.TOPIC_NOT_EXIST) orders.forget(queue);
    const isFlowControl = code === responseCodes.FLOW_CONTROL;
    if (!isFlowControl && error instanceof Error) onError(error);
    const restMs = isFlowControl ? FLOW_CONTROL_MS : pauseMsAfter(error);
    this.#brokerId = MASTER_ID;
    await sleep(session.runtime.clock, restMs, signal).catch(() => undefined);
    // A throttled group is refused many times a second, and its route is right.
    if (!isFlowControl) await unlessRefused(session.routes.refresh(queue.topic));
  }
}

interface PullAnswer {
  readonly suggestWhichBrokerId: number;
  readonly nextBeginOffset: number;
  readonly minOffset: number;
  readonly offsetDelta?: number | undefined;
}

/** A redelivered message is in the group's retry topic; its original topic is in a property. */
function withOriginalTopic(message: ReceivedMessage, offsetDelta: number): ReceivedMessage {
  const topic = message.properties.get(PROPERTY.RETRY_TOPIC) ?? message.topic;
  if (topic === message.topic && offsetDelta === 0) return message;
  return { ...message, topic, queueOffset: message.queueOffset + offsetDelta };
}
