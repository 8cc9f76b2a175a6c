/**
 * Chooses log offsets for the converted records, because RocketMQ's tier has lost the original offsets.
 * The new offsets must be below the local log, but old offset ids also point into that range. To make
 * it unlikely that an old id finds the wrong message, the new offsets:
 *
 * - lie close together and as low as possible, where the original messages expired long ago;
 * - begin above all tier positions if there is room, because RocketMQ gave consumers these as offsets;
 * - are odd, so they match no original offset if all records had the same even size.
 *
 * At worst, one in 64 of the old ids within that range matches a new offset.
 */
import { StoreError } from '../../../../store/mod.ts';

/** Maximum step between new offsets: less than any record's size. A small step crowds index slots. */
const STEP_MAX = 64;

export interface OffsetRoom {
  /** The end of the catalog. */
  readonly from: number;
  readonly end: number;
  /** The largest position in RocketMQ's tier. */
  readonly tierEnd: number;
  readonly records: number;
}

/** Returns the first record's offset and the distance between records. Throws `StoreError`. */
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
