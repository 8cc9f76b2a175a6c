/**
 * A batch for a topic with `queue.type=BatchCQ`: stored as one record, with the properties of the
 * batch. Consumers take it apart. All of its messages have queue offsets of their own.
 */
import {
  type BatchItem,
  Failure,
  isOneway,
  parseProperties,
  WHOLE_BATCH,
} from '../../protocol/mod.ts';
import { BATCH_MESSAGES_MAX } from '../../store/mod.ts';
import { requireSent } from '../storing/append-failures.ts';
import { answerDuplicate } from './idempotence/duplicate-answer.ts';
import { fillRequest, type SignedSend, type SlowSendParts, takeUniqueKey } from './send-request.ts';
import { reportedOffset, type SendTarget } from './send-target.ts';

export interface WholeBatch {
  readonly items: readonly BatchItem[];
  readonly properties: Buffer;
  readonly key: string;
}

export function sendWholeBatch(
  parts: SlowSendParts,
  request: SignedSend,
  target: SendTarget,
  { items, properties, key }: WholeBatch,
): void {
  const { answer, intake } = parts;
  const { body, command, connection, header } = request;
  if (items.length > BATCH_MESSAGES_MAX) {
    throw new Failure(
      'IllegalMessage',
      `Cannot store the batch: it has ${items.length} messages, limit is ${BATCH_MESSAGES_MAX}`,
    );
  }
  const { topic, queueId, reportedQueueId } = target;
  const shared = parseProperties(properties);
  const messages = [{ flag: header.flag, body, properties: shared }];
  const more = { batchUniqId: key };
  const stored = parts.duplicates.find({ topic, storedIn: topic, messages });
  if (stored !== undefined) {
    const duplicate = { command, connection, topic, properties: shared, isBatch: true, more };
    answerDuplicate(parts, duplicate, stored);
    return;
  }
  fillRequest(parts, request, { topic, queueId, properties });
  const { input, output } = intake;
  input.sysFlag |= WHOLE_BATCH;
  input.messages = items.length;
  try {
    requireSent(intake.append(topic), parts);
  } finally {
    // Reset the field, because the next message may take the fast path, which does not set it.
    input.messages = 0;
  }
  intake.countBatch(topic, items.length);
  takeUniqueKey(parts);
  if (isOneway(command)) return;
  const logOffsets = [output.logOffset];
  const firstOffset = reportedOffset(target, output.queueOffset);
  const fields = {
    ...answer.batchFields({ logOffsets, queueId: reportedQueueId, firstOffset, key }),
    ...more,
  };
  intake.acknowledge(connection, command.opaque, command.serialization === 'ROCKETMQ', { fields });
}
