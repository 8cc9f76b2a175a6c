import { expect, test } from 'vitest';
import { withAdminWorld } from '../../test/fakes/admin-world.ts';
import { NAME_SERVER } from '../../test/simulation/clusters/specs.ts';
import * as admin from '../mod.ts';

const queue = { brokerName: 'broker-a', queueId: 0 };
const reset = { group: 'g', topic: 'T', queue };

test('a preview changes nothing, is plain data, and applies exactly the offsets that it shows', () =>
  withAdminWorld(1, async (it) => {
    await using connection = admin.connect(it.runtime, { nameServers: [NAME_SERVER] });
    const lag = async (): Promise<number> => {
      const { moves } = await admin.previewOffsetReset(connection, { ...reset, to: 'last' });
      return moves.reduce((sum, move) => sum + move.offsetAfter - (move.offsetBefore ?? 0), 0);
    };
    await it.createTopic('T');
    await admin.createGroup(connection, 'g');
    await it.send('T', ['a', 'b', 'c']);
    const preview = await admin.previewOffsetReset(connection, { ...reset, to: 'last' });
    expect(preview.moves).toMatchObject([{ ...queue, offsetAfter: 3, lagAfter: 0 }]);
    await it.send('T', ['d']);
    expect(await lag()).toBe(4);
    await admin.applyOffsetReset(connection, structuredClone(preview));
    const bodies: string[] = [];
    await admin.consumeMessages(
      connection,
      { topic: 'T', group: 'g', timeoutMs: 5000 },
      { signal: new AbortController().signal, onMessage: ({ body }) => bodies.push(String(body)) },
    );
    expect(bodies).toEqual(['d']);
  }));

test('a queue id that several brokers have is refused with the choices', () =>
  withAdminWorld(2, async (it) => {
    await using connection = admin.connect(it.runtime, { nameServers: [NAME_SERVER] });
    await it.createTopic('T');
    await admin.createGroup(connection, 'g');
    const anywhere = { ...reset, to: 0, queue: { brokerName: undefined, queueId: 0 } };
    await expect(admin.previewOffsetReset(connection, anywhere)).rejects.toMatchObject({
      code: 'AmbiguousQueue',
      message: 'Topic "T" has several brokers',
      names: ['broker-a:0', 'broker-b:0'],
    });
  }));

test('every queue that is written is reset', () =>
  withAdminWorld(1, async (it) => {
    await using connection = admin.connect(it.runtime, { nameServers: [NAME_SERVER] });
    await admin.createTopic(connection, 'T', { readQueues: 1, writeQueues: 3 });
    await admin.createGroup(connection, 'g');
    const preview = await admin.previewOffsetReset(connection, {
      group: 'g',
      topic: 'T',
      to: 'last',
    });
    expect(preview.moves.map(({ queueId }) => queueId)).toEqual([0, 1, 2, 0, 1, 2]);
    await admin.applyOffsetReset(connection, preview);
  }));
