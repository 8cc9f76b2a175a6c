/** `gantry admin site`. */
import * as admin from '../../../admin/mod.ts';
import { jsonText, rowsText } from '../../table.ts';
import { withConnection } from '../connection.ts';
import type { Invocation } from '../invocation.ts';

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
