/** Gives the sender of a duplicate the answer of the first send. */

import type { ServerConnection } from '../../../network/remoting/mod.ts';
import {
  type Command,
  type DecodedRecord,
  isOneway,
  PROPERTY,
  type Properties,
  parseProperties,
  QUEUE_OFFSETS_FIELD,
} from '../../../protocol/mod.ts';
import type { Intake } from '../../storing/intake.ts';
import type { SendAnswer } from '../../storing/send-answer.ts';
import { hasOffsets, logicalOffset } from '../../tables/topics/logical-queue.ts';
import type { Topic } from '../../tables/topics/topic.ts';

export interface AnswerParts {
  readonly intake: Intake;
  readonly answer: SendAnswer;
}

export interface Duplicate {
  readonly command: Command;
  readonly connection: ServerConnection;
  readonly topic: Topic;
  /** The properties of the request, which all messages of a batch share. */
  readonly properties: Properties;
  readonly isBatch: boolean;
  readonly more?: Readonly<Record<string, string>> | false;
}

/** Answers when the original messages (`stored`) are as safe as a new send would have to be. */
export function answerDuplicate(
  { intake, answer }: AnswerParts,
  { command, connection, topic, properties, isBatch, more }: Duplicate,
  stored: readonly DecodedRecord[],
): void {
  const [first] = stored;
  if (first === undefined || isOneway(command)) return;
  const key = properties.get(PROPERTY.UNIQUE_KEY);
  const place = reportedPlace(topic, first);
  const keys = Buffer.from(key ?? '');
  const fields = isBatch
    ? answer.batchFields({
        logOffsets: stored.map((record) => record.logOffset),
        queueId: place.queueId,
        firstOffset: place.queueOffset,
        key,
      })
    : answer.fields({
        ...place,
        logOffset: first.logOffset,
        keys,
        keyStart: 0,
        keyBytes: keys.length,
        recallHandle: '',
      });
  const parts = isBatch && fieldsOfParts(topic, stored, []);
  const waits = (properties.get(PROPERTY.WAIT) ?? 'true').toLowerCase() === 'true';
  intake.acknowledgeAgain(connection, command, { fields: { ...fields, ...parts, ...more }, waits });
}

/** The fields of the answer to a batch whose first messages (`earlier`) another try has stored. */
export function fieldsOfParts(
  topic: Topic,
  earlier: readonly DecodedRecord[],
  laterOffsets: readonly number[],
): Record<string, string> {
  const offsets = earlier.map((it) => reportedPlace(topic, it).queueOffset).concat(laterOffsets);
  const [first = 0] = offsets;
  if (offsets.every((offset, index) => offset === first + index)) {
    return { queueOffset: `${first}` };
  }
  return { queueOffset: `${first}`, [QUEUE_OFFSETS_FIELD]: offsets.join(',') };
}

/**
 * The queue and offset to report to the sender. For a message that still waits in a system topic, this
 * is the queue that it will be delivered to. For a static topic, it is the logical queue.
 */
function reportedPlace({ mapping }: Topic, stored: DecodedRecord) {
  const { queueOffset, properties } = stored;
  const queueId = Number(parseProperties(properties).get(PROPERTY.REAL_QUEUE_ID) ?? stored.queueId);
  if (mapping === undefined) return { queueId, queueOffset };
  for (const [logicalId, parts] of mapping.hostedQueues) {
    const part = parts.find((one) => one.bname === mapping.bname && one.queueId === queueId);
    if (part === undefined) continue;
    const offset = hasOffsets(part) ? logicalOffset(part, queueOffset) : -1;
    return { queueId: logicalId, queueOffset: offset };
  }
  return { queueId, queueOffset: -1 };
}
