/** The answers of real controllers and brokers, on simulated hosts. */

import { afterEach, beforeEach, expect, test } from 'vitest';
import { SimulatedCluster } from '../../test/simulation/clusters/simulated-cluster.ts';
import type { ClusterAccess } from './cluster-access.ts';
import type { ReplicaSet } from './facts.ts';
import { liveAccess } from './live-access.ts';

const CONTROLLERS = ['controller0', 'controller1', 'controller2'];

let cluster: SimulatedCluster;
let access: ClusterAccess;
let leader: string;

beforeEach(async () => {
  const groups = [{ name: 'orders', replication: 'controllers' } as const];
  cluster = new SimulatedCluster({ groups, controllers: 3, nameServers: 0 });
  await cluster.run(() => cluster.sleep(6000));
  access = liveAccess(cluster.runtime);
  leader = (await ask(access.controllerFacts('controller0:9878')))?.leader ?? '';
});

afterEach(() => ask(Promise.resolve(access[Symbol.asyncDispose]())));

const ask = <T>(answer: Promise<T>): Promise<T> => cluster.simulation.settle(answer);

async function group(): Promise<ReplicaSet> {
  const known = await ask(access.replicas(`${leader}:9878`, ['orders', 'unknown']));
  expect([...(known?.keys() ?? [])]).toEqual(['orders']);
  const found = known?.get('orders');
  if (found === undefined) throw new Error('the leader does not know the group');
  return found;
}

async function master(): Promise<{ readonly id: number; readonly address: string }> {
  const { masterId, replicas } = await group();
  const found = replicas.find(({ id }) => id === masterId);
  if (found === undefined) throw new Error('the group has no master');
  return found;
}

test('a controller says who belongs to the controllers and who leads', async () => {
  const term = expect.any(Number) as number;
  const facts = await ask(access.controllerFacts('controller1:9878'));
  expect(facts).toEqual({ leader, leaderAddress: `${leader}:9878`, members: CONTROLLERS, term });
});

test('only the leading controller says which replicas are in sync', async () => {
  const { replicas } = await group();
  expect(replicas.map(({ isAlive, isInSync }) => isAlive && isInSync)).toEqual([true, true, true]);
  const other = CONTROLLERS.find((name) => name !== leader);
  expect(await ask(access.replicas(`${other}:9878`, ['orders']))).toBeUndefined();
});

test('a master hands over when it is asked, and then says that it is a slave', async () => {
  const { id, address } = await master();
  expect((await ask(access.brokerFacts(address)))?.brokerId).toBe(0);
  expect(await ask(access.handOver(address))).toBe('done');
  expect((await master()).id).not.toBe(id);
  expect((await ask(access.brokerFacts(address)))?.brokerId).toBe(id);
  const refused = 'Cannot hand over to a replica: this is a slave';
  expect(await ask(access.handOver(address))).toEqual({ refused });
});

test('controllers forget a replica once it is not alive', async () => {
  const { id, address } = await master();
  const forget = () => ask(access.forgetReplicas(`${leader}:9878`, { group: 'orders', ids: [id] }));
  expect(await forget()).toEqual({ refused: `Brokers ${id} are alive` });
  cluster.servers.find(({ routedAddress }) => routedAddress === address)?.kill();
  await cluster.simulation.run(5000);
  expect(await forget()).toBe('done');
  expect((await group()).replicas).toHaveLength(2);
});
