/** How many messages each topic receives, and how many each of its groups consumes. */
import { isOwnGroup, type Rates } from '../../client/mod.ts';
import { lookUpMasters, type Masters } from '../brokers/masters.ts';
import type { Connection } from '../connection.ts';
import { listTopics, requireRoute } from './description.ts';

export interface TopicRates {
  readonly topic: string;
  readonly inPerSecond: number;
  readonly inLastDay: number;
  /** Null if no group consumes the topic. */
  readonly group: string | null;
  readonly outPerSecond: number;
  readonly outLastDay: number;
}

export interface RatesQuery {
  /** If absent, all topics that users have created. */
  readonly topic?: string | undefined;
  /** Also lists topics without traffic in the last day. A topic given in `topic` is always listed. */
  readonly includeIdle?: boolean | undefined;
}

const NO_TRAFFIC: Rates = { perSecond: 0, lastDay: 0 };

export async function readTopicRates(
  connection: Connection,
  { includeIdle = false, topic: only }: RatesQuery = {},
): Promise<TopicRates[]> {
  const masters = await lookUpMasters(connection);
  const groupsOfTopics = await groupsByTopic(masters);
  const all: TopicRates[] = [];
  for (const topic of await selectTopics(connection, only)) {
    connection.onProgress(`Asking for ${topic}`);
    const put = await sumRates(masters, 'TOPIC_PUT_NUMS', topic);
    const incoming = { topic, inPerSecond: put.perSecond, inLastDay: put.lastDay };
    const groups = [...(groupsOfTopics.get(topic) ?? [])].toSorted();
    for (const group of groups.length === 0 ? [null] : groups) {
      const out =
        group === null
          ? NO_TRAFFIC
          : await sumRates(masters, 'GROUP_GET_NUMS', `${topic}@${group}`);
      all.push({ ...incoming, group, outPerSecond: out.perSecond, outLastDay: out.lastDay });
    }
  }
  const isWanted = ({ inLastDay, outLastDay }: TopicRates): boolean =>
    includeIdle || only !== undefined || inLastDay > 0 || outLastDay > 0;
  return all
    .filter(isWanted)
    .toSorted(
      (left, right) => right.inPerSecond - left.inPerSecond || right.inLastDay - left.inLastDay,
    );
}

async function groupsByTopic(masters: Masters): Promise<Map<string, Set<string>>> {
  const offsets = await masters.askAll(({ address }) => masters.direct.consumerOffsets(address));
  const groups = new Map<string, Set<string>>();
  for (const { group, topic } of offsets.flat()) {
    if (!isOwnGroup(group)) groups.set(topic, (groups.get(topic) ?? new Set<string>()).add(group));
  }
  return groups;
}

async function selectTopics(connection: Connection, only: string | undefined): Promise<string[]> {
  if (only !== undefined) {
    await requireRoute(connection, only, 'show the rates of');
    return [only];
  }
  const topics = await listTopics(connection);
  return topics.filter(({ kind }) => kind === 'normal').map(({ topic }) => topic);
}

async function sumRates(masters: Masters, statistic: string, key: string): Promise<Rates> {
  const found = await masters.askAll(({ address }) => {
    return masters.inspector.findRates(address, statistic, key);
  });
  return found.reduce<Rates>((total, rates = NO_TRAFFIC) => {
    const perSecond = total.perSecond + rates.perSecond;
    return { perSecond, lastDay: total.lastDay + rates.lastDay };
  }, NO_TRAFFIC);
}
