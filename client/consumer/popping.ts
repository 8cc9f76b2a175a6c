/**
 * Pops from every broker group of the topics, starts a run (`pop-run.ts`) for the received messages,
 * and keeps them invisible. Popping continues after errors, because brokers recover.
 *
 * Bound: a broker group is asked for more messages only while it has fewer than `concurrency` open
 * runs. Runs that retry an ordered message do not count, until they hold `FAILING_MESSAGES_MAX`. So a few
 * messages that fail for ever do not stop the other queues and lite topics.
 */

import { type CallOptions } from '../../network/remoting/mod.ts';
import { Failure, ORDERED_REVIVE_QUEUE } from '../../protocol/mod.ts';
import { type Clock, sleep, type Timer } from '../../runtime/mod.ts';
import type { ReceivedMessage } from '../messages/message.ts';
import { is, type RulesOf } from '../session/option-rules.ts';
import { subscribeQueues } from '../session/route.ts';
import { unlessRefused } from '../session/unless-refused.ts';
import type { Member, Place } from './member.ts';
import { MEMBER_RULES, type MemberOptions, requireRange } from './member-options.ts';
import { PopRun } from './pop-run.ts';
import type { Popped } from './popped.ts';
import {
  BATCH_MESSAGES,
  DAYS_3_MS,
  PULL_TIMEOUT_MS,
  pauseMsAfter,
  SUSPEND_MS,
} from './pull-limits.ts';
import { Receipt } from './receipt.ts';
import type { Subscription } from './subscription.ts';

const INVISIBLE_MS = 30_000;
const INVISIBLE_MS_MIN = 1000;
const ROUTES_MS = 5000;
const WATCH_MS_MAX = 1000;
/** Minimum time between empty pops, because a broker that cannot hold a pop answers at once. */
const EMPTY_MS = 100;
const FAILING_MESSAGES_MAX = 1024;
/** How long a consumer that closes waits for the answers to its pops. */
const LAST_POPS_MS = 500;

export interface PoppingOptions extends MemberOptions {
  /** How long the broker hides a message from the group; 30,000 if absent, at least 1,000. */
  readonly invisibleMs?: number;
  /**
   * Whether the invisible time is renewed while the application handles the message; true if absent. It
   * is always renewed while the message waits for a free handler.
   */
  readonly autoRenew?: boolean;
  /** Number of messages to ask for in one pop, up to 32; `concurrency` if absent. */
  readonly batchMessages?: number;
}

export const POPPING_RULES: RulesOf<PoppingOptions> = {
  ...MEMBER_RULES,
  invisibleMs: is.numberFrom(0),
  autoRenew: is.flag,
  batchMessages: is.numberFrom(0),
};

export interface PopCall {
  readonly place: Place;
  readonly subscription: Subscription;
  readonly messagesMax: number;
  readonly header: {
    readonly consumerGroup: string;
    readonly topic: string;
    readonly invisibleTime: number;
    readonly pollTime: number;
    readonly bornTime: number;
    readonly attemptId: string;
    readonly bname: string;
  };
  readonly limits: CallOptions;
}

export type Pop = (call: PopCall) => Promise<Popped[]>;

/** One broker group from which one topic is popped. */
interface Source {
  readonly place: Place;
  readonly subscription: Subscription;
  readonly runs: Set<PopRun>;
  /** For ordered pops: the newest run of each key, queue or lite topic. */
  readonly lanes: Map<string, PopRun>;
  readonly end: AbortController;
  onRoom?: () => void;
  /** The pop that is not answered yet. */
  pending?: Promise<unknown> | undefined;
}

export function requirePoppingOptions({ batchMessages, invisibleMs }: PoppingOptions): void {
  requireRange('invisibleMs', invisibleMs, INVISIBLE_MS_MIN, DAYS_3_MS);
  requireRange('batchMessages', batchMessages, 1, BATCH_MESSAGES);
}

export class Popping {
  readonly #member: Member;
  readonly #options: PoppingOptions;
  readonly #pop: Pop;
  readonly #clock: Clock;
  readonly #invisibleMs: number;
  readonly #sources = new Map<string, Source>();
  /** The key is the message's `properties` object, because copies made for retries share it. */
  readonly #receipts = new WeakMap<object, Receipt>();
  #timers: readonly Timer[] = [];
  #isStopping = false;

