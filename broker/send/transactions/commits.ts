/**
 * Finds commits in the log. Notes do not say whether a transaction that has ended was committed, but the
 * index finds the message that a commit has stored. Without an index, no commit can be proven.
 */
import {
  DELAY_TOPICS,
  type DecodedRecord,
  HALF_TOPIC,
  PROPERTY,
  PropertyList,
  SYS_FLAG,
} from '../../../protocol/mod.ts';
import type { MessageStore, QueueStore } from '../../../store/mod.ts';
import { findMessage } from '../../storing/store-message.ts';
import { keyOf, topicOf } from './copies.ts';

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

/** A commit at the end of the log that lacks the note which ends its transaction. */
export interface UnnotedCommit {
  readonly key: string;
  /** The queue offset of the commit's half message. */
  readonly queueOffset: number;
  /** Half messages from this queue offset on belong to later transactions, whatever their key. */
  readonly halvesEnd: number;
}

/** May read the whole last file after a truncation. Call this only if a transaction may be open. */
export function findUnnotedCommit(store: QueueStore): UnnotedCommit | undefined {
  const last = findMessage(store, store.rawLog.lastRecord() ?? -1);
  if (last === undefined) return undefined;
  if ((last.sysFlag & SYS_FLAG.transactionMask) !== SYS_FLAG.transactionCommit) return undefined;
  const half = findMessage(store, last.preparedTransactionOffset);
  // Retries and delivered delayed messages also have the commit flag, but refer to no half message.
  if (half?.topic !== HALF_TOPIC) return undefined;
  const properties = new PropertyList().read(half.properties);
  const key = keyOf(properties, half);
  const lastKey = keyOf(
    new PropertyList().read(last.properties),
    half,
    topicOf(properties),
    properties.get(PROPERTY.OWNER),
  );
  const isCopy = key === lastKey && last.body.equals(half.body);
  const halvesEnd = store.topic(HALF_TOPIC).queue(0).nextOffset;
  return isCopy ? { key, queueOffset: half.queueOffset, halvesEnd } : undefined;
}
