/** `gantry admin topic rates`. */
import * as admin from '../../../admin/mod.ts';
import type { Columns } from '../../../admin/operations/mod.ts';
import { rowsText } from '../../table.ts';
import { withConnection } from '../connection.ts';
import type { Invocation } from '../invocation.ts';

const columns: Columns<admin.TopicRates> = {
  TOPIC: ({ topic }) => topic,
  'IN/S': ({ inPerSecond }) => inPerSecond.toFixed(1),
  'IN 24 H': ({ inLastDay }) => String(inLastDay),
  GROUP: ({ group }) => group ?? '-',
  'OUT/S': ({ outPerSecond }) => outPerSecond.toFixed(1),
  'OUT 24 H': ({ outLastDay }) => String(outLastDay),
};

export async function showRates(
  invocation: Invocation,
  { all, topic }: { readonly topic?: string | undefined; readonly all?: boolean | undefined },
): Promise<void> {
  const query = { topic, includeIdle: all };
  const rates = await withConnection(invocation, (it) => admin.readTopicRates(it, query));
  if (rates.length === 0) {
    invocation.note('No traffic was counted in the last day; --all shows all topics');
  }
  invocation.print(rowsText(invocation.form, rates, columns));
}
