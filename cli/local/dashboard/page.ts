/** A checkout of the sources has the dashboard's page only after a build. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { CommandError } from '../../command-error.ts';
import type { LocalProcess } from '../local-process.ts';

export function requirePage(processes: readonly LocalProcess[], folder: string): void {
  const isNeeded = processes.some(({ role }) => role === 'dashboard');
  if (!isNeeded || existsSync(join(folder, 'index.html'))) return;
  const message = `Cannot start the dashboard: ${folder} has no page; run \`npm run build\``;
  throw new CommandError('Unavailable', message);
}
