/**
 * The offset checks after a loss within a site. In this case all members leave the former master. So
 * one valid pull proves that the group reads this log, and ends the group's checks in that queue.
 *
 * At most `entriesMax` pairs of group and queue are trusted. Further pairs are still checked.
 */
import type { ConsumerOffsets } from '../../tables/offsets/consumer-offsets.ts';
import { type GroupQueue, keyOf } from '../../tables/offsets/group-queue.ts';
import type { Takeover } from './loss-watch.ts';
import type { QueueEnds } from './queue-ends.ts';
import type { SavedCommits } from './saved-commits.ts';

interface TrustedGroupsParts {
  readonly offsets: Pick<ConsumerOffsets, 'findReset'>;
  readonly replication: Pick<Takeover, 'lastLoss'>;
  readonly commits: SavedCommits;
  readonly ends: QueueEnds;
  readonly entriesMax: number;
}

export class TrustedGroups {
  readonly #parts: TrustedGroupsParts;
  readonly #keys = new Set<string>();

  constructor(parts: TrustedGroupsParts) {
    this.#parts = parts;
  }

  /** Whether the group needs no more checks here. A group without a commit has nothing to check. */
  trusts(place: GroupQueue): boolean {
    if (this.#keys.has(keyOf(place))) return true;
    const { commits, ends, replication } = this.#parts;
    const committed = commits.find(place);
    // If the broker has restarted since the loss, a commit past the old queue end may be a valid new
    // one.
    const isFirst = replication.lastLoss?.isNew === true;
    if (committed !== undefined && (isFirst || committed <= ends.atLoss(place))) return false;
    this.#add(place);
    return true;
  }

  noteGoodPull(place: GroupQueue): void {
    const { ends, offsets } = this.#parts;
    const reset = offsets.findReset(place.topic, place.group, place.queueId);
    // After a reset to an offset before the loss, keep checking until a pull shows that it took effect.
    if (reset === undefined || reset > ends.atLoss(place)) this.#add(place);
  }

  #add(place: GroupQueue): void {
    if (this.#keys.size < this.#parts.entriesMax) this.#keys.add(keyOf(place));
  }
}
