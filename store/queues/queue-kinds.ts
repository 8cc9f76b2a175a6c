/**
 * The two kinds of queue that a topic can have, and their folders, as in RocketMQ:
 *
 *     consumequeue/TOPIC/QUEUE/        of most topics
 *     batchconsumequeue/TOPIC/QUEUE/   of topics with the attribute queue.type=BatchCQ
 *
 * RocketMQ does not start if a topic has a folder of the wrong kind.
 */

import { javaHash } from '../../protocol/mod.ts';
import type { Disk } from '../../runtime/mod.ts';
import { readConfiguredTopics } from '../files/configured-topics.ts';
import { foldersIn } from '../files/store-files.ts';

const BATCH = 'BatchCQ';
const NAME_BYTES_MAX = 255;

/** Finds the topics with batches by their folders, and by attributes for those with no folder yet. */
export function findBatchTopics(disk: Disk, root: string, folder: string): Set<string> {
  const configured = [...readConfiguredTopics(disk, root, BATCH)]
    .filter(([, { attributes }]) => attributes.get('queue.type') === BATCH)
    .map(([name]) => name);
  return new Set([...foldersIn(disk, folder), ...configured]);
}

/**
 * The folder of a topic. The topic's name is untrusted, because it may come from any log record. An
 * invalid folder name is replaced with a substitute that no real topic can have.
 */
export function topicFolder(parent: string, topic: string): string {
  const isPath = /^\.{0,2}$/.test(topic) || topic.includes('/') || topic.includes('\0');
  if (!isPath && Buffer.byteLength(topic) <= NAME_BYTES_MAX) return `${parent}/${topic}`;
  return `${parent}/invalid=${javaHash(topic) >>> 0}`;
}
