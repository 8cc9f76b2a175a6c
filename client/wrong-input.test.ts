/** Wrong options and wrong messages, as plain JavaScript can give them, with each kind of client. */
import { describe, expect, test } from 'vitest';
import { clientKinds, KIND_NAMES } from '../test/fakes/client/kinds.ts';
import { withTopic } from '../test/fakes/client/topic-t.ts';
import { keptTracing } from '../test/fakes/client/tracing.ts';
import { type Log, Producer, TransactionProducer } from './mod.ts';

const WRONG_OPTIONS: readonly (readonly [object, string])[] = [
  [{ nameServers: undefined }, 'Cannot use nameServers: it is missing'],
  [{ nameServers: undefined, nameServer: 'a:1' }, 'did you mean nameServers?'],
  [{ nameServers: undefined, brokers: ['a:1'] }, 'did you mean nameServers?'],
  [{ requestTimeout: 5 }, 'did you mean requestTimeoutMs?'],
  [{ requestTimeoutMs: '5000' }, 'it is "5000", expected a number from 1'],
  [{ heartbeatMs: Number.NaN }, 'Cannot use heartbeatMs: it is NaN'],
  [{ routePollMs: 2 ** 31 }, 'Cannot use routePollMs'],
  [{ tls: false }, 'Cannot use tls: it is of the type boolean, expected an object'],
  [{ tls: { ca: 'text' } }, 'did you mean tls.trusted?'],
  [{ credentials: { secretKey: 's' } }, 'Cannot use credentials.accessKey: it is missing'],
  [{ credentials: { accessKey: 'a', password: 's' } }, 'did you mean credentials.secretKey?'],
  [{ credentials: 'app:secret' }, 'it is of the type string'],
];

describe.each(KIND_NAMES)('%s', (name) => {
  const use = { group: 'g', onWork: () => undefined };

  test('refuses a wrong or misspelled option by its name', () =>
    withTopic({}, async ({ nameServers, runtime }) => {
      for (const [more, words] of WRONG_OPTIONS) {
        const starting = clientKinds[name].start(runtime, { nameServers, ...more }, use);
        await expect(starting).rejects.toThrow(words);
      }
    }));

  test('names an option that it ignores, and starts', () =>
    withTopic({}, async ({ nameServers, runtime, setQueues }) => {
      const facts: unknown[] = [];
      const log: Log = { ...runtime.log, warn: (_sentence, given) => void facts.push(given) };
      const { start, topic } = clientKinds[name];
      if (name !== 'LiteConsumer') await setQueues(1, topic);
      const options = { nameServers, colour: 'red', unset: undefined };
      await using _client = await start({ ...runtime, log }, options, use);
      expect(facts[0]).toEqual({ ignored: ['colour'] });
    }));
});

test.each([
  [{ startFrom: 'earliest' }, 'it is "earliest", expected "first" or "last", or a Date'],
  [{ startFrom: new Date('soon') }, 'it is an invalid date'],
  [{ assignment: 'broadcast' }, 'expected "shared" or "all"'],
  [{ subscriptions: ['T'] }, 'it is a list, expected topics with their filters'],
  [{ subscriptions: {} }, 'expected topics with their filters'],
  [{ onmessage: () => undefined }, 'did you mean onMessage?'],
  [{ ordered: 'false' }, 'expected true or false'],
  [{ assignment: 'all', offsets: {} }, 'expected an object with get and set'],
])('a consumer refuses %o', (more, words) =>
  withTopic({}, ({ consume }) => expect(consume(more as never)).rejects.toThrow(words)),
);

test.each(['idle', 'full', 'traced'])('no %s producer stores a wrong message', (state) =>
  withTopic({}, async ({ nameServers, runtime, stored }) => {
    const valid = { topic: 'T', body: 'it' };
    const wrong: readonly (readonly [unknown, string])[] = [
      ['text', 'must be an object with a topic and a body'],
      [{ body: 'it' }, 'the message has no topic'],
      [{ topic: 'T' }, 'the message has no body'],
      [{ topic: 'T', value: 'it' }, 'did you mean body?'],
      [{ ...valid, body: { id: 1 } }, 'use JSON.stringify'],
      [{ ...valid, body: [1] }, 'body must be a string or a Buffer'],
      [{ ...valid, tag: 'A' }, 'did you mean tags?'],
      [{ ...valid, delay: 1000 }, 'did you mean delayMs?'],
      [{ ...valid, tags: ['A', 'B'] }, 'tags must be one string'],
      [{ ...valid, tags: 'A\u0002DELAY\u00013' }, 'without the characters 1 and 2'],
      [{ ...valid, keys: [{}] }, 'keys must be a string or a list of strings'],
      [{ ...valid, keys: null }, 'keys must be a string or a list of strings'],
      [{ ...valid, properties: { amount: undefined } }, 'whose values are strings'],
      [{ ...valid, properties: new Map([['a', 'b']]) }, 'must be a plain object'],
      [{ ...valid, flag: 2 ** 40 }, 'flag must be a whole number'],
    ];
    const common = {
      nameServers,
      runningSendsMax: 1,
      ...(state === 'traced' && { tracing: keptTracing().tracing }),
    };
    await using producer = Producer.start(runtime, common);
    const more = { group: 'shop', topics: ['T', 'Other'], checker: () => 'commit' as const };
    await using deciding = await TransactionProducer.start(runtime, { ...common, ...more });
    const other = { topic: 'Other', body: 'it' };
    const ways: readonly ((message: typeof valid) => Promise<unknown>)[] = [
      (message) => producer.send(message),
      (message) => producer.sendBatch([message]),
      (message) => producer.sendOneway(message),
      (message) => producer.request(message),
      (message) => deciding.send(message, () => 'commit'),
    ];
    for (const [given, words] of wrong) {
      for (const send of ways) {
        const earlier =
          state === 'full' ? [producer.send(other), deciding.send(other, () => 'commit')] : [];
        await expect(send(given as typeof valid)).rejects.toThrow(words);
        await Promise.all(earlier);
      }
    }
    expect(stored()).toEqual([]);
  }),
);
