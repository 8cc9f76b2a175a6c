import { describe, expect, test } from 'vitest';
import {
  heartbeatData,
  subscriptionGroupConfig,
  subscriptionGroupList,
} from '../../protocol/bodies/mod.ts';
import { inParts, sleep } from '../../runtime/mod.ts';
import {
  type BrokerWorld,
  pullHeader,
  sendHeader,
  withBroker,
} from '../../test/fakes/broker-world.ts';

const group = 'consumers';

/** The values of a lag metric in a scrape, by group and topic. */
function shown({ broker }: BrokerWorld, metric: string): Map<string, number> {
  const family = [...broker.registry.families()].find(({ name }) => name === metric);
  const samples = Array.from(family?.samples() ?? [], ({ labels, value }) => {
    return [`${labels['consumer_group']} ${labels['topic']}`, value] as const;
  });
  return new Map(samples);
}

const LAG = 'rocketmq_consumer_lag_messages';
const LATENCY = 'rocketmq_consumer_lag_latency_milliseconds';
const INFLIGHT = 'rocketmq_consumer_inflight_messages';

function join({ ask }: BrokerWorld, ...topics: string[]) {
  const subscriptionDataSet = topics.map((topic) => ({ topic, subString: '*', subVersion: 1 }));
  const consumerDataSet = [{ groupName: group, subscriptionDataSet }];
  const beat = JSON.stringify({ clientID: 'c', consumerDataSet });
  return ask('HEART_BEAT', {}, heartbeatData.encode(heartbeatData.decode(Buffer.from(beat))));
}

/** Creates a group that has consumed one of three messages in `orders` and none in `bills`. */
async function consumed(world: BrokerWorld, ...subscribed: string[]): Promise<void> {
  const { ask } = world;
  await join(world, ...subscribed);
  for (const topic of ['orders', 'bills']) {
    for (let count = 0; count < 3; count++) {
      await ask('SEND_MESSAGE', sendHeader({ topic }), Buffer.from('hello'));
    }
    await ask('PULL_MESSAGE', pullHeader({ topic }));
    const commitOffset = topic === 'orders' ? 1 : 0;
    const queue = { consumerGroup: group, topic, queueId: 0, commitOffset };
    await ask('UPDATE_CONSUMER_OFFSET', queue);
  }
}

describe('the lag of a group', () => {
  test('is shown with and without members, for its last subscriptions', async () => {
    await withBroker([], async (world) => {
      const { ask, runtime } = world;
      await consumed(world, 'orders');
      const lag = new Map([['consumers orders', 2]]);
      expect(shown(world, LAG)).toEqual(lag);
      expect(shown(world, INFLIGHT)).toEqual(lag);
      await ask('UNREGISTER_CLIENT', { clientID: 'c', consumerGroup: group });
      await sleep(runtime.clock, 60_000);
      expect(shown(world, LAG)).toEqual(lag);
      expect(shown(world, INFLIGHT)).toEqual(new Map());
      expect(shown(world, LATENCY).get('consumers orders')).toBeGreaterThanOrEqual(60_000);
      await sleep(runtime.clock, 60_000);
      expect(shown(world, LATENCY).get('consumers orders')).toBeGreaterThanOrEqual(120_000);
    });
  });

  test('is shown after a restart even without members, until the group is deleted', async () => {
    await withBroker([], async (world) => {
      await consumed(world, 'orders', 'bills');
      const broker = await world.restart();
      const after = { ...world, broker };
      const both = new Map([
        ['consumers orders', 2],
        ['consumers bills', 3],
      ]);
      expect(shown(after, LAG)).toEqual(both);
      await sleep(world.runtime.clock, 2000);
      await world.ask('DELETE_SUBSCRIPTIONGROUP', { groupName: group });
      expect(shown(after, LAG)).toEqual(new Map());
    });
  });

  test('is shown for 20,000 groups without members, including the last one left', async () => {
    await withBroker([], async (world) => {
      const { ask, runtime } = world;
      const names = Array.from({ length: 20_004 }, (_, at) => `group-${at}`);
      const groupConfigList = names.map((groupName) => {
        return { ...subscriptionGroupConfig.fallback(), groupName };
      });
      for (const some of inParts(groupConfigList, 2000)) {
        const list = subscriptionGroupList.encode({ groupConfigList: some });
        await ask('UPDATE_AND_CREATE_SUBSCRIPTIONGROUP_LIST', {}, list);
      }
      await ask('SEND_MESSAGE', sendHeader(), Buffer.from('hello'));
      const commit = { topic: 'orders', queueId: 0, commitOffset: 0 };
      for (const some of inParts(names, 2000)) {
        await Promise.all(
          some.map((consumerGroup) => ask('UPDATE_CONSUMER_OFFSET', { consumerGroup, ...commit })),
        );
      }
      await consumed(world, 'orders');
      await ask('UNREGISTER_CLIENT', { clientID: 'c', consumerGroup: group });
      await sleep(runtime.clock, 2000);
      const lags = shown(world, LAG);
      expect(lags.size).toBe(20_000);
      expect(lags.get('consumers orders')).toBe(3);
      expect([...shown(world, 'gantry_consumer_lag_groups_left_out').values()]).toEqual([5]);
    });
  });
});

test('a group that leaves in the middle of a scrape is shown once', () =>
  withBroker([], async (world) => {
    await consumed(world, 'orders');
    const family = [...world.broker.registry.families()].find(({ name }) => name === LAG);
    const topics: string[] = [];
    for (const step of family?.steps() ?? []) {
      if (
        step === undefined ||
        step instanceof Promise ||
        topics.push(step.labels['topic'] ?? '') > 1
      ) {
        continue;
      }
      await world.ask('UNREGISTER_CLIENT', { clientID: 'c', consumerGroup: group });
    }
    expect(topics).toEqual(['orders']);
  }));
