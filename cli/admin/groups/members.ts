/** `gantry admin group members`. */
import * as admin from '../../../admin/mod.ts';
import type { Columns } from '../../../admin/operations/mod.ts';
import { showText } from '../../../runtime/mod.ts';
import { jsonText, rowsText } from '../../table.ts';
import { withConnection } from '../connection.ts';
import type { Invocation } from '../invocation.ts';
import { showTime } from '../times.ts';

export interface MemberOptions extends admin.ClusterSelection {
  readonly stacks?: boolean | undefined;
}

interface MemberRow extends Omit<admin.MemberReport, 'refusal'> {
  readonly state: string;
}

const memberColumns: Columns<MemberRow> = {
  MEMBER: ({ clientId }) => showText(clientId),
  ADDRESS: ({ address }) => address,
  CLIENT: ({ language, version }) => showText(`${language} ${admin.versionName(version)}`),
  QUEUES: ({ queues }) => (queues === null ? '?' : String(queues)),
  LAG: ({ lag }) => (lag === null ? '?' : String(lag)),
  'FAILED IN 1 H': ({ work }) => {
    return work.length === 0 ? '-' : String(work.reduce((sum, { failed }) => sum + failed, 0));
  },
  STATE: ({ state }) => showText(state),
};

const queueColumns: Columns<admin.QueueAssignment> = {
  TOPIC: ({ topic }) => topic,
  QUEUE: ({ brokerName, queueId }) => `${brokerName}:${queueId}`,
  LAG: ({ lag }) => String(lag),
  'IN WORK': ({ unfinished }) => String(unfinished ?? '-'),
  'LAST CONSUMED': ({ lastConsumeTimestamp }) => showTime(lastConsumeTimestamp ?? 0),
  MEMBER: ({ clientId, isHanging }) => {
    return clientId === null ? 'nobody' : `${showText(clientId)}${isHanging ? ', hangs' : ''}`;
  },
};

export async function showMembers(
  invocation: Invocation,
  group: string,
  { cluster, stacks: withStacks = false }: MemberOptions,
): Promise<void> {
  const report = await withConnection(invocation, (it) =>
    admin.describeMembers(it, group, { cluster, withStacks }),
  );
  const { queues } = report;
  const members = report.members.map(memberRow);
  if (invocation.form === 'json') {
    invocation.print(jsonText({ group, members, queues }));
    return;
  }
  if (members.length === 0) invocation.note(`No member of ${group} is connected`);
  const sections = [
    ...(members.length === 0 ? [] : [rowsText('table', members, memberColumns)]),
    ...(queues.length === 0 ? [] : [rowsText('table', queues, queueColumns)]),
    ...members.flatMap(stackText),
  ];
  invocation.print(sections.join('\n\n'));
  if (!withStacks && members.some(({ isHanging }) => isHanging === true)) {
    invocation.note('--stacks shows what the threads of members in Java do');
  }
}

function memberRow({ refusal, stacks, ...member }: admin.MemberReport): MemberRow {
  if (member.isHanging === null) {
    const state = refusal === null ? 'no answer' : `does not say: ${refusal}`;
    return { ...member, stacks, state };
  }
  return { ...member, state: member.isHanging ? 'hangs: see the queues' : 'works', stacks };
}

function stackText({ clientId, stacks }: MemberRow): string[] {
  if (stacks === null) return [];
  const lines = stacks.split(/\r?\n/).map((line) => showText(line.replaceAll('\t', '  ')));
  return [`Stacks of ${showText(clientId)}:\n${lines.join('\n')}`];
}
