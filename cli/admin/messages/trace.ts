/** `gantry admin message trace`. */

import * as admin from '../../../admin/mod.ts';
import type { Columns } from '../../../admin/operations/mod.ts';
import { TRACE_TOPIC } from '../../../protocol/mod.ts';
import { CommandError } from '../../../runtime/command/mod.ts';
import { showText } from '../../../runtime/mod.ts';
import { rowsText } from '../../table.ts';
import { withConnection } from '../connection.ts';
import type { Invocation } from '../invocation.ts';
import { showTime } from '../times.ts';

interface StepRow {
  readonly timestamp: number;
  readonly client: 'producer' | 'consumer';
  readonly group: string;
  readonly event: string;
  /** Null if nothing was measured. */
  readonly costMs: number | null;
}

const columns: Columns<StepRow> = {
  WHEN: ({ timestamp }) => showTime(timestamp),
  WHO: ({ client, group }) => showText(`${client} ${group}`),
  WHAT: ({ event }) => showText(event),
  TOOK: ({ costMs }) => (costMs === null ? '-' : `${costMs} ms`),
};

export async function traceMessage(
  invocation: Invocation,
  id: string,
  { traceTopic = TRACE_TOPIC }: { readonly traceTopic?: string | undefined },
): Promise<void> {
  const steps = await withConnection(invocation, (it) =>
    admin.traceMessage(it, { id, traceTopic }),
  );
  if (steps.length === 0) {
    const message = `Topic "${traceTopic}" has no trace of message ${id}: clients write one only if they are told to, up to 5 s later, and by the id that the producer made`;
    throw new CommandError('NotFound', message);
  }
  invocation.print(rowsText(invocation.form, steps.map(stepRow), columns));
}

export function stepRow(step: admin.TraceStep): StepRow {
  if (step.kind === 'begun') return consumeRow(step);
  const row = {
    timestamp: step.timestamp,
    client: 'producer',
    group: step.group,
    costMs: null,
  } as const;
  switch (step.kind) {
    case 'sent': {
      const { costMs, isSuccess, storeHost, topic } = step;
      const event = isSuccess
        ? `sent it to ${topic} at ${storeHost}`
        : `could not send it to ${topic}`;
      return { ...row, event, costMs };
    }
    case 'ended': {
      const why = step.isAnswer ? ', when the broker asked' : '';
      return { ...row, event: `ended its transaction: ${step.state}${why}` };
    }
    case 'recalled':
      return { ...row, event: step.isSuccess ? 'took it back' : 'could not take it back' };
  }
}

function consumeRow({ group, retries, timestamp, end }: admin.ConsumeStep): StepRow {
  const retry = retries === 0 ? '' : `, retry ${retries}`;
  const row = { timestamp, client: 'consumer', group } as const;
  if (end === undefined) {
    const event = `began${retry}; it is still at work, or ended without a word`;
    return { ...row, event, costMs: null };
  }
  const event = end.isSuccess ? `consumed it${retry}` : `failed${retry}: ${end.outcome}`;
  return { ...row, event, costMs: end.costMs };
}
