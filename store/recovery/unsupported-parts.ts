/**
 * Parts of a RocketMQ store that this version cannot use. A store with such a part is refused with
 * a message that names it, before anything is changed, so that RocketMQ can still open it. Earlier
 * versions accepted such stores silently. These stores still open, and the unused parts are logged.
 */
import type { Disk, Runtime } from '../../runtime/mod.ts';
import { isCheckpointOurs } from '../checkpoint/checkpoint.ts';
import { StoreError } from '../files/store-error.ts';
import { foldersIn, readText } from '../files/store-files.ts';
import { isLightQueue } from '../queues/queue-kinds.ts';

interface Part {
  readonly name: string;
  /** Returns the path that shows that the store has this part. */
  readonly find: (disk: Disk, folder: string) => string | undefined;
}

interface UnsupportedPart extends Part {
  readonly remedy: string;
}

const exportConfig =
  'Write each table to its JSON file with `mqadmin rocksDBConfigToJson -p CONFIG_FOLDER -t TABLE -e JSON_FILE`, then remove the folders of RocksDB';

const unsupported: readonly UnsupportedPart[] = [
  {
    name: 'consume queues in RocksDB',
    find: file('consumequeue/CURRENT'),
    remedy: 'Remove that folder: the queues are rebuilt from the log',
  },
  ...['rdb', 'topics/CURRENT', 'subscriptionGroups/CURRENT', 'consumerOffsets/CURRENT'].map(
    (path) => ({
      name: 'configuration in RocksDB',
      find: file(`config/${path}`),
      remedy: exportConfig,
    }),
  ),
  {
    name: 'popped messages in RocksDB',
    find: file('kvStore/CURRENT'),
    remedy:
      'Let RocketMQ move them into its log with `mqadmin exportPopRecord`, stop it, then remove that folder',
  },
  {
    name: 'consumer offsets of light message queues',
    find: (disk, folder) =>
      disk.exists(`${folder}/config/consumerOffset.json`)
        ? undefined
        : file('config/lmqConsumerOffset.json')(disk, folder),
    remedy: 'Copy that file to consumerOffset.json to keep the offsets of ordinary topics',
  },
];

/**
 * After a crash RocketMQ fills these from the log, but not if the store was closed cleanly in
 * between.
 */
const filledByRocketmq: readonly Part[] = [
  { name: 'light message queues', find: subfolder('consumequeue', isLightQueue) },
  { name: 'compacted topics', find: subfolder('compaction/compactionCq') },
];

export function requireSupported(
  { disk, log }: Pick<Runtime, 'disk' | 'log'>,
  folder: string,
): void {
  const isOurs = isCheckpointOurs(disk, `${folder}/checkpoint`);
  for (const { name, find, remedy } of unsupported) {
    const path = find(disk, folder);
    if (path === undefined) continue;
    if (isOurs) {
      log.warn(`The store has ${name}, which this version does not use`, { path, remedy });
      continue;
    }
    throw new StoreError(
      'NotSupported',
      `Cannot open ${folder}: it has ${name} (${path}), which this version does not support. ${remedy}`,
    );
  }
  if (!hasRocketmqCrashed(disk, folder)) return;
  for (const { name, find } of filledByRocketmq) {
    const path = find(disk, folder);
    if (path === undefined) continue;
    throw new StoreError(
      'NotSupported',
      `Cannot open ${folder}: RocketMQ did not stop cleanly, and it has ${name} (${path}), which only RocketMQ can complete. Start RocketMQ on this store once and stop it with SIGTERM`,
    );
  }
}

/** All parts whose messages or settings would not be served. It only reads. */
export function findUnsupportedParts(disk: Disk, folder: string) {
  const unused = filledByRocketmq.map((part) => {
    return { ...part, remedy: 'Keep their messages on a broker of RocketMQ' };
  });
  return [...unsupported, ...unused].flatMap(({ name, find, remedy }) => {
    const path = find(disk, folder);
    return path === undefined ? [] : [{ name, path, remedy }];
  });
}

/** RocketMQ writes its process id to `abort`, this program writes 0. */
export function hasRocketmqCrashed(disk: Disk, folder: string): boolean {
  const path = `${folder}/abort`;
  return disk.exists(path) && Number(readText(disk, path)) > 0;
}

function file(path: string): Part['find'] {
  return (disk, folder) => (disk.exists(`${folder}/${path}`) ? `${folder}/${path}` : undefined);
}

/** Finds the first folder in `parent` whose name `matches`. */
function subfolder(parent: string, matches = (_name: string) => true): Part['find'] {
  return (disk, folder) => {
    const name = foldersIn(disk, `${folder}/${parent}`).find(matches);
    return name && [folder, parent, name].filter(Boolean).join('/');
  };
}
