/**
 * RocketMQ's scripts find their files by themselves. If Gantry misses such a file, it cannot know
 * whether the file asks for users. It then starts only if `authenticationEnabled` is given.
 */
import { CommandError } from '../runtime/command/mod.ts';
import type { Disk } from '../runtime/mod.ts';

const FLAGS = { 'rmq-proxy.json': '-pc', 'broker.conf': '-bc (with mqbroker: -c)' };
/** Where Gantry and RocketMQ keep users, relative to the store. */
const USER_FILES = ['config/gantry-users.json', 'config/users/CURRENT'];
const OPEN_START = 'To start open, add authenticationEnabled=false';

export type UsualName = keyof typeof FLAGS;

export interface UsualFiles {
  /**
   * Set in our image. RocketMQ's image has sample files that ask for no protection, so a file may be
   * missing, unless it seems to be mounted at a wrong path.
   */
  readonly image?: {
    /** Where the files are read. */
    readonly folder: string;
    findMisplaced(name: UsualName): string | undefined;
  };
}

/** `given` has the keys that the user has set. */
export function requireUsualFile(
  name: UsualName,
  found: string | undefined,
  given: ReadonlySet<string>,
  usual: UsualFiles | undefined,
): void {
  if (usual === undefined || found !== undefined || given.has('authenticationEnabled')) return;
  if (usual.image !== undefined) {
    const misplaced = usual.image.findMisplaced(name);
    if (misplaced === undefined) return;
    throw new CommandError(
      'NotFound',
      `Cannot start without ${name}, which may ask for users: ${misplaced} is mounted but not read. Mount the file as ${usual.image.folder}/${name}, or name it after ${FLAGS[name]}. ${OPEN_START}`,
    );
  }
  throw new CommandError(
    'NotFound',
    `Cannot start without ${name}, which may ask for users: expected it in $ROCKETMQ_HOME/conf, ./conf or ../conf, or after ${FLAGS[name]}. ${OPEN_START}`,
  );
}

/** A store with users was not written by RocketMQ's sample broker, so its own file is missing. */
export function requireStoreOfSample(disk: Disk, store: string, given: ReadonlySet<string>): void {
  if (given.has('authenticationEnabled')) return;
  if (!USER_FILES.some((name) => disk.exists(`${store}/${name}`))) return;
  throw new CommandError(
    'NotFound',
    `Cannot start without broker.conf: the store ${store} has users, expected that the file is mounted. ${OPEN_START}`,
  );
}
