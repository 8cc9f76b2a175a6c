/**
 * A greedy tenant mixes the ways to store messages on a small disk, while brokers fail. A tenant that
 * stores little is never refused, and nobody loses a message.
 */
import { expect, test, vi } from 'vitest';
import type { Broker } from '../broker/mod.ts';
import {
  type Command,
  decodeRecords,
  HALF_TOPIC,
  parseOffsetMessageId,
  popRetryTopic,
} from '../protocol/mod.ts';
import { Simulation } from '../simulation/mod.ts';
import { ADMIN, ClosedCluster } from './fakes/closed-cluster.ts';
import { byForm, firstSeed, isLong } from './form.ts';
import { type Changes, countAccepted, LimitedTenant } from './teams/limited-tenant.ts';
import { Application, BROKER_SETTINGS } from './teams/team.ts';

const REFUSAL = 'the disk';
const TRACES = 'RMQ_SYS_TRACE_TOPIC';
const DISK_BYTES = 12e6;
const SETTINGS = [
  ...BROKER_SETTINGS,
  'traceTopicEnable=true',
  'cleanResourceInterval=1000',
  'transactionCheckInterval=1000',
  'transactionTimeOut=1000',
];

class World {
  readonly cluster: ClosedCluster;
  readonly greedy: LimitedTenant;
  readonly quiet: LimitedTenant;
  /** The acknowledged messages that must reach the greedy tenant's topic, and the first of them. */
  promised = 0;
  logOffset = 0;

  constructor(cluster: ClosedCluster) {
    this.cluster = cluster;
    this.greedy = new LimitedTenant(cluster);
    this.quiet = new LimitedTenant(cluster, 'beta');
    this.greedy.text = 'x'.repeat(28_000);
    this.quiet.text = 'little';
  }

  static run(more: string[], body: (world: World) => Promise<void>): Promise<void> {
    const options = { diskBytes: DISK_BYTES, brokers: [...SETTINGS, ...more] };
    return ClosedCluster.run(options, async (cluster) => {
      const world = new World(cluster);
      await world.greedy.create();
      await (await world.quiet.create()).send();
      for (const one of [world.greedy, world.quiet]) await one.require('HEART_BEAT');
      await using users = cluster.users;
      await users.putGrant(cluster.master, { tenant: 'alpha', topic: TRACES, actions: ['Pub'] });
      const attributes = { '+cleanup.policy': 'COMPACTION' };
      await world.greedy.setTopic('alpha-compacted', 1, { attributes });
      world.logOffset = logOffsetOf(await world.send());
      await body(world);
    });
  }

  get store() {
    return (this.cluster.brokers.get(this.cluster.masterHost) as Broker).store;
  }

  countIn(topic: string): number {
    return this.store.topic(topic).queue(0).maxOffset;
  }

  async send(changes: Changes = {}): Promise<Command> {
    const answer = await this.greedy.send(changes);
    this.promised++;
    return answer;
  }

  pop(group: string): Promise<Command> {
    const bornTime = this.cluster.plain.clock.wallMs();
    const header = { invisibleTime: 1000, maxMsgNums: 32, initMode: 0, bornTime };
    return this.greedy.ask('POP_MESSAGE', { group, header });
  }

  async fillWithoutTenant(ratio: number): Promise<void> {
    const old = new LimitedTenant(this.cluster, 'old');
    Object.assign(old, { user: ADMIN, text: this.greedy.text });
    while (this.store.disks.log.freeBytes > DISK_BYTES * (1 - ratio)) {
      await old.send();
      await this.cluster.sleep(10);
    }
  }

  async restart(hosts = this.cluster.brokerHosts): Promise<void> {
    await this.cluster.sleep(500);
    for (const host of hosts) host.crash();
    await this.cluster.sleep(hosts.length === 1 ? 12_000 : 100);
    for (const host of hosts) host.restart();
    await this.cluster.sleep(12_000);
    // Clients learn only now that their connections are gone.
    for (const one of [this.greedy, this.quiet]) {
      await one.ask('GET_MAX_OFFSET').catch(() => undefined);
    }
  }

  /** Until a pause makes no more room. */
  async fill(attempt: (n: number) => Promise<unknown> = () => this.send()): Promise<void> {
    while ((await countAccepted(REFUSAL, attempt)) > 0) await this.cluster.sleep(1200);
  }
}

