/** Transactions that nobody has ended, and messages that wait for their time, on real brokers. */

import { expect, test } from 'vitest';
import { Producer, TransactionProducer } from '../../client/mod.ts';
import { parseOffsetMessageId } from '../../protocol/mod.ts';
import { sleep } from '../../runtime/mod.ts';
import { withAdminWorld } from '../../test/fakes/admin-world.ts';
import { NAME_SERVER } from '../../test/simulation/clusters/specs.ts';
import { changeConfig } from './brokers.ts';
import { countDelayed, listDelayed } from './delayed.ts';
import { doctor } from './doctor.ts';
import { listMessages } from './messages/commands.ts';
import {
  askProducers,
  countTransactions,
  decideTransactions,
  listTransactions,
} from './transactions.ts';

test('transactions are open until their producer ends them', () =>
  withAdminWorld(1, async (it) => {
    await it.createTopic('payments');
    const first = parseOffsetMessageId(await it.begin('payments', 'one'));
    await it.begin('payments', 'two');
    await sleep(it.runtime.clock, 100);
    expect(await it.json(countTransactions)).toMatchObject([
      { brokerName: 'broker-a', open: 2, givenUp: 0 },
      { brokerName: 'broker-b', open: 0, oldestTimestamp: null },
    ]);
    await it.commit('one', first.logOffset, 0);
    await sleep(it.runtime.clock, 100);
    const listed = await it.json((to) => listTransactions(to, {}));
    expect(listed).toMatchObject([
      { messageId: 'two', topic: 'payments', producerGroup: 'payers', checks: 0 },
    ]);
    {
      const options = { nameServers: NAME_SERVER, group: 'payers', topics: ['payments'] };
      const checker = () => 'unknown' as const;
      await using _producer = await TransactionProducer.start(it.runtime, { ...options, checker });
      // The broker asks several times, stores the message again each time, and gives up.
      await sleep(it.runtime.clock, 3_600_000);
    }
    expect(await it.json((to) => listTransactions(to, {}))).toEqual([]);
    expect(await it.json((to) => listTransactions(to, { givenUp: true }))).toMatchObject([
      { messageId: 'two', topic: 'payments' },
    ]);
    await askProducers(it.terminal(), { ids: ['two'], givenUp: true }, () => Promise.resolve());
    await sleep(it.runtime.clock, 100);
    expect(await it.json((to) => listTransactions(to, {}))).toMatchObject([{ messageId: 'two' }]);
    const ended = askProducers(it.terminal(), { ids: ['one'] }, () => Promise.resolve());
    await expect(ended).rejects.toThrow('--given-up looks among');
  }));

test.each([
  ['open', false, '15', 'transactionUndecided'],
  ['given up', true, '0', 'transactionsGivenUp'],
])(
  'a person commits and rolls back transactions that are %s',
  (_, givenUp, transactionCheckMax, finding) =>
    withAdminWorld(1, async (it) => {
      await it.createTopic('payments');
      const agree = () => Promise.resolve();
      await changeConfig(it.terminal(), { transactionCheckMax }, { broker: 'broker-a' });
      for (const id of ['paid', 'failed', 'lost']) await it.begin('payments', id);
      await sleep(it.runtime.clock, 31 * 60_000);
      expect(await it.json((to) => doctor(to, {}))).toMatchObject([{ kind: finding }]);
      await decideTransactions(
        it.terminal(),
        { ids: ['paid'], givenUp, decision: 'commit' },
        agree,
      );
      const rest = { ids: [], all: true, givenUp, decision: 'rollback' } as const;
      await decideTransactions(it.terminal(), rest, agree);
      await sleep(it.runtime.clock, 100);
      expect((await it.json<unknown[]>(countTransactions))[0]).toMatchObject({
        open: 0,
        givenUp: 0,
      });
      expect(await it.json((to) => doctor(to, {}))).toEqual([]);
      const delivered = await it.json((to) => listMessages(to, { topic: 'payments' }));
      expect(delivered).toMatchObject([{ messageId: 'paid' }]);
    }),
);

test('delayed messages are counted by their level, and listed by their time', () =>
  withAdminWorld(2, async (it) => {
    await it.createTopic('later');
    const { runtime } = it;
    await using producer = Producer.start(runtime, { nameServers: NAME_SERVER });
    const queue = { topic: 'later', brokerName: 'broker-a', queueId: 0 };
    // Levels 5 and 4: a minute and 30 seconds.
    for (const delayLevel of [5, 5, 4]) {
      await producer.send({ topic: 'later', body: 'x', delayLevel }, { queue });
    }
    const sentMs = runtime.clock.wallMs();
    await sleep(runtime.clock, 100);
    expect(await it.json(countDelayed)).toMatchObject([
      { brokerName: 'broker-a', level: 4, messages: 1 },
      { brokerName: 'broker-a', level: 5, messages: 2 },
    ]);
    const listed = await it.json<{ dueTimestamp: number }[]>((to) => listDelayed(to, {}));
    expect(listed.map(({ dueTimestamp }) => Math.round((dueTimestamp - sentMs) / 1000))).toEqual([
      30, 60, 60,
    ]);
    expect(await it.json((to) => listDelayed(to, { topic: 'others' }))).toEqual([]);
    await sleep(runtime.clock, 31_000);
    expect(await it.json(countDelayed)).toMatchObject([{ level: 5, messages: 2 }]);
    await sleep(runtime.clock, 31_000);
    expect(await it.json(countDelayed)).toEqual([]);
  }));

test('messages with a time of their own wait until then, unless they are taken back', () =>
  withAdminWorld(3, async (it) => {
    const { clock } = it.runtime;
    await it.createTopic('later');
    await changeConfig(it.terminal(), { recallMessageEnable: 'true' }, { broker: 'broker-a' });
    await it.sendLater('later', 'second', 7200);
    await it.sendLater('later', 'first', 3600);
    const handle = await it.sendLater('later', 'recalled', 1800);
    await sleep(clock, 100);
    const ids = async (): Promise<string[]> => {
      const listed = await it.json<{ messageId: string }[]>((to) => listDelayed(to, {}));
      return listed.map(({ messageId }) => messageId);
    };
    expect(await ids()).toEqual(['recalled', 'first', 'second']);
    await it.recall('later', handle);
    await sleep(clock, 100);
    expect(await ids()).toEqual(['first', 'second']);
    expect(await it.json(countDelayed)).toMatchObject([{ level: null, messages: 2 }]);
    await sleep(clock, 3_602_000);
    expect(await ids()).toEqual(['second']);
  }));
