/** The names of message properties with a meaning in RocketMQ. All other names belong to users. */
import { hasBytesAt } from '../bytes/copy-compare.ts';
export const PROPERTY = {
  KEYS: 'KEYS',
  TAGS: 'TAGS',
  WAIT: 'WAIT',
  DELAY: 'DELAY',
  RETRY_TOPIC: 'RETRY_TOPIC',
  REAL_TOPIC: 'REAL_TOPIC',
  REAL_QUEUE_ID: 'REAL_QID',
  ORIGIN_MESSAGE_ID: 'ORIGIN_MESSAGE_ID',
  RECONSUME_TIME: 'RECONSUME_TIME',
  MAX_RECONSUME_TIMES: 'MAX_RECONSUME_TIMES',
  TRANSACTION: 'TRAN_MSG',
  PRODUCER_GROUP: 'PGROUP',
  TRANSACTION_PREPARED_QUEUE_OFFSET: 'TRAN_PREPARED_QUEUE_OFFSET',
  TRANSACTION_ID: '__transactionId__',
  TRANSACTION_CHECK_TIMES: 'TRANSACTION_CHECK_TIMES',
  /** Not in RocketMQ: the state of a half message that a broker has stored again. A commit removes it. */
  TRANSACTION_BEGUN_MS: 'GANTRY_BEGUN_MS',
  TRANSACTION_ANSWERS: 'GANTRY_ANSWERED_CHECKS',
  TRANSACTION_GIVEN_UP_MS: 'GANTRY_GIVEN_UP_MS',
  CHECK_IMMUNITY_TIME_SECONDS: 'CHECK_IMMUNITY_TIME_IN_SECONDS',
  MIN_OFFSET: 'MIN_OFFSET',
  MAX_OFFSET: 'MAX_OFFSET',
  UNIQUE_KEY: 'UNIQ_KEY',
  EXTEND_UNIQUE_INFO: 'EXTEND_UNIQ_INFO',
  REGION: 'MSG_REGION',
  TRACE_ON: 'TRACE_ON',
  CLUSTER: 'CLUSTER',
  BUYER_ID: 'BUYER_ID',
  TRANSFER_FLAG: 'TRANSFER_FLAG',
  CORRECTION_FLAG: 'CORRECTION_FLAG',
  MQ2_FLAG: 'MQ2_FLAG',
  CONSUME_START_TIME: 'CONSUME_START_TIME',
  INSTANCE_ID: 'INSTANCE_ID',
  CORRELATION_ID: 'CORRELATION_ID',
  REPLY_TO_CLIENT: 'REPLY_TO_CLIENT',
  TTL: 'TTL',
  ARRIVE_TIME: 'ARRIVE_TIME',
  PUSH_REPLY_TIME: 'PUSH_REPLY_TIME',
  MESSAGE_TYPE: 'MSG_TYPE',
  POP_CHECK_POINT: 'POP_CK',
  POP_CHECK_POINT_OFFSET: 'POP_CK_OFFSET',
  FIRST_POP_TIME: '1ST_POP_TIME',
  INNER_NUM: 'INNER_NUM',
  INNER_BASE: 'INNER_BASE',
  INNER_MULTI_DISPATCH: 'INNER_MULTI_DISPATCH',
  INNER_MULTI_QUEUE_OFFSET: 'INNER_MULTI_QUEUE_OFFSET',
  DUPLICATE_INFO: 'DUP_INFO',
  SHARDING_KEY: '__SHARDINGKEY',
  PRIORITY: '_SYS_MSG_PRIORITY_',
  LITE_TOPIC: '__LITE_TOPIC',
  BORN_HOST: '__BORNHOST',
  BORN_TIMESTAMP: 'BORN_TIMESTAMP',
  TRACE_CONTEXT: 'TRACE_CONTEXT',
  REDIRECT: 'REDIRECT',
  FORWARD_QUEUE_ID: 'PROPERTY_FORWARD_QUEUE_ID',
  TIMER_DELAY_SECONDS: 'TIMER_DELAY_SEC',
  TIMER_DELAY_MS: 'TIMER_DELAY_MS',
  TIMER_DELIVER_MS: 'TIMER_DELIVER_MS',
  TIMER_ENQUEUE_MS: 'TIMER_ENQUEUE_MS',
  TIMER_DEQUEUE_MS: 'TIMER_DEQUEUE_MS',
  TIMER_ROLL_TIMES: 'TIMER_ROLL_TIMES',
  /** Not in RocketMQ: the waiting message is stored again after this many milliseconds. */
  TIMER_ROLL_MS: 'GANTRY_TIMER_ROLL_MS',
  TIMER_OUT_MS: 'TIMER_OUT_MS',
  TIMER_DELETE_UNIQUE_KEY: 'TIMER_DEL_UNIQKEY',
  /** Not in RocketMQ: a recall has two messages. This marks the extra one, which is not counted. */
  RECALL_REPEATED: 'GANTRY_RECALL_REPEATED',
  TIMER_DELAY_LEVEL: 'TIMER_DELAY_LEVEL',
  DEAD_LETTER_ORIGIN_TOPIC: 'DLQ_ORIGIN_TOPIC',
  DEAD_LETTER_ORIGIN_MESSAGE_ID: 'DLQ_ORIGIN_MESSAGE_ID',
  /** Not in RocketMQ: the first store time and offset id of a dead letter that was written again. */
  FIRST_LETTER: 'GANTRY_FIRST_LETTER',
  /** Not in RocketMQ: the error of the handler whose failure has made this dead letter. */
  ERROR: 'GANTRY_ERROR',
  /** Not in RocketMQ: a client, not a broker, has put the message into a retry or dead-letter topic. */
  ORIGIN_UNCHECKED: 'GANTRY_ORIGIN_UNCHECKED',
  /** Not in RocketMQ: the user and the tenant that sent a half message. A commit removes both. */
  OWNER: 'GANTRY_OWNER',
  OWNER_TENANT: 'GANTRY_OWNER_TENANT',
  /** Not in RocketMQ: the sender's tenant, if the topic does not belong to that tenant. */
  SENDER_TENANT: 'GANTRY_SENDER_TENANT',
  /** Not in RocketMQ: set by a former primary on a resend. Begins with the original store time. */
  RESENT: 'GANTRY_RESENT',
  /** Not in RocketMQ: the names of the properties that did not fit into this copy of a message. */
  DROPPED: 'GANTRY_DROPPED',
  CRC32: '__CRC32#',
  /** Not in RocketMQ: if `true`, the message is stored only once, even if it is sent again. */
  IDEMPOTENT: '__IDEMPOTENT',
  /** Not in RocketMQ: if `true`, the message deletes its key from a compacted topic. */
  TOMBSTONE: '__TOMBSTONE',
  /** Prefix of properties that the client sets on received messages; never stored. */
  TRANSIENT_PREFIX: '__RMQ.TRANSIENT.',
} as const;

