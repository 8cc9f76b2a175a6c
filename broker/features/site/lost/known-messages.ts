/**
 * Uses the index to find out which lost messages the primary's log already has. So a resend need not
 * save its progress. Neither a crash nor a second copy of a tail causes duplicates. Each request uses
 * its own instance.
 */
import { PROPERTY, readRecallKey, TIMER_TOPIC } from '../../../../protocol/mod.ts';
import type { AppendStore, QueueStore, SearchStore } from '../../../../store/mod.ts';
import { findMessage } from '../../../storing/store-message.ts';
import { classify, hasCopies, type LostRecord } from './kinds.ts';

/** Search limits for one key, which a batch may share. Exceeding them can cause duplicates. */
const SEARCH_MAX = { messages: 16_384, bytes: 32 * 1024 * 1024, words: 8, values: 64 };

export class KnownMessages {
  readonly #store: QueueStore & SearchStore & AppendStore;
  /** For each topic and message id: the log offsets of the found messages, by `identityOf`. */
  readonly #found = new Map<string, Map<string, number>>();

  constructor(store: QueueStore & SearchStore & AppendStore) {
    this.#store = store;
  }

  /** Returns the log offset of a copy of `lost` in the topic `storedIn`. */
  find(lost: LostRecord, storedIn: string): number | undefined {
    return this.#withIdOf(lost, storedIn).get(identityOf(lost));
  }

  isRecalled(lost: LostRecord): boolean {
    return this.#withIdOf(lost, TIMER_TOPIC).has(recallOf(lost));
  }

  /** Notes that the message was resent, so that later copies in this request are skipped. */
  noteSent(lost: LostRecord): void {
    this.#withIdOf(lost, lost.topic).set(identityOf(lost), -1);
  }

  /** Whether a compacted topic has a newer message with the same key; undefined if unknown. */
  hasNewerValue(lost: LostRecord): boolean | undefined {
    const { minOffset, rawLog } = this.#store;
    const keys = lost.properties.get(PROPERTY.KEYS) ?? '';
    // The index has a separate entry for each word of a key.
    const [offsets = []] = keys
      .trim()
      .split(/ +/, SEARCH_MAX.words)
      .map((word) => this.#search(lost.topic, word, SEARCH_MAX.values))
      .sort((one, other) => one.length - other.length);
    for (const value of this.#read(lost.topic, offsets)) {
      const isOfKey =
        value.queueId === lost.queueId && value.properties.get(PROPERTY.KEYS) === keys;
      if (isOfKey) return isNewer(value, lost);
    }
    const startMs = minOffset === 0 ? 0 : (rawLog.findFirstStoreTime() ?? 0);
    const isSure = offsets.length < SEARCH_MAX.values && startMs <= lost.record.storeTimestamp;
    return isSure ? false : undefined;
  }

  #withIdOf(lost: LostRecord, storedIn: string): Map<string, number> {
    const key = `${storedIn} ${idOf(lost)}`;
    const found = this.#found.get(key) ?? new Map<string, number>();
    if (this.#found.has(key)) return found;
    this.#found.set(key, found);
    let bytesLeft = SEARCH_MAX.bytes;
    const offsets = this.#search(storedIn, idOf(lost), SEARCH_MAX.messages);
    for (const other of this.#read(storedIn, offsets)) {
      found.set(identityOf(other), other.record.logOffset);
      bytesLeft -= other.record.size;
      if (bytesLeft < 0) break;
    }
    return found;
  }

  /** Returns log offsets, newest first. They include messages whose key only has the same hash. */
  #search(topic: string, key: string, hitsMax: number): number[] {
    const store = this.#store;
    const bytes = Buffer.from(key);
    if (!store.topicNames.has(topic)) return [];
    const hash = store.keys.hashOf(store.topic(topic), bytes, 0, bytes.length);
    return store.keys.findNewest(hash, 0, hitsMax).toReversed();
  }

  *#read(topic: string, offsets: readonly number[]): Generator<LostRecord> {
    for (const offset of offsets) {
      if (offset >= this.#store.writtenEnd) this.#store.write();
      const record = findMessage(this.#store, offset);
      if (record?.topic === topic) yield classify(record);
    }
  }
}

/**
 * Identifies a message by when and where it was first stored, and by its born time. The `RESENT`
 * property is used only if the born time matches, because a client may republish a message with this
 * property.
 */
export function originOf({ properties, record }: LostRecord): string {
  const named = properties.get(PROPERTY.RESENT);
  const born = `-${record.bornTimestamp}`;
  return named?.endsWith(born) ? named : `${record.storeTimestamp}-${record.logOffset}${born}`;
}

/** For a recall, returns the id of the recalled message. */
export function idOf({ kind, properties, topic }: LostRecord): string {
  if (kind !== 'recall') return properties.get(PROPERTY.UNIQUE_KEY) ?? '';
  const named = properties.get(PROPERTY.TIMER_DELETE_UNIQUE_KEY) ?? '';
  return readRecallKey(topic, named).slice(topic.length + 1);
}

function isNewer(one: LostRecord, other: LostRecord): boolean {
  const [oneMs = 0, oneOffset = 0] = originOf(one).split('-').map(Number);
  const [otherMs = 0, otherOffset = 0] = originOf(other).split('-').map(Number);
  return (oneMs - otherMs || oneOffset - otherOffset) > 0;
}

/** A text that is equal for all copies of one send. The id is not enough: a producer may reuse it. */
function identityOf(lost: LostRecord): string {
  if (lost.kind === 'recall') return recallOf(lost);
  const { bodyCrc, bornHost, bornTimestamp } = lost.record;
  const send = hasCopies(lost) ? `${bornTimestamp} ${bornHost.port}` : originOf(lost);
  return `${lost.topic} ${lost.queueId} ${bodyCrc} ${send} ${idOf(lost)}`;
}

function recallOf(lost: LostRecord): string {
  const form = lost.properties.has(PROPERTY.RECALL_REPEATED) ? 'repeated' : 'recall';
  return `${lost.topic} ${form} ${lost.properties.get(PROPERTY.TIMER_OUT_MS)} ${idOf(lost)}`;
}
