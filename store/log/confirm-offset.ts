/**
 * The confirm offset: consumers see only the messages below it. A policy derives it from the
 * watermarks of the log, which say how far the log has been appended, written and flushed. Brokers
 * with replicas set their own policy. The store never lets the confirm offset pass `writtenEnd`, and
 * moves it back only when the log is cut.
 */
import type { FlushMode } from './flusher.ts';
import type { LogOffset } from './offsets.ts';

export interface Watermarks {
  readonly appendedEnd: LogOffset;
  readonly writtenEnd: LogOffset;
  readonly flushedEnd: LogOffset;
}

/** Returns the confirm offset. Called after each change of a watermark. */
export type ConfirmPolicy = (marks: Watermarks) => number;

/** The policies for a log without replicas: everything that is stored counts as confirmed. */
export const confirmAll: Readonly<Record<FlushMode, ConfirmPolicy>> = {
  ASYNC_FLUSH: ({ writtenEnd }) => writtenEnd,
  SYNC_FLUSH: ({ flushedEnd }) => flushedEnd,
};
