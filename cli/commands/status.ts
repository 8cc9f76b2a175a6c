/** `gantry status`: shows what is running, for people and programs. */
import { localSecurity } from '../connect-as.ts';
import { askControllers, withInSync } from '../local/groups/in-sync.ts';
import { askProcesses, withMasters } from '../local/groups/masters.ts';
import { missingMasters } from '../local/groups/missing-masters.ts';
import type { ClusterStatus, PodLine } from '../local/messages.ts';
import { clustersOf, requireCluster, type StateFolder } from '../local/state-folder.ts';
import { findSupervisor } from '../local/supervisor-client.ts';
import { type OutputForm, print, printJson, printRows } from '../output.ts';
import { ownVersion } from '../version.ts';

export interface StatusOptions {
  readonly name?: string | undefined;
  readonly state: string;
  readonly output: OutputForm;
}

/** Shows the named cluster. Without a name, shows all that run, or all clusters if none runs. */
export async function status({ name, state, output }: StatusOptions): Promise<void> {
  const chosen = name === undefined ? clustersOf(state) : [];
  const running = chosen.filter((folder) => folder.findRunning() !== undefined);
  const several = running.length > 0 ? running : chosen;
  // Refuses an unknown name. If there is no cluster, says how to start one.
  const folders = several.length > 1 ? several : [requireCluster(state, name)];
  for (const [index, folder] of folders.entries()) {
    if (index > 0 && output === 'table') print('');
    await showOne(folder, output);
  }
}

async function showOne(folder: StateFolder, output: OutputForm): Promise<void> {
  const supervisor = await findSupervisor(folder);
  if (supervisor !== undefined) {
    printStatus(await withGroups(await supervisor.ask({ want: 'status' }), folder), output);
    return;
  }
  const { statusOf } = await import('../local/supervisor.ts');
  const desired = folder.findDesired();
  if (desired !== undefined) {
    printStatus(
      statusOf(desired, ownVersion(), () => undefined),
      output,
    );
  }
}

/** Adds which broker of each group is the master, and which replicas are in sync. */
export async function withGroups(
  status: ClusterStatus,
  folder: StateFolder,
): Promise<ClusterStatus> {
  const security = localSecurity(folder);
  const found = await withMasters(status, (processes) => askProcesses(processes, security));
  return withInSync(found, (question) => askControllers(question, security));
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
  printRows('table', pods, {
    POD: ({ name }) => name,
    ROLE: roleOf,
    STATE: ({ state }) => state,
    ADDRESS: ({ address }) => address,
    PID: ({ pid }) => (pid === null ? '-' : String(pid)),
    RESTARTS: ({ restarts }) => String(restarts),
    MANAGEMENT: ({ management }) => management,
    ...(pods.some(({ inSync }) => inSync !== null) && { 'IN SYNC': inSyncOf }),
  });
  for (const { name, why } of pods) if (why !== null) print(`\n${name}: ${why}`);
  for (const missing of missingMasters(status)) print(`\n${missing}`);
}
