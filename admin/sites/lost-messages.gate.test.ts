/**
 * The rule: after a resend, each queue has every message that either site has acknowledged, once, in
 * order, unchanged and not before its time; and none that was rolled back or recalled.
 */

import assert from 'node:assert/strict';
import { expect, test } from 'vitest';
import * as protocol from '../../protocol/mod.ts';
import { type Site } from '../../test/cluster/spec.ts';
import type { SitePair } from '../../test/fakes/site-pair.ts';
import { startSites } from '../../test/fakes/site-pair.ts';
import {
  type Fields,
  type GroupClient,
  requestOf,
} from '../../test/simulation/life/group-client.ts';
import { Prng } from '../../test/simulation/mod.ts';
import { seeds } from '../../test/simulation/seeds.ts';
import { readLosses, readLostMessages, resendLoss } from './lost-messages.ts';

const TOPICS = {
  orders: '',
  waiting: '',
  batches: '+queue.type=BatchCQ',
  parent: '+message.type=LITE',
  values: '+cleanup.policy=COMPACTION',
};
const LIGHT = '%LMQ%light';
const LITE = protocol.liteQueueOf('parent', 'one');
const DELAYS_MS = [300, 16_000];
const SETTINGS = [
  'enableLmq=true',
  'recallMessageEnable=true',
  'messageDelayLevel=1s 16s',
  'transactionTimeOut=1000',
  'transactionCheckInterval=2000',
  'transactionCheckMax=1000',
];
const [COMMIT, ROLLBACK] = [8, 12];

type Named = Record<string, string>;
const format = (named: Named) => protocol.formatProperties(new Map(Object.entries(named)));
const contentOf = (body: string) => ({ TAGS: `t${body}`, KEYS: `k${body}`, own: body });
const offsetOf = ({ fields }: protocol.Command) =>
  Number.parseInt(fields['msgId']?.slice(16) ?? '', 16);

/** The sends to one master during one phase. */
class Sender {
  readonly expected: { topic: string; body: string; dueMs: number; isCompressed: boolean }[] = [];
  readonly values = new Map<string, string>();
  /** What the producer answers to a check. */
  readonly decisions = new Map<string, number>();
  /** For the next phase at the same site. */
  readonly later: (() => Promise<unknown>)[] = [];
  readonly client: GroupClient;
  readonly prng: Prng;
  readonly phase: string;
  #count = 0;

  constructor(client: GroupClient, prng: Prng, phase: string) {
    [this.client, this.prng, this.phase] = [client, prng, phase];
  }

  /** A new body, which the queues of these topics must get. */
  next(topics: readonly string[], delayMs = 0, isCompressed = false): string {
    const body = `${this.phase}-${this.#count++}`;
    const dueMs = this.client.runtime.clock.wallMs() + delayMs;
    for (const topic of topics) this.expected.push({ topic, body, dueMs, isCompressed });
    return body;
  }

  async send(topic: string, body: string | Buffer, more: Named = {}, fields: Fields = {}) {
    const own = typeof body === 'string' && { UNIQ_KEY: body, ...contentOf(body) };
    const properties = format({ ...own, ...more });
    const bornTimestamp = this.client.runtime.clock.wallMs();
    const answer = await this.client.attemptSend(topic, body, {
      properties,
      bornTimestamp,
      ...fields,
    });
    return answer ?? assert.fail(`${topic} refuses a message`);
  }

  async ask(name: Parameters<GroupClient['ask']>[0], fields: Fields): Promise<void> {
    assert.equal((await this.client.ask(name, fields))?.code, 0, name);
  }

  batch(topic: string) {
    const items = [this.next([topic]), this.next([topic])].map((body) => ({
      flag: 0,
      body: Buffer.from(body),
      properties: format({ UNIQ_KEY: `own${body}`, ...contentOf(body) }),
    }));
    const shared = { UNIQ_KEY: this.next([]) };
    return this.send(topic, protocol.encodeBatch(items), shared, { batch: true });
  }

  /** Resolves with a function that ends the transaction. */
  async begin(commitOrRollback: number, more: Named = {}) {
    const body = this.next(commitOrRollback === COMMIT ? ['waiting'] : []);
    const half = await this.send('waiting', body, { TRAN_MSG: 'true', PGROUP: 'senders', ...more });
    this.decisions.set(body, commitOrRollback);
    return async () => {
      await this.ask('END_TRANSACTION', {
        producerGroup: 'senders',
        commitLogOffset: offsetOf(half),
        tranStateTableOffset: half.fields['queueOffset'] ?? '',
        commitOrRollback,
      });
      this.decisions.delete(body);
    };
  }

  async recallable(delayMs: number) {
    const { fields } = await this.send('waiting', this.next([]), { TIMER_DELAY_MS: `${delayMs}` });
    const recallHandle = fields['recallHandle'] ?? '';
    return () => this.ask('RECALL_MESSAGE', { topic: 'waiting', recallHandle });
  }
}

