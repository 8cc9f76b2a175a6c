/** Reads what the store needs from the broker's `topics.json` when the store opens. */
import { type TopicConfigTable, topicConfigTable } from '../../protocol/bodies/mod.ts';
import { Failure } from '../../protocol/mod.ts';
import { type Disk, readBytes } from '../../runtime/mod.ts';
import { verifyChecksum } from './json-checksum.ts';

/** Returns no topics unless the file contains `word`. This avoids decoding a large table twice. */
export function readConfiguredTopics(
  disk: Disk,
  root: string,
  word: string,
): TopicConfigTable['topicConfigTable'] {
  for (const path of [`${root}/config/topics.json`, `${root}/config/topics.json.bak`]) {
    const bytes = readBytes(disk, path);
    if (bytes.length === 0 || verifyChecksum(bytes, disk.modifiedMs(path)) === 'damaged') continue;
    if (!bytes.includes(word)) break;
    try {
      return topicConfigTable.decode(bytes).topicConfigTable;
    } catch (error) {
      if (!(error instanceof Failure)) throw error;
    }
  }
  return new Map();
}
