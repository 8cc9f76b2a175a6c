import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { languageName } from '../../../protocol/mod.ts';
import { withTopic } from '../../../test/fakes/client/topic-t.ts';
import { Consumer, PopConsumer, type ReceivedMessage } from '../../mod.ts';

const WITHOUT_STACKS = { withStacks: false };
const manifest = JSON.parse(
  readFileSync(new URL('../../../package.json', import.meta.url), 'utf8'),
) as { version: string };

test.each([
  ['Consumer', Consumer, {}],
  ['ordered Consumer', Consumer, { ordered: true }],
  ['PopConsumer', PopConsumer as unknown as typeof Consumer, {}],
])('a %s tells its name, and its rates of the last minute', (_name, kind, more) =>
  withTopic({}, async ({ brokers, direct, nameServers, pass, producer, runtime, tap }) => {
    const [{ address }] = brokers;
    tap.requests.length = 0;
    await using consumer = await kind.start(runtime, {
      nameServers,
      group: 'g',
      subscriptions: { T: '*' },
      retriesMax: 0,
      onMessage: async ({ body }: ReceivedMessage) => {
        await pass(40);
        if (body.toString() === 'bad') throw new Error('The handler fails');
      },
      ...more,
    });
    for (let count = 0; count < 200; count++) {
      await Promise.all([
        producer.send({ topic: 'T', body: count % 5 ? 'good' : 'bad' }),
        pass(400),
      ]);
    }
    const languages = new Set(tap.requests.map(({ language }) => languageName(language)));
    expect([...languages]).toEqual(['NODE_JS']);
    const member = { group: 'g', clientId: consumer.clientId };
    const state = await direct.memberState(address, member, WITHOUT_STACKS);
    expect(state).toMatchObject({
      protocol: 'remoting',
      software: `gantry-client ${manifest.version}`,
    });
    const rates = {
      consumedPerSecond: expect.closeTo(2, 1),
      failedPerSecond: expect.closeTo(0.5, 1),
    };
    expect(state.work).toEqual([
      { topic: 'T', ...rates, failed: 40, handlerMs: expect.closeTo(40, 0) },
    ]);
    await pass(61_000);
    const idle = { consumedPerSecond: 0, failedPerSecond: 0, failed: 40, handlerMs: 0 };
    expect((await direct.memberState(address, member, WITHOUT_STACKS)).work).toEqual([
      { topic: 'T', ...idle },
    ]);
  }),
);

test('a member tells why it cannot work', () =>
  withTopic({}, async ({ brokers, consume, direct }) => {
    await using consumer = await consume({ subscriptions: { T: '*', Typo: '*' } });
    const member = { group: 'g', clientId: consumer.clientId };
    const { problems } = await direct.memberState(brokers[0].address, member, WITHOUT_STACKS);
    expect(problems).toEqual(['TopicMissing: Cannot find the topic "Typo"']);
  }));
