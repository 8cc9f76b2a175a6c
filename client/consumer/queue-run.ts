/**
 * A run handles the messages of one queue from one start offset on. It ends when the member loses the
 * queue or its lock, and when the offset is reset. The signal of its handlers is then aborted.
 *
 * An ordered run finishes a pull before the next one. An unordered run does so only while that is quick
 * (ADR 58). Otherwise it goes on once all messages have begun.
 *
 * Bound: one pull that waits for handlers. Beyond `UNFINISHED_MAX` or `HELD_BYTES_MAX`, the run waits.
 */
import { retryTopic } from '../../protocol/mod.ts';
import { inParallel, offAbort, onAbort, type Timer } from '../../runtime/mod.ts';
import { type MessageQueue, type ReceivedMessage, showQueue } from '../messages/message.ts';
import { type Delivery, deliverInOrder, deliverTogether } from './delivery.ts';
import { NOT_FAILED } from './hand-back.ts';
import type { Hold } from './handling.ts';
import type { Member } from './member.ts';
import { brokerNamesOf } from './popping.ts';
import { type OpenPull, Progress } from './progress.ts';

/** How long the next pull waits for running handlers. */
const PATIENCE_MS = 20;
const UNFINISHED_MAX = 2048;
const HELD_BYTES_MAX = 64 * 1024 * 1024;
/** A message that holds the offset this long is sent back, as Java's consumer does. */
const HOLDING_MS_MAX = 15 * 60_000;
/** But only if a restart would repeat this many messages, because the message is then handled twice. */
const OVERTAKERS_MIN = 10_000;
/** At a close, messages that were given up are sent back if that saves this many repeats. */
const REPEATS_MAX = 256;
const HAND_BACKS_MAX = 32;

export class QueueRun implements Hold {
  readonly progress: Progress;
  readonly signal: AbortSignal;
  lastConsumeTimestamp = 0;
  /** How often the current message of an ordered run has failed. */
  failures = 0;
  readonly #member: Member;
  readonly #queue: MessageQueue;
  readonly #right: Hold;
  readonly #isOrdered: boolean;
  readonly #end = new AbortController();
  readonly #deliveries = new Set<Promise<void>>();
  /** When `relieve` first saw each pull, or last tried to send its messages back. */
  readonly #seenMs = new WeakMap<OpenPull, number>();
  #onRoom: (() => void) | undefined;

