/**
 * Registers a record in the log for its queue and the index, both for new messages and for those
 * that recovery finds.
 */

import { javaHashBytes, type PropertyScan, skipPlainWords, ViewCache } from '../../protocol/mod.ts';
import { keyHash } from '../index/message-index.ts';
import { hasQueuePlace, isRolledBack } from '../log/record-layout.ts';
import type { QueueTopic } from '../queues/consume-queue.ts';
import { NO_QUEUE } from '../queues/pending-ring.ts';
import type { StoredTopic } from '../queues/stored-topic.ts';
import type { Dispatch } from './dispatch.ts';

const BLANK = 32;
/** RocketMQ's delay for a level it does not know. */
const UNKNOWN_LEVEL_DELAY_MS = 1000;

export interface DispatchNotesOptions {
  readonly isIndexed: boolean;
  /** Delays by level, from level 1 on. The tags code of a delayed message is computed from them. */
  readonly delayLevelsMs: readonly number[];
}

/** Position of a record in the log. One object is reused for all records. */
export class Placed {
  sysFlag = 0;
  logEnd = 0;
  size = 0;
  storeTimestamp = 0;
}

export class DispatchNotes {
  readonly #dispatch: Pick<Dispatch, 'pending'>;
  readonly #options: DispatchNotesOptions;
  readonly #views = new ViewCache();

  constructor(dispatch: Pick<Dispatch, 'pending'>, options: DispatchNotesOptions) {
    this.#dispatch = dispatch;
    this.#options = options;
  }

  /** `queue` is the `reference` of the message's queue. */
  add(queue: number, topic: StoredTopic, placed: Placed, found: Found): void {
    const { pending } = this.#dispatch;
    const { buffer, walk } = found;
    pending.push(hasQueuePlace(placed.sysFlag) ? queue : NO_QUEUE, placed.logEnd, placed.size);
    pending.describe(this.tagsCode(topic, placed.storeTimestamp, found), placed.storeTimestamp);
    if (!this.#options.isIndexed || isRolledBack(placed.sysFlag)) return;
    if (walk.uniqueKeyEnd > walk.uniqueKeyStart) {
      const hash = javaHashBytes(buffer, walk.uniqueKeyStart, walk.uniqueKeyEnd, topic.keyHashSeed);
      pending.pushKey(keyHash(hash));
    }
    if (walk.keysEnd > walk.keysStart) this.#noteKeys(topic, found);
  }

  /** Adds each word of the property `KEYS`. */
  #noteKeys(topic: StoredTopic, { buffer, walk }: Found): void {
    const { pending } = this.#dispatch;
    let start = walk.keysStart;
    const plainEnd = skipPlainWords(this.#views.of(buffer), start, walk.keysEnd);
    for (let position = plainEnd; position <= walk.keysEnd; position++) {
      if (position < walk.keysEnd && buffer[position] !== BLANK) continue;
      if (position > start) {
        pending.pushKey(keyHash(javaHashBytes(buffer, start, position, topic.keyHashSeed)));
      }
      start = position + 1;
    }
  }

  /** The tags code that the queue stores for filters. */
  tagsCode(topic: QueueTopic, storeTimestamp: number, { buffer, walk }: Found): number {
    if (topic.isDelayTopic && walk.delayLevel > 0) {
      const levels = this.#options.delayLevelsMs;
      const level = Math.min(walk.delayLevel, levels.length);
      return storeTimestamp + (levels[level - 1] ?? UNKNOWN_LEVEL_DELAY_MS);
    }
    return walk.tagsEnd > walk.tagsStart ? javaHashBytes(buffer, walk.tagsStart, walk.tagsEnd) : 0;
  }
}

/** A record's parsed properties and the buffer that they are in. */
export interface Found {
  buffer: Buffer;
  readonly walk: PropertyScan;
}
