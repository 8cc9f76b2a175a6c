/** Only in Gantry: the compacted queues of a store, for a replica or a backup. See `store/compaction/transfer.ts`. */
import { body, bool, listOf, text, whole } from '../codecs/body.ts';

export const compactedOffer = body({
  logOffset: whole,
  queues: listOf(
    body({
      topic: text,
      queueId: whole,
      logStart: whole,
      copiedEnd: whole,
      cleanEnd: whole,
      reliedEnd: whole,
      lacksKeys: bool,
    }),
  ),
});
