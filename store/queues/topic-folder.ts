/** The folder of a topic. Its name may come from any record of the log, so it is not trusted. */
import { javaHash } from '../../protocol/mod.ts';

const NAME_BYTES_MAX = 255;

/** A name that is not valid for one folder is replaced by a valid one, which no topic can have. */
export function topicFolder(parent: string, topic: string): string {
  const isPath = /^\.{0,2}$/.test(topic) || topic.includes('/') || topic.includes('\0');
  if (!isPath && Buffer.byteLength(topic) <= NAME_BYTES_MAX) return `${parent}/${topic}`;
  return `${parent}/invalid=${javaHash(topic) >>> 0}`;
}