const SENDS: Record<string, (it: Sender) => Promise<unknown>> = {
  plain: (it) => it.send('orders', it.next(['orders']), { filler: '.'.repeat(30_000) }),
  compressed: (it) => it.send('orders', it.next(['orders'], 0, true), {}, { sysFlag: 1 }),
  priority: (it) => it.send('orders', it.next(['orders']), { _SYS_MSG_PRIORITY_: '3' }),
  light: (it) => it.send('orders', it.next(['orders', LIGHT]), { INNER_MULTI_DISPATCH: LIGHT }),
  lite: (it) => it.send('parent', it.next([LITE]), { __LITE_TOPIC: 'one' }),
  'published again': (it) =>
    it.send('orders', it.next(['orders']), { REAL_TOPIC: 'orders', TIMER_OUT_MS: '1000' }),
  'sent twice on purpose': async (it) => {
    const body = it.next(['orders', 'orders']);
    for (const topic of ['orders', 'orders']) await it.send(topic, body);
  },
  batch: (it) => it.batch('orders'),
  'whole batch': (it) => it.batch('batches'),
  timed: async (it) => {
    for (const ms of DELAYS_MS) {
      await it.send('waiting', it.next(['waiting'], ms), { TIMER_DELAY_MS: `${ms}` });
    }
  },
  delayed: async (it) => {
    for (const [index, ms] of DELAYS_MS.entries()) {
      await it.send('waiting', it.next(['waiting'], ms), { DELAY: `${index + 1}` });
    }
  },
  recalled: async (it) => (await it.recallable(it.prng.pick([1500, 16_000])))(),
  committed: async (it) => (await it.begin(COMMIT, it.prng.pick<Named>([{}, { DELAY: '1' }])))(),
  'committed later': async (it) => it.later.push(await it.begin(COMMIT)),
  'rolled back': async (it) => (await it.begin(ROLLBACK))(),
  open: (it) => it.begin(it.prng.pick([COMMIT, ROLLBACK])),
  'sent back': async (it) => {
    const offset = offsetOf(await it.send('orders', it.next(['orders'])));
    const delayLevel = it.prng.pick([-1, 1]);
    await it.ask('CONSUMER_SEND_MSG_BACK', { offset, group: 'readers', delayLevel });
  },
  popped: async (it) => {
    await it.send('orders', it.next(['orders']));
    const pop = { consumerGroup: 'poppers', topic: 'orders', queueId: -1, maxMsgNums: 1 };
    const bornTime = it.client.runtime.clock.wallMs();
    await it.ask('POP_MESSAGE', {
      ...pop,
      invisibleTime: 600_000,
      pollTime: 0,
      bornTime,
      initMode: 0,
    });
  },
  compacted: (it) => {
    const [key, body] = [`user ${it.prng.below(3)}`, it.next([])];
    it.values.set(key, body);
    return it.send('values', body, { KEYS: key });
  },
};

/** The east has a replica, whose copy of a tail may be shorter. */
class Disasters {
  readonly senders: Sender[] = [];
  /** The topics of the lost messages. */
  readonly listed = new Set<string>();
  readonly pair: SitePair;
  readonly #prng: Prng;

  constructor(pair: SitePair, seed: number) {
    this.pair = pair;
    this.#prng = new Prng(seed);
    pair.startBroker('east', 'b', ['brokerName=a', 'otherSiteAddr=west-a:10911']);
  }

  masterOf(site: Site): string {
    // Only the east has a replica.
    const replica = site === 'east' ? this.pair.server('east-b').running.broker : undefined;
    const isReplicaElected = replica?.site?.report.isElected === true;
    return `${site}-${isReplicaElected ? 'b' : 'a'}`;
  }

  async strike(from: Site, to: Site, generation: number): Promise<void> {
    const { pair } = this;
    const { simulation } = pair;
    const common = await this.#sendAll(from);
    await simulation.run(200);
    for (const name of ['east-a', 'east-b']) simulation.network.partition(name, 'west-a');
    await this.#sendAll(from);
    if (from === 'east' && this.#prng.chance(1, 2)) {
      pair.server('east-b').kill();
      await simulation.run(3000);
    }
    for (const end of common.later) await simulation.settle(end());
    await this.#sendAll(from);
    await simulation.run(1500);
    const { site } = pair.connect(to).direct;
    await simulation.settle(site.promote(`${this.masterOf(to)}:10911`, generation));
    await simulation.run(300);
    await this.#sendAll(to);
    simulation.network.heal();
    await simulation.run(4000);
  }

