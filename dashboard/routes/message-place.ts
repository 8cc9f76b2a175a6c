/** Reads a stored message at its place, which identifies it in the API and in the page's URLs. */

import type { MessagePlace } from '../../admin/operations/mod.ts';
import type { ReceivedMessage } from '../../client/mod.ts';
import { ApiError } from '../api/api-error.ts';
import { liveMasters } from '../state/masters.ts';
import type { Call } from './route.ts';

export function requireMessage(
  { collector, connection, reads }: Call,
  { topic, brokerName, queueId, queueOffset }: MessagePlace,
): Promise<ReceivedMessage> {
  const queue = { topic, brokerName, queueId };
  return reads.read(['message', queue, queueOffset], 0, async () => {
    const address = liveMasters(connection, collector.topology).addressOf(queue);
    const range = { from: queueOffset, to: queueOffset + 1 };
    for await (const message of connection.inspector.messages(address, queue, range)) {
      if (message.queueOffset === queueOffset) return message;
    }
    const where = `offset ${queueOffset} of ${topic}@${brokerName}:${queueId}`;
    throw new ApiError(
      'NotFound',
      `There is no message at ${where}: it may have expired, or been replaced in a compacted topic`,
    );
  });
}
