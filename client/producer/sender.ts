/**
 * Sends payloads. A send is tried up to `triesMax` times within one timeout, each time on another
 * broker. It is retried if the broker was unreachable, or refused for a reason that may not apply to
 * other brokers. If another broker is available, a try gets half of the remaining time. Brokers that
 * failed recently are avoided. If no broker is available, the message waits for one.
 *
 * If an answer is lost, the message is sent again, marked as a repeat. Only the broker group that may
 * have stored it can recognize it, so it stays with that group. A send that fails after such a try
 * rejects with `UnconfirmedSend`. With `idempotent: false`, a repeat may go to another group, which
 * refuses it if the topic is idempotent.
 *
 * A message with a key goes only to that key's queue. After a try with an unknown fate, it goes to the
 * same broker group, until that group says that the key has moved.
 */

import { type CallOptions, isStoredUnsafely } from '../../network/remoting/mod.ts';
import {
  ANY_QUEUE_FIELD,
  AUTO_CREATE_TOPIC,
  brokerRequests,
  FOLLOWER_FIELD,
  IN_DOUBT_FIELD,
  KEY_HASH_FIELD,
  keyHashOf,
  NO_DEFAULT_TOPIC,
  QUEUE_OFFSETS_FIELD,
  REPEAT_FIELD,
  type ResponseHeader,
  SYS_FLAG,
  type WireFields,
} from '../../protocol/mod.ts';
import { type Clock, NetworkError, sleep, startTimeout } from '../../runtime/mod.ts';
import type { MessageQueue, SendResult } from '../messages/message.ts';
import { type Doubt, mayBeStored, UnconfirmedSend } from '../messages/unconfirmed-send.ts';
import { abortable } from '../session/abortable.ts';
import { publishQueues, type TopicRoute } from '../session/route.ts';
import type { Session } from '../session/session.ts';
import { unlessRefused } from '../session/unless-refused.ts';
import { DEFAULT_TOPIC_QUEUES, Destinations, noQueue } from './destinations.ts';
import { KeyQueues } from './key-queues.ts';
import { KeyTurns } from './key-turns.ts';
import { BrokerPin, LiteRoutes } from './queue-choice.ts';
import type { SendOptions, SendSettings } from './send-options.ts';
import type { SendPayload } from './send-payload.ts';
import { isIdempotentTopicRefusal, SendRetries } from './send-retries.ts';

const ANY_QUEUE = { [ANY_QUEUE_FIELD]: '1' };
const IN_DOUBT = { [IN_DOUBT_FIELD]: 'true' };
const REPEAT = { [REPEAT_FIELD]: '1' };
const NO_BROKERS: ReadonlySet<string> = new Set();

const { SEND_MESSAGE_V2, SEND_BATCH_MESSAGE } = brokerRequests;

export interface SenderParts {
  /** The option `idempotent` of a producer. */
  readonly isIdempotent: boolean | undefined;
  /** The time on which deadlines are measured. */
  readonly time: Pick<Clock, 'monotonicMs'>;
}

/** One try of a send. The fields that are not `readonly` are filled in as the try proceeds. */
interface Attempt {
  readonly payload: SendPayload;
  readonly options: SendOptions;
  readonly retries: SendRetries;
  readonly tried: Set<string>;
  readonly pin: BrokerPin;
  /** The last earlier try that may have stored the message. */
  readonly doubt: Doubt | undefined;
  readonly bornMs: number;
  route?: TopicRoute;
  /** Set if a key has picked the queue. */
  byKey?: { readonly key: string; readonly queue: MessageQueue };
  /** Set once the request has left. */
  sentTo?: MessageQueue;
  /** Whether another broker group can take the message if this try fails. */
  hasAnother?: boolean;
}

