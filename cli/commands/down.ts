/** `gantry down`: ends every process of a cluster, and deletes the data only on request. */

import {
  endLeftovers,
  findSupervisor,
  requireCluster,
  type StateFolder,
  waitUntilGone,
} from '../../local/mod.ts';
import { nodeClock, nodeDisk } from '../../runtime/node/mod.ts';
import { requireConsent } from '../admin/consent.ts';
import { Progress, print } from '../output.ts';

export interface DownOptions {
  readonly name?: string | undefined;
  readonly state: string;
  readonly deleteData?: boolean | undefined;
  readonly yes?: boolean | undefined;
}

export async function down({ name, state, deleteData, yes }: DownOptions): Promise<void> {
  const folder = requireCluster(state, name);
  if (deleteData === true && yes !== true) {
    await requireConsent(`delete all messages of ${folder.cluster} in ${folder.claims}`);
  }
  const progress = new Progress();
  try {
    progress.wait(`Stopping ${folder.cluster}`);
    await stopAll(folder, progress);
  } finally {
    progress.end();
  }
  if (deleteData === true) folder.remove();
  const rest = deleteData === true ? 'its data is deleted' : `its data stays in ${folder.claims}`;
  print(`${folder.cluster} is stopped; ${rest}`);
}

async function stopAll(folder: StateFolder, progress: Progress): Promise<void> {
  const supervisor = await findSupervisor(folder);
  if (supervisor !== undefined) {
    const process = folder.findRunning()?.supervisor;
    await supervisor.ask({ want: 'down' }, ({ pod, state }) => {
      if (state === 'stopped') progress.line(`${pod} has stopped`);
    });
    await waitUntilGone(process);
    return;
  }
  // Hold the lock, so that nobody starts the cluster while its leftover processes are ended.
  const lock = await nodeDisk.lock(folder.path);
  const ended = await endLeftovers(folder, nodeClock());
  if (ended > 0) progress.line(`${ended} processes had lost their supervisor and have been ended`);
  lock.release();
}
