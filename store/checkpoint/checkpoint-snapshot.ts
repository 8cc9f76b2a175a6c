/**
 * The state that a round of `WriteBehind` makes durable. It is recorded before anything is written,
 * and named in the checkpoint when everything is synced. The log before the mark is never scanned
 * again.
 */

import type { Dispatch } from '../dispatch/dispatch.ts';
import { endTimeOf, type IndexMark, type MessageIndex } from '../index/message-index.ts';
import type { CommitLog } from '../log/commit-log.ts';
import type { Extents } from '../queues/extents.ts';
import type { Queues } from '../queues/queues.ts';
import type { Checkpoint } from './checkpoint.ts';

export interface RoundMark {
  readonly logOffset: number;
  readonly timeMs: number;
  readonly index: IndexMark | undefined;
}

export interface MarkParts {
  readonly checkpoint: Checkpoint;
  readonly dispatch: Dispatch;
  readonly queues: Queues;
  readonly index: MessageIndex | undefined;
  readonly extents: Extents;
  readonly log: Pick<CommitLog, 'minOffset'>;
}

/** Records the current state of dispatch. */
export function takeMark({ checkpoint, dispatch, extents, index, log }: MarkParts): RoundMark {
  index?.writeEntries();
  extents.take({
    start: log.minOffset,
    lastRecord: dispatch.lastRecord,
    end: dispatch.end,
    indexFiles: index?.fileCount ?? 0,
  });
  return {
    logOffset: dispatch.end,
    timeMs: Math.max(dispatch.lastTimestamp, checkpoint.newestMs),
    index: index?.mark(),
  };
}

/** Puts the mark into the checkpoint, which the caller must sync. */
export function setMark(
  { checkpoint, queues }: MarkParts,
  { logOffset, timeMs, index }: RoundMark,
): void {
  checkpoint.set(
    {
      logMs: timeMs,
      queueMs: timeMs,
      indexMs: index === undefined ? 0 : endTimeOf(index),
      confirmedOffset: logOffset,
    },
    { logOffset, topics: queues.countFolders(), index },
  );
}
