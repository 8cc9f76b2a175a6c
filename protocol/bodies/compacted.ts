/** Only in Gantry: the compacted queues of a store, for a replica or a backup. See `store/compaction/transfer.ts`. */
import { body, bool, listOf, maybe, oneOf, text, whole } from '../codecs/body.ts';

const queue = {
  topic: text,
  queueId: whole,
  logStart: whole,
  copiedEnd: whole,
  cleanEnd: whole,
  reliedEnd: whole,
  lacksKeys: bool,
};

export const compactedOffer = body({ logOffset: whole, queues: listOf(body(queue)) });

/** The manifest of a backup: see `broker/features/backup/catalog.ts`. */
export const backupManifest = body({
  formatVersion: whole,
  mappedFileSizeCommitLog: whole,
  timerPrecisionMs: whole,
  takenBy: text,
  role: oneOf(['master', 'replica']),
  servers: maybe(listOf(text)),
  resumedMs: maybe(whole),
  tierFolder: maybe(text),
  compacted: maybe(listOf(body({ ...queue, objects: listOf(body({ end: whole, sum: text })) }))),
});
