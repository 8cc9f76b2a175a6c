/** `gantry admin broker hand-over`. */

import * as admin from '../../../admin/mod.ts';
import { CommandError } from '../../../command/mod.ts';
import { rowsText } from '../../table.ts';
import { withConnection } from '../connection.ts';
import type { Invocation } from '../invocation.ts';

export async function handOver(
  invocation: Invocation,
  { broker, to }: { readonly broker?: string | undefined; readonly to?: number | undefined },
): Promise<void> {
  if (broker === undefined) {
    throw new CommandError('Usage', 'Say which group gets another master: --broker NAME');
  }
  const masters = await withConnection(invocation, async (it) =>
    admin.applyHandOver(it, await admin.previewHandOver(it, { broker, to })),
  );
  const text = rowsText(invocation.form, masters, {
    BROKER: ({ brokerName }) => brokerName,
    MASTER: ({ masterBrokerId }) => String(masterBrokerId),
  });
  invocation.print(text);
}
