/** The oldest Node that can run the package, and the newest, with which it is developed. */
import { mkdirSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { ownPath, run } from './clone.ts';

/** For each version, a `PATH` on which `node` has that version. */
export async function nodePaths(folder: string): Promise<ReadonlyMap<string, string>> {
  const programs = new Map([
    ['20', await installedNode(join(folder, 'oldest'))],
    ['24', process.execPath],
  ]);
  return new Map(
    Array.from(programs, ([version, program]) => {
      const bin = join(folder, `node-${version}`);
      mkdirSync(bin);
      symlinkSync(program, join(bin, 'node'));
      return [version, `${bin}:${ownPath}`];
    }),
  );
}

async function installedNode(folder: string): Promise<string> {
  const name = `node-${process.platform}-${process.arch}`;
  await run(['npm', 'install', '--prefix', folder, `${name}@20.16.0`]);
  return join(folder, 'node_modules', name, 'bin/node');
}
