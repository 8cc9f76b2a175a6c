/** The operations that send. Each builds the request of gRPC's SendMessage, whose handler checks it. */
import type { RequestHead } from '../../network/grpc/mod.ts';
import { type ApiMessage, apiMessage, type Resource, type Status } from '../api/messages.ts';
import type { Written } from '../api/protobuf.ts';
import { CODE, StatusError, statedFate } from '../api/status.ts';
import { ATTRIBUTE_PREFIX, findCloudEvent } from './cloud-events.ts';
import {
  base64,
  integer,
  list,
  object,
  optional,
  type Pair,
  pairs,
  text,
  type Values,
} from './fields.ts';
import {
  ITEM_ERROR,
  ITEMS_MAX,
  itemErrorOf,
  MS_MAX,
  NO_QUERY,
  type OperationParts,
  operation,
  requireSuccess,
} from './operation.ts';

/** Room for the largest message in Base64. */
const BATCH_BYTES_MAX = 21 * 1024 * 1024;
/** The latest allowed time, which is in the year 9999. */
const TIME_MS_MAX = 253_402_300_799_000;
const TRACE_PARENT = /^[\da-f]{2}-[\da-f]{32}-[\da-f]{16}-[\da-f]{2}(?:-[!-~]*)?$/;
/** Such a sender expects a CloudEvent or nothing, and takes any other body for a failure. */
const PREFERS_REPLY = /(?:^|,)\s*reply\s*(?:$|[,;])/i;
const NONE: readonly never[] = [];

const TRACE_HEADERS = {
  traceparent: 'W3C trace context. It becomes a property of each message that has none.',
  tracestate: 'It becomes a property together with `traceparent`.',
};

const messageFields = {
  tag: optional(text('The tag, by which consumers filter.')),
  keys: optional(list('The keys, by which tools find the message.', text(''), 0, ITEMS_MAX)),
  properties: optional(pairs('The properties of the application.')),
  messageGroup: optional(text('Messages of one message group keep their order. For FIFO topics.')),
  delayMs: optional(integer('Delivers the message after this time. For DELAY topics.', 0, MS_MAX)),
  deliveryTimeMs: optional(
    integer('Instead of `delayMs`: the time, in milliseconds since 1970.', 0, TIME_MS_MAX),
  ),
  priority: optional(integer('For PRIORITY topics.', 0, 2 ** 31 - 1)),
  messageId: optional(text('The id of the message. By default the proxy makes one.', 128)),
};

const messageId = text('The id of the message.');

export const send = operation({
  path: '/v1/topics/{topic}/messages',
  summary: 'Sends one message. The body of the request is its body, or a CloudEvent.',
  call: 'SendMessage',
  query: object('', messageFields),
  body: 'bytes',
  bodyBytesMax: ({ maxMessageSize }) => maxMessageSize || BATCH_BYTES_MAX,
  headers: {
    ...TRACE_HEADERS,
    'content-type': '`application/cloudevents+json` for a CloudEvent in structured mode.',
    [ATTRIBUTE_PREFIX]: 'The attributes of a CloudEvent in binary mode.',
    prefer: 'With `reply`, as Knative sends it, the answer has the status 202 and no body.',
  },
  response: object('The message is stored.', { messageId }),
  wantsNoBody: (headers) => PREFERS_REPLY.test(headers.get('prefer') ?? ''),
  async run(parts, { topic, query, body, headers, context }) {
    const event = findCloudEvent(headers, body as Buffer);
    const message = messageOf(parts, query, {
      topic,
      body: event?.body ?? (body as Buffer),
      properties: propertiesOf(query.properties, event?.properties, headers),
    });
    requireSuccess(await parts.handlers.SendMessage({ messages: [message] }, context));
    return { messageId: message.systemProperties.messageId };
  },
});

const batchItem = object('', {
  body: optional(text('The body as a text, which is stored in UTF-8.', Infinity)),
  bodyBase64: optional(base64('Instead of `body`: any bytes.')),
  ...messageFields,
});

export const sendBatch = operation({
  path: '/v1/topics/{topic}/batches',
  summary: 'Sends several messages. Each is stored or refused on its own.',
  call: 'SendMessage',
  query: NO_QUERY,
  body: object('', { messages: list('All must have the same type.', batchItem, 1, ITEMS_MAX) }),
  bodyBytesMax: () => BATCH_BYTES_MAX,
  headers: TRACE_HEADERS,
  response: object('The results.', {
    results: list(
      'In the order of the messages.',
      object('', { messageId, error: ITEM_ERROR }),
      1,
      ITEMS_MAX,
    ),
  }),
  isPartial: ({ results }) => results.some(({ error }) => error !== undefined),
  async run(parts, { topic, body, headers, context }) {
    const messages = body.messages.map((item) => {
      const properties = propertiesOf(item.properties, undefined, headers);
      return messageOf(parts, item, { topic, body: bodyOf(item), properties });
    });
    const { entries = [] } = requireSuccess(
      await parts.handlers.SendMessage({ messages }, context),
    );
    const results = entries.map((entry) => ({
      messageId: entry.messageId ?? '',
      error: sendErrorOf(entry.status),
    }));
    return { results };
  },
});

function sendErrorOf({ code = CODE.OK, message = '' }: Written<Status> = {}) {
  const error = itemErrorOf({ code, message });
  return error && { ...error, fate: statedFate({ code, message }) };
}

function bodyOf({ body, bodyBase64 }: ReturnType<typeof batchItem.read>): Buffer {
  if (bodyBase64 === undefined) return Buffer.from(body ?? '');
  return body === undefined ? Buffer.from(bodyBase64, 'base64') : refuseBoth('body', 'bodyBase64');
}

/** Merges the properties and the trace headers. Ignores an invalid trace context, as W3C requires. */
function propertiesOf(
  own: readonly Pair[] = NONE,
  ofEvent: readonly Pair[] | undefined,
  headers: RequestHead['headers'],
): readonly Pair[] {
  const all = ofEvent === undefined ? own : [...own, ...ofEvent];
  const parent = headers.get('traceparent');
  if (parent === undefined || !TRACE_PARENT.test(parent)) return all;
  if (all.some(({ key }) => Object.hasOwn(TRACE_HEADERS, key))) return all;
  const state = headers.get('tracestate')?.replaceAll('\t', ' ') ?? '';
  const ofState = /^[ -~]+$/.test(state) ? [{ key: 'tracestate', value: state }] : [];
  return [...all, { key: 'traceparent', value: parent }, ...ofState];
}

function messageOf(
  { clock, messageIds }: OperationParts,
  fields: Values<typeof messageFields>,
  content: { topic: Resource; body: Buffer; properties: readonly Pair[] },
): ApiMessage {
  const { delayMs, deliveryTimeMs } = fields;
  if (delayMs !== undefined && deliveryTimeMs !== undefined) {
    refuseBoth('delayMs', 'deliveryTimeMs');
  }
  return {
    topic: content.topic,
    userProperties: content.properties,
    systemProperties: {
      ...apiMessage.fallback.systemProperties,
      tag: fields.tag,
      keys: fields.keys ?? NONE,
      messageId: fields.messageId ?? messageIds.next(),
      deliveryTimestamp: delayMs === undefined ? deliveryTimeMs : clock.wallMs() + delayMs,
      messageGroup: fields.messageGroup,
      priority: fields.priority,
    },
    body: content.body,
  };
}

function refuseBoth(one: string, other: string): never {
  throw new StatusError(
    'BAD_REQUEST',
    `Cannot send the message: expected ${one} or ${other}, not both`,
  );
}
