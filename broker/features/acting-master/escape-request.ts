/** Builds the request that sends a delayed, timed or half message to another broker group. */
import {
  AUTO_CREATE_TOPIC,
  type DecodedRecord,
  formatProperties,
  HALF_TOPIC,
  PROPERTY,
  parseProperties,
  SYS_FLAG,
  TIME_PROPERTIES,
  TIMER_TOPIC,
} from '../../../protocol/mod.ts';

const KEPT_FLAGS = SYS_FLAG.compressed | SYS_FLAG.multiTags | SYS_FLAG.compressionMask;
/** The retry limit in the request. It is so high that the receiver never creates a dead letter. */
const RETRIES_MAX = 2 ** 31 - 1;

/** The header of the send, with this broker's `queueId`. Undefined if the message has no topic. */
export function escapeHeaderOf(record: DecodedRecord, ownGroup: string) {
  const properties = parseProperties(record.properties);
  const topic = properties.get(PROPERTY.REAL_TOPIC);
  const queueId = Number(properties.get(PROPERTY.REAL_QUEUE_ID) ?? 0);
  if (topic === undefined || !(queueId >= 0)) return undefined;
  const isHalf = record.topic === HALF_TOPIC;
  // These properties are removed, because they would make the receiver delay the message again. A timed
  // message keeps its time properties: the receiver ignores them if `TIMER_OUT_MS` is present.
  const waits = [
    PROPERTY.DELAY,
    PROPERTY.TRANSACTION,
    ...(record.topic === TIMER_TOPIC ? [] : TIME_PROPERTIES),
  ];
  const removed = [PROPERTY.REAL_TOPIC, PROPERTY.REAL_QUEUE_ID, 'WAIT', ...(isHalf ? [] : waits)];
  for (const name of removed) properties.delete(name);
  return {
    producerGroup: properties.get(PROPERTY.PRODUCER_GROUP) ?? ownGroup,
    topic,
    defaultTopic: AUTO_CREATE_TOPIC,
    defaultTopicQueueNums: 1,
    queueId,
    sysFlag: (record.sysFlag & KEPT_FLAGS) | (isHalf ? SYS_FLAG.transactionPrepared : 0),
    bornTimestamp: record.bornTimestamp,
    flag: record.flag,
    properties: formatProperties(properties),
    reconsumeTimes: record.reconsumeTimes,
    maxReconsumeTimes: RETRIES_MAX,
  };
}
