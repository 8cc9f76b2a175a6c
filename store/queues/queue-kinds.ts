/**
 * Which queues a topic has, as RocketMQ lays them out:
 *
 *     consumequeue/TOPIC/QUEUE/        of most topics
 *     batchconsumequeue/TOPIC/QUEUE/   of topics with the attribute queue.type=BatchCQ
 *
 * RocketMQ does not start if a topic has a folder of the wrong kind.
 */
import { topicConfigTable } from '../../protocol/bodies/mod.ts';
import { Failure } from '../../protocol/mod.ts';
import type { Disk } from '../../runtime/mod.ts';
import { isChangedByDisk } from '../files/json-checksum.ts';
import { foldersIn, readBytes } from '../files/store-files.ts';

const BATCH = 'BatchCQ';

/**
 * Finds topics with batches by the folders and by the attributes of topics, because a topic without
 * messages has no folder yet.
 */
export function findBatchTopics(disk: Disk, root: string, folder: string): Set<string> {
  const configured =
    readBatchTopics(disk, `${root}/config/topics.json`) ??
    readBatchTopics(disk, `${root}/config/topics.json.bak`) ??
    [];
  return new Set([...foldersIn(disk, folder), ...configured]);
}

/** Undefined if the file is missing or unreadable. */
function readBatchTopics(disk: Disk, path: string): string[] | undefined {
  if (!disk.exists(path)) return undefined;
  const bytes = readBytes(disk, path);
  if (bytes.length === 0 || isChangedByDisk(disk, path, bytes)) return undefined;
  // The usual case. Do not decode the table here: it may be large, and the broker decodes it again.
  if (!bytes.includes(BATCH)) return [];
  try {
    const { topicConfigTable: topics } = topicConfigTable.decode(bytes);
    return [...topics]
      .filter(([, { attributes }]) => attributes.get('queue.type') === BATCH)
      .map(([name]) => name);
  } catch (error) {
    if (!(error instanceof Failure)) throw error;
    return undefined;
  }
}
