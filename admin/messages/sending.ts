/** Sends a message that an administrator has entered, once or several times. */
import { type OutgoingMessage, Producer, type SendResult } from '../../client/mod.ts';
import type { Connection } from '../connection.ts';
import { type QueueSelection, requireQueue } from '../topics/queues.ts';

export interface SendRequest {
  readonly message: OutgoingMessage;
  readonly count: number;
  /** If absent, the producer chooses the queue. */
  readonly queue?: QueueSelection | undefined;
}

export async function* sendMessages(
  connection: Connection,
  { message, count, queue: selection }: SendRequest,
  signal?: AbortSignal,
): AsyncGenerator<SendResult, void, void> {
  const { runtime, nameServers } = connection;
  const { topic } = message;
  connection.onProgress(`Sending to ${topic}`);
  await using producer = Producer.start(runtime, { nameServers });
  const queue = selection && requireQueue(topic, await producer.queues(topic), selection);
  for (let sent = 0; sent < count; sent++) {
    if (signal?.aborted === true) return;
    yield await producer.send(message, { queue });
  }
}
