/** Finds settings that are mounted into our image at a path where no server reads them. */
import { globSync } from 'node:fs';
import type { UsualName } from '../missed-files.ts';

const PATTERNS: Readonly<Record<UsualName, string>> = {
  'rmq-proxy.json': '*[pP]roxy*.json',
  'broker.conf': '*[bB]roker*.{conf,properties}',
};
/** Where other images and guides keep RocketMQ. The image itself has none of these folders. */
const OTHER_HOMES = '/{,etc/,opt/,usr/local/}rocketmq*';

export interface Mounts {
  /** The home folder of RocketMQ's image. */
  readonly home: string;
  readonly currentFolder: string;
  /** The folders from which settings are read. */
  readonly read: readonly string[];
}

/** A file that looks like `name`, or else a folder `conf` from which nothing is read. */
export function findMisplaced(name: UsualName, { currentFolder, home, read }: Mounts) {
  const near = ['', currentFolder, home, `${home}/rocketmq*`, `${home}/rocketmq*/bin`, OTHER_HOMES];
  const folders = globSync(near.map((folder) => `${folder}/conf`));
  const files = globSync([...near, ...folders, ...read].map((one) => `${one}/${PATTERNS[name]}`));
  return files.sort()[0] ?? folders.sort().find((folder) => !read.includes(folder));
}
