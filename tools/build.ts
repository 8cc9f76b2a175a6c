/**
 * Makes what `npm run build` makes and what is installed: the sources in a few files, and the types
 * of the client. A process that loads hundreds of modules would spend more than half of its start
 * on finding them (ADR 8). Nothing is minified, so that stack traces stay readable.
 */
import { execFileSync } from 'node:child_process';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { type InputOptions, rolldown } from 'rolldown';
import { buildClientPackage } from './client-package.ts';
import { buildPage } from './page.ts';
import { bundledPackages, namesBeside, packagesBeside, type Shipped } from './shipped/packages.ts';
import { writeShipped } from './shipped/write.ts';
import { root } from './tree.ts';

/**
 * A library loads it if it happens to be installed, and works without. Here only a tool of the tests
 * installs it, so it must not get into the bundle.
 */
const accidental = ['supports-color'];

/** Fastify loads these for schemas and for its own tests. The dashboard uses neither. */
const unused = [
  '@fastify/ajv-compiler',
  '@fastify/fast-json-stringify-compiler',
  'light-my-request',
];

const bundling: InputOptions = {
  cwd: root,
  platform: 'node',
  external: [...namesBeside(), ...accidental, ...unused],
  transform: { target: 'node26' },
};

/**
 * Bundles into `folder`, whose `parts/` are replaced: `main.js` is `gantry`, `client.js` is for
 * applications, `broker-thread.js` is a broker in a container, `signature-thread.js` is a broker's
 * second thread, `tier-thread.js` works for tiered storage, `x509.js` makes certificates,
 * `testing.js` is the test kit, `testing-servers.js` runs its servers, and `parts/`
 * holds what they load when they need it. `dashboard/` is the web page.
 * The bill of materials and the notices list what is bundled, what npm installs beside it, and `more`.
 */
export async function build(folder: string, more: readonly Shipped[] = []): Promise<void> {
  rmSync(join(folder, 'parts'), { recursive: true, force: true });
  await using bundle = await rolldown({
    ...bundling,
    input: {
      main: 'cli/main.ts',
      client: 'client/package.ts',
      'broker-thread': 'cli/container/broker-thread.ts',
      'signature-thread': 'cli/signature-thread.ts',
      'tier-thread': 'cli/tier-thread.ts',
      testing: 'testing/package.ts',
      'testing-servers': 'testing/main.ts',
      x509: 'runtime/tls/x509.ts',
    },
  });
  const { output } = await bundle.write({
    dir: folder,
    format: 'esm',
    entryFileNames: '[name].js',
    chunkFileNames: 'parts/[name].js',
  });
  const page = await buildPage(join(folder, 'dashboard'));
  const files = [...output, ...page].flatMap((file) =>
    file.type === 'chunk' ? file.moduleIds : [],
  );
  writeShipped(folder, [...bundledPackages(files), ...packagesBeside(), ...more]);
}

/** Writes the types of the client and the test kit, one file per source. */
function declareTypes(folder: string): void {
  rmSync(folder, { recursive: true, force: true });
  const compiler = join(root, 'node_modules/typescript/bin/tsc');
  const options = ['--project', join(root, 'tools/tsconfig.packages.json'), '--outDir', folder];
  execFileSync(process.execPath, [compiler, ...options], { stdio: 'inherit' });
}

if (import.meta.url === pathToFileURL(process.argv[1] ?? '').href) {
  await build(join(root, 'dist'));
  declareTypes(join(root, 'dist/types'));
  await buildClientPackage(join(root, 'dist/gantry-client'), join(root, 'dist/types'), bundling);
}
