/** Builds the package and the image, and compares their lists with the code that is in them. */
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { isBuiltin } from 'node:module';
import { tmpdir } from 'node:os';
import { join, posix } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import { build } from '../build.ts';
import { imageContents } from '../image/contents.ts';
import { importsOf } from '../imports.ts';
import { root } from '../tree.ts';
import { BILL_OF_MATERIALS } from './bill-of-materials.ts';
import { NOTICES } from './notices.ts';
import { manifestIn, namesBeside } from './packages.ts';

interface Component {
  readonly name: string;
  readonly version: string;
  readonly purl: string;
  readonly hashes?: readonly { readonly content: string }[];
}

/** Texts by their paths below the root of the package. */
type Files = ReadonlyMap<string, string>;

const scratch = mkdtempSync(join(tmpdir(), 'gantry-shipped-'));
afterAll(() => rmSync(scratch, { recursive: true }));

async function packageFiles(): Promise<Files> {
  await build(join(scratch, 'dist'));
  const paths = readdirSync(scratch, { recursive: true, encoding: 'utf8' });
  const files = paths.filter((path) => path.includes('.'));
  return new Map(files.map((path) => [path, readFileSync(join(scratch, path), 'utf8')]));
}

async function imageFiles(): Promise<Files> {
  const { packages, gantry } = await imageContents(join(scratch, 'image'));
  return new Map(
    [...packages, ...gantry].flatMap(({ path, content }) => {
      return content.kind === 'file' ? [[path.replace(/^app\//, ''), String(content.bytes)]] : [];
    }),
  );
}

const inPackage = await packageFiles();
const inImage = await imageFiles();

function componentsIn(files: Files): Component[] {
  const bill = JSON.parse(files.get(`dist/${BILL_OF_MATERIALS}`) ?? '') as {
    readonly components: Component[];
  };
  return bill.components;
}

/** The folders of packages with code in `files`. The bundler names most sources in a comment. */
function packageFoldersIn(files: Files): string[] {
  const sources = [...files].flatMap(([path, text]) => [
    path,
    ...(text.match(/(?<=^\/\/ \S*?)node_modules\/\S+$/gm) ?? []),
  ]);
  const folders = sources.flatMap((path) => /^.*node_modules\/(?:@[^/]+\/)?[^/]+/.exec(path) ?? []);
  return [...new Set(folders)];
}

/** `name version` of every package that `npm audit --omit=dev` asks about. */
function productionPackages(): string[] {
  const lock = JSON.parse(readFileSync(join(root, 'package-lock.json'), 'utf8')) as {
    readonly packages: Readonly<Record<string, { readonly version?: string; readonly dev?: true }>>;
  };
  return Object.entries(lock.packages)
    .filter(([, { dev }]) => dev !== true)
    .map(([folder, { version }]) => `${folder.split('node_modules/').at(-1)} ${version}`);
}

const shown = ({ name, version }: Pick<Component, 'name' | 'version'>) => `${name} ${version}`;

describe.each([
  ['the package', inPackage, []],
  ['the image', inImage, [`node ${process.versions.node}`]],
])('%s', (_, files, runtime) => {
  const listed = componentsIn(files).map(shown);

  test('has a bill of materials with every package whose code is in it or beside it', () => {
    const beside = namesBeside().map((name) => `node_modules/${name}`);
    const packages = [...packageFoldersIn(files), ...beside].map((folder) => manifestIn(folder));
    expect(packages.map(({ name }) => name)).toEqual(expect.arrayContaining(['pino', 'undici']));
    expect(packages.map(shown).filter((one) => !listed.includes(one))).toEqual([]);
  });

  test('lists nothing that the bundler left out', () => {
    // Fastify needs it only for its own tests.
    expect(productionPackages()).toContainEqual(expect.stringMatching(/^light-my-request /));
    expect(listed).not.toContainEqual(expect.stringMatching(/^light-my-request /));
  });

  test('has only production dependencies, and Node if that is in it', () => {
    const audited = productionPackages();
    expect(listed.filter((one) => !audited.includes(one))).toEqual(runtime);
  });

  test('has notices with the licence text of each', () => {
    const heading = /^={80}\n(.+) \(.+\)\n={80}$/m;
    const [, ...parts] = (files.get(`dist/${NOTICES}`) ?? '').split(heading);
    const texts = new Map(
      parts.flatMap((part, at) => (at % 2 ? [] : [[part, parts[at + 1] ?? '']])),
    );
    expect([...texts.keys()]).toEqual(listed);
    const isLicence = /licen[cs]e|permission|public domain/i;
    expect([...texts].filter(([, text]) => !isLicence.test(text))).toEqual([]);
    const ofPino = readFileSync(join(root, 'node_modules/pino/LICENSE'), 'utf8').trim();
    expect(texts.get(shown(manifestIn('node_modules/pino')))).toContain(ofPino);
  });
});

test('a scanner finds a package by its URL and its checksum', () => {
  const { version } = manifestIn('node_modules/@kubernetes/client-node');
  expect(
    componentsIn(inPackage).find(({ name }) => name === '@kubernetes/client-node'),
  ).toMatchObject({
    purl: `pkg:npm/%40kubernetes/client-node@${version}`,
    hashes: [{ alg: 'SHA-512', content: expect.stringMatching(/^[\da-f]{128}$/) }],
  });
});

test('another build gives the same lists, without a path of this machine', async () => {
  await build(join(scratch, 'again'));
  for (const name of [BILL_OF_MATERIALS, NOTICES]) {
    const text = readFileSync(join(scratch, 'again', name), 'utf8');
    expect(text).toBe(inPackage.get(`dist/${name}`));
    expect(text).not.toContain(root);
  }
});

/** The packages that the source `path` imports, also through other sources. */
function packagesImportedBy(path: string, seen: Set<string>): string[] {
  if (seen.has(path)) return [];
  seen.add(path);
  return importsOf(readFileSync(join(root, path), 'utf8')).targets.flatMap((target) => {
    if (target.startsWith('.')) return packagesImportedBy(posix.join(path, '..', target), seen);
    return isBuiltin(target) ? [] : (/^(?:@[^/]+\/)?[^/]+/.exec(target) ?? []);
  });
}

test('the dependencies of the workspace are exactly the libraries that shipped code imports', () => {
  const seen = new Set<string>();
  const imported = ['cli/main.ts', 'client/mod.ts', 'dashboard/web/main.tsx'].flatMap((path) =>
    packagesImportedBy(path, seen),
  );
  const bundled = Object.keys(manifestIn('tools/libraries').dependencies ?? {});
  // What is installed beside the bundle is loaded by `require`, because it may be missing.
  expect(new Set(imported)).toEqual(new Set(bundled));
});

test('each library is installed at the root, where the sources find it', () => {
  const lock = readFileSync(join(root, 'package-lock.json'), 'utf8');
  expect(lock.match(/"[\w/]*libraries\/node_modules\/[^"]+"/g)).toBeNull();
});