export class Sender {
  readonly timeoutMs: number;
  readonly isIdempotent: boolean | undefined;
  readonly time: SenderParts['time'];
  readonly #session: Session;
  readonly #settings: SendSettings;
  readonly #destinations: Destinations;
  readonly #keyQueues: KeyQueues;
  readonly #turns = new KeyTurns();
  /** By the queue of each `UnconfirmedSend`, with which the application may repeat the send. */
  readonly #doubts = new WeakMap<MessageQueue, Doubt>();
  #running = 0;

  constructor(session: Session, settings: SendSettings, { isIdempotent, time }: SenderParts) {
    this.timeoutMs = settings.timeoutMs;
    this.isIdempotent = isIdempotent;
    this.time = time;
    this.#session = session;
    this.#settings = settings;
    this.#destinations = new Destinations(session);
    this.#keyQueues = new KeyQueues(session, new LiteRoutes(session.runtime.clock));
  }

  get running(): number {
    return this.#running;
  }

  countQueues(topic: string): number {
    return this.#destinations.countQueues(topic);
  }

  hasDetour(): boolean {
    return this.#destinations.hasDetour();
  }

  async queues(topic: string): Promise<MessageQueue[]> {
    return publishQueues(await this.#destinations.find(topic));
  }

  mayHaveKey(payload: SendPayload): boolean {
    return this.#keyQueues.mayHaveKey(payload);
  }

  async queueFor(topic: string, key: string): Promise<MessageQueue> {
    const route = await this.#destinations.find(topic);
    await this.#keyQueues.prepare(route);
    const queue = this.#keyQueues.findQueue(route, key);
    if (queue === undefined) throw noQueue(topic);
    this.#keyQueues.origins.set(queue, { key, isInDoubt: false });
    return queue;
  }

  async requireMasterOf(queue: MessageQueue): Promise<string> {
    return this.#destinations.requireMaster(await this.#destinations.find(queue.topic), queue);
  }

  /** It names no key to the broker, because nobody would hear of a refusal. */
  async sendOneway(payload: SendPayload, options: SendOptions): Promise<void> {
    const { queue, signal, timeoutMs = this.timeoutMs } = options;
    const { remoting, runtime } = this.#session;
    const route = await abortable(this.#destinations.find(payload.topic), signal);
    const mayHaveKey = queue === undefined && this.mayHaveKey(payload);
    if (mayHaveKey) await this.#keyQueues.prepare(route);
    const key = mayHaveKey ? this.#keyQueues.findKey(payload) : undefined;
    const byKey = key === undefined ? undefined : this.#keyQueues.findQueue(route, key);
    const chosen = queue ?? byKey ?? this.#destinations.requireQueue(route, NO_BROKERS);
    const address = this.#destinations.requireMaster(route, chosen);
    const connecting = this.#destinations.faults.trackOneway(address, remoting.connect(address));
    const connection = await abortable(connecting, signal);
    const header = this.#header(payload, chosen, runtime.clock.wallMs());
    const fields = SEND_MESSAGE_V2.request.encode(header);
    connection.notify({ code: SEND_MESSAGE_V2.code, fields, body: payload.body });
    const { queueEnd } = connection;
    if (queueEnd === undefined) return;
    const late = Promise.withResolvers<never>();
    const timer = startTimeout(runtime.clock, timeoutMs, () => {
      const message = `Cannot send to ${address}: it has not read its input within ${timeoutMs} ms`;
      late.reject(new NetworkError('TimedOut', message));
    });
    try {
      await abortable(Promise.race([queueEnd, late.promise]), signal);
    } catch (cause) {
      throw new UnconfirmedSend(payload.messageId, { cause, queue: chosen });
    } finally {
      timer.cancel();
    }
  }

  async send(payload: SendPayload, options: SendOptions): Promise<SendResult> {
    const { queue, signal } = options;
    const pin = this.#pinOf(payload, queue);
    const tried = new Set<string>();
    let doubt = payload.givenId === undefined ? undefined : queue && this.#doubts.get(queue);
    const retries = this.#retriesOf(options, doubt);
    this.#running++;
    try {
      for (;;) {
        signal?.throwIfAborted();
        const bornMs = bornMsOf(payload, doubt) ?? this.#session.runtime.clock.wallMs();
        const attempt: Attempt = { payload, options, retries, tried, pin, doubt, bornMs };
        try {
          return await abortable(this.#try(attempt), signal);
        } catch (error) {
          doubt = findDoubt(attempt, error) ?? doubt;
          this.#noteKeyFailure(attempt, error);
          await abortable(this.#prepareRetry(attempt, error, doubt), signal);
        }
      }
    } catch (error) {
      throw doubt === undefined ? error : this.#unconfirmed(payload, doubt);
    } finally {
      this.#running--;
      pin.release();
    }
  }

  #retriesOf({ queue, timeoutMs }: SendOptions, doubt: Doubt | undefined): SendRetries {
    const settings = this.#settings;
    const isOrderSafe = queue === undefined || this.#keyQueues.origins.has(queue);
    const mayRepeat = isOrderSafe || this.isIdempotent === true || doubt !== undefined;
    return new SendRetries(this.time, {
      triesMax: mayRepeat ? settings.triesMax : 1,
      timeoutMs: timeoutMs ?? settings.timeoutMs,
      patienceMs: timeoutMs ?? settings.patienceMs,
    });
  }

  #unconfirmed({ messageId }: SendPayload, doubt: Doubt): UnconfirmedSend {
    // The queue of a key is this send's own object. Others belong to a route.
    const queue = this.#keyQueues.origins.has(doubt.queue) ? doubt.queue : { ...doubt.queue };
    this.#doubts.set(queue, doubt);
    return new UnconfirmedSend(messageId, { ...doubt, queue });
  }

  #pinOf(payload: SendPayload, queue: MessageQueue | undefined): BrokerPin {
    const pin = new BrokerPin(this.isIdempotent, payload);
    if (queue && this.#keyQueues.origins.get(queue)?.isInDoubt === true) pin.queueOfKey = queue;
    return pin;
  }

  #noteKeyFailure({ byKey, payload, pin, sentTo }: Attempt, error: unknown): void {
    pin.turn?.noteFailure();
    if (this.#keyQueues.isMoving(payload.topic, error)) pin.queueOfKey = undefined;
    if (byKey === undefined || sentTo === undefined || !mayBeStored(error)) return;
    pin.queueOfKey = sentTo;
    // The application may repeat the send with the queue of its `UnconfirmedSend`.
    this.#keyQueues.origins.set(sentTo, { key: byKey.key, isInDoubt: true });
  }

  /** Waits until the next try may begin. If none is left, throws the error of the last one. */
  async #prepareRetry(attempt: Attempt, error: unknown, doubt: Doubt | undefined): Promise<void> {
    const { byKey, payload, options, retries, pin, route } = attempt;
    const { routes, runtime } = this.#session;
    if (isIdempotentTopicRefusal(error)) pin.staysInDoubt = true;
    if (doubt !== undefined) pin.noteDoubt(doubt.queue);
    const mayGoElsewhere = attempt.hasAnother === true && pin.brokerName === undefined;
    const hasRoute = route !== undefined;
    const awaitsGroup = doubt !== undefined && pin.staysInDoubt;
    const isMoving = byKey !== undefined && this.#keyQueues.isMoving(payload.topic, error);
    const pauseMs = retries.pauseAfter(error, { mayGoElsewhere, hasRoute, awaitsGroup, isMoving });
    // Refresh the route, as the broker may have moved. If the refresh fails, the old route is kept.
    const refreshed = unlessRefused(routes.refresh(payload.topic));
    if (mayGoElsewhere) return;
    if (route && byKey) await this.#keyQueues.noteFailure(route, byKey.queue, error);
    await (pauseMs > 0 ? sleep(runtime.clock, pauseMs, options.signal) : refreshed);
  }

  close(): void {
    this.#destinations.faults.close();
  }

  async #try(attempt: Attempt): Promise<SendResult> {
    const { options, payload } = attempt;
    let route = await this.#destinations.find(payload.topic);
    attempt.route = route;
    options.signal?.throwIfAborted();
    if (!this.#mayBeByKey(payload, options)) return this.#tryAt(attempt, route, options.queue);
    const loading = this.#keyQueues.prepare(route);
    if (loading !== undefined) await loading;
    for (;;) {
      // An aborted send has ended, and must not take a turn any more.
      options.signal?.throwIfAborted();
      const queue = this.#chooseByKey(attempt, route);
      const { turn } = attempt.pin;
      if (queue === undefined || turn?.mayGoTo(queue.brokerName) !== false) {
        return this.#tryAt(attempt, route, queue ?? options.queue);
      }
      await turn.changed();
      // With its old route, each waiting send would fail once, and pause the ones behind it.
      route = this.#session.routes.peek(payload.topic) ?? route;
      attempt.route = route;
    }
  }

  /** `bound` is the queue that the application or the key has picked. */
  #tryAt(
    attempt: Attempt,
    route: TopicRoute,
    bound: MessageQueue | undefined,
  ): Promise<SendResult> {
    const { doubt, options, retries, tried, pin } = attempt;
    pin.noteRoute(route);
    const queue = bound ?? this.#chooseQueue(attempt, route);
    tried.add(queue.brokerName);
    const isBound = bound !== undefined || pin.brokerName !== undefined;
    attempt.hasAnother = !isBound && !retries.isLast && this.#destinations.hasAnother(route, tried);
    const address = this.#destinations.requireMaster(route, queue);
    if (doubt && pin.staysInDoubt) this.#destinations.requireAnswering(address, queue);
    const timeoutMs = retries.tryMs(attempt.hasAnother, pin.staysInDoubt);
    const onSent = (): void => void (attempt.sentTo = queue);
    const fields = fieldsOf(attempt, queue);
    pin.turn?.noteSent(queue.brokerName);
    const { signal } = options;
    return this.#sendTo(attempt, queue, { address, timeoutMs, signal, onSent, fields });
  }

