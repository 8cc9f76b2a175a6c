/**
 * Sends requests about the parts of a logical queue to the brokers that host them. Local parts go
 * directly to this broker's handlers. `lo=false` marks a request as being about a physical queue.
 *
 * The offsets of a logical queue are found by asking for the offsets of its parts.
 */
import {
  type Handler,
  type Handlers,
  NO_ANSWER,
  type Request,
} from '../../../network/remoting/mod.ts';
import {
  brokerRequests,
  Failure,
  type RequestHeader,
  type ResponseHeader,
  responseCodes,
} from '../../../protocol/mod.ts';
import { assert } from '../../../runtime/mod.ts';
import type { OtherBrokers } from '../../clients/peers/other-brokers.ts';
import type { BrokerConfig } from '../../config.ts';
import {
  type LogicalQueue,
  logicalOffset,
  oldestPart,
  partAt,
  type QueuePart,
  readableParts,
} from '../../tables/topics/logical-queue.ts';

type Table = typeof brokerRequests;
export type OffsetName =
  | 'QUERY_CONSUMER_OFFSET'
  | 'UPDATE_CONSUMER_OFFSET'
  | 'SEARCH_OFFSET_BY_TIMESTAMP'
  | 'GET_MAX_OFFSET'
  | 'GET_MIN_OFFSET'
  | 'GET_EARLIEST_MSG_STORETIME';
export type OffsetHandlers = Pick<Handlers<Table>, OffsetName>;

export interface QueueRequestsParts {
  readonly config: BrokerConfig;
  readonly otherBrokers: OtherBrokers;
  readonly ordinary: OffsetHandlers;
}

/** Returns the handler for `name`, with a cast, because the compiler cannot infer its type. */
export function handlerOf<N extends OffsetName>(
  handlers: OffsetHandlers,
  name: N,
): Handler<Table, N> {
  return handlers[name] as unknown as Handler<Table, N>;
}

export class QueueRequests implements PhysicalQueues {
  readonly #parts: QueueRequestsParts;
  readonly #request: Request<Table, OffsetName>;

  /** All requests are made for the client, topic and group of `request`. */
  constructor(parts: QueueRequestsParts, request: Request<Table, OffsetName>) {
    this.#parts = parts;
    this.#request = request;
  }

  async minOffset(part: QueuePart): Promise<number> {
    return Math.max(0, (await this.ask(part, 'GET_MIN_OFFSET', {})).offset ?? 0);
  }

  async maxOffset(part: QueuePart): Promise<number> {
    return (await this.ask(part, 'GET_MAX_OFFSET', {})).offset ?? 0;
  }

  async offsetFrom(part: QueuePart, timestamp: number): Promise<number> {
    const answer = await this.ask(part, 'SEARCH_OFFSET_BY_TIMESTAMP', { timestamp });
    return answer.offset ?? 0;
  }

  async committedOffset(part: QueuePart): Promise<number | undefined> {
    const { header } = this.#request;
    assert('consumerGroup' in header, 'a request of a group');
    const { consumerGroup } = header;
    try {
      const asked = { consumerGroup, setZeroIfNotFound: false };
      return (await this.ask(part, 'QUERY_CONSUMER_OFFSET', asked)).offset;
    } catch (error) {
      if (!(error instanceof Failure) || error.code !== responseCodes.QUERY_NOT_FOUND) throw error;
      return undefined;
    }
  }

  /** Sends a request about the physical queue of a part. Throws a `Failure` if it is refused. */
  async ask<N extends OffsetName>(
    part: QueuePart,
    name: N,
    fields: Omit<RequestHeader<Table, N>, 'topic' | 'queueId'>,
  ): Promise<ResponseHeader<Table, N>> {
    return (await this.askForAnswer(part, name, fields)).header as ResponseHeader<Table, N>;
  }

  /** Like `ask`, but also returns the remark, which says whether a commit was refused. */
  async askForAnswer<N extends OffsetName>(
    { bname, queueId }: QueuePart,
    name: N,
    fields: Omit<RequestHeader<Table, N>, 'topic' | 'queueId'>,
  ): Promise<{ readonly header?: unknown; readonly remark?: string | undefined }> {
    const { config, otherBrokers, ordinary } = this.#parts;
    const { topic } = this.#request.header;
    // The cast is needed, because the compiler does not see that the header has all required fields.
    const header = { ...fields, topic, queueId, bname, lo: false } as unknown as RequestHeader<
      Table,
      N
    >;
    if (bname !== config.brokerName) {
      const row = brokerRequests[name];
      return otherBrokers.ask({ brokerName: bname, topic }, row, { header: header as never });
    }
    const answer = await handlerOf(ordinary, name)({ ...this.#request, name, header });
    assert(answer !== NO_ANSWER, 'an answer to a question about offsets');
    return answer;
  }
}

/** Looks up the offsets of physical queues, on this broker or on other brokers. */
export interface PhysicalQueues {
  minOffset(part: QueuePart): Promise<number>;
  maxOffset(part: QueuePart): Promise<number>;
  /** The offset of the first message stored at `timeMs` or later, or the end of the queue. */
  offsetFrom(part: QueuePart, timeMs: number): Promise<number>;
  /** The consumer offset of the group that asks; undefined if it has none. */
  committedOffset(part: QueuePart): Promise<number | undefined>;
}

export async function minOffset(queue: LogicalQueue, physical: PhysicalQueues): Promise<number> {
  const part = oldestPart(queue);
  return logicalOffset(part, await physical.minOffset(part));
}

export async function maxOffset(queue: LogicalQueue, physical: PhysicalQueues): Promise<number> {
  const part = partAt(queue, Number.POSITIVE_INFINITY);
  return logicalOffset(part, await physical.maxOffset(part));
}

/** A group's offset. Parts are read in order, so the newest part with a committed offset decides. */
export async function committedOffset(
  queue: LogicalQueue,
  physical: PhysicalQueues,
): Promise<number | undefined> {
  for (const part of readableParts(queue).toReversed()) {
    const offset = await physical.committedOffset(part);
    if (offset !== undefined) return logicalOffset(part, offset);
  }
  return undefined;
}

export async function offsetFrom(
  queue: LogicalQueue,
  physical: PhysicalQueues,
  timeMs: number,
): Promise<number> {
  for (const part of readableParts(queue)) {
    const offset = await physical.offsetFrom(part, timeMs);
    if (offset < (await physical.maxOffset(part))) return logicalOffset(part, offset);
  }
  return maxOffset(queue, physical);
}

/** The offset of the last message stored at `timeMs` or earlier, or the start of the queue. */
export async function offsetUntil(
  queue: LogicalQueue,
  physical: PhysicalQueues,
  timeMs: number,
): Promise<number> {
  for (const part of readableParts(queue).toReversed()) {
    const offset = await physical.offsetFrom(part, timeMs + 1);
    if (offset > (await physical.minOffset(part))) return logicalOffset(part, offset - 1);
  }
  return minOffset(queue, physical);
}
