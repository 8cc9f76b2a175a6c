import { expect, test } from 'vitest';
import {
  consumerOffsetTable,
  subscriptionGroupConfig,
  subscriptionGroupTable,
  topicConfigTable,
} from '../../protocol/bodies/mod.ts';
import { Turns } from '../../test/fakes/turns.ts';
import { LargeBodies } from '../tables/files/large-bodies.ts';
import { SubscriptionGroups } from '../tables/groups/subscription-groups.ts';
import { ConsumerOffsets } from '../tables/offsets/consumer-offsets.ts';
import { QueueMappings } from '../tables/topics/queue-mappings.ts';
import type { StoredTopics } from '../tables/topics/topic.ts';
import { newTopic } from '../tables/topics/topic-config.ts';
import { Topics } from '../tables/topics/topics.ts';
import { groupHandlers } from './group-handlers.ts';
import { operationHandlers } from './operation-handlers.ts';
import { topicHandlers } from './topic-handlers.ts';

const COUNT = 5000;

function largeTables() {
  const turns = new Turns();
  const topics = new Topics(() => 7, {
    setCleanup() {},
    useBatches() {},
  } as unknown as StoredTopics);
  const mappings = new QueueMappings(() => 7, topics);
  const groups = new SubscriptionGroups(
    () => 7,
    () => true,
  );
  const offsets = new ConsumerOffsets(() => 7);
  const set = (name: string, value: number): void => {
    topics.put(newTopic(name, value));
    groups.put({ ...subscriptionGroupConfig.fallback(), groupName: name, retryMaxTimes: value });
    groups.setReadable(name, `topic-${value}`, false);
    for (const queueId of [3, 0, 1]) offsets.commit(name, name, queueId, 2 ** 40 + value + queueId);
  };
  for (let at = 0; at < COUNT; at++) set(`name-${at}`, 1);
  const largeBodies = new LargeBodies(turns.clock);
  const parts = { topics, mappings, groups, offsets, largeBodies } as never;
  const handlers = {
    ...topicHandlers(parts),
    ...groupHandlers(parts),
    ...operationHandlers(parts),
  };
  return { turns, topics, mappings, groups, offsets, set, handlers };
}

type Tables = ReturnType<typeof largeTables>;

const requests = [
  {
    name: 'GET_ALL_TOPIC_CONFIG',
    encode: ({ topics, mappings }: Tables) =>
      topicConfigTable.encode({
        ...topics.toBody(),
        mappingDataVersion: mappings.version,
        topicQueueMappingDetailMap: new Map(),
        topicQueueMappingInfoMap: new Map(),
      }),
  },
  {
    name: 'GET_ALL_SUBSCRIPTIONGROUP_CONFIG',
    encode: ({ groups }: Tables) => subscriptionGroupTable.encode(groups.toBody()),
  },
  {
    name: 'GET_ALL_CONSUMER_OFFSET',
    encode: ({ offsets }: Tables) => consumerOffsetTable.encode(offsets.toBody()),
  },
] as const;

test.each(requests)(
  '$name takes several turns, shows the moment of the request, and leaves later changes to the next one',
  async ({ name, encode }) => {
    const tables = largeTables();
    const { turns, handlers, set } = tables;
    const ask = async (meanwhile?: () => void) => {
      let answer: unknown;
      const { length } = await turns.count(() => {
        answer = handlers[name]({ header: {} } as never);
      }, meanwhile);
      return { ...(await (answer as Promise<{ body: Buffer }>)), turnCount: length };
    };
    const expected = encode(tables);
    const changed = ['name-0', `name-${COUNT - 1}`, 'new'];
    const first = await ask(() => {
      for (const each of changed) set(each, 2);
    });
    expect(first.turnCount).toBeGreaterThan(3);
    expect(first.body.equals(expected)).toBe(true);
    const next = await ask();
    expect(next.body.equals(expected)).toBe(false);
    expect(next.body.equals(encode(tables))).toBe(true);
  },
);
