/** Recalls a timer message before it is due, so that consumers never see it. */
import { Producer } from '../../client/mod.ts';
import { decodeHandle } from '../../protocol/mod.ts';
import type { Connection } from '../connection.ts';

export interface RecallPreview {
  readonly recallHandle: string;
  readonly topic: string;
  readonly brokerName: string;
  readonly messageId: string;
}

/** Throws a `Failure` if the handle is malformed. */
export function previewRecall(recallHandle: string): RecallPreview {
  const { topic, brokerName, uniqueKey } = decodeHandle(recallHandle);
  return { recallHandle, topic, brokerName, messageId: uniqueKey };
}

/** Rejects if the message is already due, or if the broker does not allow recalls. */
export async function applyRecall(
  { runtime, nameServers }: Connection,
  { recallHandle }: RecallPreview,
): Promise<void> {
  await using producer = Producer.start(runtime, { nameServers });
  await producer.recall(recallHandle);
}
