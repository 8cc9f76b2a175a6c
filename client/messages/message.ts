/** Messages as applications see them. */

/** A queue: a part of a topic in which messages are ordered. */
export interface MessageQueue {
  readonly topic: string;
  readonly brokerName: string;
  readonly queueId: number;
}

export interface OutgoingMessage {
  readonly topic: string;
  readonly body: Buffer | string;
  /** A single word that consumers can filter by. */
  readonly tags?: string;
  /** Words by which the message can be found. In a compacted topic, they pick its queue. */
  readonly keys?: string | readonly string[];
  /** Messages of one message group go to one queue, and so keep their order. A FIFO topic needs it. */
  readonly messageGroup?: string | undefined;
  /**
   * An integer from 0 up. In a topic of type PRIORITY, the broker chooses the queue by priority, and
   * gRPC and POP consumers get higher priorities first. A message with a priority cannot have a message
   * group or a delay.
   */
  readonly priority?: number | undefined;
  /**
   * The lite topic, if `topic` has the type LITE. Its name selects the broker group, by the rule that
   * proxies use. A message with a lite topic cannot have a message group, a priority or a delay.
   */
  readonly liteTopic?: string | undefined;
  /** Properties of the application. Names with a meaning in RocketMQ are refused. */
  readonly properties?: Readonly<Record<string, string>>;
  /** 32 bits for the application's use. */
  readonly flag?: number;
  /**
   * Consumers see the message after this delay. Set at most one of `delayMs`, `deliverAt` and
   * `delayLevel`.
   */
  readonly delayMs?: number | undefined;
  /** Consumers see the message at this time; a number counts milliseconds since 1970. */
  readonly deliverAt?: Date | number | undefined;
  /** A fixed delay, from level 1 to 18: 1 s, 5 s, 10 s, 30 s, 1 min … 2 h. */
  readonly delayLevel?: number;
  /**
   * Identifies the message; generated if absent. If you are unsure whether a message was sent, send it
   * again with the same id. If the producer is idempotent, the message is stored only once.
   */
  readonly messageId?: string | undefined;
  /** If false, the broker may answer before the message is on disk and on the replicas. */
  readonly waitForStore?: boolean;
}

export interface ReceivedMessage extends MessageQueue {
  /** The original body, decompressed. */
  readonly body: Buffer;
  /** Only for tools: why the body cannot be decompressed. `body` then has the stored bytes. */
  readonly bodyError?: string;
  /** The compression bits of the system flag. Set if `bodies: 'stored'` left `body` compressed. */
  readonly compression?: number;
  readonly tags: string | undefined;
  readonly keys: readonly string[];
  /** All properties, including RocketMQ's own. */
  readonly properties: ReadonlyMap<string, string>;
  readonly flag: number;
  /** The position of the message in its queue. */
  readonly queueOffset: number;
  /** The position of the message in the broker's commit log. */
  readonly logOffset: number;
  /** The id that the producer assigned. */
  readonly messageId: string;
  /** The id that the broker assigned. It contains the broker's address and the log offset. */
  readonly offsetMessageId: string;
  readonly bornTimestamp: number;
  readonly bornHost: string;
  readonly storeTimestamp: number;
  readonly storeHost: string;
  /** Number of times that the message has been retried. */
  readonly reconsumeTimes: number;
  /** Set only by a `LiteConsumer`. `queueOffset` is then the position in this lite topic. */
  readonly liteTopic?: string;
}

/** A consumer's answer to a request. */
export interface OutgoingReply {
  readonly body: Buffer | string;
  /** Properties of the application. Names with a meaning in RocketMQ are refused. */
  readonly properties?: Readonly<Record<string, string>>;
}

/** The reply with which `request` resolves. */
export interface ReceivedReply {
  readonly body: Buffer;
  /** All properties, including RocketMQ's own. */
  readonly properties: ReadonlyMap<string, string>;
}

export interface BodyOptions {
  /** `stored` returns bodies without decompressing them. The default is `original`. */
  readonly bodies?: 'original' | 'stored' | undefined;
}

/** A send that resolves always has this status. With any other answer of a broker, it rejects. */
export type SendStatus = 'SEND_OK';

export interface SendResult extends Placement {
  readonly status: SendStatus;
  /**
   * The messages of a batch follow each other from `queueOffset` on. If a broker's failure has cut the
   * batch, they may not; this list then has the offset of each.
   */
  readonly queueOffsets?: readonly number[];
}

/** Where a broker has stored a message. */
export interface Placement {
  readonly messageId: string;
  readonly offsetMessageId: string;
  readonly queue: MessageQueue;
  readonly queueOffset: number;
  readonly transactionId: string | undefined;
  /** Pass this to `recall` to cancel the message. Only for messages with `delayMs` or `deliverAt`. */
  readonly recallHandle: string | undefined;
}

export function showQueue({ topic, brokerName, queueId }: MessageQueue): string {
  return `${topic}@${brokerName}:${queueId}`;
}
