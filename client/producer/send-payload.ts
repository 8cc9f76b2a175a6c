/** The content of one send request, independent of its queue: a message or a batch of messages. */
import {
  encodeBatch,
  Failure,
  isRetryTopic,
  type MessageKeys,
  PROPERTY,
} from '../../protocol/mod.ts';
import type { OutgoingMessage } from '../messages/message.ts';
import {
  BODY_BYTES_MAX,
  type EncodingOptions,
  encodeMessage,
  hasDelay,
  IS_IDEMPOTENT,
  keyTextOf,
} from '../messages/message-encoding.ts';

export interface SendPayload extends MessageKeys {
  readonly topic: string;
  readonly messageId: string;
  readonly body: Buffer;
  readonly properties: string;
  readonly sysFlag: number;
  readonly flag: number;
  readonly isBatch: boolean;
  /** The id that the application chose, if any. The application may send the same id again. */
  readonly givenId: string | undefined;
  /** For a batch whose messages differ in their keys, and so may belong in different queues. */
  readonly mixed?: readonly MessageKeys[] | undefined;
  /** Whether the message has no field that keeps it out of an automatic batch. */
  readonly isPlain?: boolean;
  /** Whether a reply is expected. If so, the producer must register with the broker first. */
  readonly isRequest?: boolean;
}

export function payloadOf(message: OutgoingMessage, options: EncodingOptions): SendPayload {
  const { body, messageId, properties } = encodeMessage(message, options);
  const { topic, flag = 0, messageId: givenId } = message;
  return {
    topic,
    messageId,
    body,
    properties,
    sysFlag: 0,
    flag,
    isBatch: false,
    givenId,
    group: groupOf(message),
    keys: keyTextOf(message),
    isPlain: isPlain(message),
  };
}

/**
 * Combines plain messages of one topic into a batch. The batch has no id of its own, so brokers store
 * each message with its own id, even in topics that store batches as a whole.
 */
export function joinPayloads(
  topic: string,
  payloads: readonly SendPayload[],
  isIdempotent: boolean,
): SendPayload {
  return {
    topic,
    messageId: '',
    body: encodeBatch(payloads),
    properties: isIdempotent ? IS_IDEMPOTENT : '',
    sysFlag: 0,
    flag: 0,
    isBatch: true,
    givenId: undefined,
  };
}

export function batchPayloadOf(
  messages: readonly OutgoingMessage[],
  options: EncodingOptions,
): SendPayload {
  const [first] = messages;
  if (first === undefined) throw new Failure('IllegalMessage', 'Cannot send a batch of nothing');
  const items = messages.map((message) => {
    const { body, messageId, properties } = encodeMessage(message, options);
    requireSameBatch(first, message);
    return { flag: message.flag ?? 0, body, messageId, properties };
  });
  const whole = {
    topic: first.topic,
    body: 'batch',
    waitForStore: first.waitForStore ?? true,
    messageId: first.messageId,
  };
  const { properties } = encodeMessage(whole, options);
  const body = encodeBatch(items);
  if (body.length > BODY_BYTES_MAX) {
    const size = `is ${body.length} bytes, the limit is ${BODY_BYTES_MAX}`;
    throw new Failure('IllegalMessage', `Cannot send a batch to "${first.topic}": it ${size}`);
  }
  return {
    topic: first.topic,
    messageId: items.map(({ messageId }) => messageId).join(','),
    body,
    properties,
    sysFlag: 0,
    flag: 0,
    isBatch: true,
    givenId: first.messageId,
    ...keysOfBatch(first, messages),
  };
}

function isPlain(message: OutgoingMessage): boolean {
  if (message.properties?.[PROPERTY.POP_CHECK_POINT] !== undefined) return false;
  if (message.priority !== undefined || message.liteTopic !== undefined) return false;
  return message.waitForStore !== false && !hasDelay(message);
}

function keysOfBatch(first: OutgoingMessage, all: readonly OutgoingMessage[]) {
  const [group, keys] = [groupOf(first), keyTextOf(first)];
  if (all.every((it) => groupOf(it) === group && keyTextOf(it) === keys)) return { group, keys };
  return { mixed: all.map((it) => ({ group: groupOf(it), keys: keyTextOf(it) })) };
}

/** The copy of a received message has its group among its properties. */
function groupOf({ liteTopic, messageGroup, properties }: OutgoingMessage): string | undefined {
  const given = liteTopic ?? messageGroup;
  return given ?? properties?.[PROPERTY.LITE_TOPIC] ?? properties?.[PROPERTY.SHARDING_KEY];
}

function requireSameBatch(first: OutgoingMessage, message: OutgoingMessage): void {
  const problem = batchProblem(first, message);
  if (problem === undefined) return;
  throw new Failure('IllegalMessage', `Cannot send a batch to "${first.topic}": ${problem}`);
}

function batchProblem(first: OutgoingMessage, message: OutgoingMessage): string | undefined {
  if (message.topic !== first.topic) return `one message is for "${message.topic}"`;
  if (message.waitForStore !== first.waitForStore) return 'waitForStore differs';
  if (hasDelay(message)) return 'messages with a delay cannot be in a batch';
  if (message.liteTopic !== undefined) return 'messages of lite topics cannot be in a batch';
  if (message.priority !== undefined) return 'messages with a priority cannot be in a batch';
  if (isRetryTopic(message.topic)) return 'retry topics take no batches';
  return undefined;
}
