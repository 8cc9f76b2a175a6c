/**
 * A call about one queue, which the proxy passes on to the broker of that queue.
 *
 * The call uses the client's own connection, and contains the client id. A broker that has lost the end
 * of its log trusts only offsets that it has given to the same client (`broker/clients/lost-offsets/readers.ts`).
 */

import {
  RemoteRefusal,
  type Reply,
  type TypedRequest,
  type TypedRow,
} from '../../network/remoting/mod.ts';
import { CLIENT_ID, EXACT_NAME, Failure, responseCodes } from '../../protocol/mod.ts';
import type { Clock } from '../../runtime/mod.ts';
import type { CallLimit } from '../api/call-limit.ts';
import type { CallContext, Request } from '../api/calls.ts';
import { topicName } from '../api/checks.ts';
import type { MessageSpans } from '../api/message-spans.ts';
import { quoted, StatusError } from '../api/status.ts';
import type { Client } from '../clients/client.ts';
import type { Clients } from '../clients/clients.ts';
import type { Cluster } from '../cluster/cluster.ts';
import type { Topic } from '../cluster/topic.ts';
import type { ProxyConfig } from '../config.ts';

export interface PullParts {
  readonly clock: Clock;
  readonly config: ProxyConfig;
  readonly cluster: Cluster;
  readonly clients: Clients;
  readonly receiveLimit: CallLimit;
  readonly spans: MessageSpans | undefined;
}

type MessageQueue = Request<'PullMessage'>['messageQueue'];

export class QueueCall {
  readonly queue: { readonly topic: string; readonly queueId: number };
  readonly #parts: PullParts;
  readonly #context: CallContext;
  readonly #client: Client;
  readonly #brokerName: string;

  private constructor(parts: PullParts, context: CallContext, { broker, id, topic }: MessageQueue) {
    this.queue = { topic: topicName(topic), queueId: id };
    this.#parts = parts;
    this.#context = context;
    this.#client = parts.clients.touch(context);
    this.#brokerName = broker.name;
  }

  /** While `serve` runs, the call counts against the limit for receives, with a size of `bytes`. */
  static async run<T>(
    parts: PullParts,
    context: CallContext,
    { messageQueue, bytes = 0 }: { readonly messageQueue: MessageQueue; readonly bytes?: number },
    serve: (call: QueueCall) => Promise<T>,
  ): Promise<T> {
    const queueCall = new QueueCall(parts, context, messageQueue);
    const admitted = parts.receiveLimit.admit(context.call.remote, 1, bytes);
    queueCall.#client.beginReceive(context.call, queueCall.queue.topic);
    try {
      return await serve(queueCall);
    } finally {
      queueCall.#client.receives.delete(context.call);
      parts.receiveLimit.release(admitted, 1, bytes);
    }
  }

  /** Sends a request to the broker. Retries after a failover, or if a static topic's queue has moved. */
  async ask<Q, A>(row: TypedRow<Q, A>, requestOf: () => TypedRequest<Q>): Promise<Reply<A>> {
    const { clock, cluster } = this.#parts;
    const context = this.#context;
    const attempt = async (address: string, bname: string): Promise<Reply<A>> => {
      if (!context.call.isOpen) throw new StatusError('PROXY_TIMEOUT', 'The client gave up');
      return this.#client.remoting.request(address, row, {
        ...requestOf(),
        fields: { ...context.clientFields, [CLIENT_ID]: context.clientId, bname, ...EXACT_NAME },
      });
    };
    for (let movedMs: number | undefined; ;) {
      const brokerName = await this.#requireBroker(movedMs !== undefined);
      try {
        const call = (address: string) => attempt(address, brokerName);
        return await cluster.masters.call(brokerName, call, 'reader', context);
      } catch (error) {
        const hasMoved =
          error instanceof RemoteRefusal && error.code === responseCodes.NOT_LEADER_FOR_QUEUE;
        movedMs ??= clock.monotonicMs();
        if (!hasMoved || !(await cluster.masters.pause(movedMs, context))) throw error;
      }
    }
  }

  /** Refuses a queue that does not exist, because a broker would only report it as empty. */
  async #requireBroker(isStale: boolean): Promise<string> {
    const { topics } = this.#parts.cluster;
    const { topic: name, queueId } = this.queue;
    const known = isStale ? undefined : topics.find(name)?.brokerOf(this.#brokerName, queueId);
    if (known !== undefined) return known;
    const topic = await topics.fresh(name);
    const found = topic.brokerOf(this.#brokerName, queueId);
    if (found === undefined) throw this.#refusal(topic);
    return found;
  }

  /** The error for an unknown queue. A broker that is missing from the route may only be down. */
  #refusal({ brokers, logical, name }: Topic): Error {
    const { queueId } = this.queue;
    const brokerName = this.#brokerName;
    const problem = `Cannot find queue ${queueId} of topic "${name}" on broker ${quoted(brokerName)}`;
    const mayReturn =
      logical === undefined
        ? brokerName !== '' && brokers.every((broker) => broker.brokerName !== brokerName)
        : queueId >= 0 && queueId < logical.count;
    return mayReturn
      ? new Failure(
          'ServiceNotAvailable',
          `${problem}: its broker is down, or does not have the topic`,
        )
      : new StatusError('BAD_REQUEST', `${problem}: expected a queue as QueryRoute names it`);
  }
}

export function requireOffset(offset: number): void {
  if (offset >= 0 && Number.isSafeInteger(offset)) return;
  throw new StatusError(
    'ILLEGAL_OFFSET',
    `Cannot use offset ${offset}: expected 0 to ${Number.MAX_SAFE_INTEGER}`,
  );
}
