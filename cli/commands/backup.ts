/** `gantry backup STORE > FILE`, `gantry restore STORE < FILE` and `gantry keygen`. */
import { resolve } from 'node:path';
import {
  backUp,
  decryptArchive,
  encryptArchive,
  KeyFile,
  keyIdsOfStore,
  makeKeyLine,
  restore,
} from '../../broker/mod.ts';
import { CommandError } from '../../runtime/command/mod.ts';
import type { Disk } from '../../runtime/mod.ts';
import { nodeRuntime } from '../../runtime/node/mod.ts';
import { print } from '../output.ts';

/** The key file in a pod. Duplicates `manifest/role-files/security.ts`, to avoid loading it. */
export const KEYS_OF_POD = '/etc/gantry-encryption/keys';

interface KeyFlags {
  readonly keys?: string;
}

export async function backup(store: string, flags: KeyFlags): Promise<void> {
  if (process.stdout.isTTY) {
    throw new CommandError('Usage', 'Cannot write a backup to a terminal: add `> backup.tar`');
  }
  // Ignore the event, because `written` rejects with the same error if the pipe is closed early.
  process.stdout.on('error', () => undefined);
  const { disk, random } = nodeRuntime();
  const key = keysOf(disk, flags).chooseForBackup(keyIdsOfStore(disk, resolve(store)));
  // Restrict the permissions that the shell gave the file, because a backup contains passwords.
  disk.makePrivate?.('/dev/stdout');
  const archive = backUp(disk, resolve(store));
  for (const part of key ? encryptArchive(archive, key, random) : archive) await written(part);
}

export async function restoreStore(store: string, flags: KeyFlags): Promise<void> {
  if (process.stdin.isTTY) {
    throw new CommandError('Usage', 'Cannot read a backup from a terminal: add `< backup.tar`');
  }
  const { disk } = nodeRuntime();
  await restore(disk, resolve(store), decryptArchive(process.stdin, keysOf(disk, flags)));
  process.stderr.write(`${store} is restored\n`);
}

export function printKey(): void {
  const { disk, random } = nodeRuntime();
  if (!process.stdout.isTTY) disk.makePrivate?.('/dev/stdout');
  print(makeKeyLine(random));
}

function keysOf(disk: Disk, { keys }: KeyFlags): KeyFile {
  if (keys !== undefined) return new KeyFile(disk, resolve(keys));
  return new KeyFile(disk, disk.exists(KEYS_OF_POD) ? KEYS_OF_POD : '');
}

/** Resolves when the buffer `part` may be reused. */
function written(part: Buffer): Promise<void> {
  return new Promise((resolve, reject) => {
    process.stdout.write(part, (error) => {
      if (error) reject(error);
      else resolve();
    });
  });
}
