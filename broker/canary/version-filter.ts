/**
 * Selects from a queue the messages for one consumer of a group with a canary. Pulls and pops share it.
 *
 * A message is taken if the consumer gets its version, and that version has not consumed it yet. An
 * ordered read ends before the first message that another version has still to consume, so the two
 * versions take turns in the order of the queue.
 */
import type { ConsumerVersion } from '../../protocol/bodies/mod.ts';
import type { Evaluate } from '../../protocol/mod.ts';
import { type PropertyReader, type QueueRead, queueOffset } from '../../store/mod.ts';
import type { RecordFilter } from '../filters/record-filter.ts';

export interface VersionChoice {
  readonly isForCanary: Evaluate;
  /** The consumer gets the messages of these versions. */
  readonly versions: readonly ConsumerVersion[];
  /** The offset before which the messages of a version are consumed. */
  readonly positionOf: (version: ConsumerVersion) => number;
  readonly isOrdered: boolean;
}

export class VersionFilter {
  readonly #properties: Pick<PropertyReader, 'find'>;
  readonly #choice: VersionChoice;
  /** The offset at which the running read must end. */
  #end = Number.POSITIVE_INFINITY;

  constructor(properties: Pick<PropertyReader, 'find'>, choice: VersionChoice) {
    this.#properties = properties;
    this.#choice = choice;
  }

  /** The filter for a read. Call `limit` after each read. */
  after(subscription: RecordFilter | undefined): RecordFilter {
    const accepts = (logOffset: number, size: number, offset: number): boolean =>
      offset < this.#end &&
      subscription?.(logOffset, size, offset) !== false &&
      this.#accepts(logOffset, size, offset);
    accepts.endsRead = (): boolean =>
      subscription?.endsRead?.() === true || this.#end < Number.POSITIVE_INFINITY;
    return accepts;
  }

  /** Ends the result of a read from `offset` where it must. */
  limit(read: QueueRead, offset: number): void {
    const end = Math.max(offset, this.#end);
    this.#end = Number.POSITIVE_INFINITY;
    if (end >= read.nextOffset) return;
    read.nextOffset = queueOffset(end);
    if (end === offset) read.status = 'OFFSET_FOUND_NULL';
  }

  #accepts(logOffset: number, size: number, offset: number): boolean {
    const { isForCanary, isOrdered, positionOf, versions } = this.#choice;
    const properties = this.#properties.find(logOffset, size);
    // A damaged record is found, and the queue repaired, when it is to be sent.
    if (properties === undefined) return true;
    const version = isForCanary(properties) === true ? 'canary' : 'stable';
    if (offset < positionOf(version)) return false;
    if (versions.includes(version)) return true;
    if (isOrdered) this.#end = offset;
    return false;
  }
}
