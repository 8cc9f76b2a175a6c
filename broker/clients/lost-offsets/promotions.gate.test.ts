import { expect, test } from 'vitest';
import { generationOf } from '../../../protocol/bodies/mod.ts';
import { type Command, decodeRecords, responseCodes, SYS_FLAG } from '../../../protocol/mod.ts';
import { assert } from '../../../runtime/mod.ts';
import { type Site } from '../../../test/cluster/spec.ts';
import type { SitePair } from '../../../test/fakes/site-pair.ts';
import { startSites } from '../../../test/fakes/site-pair.ts';
import { firstSeed } from '../../../test/levels/level.ts';
import { GrpcClient } from '../../../test/simulation/clients/grpc-client.ts';
import { LiteClient, type LiteMessage } from '../../../test/simulation/clients/lite-client.ts';
import { codeOf, pull as pullAt } from '../../../test/simulation/clusters/proxied-cluster.ts';
import { Prng } from '../../../test/simulation/core/prng.ts';
import { type Fields, pullOf, requestOf } from '../../../test/simulation/life/group-client.ts';
import { MESSAGE_MODELS, RunningConsumer } from '../../../test/simulation/life/running-consumer.ts';
import { seeds } from '../../../test/simulation/seeds.ts';

const HOUR_MS = 3_600_000;
const LIGHT = ['enableLmq=true', 'enableMultiDispatch=true'];
const TOPICS = ['orders', '%LMQ%orders'];
const { PULL_OFFSET_MOVED, SUCCESS } = responseCodes;

class Sites {
  readonly pair: SitePair;
  primary: Site = 'east';
  #count = 0;

  private constructor(pair: SitePair) {
    this.pair = pair;
  }

  static async start(): Promise<Sites> {
    return new Sites(await startSites({ east: LIGHT, west: LIGHT }));
  }

  get other(): Site {
    return this.primary === 'east' ? 'west' : 'east';
  }

  readonly settle = <T>(work: Promise<T>): Promise<T> => this.pair.simulation.settle(work);
  readonly connect = (site = this.primary) => this.pair.clientOf(`${site}-a`);

  /** Over a new connection. */
  ask(...request: Parameters<typeof requestOf>): Promise<Command> {
    return this.settle(this.connect().call(requestOf(...request)));
  }

  /** To both topics. Resolves with the bodies. */
  async send(count: number, site = this.primary): Promise<string[]> {
    const client = this.connect(site);
    const bodies = Array.from({ length: count }, () => `m${this.#count++}`);
    for (const body of bodies) {
      const sent = client.send('orders', body, 'INNER_MULTI_DISPATCH\u0001%LMQ%orders\u0002');
      assert((await this.settle(sent)) !== undefined, 'an acknowledgement');
    }
    return bodies;
  }

  /** The former primary goes on. */
  async splitAndPromote(): Promise<void> {
    const { simulation } = this.pair;
    await simulation.run(1000);
    simulation.network.partition('east-a', 'west-a');
    await simulation.run(6000);
    this.primary = this.other;
    const epoch = this.pair.server(`${this.primary}-a`).broker.site?.report.epoch ?? 0;
    const { code } = await this.ask('PROMOTE_SITE', { generation: generationOf(epoch) });
    assert(code === SUCCESS, 'a promotion');
    await simulation.run(200);
  }

  rejoin(): Promise<void> {
    this.pair.simulation.network.heal();
    return this.pair.simulation.run(8000);
  }

  async restart(): Promise<void> {
    this.pair.startBroker(this.primary, 'a');
    await this.pair.simulation.run(4000);
    const isMaster = () =>
      this.pair.server(`${this.primary}-a`).running.broker?.role.isMaster === true;
    await this.pair.simulation.run(20_000, isMaster);
  }

  async switchOver(): Promise<void> {
    this.primary = this.other;
    await this.pair.switchTo(this.primary);
    await this.pair.simulation.run(1500);
  }

  pass(hours: number): Promise<void> {
    for (const { host } of this.pair.servers) host.jumpClock(hours * HOUR_MS);
    return this.pair.simulation.run(10_000);
  }
}

