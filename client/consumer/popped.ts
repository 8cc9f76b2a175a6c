/** Reads a broker's answer to a pop: the messages, each with its receipt handle. */
import {
  findPopHandle,
  isDeadLetterTopic,
  ORDERED_REVIVE_QUEUE,
  type PopHandle,
  PROPERTY,
  retryFlagOf,
} from '../../protocol/mod.ts';
import type { ReceivedMessage } from '../messages/message.ts';
import { decodeMessages } from '../messages/message-decoding.ts';
import type { Place } from './member.ts';

export interface Popped {
  readonly message: ReceivedMessage;
  readonly handle: PopHandle;
  /** Set if the broker has locked only the message's key, and not its queue. */
  readonly key?: string | undefined;
  /** RocketMQ's broker puts a dead letter into its lite topic again. It must not be handled. */
  readonly isEcho?: boolean;
}

interface PopAnswer {
  readonly body: Buffer;
  readonly header: {
    readonly popTime: number;
    readonly invisibleTime: number;
    readonly reviveQid: number;
    readonly startOffsetInfo?: string | undefined;
    readonly orderCountInfo?: string | undefined;
    readonly keyedInfo?: string | undefined;
  };
}

export function readPopped({ topic, brokerName }: Place, { body, header }: PopAnswer): Popped[] {
  const pop = termsOf(brokerName, header);
  const starts = new Map(entriesOf(header.startOffsetInfo));
  const counts = new Map(entriesOf(header.orderCountInfo));
  const keyed = new Set(header.keyedInfo?.split(';'));
  return decodeMessages(body, brokerName).map((stored) => {
    const { properties, queueId, queueOffset: offset } = stored;
    const retry = retryFlagOf(stored.topic);
    const startOffset = starts.get(`${retry} ${queueId}`) ?? offset;
    // A retried message has its handle in a property. Ignore that handle if it is from an earlier pop.
    const brought = findPopHandle(properties.get(PROPERTY.POP_CHECK_POINT));
    const handle =
      brought?.popMs === pop.popMs ? brought : { ...pop, startOffset, retry, queueId, offset };
    // An ordered message is not stored again for a retry, so its retry count comes from the header.
    const count = counts.get(`${handle.retry} qo${queueId}%${offset}`);
    return {
      message: { ...stored, topic, reconsumeTimes: count || stored.reconsumeTimes },
      handle,
      key: keyed.has(`${handle.retry} ${queueId}`)
        ? properties.get(PROPERTY.SHARDING_KEY)
        : undefined,
    };
  });
}

/** Reads a pop from lite topics. Offsets refer to the lite topic, not to the parent topic. */
export function readLitePopped(
  { brokerName, topic }: Place,
  { body, header }: PopAnswer,
): Popped[] {
  const pop = { ...termsOf(brokerName, header), reviveQueueId: ORDERED_REVIVE_QUEUE };
  const counts = entriesOf(header.orderCountInfo);
  return decodeMessages(body, brokerName).map((stored, index) => {
    const offset = Number(stored.properties.get(PROPERTY.INNER_MULTI_QUEUE_OFFSET));
    const liteTopic = stored.properties.get(PROPERTY.LITE_TOPIC) ?? '';
    const reconsumeTimes = counts[index]?.[1] || 0;
    return {
      message: { ...stored, topic, liteTopic, queueId: 0, queueOffset: offset, reconsumeTimes },
      handle: { ...pop, startOffset: 0, retry: 0, queueId: 0, offset },
      isEcho: isDeadLetterTopic(stored.topic),
    };
  });
}

function termsOf(brokerName: string, { popTime, invisibleTime, reviveQid }: PopAnswer['header']) {
  return { brokerName, popMs: popTime, invisibleMs: invisibleTime, reviveQueueId: reviveQid };
}

/** Parses `KEY NUMBER;KEY NUMBER`. A key may contain spaces, or be absent. */
function entriesOf(text = ''): [key: string, value: number][] {
  return text.split(';').map((entry) => {
    const split = entry.lastIndexOf(' ');
    return [entry.slice(0, Math.max(0, split)), Number(entry.slice(split + 1))];
  });
}
