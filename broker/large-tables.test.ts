/** With many topics, groups and clients, routine work must not visit them all in one step. */
import { expect, test, vi } from 'vitest';
import type { ServerConnection } from '../network/remoting/mod.ts';
import { orderInfo, orderInfoTable } from '../protocol/bodies/mod.ts';
import { popRetryTopic, popRetryTopicV1 } from '../protocol/mod.ts';
import { type MetricsRegistry, PageBuffer, writeMetrics } from '../runtime/metrics/mod.ts';
import { endOfTurn, readText, sleep } from '../runtime/mod.ts';
import { brokerConfig, STORE } from '../test/fakes/broker-world.ts';
import { simulated } from '../test/simulation/mod.ts';
import type { Joining } from './clients/consumers.ts';
import { openPop } from './consume/pop/feature.ts';
import type { GroupQueue } from './consume/pop/state.ts';
import { forgetTopic } from './kernel/deletions.ts';
import type { Kernel } from './kernel/kernel.ts';
import { openBroker } from './main.ts';
import { newTopic } from './tables/topics/topic-config.ts';

const COUNT = 600;
const nothing = (): void => undefined;

/** A broker that is not started. Each of its topics has a message, a group and a client. */
function withTables(body: (kernel: Kernel) => void | Promise<void>): Promise<void> {
  return simulated(1, async (runtime) => {
    const kernel = await openBroker(runtime, brokerConfig(['timerWheelEnable=false']), {});
    for (let at = 0; at < COUNT; at++) addUser(kernel, `t${at}`, `g${at}`);
    await body(kernel);
    await kernel.store.close();
  });
}

function addUser(kernel: Kernel, topic: string, group: string): void {
  kernel.sent.sent(kernel.topics.create(newTopic(topic, 1)), 100, false);
  kernel.groups.find(group);
  kernel.offsets.commit(topic, group, 0, 0);
  kernel.delivered.pulled(topic, group, { messages: 1, bytes: 100 });
  const connection = { notify: nothing } as unknown as ServerConnection;
  const member = { clientId: group, connection, language: 0, version: 400, seenMs: 0 };
  kernel.consumers.join({ group } as Joining, member);
  kernel.producers.join(group, member);
}

/** Counts how often a property of the objects is read. */
class Reads {
  count = 0;

  constructor(objects: Iterable<object>, property: string) {
    for (const object of objects) {
      const value: unknown = Reflect.get(object, property);
      const get = (): unknown => {
        this.count++;
        return value;
      };
      Object.defineProperty(object, property, { get });
    }
  }
}

/** Scrapes one metric. Returns the most work between two points at which the scrape can pause. */
function longestStep({ registry }: Kernel, metric: string, workSoFar: () => number): number {
  const families = [...registry.families()].filter(({ name }) => name === metric);
  const one = { labels: {}, families: () => families } as unknown as MetricsRegistry;
  const work = Array.from(writeMetrics(one, new PageBuffer()), workSoFar);
  work.push(workSoFar());
  expect(work.at(-1), 'all the work').toBeGreaterThanOrEqual(COUNT);
  return Math.max(...work.map((sum, at) => sum - (work[at - 1] ?? 0)));
}

const membersOf = ({ consumers }: Kernel) =>
  [...consumers.all()].flatMap(({ members }) => [...members.values()]);
const sizesOf = ({ metrics }: Kernel) =>
  Array.from(metrics.rocketmq_message_size.read(), ({ series }) => series);

test.each<[string, (kernel: Kernel) => Iterable<object>, string]>([
  ['rocketmq_throughput_in_total', sizesOf, 'sum'],
  ['rocketmq_throughput_out_total', ({ delivered }) => delivered.all(), 'bytes'],
  ['rocketmq_producer_connections', membersOf, 'language'],
  ['rocketmq_consumer_connections', membersOf, 'language'],
  ['gantry_consumer_lag_groups_left_out', ({ consumers }) => consumers.all(), 'subscriptions'],
])('a scrape of %s can pause after each value that it reads', (metric, objectsOf, property) =>
  withTables((kernel) => {
    const reads = new Reads(objectsOf(kernel), property);
    expect(longestStep(kernel, metric, () => reads.count)).toBe(1);
  }),
);

test.each([
  'rocketmq_consumer_lag_messages',
  'rocketmq_consumer_inflight_messages',
  'gantry_consumer_lag_groups_left_out',
])('a scrape of %s can pause after each group, also if it is not shown', (metric) =>
  withTables((kernel) => {
    for (const { connection } of membersOf(kernel)) kernel.consumers.disconnect(connection);
    const { mock } = vi.spyOn(kernel.offsets, 'topicsOf');
    expect(longestStep(kernel, metric, () => mock.calls.length)).toBe(1);
  }),
);

test('the deletion of a topic finds its POP retry topics without a look at other topics or groups', () =>
  withTables((kernel) => {
    const { groups, offsets, topics } = kernel;
    for (const group of ['a_b', 'g3_t_1']) groups.find(group);
    offsets.commit('t_1', 'deleted', 0, 0);
    const gone = [
      popRetryTopic('g1', 't_1'),
      popRetryTopicV1('a_b', 't_1'),
      popRetryTopic('deleted', 't_1'),
      popRetryTopic('g2', popRetryTopic('g1', 't_1')),
    ];
    const readByOthers = popRetryTopic('g4', 't_1');
    const kept = [
      popRetryTopic('stranger', 't_1'),
      popRetryTopic('g1', 'not_t_1'),
      popRetryTopicV1('g3', 't_1'),
      readByOthers,
    ];
    topics.putAll([...gone, ...kept].map((name) => newTopic(name, 1)));
    offsets.commit(readByOthers, 'g5', 0, 0);
    offsets.commit(popRetryTopic('g1', 't_1'), 'g1', 0, 0);
    const topic = topics.create(newTopic('t_1', 1));
    const hashes = new Reads(topics.all(), 'hash');
    const lookups = vi.spyOn(topics, 'find');
    const scans = vi.spyOn(offsets.toBody().offsetTable, 'keys');
    topics.remove(topic.name);
    forgetTopic(kernel, topic);
    expect(hashes.count + lookups.mock.calls.length).toBeLessThan(50);
    expect(scans).not.toHaveBeenCalled();
    expect([...gone, ...kept].filter((name) => topics.find(name))).toEqual(kept);
  }));

test('order locks are saved a few in each turn, in the format of RocketMQ', () =>
  withTables(async ({ features, metadata, runtime }) => {
    const { orders } = features.require(openPop).pop.parts;
    const { clock } = runtime;
    const locks = Array.from({ length: 5000 }, () => orderInfo.fallback());
    for (const [at, lock] of locks.entries()) {
      orders.set({ topic: `t${at}`, group: 'g', queueId: 0 } as GroupQueue, lock);
    }
    const expected = orderInfoTable.encode(orders.toBody(), 'legacy').toString();
    const reads = new Reads(locks, 'popTime');
    metadata.start(1);
    while (reads.count === 0) await endOfTurn(clock);
    expect(reads.count).toBeLessThan(locks.length);
    await sleep(clock, 1000);
    const saved = readText(runtime.disk, `${STORE}/config/consumerOrderInfo.json`);
    expect(saved.replace(/,"gantryChecksum":"[^"]+"/, '')).toBe(expected);
    metadata.stop();
  }));
