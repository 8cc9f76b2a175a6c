/** Sets of the messages of one pop, as the bits of a 32-bit number: bit 0 is its first message. */

/** RocketMQ's limit for one pop, which makes a set fit into one number. */
export const POP_MESSAGES_MAX = 32;

export function allBits(count: number): number {
  return (2 ** count - 1) | 0;
}

export function bitsOf(offsets: readonly number[], isWanted: (offset: number) => boolean): number {
  return offsets.reduce(
    (bits, offset, index) => (isWanted(offset) ? bits | (1 << index) : bits),
    0,
  );
}

export function offsetsIn(offsets: readonly number[], bits: number): number[] {
  return offsets.filter((_, index) => (bits & (1 << index)) !== 0);
}
