import { expect, test } from 'vitest';
import { SimulatedCluster } from '../../test/simulation/clusters/simulated-cluster.ts';
import { NAME_SERVER, singleBrokers } from '../../test/simulation/clusters/specs.ts';
import * as admin from '../mod.ts';
import { stateOf } from './status.ts';

test('brokers that take no messages are replicas, or masters that are read only', () => {
  const runtimeInfo = new Map([['brokerActive', 'false']]);
  const states = [0, 1].map((brokerId) => stateOf({ brokerId, runtimeInfo }));
  expect(states).toEqual(['read only', 'replica']);
});

test('a broker that does not answer is listed with its error, and its figures are unknown', () =>
  SimulatedCluster.run(singleBrokers(2), async (cluster) => {
    await cluster.killUnnoticed(cluster.server('broker-a0'));
    await using connection = admin.connect(cluster.runtime, { nameServers: [NAME_SERVER] });
    expect(await admin.listBrokers(connection)).toMatchObject([
      { state: 'no answer', error: expect.stringContaining('10911') as string, inToday: null },
      { state: 'ready', error: null },
    ]);
  }));
