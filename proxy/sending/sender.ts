/**
 * Chooses the queue for a message and sends it. If the broker is unavailable, the message goes to
 * another broker. A message with a message group (FIFO) waits for the new master of its broker group.
 * So does one with a key in a compacted topic, and any message once that group may have stored it: only
 * that group can recognize the repeat. If a key has moved, the broker refuses, and the message follows the topic's new layout.
 */

import {
  type ClientConnection,
  isKeyRefusal,
  isStoredUnsafely,
  KeyLayouts,
  RemoteRefusal,
} from '../../network/remoting/mod.ts';
import {
  brokerRequests,
  findKeyQueue,
  findPlacingKey,
  formatProperty,
  keyHashOf,
  PROPERTY,
  responseCodes,
} from '../../protocol/mod.ts';
import type { Clock } from '../../runtime/mod.ts';
import type { CallContext } from '../api/calls.ts';
import type { MessageSpans } from '../api/message-spans.ts';
import type { Status } from '../api/messages.ts';
import { OK, StatusError, statusOf, withFate } from '../api/status.ts';
import { formatTransactionId } from '../api/transaction-id.ts';
import { ByTenant } from '../cluster/by-tenant.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { isUnavailable } from '../cluster/masters.ts';
import type { Queue, Topic } from '../cluster/topic.ts';
import { Doubts } from './doubts.ts';
import type { OutgoingMessage } from './outgoing-message.ts';
import { SendConnections, type Stored } from './send-connections.ts';
import type { SendTarget } from './send-frame.ts';

export interface SendResult {
  readonly status: Status;
  readonly messageId: string;
  readonly transactionId?: string;
  readonly offset?: number;
  readonly recallHandle?: string | undefined;
}

/** Response codes after which the send is retried with a fresh route, which may have another queue. */
const STALE_ROUTE_CODES: ReadonlySet<number> = new Set([
  responseCodes.NO_PERMISSION,
  responseCodes.TOPIC_NOT_EXIST,
  responseCodes.INVALID_PARAMETER,
  responseCodes.NOT_LEADER_FOR_QUEUE,
]);

const ASKS_FOR_IDEMPOTENCE = formatProperty(PROPERTY.IDEMPOTENT, 'true');

/** Larger messages have their own connection to a broker, so that small ones do not wait for them. */
const SMALL_BYTES_MAX = 256 * 1024;

export class Sender {
  readonly #clock: Clock;
  readonly #cluster: Cluster;
  readonly #spans: MessageSpans | undefined;
  readonly #doubts = new Doubts();
  readonly #layouts: KeyLayouts;
  readonly #forSmall: ByTenant<SendConnections>;
  readonly #forLarge: ByTenant<SendConnections>;

