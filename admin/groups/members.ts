/**
 * Which member of a group consumes which queues, and whether a member hangs. Only the members know
 * this, so a broker forwards the question to each of them.
 */
import {
  type AssignedQueue,
  type GroupMember,
  type GroupMembers,
  type MemberState,
  type MessageQueue,
  RemoteRefusal,
  type TopicConsumeStats,
} from '../../client/mod.ts';
import {
  type ConsumerVersion,
  findCanaryRule,
  versionOfClient,
} from '../../protocol/bodies/mod.ts';
import { isRetryTopic } from '../../protocol/mod.ts';
import { NetworkError } from '../../runtime/mod.ts';
import {
  type BrokerProcess,
  type ClusterSelection,
  lookUpMasters,
  type Masters,
} from '../brokers/masters.ts';
import type { Connection } from '../connection.ts';
import { type Canary, queuesByVersion, readCanaryOn, sumCanary } from './canary-state.ts';
import { type GroupOnMaster, requireGroup } from './configs.ts';
import { type QueueLag, readGroupLag, sumLag } from './lag.ts';

/** RocketMQ's limit: a member hangs if it holds messages and has finished none for this long. */
export const HANG_MS = 60_000;
/** A Java client truncates the group name to this length in the names of its threads. */
const THREAD_GROUP_LENGTH_MAX = 100;

export interface MembersQuery extends ClusterSelection {
  /** Also asks for the stack traces of threads, which Java clients provide. */
  readonly withStacks?: boolean | undefined;
}

export interface MembersReport {
  readonly group: string;
  /** Sorted by client id. */
  readonly members: readonly MemberReport[];
  /** A queue that a canary member consumes is listed a second time, with the canary's lag. */
  readonly queues: readonly QueueAssignment[];
}

export interface MemberReport extends GroupMember {
  /** Number of queues. This field and the next three are null if the member sent no report. */
  readonly queues: number | null;
  readonly lag: number | null;
  readonly startTimestamp: number | null;
  readonly isHanging: boolean | null;
  /** The member's successes and failures by topic. Empty if the member does not count them. */
  readonly work: readonly TopicConsumeStats[];
  readonly stacks: string | null;
  /** Why the member or its broker refused to report. Null if neither refused. */
  readonly refusal: string | null;
}

export interface QueueAssignment extends MessageQueue {
  /** Null if no member reports the queue. */
  readonly clientId: string | null;
  readonly lag: number;
  /** Messages that the member has fetched and not finished. */
  readonly unfinished: number | null;
  readonly lastConsumeTimestamp: number | null;
  readonly isHanging: boolean;
}

interface ConnectedMember {
  readonly master: BrokerProcess;
  readonly member: GroupMember;
}

interface Answer {
  readonly member: GroupMember;
  readonly state?: MemberState;
  readonly refusal?: string;
}

export async function describeMembers(
  connection: Connection,
  group: string,
  { withStacks = false, ...selection }: MembersQuery = {},
): Promise<MembersReport> {
  const masters = await lookUpMasters(connection, selection);
  const canary = await findCanary(
    masters,
    await requireGroup(masters, group, 'show the members of'),
  );
  const connected = await connectedMembers(masters, group);
  connection.onProgress(`Asking ${connected.length} members`);
  const [lag, answers] = await Promise.all([
    readGroupLag(connection, group),
    Promise.all(connected.map((one) => askMember(connection, one, { group, withStacks }))),
  ]);
  const byVersion = queuesByVersion(canary, lag.queues);
  const assign = (version: ConsumerVersion): QueueAssignment[] => {
    const own = answers.filter(
      ({ member }) => versionOfClient(canary?.rule ?? undefined, member.clientId) === version,
    );
    return assignmentsOf(byVersion[version], own, connection.runtime.clock.wallMs());
  };
  const queues = [...assign('stable'), ...assign('canary').filter((it) => it.clientId !== null)];
  return { group, members: answers.map((answer) => reportOf(answer, queues)), queues };
}

export async function readConnections(
  masters: Masters,
  group: string,
): Promise<(GroupMembers & { readonly master: BrokerProcess })[]> {
  const found = await masters.askAll(async (master) => {
    const members = await masters.direct.findMembers(master.address, group);
    return members === undefined ? [] : [{ ...members, master }];
  });
  return found.flat();
}

/** The retries of a paused topic wait too. */
export function isPaused(
  state: Pick<MemberState, 'pausedTopics'> | null | undefined,
  { topic }: { readonly topic: string },
): boolean {
  const paused = state?.pausedTopics;
  return paused !== undefined && (paused.includes(topic) || isRetryTopic(topic));
}

