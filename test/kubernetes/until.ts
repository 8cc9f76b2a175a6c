/**
 * Polls until a condition is true. The limit ends a hang, and says nothing about speed. The operator's
 * speed is checked in simulated time: `operator/kube/reconciling/reconcilers.test.ts` and
 * `operator/workloads/brokerset/scaling/speed.gate.test.ts`.
 */
import { availableParallelism, loadavg } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';

/** Each request costs the API server about 5 ms of processor time. */
const PERIOD_MS = 200;

/** Longer than any condition takes, on a machine that is not overloaded. */
const TIMEOUT_MS = 90_000;

/** A round counts at most this long, because a stalled machine had no time to do anything. */
const ROUND_MS_MAX = 3_000;

/** On an overloaded machine, a wait lasts up to this many times longer. */
const SLOWDOWN_MAX = 4;

/** How much longer work takes now, because more programs want to run than there are cores. */
function slowdown(): number {
  const [load = 0] = loadavg();
  return Math.min(Math.max(load / (2 * availableParallelism()), 1), SLOWDOWN_MAX);
}

/** Rejects with the message from `explain` if the condition is still false after `timeoutMs`. */
export async function until(
  isSo: () => boolean | Promise<boolean>,
  explain: () => string | Promise<string>,
  timeoutMs = TIMEOUT_MS,
  periodMs = PERIOD_MS,
): Promise<void> {
  let waitedMs = 0;
  for (let fromMs = Date.now(); !(await isSo()); fromMs = Date.now()) {
    if (waitedMs >= timeoutMs) throw new Error(await explain());
    await sleep(periodMs);
    waitedMs += Math.min(Date.now() - fromMs, ROUND_MS_MAX) / slowdown();
  }
}
