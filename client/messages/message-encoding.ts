/** Encodes an application's message for a send request. */
import {
  Failure,
  findLiteTopicProblem,
  formatProperties,
  formatProperty,
  isReservedProperty,
  NAME_SEPARATOR,
  PRIORITY_MAX,
  PROPERTY,
  PROPERTY_SEPARATOR,
  requireTopicName,
  type UniqueKeys,
} from '../../protocol/mod.ts';
import type { OutgoingMessage } from './message.ts';
import { requireMessage } from './message-check.ts';

export const BODY_BYTES_MAX = 4_194_304;
const separators = [NAME_SEPARATOR, PROPERTY_SEPARATOR].map((code) => String.fromCharCode(code));

const MESSAGE_ID_LENGTH_MAX = 255;
const WAITS = formatProperty(PROPERTY.WAIT, 'true');
const DOES_NOT_WAIT = formatProperty(PROPERTY.WAIT, 'false');
export const IS_IDEMPOTENT = formatProperty(PROPERTY.IDEMPOTENT, 'true');

export interface EncodedMessage {
  readonly body: Buffer;
  readonly properties: string;
  readonly messageId: string;
}

export interface EncodingOptions {
  readonly keys: UniqueKeys;
  /** Whether to ask brokers to store the message only once, even if it is sent several times. */
  readonly isIdempotent: boolean;
}

/** Throws a `Failure` if a broker would refuse the message. */
export function encodeMessage(
  message: OutgoingMessage,
  { keys: uniqueKeys, isIdempotent }: EncodingOptions,
): EncodedMessage {
  requireMessage(message);
  const { topic, tags, waitForStore = true } = message;
  requireTopicName(topic);
  if (message.messageId !== undefined) requireMessageId(topic, message.messageId);
  const messageId = message.messageId ?? uniqueKeys.next();
  const body = requireBody(message);
  let properties = givenProperties(message);
  const keyText = keyTextOf(message);
  if (keyText !== undefined) properties += formatProperty(PROPERTY.KEYS, keyText);
  if (tags !== undefined) properties += formatProperty(PROPERTY.TAGS, tags);
  properties += delayProperty(message);
  if (message.priority !== undefined) properties += priorityProperty(message, message.priority);
  if (message.liteTopic !== undefined) properties += liteProperty(message, message.liteTopic);
  properties += formatProperty(PROPERTY.UNIQUE_KEY, messageId);
  properties += waitForStore ? WAITS : DOES_NOT_WAIT;
  if (isIdempotent) properties += IS_IDEMPOTENT;
  return { body, properties, messageId };
}

export function keyTextOf({ keys }: OutgoingMessage): string | undefined {
  return typeof keys === 'string' ? keys : keys?.join(' ');
}

function givenProperties({ topic, messageGroup, properties }: OutgoingMessage): string {
  if (properties === undefined && messageGroup === undefined) return '';
  const all = new Map(Object.entries(properties ?? {}));
  for (const [name, value] of all) requireProperty(topic, name, value);
  if (messageGroup !== undefined) {
    requireProperty(topic, 'messageGroup', messageGroup);
    all.set(PROPERTY.SHARDING_KEY, messageGroup);
  }
  return formatProperties(all);
}

/** Returns a copy, because the application may fill its buffer again before the message has left. */
function requireBody({ topic, body: given }: OutgoingMessage): Buffer {
  const body = Buffer.from(given);
  if (body.length > 0 && body.length <= BODY_BYTES_MAX) return body;
  throw new Failure(
    'IllegalMessage',
    `Cannot send to "${topic}": body must be 1 to ${BODY_BYTES_MAX} bytes, is ${body.length}`,
  );
}

export function hasDelay({ delayLevel, delayMs, deliverAt }: OutgoingMessage): boolean {
  return delayLevel !== undefined || delayMs !== undefined || deliverAt !== undefined;
}

function delayProperty(message: OutgoingMessage): string {
  if (!hasDelay(message)) return '';
  const { topic, delayLevel, delayMs, deliverAt } = message;
  const wishes: readonly (readonly [name: string, value: number | undefined])[] = [
    [PROPERTY.DELAY, delayLevel],
    [PROPERTY.TIMER_DELAY_MS, delayMs],
    [PROPERTY.TIMER_DELIVER_MS, deliverAt?.valueOf()],
  ];
  const given = wishes.flatMap(([name, value]) => (value === undefined ? [] : [{ name, value }]));
  const [first] = given;
  if (given.length > 1 || (first !== undefined && !(Math.round(first.value) >= 0))) {
    throw new Failure(
      'IllegalMessage',
      `Cannot send to "${topic}": give one of delayMs, deliverAt and delayLevel, as a time or a number from 0 on`,
    );
  }
  return first ? formatProperty(first.name, String(Math.round(first.value))) : '';
}

function priorityProperty(message: OutgoingMessage, priority: number): string {
  const refusal = (reason: string): Failure =>
    new Failure('IllegalMessage', `Cannot send to "${message.topic}": ${reason}`);
  if (!Number.isInteger(priority) || priority < 0 || priority > PRIORITY_MAX) {
    throw refusal(`priority is ${priority}, expected a whole number from 0 to ${PRIORITY_MAX}`);
  }
  if (hasDelay(message) || message.messageGroup !== undefined) {
    throw refusal('a message with a priority cannot have a delay or a message group');
  }
  return formatProperty(PROPERTY.PRIORITY, String(priority));
}

function liteProperty(message: OutgoingMessage, liteTopic: string): string {
  const isMixed = hasDelay(message) || (message.messageGroup ?? message.priority) !== undefined;
  const problem = isMixed
    ? 'its message has a delay, a priority or a message group'
    : findLiteTopicProblem(liteTopic);
  if (problem === undefined) return formatProperty(PROPERTY.LITE_TOPIC, liteTopic);
  throw new Failure(
    'IllegalMessage',
    `Cannot send to a lite topic of "${message.topic}": ${problem}`,
  );
}

function requireMessageId(topic: string, id: string): void {
  if (id !== '' && id.length <= MESSAGE_ID_LENGTH_MAX && !hasSeparator(id)) return;
  throw new Failure(
    'IllegalMessage',
    `Cannot send to "${topic}": messageId "${id.slice(0, MESSAGE_ID_LENGTH_MAX)}" must have 1 to ${MESSAGE_ID_LENGTH_MAX} characters, not 1 and 2 among them`,
  );
}

function requireProperty(topic: string, name: string, value: string): void {
  const problem = propertyProblem(name, value);
  if (problem === undefined) return;
  throw new Failure('IllegalMessage', `Cannot send to "${topic}": property "${name}" ${problem}`);
}

function propertyProblem(name: string, value: string): string | undefined {
  if (isReservedProperty(name)) return 'is reserved for RocketMQ';
  if (name === '' || value === '') return 'must have a name and a value';
  if (hasSeparator(name + value)) return 'must not contain the characters 1 and 2';
  return undefined;
}

function hasSeparator(text: string): boolean {
  return separators.some((separator) => text.includes(separator));
}
