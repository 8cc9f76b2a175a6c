/** `gantry admin group list|progress`. */

import * as admin from '../../../admin/mod.ts';
import type { Columns } from '../../../admin/operations/mod.ts';
import { CommandError } from '../../../command/mod.ts';
import { jsonText, rowsText } from '../../table.ts';
import { withConnection } from '../connection.ts';
import type { Invocation } from '../invocation.ts';
import { liteLagText } from '../lite/lite-topics.ts';
import { showTime } from '../times.ts';

export const progressColumns: Columns<admin.QueueLag> = {
  TOPIC: ({ topic }) => topic,
  QUEUE: ({ brokerName, queueId }) => `${brokerName}:${queueId}`,
  STORED: ({ brokerOffset }) => String(brokerOffset),
  CONSUMED: ({ consumerOffset }) => String(consumerOffset),
  LAG: ({ lag }) => String(lag),
  'LAST CONSUMED': ({ lastTimestamp }) => showTime(lastTimestamp),
};

export async function listGroups(invocation: Invocation): Promise<void> {
  const groups = await withConnection(invocation, admin.listGroups);
  if (groups.length === 0) invocation.note('There is no group: it comes with its first consumer');
  const text = rowsText(invocation.form, groups, {
    GROUP: ({ group }) => group,
    TOPICS: ({ topics }) => topics.join(' ') || '-',
    MEMBERS: ({ members }) => String(members),
    LAG: ({ lag }) => String(lag),
    TPS: ({ tps }) => tps.toFixed(1),
  });
  invocation.print(text);
}

export async function showProgress(
  invocation: Invocation,
  group: string,
  { topic }: { readonly topic?: string | undefined },
): Promise<void> {
  const progress = await withConnection(invocation, (it) => admin.readProgress(it, group, topic));
  const { lag, lite, queues } = progress;
  if (queues.length === 0 && lite === undefined) {
    const of = topic === undefined ? '' : ` of topic "${topic}"`;
    throw new CommandError('NotFound', `Group "${group}" has consumed nothing${of}`);
  }
  if (invocation.form === 'json') {
    invocation.print(jsonText(progress));
    return;
  }
  const parts = [
    ...(queues.length === 0 ? [] : [rowsText('table', queues, progressColumns)]),
    ...(lite === undefined ? [] : [liteLagText(lite)]),
    `${group} is ${lag} messages behind, and receives ${progress.tps.toFixed(1)}/s`,
  ];
  invocation.print(parts.join('\n\n'));
}
