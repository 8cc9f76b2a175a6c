/** `gantry admin send`: prints a row for each message as soon as it is stored. */

import * as admin from '../../../admin/mod.ts';
import type { Columns } from '../../../admin/operations/mod.ts';
import type { SendResult } from '../../../client/mod.ts';
import { CommandError } from '../../../command/mod.ts';
import { RowStream } from '../../table.ts';
import { withConnection } from '../connection.ts';
import type { Invocation } from '../invocation.ts';

const columns: Columns<ReturnType<typeof sentRow>> = {
  'MESSAGE ID': ({ messageId }) => messageId,
  QUEUE: ({ brokerName, queueId }) => `${brokerName}:${queueId}`,
  OFFSET: ({ queueOffset }) => String(queueOffset),
  STATUS: ({ status }) => status,
};

export async function send(invocation: Invocation, request: admin.SendRequest): Promise<void> {
  const { count } = request;
  const signal = invocation.interruption();
  const rows = new RowStream(invocation, columns);
  let sent = 0;
  try {
    await withConnection(invocation, async (connection) => {
      for await (const result of admin.sendMessages(connection, request, signal)) {
        rows.add(sentRow(result));
        const handle = result.recallHandle;
        if (handle !== undefined && count === 1) {
          invocation.note(`To take it back: ${invocation.gantry} admin delayed recall ${handle}`);
        }
        sent++;
      }
    });
  } catch (error) {
    if (sent > 0) invocation.note(`${sent} of ${count} messages are sent`);
    throw error;
  }
  if (sent < count) throw new CommandError('Interrupted', `${sent} of ${count} messages are sent`);
  if (count > 1) invocation.note(`${sent} messages are sent`);
}

function sentRow({ queue, ...result }: SendResult) {
  const { messageId, offsetMessageId, queueOffset, recallHandle = null, status } = result;
  return { messageId, offsetMessageId, ...queue, queueOffset, status, recallHandle };
}
