import { expect, test } from 'vitest';
import {
  codeOf,
  GROUP,
  TOPIC,
  withProxiedCluster,
} from '../../test/simulation/clusters/proxied-cluster.ts';
import { MESSAGE_TYPE, QUEUE_PERMISSION } from '../api/messages.ts';
import { routeHandlers } from './route-handlers.ts';

const endpoints = { scheme: 3, addresses: [{ host: 'mq.example.com', port: 443 }] };

test.each([
  [true, 443],
  [false, 8081],
])('with useEndpointPortFromRequest=%s a route names port %d', (isUsed, port) =>
  withProxiedCluster(
    { proxySettings: [`useEndpointPortFromRequest=${isUsed}`] },
    async (cluster, client) => {
      await cluster.admin.putTopic({
        topic: 'narrow',
        cluster: 'DefaultCluster',
        readQueues: 2,
        writeQueues: 1,
      });
      await cluster.sleep(500);
      const topic = { resourceNamespace: 'shop', name: 'narrow' };
      const broker = {
        name: 'broker-0',
        id: 0,
        endpoints: { scheme: 3, addresses: [{ host: 'mq.example.com', port }] },
      };
      const common = { topic, broker, acceptMessageTypes: [MESSAGE_TYPE.NORMAL] };
      // The Node client sends only to queue 0.
      expect((await client.call('QueryRoute', { topic, endpoints })).messageQueues).toEqual([
        { ...common, id: 0, permission: QUEUE_PERMISSION.READ_WRITE },
        { ...common, id: 1, permission: QUEUE_PERMISSION.READ },
      ]);
      const withoutPort = { addresses: [{ host: 'mq.example.com' }] };
      const { messageQueues } = await client.call('QueryRoute', { topic, endpoints: withoutPort });
      expect(messageQueues[0]?.broker.endpoints.addresses[0]?.port).toBe(8081);
      expect(codeOf(await client.call('QueryRoute', { topic }))).toBe('ILLEGAL_ACCESS_POINT');
    },
  ),
);

test('a consumer is assigned each broker, and a FIFO consumer each queue', () =>
  withProxiedCluster({ brokers: 2 }, async (cluster, client) => {
    const ids = async (name: string) => {
      const { assignments } = await client.call('QueryAssignment', {
        topic: TOPIC,
        group: { name },
        endpoints,
      });
      return assignments.map(({ messageQueue }) => messageQueue.id).join('');
    };
    await cluster.putGroup({ consumeMessageOrderly: true });
    expect([await ids('plain'), await ids(GROUP.name)]).toEqual(['-1-1', '0123456701234567']);
  }));

test('when routes take long, their callers take turns, and that of another topic does not wait for them', async () => {
  const ends: (() => void)[] = [];
  const made: string[] = [];
  const clock = {
    monotonicMs: () => 10 * made.length,
    endOfTurn: (run: () => void) => void ends.push(run),
  };
  const routeOf = (name: string) => ({
    type: 'NORMAL',
    brokers: { flatMap: () => [made.push(name)] },
  });
  const cluster = { topics: { fresh: (name: string) => Promise.resolve(routeOf(name)) } };
  const { QueryRoute } = routeHandlers({ clock, cluster, config: {} } as never);
  const answers = [...Array.from({ length: 20 }, () => 'wide'), 'other'].map((name) =>
    QueryRoute(
      { topic: { name, resourceNamespace: '' }, endpoints } as never,
      { call: { isOpen: true } } as never,
    ),
  );
  await expect.poll(() => made).toHaveLength(2);
  while (ends.length > 0) ends.shift()?.();
  expect([made.indexOf('other'), (await Promise.all(answers)).length]).toEqual([3, 21]);
});
