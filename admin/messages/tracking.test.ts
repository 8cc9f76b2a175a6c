import { expect, test } from 'vitest';
import { withAdminWorld } from '../../test/fakes/admin-world.ts';
import { NAME_SERVER } from '../../test/simulation/clusters/specs.ts';
import * as admin from '../mod.ts';

test('the state of a message in each group comes with its evidence', () =>
  withAdminWorld(1, async (it) => {
    await using connection = admin.connect(it.runtime, { nameServers: [NAME_SERVER] });
    await it.createTopic('T');
    await it.send('T', ['a', 'b', 'c', 'd']);
    const listener = { signal: new AbortController().signal, onMessage: () => undefined };
    for (const [group, count] of Object.entries({ behind: 1, done: 4, failed: 4 })) {
      const result = await admin.consumeMessages(
        connection,
        { topic: 'T', group, count },
        listener,
      );
      expect(result).toEqual({ endedBy: 'count', messages: count });
    }
    const { messages } = await admin.listMessages(connection, { topic: 'T', count: 1 });
    for (const message of messages) await it.giveUp('failed', message);
    const id = messages[0]?.offsetMessageId ?? '';
    expect(await admin.trackMessage(connection, { id })).toMatchObject([
      { group: 'behind', delivery: { state: 'not yet', messagesBefore: 2, isOnline: false } },
      { group: 'done', delivery: { state: 'consumed', retry: null } },
      { group: 'failed', delivery: { state: 'dead letter', failures: 1 } },
    ]);
  }));
