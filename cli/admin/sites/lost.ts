/** `gantry admin site lost`, `resend` and `discard`. */
import * as admin from '../../../admin/mod.ts';
import { type LostMessage, RESEND_OUTCOMES } from '../../../protocol/bodies/mod.ts';
import { showText } from '../../../runtime/mod.ts';
import { jsonText, RowStream } from '../../table.ts';
import { withConnection } from '../connection.ts';
import type { Invocation } from '../invocation.ts';

type Consent = (what: string) => Promise<void>;

export async function showLost(invocation: Invocation): Promise<void> {
  await withConnection(invocation, async (connection) => {
    printLosses(invocation, await readLosses(invocation, connection));
  });
}

export async function listLostMessages(invocation: Invocation): Promise<void> {
  const rows = new RowStream<LostMessage & { readonly brokerName: string }>(invocation, {
    STORED: ({ storedMs }) => timeText(storedMs),
    TOPIC: ({ topic }) => topic,
    QUEUE: ({ brokerName, queueId }) => `${brokerName}/${queueId}`,
    KIND: ({ kind }) => kind,
    ID: ({ id }) => id || '-',
    TAGS: ({ tags }) => tags || '-',
    KEYS: ({ keys }) => keys || '-',
  });
  await withConnection(invocation, async (connection) => {
    for (const loss of await readLosses(invocation, connection)) {
      for await (const message of admin.readLostMessages(connection, loss)) {
        rows.add({ brokerName: loss.brokerName, ...message });
      }
    }
  });
}

export async function resendLost(invocation: Invocation, consent: Consent): Promise<void> {
  await withConnection(invocation, async (connection) => {
    const losses = await readLosses(invocation, connection);
    for (const line of losses.flatMap(linesOf)) invocation.note(line);
    if (losses.length > 0) await consent('send these messages to the primary');
    const reports = [];
    for (const loss of losses) {
      const report = { brokerName: loss.brokerName, ...(await admin.resendLoss(connection, loss)) };
      reports.push(report);
      if (invocation.form !== 'json') invocation.print(`${loss.brokerName}: ${reportText(report)}`);
    }
    if (invocation.form === 'json') invocation.print(jsonText(reports));
    const problems = reports.flatMap((it) => it.problems.map((one) => `${it.brokerName}, ${one}`));
    if (problems.length === 0) return;
    throw new admin.AdminError(
      'SiteRefused',
      `Cannot resend all messages: ${problems.join('; ')}. Correct that and repeat the command, or give the rest up with \`${invocation.gantry} admin site discard\``,
    );
  });
}

export async function discardLost(invocation: Invocation, consent: Consent): Promise<void> {
  await withConnection(invocation, async (connection) => {
    const losses = await readLosses(invocation, connection);
    printLosses(invocation, losses);
    if (losses.length === 0) return;
    await consent('remove these messages for good');
    for (const loss of losses) await admin.discardLoss(connection, loss);
    invocation.note('The lost messages are removed');
  });
}

async function readLosses(invocation: Invocation, connection: admin.Connection) {
  const { losses, silent } = await admin.readLosses(connection);
  for (const address of silent) {
    invocation.note(`${address} does not answer: repeat the command when it is back`);
  }
  if (losses.length === 0) {
    invocation.note(
      'No running broker of this site keeps lost messages. The former primary has them, once it has reached the new one',
    );
  }
  return losses;
}

function printLosses(invocation: Invocation, losses: readonly admin.Loss[]): void {
  const plain = losses.map(({ summary, ...loss }) => ({
    ...loss,
    ...summary,
    resent: Object.fromEntries(summary.resent),
    notResent: Object.fromEntries(summary.notResent),
  }));
  const lines = invocation.form === 'json' ? [jsonText(plain)] : losses.flatMap(linesOf);
  for (const line of lines) invocation.print(line);
}

function linesOf({ address, brokerName, others, summary }: admin.Loss): string[] {
  const { changes, damagedBytes, firstMs, hasRecalls, lastMs, notResent, resent } = summary;
  const counted = (counts: typeof resent) => Array.from(counts, ([kind, n]) => `${n} ${kind}`);
  const lists = {
    'kept by': [address, ...others.map((other) => other.address)],
    'to resend': [...counted(resent), ...(hasRecalls ? ['recalls'] : [])],
    'not resent': [...counted(notResent), "consumers' progress", 'rolled-back transactions'],
    'changes to repeat by hand': changes.map((change) => showText(change)),
    damaged: damagedBytes > 0 ? [`${damagedBytes} bytes`] : [],
  };
  return [
    `${brokerName}: stored from ${timeText(firstMs)} to ${timeText(lastMs)}`,
    ...Object.entries(lists).flatMap(([name, items]) =>
      items.length > 0 ? `  ${name}: ${items.join(', ')}` : [],
    ),
  ];
}

function reportText({ counts }: admin.ResendReport): string {
  const parts = Object.entries(RESEND_OUTCOMES).flatMap(([name, { stays, text }]) =>
    name in counts ? `${counts[name]} ${stays ? `kept (${text})` : text}` : [],
  );
  return parts.join(', ') || 'no messages';
}

const timeText = (ms: number): string => new Date(ms).toISOString();
