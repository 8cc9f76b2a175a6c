/**
 * Chooses the queue for a message and sends it. If the broker is unavailable, the message goes to
 * another broker. A message with a message group (FIFO) waits for the new master of its broker group.
 */

import { responseCodes } from '../../protocol/mod.ts';
import { type ClientConnection, RemoteRefusal } from '../../remoting/mod.ts';
import { type Clock, NetworkError } from '../../runtime/mod.ts';
import type { CallContext } from '../api/calls.ts';
import type { MessageSpans } from '../api/message-spans.ts';
import type { Status } from '../api/messages.ts';
import { OK, StatusError, statusOf } from '../api/status.ts';
import { formatTransactionId } from '../api/transaction-id.ts';
import { ByTenant } from '../cluster/by-tenant.ts';
import type { Cluster } from '../cluster/cluster.ts';
import { isUnavailable } from '../cluster/masters.ts';
import type { Queue, Topic } from '../cluster/topic.ts';
import type { OutgoingMessage } from './outgoing-message.ts';
import { SendConnections, type Stored } from './send-connections.ts';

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

/** Larger messages have their own connection to a broker, so that small ones do not wait for them. */
const SMALL_BYTES_MAX = 256 * 1024;

export class Sender {
  readonly #clock: Clock;
  readonly #cluster: Cluster;
  readonly #spans: MessageSpans | undefined;
  readonly #forSmall: ByTenant<SendConnections>;
  readonly #forLarge: ByTenant<SendConnections>;

  constructor(clock: Clock, cluster: Cluster, spans: MessageSpans | undefined) {
    this.#spans = spans;
    this.#clock = clock;
    this.#cluster = cluster;
    this.#forSmall = new ByTenant(cluster, () => new SendConnections(clock, cluster));
    this.#forLarge = new ByTenant(cluster, () => new SendConnections(clock, cluster));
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
    for (let failedMs: number | undefined; ; ) {
      let queue: Queue | undefined;
      try {
        queue = this.#choose(
          failedMs === undefined ? known : await topics.fresh(known.name),
          message,
        );
        const connection =
          this.#findConnection(connections, queue) ??
          (await connections.connect(await masters.requireAddress(queue.brokerName)));
        // Drop the message if the client gave up. Otherwise it could be stored after later messages.
        if (!caller.call.isOpen) throw new StatusError('PROXY_TIMEOUT', 'The client gave up');
        const stored = await connections.send(connection, message, queue, caller.clientFields);
        return resultOf(message, queue, stored);
      } catch (error) {
        this.#noteFailure(queue, error);
        const isStaleRoute = queue === undefined || isStaleRouteError(error);
        const mayRetry = isStaleRoute ? failedMs === undefined : isRetryable(message, error);
        failedMs ??= this.#clock.monotonicMs();
        if (mayRetry && (await masters.pause(failedMs, caller))) continue;
        return { status: statusOf(error), messageId: message.id };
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
    if (queue !== undefined && isUnavailable(error)) {
      this.#cluster.masters.noteFailure(queue.brokerName, error);
    }
  }

  #choose(topic: Topic, { group }: OutgoingMessage): Queue {
    const queue = group === '' ? topic.nextQueue(this.#cluster.masters) : topic.queueOf(group);
    if (queue !== undefined) return queue;
    throw new StatusError(
      'FORBIDDEN',
      `Cannot send to topic "${topic.name}": it has no writable queue`,
    );
  }
}

function isStaleRouteError(error: unknown): boolean {
  return error instanceof RemoteRefusal && STALE_ROUTE_CODES.has(error.code);
}

/** A half message is not retried after a broken connection, because it may already be stored. */
function isRetryable({ type }: OutgoingMessage, error: unknown): boolean {
  const mayBeStored = error instanceof NetworkError && error.code !== 'Refused';
  return isUnavailable(error) && !(mayBeStored && type === 'TRANSACTION');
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
