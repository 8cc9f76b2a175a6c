/** A broker group starts on a copy of its store from before its keys moved away. */
import { expect, test } from 'vitest';
import * as admin from '../../admin/mod.ts';
import { Producer, Reader } from '../../client/mod.ts';
import { queuesOf } from './prices.ts';
import { OneCluster } from './world.ts';

const TOPIC = 'prices';
const KEYS = Array.from({ length: 12 }, (_, at) => `item-${at}`);
const REWRITTEN = KEYS.slice(0, 6);

async function write({ access }: OneCluster, keys: string[], body: string): Promise<void> {
  await using producer = Producer.start(access.runtime, { nameServers: access.nameServers });
  for (const key of keys) await producer.send({ topic: TOPIC, keys: key, body });
}

/** Each value that a new reader gets, as `key=value`. */
async function read(it: OneCluster): Promise<string[]> {
  const { nameServers, runtime } = it.access;
  await using reader = await Reader.start(runtime, {
    nameServers,
    topic: TOPIC,
    startFrom: 'first',
  });
  const values = new Map<string, string>();
  void it.sleep(5000).then(() => reader.close());
  for await (const { body, keys } of reader) values.set(String(keys), Buffer.from(body).toString());
  return KEYS.map((key) => `${key}=${values.get(key)}`);
}

const valuesWith = (rewritten: string) =>
  KEYS.map((key) => `${key}=${REWRITTEN.includes(key) ? rewritten : 'moved'}`);

/** Leaves `a` stopped, with the old copy. */
async function moveAndRestore(it: OneCluster): Promise<void> {
  const { cluster, connection } = it;
  const wanted = { compacted: true, ...queuesOf(2), brokerGroups: ['a'] };
  await admin.createTopic(connection, TOPIC, wanted);
  await write(it, KEYS, 'old');
  await it.sleep(2000);
  await it.kill('a');
  const { host } = cluster.server('a0');
  const copy = host.snapshot();
  await it.start('a');
  await admin.moveTopic(connection, TOPIC, { to: ['b'] });
  await it.sleep(5000);
  await write(it, KEYS, 'moved');
  await it.sleep(2000);
  await it.kill('a');
  host.replaceDisk(copy);
}

test('a restored group learns that its keys have moved, and shows no old value', () =>
  OneCluster.run('ab', async (it) => {
    await moveAndRestore(it);
    await it.start('a');
    expect(await read(it)).toEqual(valuesWith('moved'));
    await write(it, REWRITTEN, 'new');
    expect(await read(it)).toEqual(valuesWith('new'));
  }));

test.each([0, 2])(
  'the values that a restored group confirms while the new group is down stay the newest, after %i restarts',
  (restarts) =>
    OneCluster.run('ab', async (it) => {
      await moveAndRestore(it);
      await it.kill('b');
      await it.start('a');
      await write(it, REWRITTEN, 'new');
      for (let count = 0; count < restarts; count++) {
        await it.kill('a');
        await it.start('a');
        await write(it, REWRITTEN.slice(0, 1), 'new');
      }
      await it.start('b');
      await it.sleep(10_000);
      expect(await read(it)).toEqual(valuesWith('new'));
    }),
);

test('a restored group learns the layout before it confirms its first ordered message', () =>
  OneCluster.run('ab', async (it) => {
    const { access, cluster, connection } = it;
    const attributes = { 'message.type': 'FIFO' };
    await admin.createTopic(connection, TOPIC, { attributes, ...queuesOf(2), brokerGroups: ['a'] });
    await using producer = Producer.start(access.runtime, { nameServers: access.nameServers });
    const send = () => producer.send({ topic: TOPIC, messageGroup: 'order-7', body: 'step' });
    await send();
    await it.sleep(2000);
    await it.kill('a');
    const server = cluster.server('a0');
    const copy = server.host.snapshot();
    await it.start('a');
    await admin.moveTopic(connection, TOPIC, { to: ['b'] });
    await it.sleep(2000);
    await it.kill('a');
    server.host.replaceDisk(copy);
    server.start();
    while (!(await it.routeOf(TOPIC)).includes('a')) await it.sleep(10);
    await send();
    const layout = await connection.direct.findKeyLayout(it.addressOf('a'), TOPIC);
    expect(layout?.groups.map(({ brokerName }) => brokerName)).toContain('b');
  }));
