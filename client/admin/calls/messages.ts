/** Reads the queues of one broker. Messages that are read here do not count as consumed. */

import { type CallOptions, RemoteRefusal } from '../../../network/remoting/mod.ts';
import {
  brokerRequests,
  Failure,
  PULL_FLAG,
  parseOffsetMessageId,
  responseCodes,
  SYS_FLAG,
  TOOLS_GROUP,
} from '../../../protocol/mod.ts';
import type { MessageQueue, ReceivedMessage } from '../../messages/message.ts';
import { inspectMessages } from '../../messages/message-decoding.ts';
import type { Server } from '../server.ts';

const { PULL_NOT_FOUND, PULL_RETRY_IMMEDIATELY, PULL_OFFSET_MOVED } = responseCodes;

const BATCH_MESSAGES = 32;
const BODIES_BYTES_MAX = 67_108_864;

/** A range of queue offsets: `from` is included, `to` is not. */
export interface OffsetRange {
  readonly from: number;
  readonly to: number;
  /** Maximum number of messages. In a compacted queue, not every offset has a message. */
  readonly count?: number;
}

/**
 * The messages of a queue, in order, without expired messages. Rejects with a `RemoteRefusal` if the
 * broker cannot load a message now.
 */
export async function* messages(
  broker: Server,
  queue: MessageQueue,
  { from, to, count = to - from }: OffsetRange,
): AsyncGenerator<ReceivedMessage, void, void> {
  let offset = from;
  let left = count;
  while (offset < to && left > 0) {
    const { pulled, nextOffset } = await pull(broker, queue, {
      offset,
      count: Math.min(BATCH_MESSAGES, to - offset, left),
    });
    for (const message of pulled) {
      // A read that begins inside a batch returns the whole batch.
      if (message.queueOffset >= from) left--;
      if (message.queueOffset < to && left >= 0) yield message;
    }
    if (nextOffset <= offset) return;
    offset = nextOffset;
  }
}

/** Like `messages`, but returns one array. Rejects if the bodies would take too much memory. */
export async function readMessages(
  broker: Server,
  queue: MessageQueue,
  range: OffsetRange,
): Promise<ReceivedMessage[]> {
  const all: ReceivedMessage[] = [];
  let bytes = 0;
  for await (const message of messages(broker, queue, range)) {
    bytes += message.body.length;
    if (bytes > BODIES_BYTES_MAX) throw tooLarge(queue);
    all.push(message);
  }
  return all;
}

/** The offset of the first message in a queue that was stored at `timestamp` or later. */
export async function offsetByTime(
  broker: Server,
  { topic, queueId }: Pick<MessageQueue, 'topic' | 'queueId'>,
  { timestamp }: CallOptions & { readonly timestamp: number },
): Promise<number> {
  const what = `find a time in "${topic}"`;
  const header = { topic, queueId, timestamp };
  return (await broker.send('SEARCH_OFFSET_BY_TIMESTAMP', what, header)).header.offset ?? 0;
}

/** The log offset of the message at `offset`, according to the broker's consume queue. */
export async function findLogOffset(
  broker: Server,
  { topic, queueId }: MessageQueue,
  offset: number,
): Promise<number | undefined> {
  const header = { topic, queueId, index: offset, count: 1 };
  const entries = await broker.find('QUERY_CONSUME_QUEUE', `read a queue of "${topic}"`, header);
  return entries?.queueData[0]?.physicOffset;
}

/**
 * Makes the broker ask the producer again about a half message, even if the broker had given up on the
 * transaction. `id` is the message's `offsetMessageId`.
 */
export async function resumeTransactionCheck(
  broker: Server,
  topic: string,
  id: string,
): Promise<void> {
  const what = `ask again how the transaction of message ${id} ended`;
  await broker.send('RESUME_CHECK_HALF_MESSAGE', what, { topic, msgId: id });
}

/** Decides a transaction in the place of its producer. `half` describes its record in the half topic. */
export async function endTransaction(
  broker: Server,
  half: Pick<ReceivedMessage, 'messageId' | 'offsetMessageId' | 'queueOffset' | 'topic'> & {
    readonly producerGroup: string;
  },
  decision: 'commit' | 'rollback',
): Promise<void> {
  const { messageId, producerGroup, topic } = half;
  await broker.send('END_TRANSACTION', `end the transaction of message ${messageId}`, {
    topic,
    producerGroup,
    tranStateTableOffset: half.queueOffset,
    commitLogOffset: parseOffsetMessageId(half.offsetMessageId).logOffset,
    commitOrRollback:
      decision === 'commit' ? SYS_FLAG.transactionCommit : SYS_FLAG.transactionRollback,
    // Only the answer to a check is accepted after the time that the producer has named.
    fromTransactionCheck: true,
    msgId: messageId,
  });
}

/** Does not use `send`, because a pull has several valid response codes, each with a header. */
async function pull(
  { address, limits, link }: Server,
  { topic, brokerName, queueId }: MessageQueue,
  { offset, count }: { readonly offset: number; readonly count: number },
) {
  const what = `read "${topic}"`;
  const { header, body, code, command } = await link.request(address, brokerRequests.PULL_MESSAGE, {
    header: {
      consumerGroup: TOOLS_GROUP,
      topic,
      queueId,
      queueOffset: offset,
      maxMsgNums: count,
      sysFlag: PULL_FLAG.subscription,
      commitOffset: 0,
      suspendTimeoutMillis: 0,
      subscription: '*',
      subVersion: 0,
      expressionType: 'TAG',
    },
    outcomes: [PULL_NOT_FOUND, PULL_RETRY_IMMEDIATELY, PULL_OFFSET_MOVED],
    what,
    ...limits,
  });
  // The queue has this offset, so PULL_NOT_FOUND means a failed read, not the end of the queue.
  if (code === PULL_NOT_FOUND && header.nextBeginOffset === offset && offset < header.maxOffset) {
    const remark = `${brokerName} cannot load offset ${offset} of queue ${queueId} now; its tiered storage may be failing. Try again later`;
    throw new RemoteRefusal(what, { ...command, code: responseCodes.SYSTEM_BUSY, remark });
  }
  const pulled = inspectMessages(body, brokerName, link.bodies);
  return { pulled, nextOffset: header.nextBeginOffset };
}

function tooLarge({ topic }: MessageQueue): Failure {
  const limit = `${BODIES_BYTES_MAX / 1_048_576} MiB`;
  return new Failure(
    'InvalidParameter',
    `Cannot read so many messages of "${topic}" at once: their bodies have more than ${limit} in one queue`,
  );
}
