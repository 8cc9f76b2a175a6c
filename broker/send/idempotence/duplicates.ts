/**
 * Detects duplicates: messages that are sent again because their sender did not get the answer.
 *
 * There is no table of received messages. The log has every message, and the index finds it by its
 * unique key, which clients keep when they repeat a send. So a crash loses nothing, and a new
 * master knows what its predecessor stored. Messages with the same key are compared, and only an
 * equal one is a duplicate. In case of doubt, the message is stored.
 *
 * A broker looks for every message of an idempotent topic or sender. For other messages it looks only
 * if the sender marks a try as a repeat, and accepts only a try of the same send.
 */
import {
  type DecodedRecord,
  Failure,
  HALF_TOPIC,
  IDEMPOTENT_TOPIC_FIELD,
  IN_DOUBT_FIELD,
  isDerivedTopic,
  PROPERTY,
  type Properties,
  parseProperties,
  REPEAT_FIELD,
  type WireFields,
} from '../../../protocol/mod.ts';
import type { Clock } from '../../../runtime/mod.ts';
import type {
  Appended,
  AppendStore,
  LogOffset,
  QueueStore,
  SearchStore,
} from '../../../store/mod.ts';
import type { BrokerConfig } from '../../config.ts';
import { findMessage } from '../../storing/store-message.ts';
import { ORPHAN_BASE } from '../../storing/waiting.ts';
import type { DeletedTopics } from '../../tables/topics/deleted-topics.ts';
import type { Topic } from '../../tables/topics/topic.ts';
import { EarlyRepeats } from './early-repeats.ts';

export interface DuplicatesParts {
  readonly clock: Pick<Clock, 'wallMs'>;
  readonly config: Pick<BrokerConfig, 'idempotenceWindow'>;
  readonly deletedTopics: DeletedTopics;
  readonly store: QueueStore & SearchStore & AppendStore;
}

export interface SentMessage {
  readonly flag: number;
  readonly body: Buffer;
  readonly properties: Properties;
}

export interface Sending {
  readonly topic: Topic;
  /** Differs from `topic` if the message has to wait in another topic first. */
  readonly storedIn: Topic;
  readonly messages: readonly SentMessage[];
  readonly request: {
    readonly command: { readonly fields: WireFields };
    readonly header: { readonly bornTimestamp: DecodedRecord['bornTimestamp'] | bigint };
  };
}

/** Maximum number of stored messages with the same key to compare, in addition to the batch itself. */
const OTHERS_MAX = 16;
/** Each try can add one part to a batch. */
const PARTS_MAX = 8;
/** The index knows times in whole seconds. */
const INDEX_STEP_MS = 1000;
/** The properties that must be equal. Others, such as a trace, may differ between attempts. */
const content = [PROPERTY.UNIQUE_KEY, PROPERTY.TAGS, PROPERTY.KEYS];

export class Duplicates {
  readonly #parts: DuplicatesParts;
  readonly #early = new EarlyRepeats();

  constructor(parts: DuplicatesParts) {
    this.#parts = parts;
  }

  /** Whether a first try may arrive after its repeat. */
  get awaitsFirstTries(): boolean {
    return !this.#early.isEmpty;
  }

  /** A cheap test. If it is false, `find` finds nothing. */
  mayFind(topic: Topic, properties: string, fields: WireFields): boolean {
    if (topic.isIdempotent || properties.includes(PROPERTY.IDEMPOTENT)) return true;
    return fields[REPEAT_FIELD] !== undefined || this.awaitsFirstTries;
  }

