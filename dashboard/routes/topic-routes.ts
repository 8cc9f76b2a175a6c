/** The routes for topics and producers. */
import { cleanupOf, listProducers, liteExpirationOf, versionName } from '../../admin/mod.ts';
import { name, oneOf, optional, strict, text } from '../../admin/shapes/mod.ts';
import { requireTopicName } from '../../protocol/mod.ts';
import * as answers from '../api/answers/clients.ts';
import { pageOf, topicRow } from '../api/answers/cluster.ts';
import { ApiError } from '../api/api-error.ts';
import { nameOfObject } from '../state/managed.ts';
import { gather, liveMasters } from '../state/masters.ts';
import { TOPIC_COLUMNS } from '../state/snapshot.ts';
import { pageFields, pageQueryOf, visibleGroups, visibleTopic } from './lists.ts';
import { type Call, type Route, route } from './route.ts';

const ROWS_MAX = 500;

export const topicRoutes: readonly Route[] = [
  route({
    method: 'GET',
    path: '/topics',
    doc: 'A page of the topics',
    role: 'viewer',
    input: strict({
      ...pageFields(TOPIC_COLUMNS),
      kind: optional(oneOf('normal', 'retry', 'dead letter', 'system', 'all')),
      messageType: optional(name),
    }),
    answer: pageOf(topicRow),
    run: ({ collector, person }, { kind = 'normal', messageType, ...page }) => {
      const { topics, tables } = collector.snapshot;
      const { rows, total } = topics.page(
        pageQueryOf(page),
        (row) =>
          (kind === 'all' || row.kind === kind) &&
          (messageType === undefined || row.messageType === messageType) &&
          person.mayUse('viewer', row.topic, 'Get'),
      );
      const { timestamp, gaps } = tables;
      return { timestamp, gaps, total, rows: rows.map((row) => visibleTopic(person, row)) };
    },
  }),
  route({
    method: 'GET',
    path: '/topics/:topic',
    doc: 'A topic with its settings, queues and groups',
    role: 'viewer',
    granted: 'Get',
    input: strict({ topic: name }),
    answer: answers.topic,
    run: async (call, { topic }) => {
      const { collector, managed, person, reads } = call;
      const found = await reads.read(['topic', topic], 2000, () => readTopic(call, topic));
      const { snapshot } = collector;
      const row = snapshot.topics.find(topic);
      const groups = visibleGroups(snapshot, person, row?.groups ?? []);
      return {
        ...found,
        row: row === undefined ? null : visibleTopic(person, row),
        managedBy: person.may('viewer', topic) ? nameOfObject(managed.find('topics', topic)) : null,
        groups: groups
          .toSorted((one, other) => (other.lag ?? 0) - (one.lag ?? 0))
          .slice(0, ROWS_MAX),
      };
    },
  }),
  route({
    method: 'GET',
    path: '/topics/:topic/lite-topics',
    doc: 'How many lite topics a topic has; with a name, the offsets and subscribers of that one',
    role: 'viewer',
    granted: 'Get',
    input: strict({ topic: name, name: optional(name) }),
    answer: answers.liteTopics,
    run: async (call, { topic, name: liteTopic }) => {
      const { person, reads } = call;
      const { gaps, rows } = await reads.read(['lite topics', topic, liteTopic], 2000, () =>
        readLiteTopics(call, topic, liteTopic),
      );
      const places = rows.flatMap(({ brokerName, state }) => {
        if (state === undefined || !(state.isOwner || state.offsetMax > 0)) return [];
        const subscribers = state.subscribers.filter(({ group }) => person.may('viewer', group));
        return { ...state, brokerName, subscribers: subscribers.slice(0, ROWS_MAX) };
      });
      return { count: rows.reduce((sum, row) => sum + row.count, 0), places, gaps };
    },
  }),
  route({
    method: 'GET',
    path: '/producers',
    doc: 'The producers that are connected to the brokers; with a topic, those that have sent its newest messages',
    role: 'viewer',
    input: strict({ search: optional(text), topic: optional(name) }),
    answer: answers.producers,
    run: async ({ connection, person, reads }, { search = '', topic }) => {
      const { producers, senders, gaps } = await reads.read(['producers', topic], 5000, () =>
        listProducers(connection, { topic }),
      );
      const part = search.trim().toLowerCase();
      const wanted = producers.filter(
        ({ address, clientId, group }) =>
          person.may('viewer', group) &&
          `${group} ${clientId} ${address}`.toLowerCase().includes(part),
      );
      const rows = wanted.slice(0, ROWS_MAX);
      return {
        producers: rows.map((row) => ({ ...row, version: versionName(row.version) })),
        senders,
        total: wanted.length,
        gaps,
      };
    },
  }),
];

function readLiteTopics({ collector, connection }: Call, topic: string, liteTopic?: string) {
  requireTopicName(topic);
  const { direct, inspector } = connection;
  return gather(liveMasters(connection, collector.topology), async ({ address, brokerName }) => {
    const config = await direct.findTopic(address, topic);
    if (config?.attributes.get('message.type') !== 'LITE') return [];
    const [{ liteTopicCount: count }, state] = await Promise.all([
      inspector.lite.parent(address, topic),
      liteTopic === undefined ? undefined : inspector.lite.topic(address, topic, liteTopic),
    ]);
    return [{ brokerName, count, state }];
  });
}

async function readTopic({ collector, connection }: Call, topic: string) {
  requireTopicName(topic);
  const { direct } = connection;
  const masters = liveMasters(connection, collector.topology);
  const { rows, gaps } = await gather(masters, async ({ address, brokerName }) => {
    const [config, queues = []] = await Promise.all([
      direct.findTopic(address, topic),
      direct.findTopicStatus(address, topic),
    ]);
    if (config === undefined) return [];
    const attributes = Array.from(config.attributes, ([key, value]) => ({ key, value }));
    const sorted = queues.toSorted((left, right) => left.queueId - right.queueId);
    const settings = {
      ...config,
      ...cleanupOf(config.attributes),
      brokerName,
      messageType: config.attributes.get('message.type') ?? 'NORMAL',
      liteExpirationMinutes: liteExpirationOf(config.attributes),
      attributes,
    };
    return [{ settings, queues: sorted }];
  });
  if (rows.length + gaps.length === 0) {
    throw new ApiError('NotFound', `There is no topic "${topic}"`);
  }
  return {
    settings: rows.map(({ settings }) => settings),
    queues: rows.flatMap(({ queues }) => queues),
    gaps,
  };
}
