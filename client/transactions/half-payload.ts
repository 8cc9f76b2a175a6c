/** Encodes a half message: the message of a transaction, which brokers hide until the commit. */
import {
  Failure,
  formatProperties,
  PROPERTY,
  parseProperties,
  SYS_FLAG,
  type UniqueKeys,
} from '../../protocol/mod.ts';
import type { OutgoingMessage } from '../messages/message.ts';
import { requireMessage } from '../messages/message-check.ts';
import { payloadOf, type SendPayload } from '../producer/send-payload.ts';

const NO_DELAY = 'a transaction cannot have a delay';

const refusedFields = {
  delayMs: NO_DELAY,
  deliverAt: NO_DELAY,
  delayLevel: NO_DELAY,
  priority: 'a transaction cannot have a priority',
  liteTopic: 'a transaction cannot have a lite topic',
  messageId: 'transactions with the same id would end together, so put your own id into keys',
  waitForStore: 'the message must be safe before the local transaction runs',
} as const satisfies Partial<Record<keyof OutgoingMessage, string>>;

type RefusedField = keyof typeof refusedFields;

export type TransactionMessage = Omit<OutgoingMessage, RefusedField>;

export function halfPayloadOf(
  message: OutgoingMessage,
  { group, topics }: { readonly group: string; readonly topics: readonly string[] },
  keys: UniqueKeys,
): SendPayload {
  if (!Array.isArray(message)) requireMessage(message);
  const problem = findProblem(message, topics);
  if (problem !== undefined) {
    throw new Failure('IllegalMessage', `Cannot begin a transaction: ${problem}`);
  }
  // The send need not be idempotent, because brokers commit or roll back all copies together.
  const payload = payloadOf(message, { keys, isIdempotent: false });
  const properties = parseProperties(payload.properties)
    .set(PROPERTY.TRANSACTION, 'true')
    .set(PROPERTY.PRODUCER_GROUP, group);
  const sysFlag = payload.sysFlag | SYS_FLAG.transactionPrepared;
  return { ...payload, properties: formatProperties(properties), sysFlag };
}

function findProblem(message: OutgoingMessage, topics: readonly string[]): string | undefined {
  if (Array.isArray(message)) return 'it takes one message, not a batch';
  if (!topics.includes(message.topic)) {
    return `topic "${message.topic}" is not in the option topics, which has ${topics.join(', ')}`;
  }
  const names = Object.keys(refusedFields) as RefusedField[];
  const field = names.find((name) => message[name] !== undefined);
  return field && `the message has ${field}, but ${refusedFields[field]}`;
}
