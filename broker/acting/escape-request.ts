/** Turns a waiting message into the send that a producer would make to another broker. */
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
} from '../../protocol/mod.ts';

const KEPT_FLAGS = SYS_FLAG.compressed | SYS_FLAG.multiTags | SYS_FLAG.compressionMask;
/** So high that the receiver never makes the message a dead letter. Only this group decides that. */
const RETRIES_MAX = 2 ** 31 - 1;

/** The send header, with the queue id in this broker group; undefined if the message has no topic. */
export function escapeHeaderOf(record: DecodedRecord, ownGroup: string) {
  const properties = parseProperties(record.properties);
  const topic = properties.get(PROPERTY.REAL_TOPIC);
  const queueId = Number(properties.get(PROPERTY.REAL_QUEUE_ID) ?? 0);
  if (topic === undefined || !(queueId >= 0)) return undefined;
  const isHalf = record.topic === HALF_TOPIC;
  // Properties that would delay the message again. For a timed message, `TIMER_OUT_MS` prevents that.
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
