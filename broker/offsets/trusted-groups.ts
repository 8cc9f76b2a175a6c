/**
 * The offset checks after a loss within a site. No member of a group stays at the former master. So one
 * valid pull shows that the group reads this log, and ends the group's checks in that queue.
 *
 * At most `entriesMax` pairs of group and queue are remembered. The checks of further pairs go on.
 */
import type { ConsumerOffsets } from './consumer-offsets.ts';
import { type GroupQueue, keyOf } from './group-queue.ts';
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

  /** A group without a commit is trusted too: nobody knows where it should continue. */
  trusts(place: GroupQueue): boolean {
    if (this.#keys.has(keyOf(place))) return true;
    const { commits, ends, replication } = this.#parts;
    const committed = commits.find(place);
    // If the broker has restarted since the loss, a commit past the end may already have been accepted.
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
