/**
 * The contents of the image except Node and its libraries, both for `make image` and for the
 * Dockerfile: the built sources with their bill of materials and notices, the packages that are not
 * bundled (without files that only people and compilers read), the program `gantry`, and its user.
 */
import { readdirSync, readFileSync, rmSync } from 'node:fs';
import { basename, join, relative } from 'node:path';
import { SCRIPT_NAMES } from '../../cli/scripts/script-line.ts';
import { PLUGIN, QUICKSTART } from '../../runtime/command/mod.ts';
import { build } from '../build.ts';
import { manifestIn, nativePackages, ownNode, packagesBeside } from '../shipped/packages.ts';
import { root } from '../tree.ts';
import type { TarEntry } from './tar.ts';

/** The same id as in the pods that the operator renders. */
export const USER_ID = 10_001;
export const HOME = '/home/gantry';
/** The home folder of RocketMQ's image, which its Compose files mount stores into. */
export const ROCKETMQ_HOME = '/home/rocketmq';
export const NODE = '/usr/local/bin/node';
/** Under these names `gantry` reads one command. Health checks and charts look for them in `/bin`. */
export const SHELLS = ['sh', 'bash'];

/** The files that run a package, and its licence, but not its types, maps and documents. */
const needed = /\.(?:[cm]?js|json|node|wasm)$|^(?:licen[cs]e|notice)/i;
/** Folders. The image has glibc, so binaries for musl cannot run in it. */
const unneeded = /^(?:tests?|docs|examples|browser|benchmarks|node_modules|musl_\w+)$/;

/** For images with `kubectl` that are built on this one. */
const PLUGIN_FILE = `#!${NODE}
process.env.GANTRY_AS = '${PLUGIN}';
await import('../dist/main.js');
`;

export interface Contents {
  readonly version: string;
  /** Packages of others, which rarely change. */
  readonly packages: readonly TarEntry[];
  readonly gantry: readonly TarEntry[];
}

/**
 * Builds the sources into `scratch`, which is emptied first, and reads the packages they need.
 * `base` has the `node_modules` with native code; `below` is what the lowest layer holds.
 */
export async function imageContents(
  scratch: string,
  base = root,
  below = [ownNode()],
): Promise<Contents> {
  rmSync(scratch, { recursive: true, force: true });
  await build(scratch, [...nativePackages(base), ...below]);
  const { version, license } = manifestIn();
  return {
    version,
    packages: packageEntries(base),
    gantry: [
      ...filesBelow(scratch).map((path) => copied(path, `app/dist/${relative(scratch, path)}`)),
      copied(join(root, 'LICENSE'), 'app/LICENSE'),
      copied(join(root, QUICKSTART), `app/${QUICKSTART}`),
      written('app/package.json', manifest({ version, license })),
      // There is no shell: the kernel starts Node, and package.json makes the file a module.
      written('app/bin/gantry', `#!${NODE}\nimport '../dist/main.js';\n`, 0o755),
      written('app/bin/kubectl-gantry', PLUGIN_FILE, 0o755),
      link('usr/local/bin/gantry', '/app/bin/gantry'),
      link('usr/local/bin/kubectl-gantry', '/app/bin/kubectl-gantry'),
      ...user(),
      ...scripts(),
    ],
  };
}

function manifest({ version, license }: Readonly<Record<string, string | undefined>>): string {
  return `${JSON.stringify({ name: 'gantry', version, license, type: 'module' })}\n`;
}

function user(): TarEntry[] {
  const name = `gantry:x:${USER_ID}`;
  return [
    written('etc/passwd', `root:x:0:0:root:/:/\n${name}:${USER_ID}:gantry:${HOME}:/\n`),
    written('etc/group', `root:x:0:\n${name}:\n`),
    { path: HOME.slice(1), mode: 0o755, owner: USER_ID, content: { kind: 'folder' } },
    { path: 'tmp', mode: 0o1777, content: { kind: 'folder' } },
  ];
}

/** RocketMQ's commands. Their folders are open to every user, because its image has another one. */
function scripts(): TarEntry[] {
  const program = (name: string): string =>
    `#!${NODE}\nprocess.argv.splice(2, 0, '${name}');\nawait import('../dist/main.js');\n`;
  return [
    ...[...SCRIPT_NAMES, ...SHELLS].flatMap((name) => [
      written(`app/bin/${name}`, program(name), 0o755),
      link(`usr/local/bin/${name}`, `/app/bin/${name}`),
    ]),
    ...[ROCKETMQ_HOME, `${ROCKETMQ_HOME}/store`].map(
      (path): TarEntry => ({ path: path.slice(1), mode: 0o777, content: { kind: 'folder' } }),
    ),
  ];
}

/** The files of the packages that are not bundled. */
export function packageEntries(base = root): TarEntry[] {
  return [
    ...packagesBeside().flatMap(({ name }) => packageFiles(root, name)),
    ...nativePackages(base).flatMap(({ name }) => packageFiles(base, name)),
  ];
}

function packageFiles(base: string, name: string): TarEntry[] {
  return filesBelow(join(base, 'node_modules', name))
    .filter((path) => needed.test(basename(path)))
    .map((path) => copied(path, `app/${relative(base, path)}`));
}

/** The lowest layer without its libraries. `program` is the file of Node. */
export function nodeEntries(program: string): TarEntry[] {
  return [
    copied(program, NODE.slice(1), 0o755),
    ...SHELLS.map((name) => link(`bin/${name}`, `/app/bin/${name}`)),
  ];
}

function filesBelow(folder: string): string[] {
  return readdirSync(folder, { withFileTypes: true }).flatMap((entry) => {
    const path = join(folder, entry.name);
    if (entry.isFile()) return [path];
    return entry.isDirectory() && !unneeded.test(entry.name) ? filesBelow(path) : [];
  });
}

/** A copy of this machine's file `from`, at `path`. */
export function copied(from: string, path: string, mode = 0o644): TarEntry {
  return { path, mode, content: { kind: 'file', bytes: readFileSync(from) } };
}

export function written(path: string, text: string, mode = 0o644): TarEntry {
  return { path, mode, content: { kind: 'file', bytes: Buffer.from(text) } };
}

export function link(path: string, target: string): TarEntry {
  return { path, mode: 0o777, content: { kind: 'link', target } };
}
