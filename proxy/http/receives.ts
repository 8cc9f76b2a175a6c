/** The operations of consumers. They make the calls of a gRPC simple consumer. */
import { isUtf8 } from 'node:buffer';
import { TRACE_PARENT } from '../../protocol/mod.ts';
import { type Address, sleep } from '../../runtime/mod.ts';
import { calls, type Request } from '../api/calls.ts';
import { topicName } from '../api/checks.ts';
import { type ApiMessage, ENCODING, FILTER_TYPE } from '../api/messages.ts';
import { CODE, ignoreFailure, StatusError } from '../api/status.ts';
import { isReadable } from '../cluster/route-handlers.ts';
import { base64, flag, integer, list, object, optional, pairs, text } from './fields.ts';
import {
  type Input,
  ITEM_ERROR,
  ITEMS_MAX,
  itemErrorOf,
  MS_MAX,
  NO_QUERY,
  type OperationParts,
  operation,
  requireSuccess,
  SMALL_BODY,
} from './operation.ts';

export const CONSUMER_HEADER = 'x-mq-client-id';
export const consumerName = text(
  'The name of this consumer, for logs and canaries. By default `http@` and its IP address.',
  512,
);

export function clientIdAt({ host }: Address): string {
  return `http@${host}`;
}

const MESSAGES_MAX = 32;
/** If there are several broker groups, a receive waits this long at one, and then asks all again. */
const ROUND_MS = 1000;
/** The wait per round with only one broker group. It is short, as the pop cannot be cancelled. */
const ONLY_GROUP_ROUND_MS = 5000;
/** The pause between rounds. A round may end at once, for example if it finds only dead letters. */
const PAUSE_MS = 10;
/** A gRPC receive waits until this long before its deadline. */
const DEADLINE_MARGIN_MS = 500;
/** JSON needs six bytes for each of these characters, so a body with them is sent in Base64. */
// oxlint-disable-next-line eslint/no-control-regex -- control characters are what is searched
const CONTROL = /[\u0000-\u0008\u000b\u000c\u000e-\u001f]/;
const NUMBER_MAX = Number.MAX_SAFE_INTEGER;

const receiptHandle = text('Names this delivery of the message, on any proxy.');

const received = object('', {
  messageId: text('The id of the message.'),
  receiptHandle,
  deliveryAttempt: integer('1 for the first delivery to this group.', 1, NUMBER_MAX),
  body: optional(text('The body, if it is a text in UTF-8 without control characters.', Infinity)),
  bodyBase64: optional(base64('Instead of `body`: any bytes.')),
  isCompressed: optional(flag('The body is still as a client has compressed it, mostly by gzip.')),
  tag: optional(text('The tag.')),
  keys: list('The keys.', text(''), 0, NUMBER_MAX),
  properties: pairs('The properties of the application, and the trace context in `traceparent`.'),
  messageGroup: optional(text('The message group.')),
  priority: optional(integer('The priority.', 0, NUMBER_MAX)),
  bornTimeMs: integer('When it was sent, in milliseconds since 1970.', 0, NUMBER_MAX),
  deliveryTimeMs: optional(integer('The time for which it was delayed.', 0, NUMBER_MAX)),
});