export function isHanging(
  { unfinished, lastConsumeTimestamp }: Pick<AssignedQueue, 'unfinished' | 'lastConsumeTimestamp'>,
  nowMs: number,
): boolean {
  return unfinished > 0 && nowMs - lastConsumeTimestamp > HANG_MS;
}

/**
 * Moves the message handlers' threads to the front of a thread dump. A Java client lists all its
 * threads, unsorted, with an empty line after each.
 */
export function withHandlersFirst(stacks: string, group: string): string {
  const prefix = `ConsumeMessageThread_${group.slice(0, THREAD_GROUP_LENGTH_MAX)}_`;
  const rankOf = (thread: string): number =>
    thread.startsWith(prefix) && /^\d+(?:\s|TID)/.test(thread.slice(prefix.length)) ? 0 : 1;
  const threads = stacks.split(/(?<=\n\r?\n)/);
  return threads.toSorted((left, right) => rankOf(left) - rankOf(right)).join('');
}

async function findCanary(
  masters: Masters,
  onMasters: readonly GroupOnMaster[],
): Promise<Canary | undefined> {
  const asked = onMasters.flatMap(({ master, config }) =>
    config && findCanaryRule(config)
      ? [readCanaryOn(masters, master, config.groupName, config)]
      : [],
  );
  return sumCanary((await Promise.all(asked)).filter(({ state }) => state !== undefined));
}

async function connectedMembers(masters: Masters, group: string): Promise<ConnectedMember[]> {
  const byId = new Map<string, ConnectedMember>();
  for (const { master, members } of await readConnections(masters, group)) {
    for (const member of members) byId.set(member.clientId, { master, member });
  }
  return [...byId.values()].toSorted((left, right) =>
    left.member.clientId.localeCompare(right.member.clientId),
  );
}

async function askMember(
  { inspector }: Connection,
  { master, member }: ConnectedMember,
  { group, withStacks }: { readonly group: string; readonly withStacks: boolean },
): Promise<Answer> {
  const who = { group, clientId: member.clientId };
  try {
    const state = await inspector.memberState(master.address, who, { withStacks });
    const stacks = state.stacks && withHandlersFirst(state.stacks, group);
    return { member, state: { ...state, stacks } };
  } catch (error) {
    if (error instanceof NetworkError) return { member };
    if (error instanceof RemoteRefusal) return { member, refusal: error.remark || error.message };
    throw error;
  }
}

function assignmentsOf(
  queues: readonly QueueLag[],
  answers: readonly Answer[],
  nowMs: number,
): QueueAssignment[] {
  const owners = new Map<string, AssignedQueue & { clientId: string; isPaused: boolean }>();
  for (const { member, state } of answers) {
    for (const held of state?.queues ?? []) {
      owners.set(keyOf(held), {
        ...held,
        clientId: member.clientId,
        isPaused: isPaused(state, held),
      });
    }
  }
  return queues.map((queue) => {
    const { brokerName, queueId, topic, lag } = queue;
    const owner = owners.get(keyOf(queue));
    return {
      topic,
      brokerName,
      queueId,
      clientId: owner?.clientId ?? null,
      lag,
      unfinished: owner?.unfinished ?? null,
      lastConsumeTimestamp: owner?.lastConsumeTimestamp ?? null,
      isHanging: owner?.isPaused === false && isHanging(owner, nowMs),
    };
  });
}

function reportOf(
  { member, refusal, state }: Answer,
  all: readonly QueueAssignment[],
): MemberReport {
  if (state === undefined) {
    const unknown = { queues: null, lag: null, startTimestamp: null, isHanging: null };
    return { ...member, ...unknown, work: [], stacks: null, refusal: refusal ?? null };
  }
  const own = all.filter(({ clientId }) => clientId === member.clientId);
  return {
    ...member,
    queues: state.queues.length,
    lag: sumLag(own),
    startTimestamp: state.startTimestamp,
    isHanging: own.some((queue) => queue.isHanging),
    work: state.work,
    stacks: state.stacks ?? null,
    refusal: null,
  };
}

function keyOf({ brokerName, queueId, topic }: MessageQueue): string {
  return `${topic}@${brokerName}:${queueId}`;
}

// Clients send their version as an index into RocketMQ's list of versions.

/** The index of RocketMQ 3.9. From this index on, each release has two entries: snapshot and final. */
const FIRST_REGULAR = 194;

/** Returns a name such as `4.9.4`, or the plain number for versions before 3.9. */
export function versionName(version: number): string {
  if (version < FIRST_REGULAR) return String(version);
  const index = version - 32;
  const minor = Math.floor(index / 20) + 1;
  const name = `${3 + Math.floor(minor / 10)}.${minor % 10}.${Math.floor((index % 20) / 2)}`;
  return index % 2 === 0 ? `${name}-SNAPSHOT` : name;
}
