/** Limits of one pull, for consumers and readers alike. */

export const BATCH_MESSAGES = 32;
export const BATCH_BYTES_MAX = 262_144;
/** How long the broker may hold a pull that finds no message. */
export const SUSPEND_MS = 15_000;
/** Longer than `SUSPEND_MS`, so that a held pull does not time out. */
export const PULL_TIMEOUT_MS = 30_000;
/** The pause after a pull that failed. */
export const RETRY_MS = 1000;
