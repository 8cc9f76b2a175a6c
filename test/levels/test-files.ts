/** Asks vitest which files it runs at a level. */
import { execFileSync } from 'node:child_process';
import { join, relative } from 'node:path';
import { root } from '../../tools/tree.ts';
import type { Level } from './level.ts';

export interface TestFile {
  readonly path: string;
  readonly project: string;
}

export function listTestFiles(level: Level): TestFile[] {
  const words = [join(root, 'node_modules/vitest/vitest.mjs'), 'list', '--filesOnly', '--json'];
  const env = { ...process.env, GANTRY_LEVEL: level };
  const text = execFileSync(process.execPath, words, { cwd: root, env, encoding: 'utf8' });
  const listed = JSON.parse(text) as { file: string; projectName: string }[];
  return listed.map((it) => ({ path: relative(root, it.file), project: it.projectName }));
}
