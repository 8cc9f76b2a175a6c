/**
 * Checks the built site as a browser gets it: each link leads to a file and to an anchor in it, and
 * nothing is loaded from another host.
 */
import type { Source } from '../architecture.ts';

/** Stands for the host of the site. */
const ORIGIN = 'https://site.invalid';

/** One sentence for each problem. `base` is the path at which the site is served, such as `/`. */
export function findProblems(site: readonly Source[], base: string): string[] {
  const anchors = new Map(
    site.map(({ path, text }) => {
      const ids = Array.from(text.matchAll(/<[^<>]* id="([^"]*)"/g), ([, id]) => id);
      return [base + path, new Set(ids)];
    }),
  );
  const exists = ({ pathname, hash }: URL): boolean => {
    const ids = anchors.get(decodeURI(pathname).replace(/\/$/, '/index.html'));
    return ids !== undefined && (hash === '' || ids.has(decodeURIComponent(hash.slice(1))));
  };
  const problems = site.flatMap((file) =>
    referencesOf(file).flatMap(({ address, verb }) => {
      const url = new URL(address, ORIGIN + base + file.path);
      const start = `${file.path} ${verb} ${address}`;
      if (url.origin === ORIGIN) return exists(url) ? [] : [`${start}, which is not there`];
      return verb === 'loads' && url.protocol !== 'data:' ? [`${start} from another host`] : [];
    }),
  );
  return [...new Set(problems)];
}

function referencesOf({ path, text }: Source): { address: string; verb: 'links to' | 'loads' }[] {
  if (path.endsWith('.css')) {
    const found = text.matchAll(/(?:url\(|@import ?(?=["']))["']?(?!["']?data:)([^"')]+)/g);
    return Array.from(found, ([, address = '']) => ({ address, verb: 'loads' }));
  }
  if (!path.endsWith('.html')) return [];
  const found = text.matchAll(/<(\w+)[^<>]* (?:href|src)="([^"]*)"/g);
  return Array.from(found, ([, tag, address = '']) => ({
    address,
    verb: tag === 'a' ? 'links to' : 'loads',
  }));
}