  /** A repeat goes to the queue of its earlier try, which may have the first part of a batch. */
  #chooseQueue({ doubt, pin, tried }: Attempt, route: TopicRoute): MessageQueue {
    const isPinned = doubt !== undefined && doubt.queue.brokerName === pin.brokerName;
    if (isPinned && this.#destinations.isOpen(route, doubt.queue)) return doubt.queue;
    return this.#destinations.requireQueue(route, tried, pin.brokerName);
  }

  /** True for any message with keys, so that its producer learns if the topic becomes compacted. */
  #mayBeByKey(payload: SendPayload, { queue }: SendOptions): boolean {
    if (queue !== undefined) return this.#keyQueues.origins.has(queue);
    return (payload.group ?? payload.keys ?? payload.mixed) !== undefined;
  }

  #chooseByKey(attempt: Attempt, route: TopicRoute): MessageQueue | undefined {
    const { options, payload, pin } = attempt;
    const keys = this.#keyQueues;
    const key = options.queue ? keys.origins.get(options.queue)?.key : keys.findKey(payload);
    if (key === undefined) return undefined;
    pin.turn ??= this.#turns.join(payload.topic, key);
    const queue = pin.queueOfKey ?? keys.findQueue(route, key, options.queue);
    if (queue === undefined) throw noQueue(route.topic);
    attempt.byKey = { key, queue: { ...queue } };
    return attempt.byKey.queue;
  }

  async #sendTo(
    { bornMs, payload }: Attempt,
    queue: MessageQueue,
    to: CallOptions & { readonly address: string; readonly fields: WireFields | undefined },
  ): Promise<SendResult> {
    const { address, ...more } = to;
    const row = payload.isBatch ? SEND_BATCH_MESSAGE : SEND_MESSAGE_V2;
    const request = {
      header: this.#header(payload, queue, bornMs),
      body: payload.body,
      what: `send to "${payload.topic}"`,
      ...more,
    };
    const session = this.#session;
    const call = payload.isRequest
      ? session.ask(address, row, request)
      : session.remoting.request(address, row, request);
    const { command, header } = await this.#destinations.faults.trackCall(address, call);
    const result = resultOf(header, payload, queue);
    const offsets = command.fields[QUEUE_OFFSETS_FIELD];
    return offsets === undefined
      ? result
      : { ...result, queueOffsets: offsets.split(',').map(Number) };
  }

  #header(
    { topic, properties, sysFlag, flag, isBatch }: SendPayload,
    queue: MessageQueue,
    bornMs: number,
  ) {
    return {
      producerGroup: this.#settings.group,
      topic,
      // An old layout may name a broker group that has lost the topic.
      defaultTopic: this.#keyQueues.isKeyed(topic) ? NO_DEFAULT_TOPIC : AUTO_CREATE_TOPIC,
      defaultTopicQueueNums: DEFAULT_TOPIC_QUEUES,
      queueId: queue.queueId,
      sysFlag,
      bornTimestamp: bornMs,
      flag,
      properties,
      reconsumeTimes: 0,
      unitMode: false,
      batch: isBatch,
      bname: queue.brokerName,
    };
  }
}