export const receive = operation({
  path: '/v1/topics/{topic}/groups/{group}/receive',
  summary: 'Receives messages, which come again unless they are acknowledged in time.',
  call: 'ReceiveMessage',
  query: object('', {
    max: optional(integer('The most messages to receive. By default 1.', 1, MESSAGES_MAX)),
    waitMs: optional(
      integer(
        'How long to wait for a message. By default, and at most, `grpcClientConsumerMaxLongPollingTimeoutMillis` (20 s).',
        0,
        MS_MAX,
      ),
    ),
    invisibleMs: optional(
      integer(
        'The messages come again after this time. At least `minInvisibleTimeMillsForRecv` (10 s); by default `defaultInvisibleTimeMills` (60 s).',
        0,
        MS_MAX,
      ),
    ),
    tags: optional(text('Only messages with one of these tags, such as `paid||sent`.')),
    sql: optional(text('Instead of `tags`: an SQL92 filter.')),
    base64: optional(flag('With `true`, all bodies come as `bodyBase64`.')),
    consumer: optional(consumerName),
  }),
  body: 'none',
  bodyBytesMax: SMALL_BODY,
  headers: { [CONSUMER_HEADER]: 'Instead of the parameter `consumer`.' },
  response: object('The messages.', {
    messages: list('Empty if none has arrived in time.', received, 0, MESSAGES_MAX),
  }),
  async run(parts, input) {
    const { group, topic, query, context } = input;
    const { config } = parts;
    if (query.tags !== undefined && query.sql !== undefined) {
      throw new StatusError('BAD_REQUEST', 'Cannot filter: expected tags or sql, not both');
    }
    const usual = calls.ReceiveMessage.request.fallback;
    const type = query.sql === undefined ? FILTER_TYPE.TAG : FILTER_TYPE.SQL;
    const request = {
      ...usual,
      group,
      messageQueue: { ...usual.messageQueue, topic },
      filterExpression: { type, expression: query.sql ?? query.tags ?? '*' },
      batchSize: query.max ?? 1,
      invisibleDuration:
        query.invisibleMs ??
        Math.max(config.defaultInvisibleTimeMills, config.minInvisibleTimeMillsForRecv),
    };
    const waitMsMax = config.grpcClientConsumerMaxLongPollingTimeoutMillis;
    context.call.toJson = (message) => toJson(message, query.base64 === true);
    await poll(parts, context, request, Math.min(query.waitMs ?? waitMsMax, waitMsMax));
    // `context.call` has already written any messages to the client.
    return { messages: [] };
  },
});

export const acknowledge = operation({
  path: '/v1/topics/{topic}/groups/{group}/ack',
  summary: 'Acknowledges received messages, so that they do not come again.',
  call: 'AckMessage',
  query: NO_QUERY,
  body: object('', {
    receiptHandles: list('As they came with the messages.', receiptHandle, 1, ITEMS_MAX),
  }),
  bodyBytesMax: SMALL_BODY,
  headers: {},
  response: object('The results.', {
    results: list('In the order of the handles.', object('', { error: ITEM_ERROR }), 1, ITEMS_MAX),
  }),
  isPartial: ({ results }) => results.some(({ error }) => error !== undefined),
  async run({ handlers }, { group, topic, body, context }) {
    const entries = body.receiptHandles.map((handle) => {
      return { messageId: '', receiptHandle: handle, liteTopic: undefined };
    });
    const response = requireSuccess(await handlers.AckMessage({ group, topic, entries }, context));
    return {
      results: response.entries?.map(({ status }) => ({ error: itemErrorOf(status) })) ?? [],
    };
  },
});

export const extend = operation({
  path: '/v1/topics/{topic}/groups/{group}/extend',
  summary: 'Changes the time at which a received message comes again.',
  call: 'ChangeInvisibleDuration',
  query: NO_QUERY,
  body: object('', {
    receiptHandle,
    invisibleMs: integer('The message comes again after this time from now.', 0, MS_MAX),
  }),
  bodyBytesMax: SMALL_BODY,
  headers: {},
  response: object('The time is changed.', {
    receiptHandle: text('The handle that takes the place of the old one.'),
  }),
  async run({ handlers }, { group, topic, body, context }) {
    const request = {
      ...calls.ChangeInvisibleDuration.request.fallback,
      group,
      topic,
      receiptHandle: body.receiptHandle,
      invisibleDuration: body.invisibleMs,
    };
    const response = requireSuccess(await handlers.ChangeInvisibleDuration(request, context));
    return { receiptHandle: response.receiptHandle ?? '' };
  },
});

type Context = Input<unknown, unknown>['context'];

/**
 * Polls the broker groups in rounds, because an HTTP client, unlike a gRPC client, cannot choose a
 * group. Each round asks all groups in a new order, and long-polls only the last group. A round fails
 * if all groups fail. The failure is reported only in the first round. After that, the client's next
 * receive reports it.
 *
 * A script may choose a new consumer name each time. So the proxy treats all consumers of one user at
 * one address as one client, and they share its connections to the brokers. A pop on a shared
 * connection cannot be cancelled.
 */
