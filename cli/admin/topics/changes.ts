/** `gantry admin topic create|update|delete`. */
import * as admin from '../../../admin/mod.ts';
import { PERMISSION } from '../../../protocol/mod.ts';
import { withConnection } from '../connection.ts';
import type { Invocation } from '../invocation.ts';
import { type Columns, jsonText, rowsText, showYesOrNo } from '../rows.ts';
import { showPermission } from './list.ts';

export interface TopicOptions extends Omit<admin.TopicChange, 'perm' | 'attributes'> {
  /** The number of queues, both for reading and for writing. */
  readonly queues?: number | undefined;
  readonly perm?: keyof typeof PERMISSIONS | undefined;
  /** An empty value removes the attribute. */
  readonly attribute?: Readonly<Record<string, string>> | undefined;
}

const PERMISSIONS = {
  r: PERMISSION.read,
  w: PERMISSION.write,
  rw: PERMISSION.read | PERMISSION.write,
} as const;

const columns: Columns<admin.TopicSettings> = {
  TOPIC: ({ topic }) => topic,
  CLUSTER: ({ cluster }) => cluster,
  BROKER: ({ brokerName }) => brokerName,
  READ: ({ readQueues }) => String(readQueues),
  WRITE: ({ writeQueues }) => String(writeQueues),
  PERM: ({ perm }) => showPermission(perm),
  ORDER: ({ order }) => showYesOrNo(order),
};

export async function createTopic(
  invocation: Invocation,
  topic: string,
  options: TopicOptions,
): Promise<void> {
  const change = changeOf(options);
  const settings = await withConnection(invocation, (it) => admin.createTopic(it, topic, change));
  invocation.print(rowsText(invocation.form, settings, columns));
}

export async function updateTopic(
  invocation: Invocation,
  topic: string,
  options: TopicOptions,
): Promise<void> {
  const change = changeOf(options);
  const settings = await withConnection(invocation, (it) => admin.updateTopic(it, topic, change));
  invocation.print(rowsText(invocation.form, settings, columns));
}

export async function deleteTopic(
  invocation: Invocation,
  topic: string,
  selection: admin.ClusterSelection,
): Promise<void> {
  const brokers = await withConnection(invocation, async (it) =>
    admin.applyTopicDeletion(it, await admin.previewTopicDeletion(it, topic, selection)),
  );
  if (invocation.form === 'json') invocation.print(jsonText({ topic, brokers }));
  else invocation.print(`${topic} is deleted with its messages, from ${brokers.join(', ')}`);
}

function changeOf({ queues, perm, attribute = {}, ...options }: TopicOptions): admin.TopicChange {
  return {
    ...options,
    readQueues: options.readQueues ?? queues,
    writeQueues: options.writeQueues ?? queues,
    perm: perm && PERMISSIONS[perm],
    attributes: Object.fromEntries(
      Object.entries(attribute).map(([name, value]) => [name, value === '' ? undefined : value]),
    ),
  };
}