/** Two members of each kind of group, in each kind of queue. */
function consumersOf(sites: Sites): RunningConsumer[] {
  const groups = TOPICS.flatMap((topic, index) =>
    MESSAGE_MODELS.map((messageModel) => ({ topic, messageModel, group: messageModel + index })),
  );
  return groups.flatMap((group) =>
    ['one', 'two'].map((clientId) => new RunningConsumer(sites.connect(), { ...group, clientId })),
  );
}

async function act(sites: Sites, prng: Prng, consumer: RunningConsumer, site?: Site) {
  if (site !== undefined) consumer.client = sites.connect(site);
  for (let left = prng.below(5); left > 0; left--) {
    const step = prng.pick(['pull', 'pull', 'consume', 'commit', 'beat', 'restart'] as const);
    await sites.settle(Promise.resolve<unknown>(consumer[step]()));
  }
}

/** Resolves with the messages that stay. */
async function playDisaster(sites: Sites, prng: Prng, consumers: readonly RunningConsumer[]) {
  const some = () => consumers.filter(() => prng.chance(1, 2));
  await sites.splitAndPromote();
  await sites.send(prng.between(1, 8), sites.other);
  const kept = await sites.send(prng.between(1, 8));
  for (const consumer of some()) await sites.settle(consumer.catchUp());
  for (const consumer of [...some(), ...some()]) {
    await act(sites, prng, consumer, [sites.primary, sites.other][prng.below(3)]);
  }
  await sites.rejoin();
  for (let round = 0; round < 2; round++) {
    await prng.pick([() => sites.restart(), () => sites.switchOver(), () => sites.pass(1)])();
    kept.push(...(await sites.send(prng.below(6))));
    for (const consumer of some()) await act(sites, prng, consumer, sites.primary);
  }
  return kept;
}

const SEEDS = seeds({ quick: 1, gate: 5, search: 100 });

/** In this run, a consumer is moved back before its first heartbeat, and later restarts. */
const UNIDENTIFIED = 249_277_015;

test.each([...SEEDS, UNIDENTIFIED])(
  'no consumer skips a message, and repeats end (seed %i)',
  async (seed) => {
    const [sites, prng] = [await Sites.start(), new Prng(seed)];
    const consumers = consumersOf(sites);
    const catchUp = async (): Promise<void> => {
      for (const consumer of consumers) {
        consumer.client = sites.connect();
        expect(await sites.settle(consumer.catchUp())).toBe(true);
      }
    };
    const early = await sites.send(prng.pick([0, 3, 3]));
    if (early.length > 0) await catchUp();
    const kept = await sites.send(prng.below(3));
    for (let left = prng.between(1, 2); left > 0; left--) {
      kept.push(...(await playDisaster(sites, prng, consumers)));
    }
    kept.push(...(await sites.send(20)));
    await catchUp();
    for (const { consumed, membership } of consumers) {
      const members = consumers.filter((other) => other.membership.group === membership.group);
      const isShared = membership.messageModel === 'CLUSTERING';
      const seen = isShared ? members.flatMap((member) => member.consumed) : consumed;
      const skipped = kept.filter((body) => !seen.includes(body));
      expect({ membership, skipped }).toEqual({ membership, skipped: [] });
      expect(consumed.filter((body) => early.includes(body))).toEqual(early);
    }
    const counts = consumers.map(({ consumed }) => consumed.length);
    await sites.pair.simulation.run(200);
    await prng.pick([() => sites.restart(), () => sites.switchOver()])();
    await catchUp();
    expect(consumers.map(({ consumed }) => consumed.length)).toEqual(counts);
  },
);

