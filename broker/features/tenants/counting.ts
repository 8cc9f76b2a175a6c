/** A background count. Each step yields the number of items visited, or a disk read to wait for. */
export type Counting<T = void> = Generator<number | ((done: () => void) => boolean), T>;

/** Visiting one item takes about a microsecond. */
export const ITEMS_A_TURN = 256;
