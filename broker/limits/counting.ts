/** A count in the background. It yields how many items it has visited, or a read that it waits for. */
export type Counting<T = void> = Generator<number | ((done: () => void) => boolean), T>;

/** An item takes about a microsecond. */
export const ITEMS_A_TURN = 256;