  constructor(member: Member, options: PoppingOptions, pop: Pop) {
    this.#member = member;
    this.#options = options;
    this.#pop = pop;
    this.#clock = member.session.runtime.clock;
    this.#invisibleMs = Math.ceil(options.invisibleMs ?? INVISIBLE_MS);
    member.handling.observeGiven(({ properties }, isGiven) => {
      const receipt = this.#receipts.get(properties);
      if (receipt !== undefined) receipt.isGiven = isGiven;
    });
  }

  start(): void {
    if (this.#isStopping) return;
    this.#timers = [
      this.#clock.every(ROUTES_MS, () => this.#addSources()),
      this.#clock.every(Math.min(WATCH_MS_MAX, this.#invisibleMs / 8), () => this.#watch()),
    ];
    this.#addSources();
  }

  async extend(message: ReceivedMessage, invisibleMs: number): Promise<void> {
    requireRange('invisibleMs', invisibleMs, INVISIBLE_MS_MIN, DAYS_3_MS);
    const receipt = this.#receipts.get(message.properties);
    if (receipt === undefined || receipt.isSettled) {
      const text = `Cannot extend ${message.messageId}: this consumer does not have the message`;
      throw new Failure('MessageNotFound', text);
    }
    await receipt.extend(invisibleMs);
  }

