/** Loads the servers of another checkout of Gantry into this simulator. */
import { existsSync, realpathSync } from 'node:fs';
import { registerHooks } from 'node:module';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { Version } from './cluster.ts';

const OURS = new URL('../../', import.meta.url).href;
/** With ours they recognise the errors of simulated disks, networks and buckets. */
const SHARED = ['runtime/', 'bucket/bucket.ts'];
/** Helpers in the runtime of earlier releases that ours no longer has. */
const ITERABLES = 'runtime/iterables.ts';

export async function loadCheckout(folder: string): Promise<Version> {
  if (!existsSync(join(folder, 'broker/mod.ts'))) {
    throw new Error(`Cannot load servers from "${folder}": expected a checkout of Gantry`);
  }
  const theirs = `${pathToFileURL(realpathSync(folder)).href}/`;
  // A second instance of our programs, which imports their servers.
  const programs = `${OURS}simulation/clusters/servers.ts?${encodeURIComponent(theirs)}`;
  registerHooks({
    resolve(specifier, context, resolve) {
      const found = resolve(specifier, context);
      const url = context.parentURL === programs ? found.url.replace(OURS, theirs) : found.url;
      if (url === `${theirs}runtime/mod.ts`) return { ...found, url: runtimeFor(theirs) };
      if (url === theirs + ITERABLES) return found;
      const isShared = SHARED.some((path) => url.startsWith(theirs + path));
      return { ...found, url: isShared ? url.replace(theirs, OURS) : url };
    },
  });
  return (await import(programs)) as Version;
}

/** The URL of a module with our runtime, and with the helpers that only theirs has. */
function runtimeFor(theirs: string): string {
  const ours = `${OURS}runtime/mod.ts`;
  if (!existsSync(new URL(ITERABLES, theirs))) return ours;
  const source = `export * from '${theirs}${ITERABLES}'; export * from '${ours}'; export { take } from '${ours}';`;
  return `data:text/javascript,${encodeURIComponent(source)}`;
}
