/**
 * `gantry admin message list`: the messages of a topic by time, or of one queue by offset. Reads
 * only as many as it shows.
 */
import type { QueueStatus, ReceivedMessage, StartFrom } from '../../../client/mod.ts';
import { CommandError } from '../../command-error.ts';
import type { QueueArgument } from '../arguments.ts';
import { offsetAt } from '../groups/offset-reset.ts';
import type { Invocation } from '../invocation.ts';
import { Masters } from '../masters.ts';
import { requireQueue } from '../queue-choice.ts';
import { rowsText } from '../rows.ts';
import { showTime } from '../times.ts';
import { messageColumns, messageForm } from './message-form.ts';

export interface ListOptions {
  readonly topic: string;
  /** The oldest to show; without it and `offset`, the newest messages are shown. */
  readonly from?: StartFrom | undefined;
  readonly to?: StartFrom | undefined;
  /** All queues if absent. */
  readonly queue?: QueueArgument | undefined;
  /** Of the oldest message to show in `queue`. */
  readonly offset?: number | undefined;
  readonly count?: number | undefined;
}

const COUNT = 20;

export async function listMessages(invocation: Invocation, options: ListOptions): Promise<void> {
  const { topic, queue, count = COUNT } = options;
  await using masters = await Masters.find(invocation, {});
  const all = await masters.admin.topicStatus(topic);
  const queues = queue === undefined ? all : [requireQueue(topic, all, queue)];
  invocation.wait(`Reading ${topic}`);
  const { messages, isMore } = await readMessages(masters, queues, { ...options, count });
  if (messages.length === 0) {
    const held = queues.reduce((sum, { offsetMin, offsetMax }) => sum + offsetMax - offsetMin, 0);
    const message = `Topic "${topic}" has no message there, and ${held} at other times and places`;
    throw new CommandError('NotFound', message);
  }
  invocation.print(rowsText(invocation.form, messages.map(messageForm), messageColumns));
  const last = messages.at(-1)?.storeTimestamp ?? 0;
  if (isMore) invocation.note(`There are more: --count, or --from "${showTime(last)}"`);
}

interface Found {
  /** In the order in which they were stored. */
  readonly messages: readonly ReceivedMessage[];
  /** Whether there are newer ones in the range. */
  readonly isMore: boolean;
}

async function readMessages(
  masters: Masters,
  queues: readonly QueueStatus[],
  { from, to = 'last', offset, count }: ListOptions & { readonly count: number },
): Promise<Found> {
  const isNewest = from === undefined && offset === undefined;
  const parts = queues.map(async (queue) => {
    const end = await offsetAt(masters, queue, to);
    const start = isNewest
      ? Math.max(queue.offsetMin, end - count)
      : await offsetAt(masters, queue, offset ?? from ?? 'first');
    // One more than is shown tells whether there are more.
    const stretch = { from: start, to: Math.min(end, start + count + 1) };
    return masters.inspector.readMessages(masters.addressOf(queue), queue, stretch);
  });
  const messages = (await Promise.all(parts))
    .flat()
    .toSorted((left, right) => left.storeTimestamp - right.storeTimestamp);
  if (isNewest) return { messages: messages.slice(-count), isMore: false };
  return { messages: messages.slice(0, count), isMore: messages.length > count };
}
