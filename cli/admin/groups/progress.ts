/** `gantry admin group list|progress`: consumer groups and their lag. */
import { Admin, type MessageQueue, type QueueProgress } from '../../../client/mod.ts';
import { isRetryTopic } from '../../../protocol/mod.ts';
import { CommandError } from '../../command-error.ts';
import { groupNames } from '../group-places.ts';
import type { Invocation } from '../invocation.ts';
import { Masters } from '../masters.ts';
import { type Columns, rowsText } from '../rows.ts';
import { showTime } from '../times.ts';

/** Prints all groups except the brokers' internal groups. */
export async function listGroups(invocation: Invocation): Promise<void> {
  await using masters = await Masters.find(invocation, {});
  const rows = [];
  for (const group of await groupNames(masters)) {
    invocation.wait(`Asking for ${group}`);
    const { tps, queues } = await masters.admin.consumerProgress(group);
    const found = await masters.ask(({ address }) =>
      masters.direct.findMembers(address, group, {}),
    );
    const members = new Set(
      found.flatMap((some) => some?.members.map(({ clientId }) => clientId) ?? []),
    );
    const topics = new Set(
      queues.map(({ topic }) => topic).filter((topic) => !isRetryTopic(topic)),
    );
    rows.push({ group, topics: [...topics], members: members.size, lag: lagOf(queues), tps });
  }
  if (rows.length === 0) invocation.note('There is no group: it comes with its first consumer');
  const text = rowsText(invocation.form, rows, {
    GROUP: ({ group }) => group,
    TOPICS: ({ topics }) => topics.join(' ') || '-',
    MEMBERS: ({ members }) => String(members),
    LAG: ({ lag }) => String(lag),
    TPS: ({ tps }) => tps.toFixed(1),
  });
  invocation.print(text);
}

/** Prints the progress of a group in every queue, or only in the queues of one topic. */
export async function showProgress(
  invocation: Invocation,
  group: string,
  { topic }: { readonly topic?: string | undefined },
): Promise<void> {
  const { runtime, nameServers, form } = invocation;
  invocation.wait(`Asking ${nameServers.join(', ')}`);
  await using admin = Admin.start(runtime, { nameServers });
  const progress = await admin.consumerProgress(group, topic);
  if (progress.queues.length === 0) {
    const of = topic === undefined ? '' : ` of topic "${topic}"`;
    throw new CommandError('NotFound', `Group "${group}" has consumed nothing${of}`);
  }
  const queues = progress.queues.map(progressRow);
  const total = { lag: lagOf(progress.queues), tps: progress.tps };
  if (form === 'json') {
    invocation.print(JSON.stringify({ group, ...total, queues }, undefined, 2));
    return;
  }
  const text = rowsText(form, queues, progressColumns);
  invocation.print(
    `${text}\n\n${group} is ${total.lag} messages behind, and receives ${total.tps.toFixed(1)}/s`,
  );
}

/** The progress of a group in one queue. */
export interface ProgressRow extends MessageQueue {
  readonly brokerOffset: number;
  readonly consumerOffset: number;
  readonly lag: number;
  /** Store time of the last consumed message. */
  readonly lastTimestamp: number;
}

export const progressColumns: Columns<ProgressRow> = {
  TOPIC: ({ topic }) => topic,
  QUEUE: ({ brokerName, queueId }) => `${brokerName}:${queueId}`,
  STORED: ({ brokerOffset }) => String(brokerOffset),
  CONSUMED: ({ consumerOffset }) => String(consumerOffset),
  LAG: ({ lag }) => String(lag),
  'LAST CONSUMED': ({ lastTimestamp }) => showTime(lastTimestamp),
};

export function progressRow(queue: QueueProgress): ProgressRow {
  const { topic, brokerName, queueId, brokerOffset, consumerOffset, lastTimestamp } = queue;
  const lag = lagOf([queue]);
  return { topic, brokerName, queueId, brokerOffset, consumerOffset, lag, lastTimestamp };
}

export function lagOf(
  queues: readonly { readonly brokerOffset: number; readonly consumerOffset: number }[],
): number {
  return queues.reduce((sum, { brokerOffset, consumerOffset }) => {
    return sum + Math.max(0, brokerOffset - Math.max(0, consumerOffset));
  }, 0);
}
