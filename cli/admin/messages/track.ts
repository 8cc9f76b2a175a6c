/**
 * `gantry admin message track`: what has become of a message in each group. A group that has handed it
 * back has copies of it among its retries or dead letters, on the same broker. Otherwise its offset
 * tells whether it has consumed the message.
 */
import {
  type GroupMembers,
  isOwnGroup,
  MessageSearch,
  type ReceivedMessage,
} from '../../../client/mod.ts';
import { deadLetterTopic, PROPERTY, retryTopic, SCHEDULE_TOPIC } from '../../../protocol/mod.ts';
import type { BrokerProcess } from '../broker-choice.ts';
import type { Invocation } from '../invocation.ts';
import { Masters } from '../masters.ts';
import { type Columns, rowsText } from '../rows.ts';
import { showTime, showTimes } from '../times.ts';
import { showText } from './message-form.ts';
import { requireMessages } from './search.ts';

type TrackState =
  | 'consumed'
  | 'not yet'
  | 'filtered out'
  | 'to be tried again'
  | 'dead letter'
  | 'not known';

interface Track {
  readonly group: string;
  readonly brokerName: string;
  readonly queueId: number;
  readonly queueOffset: number;
  readonly state: TrackState;
  readonly detail: string;
}

const columns: Columns<Track> = {
  GROUP: ({ group }) => group,
  STATE: ({ state }) => state,
  QUEUE: ({ brokerName, queueId }) => `${brokerName}:${queueId}`,
  OFFSET: ({ queueOffset }) => String(queueOffset),
  DETAIL: ({ detail }) => showText(detail || '-'),
};

export async function trackMessage(
  invocation: Invocation,
  id: string,
  { topic }: { readonly topic?: string | undefined },
): Promise<void> {
  const { runtime, nameServers } = invocation;
  await using masters = await Masters.find(invocation, {});
  await using search = MessageSearch.start(runtime, { nameServers });
  const tracks: Track[] = [];
  for (const message of await requireMessages(search, id, topic)) {
    const master = masters.all.find(({ brokerName }) => brokerName === message.brokerName);
    if (master === undefined) continue;
    for (const group of await groupsOf(masters, master, message)) {
      invocation.wait(`Asking for ${group}`);
      const { brokerName, queueId, queueOffset } = message;
      const place = { group, brokerName, queueId, queueOffset };
      tracks.push({ ...place, ...(await trackOf({ masters, master, message, group })) });
    }
  }
  if (tracks.length === 0) invocation.note('No group has consumed anything of its topic yet');
  invocation.print(rowsText(invocation.form, tracks, columns));
}

/** The groups that consume the topic now, or have an offset in it. */
async function groupsOf(
  { direct, inspector }: Masters,
  { address }: BrokerProcess,
  { topic }: ReceivedMessage,
): Promise<string[]> {
  const [asked, offsets] = await Promise.all([
    inspector.groupsOf(address, topic),
    direct.consumerOffsets(address, {}),
  ]);
  const committed = offsets.filter((offset) => offset.topic === topic).map(({ group }) => group);
  // RocketMQ 5.3 names the topic itself among its groups.
  const others = asked.filter((group) => group !== topic || committed.includes(group));
  return [...new Set([...others, ...committed])].filter((group) => !isOwnGroup(group)).toSorted();
}

interface Tracked {
  readonly masters: Masters;
  readonly master: BrokerProcess;
  readonly message: ReceivedMessage;
  readonly group: string;
}

type Outcome = Pick<Track, 'state' | 'detail'>;

async function trackOf(tracked: Tracked): Promise<Outcome> {
  const { group, master, masters, message } = tracked;
  const { topic, queueId, queueOffset } = message;
  const [members, offset = -1] = await Promise.all([
    masters.direct.findMembers(master.address, group, {}),
    masters.direct.findOffset(master.address, { group, topic, queueId }, {}),
  ]);
  if (members?.messageModel === 'BROADCASTING') {
    return {
      state: 'not known',
      detail: 'each member consumes all messages and keeps its own offset',
    };
  }
  // While a message before it is in work, the offset stays, but this one may have failed already.
  const failure = await failureOf(tracked);
  if (failure !== undefined) return failure;
  if (offset <= queueOffset) {
    const ahead = queueOffset - Math.max(0, offset);
    const online = members === undefined ? '; no member is connected' : '';
    const place = ahead === 0 ? 'it is the next one' : `${ahead} messages are before it`;
    return { state: 'not yet', detail: `${place}${online}` };
  }
  const expression = refusing(members, message);
  if (expression !== undefined) return { state: 'filtered out', detail: `it wants ${expression}` };
  return { state: 'consumed', detail: '' };
}

/** The group's expression, if it does not want the message's tag. */
function refusing(
  members: GroupMembers | undefined,
  { tags, topic }: ReceivedMessage,
): string | undefined {
  const found = members?.subscriptions.find((subscription) => subscription.topic === topic);
  if (found === undefined || found.expressionType !== 'TAG') return undefined;
  const wanted = found.expression.split('||').map((tag) => tag.trim());
  const isWanted = wanted.some((tag) => tag === '*' || tag === '' || tag === tags);
  return isWanted ? undefined : found.expression;
}

/** Looks for the copies that the group's broker has made because the message was handed back. */
async function failureOf({
  group,
  master,
  masters,
  message,
}: Tracked): Promise<Outcome | undefined> {
  const { direct, inspector } = masters;
  const copies = async (topic: string): Promise<ReceivedMessage | undefined> =>
    newest(await inspector.findCopies(master, topic, message.messageId));
  const [dead, retried, waiting] = await Promise.all([
    copies(deadLetterTopic(group)),
    copies(retryTopic(group)),
    inspector
      .findCopies(master, SCHEDULE_TOPIC, message.messageId)
      .then((all) => newest(all.filter((copy) => isRetryOf(copy, group)))),
  ]);
  if (dead !== undefined) {
    const detail = `failed ${showTimes(dead.reconsumeTimes)}, given up at ${showTime(dead.storeTimestamp)}`;
    return { state: 'dead letter', detail };
  }
  const retries = retried?.reconsumeTimes ?? 0;
  if (waiting !== undefined && waiting.reconsumeTimes > retries) {
    const detail = `failed ${showTimes(waiting.reconsumeTimes)}, last at ${showTime(waiting.storeTimestamp)}`;
    return { state: 'to be tried again', detail };
  }
  if (retried === undefined) return undefined;
  const place = { group, topic: retried.topic, queueId: retried.queueId };
  const offset = (await direct.findOffset(master.address, place, {})) ?? 0;
  if (offset > retried.queueOffset) return { state: 'consumed', detail: `at retry ${retries}` };
  return { state: 'to be tried again', detail: `failed ${showTimes(retries)}; it is due` };
}

function isRetryOf({ properties }: ReceivedMessage, group: string): boolean {
  return properties.get(PROPERTY.REAL_TOPIC) === retryTopic(group);
}

function newest(copies: readonly ReceivedMessage[]): ReceivedMessage | undefined {
  return copies.toSorted((left, right) => left.storeTimestamp - right.storeTimestamp).at(-1);
}
