/** Reads journal records. They are messages of an unlisted topic, which no client can see. */
import { type JournalRecord, journalRecord } from '../../../protocol/bodies/mod.ts';
import { type DecodedRecord, METADATA_JOURNAL_TOPIC } from '../../../protocol/mod.ts';
import type { ConsumeQueue, QueueStore } from '../../../store/mod.ts';
import { findMessage } from '../store-message.ts';
import { decodeOwn, NO_CLIENT } from './own-records.ts';

/**
 * Who needs a record: all brokers, a broker that repairs its files, or a broker that has no snapshot
 * yet. The message's flag holds this value, so that other brokers skip the record without decoding it.
 */
export const AUDIENCE = { all: 0, repair: 1, newcomer: 2 } as const;
export type Audience = keyof typeof AUDIENCE;

export type Place = Pick<DecodedRecord, 'logOffset' | 'queueOffset'>;

export function journalQueue(store: QueueStore): ConsumeQueue {
  return store.topic(METADATA_JOURNAL_TOPIC).queue(0);
}

/** Decodes a journal record. Undefined if the message was not written by a master. */
export function recordOf({ body, bornHost }: DecodedRecord): JournalRecord | undefined {
  return bornHost.port === NO_CLIENT.port ? decodeOwn(journalRecord, body) : undefined;
}

export function hasUnconfirmedDeletion(store: QueueStore, logOffset: number): boolean {
  for (const start of store.unconfirmedOf(journalQueue(store))) {
    const message = start < logOffset ? undefined : findMessage(store, start);
    if (message && (recordOf(message)?.deletedTopics?.length ?? 0) > 0) return true;
  }
  return false;
}

/** Yields the confirmed records from the newest back to `logOffset`. Damaged ones are undefined. */
export function* readBack(store: QueueStore, logOffset = Number.NEGATIVE_INFINITY) {
  const queue = journalQueue(store);
  for (let offset = queue.maxOffset - 1; offset >= queue.minOffset; offset--) {
    if (queue.logOffsetOf(offset) < logOffset && !store.awaitsEntry(queue, offset)) return;
    const message = findMessage(store, queue.logOffsetOf(offset));
    const record = message && recordOf(message);
    if (record !== undefined || queue.isDamaged(offset)) yield { offset, record };
  }
}