const logOffsetOf = ({ fields }: Command) => parseOffsetMessageId(fields['msgId'] ?? '').logOffset;

const WAYS: Record<string, (world: World, n: number) => Promise<unknown>> = {
  sends: (world) => world.send(),
  batches: ({ greedy }) => greedy.require('SEND_BATCH_MESSAGE', { topic: TRACES }),
  delays: (world) => world.send({ properties: { DELAY: 1 } }),
  timers: (world) => world.send({ properties: { TIMER_DELAY_MS: 15_000 } }),
  transactions: ({ greedy }, n) =>
    greedy.send({ properties: { TRAN_MSG: true, UNIQ_KEY: `t${n}` } }),
  lite: (world, n) => world.send({ properties: { __LITE_TOPIC: `l${n % 4}` } }),
  compacted: ({ greedy }, n) =>
    greedy.send({ topic: 'alpha-compacted', properties: { KEYS: `k${n}` } }),
  traces: ({ greedy }) =>
    greedy.send({ topic: TRACES, properties: { GANTRY_SENDER_TENANT: 'beta' } }),
  retries: ({ greedy, logOffset }, n) =>
    greedy.require('CONSUMER_SEND_MSG_BACK', { logOffset, header: { delayLevel: n % 2 ? 1 : -1 } }),
  pops: (world, n) => (n % 8 === 0 ? world.pop(`alpha-${n % 3}`) : world.send()),
  commits: ({ greedy }, n) =>
    greedy.require('UPDATE_CONSUMER_OFFSET', { header: { commitOffset: n % 2 } }),
  deletions: async ({ greedy }, n) => {
    await greedy.send({ topic: 'alpha-brief' });
    if (n % 20 === 19) await greedy.require('DELETE_TOPIC_IN_BROKER', { topic: 'alpha-brief' });
  },
};
const NAMES = Object.keys(WAYS);
const SEEDS = Array.from(
  { length: byForm({ quick: 1, gate: 2, long: 24 }) },
  (_, n) => firstSeed + n,
);

test.each(SEEDS)('a greedy tenant takes nothing from a quiet one: seed %i', (seed) =>
  World.run([], async (world) => {
    const { cluster, greedy, quiet } = world;
    const { random } = new Simulation(seed).host('dice').boot();
    await world.fillWithoutTenant(
      [0, 0.4, 0.83][(seed + Math.floor(seed / NAMES.length)) % 3] as number,
    );
    for (let round = 0; round < 14; round++) {
      // Each seed has a way that it prefers.
      const name = NAMES[
        random.below(2) ? seed % NAMES.length : random.below(NAMES.length)
      ] as string;
      try {
        for (let n = 0; n < 80; n++) await WAYS[name]?.(world, round * 80 + n);
      } catch (error) {
        if (!String(error).includes(REFUSAL)) throw error;
      }
      await cluster.sleep(random.below(2500));
      if (round % 6 === 3) await world.restart(random.below(2) ? [cluster.masterHost] : undefined);
      await quiet.send();
    }
    await world.fill();
    await cluster.sleep(20_000);
    await quiet.send();
    for (const { store } of cluster.brokers.values()) expect(store.minOffset).toBe(0);
    expect((await quiet.use()).storedBytes).toBeLessThan(10_000);
    expect(world.countIn('alpha-main')).toBeGreaterThanOrEqual(world.promised);
    await greedy.require('PULL_MESSAGE');
    expect((await world.pop('alpha-last')).remark).toBe('FOUND');
  }),
);

test('retries of POP wait for room, let those of others pass, and come when messages expire', () =>
  World.run([], async (world) => {
    const { cluster, quiet } = world;
    await world.fill();
    let popped = 0;
    while (popped < 100) popped += [...decodeRecords((await world.pop('alpha-a')).body)].length;
    await quiet.require('POP_MESSAGE', { header: { invisibleTime: 2000 } });
    await cluster.sleep(5000);
    expect(world.countIn(popRetryTopic('beta-main-group', 'beta-main'))).toBe(1);
    await world.restart([cluster.masterHost]);
    const retries = popRetryTopic('alpha-a', 'alpha-main');
    const { writtenEnd } = world.store;
    await cluster.sleep(15_000);
    expect(world.countIn(retries)).toBeLessThan(popped);
    expect(world.store.writtenEnd - writtenEnd).toBeLessThan(3000);
    const { retention } = world.store;
    retention.options = { ...retention.options, reservedHours: 20 / 3600 };
    await cluster.sleep(15_000);
    expect(world.countIn(retries)).toBe(popped);
  }));

