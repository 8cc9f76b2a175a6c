import { expect, test } from 'vitest';
import { brokerRequests, responseCodes } from '../../protocol/mod.ts';
import { sleep } from '../../runtime/mod.ts';
import { brokerConfig, pullHeader, sendHeader, withBroker } from '../../test/fakes/broker-world.ts';
import { pull, TOPIC, withProxiedCluster } from '../../test/simulation/clusters/proxied-cluster.ts';
import type { Host } from '../../test/simulation/mod.ts';
import { startBroker } from '../main.ts';

const { NOT_LEADER_FOR_QUEUE, QUERY_NOT_FOUND, SUCCESS } = responseCodes;

test('a broker that has kept its address serves requests with any name, as RocketMQ does', () =>
  withBroker([], async ({ ask, restart }) => {
    await ask('SEND_MESSAGE', sendHeader(), Buffer.from('m'));
    await restart();
    expect((await ask('PULL_MESSAGE', { ...pullHeader(), bname: 'b' })).code).toBe(SUCCESS);
  }));

test('a broker that has moved refuses requests for another one, also after equal ones for itself', () =>
  withBroker(['storeHostAddress=10.0.0.9'], async ({ ask, broker, client, runtime }) => {
    await ask('SEND_MESSAGE', sendHeader(), Buffer.from('m'));
    await broker.close();
    await using _moved = await startBroker(runtime, brokerConfig());
    for (const bname of ['broker-a', 'broker-a', undefined]) {
      expect((await ask('PULL_MESSAGE', { ...pullHeader(), bname })).code).toBe(SUCCESS);
    }
    const queue = { consumerGroup: pullHeader().consumerGroup, topic: 'orders', queueId: 0 };
    const wrong = [
      () => ask('PULL_MESSAGE', { ...pullHeader(), bname: 'b' }),
      () => ask('UPDATE_CONSUMER_OFFSET', { ...queue, commitOffset: 1, bname: 'b' }),
      () => ask('CONSUMER_SEND_MSG_BACK', { offset: 0, group: 'g', delayLevel: 0, bname: 'b' }),
      () => ask('END_TRANSACTION', { commitLogOffset: 0, commitOrRollback: 8, bname: 'b' }),
    ];
    for (const request of wrong) {
      expect((await request()).code).toBe(NOT_LEADER_FOR_QUEUE);
      await sleep(runtime.clock, 100);
      expect(client.connected).toEqual([]);
    }
    const found = await ask('QUERY_CONSUMER_OFFSET', { ...queue, setZeroIfNotFound: false });
    expect(found.code).toBe(QUERY_NOT_FOUND);
  }));

test('our client and the proxy never read the queue of one group from another, which has not moved', () =>
  withProxiedCluster({ brokers: 2 }, async (cluster, grpc) => {
    const [first, second] = cluster.brokers as [Host, Host];
    const pullFrom = async ({ name }: Host) =>
      (await pull(grpc, { messageQueue: { topic: TOPIC, id: 0, broker: { name } } })).code;
    expect(await pullFrom(second)).toBe('MESSAGE_NOT_FOUND');
    const groups: string[] = [];
    await using _consumer = await cluster.consumer({
      nameServers: 'names0:9876',
      group: 'g',
      subscriptions: { [TOPIC.name]: '*' },
      startFrom: 'first',
      onMessage: ({ brokerName }) => void groups.push(brokerName),
    });
    await cluster.sleep(1000);

    // A new group begins at the address of the second, and the name server stays silent about that.
    cluster.server('names0').kill();
    second.kill();
    cluster.server(second.name).restart(['brokerName=new', 'storePathRootDir=/new']);
    await cluster.sleep(1000);
    const header = sendHeader({ topic: TOPIC.name });
    for (const { name } of [first, second]) {
      const request = { header, body: Buffer.from('m') };
      await cluster.remoting.request(`${name}:10911`, brokerRequests.SEND_MESSAGE, request);
    }
    await cluster.sleep(5000);
    expect(groups).toEqual([first.name]);
    expect([await pullFrom(first), await pullFrom(second)]).toEqual([
      'OK',
      'INTERNAL_SERVER_ERROR',
    ]);
  }));
