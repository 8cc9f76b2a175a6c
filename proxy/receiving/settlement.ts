/**
 * Reports the outcome of a delivery to the broker: an acknowledgement, a new invisible time, or a
 * dead letter. Clients acknowledge each message in its own call, so the acknowledgements of one
 * turn are merged into one request per broker, group and topic.
 */

import type { NoteRefusal, Reply, TypedRequest, TypedRow } from '../../network/remoting/mod.ts';
import { type BatchAck, batchAck, encodeAckBits } from '../../protocol/bodies/mod.ts';
import {
  brokerRequests,
  EXACT_NAME,
  formatPopHandle,
  type PopHandle,
  realTopicOf,
} from '../../protocol/mod.ts';
import { type Clock, endOfTurn } from '../../runtime/mod.ts';
import type { Cluster } from '../cluster/cluster.ts';
import type { ReceiptHandle } from './receipt-handle.ts';
import { RequestWindow } from './request-window.ts';

/** Limits the bit set of a batch. With a filter, the offsets of one pop can be far apart. */
const BITS_MAX = 4096;
const BATCH_MAX = 1024;
const DEAD_LETTER_LEVEL = -1;
/**
 * A longer message id is omitted. The broker needs the id only to distinguish a lost message from a new
 * message at the same offset.
 */
const ID_LENGTH_MAX = 256;

interface Batch {
  readonly first: ReceiptHandle;
  readonly handles: PopHandle[];
  readonly done: Promise<unknown>;
}

export class Settlement {
  readonly #clock: Clock;
  readonly #cluster: Cluster;
  readonly #mergesAcks: boolean;
  readonly #window: RequestWindow;
  /** The batches of this turn, by consumer group. */
  readonly #batches = new Map<string, Batch[]>();

  constructor(clock: Clock, cluster: Cluster, mergesAcks: boolean, noteRefusal: NoteRefusal) {
    this.#window = new RequestWindow(clock, noteRefusal);
    this.#clock = clock;
    this.#cluster = cluster;
    this.#mergesAcks = mergesAcks;
  }

  ack(receipt: ReceiptHandle): Promise<unknown> {
    const { handle } = receipt;
    const bit = handle.offset - handle.startOffset;
    if (!this.#mergesAcks || receipt.liteTopic !== undefined || bit < 0 || bit >= BITS_MAX) {
      const request = { header: headerOf(receipt), what: 'acknowledge the message' };
      return this.#request(receipt, brokerRequests.ACK_MESSAGE, request);
    }
    const batch =
      this.#batches.get(receipt.group)?.findLast((open) => fits(open, receipt)) ??
      this.#begin(receipt);
    batch.handles.push(handle);
    return batch.done;
  }

  /**
   * Makes the message visible again `invisibleMs` from now, and returns its new receipt handle. If the
   * message is suspended, the next delivery does not use up an attempt.
   */
  async changeInvisibleTime(
    receipt: ReceiptHandle,
    invisibleMs: number,
    isSuspended = false,
  ): Promise<ReceiptHandle> {
    const { handle } = receipt;
    const { header } = await this.#request(receipt, brokerRequests.CHANGE_MESSAGE_INVISIBLETIME, {
      header: {
        ...headerOf(receipt),
        invisibleTime: invisibleMs,
        suspend: isSuspended || undefined,
      },
      what: 'change the invisible time',
    });
    return {
      ...receipt,
      handle: {
        ...handle,
        startOffset: handle.offset,
        popMs: header.popTime,
        invisibleMs: header.invisibleTime,
        reviveQueueId: header.reviveQid,
      },
    };
  }

  async deadLetter(
    receipt: ReceiptHandle,
    fields?: Readonly<Record<string, string>>,
    messageId = '',
  ): Promise<void> {
    const { group, logOffset } = receipt;
    await this.#request(receipt, brokerRequests.CONSUMER_SEND_MSG_BACK, {
      what: 'move the message to the dead letters',
      fields: { ...fields, ...EXACT_NAME },
      header: {
        bname: receipt.handle.brokerName,
        group,
        offset: logOffset,
        delayLevel: DEAD_LETTER_LEVEL,
        originTopic: receipt.topic,
        originMsgId: messageId.length > ID_LENGTH_MAX || messageId === '' ? undefined : messageId,
        maxReconsumeTimes: 0,
      },
    });
    await this.ack(receipt);
  }

  #request<Q, A>(
    { group, handle: { brokerName } }: ReceiptHandle,
    row: TypedRow<Q, A>,
    request: TypedRequest<Q>,
  ): Promise<Reply<A>> {
    return this.#window.run(brokerName, group, () =>
      this.#cluster.requestReader(brokerName, row, request, this.#cluster.perMessage),
    );
  }

  #begin(first: ReceiptHandle): Batch {
    const { brokerName } = first.handle;
    const handles: PopHandle[] = [];
    const done = endOfTurn(this.#clock).then(() => {
      this.#batches.delete(first.group);
      const body = batchAck.encode({ brokerName, acks: mergeByPop(first, handles) });
      const request = { header: {}, body, what: 'acknowledge the message' };
      return this.#cluster.requestReader(brokerName, brokerRequests.BATCH_ACK_MESSAGE, request);
    });
    const batch = { first, handles, done };
    this.#batches.set(first.group, [...(this.#batches.get(first.group) ?? []), batch]);
    return batch;
  }
}

function fits({ first, handles }: Batch, { topic, handle }: ReceiptHandle): boolean {
  return (
    first.topic === topic &&
    first.handle.brokerName === handle.brokerName &&
    handles.length < BATCH_MAX
  );
}

function headerOf({ group, topic, handle, liteTopic }: ReceiptHandle) {
  return {
    consumerGroup: group,
    topic: realTopicOf(topic, group, handle.retry),
    queueId: handle.queueId,
    offset: handle.offset,
    extraInfo: formatPopHandle(handle),
    liteTopic,
  };
}

function mergeByPop(
  { group, topic }: ReceiptHandle,
  handles: readonly PopHandle[],
): BatchAck['acks'] {
  const pops: { readonly first: PopHandle; readonly offsets: number[] }[] = [];
  for (const handle of handles) {
    const pop = pops.findLast(({ first }) => isSamePop(first, handle));
    if (pop === undefined) pops.push({ first: handle, offsets: [handle.offset] });
    else pop.offsets.push(handle.offset);
  }
  return pops.map(({ first, offsets }) => ({
    b: encodeAckBits(first.startOffset, offsets),
    c: group,
    t: topic,
    it: first.invisibleMs,
    pt: first.popMs,
    q: first.queueId,
    r: `${first.retry}`,
    rq: first.reviveQueueId,
    so: first.startOffset,
  }));
}

function isSamePop(one: PopHandle, other: PopHandle): boolean {
  return (
    one.startOffset === other.startOffset &&
    one.popMs === other.popMs &&
    one.queueId === other.queueId &&
    one.retry === other.retry
  );
}
