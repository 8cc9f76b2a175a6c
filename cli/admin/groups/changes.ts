/** `gantry admin group create|update|delete`. */
import * as admin from '../../../admin/mod.ts';
import { withConnection } from '../connection.ts';
import type { Invocation } from '../invocation.ts';
import { type Columns, jsonText, rowsText, showYesOrNo } from '../rows.ts';

export const settingsColumns: Columns<admin.GroupSettings> = {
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
  change: admin.GroupChange,
): Promise<void> {
  const settings = await withConnection(invocation, (it) => admin.createGroup(it, group, change));
  invocation.print(rowsText(invocation.form, settings, settingsColumns));
}

export async function updateGroup(
  invocation: Invocation,
  group: string,
  change: admin.GroupChange,
): Promise<void> {
  const settings = await withConnection(invocation, (it) => admin.updateGroup(it, group, change));
  invocation.print(rowsText(invocation.form, settings, settingsColumns));
}

export async function deleteGroup(
  invocation: Invocation,
  group: string,
  deletion: admin.GroupDeletion,
): Promise<void> {
  const { hasMembers, keepsOffsets, masters } = await withConnection(invocation, async (it) => {
    const preview = await admin.previewGroupDeletion(it, group, deletion);
    await admin.applyGroupDeletion(it, preview);
    return preview;
  });
  if (hasMembers) {
    invocation.note(
      'It has members still: it comes back when they consume, where brokers allow it',
    );
  }
  const brokers = masters.map(({ brokerName }) => brokerName);
  if (invocation.form === 'json') {
    invocation.print(jsonText({ group, brokers, clean: !keepsOffsets }));
    return;
  }
  const offsets = keepsOffsets ? 'its offsets stay, for when it comes back' : 'with its offsets';
  invocation.print(`${group} is deleted from ${brokers.join(', ')}; ${offsets}`);
}
