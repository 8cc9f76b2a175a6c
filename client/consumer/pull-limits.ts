/** Limits of one pull or pop, shared by consumers and readers. */

import { isStandbyRefusal } from '../../network/remoting/mod.ts';
import { responseCodes } from '../../protocol/mod.ts';

export const BATCH_MESSAGES = 32;
export const BATCH_BYTES_MAX = 262_144;
/** How long the broker may hold a pull that finds no message. */
export const SUSPEND_MS = 15_000;
/** Longer than `SUSPEND_MS`, so that a held pull does not time out. */
export const PULL_TIMEOUT_MS = 30_000;
/** The longest invisible time that brokers accept by default. */
export const DAYS_3_MS = 259_200_000;
/** The response codes of a pop that found no message. */
export const EMPTY_POPS = [
  responseCodes.POLLING_TIMEOUT,
  responseCodes.POLLING_FULL,
  responseCodes.PULL_NOT_FOUND,
];
const RETRY_MS = 1000;
const STANDBY_MS = 100;

/** The pause after a failed pull, before the route is looked up again. */
export function pauseMsAfter(error: unknown): number {
  return isStandbyRefusal(error) ? STANDBY_MS : RETRY_MS;
}
