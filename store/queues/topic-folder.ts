/** The folder of a topic. Its name may come from any record of the log, so it is not trusted. */
import { javaHash } from '../../protocol/mod.ts';

const NAME_BYTES_MAX = 255;

/** Replaces a name that is no valid folder name with a valid name that no topic can have. */
export function topicFolder(parent: string, topic: string): string {
  const isPath = /^\.{0,2}$/.test(topic) || topic.includes('/') || topic.includes('\0');
  if (!isPath && Buffer.byteLength(topic) <= NAME_BYTES_MAX) return `${parent}/${topic}`;
  return `${parent}/invalid=${javaHash(topic) >>> 0}`;
}