test.each([false, true])(
  'a broadcasting consumer that is moved back before its heartbeat skips nothing (reset: %s)',
  async (wasReset) => {
    const sites = await Sites.start();
    const place = { topic: 'orders', group: 'all' };
    const membership = { ...place, clientId: 'one', messageModel: 'BROADCASTING' } as const;
    const consumer = new RunningConsumer(sites.connect(), membership);
    await sites.send(3);
    await sites.settle(consumer.catchUp());
    // A reset gives even a broadcasting group a commit.
    const reset = { ...place, timestamp: -1, isForce: true, queueId: -1, offset: -1 };
    if (wasReset) await sites.ask('INVOKE_BROKER_TO_RESET_OFFSET', reset);
    await sites.settle(consumer.catchUp());
    await sites.splitAndPromote();
    await sites.send(7, sites.other);
    await sites.settle(consumer.catchUp());

    // These pulls leave the offset in the consumer's file as it is.
    const kept = await sites.send(2);
    await sites.ask('PULL_MESSAGE', pullOf('orders', 10, 'all'));
    kept.push(...(await sites.send(12)));
    consumer.client = sites.connect();
    await sites.settle(consumer.beat());
    for (const offset of [3, 13]) {
      const pull = { ...pullOf('orders', offset, 'all'), maxMsgNums: 10 };
      await sites.settle(consumer.client.ask('PULL_MESSAGE', pull));
    }

    consumer.client = sites.connect();
    await sites.settle(consumer.restart());
    await sites.settle(consumer.catchUp());
    expect(kept.filter((body) => !consumer.consumed.includes(body))).toEqual([]);
  },
);

test('offsets are checked for the retention time after a promotion, and not after a switchover', async () => {
  const sites = await Sites.start();
  const pull = async (offset: number) =>
    (await sites.ask('PULL_MESSAGE', pullOf('orders', offset))).code;
  await sites.send(2);
  await sites.ask('PULL_MESSAGE', { ...pullOf('orders', 1), sysFlag: 5, commitOffset: 1 });
  await sites.switchOver();
  await sites.restart();
  await sites.send(2);
  expect(await pull(3)).toBe(SUCCESS);
  await sites.splitAndPromote();
  await sites.send(2);
  await sites.pass(71);
  expect(await pull(5)).toBe(PULL_OFFSET_MOVED);
  await sites.pass(1);
  expect(await pull(5)).toBe(SUCCESS);
});

test('a gRPC client goes on if its calls take turns at two proxies, and another one is set back', async () => {
  const sites = await Sites.start();
  const { pair, settle } = sites;
  await sites.send(2);
  await sites.splitAndPromote();
  await sites.rejoin();
  await sites.send(8);
  for (const site of ['east', 'west'] as const) pair.addProxy(site);
  await pair.simulation.run(3000);
  const connect = (host: string, id: string) =>
    settle(GrpcClient.connect(pair.runtime, { host, port: 8081 }, id));
  const proxies = [await connect('east-proxy', 'one'), await connect('west-proxy', 'one')];
  const messageQueue = { topic: { name: 'orders' }, id: 0, broker: { name: 'a' } };
  const own = { group: { name: 'pullers' }, messageQueue };
  const commit = async (client: GrpcClient, offset: number) =>
    codeOf(await settle(client.call('UpdateOffset', { ...own, offset })));
  await commit(proxies[0] as GrpcClient, 0);
  for (let offset = 0; offset < 8; offset += 2) {
    const [first, second] = proxies.reverse() as [GrpcClient, GrpcClient];
    const { nextOffset } = await settle(pullAt(first, { ...own, offset, batchSize: 2 }));
    expect([nextOffset, await commit(second, offset + 1)]).toEqual([offset + 2, 'OK']);
  }
  const stale = await connect('west-proxy', 'two');
  expect(await commit(stale, 8)).toBe('ILLEGAL_OFFSET');
  expect(await settle(pullAt(stale, { ...own, offset: 8 }))).toMatchObject({ nextOffset: 7 });
});

test('the offset that an administrator gives a group is taken, or the call fails', async () => {
  const [sites, prng] = [await Sites.start(), new Prng(firstSeed)];
  await sites.send(2);
  await sites.splitAndPromote();
  await sites.send(8);
  for (let left = 24; left > 0; left--) {
    const admin = sites.pair.connect('west').direct;
    const place = { group: `group-${prng.below(8)}`, topic: prng.pick(TOPICS), queueId: 0 };
    const offset = prng.between(0, 10);
    await sites.settle(admin.beginAt('west-a:10911', place, { offset }));
    expect(await sites.settle(admin.findOffset('west-a:10911', place, {}))).toBe(offset);
  }
  const admin = sites.pair.connect('west').direct;
  const place = { group: 'reset', topic: 'orders', queueId: 0 };
  await sites.settle(admin.beginAt('west-a:10911', place, { offset: 3 }));
  await sites.settle(admin.resetOffset('west-a:10911', place, { offset: 4 }));
  const refused = admin.beginAt('west-a:10911', place, { offset: 5 }).catch(String);
  expect(await sites.settle(refused)).toMatch(/Cannot set the offset.*previously reset/);
});