  /** The first attempt may be interrupted by a crash of the primary. */
  async resend(site: Site, primary: Site): Promise<void> {
    const { simulation } = this.pair;
    const connection = this.pair.connect(site);
    const resendAll = async (): Promise<void> => {
      for (const loss of (await readLosses(connection)).losses) {
        for await (const { topic } of readLostMessages(connection, loss)) this.listed.add(topic);
        await resendLoss(connection, loss);
      }
    };
    if (this.#prng.chance(1, 3)) {
      const first = resendAll().catch(() => undefined);
      await simulation.run(this.#prng.between(1, 12));
      this.pair.server(this.masterOf(primary)).restart();
      await simulation.settle(first);
      await simulation.run(4000);
    }
    await simulation.settle(resendAll());
    assert.deepEqual((await simulation.settle(readLosses(connection))).losses, []);
  }

  async #sendAll(site: Site): Promise<Sender> {
    const client = this.pair.clientOf(this.masterOf(site));
    const sender = new Sender(client, this.#prng, `${site}${this.senders.length}`);
    this.senders.push(sender);
    const all = Object.values(SENDS);
    for (const send of all.flatMap((one) => [one, this.#prng.pick(all)])) {
      await this.pair.simulation.settle(send(sender));
    }
    return sender;
  }
}

/** The producer has forgotten the transactions that it has ended, and gives the wrong answer for them. */
function answerChecks(client: GroupClient, senders: readonly Sender[]) {
  const decisions = new Map(senders.flatMap((sender) => [...sender.decisions]));
  const committed = new Set(senders.flatMap(({ expected }) => expected.map(({ body }) => body)));
  client.onRequest = ({ fields }) => {
    const id = fields['msgId'] ?? '';
    const commitOrRollback = decisions.get(id) ?? (committed.has(id) ? ROLLBACK : COMMIT);
    const answer = { producerGroup: 'senders', commitOrRollback, fromTransactionCheck: true };
    client.notify(requestOf('END_TRANSACTION', { ...fields, ...answer }));
  };
  const heartbeat = { clientID: 'one', producerDataSet: [{ groupName: 'senders' }] };
  return client.change('HEART_BEAT', {}, JSON.stringify(heartbeat));
}

async function readAll(client: GroupClient, topic: string) {
  const records: protocol.DecodedRecord[] = [];
  for (let answer = await client.pull(topic, 0); answer?.code === 0;) {
    records.push(...[...protocol.decodeRecords(answer.body)].flatMap(protocol.messagesIn));
    answer = await client.pull(topic, Number(answer.fields['nextBeginOffset']));
  }
  return records.map((record) => ({
    ...record,
    body: record.body.toString(),
    properties: Object.fromEntries(protocol.parseProperties(record.properties)),
  }));
}

async function verify(client: GroupClient, senders: readonly Sender[]): Promise<void> {
  for (const topic of ['orders', 'waiting', 'batches', LIGHT, LITE]) {
    const all = await readAll(client, topic);
    const bodiesOf = (list: readonly { body: string }[]) =>
      list.map(({ body }) => body)[topic === 'waiting' ? 'sort' : 'slice']();
    for (const sender of senders) {
      const found = all.filter(({ body }) => body.startsWith(`${sender.phase}-`));
      const expected = sender.expected.filter((it) => it.topic === topic);
      expect(bodiesOf(found), topic).toEqual(bodiesOf(expected));
      for (const { body, dueMs, isCompressed } of expected) {
        const { properties, storeTimestamp, sysFlag } =
          found.find((it) => it.body === body) ?? assert.fail();
        expect(properties).toMatchObject(contentOf(body));
        expect(properties['UNIQ_KEY']).toContain(sender.phase);
        expect([storeTimestamp >= dueMs, sysFlag % 2 === 1], body).toEqual([true, isCompressed]);
      }
    }
  }
  const values = await readAll(client, 'values');
  expect(new Map(values.map(({ body, properties }) => [properties['KEYS'], body]))).toEqual(
    new Map(senders.flatMap((sender) => [...sender.values])),
  );
  const letters = await readAll(client, '%DLQ%readers');
  expect(letters.filter(({ properties }) => 'GANTRY_RESENT' in properties)).toEqual([]);
}

test.each(seeds({ quick: 1, gate: 2, search: 150 }))(
  'after a resend, consumers get what either site has acknowledged: seed %i',
  async (seed) => {
    const west = [...SETTINGS, 'otherSiteAddr=east-a:10911;east-b:10911'];
    const pair = await startSites({ east: SETTINGS, west });
    const { simulation } = pair;
    const disasters = new Disasters(pair, seed);
    for (const topic of Object.entries(TOPICS)) {
      await simulation.settle(pair.clientOf('east-a').createTopic(...topic));
    }
    await simulation.run(2000);
    await disasters.strike('east', 'west', 1);
    const ending = (['stay', 'failback', 'second disaster'] as const)[seed % 3];
    if (ending === 'failback') await pair.switchTo('east');
    if (ending === 'second disaster') await disasters.strike('west', 'east', 2);
    const primary = ending === 'stay' ? 'west' : 'east';
    await simulation.run(500);
    await disasters.resend('west', primary);
    await disasters.resend('east', primary);
    expect([...disasters.listed].filter((topic) => !(topic in TOPICS))).toEqual([]);
    if (pair.server('east-b').host.isRunning === false) {
      pair.server('east-b').host.restart();
      await simulation.run(3000);
      assert.ok(pair.server('east-b').running.broker?.site?.status.lostMessages);
      await disasters.resend('east', primary);
    }
    const client = pair.clientOf(disasters.masterOf(primary));
    await simulation.settle(answerChecks(client, disasters.senders));
    // Less than a whole delay: a resend must not begin it again.
    await simulation.run(13_000);
    await simulation.settle(verify(client, disasters.senders));
  },
);
