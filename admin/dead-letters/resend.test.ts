import { expect, test } from 'vitest';
import { withAdminWorld } from '../../test/fakes/admin-world.ts';
import { NAME_SERVER } from '../../test/fakes/real-cluster.ts';
import * as admin from '../mod.ts';

test('a resend that its caller leaves early can be applied again, and sends each letter once', () =>
  withAdminWorld(1, async (it) => {
    await using connection = admin.connect(it.runtime, { nameServers: [NAME_SERVER] });
    await it.createTopic('T');
    await admin.createGroup(connection, 'g');
    const none = await admin.listDeadLetters(connection, 'g', { count: 10 });
    expect(none).toEqual({ letters: [], total: 0 });
    await it.send('T', ['a', 'b', 'c']);
    for (const message of await it.stored('T')) await it.giveUp('g', message);

    const preview = await admin.previewResend(connection, 'g', {});
    expect(preview).toMatchObject({ countMax: 3, topics: ['T'] });
    expect(await it.stored('T')).toHaveLength(3);
    const stopped = admin.applyResend(connection, preview);
    expect((await stopped.next()).value).toMatchObject({ outcome: 'sent', topic: 'T' });
    await stopped.return();

    const outcomes: string[] = [];
    for await (const { outcome } of admin.applyResend(connection, preview)) outcomes.push(outcome);
    expect(outcomes).toEqual(['skipped', 'sent', 'sent']);
    expect((await it.stored('T')).map(({ body }) => String(body)).join('')).toBe('abcabc');
  }));
