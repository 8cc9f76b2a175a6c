import { expect, test } from 'vitest';
import { brokerRequests } from '../../protocol/mod.ts';
import { ADMIN } from '../../test/cluster/spec.ts';
import { withClientWorld } from '../../test/fakes/client-world.ts';
import { Consumer, Producer, Reader } from '../mod.ts';

type World = Parameters<Parameters<typeof withClientWorld>[1]>[0];

async function removeAll({ cluster, createTopic }: World, producer: Producer): Promise<void> {
  await createTopic('filler');
  const filler = { topic: 'filler', body: Buffer.alloc(3000) };
  for (let count = 0; count < 200; count++) await producer.send(filler);
  await using admin = cluster.users;
  await admin.updateBrokerConfig(cluster.master, { fileReservedTime: '0' });
  await cluster.sleep(15_000);
  await cluster.call(ADMIN, { code: brokerRequests.DELETE_EXPIRED_COMMITLOG.code });
  await cluster.sleep(5000);
}

test('a consumer reports the messages that were removed since it stopped, a new group none', () =>
  withClientWorld([], async (world) => {
    const { asAdmin, cluster, runtime } = world;
    await using producer = Producer.start(runtime, asAdmin);
    const errorsOf = async (group: string): Promise<string[]> => {
      const errors: string[] = [];
      await using _consumer = await Consumer.start(runtime, {
        ...asAdmin,
        group,
        subscriptions: { orders: '*' },
        startFrom: 'first',
        onMessage: () => undefined,
        onError: ({ message }) => void errors.push(message),
      });
      await cluster.sleep(2000);
      return errors;
    };
    await producer.send({ topic: 'orders', body: 'read' });
    expect(await errorsOf('audit')).toEqual([]);
    for (const body of ['a', 'b', 'c']) await producer.send({ topic: 'orders', body });
    await removeAll(world, producer);
    expect(await errorsOf('audit')).toEqual([expect.stringMatching(/^Cannot deliver 3 messages/)]);
    expect(await errorsOf('new')).toEqual([]);
  }));

test('a slow reader reports the messages that were removed before it came to them', () =>
  withClientWorld([], async (world) => {
    const { asAdmin, cluster, runtime } = world;
    await using producer = Producer.start(runtime, asAdmin);
    await producer.send({ topic: 'orders', body: 'read' });
    const errors: string[] = [];
    const onError = ({ message }: Error) => void errors.push(message);
    const options = { ...asAdmin, topic: 'orders', startFrom: 'first', onError } as const;
    await using slow = await Reader.start(runtime, options);
    await cluster.sleep(1000);
    for (const body of ['a', 'b', 'c']) await producer.send({ topic: 'orders', body });
    await removeAll(world, producer);
    await using _fresh = await Reader.start(runtime, options);
    const loop = slow.messages();
    await loop.next();
    void loop.next();
    await cluster.sleep(2000);
    expect(errors).toEqual([expect.stringMatching(/^Cannot read 3 messages/)]);
  }));
