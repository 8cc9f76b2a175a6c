/** The tries of one send to an ordinary topic. All but the first are marked, and any may arrive first. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { RemotingClient } from '../../../network/remoting/mod.ts';
import {
  brokerRequests,
  encodeBatch,
  formatProperty,
  QUEUE_OFFSETS_FIELD,
  REPEAT_FIELD,
} from '../../../protocol/mod.ts';
import { sendHeader } from '../../../test/fakes/broker-world.ts';
import { storedOn, type TopicT, withTopic } from '../../../test/fakes/client/topic-t.ts';

const { SEND_BATCH_MESSAGE, SEND_MESSAGE_V2 } = brokerRequests;

interface Try {
  /** Several make a batch. Each is also its message's key, unless the batch has one for all. */
  readonly bodies: readonly string[];
  readonly isRepeat?: boolean;
  readonly bornTimestamp?: number;
  readonly properties?: string;
}

function world(body: (send: (one: Try) => Promise<number[]>, it: TopicT) => Promise<void>) {
  return withTopic({}, async (it) => {
    await using client = new RemotingClient(it.runtime);
    /** Resolves with the queue offset of each message. */
    const send = async ({ bodies, bornTimestamp = 7, isRepeat, properties = '' }: Try) => {
      const items = bodies.map((text) => ({
        flag: 0,
        body: Buffer.from(text),
        properties: formatProperty('UNIQ_KEY', text),
      }));
      const [only] = items.length === 1 ? items : [];
      const all = (only?.properties ?? '') + properties;
      const { command, header } = await client.request(
        it.brokers[0].address,
        only ? SEND_MESSAGE_V2 : SEND_BATCH_MESSAGE,
        {
          header: sendHeader({ topic: 'T', bornTimestamp, batch: !only, properties: all }),
          body: only?.body ?? encodeBatch(items),
          fields: isRepeat === true ? { [REPEAT_FIELD]: '1' } : {},
        },
      );
      const listed = command.fields[QUEUE_OFFSETS_FIELD]?.split(',').map(Number);
      return listed ?? bodies.map((_, index) => header.queueOffset + index);
    };
    await body(send, it);
  });
}

const bodiesIn = ({ stored }: TopicT): string[] => stored().map(({ body }) => String(body));

test('in whatever order the tries of sends arrive, each is stored once and told its place', () => {
  const sends = [['a'], ['b'], ['c1', 'c2', 'c3'], ['d1', 'd2']];
  const tries = sends.flatMap((bodies) =>
    [false, true, true].map((isRepeat) => ({ bodies, isRepeat })),
  );
  return fc.assert(
    fc.property(fc.shuffledSubarray(tries, { minLength: 6 }), fc.boolean(), (some, isAtOnce) =>
      world(async (send, it) => {
        const answers: Promise<number[]>[] = [];
        for (const one of some) {
          answers.push(send(one));
          if (!isAtOnce) await answers.at(-1);
        }
        const offsets = await Promise.all(answers);
        const stored = bodiesIn(it);
        expect(stored).toEqual([...new Set(some.flatMap(({ bodies }) => bodies))]);
        expect(offsets.map((own) => own.map((at) => stored[at]))).toEqual(
          some.map((one) => one.bodies),
        );
      }),
    ),
    { numRuns: 20 },
  );
});

test('a delayed message that its repeat has overtaken waits once', () =>
  world(async (send, { brokers }) => {
    const delayed = { bodies: ['a'], properties: formatProperty('DELAY', '5') };
    await send({ ...delayed, isRepeat: true });
    await send(delayed);
    expect(storedOn(brokers[0], 'SCHEDULE_TOPIC_XXXX')).toHaveLength(1);
  }));

test('an equal message of another send is not taken for an earlier try', () =>
  world(async (send, it) => {
    await send({ bodies: ['a'], bornTimestamp: 1 });
    await send({ bodies: ['a'], bornTimestamp: 2, isRepeat: true });
    await send({ bodies: ['a'], bornTimestamp: 3 });
    expect(bodiesIn(it)).toEqual(['a', 'a', 'a']);
  }));

test.each([
  ['own keys', ['a', 'b', 'c', 'd'], ''],
  ['one key and one body', ['a', 'a', 'a', 'a'], formatProperty('UNIQ_KEY', 'all')],
])('the repeat of a batch that was cut stores only the rest, with %s', (_, bodies, properties) =>
  world(async (send, it) => {
    // A new master has this much, if the old one died while it copied the batch.
    await send({ bodies: bodies.slice(0, 2), properties });
    await send({ bodies: ['other'] });
    const repeat = { bodies, properties, isRepeat: true };
    expect([await send(repeat), await send(repeat)]).toEqual([
      [0, 1, 3, 4],
      [0, 1, 3, 4],
    ]);
    expect(bodiesIn(it)).toEqual(bodies.toSpliced(2, 0, 'other'));
  }),
);