  /**
   * Returns the messages of this send that are stored already: all or none. Only of a batch that a crash
   * or an election has cut, it returns the first ones.
   */
  find(sending: Sending): readonly DecodedRecord[] {
    const { messages, storedIn, topic } = sending;
    const key = messages[0]?.properties.get(PROPERTY.UNIQUE_KEY);
    // A slave must not acknowledge a message that its master may not have.
    if (key === undefined || !this.#parts.store.isWritable) return [];
    // One commit or rollback ends all copies of a half message.
    if (isDerivedTopic(topic.name) || storedIn.name === HALF_TOPIC) return [];
    const equal = isIdempotent(sending) ? this.#findEqual(sending, key) : undefined;
    return equal ?? this.#findOtherTry(sending, key);
  }

  /** Whether `stored`, which was just appended, may be a first try that its repeat has overtaken. */
  mayBeOvertaken({ stored: topic }: Topic, stored: Appended): boolean {
    if (this.#early.isEmpty) return false;
    const { uniqueKey, uniqueKeyStart, uniqueKeyEnd } = stored;
    const hash = this.#parts.store.keys.hashOf(topic, uniqueKey, uniqueKeyStart, uniqueKeyEnd);
    return this.#early.has(hash, stored.storeTimestamp);
  }

  /** Like `mayBeOvertaken`, before the append. */
  isKeyOvertaken(topic: Topic, key: string): boolean {
    return this.#early.has(this.#hashOf(topic, key), this.#parts.clock.wallMs());
  }

  /**
   * Whether an older message may have the same key as `stored`, which was just appended. The test is
   * fast and reads no log. In the rare case of true, the caller must undo the append and call `find`.
   */
  mayHave({ stored: topic }: Topic, stored: Appended): boolean {
    const { config, store } = this.#parts;
    const { uniqueKey, uniqueKeyStart, uniqueKeyEnd } = stored;
    const hash = store.keys.hashOf(topic, uniqueKey, uniqueKeyStart, uniqueKeyEnd);
    const sinceMs = stored.storeTimestamp - config.idempotenceWindow - INDEX_STEP_MS;
    return !store.keys.isOn || store.keys.hasOlder(hash, sinceMs);
  }

  #findEqual(sending: Sending, key: string): readonly DecodedRecord[] | undefined {
    const { store } = this.#parts;
    if (!store.keys.isOn) {
      throw new Failure(
        'IllegalMessage',
        'Cannot store the message only once: this broker has no index to look for it (messageIndexEnable=false)',
      );
    }
    let readsLeft = sending.messages.length + OTHERS_MAX;
    for (const start of this.#candidates(sending, key, readsLeft)) {
      const found = this.#compare(sending, start, readsLeft);
      if (found.length === sending.messages.length) return found;
      readsLeft -= found.length + 1;
    }
    return undefined;
  }

  #findOtherTry(sending: Sending, key: string): readonly DecodedRecord[] {
    const { clock, config, store } = this.#parts;
    const { messages, request, topic } = sending;
    const isRepeat = request.command.fields[REPEAT_FIELD] !== undefined;
    if (!store.keys.isOn || !(isRepeat || this.isKeyOvertaken(topic, key))) return [];
    let found: readonly DecodedRecord[] = [];
    for (let parts = 0; parts < PARTS_MAX && found.length < messages.length; parts++) {
      const rest = { ...sending, messages: messages.slice(found.length) };
      const part = this.#findPart(rest, found.at(-1)?.logOffset ?? -1, messages.length);
      if (part.length === 0) break;
      found = found.concat(part);
    }
    if (isRepeat && found.length === 0) {
      this.#early.add(this.#hashOf(topic, key), clock.wallMs() + config.idempotenceWindow);
    }
    return found;
  }

  /** Finds the first messages of `rest`, where another try has stored them after the offset `after`. */
  #findPart(rest: Sending, after: number, batchLength: number): readonly DecodedRecord[] {
    const key = rest.messages[0]?.properties.get(PROPERTY.UNIQUE_KEY) ?? '';
    const bornMs = Number(rest.request.header.bornTimestamp);
    const isOfThisSend = (record: DecodedRecord | undefined): boolean =>
      record?.bornTimestamp === bornMs;
    for (const start of this.#candidates(rest, key, batchLength + OTHERS_MAX)) {
      if (start <= after || !isOfThisSend(this.#compare(rest, start, 1)[0])) continue;
      return this.#compare(rest, start, rest.messages.length).filter(isOfThisSend);
    }
    return [];
  }

  #hashOf({ stored }: Topic, key: string): number {
    const bytes = Buffer.from(key);
    return this.#parts.store.keys.hashOf(stored, bytes, 0, bytes.length);
  }

