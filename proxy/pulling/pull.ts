/**
 * PullMessage: reads one queue from an offset on, and commits nothing. A pull never waits for memory,
 * but ends its answer early. That is safe, because the answer says where the next pull begins.
 */

import {
  brokerRequests,
  type DecodedRecord,
  decodeRecords,
  messagesIn,
  PROPERTY,
  type Properties,
  PULL_FLAG,
  parseProperties,
  responseCodes,
  SYS_FLAG,
} from '../../protocol/mod.ts';
import { type CallContext, calls, type Request, type Response, respond } from '../api/calls.ts';
import { type Filter, filterOf, groupName } from '../api/checks.ts';
import type { Status } from '../api/messages.ts';
import { CODE, NO_MESSAGE, OK, StatusError } from '../api/status.ts';
import { findPlainBody, needsInflation, toApiMessage } from '../api/stored-message.ts';
import { type PullParts, QueueCall, requireOffset } from './queue-call.ts';

interface Pull {
  readonly request: Request<'PullMessage'>;
  readonly context: CallContext;
  readonly group: string;
  readonly filter: Filter;
  readonly messagesMax: number;
  readonly pollEndMs: number;
}

interface Pulled {
  /** The record has the queue id and offset that clients see, which are logical in a static topic. */
  readonly record: DecodedRecord;
  readonly properties: Properties;
}

interface Outcome {
  readonly status: Status;
  readonly messages: readonly Pulled[];
  /** The offset after all `messages`. */
  readonly nextOffset: number;
}

const { PULL_NOT_FOUND, PULL_OFFSET_MOVED, PULL_RETRY_IMMEDIATELY } = responseCodes;
const MESSAGES_MAX = 1024;
/** After this many broker answers without a wanted message, the client must pull again. */
const ROUNDS_MAX = 16;
/** A long poll ends this long before the deadline, so that its answer reaches the client. */
const DEADLINE_MARGIN_MS = 500;
/** How long a broker may take beyond the polling time. */
const ANSWER_MS_MAX = 6000;
/** An answer ends when its bodies have this size. */
const BODY_BYTES_MAX = 1_048_576;
/** A message up to this size is sent without checking the free memory. */
const SMALL_BYTES = 64 * 1024;
const INFLATION_GUESS = 32;

export function pull(
  parts: PullParts,
  request: Request<'PullMessage'>,
  context: CallContext,
): Promise<Response<'PullMessage'>> {
  const asked = check(parts, request, context);
  const held = { ...request, bytes: asked.filter.expression.length };
  return QueueCall.run(parts, context, held, async (call) => {
    let outcome = await read(parts, asked, call, request.offset);
    for (let from = request.offset, round = 1; round < ROUNDS_MAX; round++) {
      if (outcome.status !== NO_MESSAGE || outcome.nextOffset === from) break;
      from = outcome.nextOffset;
      outcome = await read(parts, asked, call, from);
    }
    const answer = deliver(parts, asked, outcome);
    const receiver = { topic: call.queue.topic, group: asked.group, client: context.call.remote };
    parts.spans?.receiving(outcome.messages, receiver, answer);
    return answer;
  });
}

function check(
  { clock, config }: PullParts,
  request: Request<'PullMessage'>,
  context: CallContext,
): Pull {
  const { batchSize, longPollingTimeout: askedMs = 0 } = request;
  requireOffset(request.offset);
  if (batchSize < 1) {
    throw new StatusError('BAD_REQUEST', `Cannot pull ${batchSize} messages: expected at least 1`);
  }
  if (askedMs < 0) {
    throw new StatusError(
      'ILLEGAL_POLLING_TIME',
      `Cannot wait ${askedMs} ms for messages: expected 0 or more`,
    );
  }
  const waitMs = Math.min(
    askedMs,
    config.grpcClientConsumerMaxLongPollingTimeoutMillis,
    context.call.timeoutMs - DEADLINE_MARGIN_MS,
  );
  return {
    request,
    context,
    group: groupName(request.group),
    filter: filterOf(request.filterExpression),
    messagesMax: Math.min(batchSize, MESSAGES_MAX),
    pollEndMs: clock.monotonicMs() + waitMs,
  };
}

