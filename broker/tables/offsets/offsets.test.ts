import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import {
  consumerOffsetTable,
  consumeStats,
  correctionOffsets,
  resetOffsets,
  subscriptionGroupConfig,
} from '../../../protocol/bodies/mod.ts';
import { sleep } from '../../../runtime/mod.ts';
import {
  type BrokerWorld,
  pullHeader,
  sendHeader,
  withBroker,
} from '../../../test/fakes/broker-world.ts';
import { topicOf } from '../../../test/simulation/life/group-client.ts';
import { ConsumerOffsets } from './consumer-offsets.ts';

const queue = { consumerGroup: 'consumers', topic: 'orders', queueId: 0 };
const body = Buffer.from('hello');

/** Creates the group that the tests use, because commits of an unknown group are refused. */
function createGroup({ ask }: Pick<BrokerWorld, 'ask'>) {
  const config = { ...subscriptionGroupConfig.fallback(), groupName: 'consumers' };
  return ask('UPDATE_AND_CREATE_SUBSCRIPTIONGROUP', {}, subscriptionGroupConfig.encode(config));
}

test('saved offsets are loaded unchanged', async () => {
  const name = fc.stringMatching(/^[\w%|-]{1,20}$/);
  const commits = fc.array(fc.tuple(name, name, fc.nat(20), fc.maxSafeNat()));
  await fc.assert(
    fc.property(commits, (all) => {
      const offsets = new ConsumerOffsets(() => 7);
      for (const [topic, group, queueId, at] of all) offsets.commit(topic, group, queueId, at);
      const read = new ConsumerOffsets(() => 8);
      read.load(offsets.toBody());
      for (const [topic, group] of all) {
        expect(read.queues(topic, group)).toEqual(offsets.queues(topic, group));
        expect(read.topicsOf(group)).toContain(topic);
        expect(read.groupsOf(topic)).toContain(group);
      }
      expect(read.version).toEqual(offsets.version);
    }),
  );
});

test('loaded offsets replace all queues of their topic and group', () => {
  const [theirs, ours] = [new ConsumerOffsets(() => 7), new ConsumerOffsets(() => 7)];
  for (const topic of ['same', 'fewer', 'more']) ours.commit(topic, 'g', 0, 1);
  ours.commit('fewer', 'g', 1, 1);
  for (const topic of ['same', 'fewer', 'more', 'new']) theirs.commit(topic, 'g', 0, 2);
  theirs.commit('more', 'g', 1, 2);
  ours.load(theirs.toBody());
  expect(ours.toBody()).toEqual(theirs.toBody());
  expect(ours.topicsOf('g')).toEqual(['same', 'fewer', 'more', 'new']);
});

test('the version increases once per five hundred commits', () => {
  const offsets = new ConsumerOffsets(() => 7);
  for (let at = 0; at < 1499; at++) offsets.commit('t', 'g', 0, at);
  expect(offsets.version).toEqual({ counter: 2, stateVersion: 0, timestamp: 7 });
});

test('forgetting a topic or a group removes only its own offsets', () => {
  const offsets = new ConsumerOffsets(() => 7);
  for (const topic of ['a', 'b']) {
    for (const group of ['g', 'h', 'g@broadcast']) offsets.commit(topic, group, 0, 1);
  }
  offsets.forgetTopic('a');
  offsets.forgetGroup('h');
  expect(offsets.groupsOf('a')).toEqual([]);
  expect(offsets.groupsOf('b')).toEqual(['g', 'g@broadcast']);
});

test('pull progress and resets are forgotten with the group and with the topic', () => {
  const offsets = new ConsumerOffsets(() => 7);
  for (const [topic, group] of [
    ['a', 'g'],
    ['a', 'h'],
    ['b', 'g'],
    ['c', 'i'],
  ] as const) {
    offsets.notePulled(topic, group, 0, 5);
    offsets.reset(topic, group, 0, 5);
  }
  const left = () =>
    ['a g', 'a h', 'b g', 'c i'].filter((pair) => {
      const [topic = '', group = ''] = pair.split(' ');
      const isReset = offsets.findReset(topic, group, 0) !== undefined;
      return isReset || offsets.pulledQueues(topic, group).size > 0;
    });
  offsets.forgetTopic('a');
  expect(left()).toEqual(['b g', 'c i']);
  offsets.forgetPulls('g');
  expect(left()).toEqual(['c i']);
  expect(offsets.find('b', 'g', 0)).toBe(5);
  offsets.forgetGroup('i');
  expect(left()).toEqual([]);
});

