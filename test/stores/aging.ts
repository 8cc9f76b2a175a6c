/** Lets hours pass for a store, without simulating them. */

import type { MessageStore } from '../../store/mod.ts';
import type { Host } from '../simulation/mod.ts';

/** Unlike after a jump of the clock, the store's messages are older then. */
export function age(
  { wallClock }: Pick<Host, 'wallClock'>,
  { expiry }: MessageStore,
  byMs: number,
): void {
  const { gaps, nowMs } = expiry.read();
  wallClock.offsetMs += byMs;
  expiry.adopt({ gaps, nowMs: nowMs + byMs });
}
