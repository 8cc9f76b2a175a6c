/**
 * Waits briefly for the starting pods of a local cluster, so that a command does not fail right after a
 * pod was killed or started.
 */

import { clustersOf, findSupervisor, type StateFolder } from '../../local/mod.ts';
import { CommandError } from '../../runtime/command/mod.ts';
import { type Clock, sleep } from '../../runtime/mod.ts';
import type { TargetCluster } from './error-advice.ts';

const WAIT_MAX_MS = 3000;
const POLL_MS = 50;

export interface WaitOptions {
  readonly clock: Clock;
  readonly wait: (text: string) => void;
  /** Lists the pods that are starting. By default, asks the supervisors of the target cluster. */
  readonly starting?: () => Promise<readonly string[]>;
}

export async function untilStarted(
  target: TargetCluster,
  { clock, wait, starting = () => startingPods(target) }: WaitOptions,
): Promise<void> {
  const untilMs = clock.monotonicMs() + WAIT_MAX_MS;
  for (;;) {
    const pods = await starting();
    if (pods.length === 0 || clock.monotonicMs() >= untilMs) return;
    wait(`Waiting for ${pods.join(', ')}`);
    await sleep(clock, POLL_MS);
  }
}

async function startingPods({ addresses, state }: TargetCluster): Promise<string[]> {
  const clusters = clustersOf(state).filter((folder) => {
    return folder.findDesired()?.nameServers.some((address) => addresses.includes(address));
  });
  return (await Promise.all(clusters.map(startingPodsOf))).flat();
}

async function startingPodsOf(folder: StateFolder): Promise<string[]> {
  try {
    const status = await (await findSupervisor(folder))?.ask({ want: 'status' });
    return (status?.pods ?? []).filter((pod) => pod.state === 'starting').map(({ name }) => name);
  } catch (error) {
    // Ignore a cluster that is going down, because the command itself will notice that.
    if (error instanceof CommandError) return [];
    throw error;
  }
}
