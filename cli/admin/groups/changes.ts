/** `gantry admin group create|update|delete`. */
import * as admin from '../../../admin/mod.ts';
import type { OutputForm } from '../../output.ts';
import { type Columns, rowsText } from '../../table.ts';
import { attributeChanges } from '../arguments.ts';
import { withConnection } from '../connection.ts';
import { deleteEach } from '../deletions.ts';
import type { Invocation } from '../invocation.ts';
import { showAttributes, showYesOrNo } from '../rows.ts';

export interface GroupOptions extends Omit<admin.GroupChange, 'attributes'> {
  /** An empty value removes the attribute. */
  readonly attribute?: Readonly<Record<string, string>> | undefined;
}

const columns: Columns<admin.GroupSettings> = {
  BROKER: ({ brokerName }) => brokerName,
  CONSUME: ({ consume }) => showYesOrNo(consume),
  BROADCAST: ({ broadcast }) => showYesOrNo(broadcast),
  ORDER: ({ order }) => showYesOrNo(order),
  RETRIES: ({ retries }) => String(retries),
  'RETRY QUEUES': ({ retryQueues }) => String(retryQueues),
};

export async function createGroup(
  invocation: Invocation,
  group: string,
  { attribute, ...options }: GroupOptions,
): Promise<void> {
  const change = { ...options, attributes: attributeChanges(attribute) };
  const settings = await withConnection(invocation, (it) => admin.createGroup(it, group, change));
  invocation.print(settingsText(invocation.form, settings));
}

export async function updateGroup(
  invocation: Invocation,
  group: string,
  { attribute, ...options }: GroupOptions,
): Promise<void> {
  const change = { ...options, attributes: attributeChanges(attribute) };
  const settings = await withConnection(invocation, (it) => admin.updateGroup(it, group, change));
  invocation.print(settingsText(invocation.form, settings));
}

export async function deleteGroup(
  invocation: Invocation,
  names: string | readonly string[],
  deletion: admin.GroupDeletion,
): Promise<void> {
  await deleteEach(invocation, names, {
    preview: (it, group) => admin.previewGroupDeletion(it, group, deletion),
    apply: async (it, preview) => {
      await admin.applyGroupDeletion(it, preview);
      const { group, hasMembers, keepsOffsets, masters } = preview;
      if (hasMembers) {
        invocation.note(
          `${group} has members still: it comes back when they consume, where brokers allow it`,
        );
      }
      const brokers = masters.map(({ brokerName }) => brokerName);
      const offsets = keepsOffsets
        ? 'its offsets stay, for when it comes back'
        : 'with its offsets';
      const text = `${group} is deleted from ${brokers.join(', ')}; ${offsets}`;
      return { json: { group, brokers, clean: !keepsOffsets }, text };
    },
  });
}

export function settingsText(form: OutputForm, settings: readonly admin.GroupSettings[]): string {
  if (!settings.some(({ attributes }) => attributes)) return rowsText(form, settings, columns);
  const ATTRIBUTES = ({ attributes }: admin.GroupSettings) => showAttributes(attributes);
  return rowsText(form, settings, { ...columns, ATTRIBUTES });
}
