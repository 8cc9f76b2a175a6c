/** `gantry admin topic list|route|describe|status`. */
import * as admin from '../../../admin/mod.ts';
import {
  noteKeptQueues,
  showAttributes,
  showReadQueues,
  showYesOrNo,
} from '../../../admin/operations/mod.ts';
import { rowsText } from '../../table.ts';
import { withConnection } from '../connection.ts';
import type { Invocation } from '../invocation.ts';
import { showTime } from '../times.ts';

export async function listTopics(
  invocation: Invocation,
  { all }: { readonly all?: boolean | undefined },
): Promise<void> {
  const topics = await withConnection(invocation, admin.listTopics);
  const rows = topics.filter(({ kind }) => all === true || kind === 'normal');
  if (rows.length === 0) {
    invocation.note('There is no topic; --all shows those that brokers have for themselves');
  }
  const text = rowsText(invocation.form, rows, {
    TOPIC: ({ topic }) => topic,
    KIND: ({ kind }) => kind,
  });
  invocation.print(text);
}

export async function showRoute(invocation: Invocation, topic: string): Promise<void> {
  const route = await withConnection(invocation, (it) => admin.describeRoute(it, topic));
  const text = rowsText(invocation.form, route, {
    CLUSTER: ({ cluster }) => cluster,
    BROKER: ({ brokerName }) => brokerName,
    ADDRESSES: ({ addresses }) =>
      Object.entries(addresses)
        .map(([id, address]) => `${id}=${address}`)
        .join(' '),
    READ: ({ readQueues }) => String(readQueues),
    WRITE: ({ writeQueues }) => String(writeQueues),
    PERM: ({ perm }) => admin.showPermission(perm),
  });
  invocation.print(text);
}

export async function describeTopic(invocation: Invocation, topic: string): Promise<void> {
  const rows = await withConnection(invocation, (it) => admin.describeTopic(it, topic));
  const text = rowsText(invocation.form, rows, {
    BROKER: ({ brokerName }) => brokerName,
    TYPE: ({ messageType, writeQueues }) =>
      messageType === 'PRIORITY' ? `PRIORITY 0-${writeQueues - 1}` : messageType,
    READ: showReadQueues,
    WRITE: ({ writeQueues }) => String(writeQueues),
    PERM: ({ perm }) => admin.showPermission(perm),
    ORDER: ({ order }) => showYesOrNo(order),
    KEEPS: ({ isCompacted, retentionHours }) => {
      if (isCompacted === true) return 'newest of each key';
      return retentionHours === undefined ? 'as the broker' : `${retentionHours} h`;
    },
    ATTRIBUTES: ({ attributes }) => showAttributes(attributes),
  });
  invocation.print(text);
  noteKeptQueues(invocation, rows);
}

export async function showTopic(invocation: Invocation, topic: string): Promise<void> {
  const queues = await withConnection(invocation, (it) => admin.describeQueues(it, topic));
  const text = rowsText(invocation.form, queues, {
    BROKER: ({ brokerName }) => brokerName,
    QUEUE: ({ queueId }) => String(queueId),
    MIN: ({ offsetMin }) => String(offsetMin),
    MAX: ({ offsetMax }) => String(offsetMax),
    MESSAGES: ({ messages }) => String(messages),
    'LAST MESSAGE': ({ lastUpdateTimestamp }) => showTime(lastUpdateTimestamp),
  });
  invocation.print(text);
}
