import { expect, test } from 'vitest';
import { withClosedCluster } from '../../../test/fakes/closed-cluster.ts';
import { countAccepted, LimitedTenant } from '../../../test/teams/limited-tenant.ts';

const at = 'small:10911';

/** Each spreads over many topics or groups, which have limits of their own. */
const TABLES: Record<string, (tenant: LimitedTenant, name: string) => Promise<unknown>> = {
  'open transactions': async (tenant, topic) => {
    for (let count = 0; count < 8; count++) {
      await tenant.send({ at, topic, properties: { TRAN_MSG: true } });
    }
  },
  offsets: async (tenant, queue) => {
    await tenant.setTopic(queue, 8, { at });
    await tenant.require('HEART_BEAT', { at });
    for (let queueId = 0; queueId < 8; queueId++) {
      await tenant.require('UPDATE_CONSUMER_OFFSET', { at, queue, header: { queueId } });
    }
  },
  'lite subscriptions': async (tenant, topic) => {
    const names = { at, topic, group: topic };
    await tenant.setTopic(topic, 1, { at, attributes: { '+message.type': 'LITE' } });
    const body = { attributes: { 'lite.bind.topic': topic } };
    await tenant.require('UPDATE_AND_CREATE_SUBSCRIPTIONGROUP', { ...names, body });
    await tenant.require('LITE_SUBSCRIPTION_CTL', names);
  },
};

test.each(Object.entries(TABLES))(
  'a tenant with ever more %s leaves room for another',
  (noun, add) =>
    withClosedCluster({}, async (cluster) => {
      const alpha = await new LimitedTenant(cluster).create();
      const beta = await new LimitedTenant(cluster, 'beta').create();
      await cluster.startGroup(
        'small',
        ['topicsMax=1000', 'maxLiteSubscriptionCount=8'],
        512 * 2048,
      );
      const accepted = await countAccepted(`Cannot add ${noun} for alpha`, async (index) => {
        await add(alpha, `alpha-${index}`);
        await cluster.sleep(100);
      });
      expect(accepted).toBeGreaterThan(4);
      await add(beta, 'beta-1');
    }),
);
