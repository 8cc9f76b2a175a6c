/** The commands that look for messages, on two real brokers. */

import { describe, expect, test } from 'vitest';
import { traceSteps } from '../../../admin/mod.ts';
import { Producer, type TraceRecord } from '../../../client/mod.ts';
import { sleep } from '../../../runtime/mod.ts';
import { withAdminWorld } from '../../../test/fakes/admin-world.ts';
import { NAME_SERVER } from '../../../test/simulation/clusters/specs.ts';
import { listMessages } from './commands.ts';
import { consume } from './consume.ts';
import type { MessageForm } from './message-form.ts';
import { stepRow, traceMessage } from './trace.ts';
import { trackMessage } from './track.ts';

const bodies = (messages: readonly MessageForm[]) => messages.map(({ body }) => body);

test('messages are found by time and by offset, in the order in which they came', () =>
  withAdminWorld(1, async (it) => {
    const { clock } = it.runtime;
    await it.createTopic('T');
    await it.send('T', ['a', 'b']);
    await sleep(clock, 1000);
    const between = new Date(clock.wallMs());
    await sleep(clock, 1000);
    await it.send('T', ['c', 'd']);
    const list = (options: object) =>
      it.json<MessageForm[]>((to) => listMessages(to, { topic: 'T', ...options })).then(bodies);
    expect(await list({})).toEqual(['a', 'b', 'c', 'd']);
    expect(await list({ count: 1 })).toEqual(['d']);
    expect(await list({ from: between })).toEqual(['c', 'd']);
    expect(await list({ to: between })).toEqual(['a', 'b']);
    expect(await list({ from: 'first', count: 3 })).toEqual(['a', 'b', 'c']);
    const queue = { brokerName: 'broker-a', queueId: 0 };
    expect(await list({ queue, offset: 1, count: 2 })).toEqual(['b', 'c']);
    await expect(list({ queue, offset: 9 })).rejects.toThrow('has no offset 9: expected 0 to 4');
    await expect(list({ from: 'last' })).rejects.toMatchObject({ exit: 'NotFound' });
  }));

test('a message is tracked in every group', () =>
  withAdminWorld(2, async (it) => {
    await it.createTopic('T');
    await it.send('T', ['a', 'b']);
    await consume(it.terminal(), { topic: 'T', group: 'done', timeoutMs: 5000 });
    await consume(it.terminal(), { topic: 'T', group: 'behind', count: 1 });
    const messages = await it.json<MessageForm[]>((to) => listMessages(to, { topic: 'T' }));
    const id = messages[1]?.messageId ?? '';
    const track = () => it.json((to) => trackMessage(to, id, { topic: 'T' }));
    expect(await track()).toMatchObject([
      {
        group: 'behind',
        state: 'not yet',
        detail: 'it is the next one; no member is connected',
      },
      { group: 'done', state: 'consumed' },
    ]);
    const [, stored] = await it.stored('T');
    if (stored !== undefined) await it.giveUp('done', stored);
    await sleep(it.runtime.clock, 100);
    expect(await track()).toMatchObject([{}, { group: 'done', state: 'dead letter' }]);
  }));

describe('a trace', () => {
  const sent: TraceRecord = {
    kind: 'sent',
    timestamp: 10,
    group: 'p',
    topic: 'T',
    messageId: 'M',
    storeHost: 'h:1',
    costMs: 3,
    isSuccess: true,
  };
  const begun = { kind: 'begun', timestamp: 20, group: 'g', messageId: 'M' } as const;

  test('tells the steps of a message in order, also those without an end', () => {
    const steps = traceSteps([
      { ...begun, requestId: 'r2', retries: 1, timestamp: 40 },
      {
        kind: 'consumed',
        messageId: 'M',
        requestId: 'r1',
        costMs: 7,
        isSuccess: false,
        outcome: 'exception',
      },
      { ...begun, requestId: 'r1', retries: 0 },
      sent,
    ]);
    expect(steps.map((step) => stepRow(step).event)).toEqual([
      'sent it to T at h:1',
      'failed: exception',
      'began, retry 1; it is still at work, or ended without a word',
    ]);
  });

  test('is found by the id of the message', () =>
    withAdminWorld(3, async (it) => {
      const fields = [
        'Pub',
        '17',
        'r',
        'payers',
        'T',
        'M1',
        'A',
        'k',
        'h:1',
        '5',
        '3',
        '0',
        'O',
        'true',
      ];
      await using producer = Producer.start(it.runtime, { nameServers: NAME_SERVER });
      const body = `${fields.join('\u0001')}\u0002`;
      const properties = { keys: ['M1', 'k'] };
      await it.createTopic('traces');
      await producer.send({ topic: 'traces', body: body, ...properties });
      await sleep(it.runtime.clock, 100);
      const steps = await it.json((to) => traceMessage(to, 'M1', { traceTopic: 'traces' }));
      expect(steps).toMatchObject([{ client: 'producer', group: 'payers', costMs: 3 }]);
      const unknown = traceMessage(it.terminal(), 'M2', { traceTopic: 'traces' });
      await expect(unknown).rejects.toThrow('clients write one only if they are told to');
    }));
});
