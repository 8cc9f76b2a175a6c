/** What Gantry reads of `tieredStoreMetadata.json`, the list of the files in RocketMQ's tiered store. */
import { body, numberTableOf, tableOf, whole } from '../codecs/body.ts';

/** By `BROKER/TOPIC/QUEUE`, then by the position of the segment's first byte. */
const segmentTable = tableOf(numberTableOf(body({ size: whole })));

export const rocketmqTierTable = body({
  commitLogFileSegmentTable: segmentTable,
  consumeQueueFileSegmentTable: segmentTable,
  /** `reserveTime` has the hours of the attribute `reserve.time`, or -1. */
  topicMetadataTable: tableOf(body({ reserveTime: whole })),
});
