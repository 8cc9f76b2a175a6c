/**
 * Moves the journal offset in the metadata files forward. A start applies the records from there on,
 * so it must never be ahead of the files. Nor of the store's checkpoint: recovery brings back the later
 * messages of a deleted topic, and the deletion must then be applied again.
 */
import type { MessageStore } from '../../store/mod.ts';
import type { DelayProgress } from '../delays/delay-progress.ts';
import type { Metadata } from '../metadata/metadata.ts';

export interface SavedOffsetParts {
  readonly store: Pick<
    MessageStore,
    'appendedEnd' | 'checkpointEnd' | 'confirmOffset' | 'flushedEnd' | 'writtenEnd'
  >;
  readonly metadata: Pick<Metadata, 'journalOffset' | 'watchSaves'>;
  readonly delays: Pick<DelayProgress, 'settle'>;
  /** The tables and queues in memory have all records before this offset. */
  readonly doneOffset: () => number;
}

/** Call `next` regularly. Replace it with a new one when the log has lost records. */
export function* advanceSavedOffset(parts: SavedOffsetParts): Generator<void, never> {
  const { delays, doneOffset, metadata, store } = parts;
  for (;;) {
    yield;
    const [offset, logEnd] = [doneOffset(), store.appendedEnd];
    if (offset === metadata.journalOffset) continue;
    while (Math.min(store.checkpointEnd, store.confirmOffset) < logEnd) yield;
    delays.settle(store);
    const isSaved = metadata.watchSaves();
    while (!isSaved()) yield;
    metadata.journalOffset = offset;
  }
}
