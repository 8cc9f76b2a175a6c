import { Readable } from 'node:stream';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import {
  HASTY_FLUSH,
  slowDown,
  type TopicT,
  withTopic,
} from '../../../test/fakes/client/topic-t.ts';
import { FakeInvocation } from '../../../test/fakes/invocation.ts';
import { SENDS } from '../../../test/simulation/clusters/tap.ts';
import { explained } from '../error-advice.ts';
import { readBody, send } from './send.ts';

function world(
  body: (it: TopicT, invocation: FakeInvocation) => Promise<void>,
  form: 'table' | 'json' = 'table',
): Promise<void> {
  return withTopic({ brokers: 2, queues: 2, settings: HASTY_FLUSH }, (it) =>
    body(it, new FakeInvocation(it.runtime, it.nameServers, form)),
  );
}

const message = { topic: 'T', body: 'hi', tags: 'A', keys: ['k'], properties: { p: 'q' } };

test('each message is a row as soon as it is stored', () =>
  world(async ({ stored }, invocation) => {
    await send(invocation, { message, count: 3 });
    expect(stored().map(({ body }) => String(body))).toEqual(['hi', 'hi', 'hi']);
    expect(invocation.printed).toHaveLength(4);
    expect(invocation.printed[1]).toMatch(/^[\dA-F]{32} {2}broker-[ab]:[01] {2}\d .* SEND_OK$/);
    expect(invocation.noted).toEqual(['3 messages are sent']);
  }));

test('for programs each message is a line of JSON', () =>
  world(async (_it, invocation) => {
    await send(invocation, { message, count: 1, queue: { brokerName: 'broker-b', queueId: 1 } });
    expect(invocation.json()).toMatchObject({
      topic: 'T',
      brokerName: 'broker-b',
      queueId: 1,
      queueOffset: 0,
      status: 'SEND_OK',
    });
    expect(invocation.noted).toEqual([]);
  }, 'json'));

test('a queue that is not there is refused with those that are', () =>
  world(async (_it, invocation) => {
    const queues = [
      [{ brokerName: 'broker-a', queueId: 2 }, 'broker-a:0 to 1, broker-b:0 to 1', 'NotFound'],
      [{ brokerName: 'nobody', queueId: 0 }, 'no queue nobody:0', 'NotFound'],
      [{ brokerName: undefined, queueId: 0 }, '--queue broker-a:0, --queue broker-b:0', 'Usage'],
    ] as const;
    for (const [queue, advice, exit] of queues) {
      const refused = send(invocation, { message, count: 1, queue });
      await expect(refused).rejects.toMatchObject({
        exit,
        message: expect.stringContaining(advice) as string,
      });
    }
    expect(invocation.printed).toEqual([]);
  }));

test('a message that is not as safe as was asked is an error, though it is stored', () =>
  world(async ({ brokers }, invocation) => {
    for (const broker of brokers) slowDown(broker);
    const unsure = send(invocation, { message, count: 2 });
    const error = await unsure.catch((thrown: unknown) => thrown);
    expect(explained(error, { addresses: [], remedy: '' }, 'gantry')).toMatchObject({
      exit: 'Rejected',
      message: expect.stringMatching(/FLUSH_DISK_TIMEOUT.*the message may be stored/),
    });
    expect(invocation.printed).toEqual([]);
  }));

test('what was sent before a failure is said', () =>
  world(async ({ brokers, pass, tap }, invocation) => {
    const sending = send(invocation, { message, count: 1_000_000 });
    const failure = sending.catch((error: unknown) => error);
    await pass(200);
    for (const broker of brokers) tap.refuse(broker, SENDS, 'IllegalMessage');
    expect(await failure).toMatchObject({ name: 'RemoteRefusal' });
    expect(invocation.noted[0]).toMatch(/^\d+ of 1000000 messages are sent$/);
  }));

test('Ctrl-C ends it between two messages', () =>
  world(async ({ pass, stored }, invocation) => {
    const sending = send(invocation, { message, count: 1_000_000 });
    const failure = sending.catch((error: unknown) => error);
    await pass(200);
    invocation.interrupt();
    expect(await failure).toMatchObject({ exit: 'Interrupted' });
    expect(invocation.printed).toHaveLength(stored().length + 1);
  }));

const input = (...chunks: readonly string[]): Readable => {
  return Readable.from(chunks.map((chunk) => Buffer.from(chunk)));
};

test('what was typed, a file, or all of standard input', async () => {
  expect(await readBody({ body: 'typed' }, input('other'))).toBe('typed');
  expect(String(await readBody({}, input('a', 'b\n')))).toBe('ab\n');
  expect(String(await readBody({ file: '-' }, input('c')))).toBe('c');
  const file = fileURLToPath(import.meta.url);
  expect(String(await readBody({ file }, input('other')))).toContain('all of standard input');
});

test('endless input is not read to its end', async () => {
  const endless = Readable.from(
    (function* () {
      for (;;) yield Buffer.alloc(1_048_576);
    })(),
  );
  const body = await readBody({}, endless);
  expect(body.length).toBeLessThan(20_000_000);
});

test('empty input is refused with the options that give a body', async () => {
  await expect(readBody({}, input())).rejects.toMatchObject({
    exit: 'Usage',
    message: 'Standard input is empty: give the body with --body or --file',
  });
});

test('two bodies are one too many, and a missing file is named', async () => {
  await expect(readBody({ body: 'a', file: 'b' }, input())).rejects.toMatchObject({
    exit: 'Usage',
  });
  await expect(readBody({ file: '/missing/file' }, input())).rejects.toMatchObject({
    exit: 'NotFound',
    message: 'Cannot read /missing/file: there is no such file',
  });
});
