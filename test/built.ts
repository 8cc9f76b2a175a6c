/** Runs before tests that start `gantry`: the bundle starts several times faster than the sources. */
import { execFileSync } from 'node:child_process';
import { statSync } from 'node:fs';
import { join } from 'node:path';
import { readTree, root } from '../tools/tree.ts';

const changedMs = (path: string): number =>
  statSync(join(root, path), { throwIfNoEntry: false })?.mtimeMs ?? 0;

export function setup(): void {
  const builtMs = changedMs('dist/main.js');
  const isStale = readTree().some(
    ({ path }) =>
      /^(?!test\/).*(?<!\.test)\.(?:tsx?|css|html)$/.test(path) && changedMs(path) > builtMs,
  );
  if (isStale) execFileSync(process.execPath, [join(root, 'tools/build.ts')], { stdio: 'inherit' });
}
