/** What a callback of the application does, with each kind of consumer. */
import { AsyncLocalStorage } from 'node:async_hooks';
import { describe, expect, test } from 'vitest';
import { clientKinds, KIND_NAMES, type KindName } from '../../../test/fakes/client/kinds.ts';
import { type TopicT, withMessages, withTopic } from '../../../test/fakes/client/topic-t.ts';
import { type Log, Reader } from '../../mod.ts';

const READING_KINDS = KIND_NAMES.filter((name) => clientKinds[name].role !== 'producer');

const FAILURES: Readonly<Record<string, (thrown: unknown) => void>> = {
  throws: (thrown) => {
    throw thrown;
  },
  // oxlint-disable-next-line typescript/no-misused-promises -- applications pass async functions
  rejects: async (thrown) => {
    throw await Promise.resolve(thrown);
  },
};

describe.each(READING_KINDS)('%s', (name) => {
  const { start } = clientKinds[name];

  test('begins each handler in the context of its start, whatever other handlers have stored', () =>
    withTopic({}, async (it) => {
      const send = await prepare(it, name);
      const storage = new AsyncLocalStorage<string>();
      const seen: unknown[] = [];
      const onWork = (): void => {
        seen.push(storage.getStore());
        storage.enterWith('a handler');
      };
      const { nameServers, runtime } = it;
      await using _client = await storage.run('start', () =>
        start(runtime, { nameServers }, { group: 'g', onWork }),
      );
      await Promise.all([send(), send(), send(), send()]);
      await it.pass(2000);
      expect(seen).toEqual(['start', 'start', 'start', 'start']);
    }));

  test.each(Object.entries(FAILURES))('logs an onError that %s, and goes on', (_how, fail) =>
    withTopic({}, async (it) => {
      const send = await prepare(it, name);
      const { brokers, cluster, nameServers, runtime } = it;
      const logged: string[] = [];
      const log: Log = { ...runtime.log, error: (sentence) => void logged.push(sentence) };
      let [errorCount, workCount] = [0, 0];
      await using _client = await start(
        { ...runtime, log },
        { nameServers },
        {
          group: 'g',
          onWork: () => void workCount++,
          onError: () => fail(new Error(`failure ${++errorCount} of the application`)),
        },
      );
      await it.pass(1000);
      await brokers[0].stop();
      await it.pass(10_000);
      brokers[0].restart([]);
      await cluster.heal();
      await it.pass(35_000);
      await send();
      await it.pass(5000);
      expect(workCount).toBe(1);
      expect(errorCount).toBeGreaterThan(0);
      expect(logged).toEqual(Array(errorCount).fill('The function onError has failed'));
    }),
  );
});

test.each(Object.entries(FAILURES))('a Reader reports each onMessage that %s', (_how, fail) =>
  withMessages(['a', 'b'], async ({ nameServers, pass, runtime }) => {
    const causes: unknown[] = [];
    await using _reader = await Reader.start(runtime, {
      nameServers,
      topic: 'T',
      startFrom: 'first',
      onMessage: ({ body }) => fail(body.toString()),
      onError: ({ cause }) => void causes.push(cause),
    });
    await pass(1000);
    expect(causes).toEqual(['a', 'b']);
  }),
);

/** Creates the topic and the group of a kind. Returns a function that sends one message to it. */
async function prepare({ admin, pass, producer }: TopicT, name: KindName) {
  const { attributes, groupAttributes, messageOf, topic } = clientKinds[name];
  await admin.putTopic({ topic, attributes, readQueues: 1, writeQueues: 1 });
  await admin.putGroup({ group: 'g', attributes: groupAttributes });
  await pass(100);
  return () => producer.send(messageOf('it'));
}
