import { expect, test } from 'vitest';
import { consumerRunningInfo, haRuntimeInfo } from '../../protocol/bodies/mod.ts';
import { simulated } from '../../simulation/mod.ts';
import { FakeCluster } from '../../test/fakes/cluster.ts';
import { Producer } from '../producer/producer.ts';
import { BrokerInspector } from './broker-inspector.ts';
import { memberState, replicationOf } from './inspector-answers.ts';

const LIMITS = { connectTimeoutMs: 1000, callTimeoutMs: 2000, connectionsMax: 1 };

test('a part of a queue is read, however many pulls it takes', () =>
  simulated(1, async (runtime) => {
    await using cluster = await FakeCluster.start(runtime, 1);
    cluster.topics.set('T', 1);
    await using producer = Producer.start(runtime, { nameServers: cluster.nameServers });
    for (let count = 0; count < 50; count++) {
      await producer.send({ topic: 'T', body: String(count) });
    }
    await using inspector = BrokerInspector.start(runtime, LIMITS);
    const queue = { topic: 'T', brokerName: 'broker-a', queueId: 0 };
    const address = cluster.brokers[0]?.address ?? '';
    const read = async (from: number, to: number): Promise<string[]> => {
      const messages = await inspector.readMessages(address, queue, { from, to });
      return messages.map(({ body }) => body.toString());
    };
    const all = Array.from({ length: 50 }, (_, place) => String(place));
    expect(await read(0, 50)).toEqual(all);
    expect(await read(3, 45)).toEqual(all.slice(3, 45));
    expect(await read(40, 60)).toEqual(all.slice(40));
    expect(await read(7, 7)).toEqual([]);
  }));

test('messages that would fill the memory are not read at once', () =>
  simulated(2, async (runtime) => {
    await using cluster = await FakeCluster.start(runtime, 1);
    cluster.topics.set('T', 1);
    await using producer = Producer.start(runtime, { nameServers: cluster.nameServers });
    // 17 times 4 MiB, which compression makes small on the way.
    const body = Buffer.alloc(4 * 1_048_576, 'x');
    for (let count = 0; count < 17; count++) await producer.send({ topic: 'T', body });
    await using inspector = BrokerInspector.start(runtime, LIMITS);
    const queue = { topic: 'T', brokerName: 'broker-a', queueId: 0 };
    const read = inspector.readMessages(cluster.brokers[0]?.address ?? '', queue, {
      from: 0,
      to: 17,
    });
    await expect(read).rejects.toThrow('more than 64 MiB in one queue');
  }));

test('the state of a member in Java is understood', () => {
  const answer = `{"jstack":"main","mqPopTable":{},"mqTable":{{"brokerName":"a","queueId":1,"topic":"T"}:{"cachedMsgCount":2,"commitOffset":5,"droped":false,"lastConsumeTimestamp":17,"lastPullTimestamp":18,"locked":true}},"properties":{"PROP_CONSUMEORDERLY":"true","PROP_CONSUMER_START_TIMESTAMP":"9"},"statusTable":{"T":{"consumeFailedMsgs":3,"consumeFailedTPS":0.5,"consumeOKTPS":1.5,"consumeRT":7.0,"pullRT":0.0,"pullTPS":0.0}},"subscriptionSet":[],"userConsumerInfo":{}}`;
  expect(memberState(consumerRunningInfo.decode(Buffer.from(answer)))).toEqual({
    startTimestamp: 9,
    subscriptions: [],
    protocol: 'remoting',
    mode: 'push',
    isOrdered: true,
    queues: [
      {
        topic: 'T',
        brokerName: 'a',
        queueId: 1,
        unfinished: 2,
        lastConsumeTimestamp: 17,
        firstOffset: 5,
        inOrderedHandler: 0,
        isDropped: false,
      },
    ],
    work: [{ topic: 'T', consumedPerSecond: 1.5, failedPerSecond: 0.5, failed: 3, handlerMs: 7 }],
    stacks: 'main',
  });
});

test('a master tells of its replicas, a replica of its master', () => {
  const decode = (text: string) => replicationOf(haRuntimeInfo.decode(Buffer.from(text)));
  const replica = '{"addr":"r:1","diff":7,"inSync":true,"slaveAckOffset":93}';
  expect(
    decode(`{"master":true,"masterCommitLogMaxOffset":100,"haConnectionInfo":[${replica}]}`),
  ).toEqual({
    isMaster: true,
    master: undefined,
    replicas: [{ address: 'r:1', behindBytes: 7, isInSync: true }],
    logEnd: 100,
  });
  const follower = '{"master":false,"haClientRuntimeInfo":{"masterAddr":"m:1","maxOffset":93}}';
  expect(decode(follower)).toMatchObject({ isMaster: false, master: 'm:1', logEnd: 93 });
});
