/** `gantry admin group reset`: prints the preview, asks for confirmation, then applies it. */

import * as admin from '../../../admin/mod.ts';
import type { StartFrom } from '../../../client/mod.ts';
import { CommandError } from '../../../command/mod.ts';
import { type Columns, rowsText } from '../../table.ts';
import type { Consent } from '../command-table.ts';
import { withConnection } from '../connection.ts';
import type { Invocation } from '../invocation.ts';

export interface ResetOptions extends Omit<admin.OffsetReset, 'group' | 'to'> {
  /** Either `to` or `offset` is set. */
  readonly to?: StartFrom | undefined;
  readonly offset?: number | undefined;
  readonly dryRun?: boolean | undefined;
}

const columns: Columns<admin.OffsetMove> = {
  QUEUE: ({ brokerName, queueId }) => `${brokerName}:${queueId}`,
  NOW: ({ offsetBefore }) => (offsetBefore === null ? '-' : String(offsetBefore)),
  AFTER: ({ offsetAfter }) => String(offsetAfter),
  'LAG AFTER': ({ lagAfter }) => String(lagAfter),
};

export async function resetGroup(
  invocation: Invocation,
  group: string,
  { cluster, topic, queue, offset, dryRun = false, ...options }: ResetOptions,
  consent: Consent,
): Promise<void> {
  const to = options.to ?? offset;
  if (to === undefined) {
    throw new CommandError(
      'Usage',
      'Where to is missing: say --to first, last or a time, or --offset',
    );
  }
  await withConnection(invocation, async (connection) => {
    const preview = await admin.previewOffsetReset(connection, {
      cluster,
      group,
      topic,
      queue,
      to,
    });
    invocation.print(rowsText(invocation.form, preview.moves, columns));
    const held = preview.moves.reduce((sum, { inFlight }) => sum + (inFlight?.count ?? 0), 0);
    if (held > 0) invocation.note(`Messages in flight, which the reset drops: ${held}`);
    if (dryRun) return;
    invocation.stopWaiting();
    await consent(`move group ${group} in topic ${topic} as shown`);
    await admin.applyOffsetReset(connection, preview).catch((error: unknown) => {
      invocation.note('Some queues may have been moved. --dry-run shows where the group is now');
      throw error;
    });
    invocation.note(`${group} goes on from there`);
  });
}
