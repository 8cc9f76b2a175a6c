/**
 * Earlier releases created folders for batch topics under `consumequeue/`. RocketMQ does not start with
 * such folders.
 */
import type { Disk } from '../../runtime/mod.ts';
import type { Checkpoint } from '../checkpoint/checkpoint.ts';
import { foldersIn } from '../files/store-files.ts';
import type { Queues } from '../queues/queues.ts';

export function removeMisplacedQueues(
  disk: Disk,
  folder: string,
  queues: Queues,
  checkpoint: Checkpoint,
): void {
  const misplaced = foldersIn(disk, folder).filter((name) => queues.hasBatches(name));
  for (const name of misplaced) queues.removeSimpleFolder(name);
  if (misplaced.length === 0 || checkpoint.point === undefined) return;
  checkpoint.setPoint({ ...checkpoint.point, topics: queues.countFolders() });
}
