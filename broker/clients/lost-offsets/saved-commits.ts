/**
 * After a loss of messages, lowers the saved commits to the ends of their queues. The offsets file may
 * be newer than the log, and a stopped group sends no pulls that would correct its offsets.
 *
 * Correcting all commits takes many turns. So the checks read each commit through `find`, which
 * corrects that commit first.
 */
import { halvesOf, isSystemTopic } from '../../../protocol/mod.ts';
import {
  type Clock,
  DiskError,
  type SampledWarning,
  SlicedJob,
  type Slices,
} from '../../../runtime/mod.ts';
import { type ConsumeQueue, firstFrom } from '../../../store/mod.ts';
import type { ConsumerOffsets } from '../../tables/offsets/consumer-offsets.ts';
import { type GroupQueue, keyOf } from '../../tables/offsets/group-queue.ts';
import type { Topics } from '../../tables/topics/topics.ts';

/** Small, because checking a queue may open a file. */
const QUEUES_PER_SLICE = 16;

interface SavedCommitsParts {
  readonly clock: Clock;
  readonly topics: Pick<Topics, 'find'>;
  readonly offsets: ConsumerOffsets;
  readonly warning: SampledWarning;
}

export class SavedCommits {
  readonly #parts: SavedCommitsParts;
  readonly #job: SlicedJob;
  /** While the job runs: the end of the log at the loss, and the commits that were checked. */
  #correction: { readonly logEnd: number; readonly done: Set<string> } | undefined;

  constructor(parts: SavedCommitsParts) {
    this.#parts = parts;
    this.#job = new SlicedJob(parts.clock);
  }

  correctAll(logEnd: number): void {
    this.#correction = { logEnd, done: new Set() };
    this.#job.start(this.#visitAll());
  }

  stop(): void {
    this.#correction = undefined;
    this.#job.cancel();
  }

  find(place: GroupQueue): number | undefined {
    const { offsets, topics, warning } = this.#parts;
    const { topic, group, queueId } = place;
    const from = place.lightCommit ?? offsets.find(topic, group, queueId);
    if (this.#correction === undefined || this.#correction.done.has(keyOf(place))) return from;
    this.#correction.done.add(keyOf(place));
    const stored = topics.find(topic)?.stored;
    // Skip a closed topic, because its offsets are about to change.
    if (from === undefined || stored?.isClosed !== false) return from;
    const to = highestCommit(stored.queue(queueId), this.#correction.logEnd);
    if (from <= to || offsets.findReset(topic, group, queueId) !== undefined) return from;
    offsets.commit(topic, group, queueId, to);
    warning.raise({ topic, group, queueId, from, to });
    return to;
  }

  *#visitAll(): Slices {
    let visited = 0;
    for (const [key, queues] of this.#parts.offsets.toBody().offsetTable) {
      const [topic, group] = halvesOf(key);
      for (const queueId of isSystemTopic(topic) ? [] : queues.keys()) {
        if (++visited % QUEUES_PER_SLICE === 0) yield 'pause';
        this.find({ topic, group, queueId });
      }
    }
    this.#correction = undefined;
  }
}

/** Like `QueueEnds.atLoss`, but returns the higher offset if in doubt: most saved commits are right. */
function highestCommit(queue: ConsumeQueue, logEnd: number): number {
  try {
    const hasNoNewer = queue.minOffset === queue.maxOffset || queue.lastRecord < logEnd;
    return hasNoNewer ? queue.nextOffset : firstFrom(queue, queue.minOffset, logEnd);
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
    return Number.POSITIVE_INFINITY;
  }
}
