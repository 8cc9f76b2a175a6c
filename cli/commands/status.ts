/** `gantry status`: shows what is running, for people and programs. */

import {
  type ClusterStatus,
  clustersOf,
  findSupervisor,
  missingMasters,
  type PodLine,
  requireCluster,
  type StateFolder,
  statusOf,
  withGroups,
} from '../../local/mod.ts';
import { ownVersion } from '../../runtime/command/mod.ts';
import { localSecurity } from '../connect-as.ts';
import { type OutputForm, print, printJson } from '../output.ts';
import { rowsText } from '../table.ts';

export interface StatusOptions {
  readonly name?: string | undefined;
  readonly state: string;
  readonly output: OutputForm;
}

/** Shows the named cluster. Without a name, shows the running clusters, or all if none runs. */
export async function status({ name, state, output }: StatusOptions): Promise<void> {
  const chosen = name === undefined ? clustersOf(state) : [];
  const running = chosen.filter((folder) => folder.findRunning() !== undefined);
  const several = running.length > 0 ? running : chosen;
  // `requireCluster` refuses an unknown name. If there is no cluster, it says how to start one.
  const folders = several.length > 1 ? several : [requireCluster(state, name)];
  for (const [index, folder] of folders.entries()) {
    if (index > 0 && output === 'table') print('');
    await showOne(folder, output);
  }
}

async function showOne(folder: StateFolder, output: OutputForm): Promise<void> {
  const supervisor = await findSupervisor(folder);
  if (supervisor !== undefined) {
    const running = await supervisor.ask({ want: 'status' });
    printStatus(await withGroups(running, localSecurity(folder)), output);
    return;
  }
  const desired = folder.findDesired();
  if (desired !== undefined) printStatus(statusOf(desired, ownVersion()), output);
}

function roleOf({ role, master, standby }: PodLine): string {
  if (standby) return 'standby';
  if (master === null) return role;
  return master ? 'master' : 'slave';
}

function inSyncOf({ inSync }: PodLine): string {
  if (inSync === null) return '-';
  return inSync ? 'yes' : 'no';
}

export function printStatus(status: ClusterStatus, form: OutputForm): void {
  if (form === 'json') {
    printJson(status);
    return;
  }
  const { cluster, nameServers, supervisor, pods } = status;
  const running = supervisor === null ? 'stopped' : `name server ${nameServers.join(', ')}`;
  print(`${cluster}: ${running}\n`);
  const text = rowsText('table', pods, {
    POD: ({ name }) => name,
    ROLE: roleOf,
    STATE: ({ state }) => state,
    ADDRESS: ({ address }) => address,
    PID: ({ pid }) => (pid === null ? '-' : String(pid)),
    RESTARTS: ({ restarts }) => String(restarts),
    MANAGEMENT: ({ management }) => management,
    ...(pods.some(({ inSync }) => inSync !== null) && { 'IN SYNC': inSyncOf }),
  });
  print(text);
  for (const { name, why } of pods) if (why !== null) print(`\n${name}: ${why}`);
  for (const missing of missingMasters(status)) print(`\n${missing}`);
}
