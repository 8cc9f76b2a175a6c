/** gRPC pulls keep their promises while masters change under load. */
import { expect, test } from 'vitest';
import { sleep } from '../../runtime/mod.ts';
import { addressesOf, serversOf } from '../../test/cluster/running-cluster.ts';
import { unmetDemands } from '../../test/simulation/checks/liveness.ts';
import { GrpcClient } from '../../test/simulation/clients/grpc-client.ts';
import {
  codeOf,
  GROUP,
  message,
  pull,
  send,
  TOPIC,
} from '../../test/simulation/clusters/proxied-cluster.ts';
import { SMALL_FILES } from '../../test/simulation/clusters/servers.ts';
import { SimulatedCluster } from '../../test/simulation/clusters/simulated-cluster.ts';
import { injectFaults } from '../../test/simulation/faults/fault-injector.ts';
import { GroupClient } from '../../test/simulation/life/group-client.ts';
import { replay, seeds } from '../../test/simulation/seeds.ts';

const SEEDS = seeds({ quick: 1, gate: 2, search: 50 });

async function startCluster(seed: number): Promise<SimulatedCluster> {
  const settings = [...SMALL_FILES, 'slaveTimeout=300', 'controllerHeartBeatTimeoutMills=1000'];
  const cluster = new SimulatedCluster(
    { groups: [{ name: 'group', replication: 'controllers', settings }], proxies: 1 },
    { seed },
  );
  const { runtime, simulation } = cluster;
  await simulation.settle(cluster.heal());
  await simulation.run(1000);
  const admin = new GroupClient(runtime, () => addressesOf(cluster, 'broker'));
  await simulation.settle(admin.createTopic(TOPIC.name, '+message.type=NORMAL'));
  await simulation.run(1000);
  return cluster;
}

/** Kills the master, whichever it is, and then injects faults at random. */
async function failOver(cluster: SimulatedCluster): Promise<void> {
  const { simulation } = cluster;
  const brokers = serversOf(cluster, 'broker').map(({ host }) => host);
  for (const host of brokers) {
    await simulation.run(1500);
    host.kill();
    await simulation.run(2000);
    host.restart();
  }
  await injectFaults({
    simulation,
    hosts: brokers,
    clients: ['names0'],
    always: ['kill', 'pause'],
    sometimes: ['reset', 'partition', 'isolation', 'slow disk'],
    durationMs: 6000,
  });
}

test.each(SEEDS)(
  'a gRPC consumer that goes on from its committed offset misses nothing (seed %d)',
  async (seed) => {
    const cluster = await startCluster(seed);
    const { runtime, simulation } = cluster;
    const connect = (id: string) => GrpcClient.connect(runtime, { host: 'proxy0', port: 8081 }, id);
    const own = { group: GROUP, messageQueue: { topic: TOPIC, broker: { name: 'group' } } };
    const sent: string[] = [];
    /** By offset. */
    const seen: string[] = [];
    const broken: string[] = [];
    let isSending = true;

    const produce = async (client: GrpcClient) => {
      for (let count = 0; isSending; count++) {
        if (codeOf(await send(client, message(`m${count}`))) === 'OK') sent.push(`m${count}`);
        await sleep(runtime.clock, 30);
      }
    };
    const consume = async (first: GrpcClient) => {
      // The fault `reset` can also hit the connection to the proxy.
      for (let client = first; ; client = client.isGone ? await connect('consumer') : client) {
        await sleep(runtime.clock, 100);
        const committed = await client.call('GetOffset', own);
        if (!['OK', 'OFFSET_NOT_FOUND'].includes(codeOf(committed))) continue;
        const request = { ...own, offset: committed.offset, longPollingTimeout: 1000 };
        const { code, messages, nextOffset } = await pull(client, request);
        if (code === 'ILLEGAL_OFFSET') broken.push(`offset ${committed.offset} is illegal`);
        for (const {
          body,
          systemProperties: { queueOffset = -1 },
        } of messages) {
          if ((seen[queueOffset] ??= body.toString()) !== body.toString()) {
            broken.push(`${queueOffset} has changed`);
          }
        }
        if (code === 'OK') await client.call('UpdateOffset', { ...own, offset: nextOffset });
      }
    };
    const producing = connect('producer').then(produce);
    void connect('consumer').then(consume);
    await failOver(cluster);
    isSending = false;
    await simulation.settle(producing);
    const isMet = () => sent.every((id) => seen.includes(id));
    broken.push(
      ...(await unmetDemands(simulation, [{ what: 'all messages are pulled', isMet }], 60_000)),
    );
    expect(broken, replay(seed)).toEqual([]);
    expect(
      [...new Set(seen)].filter((id) => sent.includes(id)),
      replay(seed),
    ).toEqual(sent);
    expect(sent.length).toBeGreaterThan(50);
  },
);
