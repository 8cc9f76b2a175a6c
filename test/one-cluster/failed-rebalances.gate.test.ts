/** One broker that fails keeps no consumer from the queues of the others. */
import { expect, test } from 'vitest';
import * as admin from '../../admin/mod.ts';
import { Consumer } from '../../client/mod.ts';
import { CLIENTS } from '../cluster/running-cluster.ts';
import { seeds } from '../simulation/seeds.ts';
import { ONE_QUEUE, OneCluster } from './world.ts';

test.each(seeds({ quick: 2, gate: 6, search: 40 }))(
  'seed %i: a consumer has its queues within seconds, although a broker does not answer it',
  (seed) => {
    const live = async (it: OneCluster): Promise<void> => {
      const { nameServers, runtime } = it.access;
      await admin.createTopic(it.connection, 'orders', ONE_QUEUE);
      it.cluster.cut(it.cluster.findMaster('b')?.name ?? '', CLIENTS);
      const options = { nameServers, group: 'billing', subscriptions: { orders: '*' } };
      await using consumer = await Consumer.start(runtime, options);
      await it.sleep(2000);
      expect(consumer.assigned).toContainEqual({ topic: 'orders', brokerName: 'a', queueId: 0 });
    };
    return OneCluster.run('ab', live, seed);
  },
);
