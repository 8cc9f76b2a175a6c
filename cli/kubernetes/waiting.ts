/** Waits for work of the operator, and shows its progress. */

import { setTimeout as sleep } from 'node:timers/promises';
import { CommandError } from '../../runtime/command/mod.ts';
import type { WorkProgress } from '../kubectl/mod.ts';
import { Progress } from '../output.ts';

export interface WaitOptions {
  readonly wait?: boolean | undefined;
  /** The longest time to wait, in milliseconds. The default is no limit. */
  readonly timeout?: number | undefined;
}

const PERIOD_MS = 2_000;

export async function waitUntilDone(
  poll: () => Promise<WorkProgress>,
  { timeout: timeoutMs = Number.POSITIVE_INFINITY }: WaitOptions,
  periodMs = PERIOD_MS,
): Promise<void> {
  const progress = new Progress();
  const startMs = performance.now();
  let shown: string | undefined;
  try {
    for (;;) {
      const { isDone, text } = await pollTolerantly(poll);
      if (text !== shown) progress.line(text);
      shown = text;
      if (isDone) return;
      if (performance.now() - startMs >= timeoutMs) {
        const message = `Not done after ${timeoutMs / 1000} s; the operator goes on with it`;
        throw new CommandError('NotReady', message);
      }
      progress.wait('Waiting');
      await sleep(periodMs);
    }
  } finally {
    progress.end();
  }
}

/** A short outage of the API server does not end the wait. */
async function pollTolerantly(poll: () => Promise<WorkProgress>): Promise<WorkProgress> {
  try {
    return await poll();
  } catch (error) {
    if (!(error instanceof CommandError) || error.exit !== 'Unreachable') throw error;
    return { isDone: false, text: `${error.message}\nTrying again` };
  }
}
