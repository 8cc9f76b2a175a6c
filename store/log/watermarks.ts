/**
 * Watermarks: how far the log has been appended, written and flushed, and the policy that derives
 * from these how far it is confirmed. Consumers see only confirmed messages.
 */
import type { FlushMode } from './flusher.ts';
import type { LogOffset } from './offsets.ts';

export interface Watermarks {
  readonly appendedEnd: LogOffset;
  readonly writtenEnd: LogOffset;
  readonly flushedEnd: LogOffset;
}

/** Returns the offset up to which consumers may see the log. Called after each change of a watermark. */
export type ConfirmPolicy = (marks: Watermarks) => number;

/** The policies for a log without replicas: all that is stored is confirmed. */
export const confirmAll: Readonly<Record<FlushMode, ConfirmPolicy>> = {
  ASYNC_FLUSH: ({ writtenEnd }) => writtenEnd,
  SYNC_FLUSH: ({ flushedEnd }) => flushedEnd,
};
