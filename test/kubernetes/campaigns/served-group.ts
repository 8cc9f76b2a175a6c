/** The cluster `it` with one group of three brokers, and a ledger of messages that pass through it. */
import { Admin } from '../../../client/mod.ts';
import { nodeRuntime } from '../../../runtime/node/mod.ts';
import type { Ledger } from '../ledger.ts';
import type { World } from '../world.ts';
import { converged } from './operations.ts';

export const HEAD = { apiVersion: 'gantrymq.io/v1alpha1', kind: 'RocketMQCluster' };
export const SET = 'it-main';
export const BROKERS = ['it-main-0-0', 'it-main-0-1', 'it-main-0-2'];
export const SERVERS = ['it-nameserver-0', 'it-controller-0'];

export async function startGroup(world: World, more: object = {}): Promise<void> {
  const update = { settle: '2s', handover: { timeout: '15s' } };
  const spec = {
    auth: { enabled: false },
    nameServer: { replicas: 1 },
    controller: { replicas: 1 },
    brokerSets: [{ name: 'main', replicas: 3, storage: { size: '1Gi' }, update }],
    ...more,
  };
  await world.server.apply(JSON.stringify({ ...HEAD, metadata: { name: 'it' }, spec }));
  await untilWhole(world);
}

export async function untilWhole(world: World): Promise<void> {
  await world.awaitCondition('brokersets', SET, { type: 'ReplicationHealthy', status: 'True' });
  await converged({ world, namespace: 'default' });
}

let topicCount = 0;

/** Resolves when the group has acknowledged a message of a new topic. */
export async function startLedger(world: World): Promise<Ledger> {
  const [nameServers, topic] = [world.nameServer('it'), `orders${topicCount++}`];
  await using admin = Admin.start(nodeRuntime(), { nameServers, host: '127.0.0.1' });
  await admin.putTopic({ topic, cluster: 'it' });
  const ledger = await world.ledger({ nameServers, topic, senders: 1, periodMs: 100 });
  await ledger.untilGroupsAcknowledge(1);
  return ledger;
}
