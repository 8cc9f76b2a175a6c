/** Runs commands of the shell with their output in a file. They end with this process at the latest. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, mkdirSync, openSync } from 'node:fs';
import { constants } from 'node:os';
import { dirname } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { root } from '../../tools/tree.ts';

export type Ending = 'passed' | 'failed' | 'out of time';

/** Each command is a process group, so that a signal reaches all that it has started. */
const groups = new Set<number>();
const STOP_MS = 30_000;

process.on('exit', () => {
  for (const group of groups) signal(group, 'SIGTERM');
});
for (const name of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
  process.once(name, () => process.exit(128 + constants.signals[name]));
}

export async function runShell(command: string, log: string, timeoutMs?: number): Promise<Ending> {
  mkdirSync(dirname(log), { recursive: true });
  const output = openSync(log, 'a');
  const child = spawn('bash', ['-c', command], {
    cwd: root,
    env: { ...process.env, CI: 'true', NO_COLOR: '1' },
    stdio: ['ignore', output, output],
    detached: true,
  });
  closeSync(output);
  const { pid } = child;
  if (pid === undefined) throw new Error(`Cannot start "${command}"`);
  groups.add(pid);
  const exit = once(child, 'exit');
  const hasEndedIn = (ms: number): Promise<boolean> =>
    Promise.race([exit.then(() => true), sleep(ms, false, { ref: false })]);
  const isLate = timeoutMs !== undefined && !(await hasEndedIn(timeoutMs));
  if (isLate) signal(pid, 'SIGTERM');
  if (isLate && !(await hasEndedIn(STOP_MS))) signal(pid, 'SIGKILL');
  await exit;
  groups.delete(pid);
  if (isLate) return 'out of time';
  return child.exitCode === 0 ? 'passed' : 'failed';
}

function signal(group: number, name: NodeJS.Signals): void {
  try {
    process.kill(-group, name);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
  }
}
