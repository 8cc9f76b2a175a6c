/** The sources of the last release, from the history of this repository, with its own packages. */
import { execFileSync } from 'node:child_process';
import { mkdirSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { root } from '../../tools/tree.ts';

/** Release 0.3.0. A rolling upgrade starts only from it. */
const COMMIT = 'f07f8be0';

/** Returns the new checkout. */
export function checkOutEarlierRelease(folder: string): string {
  const checkout = join(folder, 'earlier');
  const archive = join(folder, 'earlier.tar');
  mkdirSync(checkout, { recursive: true });
  execFileSync('git', ['archive', '--output', archive, COMMIT], { cwd: root });
  execFileSync('tar', ['-xf', archive, '-C', checkout]);
  symlinkSync(installPackages(), join(checkout, 'node_modules'));
  return checkout;
}

/** Returns their folder. */
function installPackages(): string {
  const install = join(import.meta.dirname, 'install-release');
  return execFileSync(install, [COMMIT], { encoding: 'utf8' }).trim();
}

// The gate installs them early, so that no test waits for that.
if (import.meta.main) installPackages();
