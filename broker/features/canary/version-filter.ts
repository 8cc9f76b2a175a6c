/**
 * Selects from a queue the messages for one consumer of a group with a canary. Pulls and pops share it.
 *
 * A message is selected if it belongs to a version that the consumer gets, and is not consumed yet. An
 * ordered read ends before the first message that the other version must still consume. So the two
 * versions alternate, in the order of the queue.
 */
import type { ConsumerVersion } from '../../../protocol/bodies/mod.ts';
import type { Evaluate } from '../../../protocol/mod.ts';
import { type PropertyReader, type QueueRead, queueOffset } from '../../../store/mod.ts';
import { type RecordFilter, recordFilter } from '../../clients/filters/record-filter.ts';

export interface VersionChoice {
  readonly isForCanary: Evaluate;
  readonly versions: readonly ConsumerVersion[];
  readonly positionOf: (version: ConsumerVersion) => number;
  readonly isOrdered: boolean;
}

export class VersionFilter {
  readonly #isForCanary: RecordFilter;
  readonly #choice: VersionChoice;
  #isDamaged = false;
  /** The offset at which the current read must end. */
  #end = Number.POSITIVE_INFINITY;

  constructor(properties: Pick<PropertyReader, 'find'>, choice: VersionChoice) {
    const find = (logOffset: number, size: number) => {
      const found = properties.find(logOffset, size);
      this.#isDamaged = found === undefined;
      return found;
    };
    this.#isForCanary = recordFilter({ find }, choice.isForCanary);
    this.#choice = choice;
  }

  /** Returns a filter that applies `subscription` first. Call `limit` after each read. */
  after(subscription: RecordFilter | undefined): RecordFilter {
    const accepts = (logOffset: number, size: number, offset: number): boolean =>
      offset < this.#end &&
      subscription?.(logOffset, size, offset) !== false &&
      this.#accepts(logOffset, size, offset);
    accepts.endsRead = (): boolean =>
      subscription?.endsRead?.() === true ||
      this.#isForCanary.endsRead?.() === true ||
      this.#end < Number.POSITIVE_INFINITY;
    return accepts;
  }

  /** Ends an ordered read before the first message that the other version must still consume. */
  limit(read: QueueRead, offset: number): void {
    const end = Math.max(offset, this.#end);
    this.#end = Number.POSITIVE_INFINITY;
    if (end >= read.nextOffset) return;
    read.nextOffset = queueOffset(end);
    if (end === offset) read.status = 'OFFSET_FOUND_NULL';
  }

  #accepts(logOffset: number, size: number, offset: number): boolean {
    const { isOrdered, positionOf, versions } = this.#choice;
    const version = this.#isForCanary(logOffset, size, offset) ? 'canary' : 'stable';
    // Let a damaged record pass, so that the sending code finds the damage and repairs the queue.
    if (this.#isDamaged) return true;
    if (offset < positionOf(version)) return false;
    if (versions.includes(version)) return true;
    if (isOrdered) this.#end = offset;
    return false;
  }
}
