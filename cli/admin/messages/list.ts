/** `gantry admin message list`. */

import * as admin from '../../../admin/mod.ts';
import type { StartFrom } from '../../../client/mod.ts';
import { CommandError } from '../../../runtime/command/mod.ts';
import { DEFAULT_ROWS, rowsText } from '../../table.ts';
import { withConnection } from '../connection.ts';
import type { Invocation } from '../invocation.ts';
import { showTime } from '../times.ts';
import { messageColumns, messageForm } from './message-form.ts';

export interface ListOptions extends Omit<admin.MessageRange, 'from' | 'count'> {
  /** Where the list starts; at most one of `from` and `offset` is set. */
  readonly from?: StartFrom | undefined;
  readonly offset?: number | undefined;
  readonly count?: number | undefined;
}

export async function listMessages(
  invocation: Invocation,
  { topic, queue, from, offset, to, count = DEFAULT_ROWS }: ListOptions,
): Promise<void> {
  const { messages, hasMore, total } = await withConnection(invocation, (it) =>
    admin.listMessages(it, { topic, queue, from: offset ?? from, to, count }),
  );
  if (messages.length === 0) {
    const message = `Topic "${topic}" has no message there, and ${total} at other times and places`;
    throw new CommandError('NotFound', message);
  }
  invocation.print(rowsText(invocation.form, messages.map(messageForm), messageColumns));
  const last = messages.at(-1)?.storeTimestamp ?? 0;
  if (hasMore) invocation.note(`There are more: --count, or --from "${showTime(last)}"`);
}
