/** Starts the two processes of a test cluster: the host, which in turn starts the broker. */
import { type ChildProcess, fork } from 'node:child_process';
import { join } from 'node:path';
import { ownFile } from '../runtime/command/mod.ts';

/** The child inherits no flags of the test runner, such as loaders, coverage or a debugger's port. */
export function forkServers(role: 'host' | 'broker'): ChildProcess {
  const program = import.meta.url.endsWith('.ts')
    ? join(import.meta.dirname, 'main.ts')
    : ownFile('dist/testing-servers.js');
  const { NODE_COMPILE_CACHE = ownFile('node_modules/.cache/gantry') } = process.env;
  return fork(program, [role], {
    execArgv: [],
    env: { ...process.env, NODE_COMPILE_CACHE, NODE_OPTIONS: '', NODE_V8_COVERAGE: '' },
    serialization: 'advanced',
    stdio: ['ignore', 'ignore', role === 'host' ? 'pipe' : 'inherit', 'ipc'],
    // A signal to the test's process group must leave the host alive, so that it can clean up.
    detached: role === 'host',
  });
}

/** Resolves when the process has ended, or could not be started. */
export function whenEnded(child: ChildProcess): Promise<void> {
  return new Promise((resolve) => {
    child.once('exit', () => resolve());
    child.on('error', () => child.pid === undefined && resolve());
  });
}
