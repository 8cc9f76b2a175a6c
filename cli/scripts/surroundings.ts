/**
 * If a role is started like one of RocketMQ's scripts, gives it the folders and Java properties that
 * RocketMQ's server would have. The role then finds the same files and the same store.
 *
 * In RocketMQ's image, the home folder is `/home/rocketmq`, and commands run in its subfolder
 * `rocketmq-<version>/bin`. Our image has no such release folder, but users may mount files into one.
 */
import { existsSync, globSync, readdirSync } from 'node:fs';
import { dirname, relative, resolve } from 'node:path';
import { WORKING_FOLDER } from '../configuration.ts';
import type { UsualFiles, UsualName } from '../missed-files.ts';
import type { RoleLine } from '../role-line.ts';
import {
  javaProperties,
  PROXY_FILE,
  requirePropertiesOfScript,
  tlsAssignments,
} from './java-properties.ts';
import type { ScriptLine } from './script-line.ts';

/** Our image sets this variable to the home folder of RocketMQ's image. */
export const SCRIPT_HOME = 'GANTRY_SCRIPT_HOME';

type Environment = Record<string, string | undefined>;

/** Java properties that stand for options of brokers. */
const OF_BROKERS = {
  'rocketmq.namesrv.domain': 'rmqAddressServerDomain',
  'rocketmq.namesrv.domain.subgroup': 'rmqAddressServerSubGroup',
};

/** Changes `environment`, and returns the role's command line with absolute paths. */
export function enterSurroundings(
  line: ScriptLine,
  environment: Environment,
  currentFolder: string,
): RoleLine {
  const { role, hasProxy } = line;
  const properties = javaProperties(environment);
  const release = findRelease(environment);
  requirePropertiesOfScript(role, release, properties);
  // The image starts in its home folder, unless the user has chosen another.
  const isImage = environment[SCRIPT_HOME] !== undefined && currentFolder === environment['HOME'];
  const folder = isImage ? `${release}/bin` : currentFolder;
  const changes = {
    [WORKING_FOLDER]: folder,
    HOME: properties.get('user.home') ?? environment[SCRIPT_HOME],
    NAMESRV_ADDR: properties.get('rocketmq.namesrv.addr'),
  };
  for (const [name, value] of Object.entries(changes)) if (value) environment[name] = value;

  const usualFile = (name: string) => findUsualFile(name, environment, folder);
  const pathOf = (given: string | undefined, usual?: string) =>
    given === undefined ? usual : resolve(folder, given);
  const usualOfProxy = pathOf(properties.get(PROXY_FILE), usualFile('rmq-proxy.json'));
  const file = pathOf(line.file, role === 'proxy' ? usualOfProxy : undefined);
  const proxyFile = hasProxy ? pathOf(line.proxyFile, usualOfProxy) : undefined;
  return {
    role,
    ...orSample(file, line, environment),
    proxy: hasProxy ? { file: proxyFile } : undefined,
    assignments: [
      ...tlsAssignments(role, properties, folder),
      ...optionsOf(role, properties),
      ...line.assignments,
    ],
    usualBrokerFile: usualFile('broker.conf'),
    usualFiles: usualFilesOf(environment, currentFolder, [file, proxyFile]),
    isFromScript: true,
    mayMoveManagement: true,
  };
}

/**
 * RocketMQ's image has a sample `broker.conf`. If the command names that file and no `conf` folder is
 * mounted, the broker starts without a file and takes the sample's broker name.
 */
function orSample(
  file: string | undefined,
  { role, file: written = '' }: ScriptLine,
  environment: Environment,
): Partial<RoleLine> {
  const home = environment[SCRIPT_HOME];
  if (role !== 'broker' || file === undefined || home === undefined) return { file };
  // This path cannot be the sample: in RocketMQ's image, the folder name includes the version.
  if (written.startsWith(`${home}/rocketmq/`)) return { file };
  const isSample = /^rocketmq(?:-[\d.]+)?\/conf\/broker\.conf$/.test(relative(home, file));
  const mounted = [dirname(file), `${findRelease(environment)}/conf`];
  if (!isSample || mounted.some(existsSync)) return { file };
  const sentence = "No such file is mounted: starts open, like RocketMQ's sample broker";
  return {
    inherited: { brokerName: 'broker-a' },
    isSample: true,
    notes: [{ level: 'warn', sentence, facts: { file } }],
  };
}

function usualFilesOf(
  environment: Environment,
  currentFolder: string,
  named: readonly (string | undefined)[],
): UsualFiles {
  const home = environment[SCRIPT_HOME];
  if (home === undefined) return {};
  const folder = `${findRelease(environment)}/conf`;
  const read = [folder, ...named.flatMap((file) => (file === undefined ? [] : dirname(file)))];
  const mounts = { home, currentFolder, read };
  return { image: { folder, findMisplaced: (name) => findMisplaced(name, mounts) } };
}

/** Finds the default configuration file of a proxy, or of a broker in the proxy's process. */
function findUsualFile(name: string, environment: Environment, folder: string): string | undefined {
  const release = findRelease(environment);
  // RocketMQ's scripts are usually run in the folder of a release, or in its folder `bin`.
  return [environment['RMQ_PROXY_HOME'], ...(release ? [release] : [folder, dirname(folder)])]
    .flatMap((home) => (home ? `${home}/conf/${name}` : []))
    .find(existsSync);
}

function findRelease(environment: Environment): string | undefined {
  const { ROCKETMQ_HOME: stated, [SCRIPT_HOME]: home } = environment;
  if (stated || home === undefined) return stated || undefined;
  const names = existsSync(home) ? readdirSync(home) : [];
  return `${home}/${names.findLast((name) => /^rocketmq-\d/.test(name)) ?? 'rocketmq'}`;
}

function optionsOf(role: string, properties: ReadonlyMap<string, string>): string[] {
  if (role !== 'broker' && role !== 'container') return [];
  return Object.entries(OF_BROKERS).flatMap(([property, key]) => {
    const value = properties.get(property);
    return value === undefined ? [] : `${key}=${value}`;
  });
}

const PATTERNS: Readonly<Record<UsualName, string>> = {
  'rmq-proxy.json': '*[pP]roxy*.json',
  'broker.conf': '*[bB]roker*.{conf,properties}',
};
/** Where other images and guides keep RocketMQ. The image itself has none of these folders. */
const OTHER_HOMES = '/{,etc/,opt/,usr/local/}rocketmq*';

interface Mounts {
  /** The home folder of RocketMQ's image. */
  readonly home: string;
  readonly currentFolder: string;
  /** The folders from which settings are read. */
  readonly read: readonly string[];
}

/**
 * Finds settings that are mounted into our image at a path where no server reads them.
 *
 * A file that looks like `name`, or else a folder `conf` from which nothing is read.
 */
function findMisplaced(name: UsualName, { currentFolder, home, read }: Mounts) {
  const near = ['', currentFolder, home, `${home}/rocketmq*`, `${home}/rocketmq*/bin`, OTHER_HOMES];
  const folders = globSync(near.map((folder) => `${folder}/conf`));
  const files = globSync([...near, ...folders, ...read].map((one) => `${one}/${PATTERNS[name]}`));
  return files.sort()[0] ?? folders.sort().find((folder) => !read.includes(folder));
}
