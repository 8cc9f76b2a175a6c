import { expect, test } from 'vitest';
import { connect, createTopic } from '../../../admin/mod.ts';
import { signing } from '../../../network/remoting/mod.ts';
import { addressesOf } from '../../cluster/running-cluster.ts';
import { ADMIN, type ClusterSpec, isSecured } from '../../cluster/spec.ts';
import { SMALL_FILES } from './servers.ts';
import { SimulatedCluster } from './simulated-cluster.ts';

const replications = ['single', 'configured', 'controllers', 'dledger'] as const;
const specs: Record<string, ClusterSpec> = {
  'each kind of group': {
    groups: replications.map((replication) => ({ name: replication, replication })),
    nameServers: 2,
    controllers: 3,
    proxies: 1,
  },
  'TLS and a standby': {
    groups: [{ name: 'a', replication: 'controllers', brokers: 1 }],
    security: 'users and TLS',
    hasStandby: true,
  },
};

test.each(Object.entries(specs))('%s: a healed cluster takes a topic in all groups', (_, spec) =>
  SimulatedCluster.run({ ...spec, settings: { broker: SMALL_FILES } }, async (cluster) => {
    const runtime = signing(cluster.runtime, isSecured(spec) ? ADMIN : undefined);
    const nameServers = addressesOf(cluster, 'nameserver', 'east');
    await using connection = connect(runtime, { nameServers });
    const created = await createTopic(connection, 'orders');
    expect(created.map(({ brokerName }) => brokerName)).toEqual(
      spec.groups.map(({ name }) => name).toSorted(),
    );
  }),
);
