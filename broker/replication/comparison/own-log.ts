/** What a replica knows about its own log when it compares the log with a master's (`log-fit.ts`). */
import { METADATA_JOURNAL_TOPIC } from '../../../protocol/mod.ts';
import type { ConsumeQueue, QueueStore } from '../../../store/mod.ts';
import { hasUnconfirmedDeletion } from '../../storing/journal/records.ts';
import { findMessage } from '../../storing/store-message.ts';
import type { LinkParts } from '../link.ts';
import type { ReplicaState } from '../state/replica-state.ts';
import type { OwnLog } from './log-fit.ts';

const HOUR_MS = 3_600_000;

export function describeLog(parts: LinkParts, state: ReplicaState): OwnLog {
  const { config, journal, logKind, runtime, store } = parts;
  const { epochs, exitOffset, saved } = state;
  return {
    rules: logKind,
    saved,
    exitOffset,
    epochs: epochs.all,
    start: store.minOffset,
    end: store.writtenEnd,
    confirmOffset: store.confirmOffset,
    hasMessagesFrom: (offset) => hasMessagesFrom(store, offset),
    hasDeletionFrom: (offset, alsoUnconfirmed = false) =>
      journal().hasDeletionSince(offset) ||
      (alsoUnconfirmed && hasUnconfirmedDeletion(store, offset)),
    isBoundary: (offset) => store.rawLog.boundaryAt(offset) !== undefined,
    hasJournal: () => journal().hasRecords,
    lostTails: () => store.rawLog.lostFiles.list(),
    hasExpired: () => {
      const newestMs = findTimeAt(store, store.rawLog.lastRecord()) ?? 0;
      return newestMs + config.fileReservedTime * HOUR_MS <= runtime.clock.wallMs();
    },
  };
}

/** Whether the log has more than metadata from `offset` on. */
function hasMessagesFrom(store: QueueStore, offset: number): boolean {
  const topics = [...store.topicNames].filter((name) => name !== METADATA_JOURNAL_TOPIC);
  const isLater = (queue: ConsumeQueue): boolean =>
    queue.nextOffset > 0 &&
    (offset === 0 || queue.lastRecord >= offset || store.awaitsEntry(queue, queue.maxOffset - 1));
  return topics.some((name) => store.queuesOf(name).some(isLater));
}

export function findTimeAt(store: QueueStore, offset = -1): number | undefined {
  return findMessage(store, offset)?.storeTimestamp;
}