test('a topic that was only pulled leaves no data behind', () => {
  const offsets = new ConsumerOffsets(() => 7);
  offsets.notePulled('a', 'g', 0, 5);
  offsets.notePulled('b', 'h', 0, 5);
  expect(offsets.groupsOf('a')).toEqual([]);
  offsets.forgetTopic('a');
  offsets.forgetGroup('h');
  expect(offsets.pulledQueues('a', 'g')).toEqual(new Map());
  expect(offsets.pulledQueues('b', 'h')).toEqual(new Map());
});

test('a commit to a queue that does not exist is refused and not stored', async () => {
  await withBroker([], async ({ ask }) => {
    await createGroup({ ask });
    await ask('SEND_MESSAGE', sendHeader({ defaultTopicQueueNums: 4 }), body);
    const commit = async (queueId: number) =>
      (await ask('UPDATE_CONSUMER_OFFSET', { ...queue, queueId, commitOffset: 1 })).code;
    expect([await commit(3), await commit(4), await commit(-1)]).toEqual([0, 29, 29]);
    const { body: table } = await ask('GET_ALL_CONSUMER_OFFSET', {});
    expect(consumerOffsetTable.decode(table).offsetTable).toEqual(
      new Map([['orders@consumers', new Map([[3, 1]])]]),
    );
  });
});

test('a new group starts at the first message if that still exists, unless the client forbids it', async () => {
  await withBroker([], async ({ ask }) => {
    await createGroup({ ask });
    expect((await ask('QUERY_CONSUMER_OFFSET', queue)).code).toBe(22);
    await ask('SEND_MESSAGE', sendHeader(), body);
    // Also in an empty queue, whose first message may come before the client's next request.
    const empty = { ...queue, queueId: 1 };
    expect((await ask('QUERY_CONSUMER_OFFSET', empty)).fields['offset']).toBe('0');
    expect((await ask('QUERY_CONSUMER_OFFSET', queue)).fields['offset']).toBe('0');
    const { code } = await ask('QUERY_CONSUMER_OFFSET', { ...queue, setZeroIfNotFound: false });
    expect(code).toBe(22);
    await ask('UPDATE_CONSUMER_OFFSET', { ...queue, commitOffset: 1 });
    expect((await ask('QUERY_CONSUMER_OFFSET', queue)).fields['offset']).toBe('1');
  });
});

test('offsets survive a restart', async () => {
  await withBroker([], async ({ ask, restart }) => {
    await createGroup({ ask });
    await ask('SEND_MESSAGE', sendHeader(), body);
    await ask('UPDATE_CONSUMER_OFFSET', { ...queue, commitOffset: 1 });
    await restart();
    expect((await ask('QUERY_CONSUMER_OFFSET', queue)).fields['offset']).toBe('1');
  });
});

test('commits for an unknown group or topic are refused', async () => {
  await withBroker([], async ({ ask }) => {
    const commit = { ...queue, commitOffset: 1 };
    expect((await ask('UPDATE_CONSUMER_OFFSET', commit)).code).toBe(26);
    const known = { ...commit, consumerGroup: 'TOOLS_CONSUMER' };
    expect((await ask('UPDATE_CONSUMER_OFFSET', known)).code).toBe(17);
    await ask('SEND_MESSAGE', sendHeader(), body);
    expect((await ask('UPDATE_CONSUMER_OFFSET', known)).code).toBe(0);
    expect((await ask('UPDATE_CONSUMER_OFFSET', { ...known, queueId: -1 })).code).toBe(29);
  });
});

test('a queue’s first and last offsets, and offsets by time', async () => {
  await withBroker([], async ({ ask, runtime }) => {
    const times: number[] = [];
    for (let count = 0; count < 4; count++) {
      times.push(runtime.clock.wallMs());
      await ask('SEND_MESSAGE', sendHeader(), body);
      await sleep(runtime.clock, 1_000);
    }
    const asked = { topic: 'orders', queueId: 0 };
    expect((await ask('GET_MAX_OFFSET', asked)).fields['offset']).toBe('4');
    expect((await ask('GET_MIN_OFFSET', asked)).fields['offset']).toBe('0');
    const [, second = 0] = times;
    const found = await ask('SEARCH_OFFSET_BY_TIMESTAMP', { ...asked, timestamp: second });
    expect(found.fields['offset']).toBe('1');
    const { fields } = await ask('GET_EARLIEST_MSG_STORETIME', asked);
    expect(Number(fields['timestamp'])).toBeGreaterThanOrEqual(times[0] ?? 0);
    const empty = await ask('GET_EARLIEST_MSG_STORETIME', { ...asked, queueId: 1 });
    expect(empty.fields['timestamp']).toBe('-1');
  });
});

