/**
 * The files of the repository for checks and generators, without those that `.gitignore` names,
 * binaries, and a user's own files at the top, such as `hello.ts`.
 */
import { execFileSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { extname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Source } from './architecture.ts';

export const root = fileURLToPath(new URL('..', import.meta.url));

const binary = new Set(['.zst', '.bin', '.gz', '.jar', '.class', '.so', '.snap']);

/** Every text file, by path. Pictures are listed without text, because documents link to them. */
export function readTree(): Source[] {
  const ignored = readFileSync(join(root, '.gitignore'), 'utf8')
    .split('\n')
    .filter((line) => line !== '');
  return withoutStrays([...walk('', ignored)], committedPaths())
    .sort()
    .map((path) => ({
      path,
      text: path.endsWith('.png') ? '' : readFileSync(join(root, path), 'utf8'),
    }));
}

/** Removes files and folders at the top that git does not know: experiments of a user. */
export function withoutStrays(paths: readonly string[], committed: readonly string[]): string[] {
  const top = (path: string): string => path.split('/', 1)[0] ?? '';
  const known = new Set(committed.map(top));
  return paths.filter((path) => known.size === 0 || known.has(top(path)));
}

/** Empty for an archive of the sources, which has no history. */
function committedPaths(): string[] {
  if (!existsSync(join(root, '.git'))) return [];
  const listed = execFileSync('git', ['ls-files', '-z'], { cwd: root, encoding: 'utf8' });
  return listed.split('\0').filter((path) => path !== '');
}

function* walk(folder: string, ignored: readonly string[]): Generator<string> {
  for (const entry of readdirSync(join(root, folder), { withFileTypes: true })) {
    const path = folder + entry.name;
    if (entry.name === '.git' || ignored.some((pattern) => matches(pattern, path, entry.name))) {
      continue;
    }
    if (entry.isDirectory()) yield* walk(`${path}/`, ignored);
    else if (entry.isFile() && !binary.has(extname(entry.name))) yield path;
  }
}

/** Supports the forms in our `.gitignore`: `name/`, `path/name/`, `*.ending`. */
function matches(pattern: string, path: string, name: string): boolean {
  if (pattern.startsWith('*.')) return name.endsWith(pattern.slice(1));
  const plain = pattern.replace(/\/$/, '');
  return plain === name || plain === path;
}
