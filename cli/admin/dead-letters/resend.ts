/** `gantry admin dead-letter send`: asks for confirmation, then prints a row for each letter. */

import * as admin from '../../../admin/mod.ts';
import type { Columns } from '../../../admin/operations/mod.ts';
import { CommandError } from '../../../command/mod.ts';
import { showText } from '../../../runtime/mod.ts';
import { RowStream } from '../../table.ts';
import type { Consent } from '../command-table.ts';
import { withConnection } from '../connection.ts';
import type { Invocation } from '../invocation.ts';

/** Either `ids`, or `all`, or a filter. */
export interface Selection extends admin.DeadLetterFilter {
  readonly ids: readonly string[];
  readonly all?: boolean | undefined;
  readonly trustOrigin?: string | undefined;
}

const CONTINUE_ADVICE = 'The same command goes on from there, and sends none twice';

const columns: Columns<ReturnType<typeof resultRow>> = {
  'MESSAGE ID': ({ messageId }) => showText(messageId),
  TOPIC: ({ topic }) => showText(topic),
  OUTCOME: ({ outcome }) => outcome,
  DETAIL: ({ detail }) => showText(detail),
};

export async function sendDeadLetters(
  invocation: Invocation,
  group: string,
  options: Selection,
  consent: Consent,
): Promise<void> {
  const selection = { ...requireSelection(options), trustedOrigin: options.trustOrigin };
  await withConnection(invocation, async (connection) => {
    const preview = await admin.previewResend(connection, group, selection);
    invocation.stopWaiting();
    const topics = preview.topics.map((topic) => showText(topic)).join(', ');
    await consent(
      preview.countMax === 1
        ? `send a dead letter of ${group} again, to every group that consumes ${topics}`
        : `send up to ${preview.countMax} dead letters of ${group} again, to every group that consumes ${topics}`,
    );
    const signal = invocation.interruption();
    await printResults(invocation, admin.applyResend(connection, preview, signal), signal);
  });
}

function requireSelection({
  ids,
  all = false,
  from,
  to,
  topic,
}: Selection): admin.DeadLetterSelection {
  const isFiltered = from !== undefined || to !== undefined || topic !== undefined;
  if (Number(ids.length > 0) + Number(all) + Number(isFiltered) !== 1) {
    const message = 'Say which to send: their ids, or --all, or some by --topic, --from and --to';
    throw new CommandError('Usage', message);
  }
  return ids.length > 0 ? { ids } : { from, to, topic };
}

async function printResults(
  invocation: Invocation,
  results: AsyncIterable<admin.ResendResult>,
  signal: AbortSignal,
): Promise<void> {
  const rows = new RowStream(invocation, columns);
  const counts = { sent: 0, skipped: 0, refused: 0 };
  const summary = (): string =>
    `${counts.sent} sent again, ${counts.skipped} skipped, ${counts.refused} refused`;
  try {
    for await (const result of results) {
      counts[result.outcome]++;
      rows.add(resultRow(result));
    }
  } catch (error) {
    throw withSummary(error, summary());
  }
  if (signal.aborted) {
    throw new CommandError('Interrupted', `${summary()}, then: Ctrl-C\n${CONTINUE_ADVICE}`);
  }
  if (counts.refused > 0) throw new CommandError('Rejected', summary());
  invocation.note(summary());
}

function withSummary(error: unknown, summary: string): unknown {
  if (!(error instanceof admin.AdminError)) return error;
  const message =
    error.code === 'ResendUnconfirmed'
      ? `${summary}, then: ${error.message}\n${CONTINUE_ADVICE}`
      : `${summary}, then stopped: ${error.message}`;
  return new admin.AdminError(error.code, message, { cause: error });
}

function resultRow(result: admin.ResendResult) {
  const { messageId, topic, outcome } = result;
  return { messageId, topic, outcome, detail: showDetail(result) };
}

function showDetail(result: admin.ResendResult): string {
  switch (result.outcome) {
    case 'sent': {
      const { queue, queueOffset } = result.copy;
      return `${queue.brokerName}:${queue.queueId}, offset ${queueOffset}`;
    }
    case 'skipped':
      return 'it was sent again before';
    case 'refused':
      return result.reason;
  }
}
