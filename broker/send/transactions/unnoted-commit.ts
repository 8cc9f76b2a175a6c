/** Finds a commit at the end of the log that lacks the note which ends its transaction. */
import { HALF_TOPIC, PROPERTY, PropertyList, SYS_FLAG } from '../../../protocol/mod.ts';
import type { QueueStore } from '../../../store/mod.ts';
import { findMessage } from '../../storing/store-message.ts';
import { keyOf, topicOf } from './message-key.ts';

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
