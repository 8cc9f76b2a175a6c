/** Finds the files that this package ships besides its code. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';

/** The manifest that `gantry up` runs by default. */
export const QUICKSTART = 'examples/quickstart.yaml';
export const PAGE_FOLDER = 'dist/dashboard';

/**
 * Path of `file` in this package, whose root is one folder above the sources, two above the build.
 */
export function ownFile(file: string): string {
  const places = ['..', '../..'].map((above) => join(import.meta.dirname, above));
  const folder = places.find((place) => existsSync(join(place, 'package.json')));
  if (folder !== undefined) return join(folder, file);
  throw new Error(`Cannot find package.json above ${import.meta.dirname}`);
}
