/** `gantry admin topic create|update|delete`. */
import * as admin from '../../../admin/mod.ts';
import { PERMISSION } from '../../../protocol/mod.ts';
import { type Columns, rowsText } from '../../table.ts';
import { attributeChanges } from '../arguments.ts';
import { withConnection } from '../connection.ts';
import { deleteEach } from '../deletions.ts';
import type { Invocation } from '../invocation.ts';
import { showYesOrNo } from '../rows.ts';
import { noteKeptQueues, showPermission, showReadQueues } from './list.ts';

export interface TopicOptions
  extends Omit<admin.TopicChange, 'perm' | 'attributes' | 'messageType'> {
  readonly type?: string | undefined;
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
  READ: showReadQueues,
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
  noteKeptQueues(invocation, settings);
}

export async function updateTopic(
  invocation: Invocation,
  topic: string,
  options: TopicOptions,
): Promise<void> {
  const change = changeOf(options);
  const settings = await withConnection(invocation, (it) => admin.updateTopic(it, topic, change));
  invocation.print(rowsText(invocation.form, settings, columns));
  noteKeptQueues(invocation, settings);
}

export async function deleteTopic(
  invocation: Invocation,
  names: string | readonly string[],
  selection: admin.ClusterSelection,
): Promise<void> {
  await deleteEach(invocation, names, {
    preview: (it, topic) => admin.previewTopicDeletion(it, topic, selection),
    apply: async (it, preview) => {
      const { topic } = preview;
      const brokers = await admin.applyTopicDeletion(it, preview);
      const text = `${topic} is deleted with its messages, from ${brokers.join(', ')}`;
      return { json: { topic, brokers }, text };
    },
  });
}

function changeOf({ queues, perm, type, attribute, ...options }: TopicOptions): admin.TopicChange {
  return {
    ...options,
    readQueues: options.readQueues ?? queues,
    writeQueues: options.writeQueues ?? queues,
    perm: perm && PERMISSIONS[perm],
    messageType: type,
    attributes: attributeChanges(attribute),
  };
}
