import { expect, test } from 'vitest';
import { decodeRecords, encodeBatch, messagesIn, WHOLE_BATCH } from '../../protocol/mod.ts';
import { sleep } from '../../runtime/mod.ts';
import {
  type BrokerWorld,
  pullHeader,
  sendHeader,
  withBroker,
} from '../../test/fakes/broker-world.ts';
import { topicOf } from '../../test/simulation/life/group-client.ts';

const topic = 'batches';

async function createTopic(
  { ask }: BrokerWorld,
  name: string,
  type: string,
  more = '',
): Promise<void> {
  const header = topicOf(name, `+queue.type=${type}${more}`);
  const { code, remark } = await ask('UPDATE_AND_CREATE_TOPIC', header);
  expect([code, remark ?? '']).toEqual([0, '']);
}

const itemOf = (name: string) => ({
  flag: 7,
  body: Buffer.from(name),
  properties: Buffer.from(`UNIQ_KEY\u0001key of ${name}\u0002TAGS\u0001${name}\u0002`),
});

const batchOf = (...names: string[]): Buffer => encodeBatch(names.map(itemOf));

/** What a consumer sees from `queueOffset` on. */
async function pulled({ ask }: BrokerWorld, queueOffset = 0, of = {}): Promise<string[]> {
  const { code, body } = await ask('PULL_MESSAGE', pullHeader({ topic, queueOffset, ...of }));
  if (code !== 0) return [`code ${code}`];
  return [...decodeRecords(body)]
    .flatMap(messagesIn)
    .map((message) => `${message.queueOffset} ${message.body.toString()}`);
}

const send = ({ ask }: BrokerWorld, properties: string, body: Buffer, fields = {}) =>
  ask('SEND_BATCH_MESSAGE', sendHeader({ topic, batch: true, properties, ...fields }), body);

test('a batch is one record, and each of its messages has an offset', async () => {
  await withBroker([], async (world) => {
    const { ask, restart } = world;
    await createTopic(world, topic, 'BatchCQ');
    const first = await ask('SEND_MESSAGE', sendHeader({ topic }), Buffer.from('alone'));
    expect(first.fields).toMatchObject({ queueOffset: '0' });
    const { fields } = await send(world, 'UNIQ_KEY\u0001whole\u0002', batchOf('a', 'b', 'c'));
    expect(fields).toMatchObject({
      queueOffset: '1',
      transactionId: 'whole',
      batchUniqId: 'whole',
      msgId: expect.stringMatching(/^[0-9A-F]{32}$/),
    });
    await ask('SEND_MESSAGE_V2', sendHeader({ topic }), Buffer.from('last'));
    const all = ['0 alone', '1 a', '2 b', '3 c', '4 last'];
    expect(await pulled(world)).toEqual(all);
    expect(await pulled(world, 2)).toEqual(all.slice(1));
    expect((await ask('GET_MAX_OFFSET', { topic, queueId: 0 })).fields).toEqual({ offset: '5' });
    await restart();
    expect(await pulled(world)).toEqual(all);
  });
});

test('a consumer that filters by tags gets batches whose messages alone have tags', async () => {
  await withBroker([], async (world) => {
    await createTopic(world, topic, 'BatchCQ');
    const of = { subscription: 'b' };
    await send(world, 'UNIQ_KEY\u0001whole\u0002', batchOf('a', 'b'));
    await send(world, 'UNIQ_KEY\u0001tagged\u0002TAGS\u0001c\u0002', batchOf('c'));
    expect(await pulled(world, 0, of)).toEqual(['0 a', '1 b']);
    expect(await pulled(world, 2, of)).toEqual(['code 20']);
  });
});

test('a batch that is sent again to an idempotent topic is stored once', async () => {
  await withBroker([], async (world) => {
    await createTopic(world, topic, 'BatchCQ', ',+message.idempotent=true');
    const sendIt = () => send(world, 'UNIQ_KEY\u0001whole\u0002', batchOf('a', 'b'));
    const { fields } = await sendIt();
    expect((await sendIt()).fields).toEqual(fields);
    expect(await pulled(world)).toEqual(['0 a', '1 b']);
  });
});

test('without a unique key, each message of a batch is a record', async () => {
  await withBroker([], async (world) => {
    await createTopic(world, topic, 'BatchCQ');
    const { fields } = await send(world, '', batchOf('a', 'b'));
    expect(fields['batchUniqId']).toBeUndefined();
    expect(await pulled(world, 1)).toEqual(['1 b']);
  });
});

test('other topics refuse a body that is said to be a batch', async () => {
  await withBroker([], async (world) => {
    await createTopic(world, topic, 'SimpleCQ');
    const header = sendHeader({ topic, sysFlag: WHOLE_BATCH });
    const { code, remark } = await world.ask('SEND_MESSAGE', header, batchOf('a'));
    expect([code, remark]).toEqual([
      13,
      'Cannot store the message: its flag is that of a batch, and topic batches does not have queue.type=BatchCQ',
    ]);
  });
});

test('one message of a batch can be handed back', async () => {
  await withBroker([], async (world) => {
    const { ask, runtime } = world;
    await createTopic(world, topic, 'BatchCQ');
    await send(world, 'UNIQ_KEY\u0001whole\u0002', batchOf('a', 'b', 'c'));
    const back = {
      offset: 0,
      group: 'consumers',
      delayLevel: 1,
      originTopic: topic,
      unitMode: false,
    };
    await ask('CONSUMER_SEND_MSG_BACK', { ...back, originMsgId: 'key of b' });
    await sleep(runtime.clock, 3000);
    expect(await pulled(world, 0, { topic: '%RETRY%consumers' })).toEqual(['0 b']);
  });
});
