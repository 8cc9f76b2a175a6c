/**
 * Registers a record of the log for its queue and the index. It is used for new messages and for
 * messages that recovery finds.
 */

import { javaHashBytes, type PropertyScan, skipPlainWords, ViewCache } from '../../protocol/mod.ts';
import { keyHash } from '../index/message-index.ts';
import { hasQueueOffset, isRolledBack } from '../log/record-layout.ts';
import type { QueueTopic } from '../queues/consume-queue.ts';
import { NO_QUEUE } from '../queues/pending-ring.ts';
import type { StoredTopic } from '../queues/stored-topic.ts';
import type { Dispatch } from './dispatch.ts';

const BLANK = 32;
/** The delay that RocketMQ uses for an unknown delay level. */
const UNKNOWN_LEVEL_DELAY_MS = 1000;

export interface DispatchRequestsOptions {
  readonly isIndexed: boolean;
  /** Delays by level, from level 1 on. The tags code of a delayed message is computed from them. */
  readonly delayLevelsMs: readonly number[];
}

/** Position of a record in the log. One object is reused for all records. */
export class RecordPosition {
  sysFlag = 0;
  logEnd = 0;
  size = 0;
  storeTimestamp = 0;
}

export class DispatchRequests {
  readonly #dispatch: Pick<Dispatch, 'pending'>;
  readonly #options: DispatchRequestsOptions;
  readonly #views = new ViewCache();

  constructor(dispatch: Pick<Dispatch, 'pending'>, options: DispatchRequestsOptions) {
    this.#dispatch = dispatch;
    this.#options = options;
  }

  /** `queue` is the `reference` of the message's queue. */
  add(
    queue: number,
    topic: StoredTopic,
    position: RecordPosition,
    properties: RecordProperties,
  ): void {
    const { pending } = this.#dispatch;
    const { buffer, scan } = properties;
    pending.push(
      hasQueueOffset(position.sysFlag) ? queue : NO_QUEUE,
      position.logEnd,
      position.size,
    );
    pending.describe(
      this.tagsCode(topic, position.storeTimestamp, properties),
      position.storeTimestamp,
    );
    if (!this.#options.isIndexed || isRolledBack(position.sysFlag)) return;
    if (scan.uniqueKeyEnd > scan.uniqueKeyStart) {
      const hash = javaHashBytes(buffer, scan.uniqueKeyStart, scan.uniqueKeyEnd, topic.keyHashSeed);
      pending.pushKey(keyHash(hash));
    }
    if (scan.keysEnd > scan.keysStart) this.#noteKeys(topic, properties);
  }

  #noteKeys(topic: StoredTopic, { buffer, scan }: RecordProperties): void {
    const { pending } = this.#dispatch;
    let start = scan.keysStart;
    const plainEnd = skipPlainWords(this.#views.of(buffer), start, scan.keysEnd);
    for (let position = plainEnd; position <= scan.keysEnd; position++) {
      if (position < scan.keysEnd && buffer[position] !== BLANK) continue;
      if (position > start) {
        pending.pushKey(keyHash(javaHashBytes(buffer, start, position, topic.keyHashSeed)));
      }
      start = position + 1;
    }
  }

  /** The tags code that the queue stores for filters. */
  tagsCode(topic: QueueTopic, storeTimestamp: number, { buffer, scan }: RecordProperties): number {
    if (topic.isDelayTopic && scan.delayLevel > 0) {
      const levels = this.#options.delayLevelsMs;
      const level = Math.min(scan.delayLevel, levels.length);
      return storeTimestamp + (levels[level - 1] ?? UNKNOWN_LEVEL_DELAY_MS);
    }
    return scan.tagsEnd > scan.tagsStart ? javaHashBytes(buffer, scan.tagsStart, scan.tagsEnd) : 0;
  }
}

export interface RecordProperties {
  buffer: Buffer;
  readonly scan: PropertyScan;
}
