/** `gantry admin group describe`. */
import * as admin from '../../../admin/mod.ts';
import type { Columns } from '../../../admin/operations/mod.ts';
import { groupColumnsOf } from '../../../admin/operations/mod.ts';
import type { GroupMember } from '../../../client/mod.ts';
import { showText } from '../../../runtime/mod.ts';
import { jsonText, rowsText, table } from '../../table.ts';
import { withConnection } from '../connection.ts';
import type { Invocation } from '../invocation.ts';
import { liteLagText } from '../lite/lite-topics.ts';
import { showTime } from '../times.ts';
import { progressColumns } from './progress.ts';

const topicColumns: Columns<admin.TopicLag> = {
  TOPIC: ({ topic }) => topic,
  SUBSCRIPTION: ({ subscription }) => subscription ?? '-',
  LAG: ({ lag }) => String(lag),
  'LAST CONSUMED': ({ lastTimestamp }) => showTime(lastTimestamp),
};

const memberColumns: Columns<GroupMember> = {
  MEMBER: ({ clientId }) => clientId,
  ADDRESS: ({ address }) => address,
  LANGUAGE: ({ language }) => language,
  VERSION: ({ version }) => admin.versionName(version),
};

export async function describeGroup(
  invocation: Invocation,
  group: string,
  selection: admin.ClusterSelection,
): Promise<void> {
  const { found, diagnosis } = await withConnection(invocation, async (it) => ({
    found: await admin.describeGroup(it, group, selection),
    diagnosis: await admin.diagnoseGroup(it, group, selection),
  }));
  const { verdicts, lagMs, inPerSecond, outPerSecond, gaps } = diagnosis;
  if (invocation.form === 'json') {
    invocation.print(jsonText({ ...found, verdicts, lagMs, inPerSecond, outPerSecond, gaps }));
    return;
  }
  // Print the verdicts last, so that they stay visible below a long list of queues.
  invocation.print([descriptionText(found), ...verdicts.map(verdictText)].join('\n\n'));
  for (const { brokerName, error } of gaps) {
    invocation.note(`The verdicts are without ${brokerName}: ${error}`);
  }
}

/** Escapes the texts, because they contain client ids and filters, which anyone may choose. */
export function verdictText({ severity, summary, advice }: admin.Finding): string {
  return `${severity.toUpperCase()}: ${showText(summary)}\n  ${showText(advice)}`;
}

function descriptionText(description: admin.GroupDescription): string {
  const { group, isOnline, messageModel, lag, tps, settings, topics, members, queues } =
    description;
  const delivery = messageModel === 'BROADCASTING' ? 'to every member' : 'to one member each';
  const summary = [
    ['state', isOnline ? 'online' : 'offline: no member is connected'],
    ...(isOnline ? [['messages go', delivery]] : []),
    ['behind', `${lag} messages, at ${tps.toFixed(1)}/s`],
  ];
  return [
    table(['group', group], summary),
    rowsText('table', settings, groupColumnsOf(settings)),
    ...(topics.length === 0 ? [] : [rowsText('table', topics, topicColumns)]),
    ...(members.length === 0 ? [] : [rowsText('table', members, memberColumns)]),
    ...(queues.length === 0 ? [] : [rowsText('table', queues, progressColumns)]),
    ...(description.lite === undefined ? [] : [liteLagText(description.lite)]),
  ].join('\n\n');
}