/** Resolves with the log offset. */
async function sendWithId(sites: Sites, id: string, more = '', sysFlag = 0): Promise<number> {
  const properties = `UNIQ_KEY\u0001${id}\u0002${more}`;
  const sent = await sites.settle(
    sites.connect().attemptSend('orders', 'm', { properties, sysFlag }),
  );
  return Number.parseInt(sent?.fields['msgId']?.slice(-16) ?? '', 16);
}

test('a send-back of a lost message does nothing to the message that has its offset now', async () => {
  const sites = await Sites.start();
  await sites.splitAndPromote();
  const back = { group: 'readers', delayLevel: -1, offset: await sendWithId(sites, 'new') };
  const sendBack = (originMsgId: string) =>
    sites.ask('CONSUMER_SEND_MSG_BACK', { ...back, originMsgId });
  expect((await sendBack('lost')).remark).toContain('look message by offset failed');
  expect((await sendBack('new')).code).toBe(SUCCESS);
});

test.for([
  { idLength: 3, steps: ['splitAndPromote'] },
  { idLength: 32, steps: ['splitAndPromote', 'pass'] },
  { idLength: 34, steps: [] },
] as const)(
  'the decision about a lost transaction ends no other one: ids of $idLength, after $steps',
  async ({ idLength, steps }) => {
    const sites = await Sites.start();
    for (const step of steps) await sites[step](100);
    const id = (digit: string) => digit.repeat(idLength);
    const half = 'TRAN_MSG\u0001true\u0002PGROUP\u0001senders\u0002';
    const commitLogOffset = await sendWithId(sites, id('B'), half, SYS_FLAG.transactionPrepared);
    const end = { producerGroup: 'senders', tranStateTableOffset: 0, commitLogOffset };
    const rollback = { ...end, msgId: id('A'), commitOrRollback: 12 };
    expect((await sites.ask('END_TRANSACTION', rollback)).remark).toContain('was lost');
    const client = sites.connect();
    client.notify(requestOf('END_TRANSACTION', rollback));
    client.notify(requestOf('END_TRANSACTION', { ...end, msgId: id('B'), commitOrRollback: 8 }));
    await sites.pair.simulation.run(200);
    const { body } = await sites.ask('PULL_MESSAGE', pullOf('orders', 0));
    expect([...decodeRecords(body)]).toHaveLength(1);
  },
);

test('a receipt from the former primary acknowledges no message of the new one', async () => {
  const sites = await Sites.start();
  const { settle } = sites;
  const [east, west] = [sites.connect('east'), sites.connect('west')];
  const [former, present] = [new LiteClient(east.callMaster), new LiteClient(west.callMaster)];
  await settle(former.putTopic());
  await settle(former.putGroup());
  await sites.splitAndPromote();
  for (const lite of [present, former]) {
    await settle(lite.send('chat', lite === former ? 'lost' : 'new'));
    await settle(lite.change('COMPLETE_ADD', ['chat']));
  }
  const [lost] = await settle(former.pop());
  await settle(present.ack(lost as LiteMessage));
  expect(await settle(present.pop())).toMatchObject([{ text: 'new' }]);

  const place = { consumerGroup: 'poppers', topic: 'orders', queueId: 0 };
  const pop = (client: typeof east, more: Fields = {}) => {
    const times = { invisibleTime: 1000, pollTime: 0, bornTime: client.runtime.clock.wallMs() };
    const fields = { ...place, ...times, maxMsgNums: 1, initMode: 0, ...more };
    return settle(client.call(requestOf('POP_MESSAGE', fields)));
  };
  await sites.send(1, 'east');
  const { popTime, reviveQid } = (await pop(east)).fields;
  const [body = ''] = await sites.send(1);
  expect(String((await pop(west)).body)).toContain(body);
  const extraInfo = `0 ${popTime} 1000 ${reviveQid} 0 a 0 0`;
  expect((await sites.ask('ACK_MESSAGE', { ...place, extraInfo, offset: 0 })).code).toBe(SUCCESS);
  await sites.pair.simulation.run(4000);
  expect(String((await pop(west, { queueId: -1 })).body)).toContain(body);
});
