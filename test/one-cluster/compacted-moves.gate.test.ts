/** Each key of a compacted topic keeps its newest value while the queues and broker groups change. */
import { expect, test } from 'vitest';
import * as admin from '../../admin/mod.ts';
import { Producer, Reader } from '../../client/mod.ts';
import { RemotingClient } from '../../network/remoting/mod.ts';
import { brokerRequests } from '../../protocol/mod.ts';
import { PRICES } from '../applications/price-list.ts';
import { faults } from '../cluster/faults.ts';
import { sendHeader } from '../fakes/broker-world.ts';
import { Administrator } from '../simulation/cluster-life/administrator.ts';
import { drawFault, drawGroup } from '../simulation/cluster-life/plan.ts';
import { Prng } from '../simulation/core/prng.ts';
import { seeds } from '../simulation/seeds.ts';
import { COMPACTED, moveUnderLoad, openPrices, queuesOf, specOf } from './prices.ts';
import { OneCluster } from './world.ts';

const RULES = {
  orderedTopics: 'Block',
  compactedTopics: 'Block',
  noSubscriberTopics: 'Wait',
} as const;

async function drain({ connection }: OneCluster, group: string): Promise<void> {
  const wait = { timeoutMs: 100_000, settleMs: 0, onBlockers: () => undefined };
  const { blockers } = await admin.awaitDrained(connection, { group, rules: RULES }, wait);
  expect(blockers).toEqual([]);
}

function countBytes({ cluster }: OneCluster, group: string): number {
  const master = cluster.findMaster(group);
  const facts = (master && cluster.brokerOn(master))?.store.compaction.facts() ?? [];
  return facts.reduce((sum, { bytes }) => sum + bytes, 0);
}

test.each(seeds({ quick: 2, gate: 6, search: 200 }))(
  'seed %i: each key keeps its newest value through changes, faults and the removal of a group',
  (seed) => {
    const prng = new Prng(seed).stream('moves');
    const spec = {
      ...specOf('', prng.pick([2000, 900_000])),
      groups: Array.from('abc', (name) => drawGroup(prng, name)),
    };
    const live = async (it: OneCluster): Promise<void> => {
      const { cluster, connection } = it;
      await cluster.heal();
      const administrator = new Administrator(cluster, () => undefined);
      await using prices = await openPrices(it, prng.stream('prices'));
      const change = async (): Promise<void> => {
        const to = prng.pick(['a', 'b', 'c', 'ab', 'bc', 'ac', 'abc']).split('');
        const queues = prng.between(1, 5);
        const isMove = prng.chance(1, 2);
        await administrator.insist('change the topic', () =>
          isMove
            ? admin.moveTopic(connection, PRICES, { to })
            : admin.updateTopic(connection, PRICES, queuesOf(queues)),
        );
      };
      const suffer = async (): Promise<void> => {
        const group = prng.pick(spec.groups);
        await it.sleep(prng.below(700));
        await faults[drawFault(prng, spec, group)].strike({
          cluster,
          prng,
          group,
          primary: 'east',
        });
        await it.sleep(prng.below(6000));
        await cluster.heal();
      };
      const changeTwice = () => change().then(() => it.sleep(prng.below(600)).then(change));
      const read = () => it.sleep(prng.below(1200)).then(() => prices.readFromStart());
      for (let step = 0; step < 4; step++) await Promise.all([changeTwice(), suffer(), read()]);
      await administrator.insist('spread the topic', () =>
        admin.moveTopic(connection, PRICES, { to: ['a', 'b', 'c'] }),
      );
      const { name } = prng.pick(spec.groups);
      await Promise.all([administrator.insist('drain', () => drain(it, name)), suffer()]);
      await cluster.removeGroup(name);
      await administrator.insist('forget a group', async () =>
        admin.forgetBrokerGroup(await admin.lookUpMasters(connection), name),
      );
      expect(await prices.finish()).toEqual([]);
    };
    return OneCluster.run(spec, live, seed);
  },
);

test('a drain moves the keys of the only group that has the topic, and that group frees their room', () =>
  OneCluster.run(specOf('ab', 2000), async (it) => {
    await using prices = await openPrices(it);
    await it.sleep(5000);
    const before = countBytes(it, 'a');
    await drain(it, 'a');
    await it.sleep(5000);
    expect(countBytes(it, 'a')).toBeLessThan(before / 20);
    await it.cluster.removeGroup('a');
    expect(await prices.finish()).toEqual([]);
  }));

test('a reader that starts during a move gets each key, and no old value', async () => {
  expect(await moveUnderLoad()).toBe('');
});

test.each(seeds({ quick: 2, gate: 6, search: 60 }))(
  'seed %i: a reader from the start finds no end before it has the values that move during its read',
  (seed) => {
    const prng = new Prng(seed).stream('read');
    const live = async (it: OneCluster): Promise<void> => {
      await using prices = await openPrices(it, prng.stream('prices'), 4000);
      await it.sleep(10_000);
      let pullsLeft = prng.between(5, 11);
      await prices.readFromStart(async () => {
        if (--pullsLeft !== 0) return;
        await (prng.chance(1, 2)
          ? admin.moveTopic(it.connection, PRICES, { to: ['b'] })
          : admin.updateTopic(it.connection, PRICES, queuesOf(1)));
        await it.sleep(prng.below(150));
      });
      expect([pullsLeft <= 0, prices.problems]).toEqual([true, []]);
    };
    return OneCluster.run(specOf('ab', 900_000), live, seed);
  },
);

