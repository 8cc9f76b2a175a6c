/** `gantry admin send`: sends one message, once or several times; and takes it back. */
import { type OutgoingMessage, Producer, type SendResult } from '../../../client/mod.ts';
import { CommandError } from '../../command-error.ts';
import type { QueueArgument } from '../arguments.ts';
import type { Invocation } from '../invocation.ts';
import { requireQueue } from '../queue-choice.ts';
import { type Columns, RowStream } from '../rows.ts';

export interface SendRequest {
  readonly message: OutgoingMessage;
  readonly count: number;
  readonly queue?: QueueArgument | undefined;
}

interface SentRow {
  readonly messageId: string;
  readonly offsetMessageId: string;
  readonly topic: string;
  readonly brokerName: string;
  readonly queueId: number;
  readonly queueOffset: number;
  readonly status: string;
  /** Null if the message cannot be taken back. */
  readonly recallHandle: string | null;
}

const columns: Columns<SentRow> = {
  'MESSAGE ID': ({ messageId }) => messageId,
  QUEUE: ({ brokerName, queueId }) => `${brokerName}:${queueId}`,
  OFFSET: ({ queueOffset }) => String(queueOffset),
  STATUS: ({ status }) => status,
};

/** Takes back a message that waits for its time. */
export async function recall(invocation: Invocation, handle: string): Promise<void> {
  const { runtime, nameServers } = invocation;
  await using producer = Producer.start(runtime, { nameServers });
  await producer.recall(handle);
  invocation.note('Taken back: consumers will not see the message');
}

/** Sends one message after another and prints each result at once. */
export async function send(
  invocation: Invocation,
  { message, count, queue: wanted }: SendRequest,
): Promise<void> {
  const { runtime, nameServers } = invocation;
  const { topic } = message;
  const signal = invocation.interruption();
  invocation.wait(`Sending to ${topic}`);
  await using producer = Producer.start(runtime, { nameServers });
  const queue = wanted && requireQueue(topic, await producer.queues(topic), wanted);
  const rows = new RowStream(invocation, columns);
  let sent = 0;
  let unsure = 0;
  try {
    for (; sent < count && !signal.aborted; sent++) {
      const result = await producer.send(message, { queue });
      rows.add(sentRow(result));
      const handle = result.recallHandle;
      if (handle !== undefined && count === 1) {
        invocation.note(`To take it back: ${invocation.gantry} admin delayed recall ${handle}`);
      }
      if (result.status !== 'SEND_OK') unsure++;
    }
  } catch (error) {
    if (sent > 0) invocation.note(`${sent} of ${count} messages are sent`);
    throw error;
  }
  if (sent < count) throw new CommandError('Interrupted', `${sent} of ${count} messages are sent`);
  if (count > 1) invocation.note(`${sent} messages are sent`);
  if (unsure === 0) return;
  const state = 'stored, but not as safely as was asked: see STATUS';
  throw new CommandError('Rejected', `${unsure} of ${count} messages are ${state}`);
}

function sentRow({ queue, ...result }: SendResult): SentRow {
  const { messageId, offsetMessageId, queueOffset, recallHandle = null, status } = result;
  return { messageId, offsetMessageId, ...queue, queueOffset, status, recallHandle };
}
