/**
 * `gantry admin group members`: who consumes which queues of a group, how far behind each queue is,
 * and who hangs. Brokers do not know that: they ask the members themselves.
 */
import {
  type GroupMember,
  type HeldQueue,
  type MemberState,
  type MessageQueue,
  type QueueProgress,
  RemoteRefusal,
  type TopicWork,
} from '../../../client/mod.ts';
import { NetworkError } from '../../../runtime/mod.ts';
import type { BrokerProcess } from '../broker-choice.ts';
import { type GroupOptions, requirePlaces } from '../group-places.ts';
import type { Invocation } from '../invocation.ts';
import { Masters } from '../masters.ts';
import { showText } from '../messages/message-form.ts';
import { type Columns, rowsText } from '../rows.ts';
import { showTime } from '../times.ts';
import { showVersion } from './description.ts';
import { lagOf } from './progress.ts';

/** RocketMQ's own limit: with messages at hand and none finished for so long, a member hangs. */
const HANG_MS = 60_000;

export interface MemberOptions extends GroupOptions {
  readonly stacks?: boolean | undefined;
}

interface MemberRow extends GroupMember {
  /** Null if the member did not say. */
  readonly queues: number | null;
  readonly lag: number | null;
  readonly startTimestamp: number | null;
  readonly isHanging: boolean | null;
  /** What it consumed and failed, by topic; empty if it does not count that. */
  readonly work: readonly TopicWork[];
  readonly state: string;
  readonly stacks: string | null;
}

interface QueueRow {
  readonly topic: string;
  readonly brokerName: string;
  readonly queueId: number;
  /** Null if nobody says that it has the queue. */
  readonly clientId: string | null;
  readonly lag: number;
  /** Messages that the member has fetched and not finished. */
  readonly unfinished: number | null;
  readonly lastConsumeTimestamp: number | null;
  readonly isHanging: boolean;
}

const memberColumns: Columns<MemberRow> = {
  MEMBER: ({ clientId }) => showText(clientId),
  ADDRESS: ({ address }) => address,
  CLIENT: ({ language, version }) => showText(`${language} ${showVersion(version)}`),
  QUEUES: ({ queues }) => (queues === null ? '?' : String(queues)),
  LAG: ({ lag }) => (lag === null ? '?' : String(lag)),
  'FAILED IN 1 H': ({ work }) => {
    return work.length === 0 ? '-' : String(work.reduce((sum, { failed }) => sum + failed, 0));
  },
  STATE: ({ state }) => showText(state),
};

const queueColumns: Columns<QueueRow> = {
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
  { stacks: withStacks = false, ...options }: MemberOptions,
): Promise<void> {
  await using masters = await Masters.find(invocation, options);
  await requirePlaces(masters, group, 'show the members of');
  const found = await findMembers(masters, group);
  invocation.wait(`Asking ${found.length} members`);
  const [{ queues: progress }, answers] = await Promise.all([
    masters.admin.consumerProgress(group),
    Promise.all(found.map((one) => ask(masters, { ...one, group, withStacks }))),
  ]);
  const nowMs = invocation.runtime.clock.wallMs();
  const queues = queueRows(progress, answers, nowMs);
  const members = answers.map((answer) => memberRow(answer, queues));
  if (invocation.form === 'json') {
    invocation.print(JSON.stringify({ group, members, queues }, undefined, 2));
    return;
  }
  if (members.length === 0) invocation.note(`No member of ${group} is connected`);
  const sections = [
    ...(members.length === 0 ? [] : [rowsText('table', members, memberColumns)]),
    ...(queues.length === 0 ? [] : [rowsText('table', queues, queueColumns)]),
    ...members.flatMap(stackText),
  ];
  invocation.print(sections.join('\n\n'));
  if (!withStacks && members.some(({ isHanging: hangs }) => hangs === true)) {
    invocation.note('--stacks shows what the threads of members in Java do');
  }
}

