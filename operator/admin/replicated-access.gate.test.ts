/** The answers of real controllers and brokers, on simulated hosts. */
import { afterEach, beforeEach, expect, test } from 'vitest';
import { brokerProgram, controllerProgram } from '../../simulation/clusters/servers.ts';
import { type Host, Simulation } from '../../simulation/mod.ts';
import type { ClusterAccess } from './cluster-access.ts';
import type { ReplicaSet } from './facts.ts';
import { liveAccess } from './live-access.ts';

const CONTROLLERS = ['n0', 'n1', 'n2'];
const settings = [
  'brokerName=orders',
  'enableControllerMode=true',
  'controllerAddr=n0:9878;n1:9878',
];

let simulation: Simulation;
let brokers: readonly Host[];
let access: ClusterAccess;
let leader: string;

beforeEach(async () => {
  simulation = new Simulation(1);
  const controllers = CONTROLLERS.map((name) => simulation.host(name));
  for (const host of controllers) host.start(controllerProgram(host, controllers));
  brokers = ['a', 'b', 'c'].map((name) => simulation.host(name));
  for (const host of brokers) host.start(brokerProgram(host, settings));
  await simulation.run(6000);
  access = liveAccess(simulation.host('operator').boot());
  leader = (await ask(access.controllerFacts('n0:9878')))?.leader ?? '';
});

afterEach(() => ask(Promise.resolve(access[Symbol.asyncDispose]())));

const ask = <T>(answer: Promise<T>): Promise<T> => simulation.settle(answer);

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
  const facts = await ask(access.controllerFacts('n1:9878'));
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
  brokers.find((host) => address === `${host.address}:10911`)?.kill();
  await simulation.run(5000);
  expect(await forget()).toBe('done');
  expect((await group()).replicas).toHaveLength(2);
});