function fieldsOf(attempt: Attempt, queue: MessageQueue): WireFields | undefined {
  const { doubt } = attempt;
  const fields = choiceFieldsOf(attempt);
  if (doubt === undefined) return fields;
  if (doubt.queue.brokerName === queue.brokerName) return { ...fields, ...REPEAT };
  // A key leaves a group only after that group has looked for the message.
  return attempt.byKey === undefined ? { ...fields, ...IN_DOUBT } : fields;
}

/** Tells the broker who has picked the queue. */
function choiceFieldsOf({ byKey, options, payload, pin }: Attempt): WireFields | undefined {
  if (byKey === undefined) {
    const hasGroups = payload.mixed?.some(({ group }) => group !== undefined) === true;
    return options.queue === undefined && !hasGroups ? ANY_QUEUE : undefined;
  }
  const fields = { [KEY_HASH_FIELD]: String(keyHashOf(byKey.key)) };
  return pin.turn?.isFollower === true ? { ...fields, [FOLLOWER_FIELD]: 'true' } : fields;
}

/**
 * Undefined for a first try. The tries of a send have one born time, by which a broker knows them. But
 * each try of a half message is stored, and is born later. So the broker can end one that follows the commit.
 */
function bornMsOf({ sysFlag }: SendPayload, doubt: Doubt | undefined): number | undefined {
  const isHalf = (sysFlag & SYS_FLAG.transactionMask) !== 0;
  return doubt && doubt.bornMs + (isHalf ? 1 : 0);
}

function findDoubt({ bornMs, payload, sentTo: queue }: Attempt, cause: unknown): Doubt | undefined {
  if (queue === undefined || !mayBeStored(cause)) return undefined;
  if (!isStoredUnsafely(cause) || !('msgId' in cause.answer.fields)) {
    return { bornMs, cause, queue };
  }
  const header = SEND_MESSAGE_V2.response.decode(cause.answer.fields);
  const { status: _status, ...placement } = resultOf(header, payload, queue);
  return { bornMs, cause, queue, placement };
}

function resultOf(
  header: ResponseHeader<typeof brokerRequests, 'SEND_MESSAGE_V2'>,
  { topic, messageId }: SendPayload,
  { brokerName }: MessageQueue,
): SendResult {
  return {
    status: 'SEND_OK',
    messageId,
    offsetMessageId: header.msgId,
    queue: { topic, brokerName, queueId: header.queueId },
    queueOffset: header.queueOffset,
    transactionId: header.transactionId,
    recallHandle: header.recallHandle,
  };
}