  /** Gives up the messages of the lite topic `lane`. */
  interrupt(lane: string, reason: string): void {
    for (const { lanes } of this.#sources.values()) lanes.get(lane)?.interrupt(reason);
  }

  /** Waits for all runs, and gives their unfinished messages back to the broker. */
  async stop(): Promise<void> {
    this.#isStopping = true;
    // In this order, so that the member's own pop does not take the messages that it gives back.
    await this.#endPops();
    await this.#endRuns();
    for (const timer of this.#timers) timer.cancel();
    for (const { end } of this.#sources.values()) end.abort(new Error('The consumer is closed'));
  }

  async #endRuns(): Promise<void> {
    for (let runs = this.#runs(); runs.length > 0; runs = this.#runs()) {
      for (const run of runs) run.interrupt('The consumer is closed');
      await Promise.all(runs.map(({ done }) => done));
    }
  }

  /**
   * The messages of an unread answer would stay invisible, and then count as retried. Gantry's broker
   * answers the pops of a member that leaves. RocketMQ's keeps them until the connection closes.
   */
  async #endPops(): Promise<void> {
    const pending = [...this.#sources.values()].flatMap((source) => source.pending ?? []);
    if (pending.length === 0) return;
    const { group, session } = this.#member;
    const late = Promise.withResolvers<void>();
    await session.leave({ consumerGroup: group });
    const timer = this.#clock.after(LAST_POPS_MS, late.resolve);
    await Promise.race([Promise.allSettled(pending), late.promise]);
    timer.cancel();
  }

  #runs(): PopRun[] {
    return [...this.#sources.values()].flatMap(({ runs }) => [...runs]);
  }

  #addSources(): void {
    for (const subscription of this.#member.subscriptions) void this.#addSourcesOf(subscription);
  }

  async #addSourcesOf(subscription: Subscription): Promise<void> {
    const { topic } = subscription;
    await unlessRefused(this.#member.session.routes.find(topic));
    for (const brokerName of brokerNamesOf(this.#member, topic)) {
      const key = `${topic}@${brokerName}`;
      if (this.#isStopping || this.#sources.has(key)) continue;
      const source: Source = {
        place: { topic, brokerName },
        subscription,
        runs: new Set(),
        lanes: new Map(),
        end: new AbortController(),
      };
      this.#sources.set(key, source);
      void this.#popFrom(source).then(() => this.#sources.delete(key));
    }
  }

  /** Pops in a loop, until the broker group has left the route and its runs have ended. */
  async #popFrom(source: Source): Promise<void> {
    const { place, runs } = source;
    const { handling, report, session } = this.#member;
    const rest = (ms: number) => sleep(this.#clock, ms, source.end.signal).catch(() => undefined);
    let attemptId: string | undefined;
    while (this.#isWanted(source)) {
      if (!this.#isInRoute(place)) {
        await rest(WATCH_MS_MAX);
        continue;
      }
      if (handling.pauses.has(place.topic)) {
        await handling.pauses.waitForChange(source.end.signal);
        continue;
      }
      if (!hasRoom(runs, handling.concurrency)) {
        await new Promise<void>((resolve) => {
          source.onRoom = resolve;
        });
        continue;
      }
      // Reuses the id after a lost answer, so that an ordered pop gets the same messages again.
      attemptId ??= session.runtime.random.bytes(16).toString('hex');
      const startMs = this.#clock.monotonicMs();
      try {
        const count = await this.#popOnce(source, attemptId);
        attemptId = undefined;
        const restMs = startMs + EMPTY_MS - this.#clock.monotonicMs();
        if (count === 0 && restMs > 0) await rest(restMs);
      } catch (error) {
        if (this.#isStopping) break;
        report(error);
        await rest(pauseMsAfter(error));
        await unlessRefused(session.routes.refresh(place.topic));
      }
    }
    await Promise.all(Array.from(runs, ({ done }) => done));
  }

  /** Resolves with the number of messages. */
  #popOnce(source: Source, attemptId: string): Promise<number> {
    const popping = this.#pop(this.#callOf(source, attemptId))
      .then((popped) => {
        this.#startRuns(source, popped);
        return popped.length;
      })
      .finally(() => {
        source.pending = undefined;
      });
    source.pending = popping;
    return popping;
  }

  #isWanted({ place, runs }: Source): boolean {
    return !this.#isStopping && (runs.size > 0 || this.#isInRoute(place));
  }

  #isInRoute({ topic, brokerName }: Place): boolean {
    return brokerNamesOf(this.#member, topic).has(brokerName);
  }

  #callOf({ end, place, subscription }: Source, attemptId: string): PopCall {
    const { batchMessages = this.#member.handling.concurrency } = this.#options;
    return {
      place,
      subscription,
      messagesMax: Math.floor(Math.min(batchMessages, BATCH_MESSAGES)),
      header: {
        consumerGroup: this.#member.group,
        topic: place.topic,
        invisibleTime: this.#invisibleMs,
        pollTime: SUSPEND_MS,
        bornTime: this.#clock.wallMs(),
        attemptId,
        bname: place.brokerName,
      },
      limits: {
        timeoutMs: PULL_TIMEOUT_MS,
        signal: end.signal,
        silenceWatch: this.#member.silenceWatch,
      },
    };
  }

  #startRuns(source: Source, popped: readonly Popped[]): void {
    const { lanes, runs, subscription } = source;
    const isOrdered = popped[0]?.handle.reviveQueueId === ORDERED_REVIVE_QUEUE;
    const { retryDelayMs } = this.#options;
    const onFailing = () => source.onRoom?.();
    const hasStrayPop = () => this.#isStopping && source.pending !== undefined;
    const member = this.#member;
    const parts = { member, subscription, isOrdered, retryDelayMs, onFailing, hasStrayPop };
    const byLane = Map.groupBy(popped, (one, index) => (isOrdered ? laneOf(one) : String(index)));
    for (const [lane, items] of byLane) {
      const receipts = items.map((item) => new Receipt(this.#member, item, this.#invisibleMs));
      for (const receipt of receipts) this.#receipts.set(receipt.message.properties, receipt);
      const run = new PopRun(parts, receipts, lanes.get(lane));
      if (this.#isStopping) run.interrupt('The consumer is closed');
      if (isOrdered) lanes.set(lane, run);
      runs.add(run);
      void run.done.then(() => {
        runs.delete(run);
        if (lanes.get(lane) === run) lanes.delete(lane);
        return source.onRoom?.();
      });
    }
  }

  #watch(): void {
    for (const run of this.#runs()) {
      if (!run.isHeld) run.interrupt('The invisible time has ended');
      else for (const one of run.receipts) this.#renew(one, run);
    }
  }

  /** A message that only waits is suspended. It then costs no retry, even if a later renewal fails. */
  #renew(receipt: Receipt, { isFailing }: PopRun): void {
    if (receipt.isSettled || receipt.isExtending || receipt.leftMs > this.#invisibleMs / 2) return;
    const { handling, report } = this.#member;
    const isWaiting = !receipt.isGiven || (isFailing && handling.pauses.has(receipt.message.topic));
    if (!isWaiting && this.#options.autoRenew === false) return;
    void receipt.extend(this.#invisibleMs, isWaiting).catch(report);
  }
}

export function brokerNamesOf({ session }: Member, topic: string): Set<string> {
  const route = session.routes.peek(topic);
  return new Set(route && subscribeQueues(route).map(({ brokerName }) => brokerName));
}

function laneOf({ handle, key = '', message }: Popped): string {
  return message.liteTopic ?? `${handle.retry} ${handle.queueId} ${key}`;
}

function hasRoom(runs: ReadonlySet<PopRun>, concurrency: number): boolean {
  if (runs.size < concurrency) return true;
  const failing = [...runs].filter(({ isFailing }) => isFailing);
  const messages = failing.reduce((sum, { receipts }) => sum + receipts.length, 0);
  return messages < FAILING_MESSAGES_MAX && runs.size - failing.length < concurrency;
}
