import { expect, test } from 'vitest';
import { simulated } from '../../simulation/mod.ts';
import { FakeCluster } from '../../test/fakes/cluster.ts';
import * as admin from '../mod.ts';
import { stateOf } from './status.ts';

test('brokers that take no messages are replicas, or masters that are read only', () => {
  const runtimeInfo = new Map([['brokerActive', 'false']]);
  const states = [0, 1].map((brokerId) => stateOf({ brokerId, runtimeInfo }));
  expect(states).toEqual(['read only', 'replica']);
});

test('a broker that does not answer is listed with its error, and its figures are unknown', () =>
  simulated(1, async (runtime) => {
    await using cluster = await FakeCluster.start(runtime, 2);
    for (const broker of cluster.brokers.slice(0, 1)) await cluster.stopBroker(broker);
    await using connection = admin.connect(runtime, { nameServers: [cluster.nameServers] });
    expect(await admin.listBrokers(connection)).toMatchObject([
      { state: 'no answer', error: expect.stringContaining('10911') as string, inToday: null },
      { state: 'ready', error: null },
    ]);
  }));
