/**
 * Finds out whether a transaction that has ended was committed. Notes do not say that, but the index
 * finds the message that a commit has stored. Without an index, no commit can be proven.
 */
import {
  DELAY_TOPICS,
  type DecodedRecord,
  PROPERTY,
  PropertyList,
  SYS_FLAG,
} from '../../../protocol/mod.ts';
import type { MessageStore, QueueStore } from '../../../store/mod.ts';
import { findMessage } from '../../storing/store-message.ts';
import { keyOf, topicOf } from './message-key.ts';

/** Only this many of the newest messages with the same id are read. */
const HITS_MAX = 64;

export type SearchedStore = QueueStore & Pick<MessageStore, 'keys' | 'write'>;

/** A committed message that equals `half` and was stored after it. */
export function findDelivery(
  store: SearchedStore,
  half: DecodedRecord,
  properties: PropertyList,
): DecodedRecord | undefined {
  return listEqualCommits(store, half, properties, half.logOffset).next().value;
}

/**
 * Whether `half` is a try that its client had given up, and that reached the broker only after the
 * next try was committed. A message that is reused for a later transaction is born later.
 */
export function isOvertaken(
  store: SearchedStore,
  half: DecodedRecord,
  properties: PropertyList,
): boolean {
  return listEqualCommits(store, half, properties, -1).some(
    ({ bornTimestamp }) => Number(bornTimestamp) > Number(half.bornTimestamp),
  );
}

/** The newest first. */
function* listEqualCommits(
  store: SearchedStore,
  half: DecodedRecord,
  properties: PropertyList,
  afterOffset: number,
): Generator<DecodedRecord, undefined> {
  const id = Buffer.from(properties.get(PROPERTY.UNIQUE_KEY) ?? '');
  const key = keyOf(properties, half);
  const owner = properties.get(PROPERTY.OWNER) ?? '';
  // A committed message with a delay waits in a topic of the broker.
  for (const topic of [topicOf(properties), ...DELAY_TOPICS]) {
    if (!store.topicNames.has(topic)) continue;
    const hash = store.keys.hashOf(store.topic(topic), id, 0, id.length);
    for (const logOffset of store.keys.findNewest(hash, 0, HITS_MAX)) {
      const found = logOffset > afterOffset ? findCommitted(store, logOffset) : undefined;
      if (found === undefined) continue;
      const named = new PropertyList().read(found.properties);
      if (keyOf(named, found, undefined, owner) === key) yield found;
    }
  }
}

function findCommitted(store: SearchedStore, logOffset: number): DecodedRecord | undefined {
  // Only written messages can be read.
  if (logOffset >= store.writtenEnd) store.write();
  const record = findMessage(store, logOffset);
  const type = (record?.sysFlag ?? 0) & SYS_FLAG.transactionMask;
  return type === SYS_FLAG.transactionCommit ? record : undefined;
}