test('queues whose keys have left are removed, and bring no old value when they return', () =>
  OneCluster.run(specOf('a', 900_000), async (it) => {
    await using prices = await openPrices(it, new Prng(1), 4000);
    await admin.updateTopic(it.connection, PRICES, queuesOf(1));
    await it.sleep(70_000);
    expect((await it.topicAt('a', PRICES))?.readQueues).toBe(1);
    await admin.updateTopic(it.connection, PRICES, queuesOf(2));
    await it.sleep(1000);
    expect(await prices.finish()).toEqual([]);
  }));

test('old values stay hidden after their generations are dropped', () =>
  OneCluster.run(specOf('a', 900_000), async (it) => {
    await using prices = await openPrices(it, new Prng(1), 4000);
    for (let count = 0; count < 70; count++) {
      await admin.updateTopic(it.connection, PRICES, queuesOf(3 + (count % 2)));
      await it.sleep(1100);
    }
    await admin.updateTopic(it.connection, PRICES, queuesOf(5));
    await it.sleep(2000);
    const layout = await it.connection.direct.findKeyLayout(it.addressOf('a'), PRICES);
    expect(layout).toMatchObject({ groups: [{ queues: 5 }], isChanging: false });
    expect(await prices.finish()).toEqual([]);
  }));

test('a slow loop over a reader gets the values of a moved key in their order', () =>
  OneCluster.run(specOf('a', 900_000), async (it) => {
    const { nameServers, runtime } = it.access;
    await admin.createTopic(it.connection, PRICES, { compacted: true, ...queuesOf(2) });
    await admin.updateTopic(it.connection, PRICES, { writeQueues: 1 });
    await it.sleep(1000);
    await using producer = Producer.start(runtime, { nameServers });
    const keys = Array.from({ length: 20 }, (_, at) => `item-${at}`);
    for (const key of keys) await producer.send({ topic: PRICES, keys: key, body: 'old' });
    await using reader = await Reader.start(runtime, {
      nameServers,
      topic: PRICES,
      startFrom: 'first',
    });
    await it.sleep(1000);
    await admin.updateTopic(it.connection, PRICES, queuesOf(2));
    await it.sleep(60);
    for (const key of keys.toReversed()) {
      await producer.send({ topic: PRICES, keys: key, body: 'new' });
    }
    const values = new Map<string, string>();
    void it.sleep(30_000).then(() => reader.close());
    for await (const message of reader) {
      values.set(String(message.keys), message.body.toString());
      await it.sleep(100);
    }
    expect(new Set(values.values())).toEqual(new Set(['new']));
  }));

test.each([
  ['chooses its queue', {}, { queue: { topic: PRICES, brokerName: 'a', queueId: 1 } }],
  ['delays a message', { delayLevel: 1 }, {}],
])(
  'after a producer that %s, changes need consent and the queues stay, for ever',
  (_, more, options) =>
    OneCluster.run(specOf('ab', 900_000), async (it) => {
      const { connection } = it;
      const settings = { attributes: COMPACTED, ...queuesOf(2), brokerGroups: ['a'] };
      await admin.createTopic(connection, PRICES, settings);
      await it.sleep(1000);
      const { nameServers, runtime } = it.access;
      await using producer = Producer.start(runtime, { nameServers });
      for (const keys of ['tea', 'milk', 'rice', 'salt']) {
        await producer.send({ topic: PRICES, keys, body: 'x', ...more }, options);
      }
      await it.sleep(2000);
      await it.kill('a');
      await it.start('a');
      await expect(admin.updateTopic(connection, PRICES, queuesOf(4))).rejects.toThrow('old value');
      await expect(drain(it, 'a')).rejects.toThrow('keys would be lost');
      await admin.updateTopic(connection, PRICES, { ...queuesOf(1), allowReorder: true });
      await it.sleep(70_000);
      expect((await it.topicAt('a', PRICES))?.readQueues).toBe(2);
    }),
);

test('a new copy stores no value of a producer without layouts before it knows where the keys are', () =>
  OneCluster.run(specOf('ab', 900_000), async (it) => {
    await using remoting = new RemotingClient(it.access.runtime);
    const sendTo = (group: string) =>
      remoting.request(it.addressOf(group), brokerRequests.SEND_MESSAGE, {
        header: sendHeader({ topic: PRICES, properties: 'KEYS\u0001tea\u0002' }),
        body: Buffer.from('x'),
      });
    await admin.createTopic(it.connection, PRICES, { compacted: true, brokerGroups: ['a'] });
    await sendTo('a');
    const frozen = it.cluster.findMaster('a')?.pause(5000);
    const attributes = { ...COMPACTED, 'compaction.queue': 'KEY' };
    const copy = { topic: PRICES, ...queuesOf(2), perm: 6, order: false, attributes };
    await it.connection.direct.putTopic(it.addressOf('b'), copy);
    await expect(sendTo('b')).rejects.toThrow('have not yet agreed');
    await frozen;
  }));

test('values do not move to a copy of the topic that is not compacted', () =>
  OneCluster.run(specOf('ab', 900_000), async (it) => {
    await using prices = await openPrices(it);
    const copy = { broker: 'b', messageType: 'FIFO' };
    await expect(admin.createTopic(it.connection, PRICES, copy)).rejects.toThrow('only some');
    expect(await prices.finish()).toEqual([]);
    await admin.createTopic(it.connection, PRICES, { ...copy, allowReorder: true });
    await it.sleep(3000);
    await prices.readFromStart();
    expect([prices.problems, await it.countMessages('b', PRICES)]).toEqual([[], 0]);
  }));