interface Connected {
  readonly master: BrokerProcess;
  readonly member: GroupMember;
}

/** Each member once, with a master that it is connected to. */
async function findMembers(masters: Masters, group: string): Promise<Connected[]> {
  const found = await masters.ask(async (master) => {
    const members = await masters.direct.findMembers(master.address, group, {});
    return (members?.members ?? []).map((member) => ({ master, member }));
  });
  const byId = new Map(found.flat().map((one) => [one.member.clientId, one]));
  return [...byId.values()].toSorted((left, right) =>
    left.member.clientId.localeCompare(right.member.clientId),
  );
}

interface Answer {
  readonly member: GroupMember;
  readonly state: MemberState | undefined;
  /** Why there is no state. */
  readonly silence?: string;
}

async function ask(
  { inspector }: Masters,
  asked: Connected & { readonly group: string; readonly withStacks: boolean },
): Promise<Answer> {
  const { group, master, member, withStacks } = asked;
  const who = { group, clientId: member.clientId };
  try {
    return { member, state: await inspector.memberState(master.address, who, { withStacks }) };
  } catch (error) {
    if (error instanceof NetworkError) return { member, state: undefined, silence: 'no answer' };
    if (!(error instanceof RemoteRefusal)) throw error;
    return { member, state: undefined, silence: `does not say: ${error.remark || error.message}` };
  }
}

function queueRows(
  progress: readonly QueueProgress[],
  answers: readonly Answer[],
  nowMs: number,
): QueueRow[] {
  const holders = new Map<string, { readonly clientId: string; readonly held: HeldQueue }>();
  for (const { member, state } of answers) {
    for (const held of state?.queues ?? []) {
      holders.set(nameOf(held), { clientId: member.clientId, held });
    }
  }
  return progress.map((queue) => {
    const { brokerName, queueId, topic } = queue;
    const holder = holders.get(nameOf(queue));
    return {
      topic,
      brokerName,
      queueId,
      clientId: holder?.clientId ?? null,
      lag: lagOf([queue]),
      unfinished: holder?.held.unfinished ?? null,
      lastConsumeTimestamp: holder?.held.lastConsumeTimestamp ?? null,
      isHanging: holder !== undefined && isHanging(holder.held, nowMs),
    };
  });
}

/** Whether a member has messages of a queue and has finished none for a minute. */
export function isHanging(
  { unfinished, lastConsumeTimestamp }: Pick<HeldQueue, 'unfinished' | 'lastConsumeTimestamp'>,
  nowMs: number,
): boolean {
  return unfinished > 0 && nowMs - lastConsumeTimestamp > HANG_MS;
}

function memberRow({ member, silence, state }: Answer, all: readonly QueueRow[]): MemberRow {
  if (state === undefined) {
    const nothing = {
      queues: null,
      lag: null,
      startTimestamp: null,
      isHanging: null,
      work: [],
      stacks: null,
    };
    return { ...member, ...nothing, state: silence ?? 'no answer' };
  }
  const own = all.filter(({ clientId }) => clientId === member.clientId);
  const hanging = own.filter((queue) => queue.isHanging);
  return {
    ...member,
    queues: state.queues.length,
    lag: own.reduce((sum, { lag }) => sum + lag, 0),
    startTimestamp: state.startTimestamp,
    isHanging: hanging.length > 0,
    work: state.work,
    state: hanging.length === 0 ? 'works' : `hangs: see the queues`,
    stacks: state.stacks ?? null,
  };
}

function stackText({ clientId, stacks }: MemberRow): string[] {
  if (stacks === null) return [];
  const lines = stacks.split(/\r?\n/).map((line) => showText(line.replaceAll('\t', '  ')));
  return [`Stacks of ${showText(clientId)}:\n${lines.join('\n')}`];
}

function nameOf({ brokerName, queueId, topic }: MessageQueue): string {
  return `${topic}@${brokerName}:${queueId}`;
}
