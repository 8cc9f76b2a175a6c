/** `gantry admin site …`, for a cluster with two sites. A command acts on the site of its name servers. */
import * as admin from '../../admin/mod.ts';
import { type LostMessage, RESEND_OUTCOMES } from '../../protocol/bodies/mod.ts';
import { showText } from '../../runtime/mod.ts';
import { jsonText, RowStream, rowsText } from '../table.ts';
import { type CommandTable, command, flag } from './command-table.ts';
import { withConnection } from './connection.ts';
import type { Invocation } from './invocation.ts';

export const siteCommands: CommandTable = {
  status: command({
    doc: 'show the role of this site in each group, and how current the standby is',
    isWatched: true,
    run: showSite,
  }),
  drill: command({
    doc: 'check that the standby could take over now; changes nothing',
    run: drill,
  }),
  switchover: command({
    doc: 'make this site the primary and the other one the standby, without losing a message',
    run: switchOver,
  }),
  promote: command({
    doc: 'make this site the primary after the other one is lost; shows first what would be lost',
    asks: true,
    run: (it, _, consent) => promote(it, consent),
  }),
  lost: command({
    doc: 'show what this site has kept because the other one lacked it when it was promoted',
    options: { messages: flag('--messages', 'list each message') },
    run: (it, { messages }) => (messages ? listLostMessages(it) : showLost(it)),
  }),
  resend: command({
    doc: 'send the lost messages of this site to the primary, each once: after an interruption the same command goes on',
    asks: true,
    run: (it, _, consent) => resendLost(it, consent),
  }),
  discard: command({
    doc: 'remove the lost messages of this site without sending them',
    asks: true,
    run: (it, _, consent) => discardLost(it, consent),
  }),
};

export async function showSite(invocation: Invocation): Promise<void> {
  await withConnection(invocation, async (connection) => {
    printGroups(invocation, await admin.readSiteGroups(connection));
  });
}

export async function drill(invocation: Invocation): Promise<void> {
  await withConnection(invocation, async (connection) => {
    const groups = await admin.readSiteGroups(connection);
    printGroups(invocation, groups);
    const names = groups.flatMap((it) => (problemsOf(it).length > 0 ? it.brokerName : []));
    if (names.length > 0) {
      throw new admin.AdminError('SiteRefused', `The standby is not ready in ${names.join(', ')}`);
    }
    invocation.note('The standby could take over all these groups');
  });
}

export async function switchOver(invocation: Invocation): Promise<void> {
  await withConnection(invocation, async (connection) => {
    const moved = await admin.switchOver(connection);
    if (invocation.form === 'json') invocation.print(jsonText({ moved }));
    invocation.note(resultText(moved));
  });
}

export async function promote(
  invocation: Invocation,
  consent: (what: string) => Promise<void>,
): Promise<void> {
  await withConnection(invocation, async (connection) => {
    const preview = await admin.previewPromotion(connection);
    const names = preview.flatMap(({ brokerName, elected }) => (elected ? brokerName : []));
    const lines = preview.map((group) => `${group.brokerName}: ${previewText(group)}`);
    invocation.print(invocation.form === 'json' ? jsonText(preview) : lines.join('\n'));
    if (names.length > 0) await consent(`make this site the primary of ${names.join(', ')}`);
    await admin.applyPromotion(connection, preview);
    invocation.note(resultText(names));
  });
}

function printGroups(invocation: Invocation, groups: readonly admin.SiteGroup[]): void {
  invocation.print(
    rowsText(invocation.form, groups, {
      GROUP: ({ brokerName }) => brokerName,
      'THIS SITE': ({ role }) => role,
      'STANDBY COMPLETE UNTIL': ({ completeUntilMs: ms }) => (ms ? timeText(ms) : '-'),
      'BYTES BEHIND': ({ behindBytes }) => String(behindBytes ?? '-'),
      PROBLEMS: (group) => problemsOf(group).join('; ') || '-',
    }),
  );
  for (const { brokerName, elected, lostMessages = 0 } of groups) {
    if (lostMessages > 0) {
      const advice = `see \`${invocation.gantry} admin site lost\``;
      invocation.note(`${brokerName}: this site keeps ${lostMessages} lost messages: ${advice}`);
    }
    if (elected?.missed === undefined) continue;
    const { bytes, fromMs, untilMs } = elected.missed;
    const times = `from ${timeText(fromMs)} to ${timeText(untilMs)}`;
    invocation.note(`${brokerName}: ${bytes} bytes ${times} expired before this site copied them`);
  }
}

function problemsOf({ differences = [], obstacles }: admin.SiteGroup): string[] {
  return [...obstacles, ...differences];
}

function previewText(group: admin.SiteGroup): string {
  const { differences = [], elected, obstacles } = group;
  if (elected === undefined) return `cannot be promoted: ${obstacles.join('; ')}.`;
  const isServed = elected.peerAddress !== undefined && elected.peer?.isServing === true;
  const notes = [
    ...elected.own.obstacles.map((obstacle) => `this site ${obstacle}`),
    ...differences,
    ...(isServed
      ? [
          'the other site answered a moment ago: if it runs, `gantry admin site switchover` loses nothing',
        ]
      : []),
  ];
  return [lossText(group), ...notes].join('\n  - ');
}

function lossText({ behindBytes = 0, completeUntilMs, role }: admin.SiteGroup): string {
  if (role === 'waiting') {
    return 'this site goes on with its own log. If that was restored or has lost its end, what only the standby has is lost. If the other site was promoted, it stays the primary, and what this site takes from now on is set aside.';
  }
  if (completeUntilMs === undefined) {
    return 'this site has no complete copy of what the other one wrote last: any message, topic or user from there may be lost.';
  }
  const known = behindBytes > 0 ? `, at least ${behindBytes} bytes` : '';
  return `all that was acknowledged after ${timeText(completeUntilMs)} may be lost${known}.`;
}

function resultText(names: readonly string[]): string {
  return `This site is the primary ${names.length === 0 ? 'already' : `of ${names.join(', ')}`}`;
}

const timeText = (ms: number): string => new Date(ms).toISOString();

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