  constructor(clock: Clock, cluster: Cluster, spans: MessageSpans | undefined) {
    this.#spans = spans;
    this.#clock = clock;
    this.#cluster = cluster;
    this.#layouts = new KeyLayouts(clock, async (brokerName, request) => {
      const address = await cluster.masters.requireAddress(brokerName);
      return cluster.remoting.request(address, brokerRequests.GET_KEY_LAYOUT, request);
    });
    this.#forSmall = new ByTenant(cluster.tenants, () => new SendConnections(clock, cluster));
    this.#forLarge = new ByTenant(cluster.tenants, () => new SendConnections(clock, cluster));
  }

  /** A failure is reported in the status of the result. */
  send(known: Topic, message: OutgoingMessage, caller: CallContext): Promise<SendResult> {
    const result = this.#send(known, message, caller);
    this.#spans?.sending(message, caller.call.remote, result);
    return result;
  }

  async #send(known: Topic, message: OutgoingMessage, caller: CallContext): Promise<SendResult> {
    const { masters, topics } = this.#cluster;
    const connections = this.#connectionsFor(message).of(caller.clientFields);
    /** The error of the last try that may have stored the message. */
    let doubt: unknown;
    /** The queue of that try, until its group says that it lacks the message. */
    let repeatAt: SendTarget | undefined;
    for (let failedMs: number | undefined; ;) {
      let queue: Queue | undefined;
      let sentTo: Queue | undefined;
      try {
        queue =
          repeatAt ??
          this.#choose(failedMs === undefined ? known : await topics.fresh(known.name), message);
        const connection =
          this.#findConnection(connections, queue) ??
          (await connections.connect(await masters.requireAddress(queue.brokerName)));
        requireOpen(caller);
        sentTo = queue;
        const stored = await connections.send(connection, message, queue, caller.clientFields);
        return resultOf(message, queue, stored);
      } catch (error) {
        this.#noteFailure(queue, error);
        if (this.#noteDoubt(known, message, sentTo, error)) doubt = error;
        repeatAt = findRepeatTarget(sentTo, error, repeatAt);
        const mayPass = isStaleRoute(queue, error)
          ? failedMs === undefined
          : isRetryable(message, error, doubt);
        const mayRetry = (await this.#mayHaveMoved(known, message, queue, error)) || mayPass;
        failedMs ??= this.#clock.monotonicMs();
        if (mayRetry && (await masters.pause(failedMs, caller))) continue;
        return failureOf(message, error, doubt);
      }
    }
  }

  async close(): Promise<void> {
    await Promise.all([this.#forSmall.close(), this.#forLarge.close()]);
  }

  /** The messages of a message group share one connection, which keeps their order. */
  #connectionsFor({ body, group }: OutgoingMessage): ByTenant<SendConnections> {
    return body.length > SMALL_BYTES_MAX && group === '' ? this.#forLarge : this.#forSmall;
  }

  #findConnection(
    connections: SendConnections,
    { brokerName }: Queue,
  ): ClientConnection | undefined {
    const address = this.#cluster.masters.findAddress(brokerName);
    return address === undefined ? undefined : connections.find(address);
  }

  #noteFailure(queue: Queue | undefined, error: unknown): void {
    if (queue !== undefined && (isUnavailable(error) || isStoredUnsafely(error))) {
      this.#cluster.masters.noteFailure(queue.brokerName, error);
    }
  }

  /** Returns whether the try may have stored the message. `sentTo` is undefined if it never left. */
  #noteDoubt(topic: Topic, message: OutgoingMessage, sentTo: Queue | undefined, error: unknown) {
    if (sentTo === undefined || isNotStored(error)) return false;
    if (isIdempotent(topic, message)) this.#doubts.note(message, sentTo, this.#clock.monotonicMs());
    return true;
  }

  /** Whether the message is not stored, and its key may have another queue at the next try. */
  async #mayHaveMoved(
    { knownBrokers, name }: Topic,
    message: OutgoingMessage,
    queue: Queue | undefined,
    error: unknown,
  ): Promise<boolean> {
    if (queue?.keyHash === undefined) return false;
    if (isKeyRefusal(error)) this.#doubts.forget(message);
    else if (!isUnavailable(error) && !isStaleRoute(queue, error)) return false;
    const brokerNames = this.#cluster.topics.findLast(name)?.knownBrokers ?? knownBrokers;
    await this.#layouts.noteFailure(name, queue.brokerName, error, brokerNames);
    return this.#layouts.isMoving(name, error);
  }

  #choose(topic: Topic, message: OutgoingMessage): Queue {
    const key = findPlacingKey(message, topic.isCompacted);
    const queue =
      key === undefined
        ? this.#chooseUnordered(topic, message)
        : this.#chooseByKey(topic, message, key);
    if (queue !== undefined) return queue;
    throw new StatusError(
      'FORBIDDEN',
      `Cannot send to topic "${topic.name}": it has no writable queue`,
    );
  }

  /** Goes by the route until a broker disagrees. */
  #chooseByKey(topic: Topic, message: OutgoingMessage, key: string): Queue | undefined {
    const byRoute = topic.queueOf(key);
    if (byRoute === undefined) return undefined;
    const layouts = this.#layouts;
    if (layouts.takeDue(topic.name)) void layouts.load(topic.name, topic.knownBrokers);
    const keyHash = keyHashOf(key);
    const { brokerName, queueId } =
      this.#doubts.find(message, this.#clock.monotonicMs()) ??
      findKeyQueue(layouts.find(topic.name)?.groups ?? [], keyHash) ??
      byRoute;
    return { brokerName, queueId, keyHash };
  }

  /** The id of an idempotent message names its queue, so that a repeat through any proxy goes there. */
  #chooseUnordered(topic: Topic, message: OutgoingMessage): Queue | undefined {
    const { masters } = this.#cluster;
    if (!isIdempotent(topic, message)) return topic.nextQueue(masters);
    const inDoubt = this.#doubts.find(message, this.#clock.monotonicMs());
    if (inDoubt !== undefined) return inDoubt;
    const own = topic.queueOf(message.id);
    return own === undefined || masters.hasFailed(own.brokerName) ? topic.nextQueue(masters) : own;
  }
}

function isIdempotent(topic: Topic, { properties }: OutgoingMessage): boolean {
  return topic.isIdempotent || properties.includes(ASKS_FOR_IDEMPOTENCE);
}

/** Drops the message if the client gave up. Otherwise it could be stored after later messages. */
function requireOpen({ call }: CallContext): void {
  if (!call.isOpen) throw new StatusError('PROXY_TIMEOUT', 'The client gave up');
}

function isNotStored(error: unknown): boolean {
  return error instanceof RemoteRefusal && error.fate === 'notStored';
}

/** Where the next try must go, after this one has failed. */
function findRepeatTarget(
  sentTo: Queue | undefined,
  error: unknown,
  earlier: SendTarget | undefined,
) {
  // A broker refuses a key only after it has looked for the message.
  if (isKeyRefusal(error)) return undefined;
  return sentTo === undefined || isNotStored(error) ? earlier : { ...sentTo, isRepeat: true };
}

function isStaleRoute(queue: Queue | undefined, error: unknown): boolean {
  if (queue === undefined) return true;
  return error instanceof RemoteRefusal && STALE_ROUTE_CODES.has(error.code);
}

/** A half message is not repeated if it may be stored, because each copy would need its own end. */
function isRetryable({ type }: OutgoingMessage, error: unknown, doubt: unknown): boolean {
  if (!isUnavailable(error) || isStoredUnsafely(error)) return false;
  return doubt === undefined || type !== 'TRANSACTION';
}

function failureOf({ id }: OutgoingMessage, error: unknown, doubt: unknown): SendResult {
  const last = statusOf(error);
  const status =
    doubt === undefined ? withFate(last, 'notStored') : withFate(statusOf(doubt), 'unknown');
  return { status, messageId: id };
}

function resultOf(
  { id, type }: OutgoingMessage,
  { brokerName }: Queue,
  stored: Stored,
): SendResult {
  return {
    status: OK,
    messageId: id,
    transactionId: type === 'TRANSACTION' ? formatTransactionId({ ...stored, brokerName }) : id,
    offset: stored.queueOffset,
    recallHandle: stored.recallHandle,
  };
}
