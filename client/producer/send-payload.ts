/** The content of one send request, independent of its queue: a message or a batch of messages. */
import { compress, encodeBatch, Failure, isRetryTopic } from '../../protocol/mod.ts';
import type { OutgoingMessage } from '../messages/message.ts';
import {
  BODY_BYTES_MAX,
  type EncodingOptions,
  encodeMessage,
} from '../messages/message-encoding.ts';

const COMPRESS_BYTES_MIN = 4096;

export interface SendPayload {
  readonly topic: string;
  readonly messageId: string;
  readonly body: Buffer;
  readonly properties: string;
  readonly sysFlag: number;
  readonly flag: number;
  readonly isBatch: boolean;
  /** The id that the application chose. It may use the id again, not knowing of this send. */
  readonly givenId: string | undefined;
}

/** Throws a `Failure` if no broker would accept the message. */
export function payloadOf(message: OutgoingMessage, options: EncodingOptions): SendPayload {
  const encoded = encodeMessage(message, options);
  const { topic, flag = 0, messageId: givenId } = message;
  const payload = { ...encoded, topic, flag, isBatch: false, givenId };
  if (encoded.body.length < COMPRESS_BYTES_MIN) return { ...payload, sysFlag: 0 };
  return { ...payload, ...compress(encoded.body) };
}

/** Throws a `Failure` if the messages cannot form one batch. */
export function batchPayloadOf(
  messages: readonly OutgoingMessage[],
  options: EncodingOptions,
): SendPayload {
  const [first] = messages;
  if (first === undefined) throw new Failure('IllegalMessage', 'Cannot send a batch of nothing');
  const items = messages.map((message) => {
    requireSameBatch(first, message);
    return { flag: message.flag ?? 0, encoded: encodeMessage(message, options) };
  });
  const whole = {
    topic: first.topic,
    body: 'batch',
    waitForStore: first.waitForStore ?? true,
    messageId: first.messageId,
  };
  const { properties } = encodeMessage(whole, options);
  const body = encodeBatch(
    items.map(({ flag, encoded }) => {
      return { flag, body: encoded.body, properties: Buffer.from(encoded.properties) };
    }),
  );
  if (body.length > BODY_BYTES_MAX) {
    const size = `is ${body.length} bytes, the limit is ${BODY_BYTES_MAX}`;
    throw new Failure('IllegalMessage', `Cannot send a batch to "${first.topic}": it ${size}`);
  }
  return {
    topic: first.topic,
    messageId: items.map(({ encoded }) => encoded.messageId).join(','),
    body,
    properties,
    sysFlag: 0,
    flag: 0,
    isBatch: true,
    givenId: first.messageId,
  };
}

function requireSameBatch(first: OutgoingMessage, message: OutgoingMessage): void {
  const problem = batchProblem(first, message);
  if (problem === undefined) return;
  throw new Failure('IllegalMessage', `Cannot send a batch to "${first.topic}": ${problem}`);
}

function batchProblem(first: OutgoingMessage, message: OutgoingMessage): string | undefined {
  if (message.topic !== first.topic) return `one message is for "${message.topic}"`;
  if (message.waitForStore !== first.waitForStore) return 'waitForStore differs';
  const { delayLevel, delayMs, deliverAt } = message;
  const hasDelay = (delayLevel ?? delayMs ?? deliverAt) !== undefined;
  if (hasDelay) return 'messages with a delay cannot be in a batch';
  if (isRetryTopic(message.topic)) return 'retry topics take no batches';
  return undefined;
}
