/** gRPC pulls keep their promises while masters change under load. */
import { expect, test } from 'vitest';
import { Admin } from '../../client/mod.ts';
import { sleep } from '../../runtime/mod.ts';
import { unmetDemands } from '../checks/liveness.ts';
import { GrpcClient } from '../clients/grpc-client.ts';
import { ElectedGroup } from '../clusters/elected-group.ts';
import { codeOf, GROUP, message, pull, send, TOPIC } from '../clusters/proxied-cluster.ts';
import { proxyProgram } from '../clusters/servers.ts';
import { injectFaultsEverywhere } from '../faults/fault-injector.ts';
import { replay, seeds } from '../seeds.ts';

const SEEDS = seeds({ quick: 1, gate: 2, search: 50 });
const settings = ['mappedFileSizeTimerLog=52000', 'cleanFileForciblyEnable=false'];

async function createTopic({ simulation }: ElectedGroup): Promise<void> {
  await simulation.run(3000);
  const admin = Admin.start(simulation.host('admin').boot(), { nameServers: 'names:9876' });
  const attributes = { 'message.type': 'NORMAL' };
  await simulation.settle(
    admin.putTopic({ topic: TOPIC.name, readQueues: 1, writeQueues: 1, attributes }),
  );
  await simulation.run(1000);
}

/** Kills the master, whichever it is, and then injects faults at random. */
async function failOver({ brokers, simulation }: ElectedGroup): Promise<void> {
  for (const host of brokers) {
    await simulation.run(1500);
    host.kill();
    await simulation.run(2000);
    host.restart();
  }
  await injectFaultsEverywhere({
    simulation,
    hosts: brokers,
    clients: ['names'],
    always: ['kill', 'pause'],
    sometimes: ['reset', 'partition', 'isolation', 'slow disk'],
    durationMs: 6000,
  });
}

test.each(SEEDS)(
  'a gRPC consumer that goes on from its committed offset misses nothing (seed %d)',
  async (seed) => {
    const group = new ElectedGroup(seed, settings, () => undefined);
    const { simulation } = group;
    await createTopic(group);
    const proxy = simulation.host('proxy');
    proxy.start(proxyProgram(proxy, ['namesrvAddr=names:9876'], () => undefined));
    await simulation.run(500);
    const runtime = simulation.host('application').boot();
    const connect = (id: string) => GrpcClient.connect(runtime, { host: 'proxy', port: 8081 }, id);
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
    await failOver(group);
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