async function read(
  { clock, cluster }: PullParts,
  { context, filter, group, messagesMax, pollEndMs }: Pull,
  call: QueueCall,
  offset: number,
): Promise<Outcome> {
  const { topic, queueId } = call.queue;
  cluster.largeTopics.requireRoom(topic, (bytes) => context.call.hasRoomFor(bytes));
  const { code, header, body } = await call.ask(brokerRequests.PULL_MESSAGE, () => {
    const waitMs = Math.max(0, Math.ceil(pollEndMs - clock.monotonicMs()));
    return {
      what: `pull from topic "${topic}"`,
      outcomes: [PULL_NOT_FOUND, PULL_OFFSET_MOVED, PULL_RETRY_IMMEDIATELY],
      timeoutMs: waitMs + ANSWER_MS_MAX,
      silenceWatch: cluster.silenceWatch,
      header: {
        ...call.queue,
        consumerGroup: group,
        queueOffset: offset,
        maxMsgNums: messagesMax,
        sysFlag: PULL_FLAG.subscription | (waitMs > 0 ? PULL_FLAG.suspend : 0),
        commitOffset: -1,
        suspendTimeoutMillis: waitMs,
        subscription: filter.expression,
        subVersion: 0,
        expressionType: filter.type,
      },
    };
  });
  cluster.largeTopics.noteAnswer(topic, body);
  const { nextBeginOffset: nextOffset, offsetDelta = 0 } = header;
  if (code === PULL_OFFSET_MOVED) {
    const message = `Cannot pull from offset ${offset}: it is outside of the queue, or the group was reset; go on at ${nextOffset}`;
    return { status: { code: CODE.ILLEGAL_OFFSET, message }, messages: [], nextOffset };
  }
  const messages: Pulled[] = [];
  for (const stored of decodeRecords(body).flatMap(messagesIn)) {
    const queueOffset = stored.queueOffset + offsetDelta;
    // A batch record arrives whole, even if the requested offset is in the middle of the batch.
    if (queueOffset < offset) continue;
    if (messages.length === messagesMax) return { status: OK, messages, nextOffset: queueOffset };
    const properties = parseProperties(stored.properties);
    // Check the tag again. The broker compares only hashes, and does not look inside batches.
    if (filter.tags.length > 0 && !filter.tags.includes(properties.get(PROPERTY.TAGS) ?? '')) {
      continue;
    }
    messages.push({ record: { ...stored, queueId, queueOffset }, properties });
  }
  return { status: messages.length === 0 ? NO_MESSAGE : OK, messages, nextOffset };
}

async function deliver(
  { cluster: { machine } }: PullParts,
  { context: { call }, request }: Pull,
  { status, messages, nextOffset }: Outcome,
): Promise<Response<'PullMessage'>> {
  const { response } = calls.PullMessage;
  const hasRoomFor = (
    { body, sysFlag }: DecodedRecord,
    sentBytes: number,
    plainBytes = 0,
  ): boolean => {
    const guess = body.length * ((sysFlag & SYS_FLAG.compressed) === 0 ? 1 : INFLATION_GUESS);
    const bytes = Math.max(guess, plainBytes);
    return sentBytes + bytes <= SMALL_BYTES || call.hasRoomFor(bytes);
  };
  if (messages[0] !== undefined && !hasRoomFor(messages[0].record, 0)) {
    throw new StatusError(
      'TOO_MANY_REQUESTS',
      'Cannot pull now: unsent answers fill the memory of the proxy, ask again',
    );
  }
  respond(call, response, { status });
  let sentBytes = 0;
  for (const { record, properties } of messages) {
    if (sentBytes >= BODY_BYTES_MAX || !hasRoomFor(record, sentBytes)) {
      return { nextOffset: record.queueOffset };
    }
    const plain = needsInflation(record) ? await findPlainBody(machine, record) : undefined;
    // Other answers may have used up the memory during the decompression.
    if (plain !== undefined && !hasRoomFor(record, sentBytes, plain.length)) {
      return { nextOffset: record.queueOffset };
    }
    // A failed decompression ends the answer, because many failures could use up the deadline.
    sentBytes += plain?.length ?? (needsInflation(record) ? BODY_BYTES_MAX : record.body.length);
    const delivery = {
      topic: request.messageQueue.topic,
      attempt: record.reconsumeTimes + 1,
      plain,
    };
    respond(call, response, { message: toApiMessage(record, properties, delivery) });
  }
  return { nextOffset };
}