const LONG = 'n'.repeat(100);
const CHANGES: typeof WAYS = {
  commits: ({ greedy }, n) =>
    greedy.require('UPDATE_CONSUMER_OFFSET', {
      group: `alpha-${LONG}`,
      header: { commitOffset: n % 2 },
    }),
  settings: ({ greedy }, n) => greedy.setTopic(`alpha-${LONG}`, 1 + (n % 2)),
  pops: async ({ greedy }) => {
    const header = { order: true, invisibleTime: 0, maxMsgNums: 1 };
    await greedy.require('POP_MESSAGE', { group: `alpha-${LONG}`, header });
  },
};

test.each(Object.entries(CHANGES).slice(isLong ? 0 : -1))(
  'endless %s do not fill the journals',
  (_, change) =>
    World.run([], async (world) => {
      await world.greedy.require('HEART_BEAT', { group: `alpha-${LONG}` });
      await world.fillWithoutTenant(0.84);
      await world.fill();
      const accepted = await countAccepted(REFUSAL, async (n) => {
        await change(world, n);
        await world.cluster.sleep(10);
      });
      expect(accepted).toBeGreaterThan(200);
      await world.greedy.require('PULL_MESSAGE');
      await world.quiet.send();
      await world.quiet.require('UPDATE_CONSUMER_OFFSET');
      expect(world.store.facts().diskRatio).toBeGreaterThan(0.85);
      expect(world.store.minOffset).toBe(0);
    }),
);

test('a small tenant goes on while users without a tenant live on forced cleaning', () =>
  World.run([], async (world) => {
    for (let round = 0; round < 2; round++) {
      await world.fillWithoutTenant(0.865);
      await world.quiet.send();
      await world.cluster.sleep(20_000);
    }
    expect(world.store.minOffset).toBeGreaterThan(0);
  }));

test('a start finds the same bytes, with and without its saved sums', () =>
  World.run([], async (world) => {
    const ways = ['deletions', 'traces', 'batches'];
    for (const way of ways) for (let n = 0; n < 20; n++) await WAYS[way]?.(world, n);
    const { storedBytes } = await world.greedy.use();
    expect(storedBytes).toBeGreaterThan(61 * 28_000);
    const walk = vi.spyOn(Object.getPrototypeOf(world.store.logWalk), 'visitSome');
    for (const isSaved of [true, false]) {
      for (const host of world.cluster.brokerHosts) {
        host.kill();
        if (!isSaved) host.flipBit('/data/store/gantry-tenant-bytes', 0, 0);
      }
      for (const host of world.cluster.brokerHosts) host.restart();
      await world.cluster.sleep(15_000);
      expect((await world.greedy.use()).storedBytes).toBe(storedBytes);
      expect(walk.mock.calls.some(([from]) => from === 0)).toBe(!isSaved);
    }
    walk.mockRestore();
  }));

test('a long timer reserves the copies that keep it in the log', () =>
  World.run(['timerMaxDelaySec=3000000'], async ({ cluster, greedy }) => {
    await greedy.limit({ storedBytes: 28_000 * 5.5 });
    await greedy.send({ properties: { TIMER_DELAY_MS: 30 * 86_400_000 } });
    for (let round = 0; round < 2; round++) {
      await expect(greedy.send()).rejects.toThrow('its limit storedBytes');
      await cluster.sleep(2000);
    }
  }));

test('a producer without room is still asked about its transaction', () =>
  World.run([], async (world) => {
    await world.fillWithoutTenant(0.83);
    const producer = new Application(world.cluster, world.greedy.user, 'transactional');
    producer.body = world.greedy.text;
    await producer.start();
    await world.cluster.sleep(20_000);
    expect(world.countIn(HALF_TOPIC)).toBeLessThan(6);
    expect(producer.pushed.length).toBeGreaterThan(15);
    await producer.require('END_TRANSACTION', { header: { commitOrRollback: 8 } });
    await world.cluster.sleep(100);
    expect(world.countIn(producer.own.topic)).toBe(1);
  }));
