/**
 * The supervisor: the background process of a local cluster. It locks the cluster's folder, runs the
 * pods and takes requests on a socket. It exits when the cluster goes down. It also exits when the
 * folder is deleted, because no command could find the supervisor then.
 */
import { exitCodes, ownVersion } from '../runtime/command/mod.ts';
import { nodeRuntime } from '../runtime/node/mod.ts';
import { findProcess } from './process-identity.ts';
import { StateFolder } from './state-folder.ts';
import { serveControl } from './supervisor/control-server.ts';
import { endLeftovers, nodeMachine } from './supervisor/node-machine.ts';
import { Supervisor } from './supervisor/supervisor.ts';

const POLL_MS = 1_000;

export async function supervise(root: string, cluster: string): Promise<void> {
  const { clock, disk, log } = nodeRuntime({ log: 'json' });
  const folder = new StateFolder(root, cluster);
  folder.make();
  // The lock allows one supervisor per cluster. The kernel releases it when the process ends.
  const lock = await disk.lock(folder.path);
  const ended = await endLeftovers(folder, clock);
  if (ended > 0) log.warn('Ended processes of a supervisor that was killed', { ended });

  const supervisor = new Supervisor({
    folder,
    identity: findProcess(process.pid) ?? { pid: process.pid, started: '' },
    version: ownVersion(),
    machine: nodeMachine({
      clock,
      folder,
      gantry: [process.execPath, process.argv[1] ?? ''],
      environment: process.env,
    }),
  });
  const control = await serveControl(folder, supervisor, () => void end());
  const end = async (): Promise<void> => {
    await control.close();
    folder.removeRunning();
    lock.release();
    log.info('All pods have ended');
    process.exit(exitCodes.Done.code);
  };
  for (const signal of ['SIGTERM', 'SIGINT'] as const) {
    process.once(signal, () => void supervisor.down().then(end));
  }
  const endIfLost = (): void => {
    if (folder.findRunning()?.supervisor.pid === process.pid) return;
    log.error('Ended with all pods: the folder of the cluster has been deleted', {
      folder: folder.path,
    });
    supervisor.killAll();
    process.exit(exitCodes.NotFound.code);
  };
  clock.every(POLL_MS, endIfLost);
  process.on('uncaughtException', (error) => {
    // First check for a deleted folder. It is a likely cause that the periodic check has not seen yet.
    endIfLost();
    log.error('Ended by an error that nobody expected', { error });
    process.exit(exitCodes.Bug.code);
  });
  log.info('Supervising', { cluster, pid: process.pid });
}