test('a reset offset is sent to the group once, and its commits until then are ignored', async () => {
  await withBroker([], async ({ ask }) => {
    await createGroup({ ask });
    for (let count = 0; count < 4; count++) await ask('SEND_MESSAGE', sendHeader(), body);
    await ask('UPDATE_CONSUMER_OFFSET', { ...queue, commitOffset: 4 });
    const reset = { group: 'consumers', topic: 'orders', timestamp: 0 };
    const { body: answer } = await ask('INVOKE_BROKER_TO_RESET_OFFSET', {
      ...reset,
      offset: 2,
      queueId: 0,
    });
    expect([...resetOffsets.decode(answer).offsetTable]).toEqual([
      [{ brokerName: 'broker-a', topic: 'orders', queueId: 0 }, 2],
    ]);
    await ask('UPDATE_CONSUMER_OFFSET', { ...queue, commitOffset: 4 });
    expect((await ask('QUERY_CONSUMER_OFFSET', queue)).fields['offset']).toBe('2');
    const committing = { sysFlag: pullHeader().sysFlag | 1, commitOffset: 4 };
    const told = await ask('PULL_MESSAGE', pullHeader({ queueOffset: 4, ...committing }));
    expect([told.code, told.fields['nextBeginOffset']]).toEqual([21, '2']);
    expect((await ask('QUERY_CONSUMER_OFFSET', queue)).fields['offset']).toBe('2');
    expect((await ask('PULL_MESSAGE', pullHeader({ queueOffset: 2 }))).code).toBe(0);
    await ask('UPDATE_CONSUMER_OFFSET', { ...queue, commitOffset: 4 });
    expect((await ask('QUERY_CONSUMER_OFFSET', queue)).fields['offset']).toBe('4');
    const outside = await ask('INVOKE_BROKER_TO_RESET_OFFSET', { ...reset, offset: 9, queueId: 0 });
    expect(outside.code).toBe(1);
    // An offset can only be set for one queue; without a queue id the time is used.
    const all = await ask('INVOKE_BROKER_TO_RESET_OFFSET', { ...reset, offset: 2 });
    expect([...resetOffsets.decode(all.body).offsetTable.values()]).toContain(0);
  });
});

test('queues that may not be read are not shown for a group and cannot be reset', async () => {
  await withBroker([], async (world) => {
    const { ask } = world;
    await createGroup(world);
    const queues = (count: number) => ask('UPDATE_AND_CREATE_TOPIC', topicOf('orders', '', count));
    await queues(4);
    await queues(2);
    const { body: stats } = await ask('GET_CONSUME_STATS', { ...queue, topic: 'orders' });
    expect(consumeStats.decode(stats).offsetTable.size).toBe(2);
    await queues(0);
    const reset = { group: 'consumers', topic: 'orders', timestamp: 0 };
    expect(await ask('INVOKE_BROKER_TO_RESET_OFFSET', reset)).toMatchObject({
      code: 1,
      remark: 'No queues to reset.',
    });
  });
});

test('offsets can be copied from one group to another', async () => {
  await withBroker([], async ({ ask }) => {
    await createGroup({ ask });
    await ask('SEND_MESSAGE', sendHeader(), body);
    await ask('UPDATE_CONSUMER_OFFSET', { ...queue, commitOffset: 1 });
    await ask('CLONE_GROUP_OFFSET', { srcGroup: 'consumers', destGroup: 'others' });
    const others = { ...queue, consumerGroup: 'others' };
    expect((await ask('QUERY_CONSUMER_OFFSET', others)).fields['offset']).toBe('1');
    const least = async (filterGroups: string) => {
      const asked = { compareGroup: 'consumers', topic: 'orders', filterGroups };
      const { body: answer } = await ask('QUERY_CORRECTION_OFFSET', asked);
      return [...correctionOffsets.decode(answer).correctionOffsets];
    };
    expect(await least('nobody')).toEqual([[0, 1]]);
    await ask('UPDATE_CONSUMER_OFFSET', { ...queue, commitOffset: 0 });
    expect([await least('nobody'), await least('consumers')]).toEqual([
      [[0, 0]],
      [[0, Number.MAX_SAFE_INTEGER]],
    ]);
  });
});
