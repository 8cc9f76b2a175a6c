/** What RocketMQ's MQTT server asks for. It keeps each MQTT topic and filter in a light queue. */
import { expect, test } from 'vitest';
import { responseCodes } from '../../protocol/mod.ts';
import type { ProxiedCluster } from '../simulation/clusters/proxied-cluster.ts';
import { withProxiedCluster } from '../simulation/clusters/proxied-cluster.ts';
import { bodiesOf, messagesOf, RemotingProgram } from './remoting-program.ts';

const LIBRARY_5_1_3 = 439;
const PULLER = 'CID_RMQ_SYS_LMQ_PULL';
const DEVICE = 'GID_vans@@@02:00.7';
const SPEED = '%LMQ%orders%van7%speed%';
const ANY_SPEED = '%LMQ%orders%+%speed%';
const ALL = '%LMQ%orders%#%';

function withServer(body: (server: RemotingProgram, cluster: ProxiedCluster) => Promise<void>) {
  const brokerSettings = ['enableLmq=true', 'autoCreateSubscriptionGroup=false'];
  return withProxiedCluster({ brokerSettings }, (cluster) =>
    body(new RemotingProgram(cluster, LIBRARY_5_1_3), cluster),
  );
}

function publish(server: RemotingProgram, body: string, ...queues: string[]) {
  const properties = { TAGS: 'MQTT_COMMON', qosLevel: 1, INNER_MULTI_DISPATCH: queues.join(',') };
  return server.send('orders', body, properties);
}

test('the name server keeps the filters of a topic, and says that another topic has none', () =>
  withServer(async (server) => {
    const [namespace, value] = ['LMQ', 'orders/+/speed,orders/#'];
    await server.askNameServer('PUT_KV_CONFIG', { namespace, key: 'orders', value });
    const find = (key: string) => server.askNameServer('GET_KV_CONFIG', { namespace, key });
    expect((await find('orders')).fields).toMatchObject({ value });
    expect((await find('other')).code).toBe(responseCodes.QUERY_NOT_FOUND);
  }));

test('a message is in the queue of each filter, and tells its offset in each', () =>
  withServer(async (server) => {
    expect(await server.offset('GET_MAX_OFFSET', { topic: SPEED, committed: true })).toBe(0);
    await publish(server, 'door', '%LMQ%orders%货车 8%door%', ALL);
    await publish(server, 'speed', SPEED, ALL, ANY_SPEED);
    const pull = (topic: string) => server.pull({ consumerGroup: PULLER, topic });
    expect(bodiesOf(await pull(ALL))).toEqual(['door', 'speed']);
    expect(bodiesOf(await pull(ANY_SPEED))).toEqual(['speed']);
    const [speed] = messagesOf(await pull(SPEED));
    expect(speed?.properties.get('INNER_MULTI_QUEUE_OFFSET')).toBe('0,1,0');
    expect(await server.offset('GET_MAX_OFFSET', { topic: ALL, committed: true })).toBe(2);
  }));

test('the server learns of messages in its own group, where other groups must be created', () =>
  withServer(async (server) => {
    await publish(server, 'speed', SPEED);
    const consumerGroup = 'CID_RMQ_SYS_mqtt_event';
    await server.join('server', consumerGroup, 'orders');
    const pulled = await server.pull({ consumerGroup, topic: 'orders', sysFlag: 2 });
    expect(messagesOf(pulled)[0]?.properties.get('INNER_MULTI_DISPATCH')).toBe(SPEED);
    expect((await server.pull({ consumerGroup: 'other', topic: 'orders' })).code).toBe(
      responseCodes.SUBSCRIPTION_GROUP_NOT_EXIST,
    );
  }));

test('an MQTT topic with a comma is refused, and later messages still arrive', () =>
  withServer(async (server) => {
    await expect(publish(server, 'comma', '%LMQ%orders%a,b%', ALL)).rejects.toThrow(
      'Cannot use "b%" as the name of a light queue',
    );
    await publish(server, 'next', ALL);
    expect(bodiesOf(await server.pull({ consumerGroup: PULLER, topic: ALL }))).toEqual(['next']);
  }));

test('a new session starts at the oldest message', () =>
  withServer(async (server) => {
    await publish(server, 'before', SPEED);
    const place = { consumerGroup: `%LMQ%${DEVICE}`, topic: SPEED };
    expect(await server.offset('QUERY_CONSUMER_OFFSET', place)).toBe(0);
  }));

test('a device goes on where it has left, also in a queue that had no message then', () =>
  withServer(async (server) => {
    const consumerGroup = `%LMQ%${DEVICE}`;
    const direct = `%LMQ%%p2p%${DEVICE}%`;
    await publish(server, 'seen', SPEED);
    for (const [topic, commitOffset] of Object.entries({ [SPEED]: 1, [direct]: 0 })) {
      const place = { consumerGroup, topic, queueId: 0 };
      await server.require('UPDATE_CONSUMER_OFFSET', { ...place, commitOffset });
      await publish(server, 'missed', topic);
      const queueOffset = await server.offset('QUERY_CONSUMER_OFFSET', place);
      const pulled = await server.pull({ consumerGroup: PULLER, topic, queueOffset });
      expect(bodiesOf(pulled), topic).toEqual(['missed']);
    }
  }));
