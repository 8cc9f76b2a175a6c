/** A cluster for faults: a controller, a group of two brokers, and two proxies. */
import assert from 'node:assert/strict';
import type { ProcessCluster } from '../cluster/process-cluster.ts';
import { serversOf } from '../cluster/running-cluster.ts';
import type { ClusterSpec } from '../cluster/spec.ts';
import type { Servers } from './topic.ts';

const GROUP = 'broker-a';

export const PROXIED_GROUP: ClusterSpec = {
  groups: [
    {
      name: GROUP,
      replication: 'controllers',
      brokers: 2,
      settings: ['allAckInSyncStateSet=true'],
    },
  ],
  proxies: 2,
};

export function topicServersOf(cluster: ProcessCluster): Servers {
  return { nameServer: cluster.nameServers, broker: cluster.requireMaster(GROUP).address };
}

export async function restartProxies(cluster: ProcessCluster, end: 'kill' | 'stop'): Promise<void> {
  for (const proxy of serversOf(cluster, 'proxy')) {
    await proxy[end]();
    assert.equal(proxy.process.exit?.code, end === 'stop' ? 0 : null, proxy.process.tail());
    await cluster.heal();
  }
}

/** The master starts again only after the other broker has taken over. */
export async function failOver(cluster: ProcessCluster): Promise<void> {
  await cluster.requireMaster(GROUP).kill();
  await cluster.until(() => (cluster.findMaster(GROUP) ? undefined : 'there is no new master'));
  await cluster.heal();
}
