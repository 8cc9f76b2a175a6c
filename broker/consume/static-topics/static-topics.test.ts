import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { RemotingClient } from '../../../network/remoting/mod.ts';
import {
  type TopicQueueMappingDetail,
  topicConfigAndQueueMapping,
  topicQueueMappingDetail,
  topicQueueMappingTable,
  topicRouteData,
} from '../../../protocol/bodies/mod.ts';
import {
  decodeRecords,
  nameServerRequests,
  PULL_FLAG,
  responseCodes,
} from '../../../protocol/mod.ts';
import { readText } from '../../../runtime/mod.ts';
import { pullHeader, STORE, sendHeader, withBroker } from '../../../test/fakes/broker-world.ts';
import { StaticTopic, TOPIC } from '../../../test/fakes/static-topic.ts';
import { SMALL_FILES } from '../../../test/simulation/clusters/servers.ts';
import { topicOf } from '../../../test/simulation/life/group-client.ts';

const { NOT_LEADER_FOR_QUEUE, PULL_NOT_FOUND, SUCCESS } = responseCodes;

/** Sends a message and returns the offset that the sender is told. */
async function send(topic: StaticTopic, broker: string, body: string, queueId = 0) {
  const header = sendHeader({ topic: TOPIC, queueId });
  const { code, fields, remark } = await topic.ask(
    broker,
    'SEND_MESSAGE',
    header,
    Buffer.from(body),
  );
  expect(code, remark).toBe(SUCCESS);
  expect(fields['queueId']).toBe(String(queueId));
  return Number(fields['queueOffset']);
}

/** Reads a logical queue by the broker that takes its messages: bodies with their offsets. */
async function readAll(topic: StaticTopic, broker: string, queueId = 0, from = 0) {
  const all: [string, number][] = [];
  for (let queueOffset = from; ;) {
    const header = pullHeader({ topic: TOPIC, queueId, queueOffset });
    const { body, code, fields } = await topic.ask(broker, 'PULL_MESSAGE', header);
    if (code === SUCCESS) {
      const delta = Number(fields['offsetDelta']);
      const records = [...decodeRecords(body)];
      all.push(
        ...records.map((record): [string, number] => [
          record.body.toString(),
          record.queueOffset + delta,
        ]),
      );
    }
    if (code === PULL_NOT_FOUND) return all;
    queueOffset = Number(fields['nextBeginOffset']);
  }
}

const commit = { consumerGroup: 'TOOLS_CONSUMER', topic: TOPIC, queueId: 0 };

test('a queue that moves from broker to broker keeps its messages, offsets and groups', async () => {
  const topic = await StaticTopic.start(['a', 'b', 'c']);
  await topic.create('a');
  const sent: [string, number][] = [];
  for (const body of ['1', '2', '3']) sent.push([body, await send(topic, 'a', body)]);
  expect(sent.map(([, offset]) => offset)).toEqual([0, 1, 2]);
  await topic.ask('a', 'UPDATE_CONSUMER_OFFSET', { ...commit, commitOffset: 2 });

  await topic.move(0, 'b');
  for (const body of ['4', '5']) sent.push([body, await send(topic, 'b', body)]);
  expect(await readAll(topic, 'b')).toEqual(sent);
  const { fields } = await topic.ask('b', 'QUERY_CONSUMER_OFFSET', commit);
  expect(fields['offset']).toBe('2');
  const next = (sent[3]?.[1] ?? 0) + 1;
  await topic.ask('b', 'UPDATE_CONSUMER_OFFSET', { ...commit, commitOffset: next });

  await topic.move(0, 'c');
  await topic.move(0, 'a');
  sent.push(['6', await send(topic, 'a', '6')]);
  expect(await readAll(topic, 'a')).toEqual(sent);
  const again = await topic.ask('a', 'QUERY_CONSUMER_OFFSET', commit);
  expect(again.fields['offset']).toBe(String(next));
  const queue = { topic: TOPIC, queueId: 0 };
  const end = await topic.ask('a', 'GET_MAX_OFFSET', queue);
  expect(end.fields['offset']).toBe(String((sent.at(-1)?.[1] ?? 0) + 1));
  expect((await topic.ask('a', 'GET_MIN_OFFSET', queue)).fields['offset']).toBe('0');
});

