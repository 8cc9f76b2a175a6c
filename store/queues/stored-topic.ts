/**
 * The store's handle of a topic, used to append messages and to find queues. Look it up once by
 * name and keep it. Everything that can be computed from the name is computed here, once.
 */
import {
  feedsLightQueues,
  javaHash,
  LIGHT_JOURNAL_TOPIC,
  POP_JOURNAL_TOPIC,
  TIMER_TOPIC,
  unpooledBytes,
} from '../../protocol/mod.ts';
import type { ConsumeQueue, QueueTopic, TopicCleanup } from './consume-queue.ts';

export class StoredTopic implements QueueTopic {
  readonly name: string;
  readonly nameBytes: Buffer;
  /**
   * Java's hash of `name#`, the first part of an index key. The hash of the full key is computed
   * from it.
   */
  readonly keyHashSeed: number;
  readonly isDelayTopic: boolean;
  /** Whether the topic holds messages that wait for their delivery time. */
  readonly isTimerTopic: boolean;
  readonly hasBatches: boolean;
  /** Whether its messages go to the light queues that they name. */
  readonly feedsLightQueues: boolean;
  readonly isLightJournal: boolean;
  readonly #openQueue: (topic: StoredTopic, queueId: number) => ConsumeQueue;
  /** By queue id; may have holes. */
  readonly #queues: ConsumeQueue[] = [];
  /** Set when the topic is removed: drop the handle then. */
  isRemoved = false;
  /** Set by the broker while the topic's queues wait for a change: no message may be added. */
  isClosed = false;
  /** Whether the topic's records are stored even when the disk is too full for messages. */
  usesReserve: boolean;
  cleanup: TopicCleanup | undefined = undefined;

  constructor(
    name: string,
    openQueue: (topic: StoredTopic, queueId: number) => ConsumeQueue,
    hasBatches = false,
  ) {
    this.name = name;
    this.hasBatches = hasBatches;
    this.nameBytes = unpooledBytes(name);
    this.keyHashSeed = javaHash(`${name}#`);
    this.isDelayTopic = name === 'SCHEDULE_TOPIC_XXXX';
    this.isTimerTopic = name === TIMER_TOPIC;
    this.feedsLightQueues = feedsLightQueues(name);
    this.isLightJournal = name === LIGHT_JOURNAL_TOPIC;
    this.usesReserve = name === POP_JOURNAL_TOPIC || this.isLightJournal;
    this.#openQueue = openQueue;
  }

  /**
   * Returns a queue. It is opened at the first call and takes no disk space before it has messages.
   */
  queue(queueId: number): ConsumeQueue {
    return this.#queues[queueId] ?? this.#open(queueId);
  }

  /** Whether the queue was looked up since the store was opened. */
  isOpen(queueId: number): boolean {
    return this.#queues[queueId] !== undefined;
  }

  /** The queues that were looked up since the store was opened. */
  openQueues(): ConsumeQueue[] {
    return Object.values(this.#queues);
  }

  #open(queueId: number): ConsumeQueue {
    const queue = this.#openQueue(this, queueId);
    this.#queues[queueId] = queue;
    return queue;
  }
}