  #candidates({ storedIn }: Sending, key: string, hitsMax: number): readonly LogOffset[] {
    const { clock, config, store } = this.#parts;
    const sinceMs = clock.wallMs() - config.idempotenceWindow - INDEX_STEP_MS;
    const found = store.keys.findNewest(this.#hashOf(storedIn, key), sinceMs, hitsMax);
    // Only written messages can be read.
    if ((found.at(-1) ?? 0) >= store.writtenEnd) store.write();
    return found;
  }

  /** Reads stored messages from `start` on, and stops at the first that differs from the sent one. */
  #compare({ topic, storedIn, messages }: Sending, start: number, readsMax: number) {
    const found: DecodedRecord[] = [];
    let at = start;
    for (const message of messages.slice(0, readsMax)) {
      const record = findMessage(this.#parts.store, at);
      if (record === undefined && this.#parts.store.awaitsRepair(at)) refuseDuringRepair();
      const isThere = record?.topic === storedIn.name && this.#isInQueue(storedIn, record);
      if (!isThere || !isSame(record, message, topic) || this.#isDeleted(topic, record)) break;
      found.push(record);
      // The messages of a batch are stored one after another.
      at = this.#parts.store.rawLog.skipHeader(at + record.size);
    }
    return found;
  }

  #isDeleted({ name }: Topic, record: DecodedRecord): boolean {
    const { deletedTopics } = this.#parts;
    return (
      record.preparedTransactionOffset >= ORPHAN_BASE || deletedTopics.wasDeletedAfter(name, record)
    );
  }

  /** Whether the message is still in its queue. The log also keeps the messages of a deleted topic. */
  #isInQueue({ stored }: Topic, { logOffset, queueId, queueOffset }: DecodedRecord): boolean {
    if (logOffset >= this.#parts.store.confirmOffset) return true;
    const queue = stored.queue(queueId);
    if (this.#parts.store.awaitsEntry(queue, queueOffset)) refuseDuringRepair();
    return queue.logOffsetOf(queueOffset) === logOffset;
  }
}

function refuseDuringRepair(): never {
  const reason = 'an earlier message with its key is being repaired';
  throw new Failure('SystemBusy', `Cannot store the message only once: ${reason}`);
}

/** A message that a consumer republishes (it has the property REGION) is meant as a new one. */
function isIdempotent({ topic, messages }: Sending): boolean {
  return messages.every(
    ({ properties }) =>
      (topic.isIdempotent || properties.get(PROPERTY.IDEMPOTENT) === 'true') &&
      !properties.has(PROPERTY.REGION),
  );
}

function isSame(record: DecodedRecord, message: SentMessage, topic: Topic): boolean {
  const stored = parseProperties(record.properties);
  return (
    record.flag === message.flag &&
    record.body.equals(message.body) &&
    lightQueuesOf(stored) === lightQueuesOf(message.properties) &&
    content.every((name) => stored.get(name) === message.properties.get(name)) &&
    (stored.get(PROPERTY.REAL_TOPIC) ?? record.topic) === topic.name
  );
}

/** A message's light queues. Uses the lite topic if set: its queue is added only when storing. */
function lightQueuesOf(properties: Properties): string | undefined {
  return properties.get(PROPERTY.LITE_TOPIC) ?? properties.get(PROPERTY.INNER_MULTI_DISPATCH);
}

/**
 * A producer does not know which topics are idempotent. It marks a repeat that another broker group may
 * have stored, and this group sends it back there if the topic promises one copy.
 */
export function requireNoForeignRepeat({ isIdempotent, name }: Topic, fields: WireFields): void {
  if (!isIdempotent || fields[IN_DOUBT_FIELD] === undefined) return;
  throw new Failure(
    'NotLeaderForQueue',
    `Cannot store the message: topic ${name} is idempotent, and another broker group may have it`,
    { fields: { [IDEMPOTENT_TOPIC_FIELD]: 'true' } },
  );
}
