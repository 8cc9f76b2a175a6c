import { expect, test } from 'vitest';
import * as admin from '../admin/mod.ts';
import { OtherBrokers } from '../broker/mod.ts';
import { brokerRequests } from '../protocol/mod.ts';
import { sendHeader } from './fakes/broker-world.ts';
import { SimulatedCluster } from './simulation/clusters/simulated-cluster.ts';
import { NAME_SERVER } from './simulation/clusters/specs.ts';

const PLACE = { brokerName: 'a', topic: 'orders' };

/** `body` runs when the broker that `others` has asked before has become a slave. */
function afterHandOver(body: (others: OtherBrokers) => Promise<void>): Promise<void> {
  const spec = { groups: [{ name: 'a', replication: 'controllers' } as const] };
  return SimulatedCluster.run(spec, async (cluster) => {
    const connection = admin.connect(cluster.runtime, { nameServers: [NAME_SERVER] });
    await cluster.sleep(1000);
    await admin.createTopic(connection, PLACE.topic, {});
    const others = new OtherBrokers(cluster.runtime, {
      addresses: [{ host: 'names0', port: 9876 }],
    });
    await send(others);
    await admin.applyHandOver(connection, await admin.previewHandOver(connection, { broker: 'a' }));
    await cluster.sleep(5000);
    await body(others);
  });
}

function send(others: OtherBrokers) {
  const request = { header: sendHeader({ topic: PLACE.topic }), body: Buffer.from('paid') };
  return others.ask(PLACE, brokerRequests.SEND_MESSAGE, request);
}

test('a new route replaces the address of a former master', () =>
  afterHandOver(async (others) => {
    await others.askRoute(PLACE.topic);
    expect((await send(others)).header.queueOffset).toBe(1);
  }));

test('a former master is asked only until it has refused', () =>
  afterHandOver(async (others) => {
    await expect(send(others)).rejects.toThrow('Broker a:');
    expect((await send(others)).header.queueOffset).toBe(1);
  }));
