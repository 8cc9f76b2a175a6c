/** `gantry admin message redeliver`. */

import * as admin from '../../../admin/mod.ts';
import { CommandError } from '../../../runtime/command/mod.ts';
import { showText } from '../../../runtime/mod.ts';
import { jsonText } from '../../table.ts';
import { withConnection } from '../connection.ts';
import type { Invocation } from '../invocation.ts';

export interface RedeliverOptions {
  readonly group: string;
  readonly member?: string | undefined;
  readonly topic?: string | undefined;
}

export async function redeliverMessage(
  invocation: Invocation,
  id: string,
  { group, member, topic }: RedeliverOptions,
): Promise<void> {
  const outcome = await withConnection(invocation, async (it) => {
    const [message] = await admin.requireMessages(it, { id, topic });
    return admin.consumeNow(it, { group, clientId: member, message });
  });
  const { clientId, isSuccess, remark, result, spentMs } = outcome;
  const who = `Member ${showText(clientId)}`;
  if (invocation.form === 'json') invocation.print(jsonText(outcome));
  else if (isSuccess) invocation.print(`${who} consumed the message in ${spentMs} ms`);
  if (isSuccess) return;
  const why = remark === null ? result : `${result}, ${showText(remark)}`;
  throw new CommandError('Failed', `${who} did not consume the message: ${why}`);
}