test('a message whose delay ends after its queue has moved reaches consumers that moved too', async () => {
  const topic = await StaticTopic.start(['a', 'b', 'c']);
  await topic.create('a');
  const header = sendHeader({ topic: TOPIC, properties: 'DELAY\u00012\u0002KEYS\u0001k\u0002' });
  await topic.ask('a', 'SEND_MESSAGE', header, Buffer.from('late'));
  await topic.move(0, 'b');
  await topic.move(0, 'c');
  const offset = await send(topic, 'c', 'first');
  expect(await readAll(topic, 'c', 0, offset)).toEqual([['first', offset]]);
  await topic.simulation.run(8000);
  expect(await readAll(topic, 'c', 0, offset)).toEqual([
    ['first', offset],
    ['late', offset + 1],
  ]);
});

test('a late message is repeated, but rarely, while its new broker has no slave to confirm it', async () => {
  const settings = ['brokerRole=SYNC_MASTER', ...SMALL_FILES];
  const topic = await StaticTopic.start(['a', 'b'], { settings: { broker: settings } });
  await topic.ask('a', 'UPDATE_BROKER_CONFIG', {}, Buffer.from('inSyncReplicas=1'));
  await topic.create('a');
  const header = sendHeader({ topic: TOPIC, properties: 'DELAY\u00012\u0002' });
  await topic.ask('a', 'SEND_MESSAGE', header, Buffer.from('late'));
  await topic.move(0, 'b');
  await topic.simulation.run(60_000);
  const host = topic.cluster.server('b').host;
  const [log = ''] = host.filesIn('/').filter((path) => path.includes('/commitlog/'));
  expect(host.readFile(log).toString('latin1').match(/late/g)).toHaveLength(5);
});

