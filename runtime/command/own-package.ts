/** This package: its version, and the files that it ships besides its code. */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

/** The manifest that `gantry up` runs by default. */
export const QUICKSTART = 'examples/quickstart.yaml';
export const PAGE_FOLDER = 'dist/dashboard';

/** Path of `file` in this package. The root is two folders above this source or a part of the build, or one above a program. */
export function ownFile(file: string): string {
  const places = ['..', '../..'].map((above) => join(import.meta.dirname, above));
  const folder = places.find((place) => existsSync(join(place, 'package.json')));
  if (folder !== undefined) return join(folder, file);
  throw new Error(`Cannot find package.json above ${import.meta.dirname}`);
}

/** Earlier releases, newest first, whose manifests and stores this version accepts unchanged. */
export const EARLIER_VERSIONS: readonly [string, ...string[]] = ['0.3.0'];

export function ownVersion(): string {
  return (JSON.parse(readFileSync(ownFile('package.json'), 'utf8')) as { version: string }).version;
}
