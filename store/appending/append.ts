/**
 * The input and the result of an append. The caller creates one object of each and reuses them for
 * every message, so that appending allocates nothing.
 */
import { type Int64, PropertyList, type PropertyNames } from '../../protocol/mod.ts';
import { type LogOffset, logOffset, type QueueOffset, queueOffset } from '../log/offsets.ts';
import type { StoredTopic } from '../queues/stored-topic.ts';

const EMPTY = Buffer.alloc(0);
const TWO_32 = 4_294_967_296;

/** One message to append. Buffers are read during the call and never kept. */
export class Append {
  topic: StoredTopic | undefined = undefined;
  queueId = 0;
  flag = 0;
  /** The two address bits (0x10, 0x20) are set by the store. */
  sysFlag = 0;
  /** The halves of `bornTimestamp`. */
  bornTimestampHigh = 0;
  bornTimestampLow = 0;
  /** The IPv4 address as 32 bits; not read when `bornAddress6` is set. */
  bornAddress4 = 0;
  /** The 16 bytes of an IPv6 address. */
  bornAddress6: Buffer | undefined = undefined;
  bornPort = 0;
  reconsumeTimes = 0;
  preparedTransactionOffset = 0;
  /** Number of messages in the body if it is a batch, for topics with batches only; otherwise 0. */
  messages = 0;
  body: Buffer = EMPTY;
  bodyStart = 0;
  bodyEnd = 0;
  /** `name 0x01 value 0x02 …`, the last 0x02 may be missing. */
  properties: Buffer = EMPTY;
  propertiesStart = 0;
  propertiesEnd = 0;
  /**
   * The span is the content of a JSON string with checked escapes; it is unescaped while it is
   * copied.
   */
  arePropertiesEscaped = false;
  /** Stored after the span; must end with 0x02. */
  extraProperties: Buffer = EMPTY;
  /**
   * Set if `extraProperties` may contain names that the store or `reserved` looks for; otherwise
   * they are not parsed.
   */
  scansExtraProperties = false;
  /** Value of the `UNIQ_KEY` to add when the message has none; empty: add none. */
  missingUniqueKey: Buffer = EMPTY;
  missingUniqueKeyStart = 0;
  missingUniqueKeyEnd = 0;
  /** A message that has one of these properties is not stored: status `reserved`. */
  reserved: PropertyNames | undefined = undefined;
  /** The message is a copy of a logged message: the size limits, which may have changed, do not apply. */
  isCopy = false;

  /** Any value the producer sent, so all 64 bits may be in use. */
  set bornTimestamp(value: Int64) {
    if (typeof value === 'number') {
      this.bornTimestampHigh = Math.floor(value / TWO_32);
      this.bornTimestampLow = value | 0;
    } else {
      this.bornTimestampHigh = Number(value >> 32n);
      this.bornTimestampLow = Number(BigInt.asIntN(32, value));
    }
  }
}

export type AppendStatus =
  | 'stored'
  /** The disk is full or failed, or the store is closed. */
  | 'notWritable'
  /** The owner of the store refuses messages. */
  | 'fenced'
  /** Too many messages wait for confirmation, or damage found at the start waits for its repair. */
  | 'busy'
  /** The message has a property named in `Append.reserved`: use the slow path. */
  | 'reserved'
  /** The topic was removed after the handle was looked up. */
  | 'topicRemoved'
  | 'topicTooLong'
  | 'bodyTooLarge'
  | 'propertiesTooLarge'
  | 'recordTooLarge';

/** The result of an append. The fields from `logOffset` on are valid only if `status` is `stored`. */
export class Appended {
  status: AppendStatus = 'notWritable';
  /** With `reserved`: the message's own properties, so that nobody must unescape them again. */
  readonly properties: PropertyList = new PropertyList();
  logOffset: LogOffset = logOffset(0);
  logEnd: LogOffset = logOffset(0);
  queueOffset: QueueOffset = queueOffset(0);
  storeTimestamp = 0;
  /**
   * The position of the value of `UNIQ_KEY`; start equals end if there is none. Valid until
   * `commit`.
   */
  uniqueKey: Buffer = EMPTY;
  uniqueKeyStart = 0;
  uniqueKeyEnd = 0;
  /** The positions of the record and of its trace context in the buffer `uniqueKey`. */
  recordStart = 0;
  traceStart = 0;
  traceEnd = 0;
  /** False if the sender asked with `WAIT=false` not to wait for disks or replicas. */
  waits = true;
  /** True if the sender asked that the message is stored once, however often it is sent. */
  isIdempotent = false;
  isSharded = false;

  get uniqueKeyText(): string {
    return this.uniqueKey.toString('utf8', this.uniqueKeyStart, this.uniqueKeyEnd);
  }
}
