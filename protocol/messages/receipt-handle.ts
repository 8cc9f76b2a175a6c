/**
 * The receipt handle of a popped message, with which a consumer acknowledges it: eight fields
 * separated by spaces. RocketMQ calls it `extraInfo` in requests and `POP_CK` in properties. A
 * proxy adds a ninth field, which brokers ignore.
 */
import { Failure } from '../failures/failures.ts';
import { isRetryTopic, popRetryTopic, popRetryTopicV1 } from './topic-names.ts';

/** The revive queue id in the handles of ordered pops, which have no checkpoint. */
export const ORDERED_REVIVE_QUEUE = 999;

/** Where a message was popped from: 0 is the topic itself, 1 and 2 are the v1 and v2 retry topics. */
export type RetryFlag = 0 | 1 | 2;

export interface PopHandle {
  /** The queue offset at which the pop began. With `popMs` it identifies the checkpoint. */
  readonly startOffset: number;
  readonly popMs: number;
  readonly invisibleMs: number;
  readonly reviveQueueId: number;
  readonly retry: RetryFlag;
  readonly brokerName: string;
  readonly queueId: number;
  readonly offset: number;
}

const HANDLE_LENGTH_MAX = 512;
const HANDLE =
  /^(\d{1,15}) (\d{1,15}) (\d{1,15}) (\d{1,9}) ([012]) (\S+) (\d{1,9}) (\d{1,15})(?: |$)/;

export function formatPopHandle(handle: PopHandle): string {
  const { startOffset, popMs, invisibleMs, reviveQueueId, retry, brokerName } = handle;
  return `${startOffset} ${popMs} ${invisibleMs} ${reviveQueueId} ${retry} ${brokerName} ${handle.queueId} ${handle.offset}`;
}

/** Throws `Failure` MalformedRequest. */
export function parsePopHandle(text: string): PopHandle {
  const fields = HANDLE.exec(text);
  if (fields === null) {
    throw new Failure(
      'MalformedRequest',
      `Cannot read the handle "${text.slice(0, 200)}": expected the eight fields that came with the message, such as "100 1700000000000 60000 3 0 broker-a 2 101"`,
    );
  }
  return {
    startOffset: Number(fields[1]),
    popMs: Number(fields[2]),
    invisibleMs: Number(fields[3]),
    reviveQueueId: Number(fields[4]),
    retry: Number(fields[5]) as RetryFlag,
    brokerName: fields[6] as string,
    queueId: Number(fields[7]),
    offset: Number(fields[8]),
  };
}

export function findPopHandle(text = ''): PopHandle | undefined {
  return text.length <= HANDLE_LENGTH_MAX && HANDLE.test(text) ? parsePopHandle(text) : undefined;
}

/** The topic that stores a message which `group` received as a message of `topic`. */
export function realTopicOf(topic: string, group: string, retry: RetryFlag): string {
  if (retry === 0 || isRetryTopic(topic)) return topic;
  return retry === 1 ? popRetryTopicV1(group, topic) : popRetryTopic(group, topic);
}

export function retryFlagOf(realTopic: string): RetryFlag {
  if (!isRetryTopic(realTopic)) return 0;
  return realTopic.includes('+') ? 2 : 1;
}
