/** Ends the processes of a cluster whose supervisor was killed, before new ones are started. */
import { type Clock, sleep } from '../../runtime/mod.ts';
import { isRunning, signal } from './process-identity.ts';
import type { StateFolder } from './state-folder.ts';

const POLL_MS = 20;

/** Stops the processes, kills them after their grace period, and returns how many there were. */
export async function endLeftovers(folder: StateFolder, clock: Clock): Promise<number> {
  const running = Object.values(folder.findRunning()?.pods ?? {}).filter(isRunning);
  await Promise.all(
    running.map(async (process) => {
      signal(process, 'SIGTERM');
      const forceMs = clock.monotonicMs() + process.graceMs;
      while (isRunning(process)) {
        if (clock.monotonicMs() >= forceMs) signal(process, 'SIGKILL');
        await sleep(clock, POLL_MS);
      }
    }),
  );
  folder.removeRunning();
  return running.length;
}
