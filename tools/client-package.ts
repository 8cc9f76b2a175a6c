/**
 * Makes the package `gantry-client`: the client in one file, with its types, and without servers or
 * dependencies (ADR 73). Its README is the guide, and it has the reference.
 */
import { cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { type InputOptions, rolldown } from 'rolldown';
import { bundledPackages } from './shipped/packages.ts';
import { root } from './tree.ts';

const read = (path: string): string => readFileSync(join(root, path), 'utf8');

/** `types` is the folder with the client's declarations. */
export async function buildClientPackage(
  folder: string,
  types: string,
  options: InputOptions,
): Promise<void> {
  rmSync(folder, { recursive: true, force: true });
  await using bundle = await rolldown({
    ...options,
    input: 'client/package.ts',
    // The doors of the lower components also export what only servers use.
    treeshake: { moduleSideEffects: false },
  });
  const { output } = await bundle.write({ file: join(folder, 'client.js'), format: 'esm' });
  const [{ modules }] = output;
  const used = Object.keys(modules).filter((id) => modules[id]?.renderedLength !== 0);
  const libraries = bundledPackages(used).map(({ name }) => name);
  if (libraries.length > 0) {
    const names = libraries.join(', ');
    throw new Error(`Cannot build gantry-client: it would contain ${names}, expected no library`);
  }
  copyTypes(types, join(folder, 'types'));
  cpSync(join(root, 'LICENSE'), join(folder, 'LICENSE'));
  writeFileSync(join(folder, 'README.md'), standalone(read('docs/guides/client.md')));
  writeFileSync(join(folder, 'REFERENCE.md'), standalone(read('docs/reference/client.md')));
  writeFileSync(join(folder, 'package.json'), `${JSON.stringify(manifest(), undefined, 2)}\n`);
}

/** Only the declarations that the package's entry leads to. */
function copyTypes(from: string, to: string): void {
  const paths = new Set(['client/package.d.ts']);
  for (const path of paths) {
    cpSync(join(from, path), join(to, path));
    const text = readFileSync(join(from, path), 'utf8');
    for (const [, name] of text.matchAll(/(?:from |import\()['"](\.[^'"]+)\.ts['"]/g)) {
      paths.add(join(dirname(path), `${name}.d.ts`));
    }
  }
}

function manifest() {
  const { engines, license, version } = JSON.parse(read('package.json')) as Record<string, unknown>;
  return {
    name: 'gantry-client',
    version,
    description: 'A client for Gantry and Apache RocketMQ, without dependencies',
    license,
    type: 'module',
    engines,
    exports: {
      '.': { types: './types/client/package.d.ts', default: './client.js' },
      './package.json': './package.json',
    },
  };
}

/** The package has only these two pages. Links to others become plain text. */
function standalone(page: string): string {
  return page
    .replaceAll('(../reference/client.md', '(REFERENCE.md')
    .replaceAll('(../guides/client.md', '(README.md')
    .replace(/\[([^\]]+)\]\((?!#|REFERENCE|README)[^)\s]+\.md[^)]*\)/g, '$1');
}
