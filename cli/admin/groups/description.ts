/** `gantry admin group describe`: a group's members, subscriptions and progress. */
import type { GroupMember, GroupSubscription, QueueProgress } from '../../../client/mod.ts';
import { table } from '../../output.ts';
import { type GroupOptions, requirePlaces } from '../group-places.ts';
import type { Invocation } from '../invocation.ts';
import { Masters } from '../masters.ts';
import { showText } from '../messages/message-form.ts';
import { type Columns, rowsText } from '../rows.ts';
import { showTime } from '../times.ts';
import { groupColumns, groupRow } from './changes.ts';
import { lagOf, progressColumns, progressRow } from './progress.ts';

interface TopicRow {
  readonly topic: string;
  /** Null if no member subscribes to the topic. */
  readonly subscription: string | null;
  readonly lag: number;
  /** Store time of the last consumed message. */
  readonly lastTimestamp: number;
}

export async function describeGroup(
  invocation: Invocation,
  group: string,
  options: GroupOptions,
): Promise<void> {
  await using masters = await Masters.find(invocation, options);
  const places = await requirePlaces(masters, group, 'describe');
  const found = await masters.ask(({ address }) => masters.direct.findMembers(address, group, {}));
  const online = found.filter((some) => some !== undefined);
  const { tps, queues } = await masters.admin.consumerProgress(group);
  const members = unique(
    online.flatMap((some) => some.members),
    ({ clientId }) => clientId,
  );
  const subscriptions = unique(
    online.flatMap((some) => some.subscriptions),
    ({ topic }) => topic,
  );
  const description = {
    group,
    isOnline: members.length > 0,
    messageModel: online[0]?.messageModel ?? null,
    lag: lagOf(queues),
    tps,
    settings: places.flatMap(groupRow),
    members,
    topics: topicRows(subscriptions, queues),
    queues: queues.map(progressRow),
  };
  if (invocation.form === 'json') {
    invocation.print(JSON.stringify(description, undefined, 2));
    return;
  }
  const { settings, topics } = description;
  const state = members.length === 0 ? 'offline: no member is connected' : 'online';
  const sections = [
    table(
      ['group', group],
      [
        ['state', state],
        ...(members.length === 0 ? [] : [['messages go', deliveryOf(description.messageModel)]]),
        ['behind', `${description.lag} messages, at ${tps.toFixed(1)}/s`],
      ],
    ),
    rowsText('table', settings, groupColumns),
    ...(topics.length === 0 ? [] : [rowsText('table', topics, topicColumns)]),
    ...(members.length === 0 ? [] : [rowsText('table', members, memberColumns)]),
    ...(queues.length === 0 ? [] : [rowsText('table', description.queues, progressColumns)]),
  ];
  invocation.print(sections.join('\n\n'));
}

const topicColumns: Columns<TopicRow> = {
  TOPIC: ({ topic }) => topic,
  SUBSCRIPTION: ({ subscription }) => showText(subscription ?? '-'),
  LAG: ({ lag }) => String(lag),
  'LAST CONSUMED': ({ lastTimestamp }) => showTime(lastTimestamp),
};

const memberColumns: Columns<GroupMember> = {
  MEMBER: ({ clientId }) => showText(clientId),
  ADDRESS: ({ address }) => address,
  LANGUAGE: ({ language }) => showText(language),
  VERSION: ({ version }) => showVersion(version),
};

function topicRows(
  subscriptions: readonly GroupSubscription[],
  queues: readonly QueueProgress[],
): TopicRow[] {
  const expressions = new Map(subscriptions.map(({ topic, expression }) => [topic, expression]));
  const topics = new Set([...expressions.keys(), ...queues.map(({ topic }) => topic)]);
  return [...topics].toSorted().map((topic) => {
    const own = queues.filter((queue) => queue.topic === topic);
    const lastTimestamp = Math.max(0, ...own.map((queue) => queue.lastTimestamp));
    return { topic, subscription: expressions.get(topic) ?? null, lag: lagOf(own), lastTimestamp };
  });
}

function deliveryOf(model: 'CLUSTERING' | 'BROADCASTING' | null): string {
  return model === 'BROADCASTING' ? 'to every member' : 'to one member each';
}

/**
 * Number of RocketMQ 3.9. From there on, the list of versions has a snapshot before each release.
 */
const FIRST_REGULAR = 194;

/**
 * Converts the version number that clients send to a name such as 4.9.4; returns the number if it
 * is not a known version.
 */
export function showVersion(version: number): string {
  if (version < FIRST_REGULAR) return String(version);
  const place = version - 32;
  const minor = Math.floor(place / 20) + 1;
  const name = `${3 + Math.floor(minor / 10)}.${minor % 10}.${Math.floor((place % 20) / 2)}`;
  return place % 2 === 0 ? `${name}-SNAPSHOT` : name;
}

function unique<T>(all: readonly T[], key: (item: T) => string): T[] {
  return [...new Map(all.map((item) => [key(item), item])).values()];
}