/** The properties with which a producer can set the delivery time. */
export const TIME_PROPERTIES: readonly string[] = [
  PROPERTY.TIMER_DELIVER_MS,
  PROPERTY.TIMER_DELAY_SECONDS,
  PROPERTY.TIMER_DELAY_MS,
];

export const DELAY_PROPERTIES: readonly string[] = [PROPERTY.DELAY, ...TIME_PROPERTIES];

/**
 * These properties say where a retry or a dead letter came from. In an ordinary topic, only a producer
 * can have set them, so they cannot be trusted. A broker drops them when it copies a message from an
 * ordinary topic for a group.
 */
export const ORIGIN_PROPERTIES: readonly string[] = [
  PROPERTY.RETRY_TOPIC,
  PROPERTY.ORIGIN_MESSAGE_ID,
  PROPERTY.DEAD_LETTER_ORIGIN_TOPIC,
  PROPERTY.DEAD_LETTER_ORIGIN_MESSAGE_ID,
  PROPERTY.ORIGIN_UNCHECKED,
  PROPERTY.FIRST_LETTER,
];

/** Names that clients accept from users although RocketMQ gives them a meaning. */
const notReserved: ReadonlySet<string> = new Set([
  PROPERTY.TRANSACTION_ID,
  PROPERTY.TRANSACTION_CHECK_TIMES,
  PROPERTY.CHECK_IMMUNITY_TIME_SECONDS,
  PROPERTY.INNER_NUM,
  PROPERTY.INNER_BASE,
  PROPERTY.INNER_MULTI_DISPATCH,
  PROPERTY.POP_CHECK_POINT,
  PROPERTY.POP_CHECK_POINT_OFFSET,
  PROPERTY.FIRST_POP_TIME,
  PROPERTY.SHARDING_KEY,
  PROPERTY.LITE_TOPIC,
  PROPERTY.BORN_HOST,
  PROPERTY.TRACE_CONTEXT,
  PROPERTY.REDIRECT,
  PROPERTY.FORWARD_QUEUE_ID,
  PROPERTY.TOMBSTONE,
  PROPERTY.TRANSIENT_PREFIX,
]);

const reserved: ReadonlySet<string> = new Set(
  Object.values(PROPERTY).filter((name) => !notReserved.has(name)),
);

export function isReservedProperty(name: string): boolean {
  return reserved.has(name);
}

/** A set of property names that is searched by raw bytes. The names are grouped by length. */
export class PropertyNames {
  readonly #byLength: Buffer[][] = [];

  constructor(names: readonly string[]) {
    for (const name of names) {
      const bytes = Buffer.from(name);
      const sameLength = this.#byLength[bytes.length] ?? [];
      this.#byLength[bytes.length] = [...sameLength, bytes];
    }
    // Fill the holes: arrays with holes are slower.
    for (let length = 0; length < this.#byLength.length; length++) this.#byLength[length] ??= [];
  }

  has(buffer: Buffer, start: number, end: number): boolean {
    const length = end - start;
    if (length >= this.#byLength.length) return false;
    const names = this.#byLength[length] ?? [];
    for (let index = 0; index < names.length; index++) {
      if (hasBytesAt(names[index] as Buffer, buffer, start)) return true;
    }
    return false;
  }
}
