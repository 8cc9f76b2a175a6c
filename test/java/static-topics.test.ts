/**
 * A static topic, created and moved by mqadmin, while Java clients send and consume without a
 * break. The second broker is one of Gantry or of RocketMQ.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';
import {
  type TopicConfigAndQueueMapping,
  topicConfigAndQueueMapping,
} from '../../protocol/bodies/mod.ts';
import { check, describeViolations } from '../history/checker.ts';
import type { Event } from '../history/events.ts';
import type { History } from '../history/history.ts';
import { JavaClient } from '../history/java-client.ts';
import { isAtLeast } from '../levels/level.ts';
import type { BrokerPlace, BrokerProcess } from '../processes/broker-process.ts';
import { startBroker, startNameServer } from '../processes/gantry.ts';
import { peer, startJavaBroker } from '../processes/java.ts';
import { Scratch } from '../processes/scratch.ts';
import { Wire } from '../processes/wire.ts';

const NAME_SERVER = '127.0.35.9:9876';
const TOPIC = 'Moving';
const QUEUES = 4;
const GET_BROKER_CLUSTER_INFO = 106;
const GET_TOPIC_CONFIG = 351;
/** Default clients ask for a new route every 30 seconds. */
const MOVED_MS = 60_000;

const peers: [string, (place: BrokerPlace) => Promise<BrokerProcess>][] = [
  ['Gantry', startBroker],
  ['RocketMQ', startJavaBroker],
];

// Most of the time goes by waiting for the clients' new routes.
test.each(isAtLeast('release') ? peers : peers.slice(-1))(
  'queues move to a broker of %s and back: nothing is lost, and offsets keep their order',
  async (_name, startSecond) => {
    using scratch = new Scratch();
    await using _names = await startNameServer(NAME_SERVER, `${scratch.path}/names`);
    const place = (brokerName: string, octet: number): BrokerPlace => ({
      address: `127.0.35.${octet}:10911`,
      folder: `${scratch.path}/${brokerName}`,
      nameServer: NAME_SERVER,
      options: { brokerName },
    });
    await using first = await startBroker(place('broker-a', 1));
    await using _second = await startSecond(place('broker-b', 2));
    await registered('127.0.35.1:10911', '127.0.35.2:10911');
    const mqadmin = (command: string): Promise<string> => run(command, scratch.path);

    await mqadmin(`updateStaticTopic -t ${TOPIC} -qn ${QUEUES} -b broker-a`);
    await using client = new JavaClient(`${scratch.path}/client`, {
      nameServers: NAME_SERVER,
      topic: TOPIC,
    });
    await client.resumed(MOVED_MS);
    await mqadmin(`remappingStaticTopic -t ${TOPIC} -b broker-b`);
    await sleep(1000);
    await client.resumed(MOVED_MS);
    await mqadmin(`remappingStaticTopic -t ${TOPIC} -b broker-a`);
    await sleep(1000);
    await client.resumed(MOVED_MS);
    // A restart between the moves: the broker must know its mapping again.
    await first.process.stop('SIGKILL');
    await using _again = await startBroker(place('broker-a', 1));
    await sleep(1000);
    await client.resumed(MOVED_MS);
    expect(describeViolations(check(inLogicalQueues(await client.finish())))).toEqual([]);

    // Each logical queue once, consumed to its end.
    const row = `^${TOPIC} +__syslo__global__ +(\\d) +(\\d+) +(\\d+) +0 `;
    const progress = await mqadmin('consumerProgress -g readers');
    const queues = [...progress.matchAll(new RegExp(row, 'gm'))];
    expect(queues.map(([, queue]) => Number(queue))).toEqual([0, 1, 2, 3]);
    const status = await mqadmin(`topicStatus -t ${TOPIC}`);
    for (const [, queue, end] of queues) {
      expect(status).toMatch(new RegExp(`^__syslo__global__ +${queue} +0 +${end} `, 'm'));
    }
  },
  600_000,
);

test('a mapping that one of both brokers has stored is read by the other', async () => {
  using scratch = new Scratch();
  await using _names = await startNameServer(NAME_SERVER, `${scratch.path}/names`);
  const place = { address: '127.0.35.3:10911', folder: scratch.path, nameServer: NAME_SERVER };
  const mappingOf = async (): Promise<TopicConfigAndQueueMapping> => {
    using wire = await Wire.connect(place.address);
    const { body } = await wire.success({
      code: GET_TOPIC_CONFIG,
      fields: { topic: TOPIC, lo: 'true' },
    });
    return topicConfigAndQueueMapping.decode(body);
  };
  const setQueues = async (count: number): Promise<void> => {
    await registered(place.address);
    await run(`updateStaticTopic -t ${TOPIC} -qn ${count} -b broker-a`, scratch.path);
  };
  const found: (TopicConfigAndQueueMapping | undefined)[] = [];
  const left: TopicConfigAndQueueMapping[] = [];
  for (const [index, start] of [startJavaBroker, startBroker, startJavaBroker].entries()) {
    await using broker = await start(place);
    // The first broker does not know the topic.
    found.push(await mappingOf().catch(() => undefined));
    await setQueues(index + 2);
    left.push(await mappingOf());
    await broker.process.stop('SIGTERM');
  }
  expect(left.map(({ mappingDetail }) => mappingDetail?.hostedQueues.size)).toEqual([2, 3, 4]);
  expect(found).toEqual([undefined, ...left.slice(0, -1)]);
});

/** An answer names the broker that has the queue now, and a delivery names none. Both mean one queue. */
function inLogicalQueues({ events }: History): Event[] {
  return events.map((event) => {
    const isPlaced = event.type === 'acknowledged' || event.type === 'delivered';
    if (!isPlaced || event.place === undefined) return event;
    return { ...event, place: { ...event.place, brokerGroup: 'logical' } };
  });
}

/** Runs mqadmin, which exits with 0 also if it fails, and keeps copies of mappings in "tmpdir". */
async function run(command: string, folder: string): Promise<string> {
  const env = { PEER_JAVA: `-Xmx256m -XX:+UseSerialGC -Djava.io.tmpdir=${folder}` };
  const surroundings = { folder, nameServer: NAME_SERVER, env };
  await using tool = peer(['mqadmin', ...command.split(' ')], surroundings);
  const output = await tool.done();
  if (output.includes('Exception')) throw new Error(`mqadmin ${command}: ${output}`);
  return output;
}

/** A broker may answer before name servers know it. */
async function registered(...addresses: readonly string[]): Promise<void> {
  using wire = await Wire.connect(NAME_SERVER);
  const deadline = performance.now() + MOVED_MS;
  while (performance.now() < deadline) {
    const { body } = await wire.success({ code: GET_BROKER_CLUSTER_INFO, fields: {} });
    if (addresses.every((address) => body.includes(address))) return;
    await sleep(100);
  }
  throw new Error(`No name server knows ${addresses.join(' and ')}`);
}
