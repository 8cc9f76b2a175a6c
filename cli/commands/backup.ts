/** `gantry backup STORE > FILE` and `gantry restore STORE < FILE`. */
import { resolve } from 'node:path';
import { backUp, restore } from '../../broker/mod.ts';
import { nodeRuntime } from '../../runtime/node/mod.ts';
import { CommandError } from '../command-error.ts';

export async function backup(store: string): Promise<void> {
  if (process.stdout.isTTY) {
    throw new CommandError('Usage', 'Cannot write a backup to a terminal: add `> backup.tar`');
  }
  // If the reader closes the pipe early, `written` rejects with the error.
  process.stdout.on('error', () => undefined);
  const { disk } = nodeRuntime();
  // The shell has made the file, and a backup has the passwords.
  disk.makePrivate?.('/dev/stdout');
  for (const part of backUp(disk, resolve(store))) await written(part);
}

export async function restoreStore(store: string): Promise<void> {
  if (process.stdin.isTTY) {
    throw new CommandError('Usage', 'Cannot read a backup from a terminal: add `< backup.tar`');
  }
  await restore(nodeRuntime().disk, resolve(store), process.stdin);
  process.stderr.write(`${store} is restored\n`);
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