  constructor(member: Member, queue: MessageQueue, right: Hold, start: RunStart) {
    this.#member = member;
    this.#queue = queue;
    this.#right = right;
    this.#isOrdered = start.isOrdered;
    this.progress = new Progress(start.offset);
    this.signal = this.#end.signal;
    if (right.signal.aborted) this.#follow();
    else onAbort(right.signal, this.#follow);
  }

  get isHeld(): boolean {
    return this.#right.isHeld;
  }

  /** Whether the run wants more messages. */
  get hasRoom(): boolean {
    const { heldBytes, unfinished } = this.progress;
    if (unfinished >= UNFINISHED_MAX || heldBytes >= HELD_BYTES_MAX) return false;
    return !this.#member.handling.pauses.has(this.#queue.topic);
  }

  end(reason: unknown): void {
    if (this.signal.aborted) return;
    offAbort(this.#right.signal, this.#follow);
    this.#end.abort(reason);
    this.#member.handling.giveUp(this.signal, this.#isOrdered);
    this.#onRoom?.();
  }

  /** Resolves when no handler of this run is awaited any more. */
  async waitForHandlers(): Promise<void> {
    while (this.#deliveries.size > 0) await Promise.all(this.#deliveries);
  }

  /** Resolves when `hasRoom` may have changed, or the run has ended. */
  async waitForRoom(): Promise<void> {
    const { pauses } = this.#member.handling;
    if (this.signal.aborted) return;
    if (pauses.has(this.#queue.topic)) await pauses.waitForChange(this.signal);
    else {
      await new Promise<void>((resolve) => {
        this.#onRoom = resolve;
      });
      this.#onRoom = undefined;
    }
  }

  /** Resolves when the next pull need not wait for these messages. `next` is the offset of that pull. */
  async deliver(messages: readonly ReceivedMessage[], next: number): Promise<void> {
    const { clock } = this.#member.session.runtime;
    // Resets the timestamp, so that the wait for this pull does not look like a hanging handler.
    if (this.progress.unfinished === 0) this.lastConsumeTimestamp = clock.wallMs();
    const pull = this.progress.begin(messages, next);
    const delivery = this.#deliveryOf(pull);
    if (this.#isOrdered) {
      await deliverInOrder(this.#member, messages, delivery);
      this.failures = 0;
      if (pull.unfinished > 0) this.end(new Error('The queue is no longer consumed here'));
      return;
    }
    const patience = Promise.withResolvers<void>();
    let timer: Timer | undefined;
    const delivered = deliverTogether(this.#member, messages, delivery, () => {
      timer ??= clock.after(PATIENCE_MS, patience.resolve);
    });
    this.#track(delivered);
    await Promise.race([delivered, patience.promise]);
    timer?.cancel();
  }

  /** Lets the offset pass messages that have held it for long. Call it every few seconds. */
  async relieve(): Promise<void> {
    const { handling, session } = this.#member;
    const { clock, log } = session.runtime;
    const nowMs = clock.monotonicMs();
    const limitMs = Math.max(HOLDING_MS_MAX, handling.timeoutMs ?? 0);
    const overtaken = new Set(this.progress.listOvertaken(OVERTAKERS_MIN));
    const due = this.progress
      .listOvertaken(0)
      .filter((pull) => nowMs - this.#seenMs.getOrInsert(pull, nowMs) >= limitMs)
      .filter((pull) => overtaken.has(pull));
    if (due.length === 0 || this.signal.aborted) return;
    for (const pull of due) this.#seenMs.set(pull, nowMs);
    const place = { queue: showQueue(this.#queue), offset: this.progress.offset };
    log.warn('A message is still not finished, long after the later ones', place);
    await this.#sendBack(due);
  }

  /** For a consumer that closes: spares the next member the finished messages behind unfinished ones. */
  async spareRepeats(): Promise<void> {
    await this.#sendBack(this.progress.listOvertaken(REPEATS_MAX));
  }

  async #sendBack(pulls: readonly OpenPull[]): Promise<void> {
    const member = this.#member;
    // For a group without retry queues, RocketMQ's broker answers with success and keeps no copy.
    if (!brokerNamesOf(member, retryTopic(member.group)).has(this.#queue.brokerName)) return;
    const all = pulls.flatMap((pull) => pull.listOpen().map((message) => ({ pull, message })));
    let hasFailed = false;
    await inParallel(HAND_BACKS_MAX, all, async ({ pull, message }) => {
      if (hasFailed || !pull.isOpen(message)) return;
      if (await member.handBack('nack', message, this.#queue, NOT_FAILED)) pull.done(message);
      else hasFailed = true;
    });
    this.#onRoom?.();
  }

  #deliveryOf(pull: OpenPull): Delivery {
    const { clock } = this.#member.session.runtime;
    return {
      queue: this.#queue,
      hold: this,
      onDone: (message) => {
        pull.done(message);
        this.lastConsumeTimestamp = clock.wallMs();
        this.failures = 0;
        this.#onRoom?.();
      },
      isOpen: (message) => pull.isOpen(message),
      onFailure: () => void this.failures++,
      onBackground: (retries) => this.#track(retries),
    };
  }

  #track(delivery: Promise<void>): void {
    const tracked: Promise<void> = delivery.finally(() => this.#deliveries.delete(tracked));
    this.#deliveries.add(tracked);
  }

  readonly #follow = (): void => this.end(this.#right.signal.reason);
}

interface RunStart {
  readonly offset: number;
  readonly isOrdered: boolean;
}
