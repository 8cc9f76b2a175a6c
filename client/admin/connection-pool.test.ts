import { expect, test } from 'vitest';
import { brokerRequests } from '../../protocol/mod.ts';
import { addressesOf } from '../../test/cluster/running-cluster.ts';
import { SimulatedCluster } from '../../test/simulation/clusters/simulated-cluster.ts';
import { singleBrokers } from '../../test/simulation/clusters/specs.ts';
import { ConnectionPool } from './connection-pool.ts';

type Ask = (address: string) => Promise<unknown>;

/** Three brokers, and calls that may have two connections. */
function world(body: (calls: ConnectionPool, ask: Ask, brokers: string[]) => Promise<void>) {
  return SimulatedCluster.run(singleBrokers(3), async (cluster) => {
    const limits = { connectTimeoutMs: 1000, callTimeoutMs: 2000, connectionsMax: 2 };
    const calls = new ConnectionPool(cluster.runtime, limits);
    const { GET_BROKER_RUNTIME_INFO: row } = brokerRequests;
    const addresses = addressesOf(cluster, 'broker');
    await body(calls, (address) => calls.request(address, row, { header: {} }), addresses);
    await calls.close();
  });
}

test('the connection that was used longest ago is closed when there are too many', () =>
  world(async (calls, ask, [one = '', two = '', three = '']) => {
    for (const address of [one, two, one, three]) await ask(address);
    expect(calls.connected.toSorted()).toEqual([one, three].toSorted());
  }));

test('a connection with a running call is not closed', () =>
  world(async (_, ask, brokers) => {
    expect(await Promise.all(brokers.map(ask))).toHaveLength(3);
  }));
