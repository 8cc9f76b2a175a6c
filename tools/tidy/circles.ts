/** No circular imports, not even of types: each file can be read after those it uses. */
import { importsOf } from '../imports.ts';
import { isTest, type Rule } from './rule.ts';

export const circles: Rule = (files) => {
  const sources = files.filter(({ path }) => /\.tsx?$/.test(path) && !isTest(path));
  const imports = new Map(
    sources.map(({ path, text }) => [
      path,
      importsOf(text)
        .targets.filter((target) => target.startsWith('.'))
        .map((target) => new URL(target, `file:///${path}`).pathname.slice(1)),
    ]),
  );
  return findCircles(imports).map(
    (circle) => `${circle.join(' → ')} import each other in a circle`,
  );
};

/** One circle for each import that leads back, with its files in import order. */
function findCircles(imports: ReadonlyMap<string, readonly string[]>): string[][] {
  const found: string[][] = [];
  const done = new Set<string>();
  const way: string[] = [];
  const walk = (path: string): void => {
    const at = way.indexOf(path);
    if (at >= 0) found.push([...way.slice(at), path]);
    if (at >= 0 || done.has(path)) return;
    way.push(path);
    for (const next of imports.get(path) ?? []) walk(next);
    way.pop();
    done.add(path);
  };
  for (const path of imports.keys()) walk(path);
  return found;
}
