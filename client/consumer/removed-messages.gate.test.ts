import { expect, test } from 'vitest';
import { brokerRequests } from '../../protocol/mod.ts';
import { ADMIN } from '../../test/cluster/spec.ts';
import { clientKinds } from '../../test/fakes/client/kinds.ts';
import { withClientWorld } from '../../test/fakes/client-world.ts';
import { Admin, Producer, Reader } from '../mod.ts';

type World = Parameters<Parameters<typeof withClientWorld>[1]>[0];

async function removeAll({ cluster, createTopic }: World, producer: Producer, waitMs = 0) {
  await createTopic('filler');
  const filler = { topic: 'filler', body: Buffer.alloc(3000) };
  for (let count = 0; count < 200; count++) await producer.send(filler);
  await cluster.sleep(waitMs);
  await using admin = cluster.users;
  await admin.updateBrokerConfig(cluster.master, { fileReservedTime: '0' });
  await cluster.sleep(15_000);
  await cluster.call(ADMIN, { code: brokerRequests.DELETE_EXPIRED_COMMITLOG.code });
  await cluster.sleep(5000);
}

test.each(['Consumer', 'broadcasting', 'PopConsumer', 'LiteConsumer'] as const)(
  '%s reports once the messages that were removed since it stopped, a new group none',
  (kind) =>
    withClientWorld([], async (world) => {
      const { asAdmin, cluster, runtime, warnings } = world;
      const { topic, attributes, groupAttributes, start, messageOf } = clientKinds[kind];
      await world.createTopic(topic, { attributes });
      await using admin = Admin.start(runtime, asAdmin);
      await using producer = Producer.start(runtime, asAdmin);
      const offsets = new Map<string, Map<string, number>>();
      const errorsOf = async (group: string): Promise<string[]> => {
        const errors: string[] = [];
        await admin.putGroup({ group, attributes: groupAttributes });
        await using _consumer = await start(runtime, asAdmin, {
          group,
          offsets: offsets.getOrInsert(group, new Map()),
          onWork: () => undefined,
          onError: ({ message }) => void errors.push(message),
        });
        await cluster.sleep(2000);
        return errors;
      };
      await producer.send(messageOf('read'));
      expect(await errorsOf('audit')).toEqual([]);
      for (const body of ['a', 'b', 'c']) await producer.send(messageOf(body));
      // The state of POP keeps its file until it is written again.
      await removeAll(world, producer, kind === 'PopConsumer' ? 660_000 : 0);
      expect(await errorsOf('audit')).toEqual([
        expect.stringMatching(/^Cannot deliver 3 messages/),
      ]);
      expect(await errorsOf('audit')).toEqual([]);
      expect(await errorsOf('new')).toEqual([]);
      expect(warnings).toEqual(['Messages were removed before they were read']);
    }),
);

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
