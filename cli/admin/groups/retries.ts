/** `gantry admin group retries`. */
import * as admin from '../../../admin/mod.ts';
import type { Columns } from '../../../admin/operations/mod.ts';
import { rowsText } from '../../table.ts';
import { withConnection } from '../connection.ts';
import type { Invocation } from '../invocation.ts';

const columns: Columns<admin.RetrySchedule> = {
  BROKER: ({ brokerName }) => brokerName,
  RETRIES: ({ retries }) => String(retries),
  'WAITS BEFORE EACH': ({ waits }) => waits.join(' ') || '-',
  'IN ALL': ({ totalMs }) => showDuration(totalMs),
  THEN: ({ retryQueues }) => (retryQueues > 0 ? 'dead letter' : 'dropped at the first failure'),
};

export async function showRetries(
  invocation: Invocation,
  group: string,
  selection: admin.ClusterSelection,
): Promise<void> {
  const rows = await withConnection(invocation, (it) =>
    admin.describeRetries(it, group, selection),
  );
  invocation.print(rowsText(invocation.form, rows, columns));
  if (rows.some(({ order }) => order)) {
    invocation.note(
      'It consumes in order: its consumers try again themselves, and wait as they like',
    );
  }
  invocation.note(`\`${invocation.gantry} admin group update ${group} --retries N\` changes it`);
  invocation.note(
    'Clients that name a limit themselves keep theirs: those of Java and Node, 16 if nothing else is set',
  );
}

export function showDuration(ms: number): string {
  const minutes = Math.round(ms / 60_000);
  if (minutes < 1) return `${Math.round(ms / 1000)} s`;
  if (minutes < 60) return `${minutes} min`;
  const hours = Math.floor(minutes / 60);
  return hours < 48 ? `${hours} h ${minutes % 60} min` : `${Math.round(hours / 24)} days`;
}
