/** The fields that Gantry reads from `tieredStoreMetadata.json`, RocketMQ's list of tiered files. */
import { body, numberTableOf, tableOf, whole } from '../codecs/body.ts';

/** Segment sizes by `BROKER/TOPIC/QUEUE`, then by the position of the segment's first byte. */
const segmentTable = tableOf(numberTableOf(body({ size: whole })));

export const rocketmqTierTable = body({
  commitLogFileSegmentTable: segmentTable,
  consumeQueueFileSegmentTable: segmentTable,
  /** `reserveTime` is the value of the attribute `reserve.time` in hours, or -1. */
  topicMetadataTable: tableOf(body({ reserveTime: whole })),
});
