/** Loads the servers of another checkout of Gantry into this simulator. */
import { existsSync, realpathSync } from 'node:fs';
import { registerHooks } from 'node:module';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { componentOf, folderOf } from '../../../tools/architecture.ts';
import type { Version } from './cluster.ts';

const OURS = new URL('../../../', import.meta.url).href;
/** With ours they recognise the errors of simulated disks, networks and buckets. */
const SHARED = [/^runtime\/(?!config|metrics|command)/, /^(?:network\/)?bucket\/bucket\.ts$/];
/** Helpers in the runtime of earlier releases that ours no longer has. */
const ITERABLES = 'runtime/iterables.ts';

export async function loadCheckout(folder: string): Promise<Version> {
  if (!existsSync(join(folder, 'broker/mod.ts'))) {
    throw new Error(`Cannot load servers from "${folder}": expected a checkout of Gantry`);
  }
  const theirs = `${pathToFileURL(realpathSync(folder)).href}/`;
  // A second instance of our programs, which imports their servers.
  const programs = `${OURS}test/simulation/clusters/servers.ts?${encodeURIComponent(theirs)}`;
  registerHooks({
    resolve(specifier, context, resolve) {
      const found = resolve(specifier, context);
      const url = context.parentURL === programs ? placeIn(theirs, found.url, OURS) : found.url;
      if (url === `${theirs}runtime/mod.ts`) return { ...found, url: runtimeFor(theirs) };
      if (url === theirs + ITERABLES) return found;
      const isShared =
        url.startsWith(theirs) && SHARED.some((path) => path.test(url.slice(theirs.length)));
      return { ...found, url: isShared ? placeIn(OURS, url, theirs) : url };
    },
  });
  return (await import(programs)) as Version;
}

/** The same module in another checkout. In 0.3.0, each component has a folder at the root. */
function placeIn(checkout: string, url: string, from: string): string {
  if (!url.startsWith(from)) return url;
  const path = url.slice(from.length);
  const component = componentOf(path);
  const folders = [folderOf(component), component];
  const before = folders.find((folder) => path.startsWith(`${folder}/`)) ?? component;
  const after = folders.find((folder) => existsSync(new URL(folder, checkout))) ?? component;
  return checkout + after + path.slice(before.length);
}

/** The URL of a module with our runtime, and with the helpers that only theirs has. */
function runtimeFor(theirs: string): string {
  const ours = `${OURS}runtime/mod.ts`;
  if (!existsSync(new URL(ITERABLES, theirs))) return ours;
  const source = `export * from '${theirs}${ITERABLES}'; export * from '${ours}'; export { take } from '${ours}';`;
  return `data:text/javascript,${encodeURIComponent(source)}`;
}
