/**
 * Chooses log offsets for the converted records: RocketMQ has replaced the original ones by positions
 * in the tier. They must be below the local log, where old offset ids point too. So that an old id
 * finds no other message, the new offsets
 *
 * - lie close together, as low as possible: there the log had messages that expired long ago;
 * - begin after all positions in the tier, which RocketMQ gave to consumers as offsets, if there is room;
 * - are odd, and so never where records of one even size begin.
 *
 * At worst, one in 64 of the old ids within that range names a new offset.
 */
import { StoreError } from '../../../store/mod.ts';

/** Below the size of any record. With a smaller step, too many records share a slot of the index. */
const STEP_MAX = 64;

export interface OffsetRoom {
  /** The end of the catalog. */
  readonly from: number;
  readonly end: number;
  /** The largest position in RocketMQ's tier. */
  readonly tierEnd: number;
  readonly records: number;
}

/** The offset of the first record, and the distance from each to the next. Throws `StoreError`. */
export function chooseOffsets({ end, from, records, tierEnd }: OffsetRoom) {
  const lowest = makeOdd(from);
  const step = Math.min(STEP_MAX, 2 * Math.floor((end - lowest) / (2 * records)));
  if (step <= 0) {
    throw new StoreError(
      'Unreadable',
      `the tier has ${records} messages before the local log, which has lost only ${end - from} bytes. Expected the tier of this store`,
    );
  }
  const highest = makeOdd(end - records * step - 1);
  return { first: Math.max(lowest, Math.min(makeOdd(tierEnd), highest)), step };
}

function makeOdd(offset: number): number {
  return offset % 2 === 0 ? offset + 1 : offset;
}
