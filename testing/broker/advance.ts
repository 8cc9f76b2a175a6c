/**
 * Advances the clock from one alarm to the next. After an alarm that has stored or sent something, it
 * waits in real time until broker and clients are at rest. So things happen in the order of real life,
 * and the next retry of a message is known before the clock passes it.
 */
import { type Clock, endOfTurn, sleep } from '../../runtime/mod.ts';
import type { Attendance } from './attendance.ts';
import type { SkippingClock } from './skipping-clock.ts';
import type { Unfinished } from './unfinished.ts';

export interface AdvanceParts {
  readonly clock: SkippingClock;
  readonly real: Clock;
  /** A number that grows with each stored record, and with each command to or from a client. */
  readonly countEvents: () => number;
  readonly isDiskBusy: () => boolean;
  readonly readLogEnd: () => number;
  readonly unfinished: Unfinished;
  readonly attendance: Attendance;
  /** Resolves when the proxy and the test's process have handled their waiting input. */
  readonly turnOfOthers: () => Promise<void>;
  /** The longest wait for rest without progress, because clients may never be silent. */
  readonly waitMsMax: number;
}

const SILENCE_MS = 5;
/** After this much work the broker serves its clients, even if no alarm has caused anything. */
const SLICE_MS = 10;

export async function advance(parts: AdvanceParts, durationMs: number): Promise<void> {
  const { clock, countEvents, isDiskBusy, real } = parts;
  const skippedMsMax = clock.skippedMs + durationMs;
  await awaitRest(parts);
  if (!parts.attendance.isComplete) {
    await awaitAttendance(parts);
    await awaitRest(parts);
  }
  let seen = countEvents();
  let sliceEndMs = 0;
  while (clock.skipToAlarm(skippedMsMax)) {
    if (clock.waitingForTurn > 0 || isDiskBusy() || real.monotonicMs() > sliceEndMs) {
      await awaitBroker(parts);
      sliceEndMs = real.monotonicMs() + SLICE_MS;
    }
    if (countEvents() === seen) continue;
    await awaitRest(parts);
    seen = countEvents();
  }
  await parts.turnOfOthers();
}

async function awaitAttendance({ attendance, real }: AdvanceParts): Promise<void> {
  // Each wait ends by itself, but new clients may keep coming.
  const endMs = real.monotonicMs() + attendance.waitMs;
  while (!attendance.isComplete && real.monotonicMs() < endMs) await sleep(real, SILENCE_MS);
}

async function awaitBroker({ clock, isDiskBusy, real, waitMsMax }: AdvanceParts): Promise<void> {
  const endMs = real.monotonicMs() + waitMsMax;
  do await endOfTurn(real);
  while ((clock.waitingForTurn > 0 || isDiskBusy()) && real.monotonicMs() < endMs);
}

/** The wait begins anew with each finished message that was stored before. So a backlog gets its time. */
async function awaitRest(parts: AdvanceParts): Promise<void> {
  const { countEvents, readLogEnd, real, turnOfOthers, unfinished, waitMsMax } = parts;
  let endMs = real.monotonicMs() + waitMsMax;
  using _watch = unfinished.watchBacklog(readLogEnd(), () => {
    endMs = real.monotonicMs() + waitMsMax;
  });
  let before: number;
  do {
    before = countEvents();
    await turnOfOthers();
    unfinished.askConsumers();
    await sleep(real, SILENCE_MS);
    await turnOfOthers();
    await awaitBroker(parts);
  } while ((countEvents() !== before || !unfinished.isEmpty) && real.monotonicMs() < endMs);
}
