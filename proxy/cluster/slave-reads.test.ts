import { expect, test } from 'vitest';
import type { ProxiedCluster } from '../../test/simulation/clusters/proxied-cluster.ts';
import {
  ack,
  deliveries,
  GROUP,
  message,
  receive,
  send,
  TOPIC,
  withProxiedCluster,
} from '../../test/simulation/clusters/proxied-cluster.ts';
import { singleBroker } from '../../test/simulation/clusters/specs.ts';
import type { Host } from '../../test/simulation/mod.ts';

/** Resolves with the master when a new slave has its log. */
async function addSlave(cluster: ProxiedCluster): Promise<Host> {
  const role = ['brokerName=broker-0', 'brokerRole=SLAVE', 'brokerId=1', 'slaveReadEnable=true'];
  cluster.startBrokers(singleBroker('slave', role));
  await cluster.sleep(2000);
  return cluster.brokers[0] as Host;
}

test('a remoting consumer behind a proxy reads from the slave while there is no master', () =>
  withProxiedCluster({}, async (cluster, client) => {
    await send(client, message('a'), message('b'));
    (await addSlave(cluster)).kill();
    const bodies: string[] = [];
    await cluster.sleep(11_000);
    await cluster.consumer({
      nameServers: 'proxy0:8080',
      group: GROUP.name,
      subscriptions: { [TOPIC.name]: '*' },
      startFrom: 'first',
      onMessage: ({ body }) => void bodies.push(body.toString()),
    });
    await cluster.sleep(5000);
    expect(bodies.sort()).toEqual(['a', 'b']);
  }));

test('a gRPC consumer goes on at the slave, and the master then repeats only what is unacknowledged', () =>
  withProxiedCluster({}, async (cluster, client) => {
    const receiveOne = () => receive(client, { batchSize: 1 });
    await send(client, message('before'));
    await ack(client, await receiveOne());
    await send(client, message('acknowledged'), message('unacknowledged'));
    const master = await addSlave(cluster);
    master.kill();
    const first = await receiveOne();
    expect(await ack(client, first)).toBe('OK');
    const second = await receiveOne();
    expect(deliveries([...first, ...second])).toEqual(['acknowledged#1', 'unacknowledged#1']);
    expect(await receiveOne()).toEqual([]);
    master.restart();
    await cluster.sleep(3000);
    expect(deliveries(await receive(client))).toEqual(deliveries(second));
  }));