test('a mapping is stored as the Java broker stores it', async () => {
  const path = fileURLToPath(new URL('./testdata/topicQueueMapping.json', import.meta.url));
  const java = readFileSync(path);
  const [mapping] = topicQueueMappingTable.decode(java).topicQueueMappingInfoMap.values();
  await withBroker([], async ({ ask, runtime }) => {
    const header = topicOf('Moving', '', 2);
    const body = topicQueueMappingDetail.encode(mapping as TopicQueueMappingDetail);
    const { code } = await ask('UPDATE_AND_CREATE_STATIC_TOPIC', header, body);
    expect(code).toBe(SUCCESS);
    const ours = readText(runtime.disk, `${STORE}/config/topicQueueMapping.json`);
    const withoutTime = (text: string): string => text.replace(/"timestamp":\d+/, '');
    expect(withoutTime(ours.replace(/,"gantryChecksum":"[^"]+"/, ''))).toBe(
      withoutTime(java.toString().replaceAll(/\s/g, '')),
    );
  });
});

test('mappings are still there after a crash of the brokers', async () => {
  const topic = await StaticTopic.start(['a', 'b']);
  await topic.create('a');
  const first = await send(topic, 'a', '1');
  await topic.move(0, 'b');
  const second = await send(topic, 'b', '2');
  for (const name of ['a', 'b']) topic.cluster.server(name).kill();
  await topic.heal();
  const all = await readAll(topic, 'b');
  expect(all).toEqual([
    ['1', first],
    ['2', second],
  ]);
});

test('only the broker of a queue takes messages and pulls for it, and clients find it', async () => {
  const topic = await StaticTopic.start(['a', 'b']);
  await topic.create('a', 'b');
  await topic.move(0, 'b');
  const header = sendHeader({ topic: TOPIC, queueId: 0 });
  const refused = await topic.ask('a', 'SEND_MESSAGE', header, Buffer.from('x'));
  expect(refused).toMatchObject({
    code: NOT_LEADER_FOR_QUEUE,
    remark: 'Queue 0 of static topic orders is served by broker b, not by a',
  });
  const pull = await topic.ask('a', 'PULL_MESSAGE', pullHeader({ topic: TOPIC }));
  expect(pull.code).toBe(NOT_LEADER_FOR_QUEUE);

  const client = new RemotingClient(topic.simulation.host('another client').boot());
  const row = nameServerRequests.GET_ROUTEINFO_BY_TOPIC;
  const request = client.request('names0:9876', row, { header: { topic: TOPIC } });
  const { body } = await topic.simulation.settle(request);
  const mappings = topicRouteData.decode(body).topicQueueMappingByBroker;
  const led = [...(mappings ?? [])].map(([name, { currIdMap }]) => [name, [...currIdMap.keys()]]);
  expect(Object.fromEntries(led)).toEqual({ a: [], b: [0, 1] });
});

test('a consumer that waits for messages of a logical queue gets the next one', async () => {
  const topic = await StaticTopic.start(['a', 'b']);
  await topic.create('a');
  await topic.move(0, 'b');
  const offset = await send(topic, 'b', '1');
  const header = pullHeader({
    topic: TOPIC,
    queueOffset: offset + 1,
    sysFlag: PULL_FLAG.subscription | PULL_FLAG.suspend,
    suspendTimeoutMillis: 10_000,
  });
  const pull = topic.ask('b', 'PULL_MESSAGE', header);
  await topic.simulation.run(100);
  await send(topic, 'b', '2');
  const { body, fields } = await pull;
  expect([...decodeRecords(body)].map((record) => record.body.toString())).toEqual(['2']);
  expect(fields['nextBeginOffset']).toBe(String(offset + 2));
});

test('a consumer also waits for a message of an earlier part that cannot be read at once', async () => {
  const topic = await StaticTopic.start(['a', 'b']);
  await topic.create('a');
  for (const body of ['1', '2']) await send(topic, 'a', body);
  for (const broker of ['b', 'a']) await topic.move(0, broker);
  const host = topic.cluster.server('a').host;
  await topic.simulation.run(60_000);
  host.kill();
  await topic.heal();
  host.flipBit(`${STORE}/consumequeue/${TOPIC}/0/${'0'.repeat(20)}`, 0, 7);
  const sysFlag = PULL_FLAG.subscription | PULL_FLAG.suspend;
  const header = pullHeader({ topic: TOPIC, sysFlag, suspendTimeoutMillis: 10_000 });
  expect((await topic.ask('a', 'PULL_MESSAGE', header)).code).toBe(SUCCESS);
});

test('a mapping that is older than the known one is refused, unless it is forced', async () => {
  const topic = await StaticTopic.start(['a']);
  await topic.create('a');
  const { code, remark } = await topic.map('a', 0);
  expect(code).toBe(responseCodes.SYSTEM_ERROR);
  expect(remark).toBe(
    'Cannot map the queues of topic orders: epoch 0 is older than the known one, 1',
  );
  expect((await topic.map('a', 0, true)).code).toBe(SUCCESS);
});

test('the settings of a topic contain its mapping for those who ask for logical queues', async () => {
  const topic = await StaticTopic.start(['a']);
  await topic.create('a', 'a');
  const mappingFor = async (lo: boolean) => {
    const { body } = await topic.ask('a', 'GET_TOPIC_CONFIG', { topic: TOPIC, lo });
    return topicConfigAndQueueMapping.decode(body).mappingDetail;
  };
  expect((await mappingFor(true))?.hostedQueues.size).toBe(2);
  expect(await mappingFor(false)).toBeUndefined();
  await topic.ask('a', 'DELETE_TOPIC_IN_BROKER', { topic: TOPIC });
  await topic.ask('a', 'SEND_MESSAGE', sendHeader({ topic: TOPIC }), Buffer.from('x'));
  expect(await mappingFor(true)).toBeUndefined();
});

test('the answer to a message that is sent again names the logical queue, as the first one did', async () => {
  const topic = await StaticTopic.start(['a', 'b']);
  await topic.create('a');
  await topic.move(0, 'b');
  const sent = (queueId: number) => {
    const properties = 'UNIQ_KEY\u0001k\u0002__IDEMPOTENT\u0001true\u0002';
    const header = sendHeader({ topic: TOPIC, queueId, properties });
    return topic.ask('b', 'SEND_MESSAGE', header, Buffer.from('x'));
  };
  await send(topic, 'b', 'before');
  const { fields } = await sent(0);
  expect(Number(fields['queueOffset'])).toBeGreaterThan(1);
  expect((await sent(0)).fields).toEqual(fields);
  expect((await readAll(topic, 'b')).map(([body]) => body)).toEqual(['before', 'x']);
});
