/** The journal's records as messages of its topic. That topic is in no table, so no client sees it. */
import { type JournalRecord, journalRecord } from '../../protocol/bodies/mod.ts';
import { type DecodedRecord, METADATA_JOURNAL_TOPIC } from '../../protocol/mod.ts';
import type { Clock } from '../../runtime/mod.ts';
import type { AppendStatus, ConsumeQueue, MessageStore } from '../../store/mod.ts';
import type { Intake } from '../storing/intake.ts';
import { findMessage, storeMessage } from '../storing/store-message.ts';
import { Topic } from '../topics/topic.ts';
import { newTopic } from '../topics/topic-config.ts';
import { decodeOwn, NO_CLIENT, ownRecord } from './own-records.ts';

/** Half of what a replica takes. `maxMessageSize` does not limit the broker's own messages. */
const BODY_BYTES_MAX = 16 * 1024 * 1024;

/**
 * The flag of a message says who needs it, so that others skip it without decoding: all brokers, one
 * that repairs its files, or one that has no snapshot yet.
 */
export const AUDIENCE = { all: 0, repair: 1, newcomer: 2 } as const;
export type Audience = (typeof AUDIENCE)[keyof typeof AUDIENCE];

export interface RecordsParts {
  readonly clock: Clock;
  readonly store: MessageStore;
  readonly intake: Intake;
}

/** Where a record is, in the journal and in the log. */
export interface Place {
  readonly queueOffset: number;
  readonly logOffset: number;
}

/** The journal offsets of a first and a last record. */
export interface Span {
  readonly first: number;
  readonly last: number;
}

export class Records {
  readonly #parts: RecordsParts;
  readonly #topic: Topic;
  /** The bodies of all records that this process has appended. */
  appendedBytes = 0;

  constructor(parts: RecordsParts) {
    this.#parts = parts;
    this.#topic = new Topic(newTopic(METADATA_JOURNAL_TOPIC, 1), parts.store);
  }

  get queue(): ConsumeQueue {
    return this.#topic.stored.queue(0);
  }

  /** Unless the result is a place, nothing has changed. */
  append(
    record: JournalRecord,
    flag: Audience = AUDIENCE.all,
  ): Place | Exclude<AppendStatus, 'stored'> {
    const { clock, intake } = this.#parts;
    const body = journalRecord.encode(record, 'standard');
    if (body.length > BODY_BYTES_MAX) return 'bodyTooLarge';
    const status = storeMessage(intake, { ...ownRecord({ clock }, this.#topic, body), flag });
    if (status !== 'stored') return status;
    this.appendedBytes += body.length;
    const { logOffset, queueOffset } = intake.output;
    return { logOffset, queueOffset };
  }

  /** Undefined if the message at `logOffset` is missing, or is not a record of a master. */
  find(logOffset: number): JournalRecord | undefined {
    const message = findMessage(this.#parts.store, logOffset);
    return message && recordOf(message);
  }

  /** The last spare snapshot that is whole and confirmed. */
  findLastSpare(): Span | undefined {
    const { queue } = this;
    let last: number | undefined;
    for (let offset = queue.maxOffset - 1; offset >= queue.minOffset; offset--) {
      const record = this.find(queue.logOffsetOf(offset));
      if (record?.endsSpare === true) last ??= offset;
      if (record?.beginsSpare === true && last !== undefined) return { first: offset, last };
    }
    return undefined;
  }
}

export function recordOf({ body, bornHost }: DecodedRecord): JournalRecord | undefined {
  return bornHost.port === NO_CLIENT.port ? decodeOwn(journalRecord, body) : undefined;
}
