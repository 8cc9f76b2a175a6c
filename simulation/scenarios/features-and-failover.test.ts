/** Priorities, suspension, lite topics, light queues and gRPC pulls keep their promises while masters change under load. */
import { expect, test } from 'vitest';
import { Admin } from '../../client/mod.ts';
import { RemotingClient } from '../../remoting/mod.ts';
import { sleep } from '../../runtime/mod.ts';
import { unmetDemands } from '../checks/liveness.ts';
import { GrpcClient } from '../clients/grpc-client.ts';
import { LiteClient } from '../clients/lite-client.ts';
import { LiteConsumers } from '../clients/lite-consumers.ts';
import {
  PRIORITY_LEVELS,
  PRIORITY_TOPIC,
  PriorityConsumers,
} from '../clients/priority-consumers.ts';
import { ElectedGroup } from '../clusters/elected-group.ts';
import { codeOf, GROUP, message, pull, send, TOPIC } from '../clusters/proxied-cluster.ts';
import { proxyProgram } from '../clusters/servers.ts';
import { injectFaultsEverywhere } from '../faults/fault-injector.ts';
import { replay, seeds } from '../seeds.ts';

const SEEDS = seeds({ quick: 1, gate: 2, long: 50 });
const settings = [
  'useSeparateRetryQueue=true',
  'mappedFileSizeTimerLog=52000',
  'cleanFileForciblyEnable=false',
];

async function createTopic(
  { simulation }: ElectedGroup,
  topic: string,
  queues: number,
  type: string,
): Promise<void> {
  await simulation.run(3000);
  const admin = Admin.start(simulation.host('admin').boot(), { nameServers: 'names:9876' });
  const attributes = { 'message.type': type };
  await simulation.settle(
    admin.putTopic({ topic, readQueues: queues, writeQueues: queues, attributes }),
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
  'no message is lost or overtakes a higher priority, and a suspension is no retry (seed %d)',
  async (seed) => {
    const consumers = new PriorityConsumers();
    const group = new ElectedGroup(seed, settings, (runtime, broker) =>
      consumers.start(runtime, broker),
    );
    await createTopic(group, PRIORITY_TOPIC, PRIORITY_LEVELS, 'PRIORITY');
    await failOver(group);
    consumers.isSending = false;
    const isMet = () => [...consumers.sent.keys()].every((text) => consumers.finished.has(text));
    const unmet = await unmetDemands(
      group.simulation,
      [{ what: 'all messages are consumed', isMet }],
      60_000,
    );
    expect([...unmet, ...consumers.findBroken()].slice(0, 5), replay(seed)).toEqual([]);
    expect(consumers.resumed).toBeGreaterThan(0);
    expect(consumers.overtaking).toBeGreaterThan(0);
  },
);

test.each(SEEDS)(
  'lite topics and light queues lose nothing and keep their order (seed %d)',
  async (seed) => {
    const consumers = new LiteConsumers();
    const group = new ElectedGroup(
      seed,
      [...settings, 'enableLmq=true', 'autoCreateTopicEnable=false'],
      (runtime, broker) => consumers.start(runtime, broker),
    );
    await createTopic(group, 'sessions', 1, 'LITE');
    const runtime = group.simulation.host('creator').boot();
    const remoting = new RemotingClient(runtime);
    for (const { name } of group.brokers) {
      const client = new LiteClient((request) => remoting.call(`${name}:10911`, request));
      await group.simulation.settle(client.putGroup());
    }
    await failOver(group);
    consumers.isSending = false;
    await group.simulation.run(2000);
    const demand = { what: 'all messages are consumed', isMet: () => consumers.hasSeenAll };
    const unmet = await unmetDemands(group.simulation, [demand], 60_000);
    expect([...unmet, ...consumers.findBroken()].slice(0, 5), replay(seed)).toEqual([]);
    expect([...consumers.sent.values()].flat().length).toBeGreaterThan(100);
  },
);

test.each(SEEDS)(
  'a gRPC consumer that goes on from its committed offset misses nothing (seed %d)',
  async (seed) => {
    const group = new ElectedGroup(seed, settings, () => undefined);
    const { simulation } = group;
    await createTopic(group, TOPIC.name, 1, 'NORMAL');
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
    const consume = async (client: GrpcClient) => {
      for (;;) {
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
