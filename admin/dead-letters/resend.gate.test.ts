import { expect, test, vi } from 'vitest';
import { Producer, RemoteRefusal } from '../../client/mod.ts';
import { type Command, responseCodes } from '../../protocol/mod.ts';
import { sleep } from '../../runtime/mod.ts';
import { makeDeadLetters, resendAll } from '../../test/costs/admin-commands.ts';
import { withAdminWorld } from '../../test/fakes/admin-world.ts';
import { NAME_SERVER } from '../../test/simulation/clusters/specs.ts';
import * as admin from '../mod.ts';

const TOO_LARGE = /its properties have 31\d+ bytes, limit is 30720/;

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

test('a letter that its broker wrote again keeps its time and the id of its resend', () =>
  withAdminWorld(1, async (it) => {
    await using connection = admin.connect(it.runtime, { nameServers: [NAME_SERVER] });
    await it.createTopic('T');
    await admin.createGroup(connection, 'g');
    await it.send('T', ['a']);
    for (const message of await it.stored('T')) await it.giveUp('g', message);
    const [first] = await it.stored('%DLQ%g');
    await it.configure('fileReservedTime=0');
    await sleep(it.runtime.clock, 1000);
    const later = new Date(it.runtime.clock.wallMs());
    await using producer = Producer.start(it.runtime, { nameServers: NAME_SERVER });
    const queue = { topic: 'T', brokerName: 'broker-a', queueId: 0 };
    for (let count = 0; count < 2; count++) {
      await producer.send({ topic: 'T', body: it.runtime.random.bytes(600_000) }, { queue });
    }
    await sleep(it.runtime.clock, 30_000);

    expect((await admin.listDeadLetters(connection, 'g', { count: 10 })).letters).toMatchObject([
      { givenUpTimestamp: first?.storeTimestamp, message: { queueOffset: 1 } },
    ]);
    await expect(admin.previewResend(connection, 'g', { from: later })).rejects.toThrow(
      'that time',
    );
    const preview = await admin.previewResend(connection, 'g', { to: later });
    expect(preview.countMax).toBe(1);
    expect((await admin.applyResend(connection, preview).next()).value).toMatchObject({
      outcome: 'sent',
      copy: { messageId: first?.offsetMessageId },
    });
  }));

test.each([
  ['is busy', responseCodes.SYSTEM_BUSY, 'sent sent sent sent sent sent sent'],
  ['refuses', responseCodes.NO_PERMISSION, 'sent sent sent refused sent refused sent'],
])('if the broker %s once, no later letter of that message group overtakes', (_, code, expected) =>
  withAdminWorld(1, async (it) => {
    await using connection = admin.connect(it.runtime, { nameServers: [NAME_SERVER] });
    await makeDeadLetters(it, 7, (index) => (index % 2 === 0 ? 'even' : 'odd'));
    {
      const sendReally = Reflect.get(Producer.prototype, 'send');
      using send = vi.spyOn(Producer.prototype, 'send');
      const refusal = new RemoteRefusal('send', { code } as Command);
      const pass = function (this: Producer, ...given: Parameters<Producer['send']>) {
        return sendReally.apply(this, given);
      };
      for (let count = 0; count < 3; count++) send.mockImplementationOnce(pass);
      send.mockRejectedValueOnce(refusal);
      expect((await resendAll(connection)).map(({ outcome }) => outcome).join(' ')).toBe(expected);
    }
    await resendAll(connection);
    const copies = (await it.stored('orders')).slice(7).map(({ body }) => Number(String(body)));
    expect(copies.filter((number) => number % 2 === 1)).toEqual([1, 3, 5]);
    expect(copies).toHaveLength(7);
  }),
);

test.each([
  [30_000, { outcome: 'sent' }, 1],
  [31_000, { outcome: 'refused', reason: expect.stringMatching(TOO_LARGE) as string }, 0],
])('a letter with a property of %i bytes is resent whole, or stays', (bytes, result, copies) =>
  withAdminWorld(1, async (it) => {
    await using connection = admin.connect(it.runtime, { nameServers: [NAME_SERVER] });
    await it.createTopic('T');
    await admin.createGroup(connection, 'g');
    const large = 'x'.repeat(bytes);
    await it.writeOwnLetter('g', 'T', { large });

    const preview = await admin.previewResend(connection, 'g', { trustedOrigin: 'T' });
    expect((await admin.applyResend(connection, preview).next()).value).toMatchObject(result);
    const whole = (await it.stored('T')).filter((one) => one.properties.get('large') === large);
    expect(whole).toHaveLength(copies);
    expect((await admin.listDeadLetters(connection, 'g', { count: 10 })).total).toBe(1);
  }),
);
