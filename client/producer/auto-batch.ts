/**
 * Combines the messages of one turn of the event loop into batches. No timer delays them, and a message
 * is sent at once if no other send is in progress. Each message keeps its own id and result.
 *
 * The queues of a topic still get equal shares, and each queue gets its messages in the order of the
 * calls. To keep that order, waiting messages are sent before any message that cannot be batched.
 *
 * Bound: the messages of one turn.
 */

import { RemoteRefusal } from '../../network/remoting/mod.ts';
import { isDerivedTopic, responseCodes } from '../../protocol/mod.ts';
import type { Clock } from '../../runtime/mod.ts';
import type { SendResult } from '../messages/message.ts';
import { isTooLarge, UnconfirmedSend } from '../messages/unconfirmed-send.ts';
import type { SendOptions } from './send-options.ts';
import { joinPayloads, type SendPayload } from './send-payload.ts';
import type { Ticket } from './send-room.ts';
import type { Sender } from './sender.ts';

const BATCH_BYTES_MAX = 128 * 1024;
/** Maximum characters in a batched message's properties. Every broker accepts this many in UTF-8. */
const PROPERTIES_LENGTH_MAX = 8192;
/** The number of batches while the topic's route is unknown. */
const UNKNOWN_QUEUES = 64;
/** After a broker has refused to take a batch, messages are sent one by one for this long. */
const REFUSED_MS = 60_000;

interface Waiting {
  readonly payload: SendPayload;
  readonly ticket: Outcome;
}

type Outcome = Pick<Ticket<unknown, SendResult>, 'follow' | 'options' | 'reject' | 'resolve'>;

export class AutoBatch {
  readonly #clock: Clock;
  readonly #sender: Sender;
  readonly #waiting = new Map<string, Waiting[]>();
  #refusedUntilMs = Number.NEGATIVE_INFINITY;

  constructor(clock: Clock, sender: Sender) {
    this.#clock = clock;
    this.#sender = sender;
  }

  send(payload: SendPayload, ticket: Outcome): void {
    const isAlone = this.#sender.running === 0 && this.#waiting.size === 0;
    const isSpecial = !mayJoin(payload) || this.#sender.mayHaveKey(payload);
    if (isAlone || hasOptions(ticket.options) || isSpecial) {
      this.flush(payload.topic);
      ticket.follow(this.#sender.send(payload, ticket.options));
      return;
    }
    if (this.#waiting.size === 0) this.#clock.endOfTurn(() => this.flushAll());
    const waiting = this.#waiting.get(payload.topic) ?? [];
    if (waiting.length === 0) this.#waiting.set(payload.topic, waiting);
    waiting.push({ payload, ticket });
  }

  flushAll(): void {
    for (const topic of this.#waiting.keys()) this.flush(topic);
  }

  /** Sends the topic's waiting messages in as many batches as the topic has queues. */
  flush(topic: string): void {
    const waiting = this.#waiting.get(topic);
    if (waiting === undefined) return;
    this.#waiting.delete(topic);
    const isRefused = this.#clock.monotonicMs() < this.#refusedUntilMs;
    const queues = isRefused ? waiting.length : this.#sender.countQueues(topic) || UNKNOWN_QUEUES;
    for (let start = 0, shares = 0; start < waiting.length; shares++) {
      const share = Math.ceil((waiting.length - start) / (queues - (shares % queues)));
      const batch = waiting.slice(start, endOfBatch(waiting, start, start + share));
      if (batch.length === 1) this.#sendEach(batch, {});
      else void this.#sendTogether(topic, batch);
      start += batch.length;
    }
  }

  #sendEach(batch: readonly Waiting[], options: SendOptions): void {
    for (const { payload, ticket } of batch) ticket.follow(this.#sender.send(payload, options));
  }

  async #sendTogether(topic: string, batch: readonly Waiting[]): Promise<void> {
    const sender = this.#sender;
    const endMs = sender.time.monotonicMs() + sender.timeoutMs;
    try {
      const payloads = batch.map(({ payload }) => payload);
      const joined = joinPayloads(topic, payloads, sender.isIdempotent === true);
      resolveEach(batch, await sender.send(joined, {}));
    } catch (error) {
      if (!isRefusedAsBatch(error)) {
        for (const { payload, ticket } of batch) ticket.reject(errorOf(payload, error));
        return;
      }
      this.#refusedUntilMs = this.#clock.monotonicMs() + REFUSED_MS;
      this.#sendEach(batch, { timeoutMs: Math.max(1, endMs - sender.time.monotonicMs()) });
    }
  }
}

function hasOptions({ queue, signal, timeoutMs }: SendOptions): boolean {
  return queue !== undefined || signal !== undefined || timeoutMs !== undefined;
}

/** Whether the message can be batched without changing how brokers and proxies treat it. */
function mayJoin({ flag, givenId, isPlain, properties, sysFlag, topic }: SendPayload): boolean {
  if (isPlain !== true || sysFlag !== 0 || flag !== (flag | 0) || givenId !== undefined) {
    return false;
  }
  return properties.length <= PROPERTIES_LENGTH_MAX && !isDerivedTopic(topic);
}

/** Returns the end index of the batch that begins at `start`, with `start < end <= endMax`. */
function endOfBatch(waiting: readonly Waiting[], start: number, endMax: number): number {
  let bytes = 0;
  for (let at = start; at < endMax; at++) {
    const { body, properties } = (waiting[at] as Waiting).payload;
    bytes += body.length + properties.length;
    if (bytes > BATCH_BYTES_MAX && at > start) return at;
  }
  return endMax;
}

/** The answer to a batch has the offset ids of all messages, and the queue offset of the first. */
function resolveEach(batch: readonly Waiting[], result: SendResult): void {
  const { queue, queueOffsets, status } = result;
  const ids = result.offsetMessageId.split(',');
  for (const [at, { payload, ticket }] of batch.entries()) {
    ticket.resolve({
      status,
      messageId: payload.messageId,
      offsetMessageId: ids[at] ?? '',
      queue,
      queueOffset: queueOffsets?.[at] ?? result.queueOffset + at,
      transactionId: payload.messageId,
      recallHandle: undefined,
    });
  }
}

/** The error of a batch for one of its messages, which has its own id. */
function errorOf({ messageId }: SendPayload, error: unknown): unknown {
  if (!(error instanceof UnconfirmedSend)) return error;
  return new UnconfirmedSend(messageId, { cause: error.cause, queue: error.queue });
}

/** Whether the batch was refused with nothing stored, and single sends might succeed. */
function isRefusedAsBatch(error: unknown): boolean {
  if (!(error instanceof RemoteRefusal)) return false;
  const { MESSAGE_ILLEGAL, REQUEST_CODE_NOT_SUPPORTED } = responseCodes;
  return (
    isTooLarge(error) || error.code === MESSAGE_ILLEGAL || error.code === REQUEST_CODE_NOT_SUPPORTED
  );
}