async function poll(
  parts: OperationParts,
  own: Context,
  request: Request<'ReceiveMessage'>,
  waitMs: number,
): Promise<void> {
  const { clock } = parts;
  const { call } = own;
  const context = { ...own, clientId: clientIdAt(call.remote), consumerId: own.clientId };
  const endMs = clock.monotonicMs() + waitMs;
  const isOver = (): boolean => !call.isOpen || call.messageCount > 0;
  const askAll = async (): Promise<void> => {
    const { names, isOnly } = await brokersOf(parts, topicName(request.messageQueue.topic));
    // If there are other broker groups to ask, do not wait for a failed group.
    const asking = isOnly ? context : { ...context, deadlineMs: 0 };
    let failures = 0;
    for (const [index, name] of names.entries()) {
      if (isOver()) return;
      const leftMs = Math.max(0, Math.ceil(endMs - clock.monotonicMs()));
      const roundMs = isOnly ? ONLY_GROUP_ROUND_MS : ROUND_MS;
      const pollMs = index === names.length - 1 ? Math.min(leftMs, roundMs) : 0;
      await popFrom(parts, asking, request, { name, pollMs }).catch((error: unknown) => {
        if (++failures === names.length) throw error;
        ignoreFailure(error);
      });
    }
  };
  await askAll();
  try {
    while (!isOver() && clock.monotonicMs() + PAUSE_MS < endMs) {
      await sleep(clock, PAUSE_MS);
      await askAll();
    }
  } catch (error) {
    ignoreFailure(error);
  }
}

/**
 * The readable brokers, starting at a random one. Groups that are down are left out, so that
 * receives do not wait for them. If none is readable, returns an empty name, which the handler refuses.
 */
async function brokersOf(
  { cluster, random }: OperationParts,
  topic: string,
): Promise<{ readonly names: readonly string[]; readonly isOnly: boolean }> {
  const { brokers } = await cluster.topics.require(topic);
  const readable = brokers.filter(isReadable).map(({ brokerName }) => brokerName);
  const names = cluster.outages.reachableOf(readable);
  const first = random.below(names.length || 1);
  if (names.length === 0) return { names: [''], isOnly: true };
  return {
    names: [...names.slice(first), ...names.slice(0, first)],
    isOnly: readable.length === 1,
  };
}

async function popFrom(
  { handlers }: OperationParts,
  context: Context,
  request: Request<'ReceiveMessage'>,
  { name, pollMs }: { readonly name: string; readonly pollMs: number },
): Promise<void> {
  const { messageQueue: queue } = request;
  const messageQueue = { ...queue, broker: { ...queue.broker, name } };
  context.call.timeoutMs = pollMs + DEADLINE_MARGIN_MS;
  const response = await handlers.ReceiveMessage(
    { ...request, messageQueue, longPollingTimeout: pollMs },
    context,
  );
  if (response?.status?.code !== CODE.MESSAGE_NOT_FOUND) requireSuccess(response);
}

function toJson(
  { body, systemProperties: system, userProperties }: ApiMessage,
  wantsBase64: boolean,
): Record<keyof ReturnType<typeof received.read>, unknown> {
  const asText = !wantsBase64 && isUtf8(body) ? body.toString() : undefined;
  const isText = asText !== undefined && !CONTROL.test(asText);
  const properties = Object.fromEntries(userProperties.map(({ key, value }) => [key, value]));
  if (system.traceContext) properties[TRACE_PARENT] ??= system.traceContext;
  return {
    messageId: system.messageId,
    receiptHandle: system.receiptHandle,
    deliveryAttempt: system.deliveryAttempt,
    body: isText ? asText : undefined,
    bodyBase64: isText ? undefined : body.toString('base64'),
    isCompressed: system.bodyEncoding === ENCODING.GZIP || undefined,
    tag: system.tag,
    keys: system.keys,
    properties,
    messageGroup: system.messageGroup,
    priority: system.priority,
    bornTimeMs: system.bornTimestamp ?? 0,
    deliveryTimeMs: system.deliveryTimestamp,
  };
}
