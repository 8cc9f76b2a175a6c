/**
 * The software of others that is shipped with Gantry, as it is installed in this checkout. Nothing
 * here depends on the folder of the checkout or on the time, so that builds can be compared.
 */
import { existsSync, readdirSync, readFileSync, realpathSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import { root } from '../tree.ts';

export interface Shipped {
  readonly name: string;
  readonly version: string;
  /**
   * `bundled` is inside of our files, `beside` in `node_modules`, `runtime` runs them,
   * and `system` is a package of Debian.
   */
  readonly form: 'bundled' | 'beside' | 'runtime' | 'system';
  /** An SPDX expression. */
  readonly licence: string;
  /** Its files with licence and notices, one after another. */
  readonly licenceText: string;
  /** In hexadecimal, of the archive that npm installed it from. */
  readonly sha512?: string;
}

interface Manifest {
  readonly name: string;
  readonly version: string;
  readonly license?: string;
  readonly dependencies?: Readonly<Record<string, string>>;
  readonly optionalDependencies?: Readonly<Record<string, string>>;
}

export interface Lock {
  readonly packages: Readonly<Record<string, Locked>>;
}

interface Locked extends Pick<Manifest, 'version' | 'optionalDependencies'> {
  readonly integrity?: string;
  readonly os?: readonly string[];
  readonly cpu?: readonly string[];
  readonly libc?: readonly string[];
}

const LICENCE_FILE = /^(?:(?:un)?licen[cs]e|copying|notice)/i;
/** A few packages state their licence only there. */
const LICENCE_SECTION = /^#+ Licen[cs]e\s*\n([^#]+)/im;

/** `package.json` of a folder of the checkout, by default our own. */
export function manifestIn(folder = ''): Manifest {
  return JSON.parse(readFileSync(resolve(root, folder, 'package.json'), 'utf8')) as Manifest;
}

/** The packages that these files belong to; `files` are absolute and have no links in them. */
export function bundledPackages(files: readonly string[]): Shipped[] {
  const installed = realpathSync(join(root, 'node_modules'));
  const folders = files
    .filter((file) => file.startsWith(`${installed}/`))
    .map((file) => `node_modules/${relative(installed, file)}`)
    .flatMap((path) => /^.*node_modules\/(?:@[^/]+\/)?[^/]+/.exec(path) ?? []);
  const lock = readLock();
  return [...new Set(folders)].map((folder) => shipped(folder, 'bundled', lock));
}

/** The names of the packages that npm installs with ours. They are not bundled. */
export function namesBeside(): string[] {
  return dependenciesOf(manifestIn());
}

/** The packages of `namesBeside`, without their native code, which differs between machines. */
export function packagesBeside(): Shipped[] {
  const lock = readLock();
  return installedOf(namesBeside()).map((folder) => shipped(folder, 'beside', lock));
}

/** The native code of `packagesBeside` in `node_modules` of `base`. It has its package's licence. */
export function nativePackages(base = root): Shipped[] {
  const lock = readLock();
  return packagesBeside().flatMap(({ name, licenceText }) => {
    const folders = installedOf(dependenciesOf(manifestIn(`node_modules/${name}`)), base);
    return folders.map((folder) => shipped(folder, 'beside', lock, licenceText));
  });
}

/** The Node that runs this program, which is the one that goes into the image. */
export function ownNode(): Shipped {
  const prefix = dirname(dirname(process.execPath));
  // Where Node's own archives, the npm package `node` and Debian have it.
  const folders = ['', `node_modules/node-${process.platform}-${process.arch}`, 'share/doc/nodejs'];
  const file = folders.map((folder) => join(prefix, folder, 'LICENSE')).find(existsSync);
  const licenceText =
    file === undefined
      ? `See https://github.com/nodejs/node/blob/${process.version}/LICENSE`
      : readFileSync(file, 'utf8').trim();
  return {
    name: 'node',
    version: process.versions.node,
    form: 'runtime',
    licence: 'MIT',
    licenceText,
  };
}

function dependenciesOf({ dependencies, optionalDependencies }: Manifest): string[] {
  return Object.keys({ ...dependencies, ...optionalDependencies });
}

/** Optional packages may be missing. */
function installedOf(names: readonly string[], base = root): string[] {
  return names
    .map((name) => join(base, 'node_modules', name))
    .filter((folder) => existsSync(join(folder, 'package.json')));
}

function shipped(folder: string, form: Shipped['form'], lock: Lock, inherited = ''): Shipped {
  const { name, version, license } = manifestIn(folder);
  const licenceText = licenceTextIn(resolve(root, folder)) || inherited;
  if (license === undefined || licenceText === '') {
    throw new Error(`Cannot ship ${name} ${version}: it names no licence, or has no file with one`);
  }
  const locked = lock.packages[folder] ?? lock.packages[`node_modules/${name}`];
  const [, digest] = /^sha512-(\S+)/.exec(locked?.integrity ?? '') ?? [];
  const sha512 =
    digest === undefined ? {} : { sha512: Buffer.from(digest, 'base64').toString('hex') };
  return { name, version, form, licence: license, licenceText, ...sha512 };
}

function licenceTextIn(folder: string): string {
  const textsOf = (pattern: RegExp): string[] =>
    readdirSync(folder)
      .filter((name) => pattern.test(name))
      .toSorted()
      .map((name) => readFileSync(join(folder, name), 'utf8').trim());
  const inReadme = LICENCE_SECTION.exec(textsOf(/^readme/i).join('\n'))?.[1] ?? '';
  return textsOf(LICENCE_FILE).join('\n\n') || inReadme.trim();
}

export function readLock(): Lock {
  return JSON.parse(readFileSync(join(root, 'package-lock.json'), 'utf8')) as Lock;
}
