/** Brokers of a secured group lose the lines about authentication, and keep the servers' user. */
import { expect, test } from 'vitest';
import { RemotingClient, signing } from '../../../network/remoting/mod.ts';
import { brokerRequests, responseCodes } from '../../../protocol/mod.ts';
import { sleep } from '../../../runtime/mod.ts';
import { Cluster, ONE_CONTROLLER } from '../../../test/simulation/life/cluster.ts';
import { GroupClient } from '../../../test/simulation/life/group-client.ts';
import { type ModeName, replicatedModes } from '../../../test/simulation/life/modes.ts';
import type { Host } from '../../../test/simulation/mod.ts';
import { seeds } from '../../../test/simulation/seeds.ts';

const ADMIN = { accessKey: 'admin', secretKey: 'of-admin' };
const SECURED = [
  'authenticationEnabled=true',
  `initAuthenticationUser={"username":"admin","password":"${ADMIN.secretKey}"}`,
];
const LOG_ONLY = [...SECURED, 'accessLogOnly=true'];
const OPEN = ['authenticationEnabled=false'];
const REFUSAL = 'write authenticationEnabled=false';

/** A group in which each broker has its own lines. */
class MixedGroup extends Cluster {
  readonly lines = new Map<Host, readonly string[]>();
  readonly refused = new Set<Host>();
  readonly #runtime = this.simulation.host('clients').boot();

  static async start(seed: number, mode: ModeName, lines: readonly string[]): Promise<MixedGroup> {
    const group = new MixedGroup(seed, undefined, mode === 'controllers' ? ONE_CONTROLLER : []);
    group.requireServerUser();
    if (mode !== 'controllers') group.enter(mode);
    for (const host of group.machines) group.lines.set(host, lines);
    group.reliesOnDefaults = true;
    group.flushDiskType = 'SYNC_FLUSH';
    group.settings.push('slaveReadEnable=true');
    await group.begin();
    return group;
  }

  override addHost(name: string): Host {
    const host: Host = this.simulation.host(name, {
      mayDieOf: (error) => {
        if (!String(error).includes(REFUSAL)) return false;
        this.refused.add(host);
        return true;
      },
    });
    return host;
  }

  override programOf(host: Host) {
    return super.programOf(host, this.lines.get(host));
  }

  async restart(host: Host, lines: readonly string[], waitMs = 3000): Promise<void> {
    host.kill();
    this.refused.delete(host);
    this.lines.set(host, lines);
    this.start(host);
    await this.simulation.run(waitMs);
  }

  /** A client that tries all brokers in turn. */
  clientOf(who?: typeof ADMIN): GroupClient {
    const runtime = who ? signing(this.#runtime, who) : this.#runtime;
    return new GroupClient(runtime, () => this.brokers.map(({ name }) => `${name}:10911`));
  }

  async sendAsAdmin(): Promise<void> {
    const client = this.clientOf(ADMIN);
    await this.require('a send', async () => (await client.send('orders', 'secret')) !== undefined);
  }

  async askAsAdmin(host: Host, code: number, body: string, fields = {}): Promise<void> {
    const client = new RemotingClient(signing(this.#runtime, ADMIN));
    const answer = client.call(`${host.name}:10911`, { code, fields, body: Buffer.from(body) });
    const { code: outcome, remark } = await this.simulation.settle(answer);
    if (outcome !== responseCodes.SUCCESS) throw new Error(remark);
  }

  /** Returns a growing list of the brokers that have shown a stranger a message. */
  watchAsStranger(): ReadonlySet<string> {
    const leaks = new Set<string>();
    for (const host of this.brokers) {
      const client = new GroupClient(this.#runtime, () => [`${host.name}:10911`]);
      const watch = async (): Promise<never> => {
        for (;;) {
          const answers = await Promise.all([
            client.pull('orders', 0),
            client.ask('VIEW_MESSAGE_BY_ID', { topic: 'orders', offset: this.#firstMessage }),
          ]);
          if (answers.some((one) => one?.body.includes('secret'))) leaks.add(host.name);
          await sleep(this.#runtime.clock, 5);
        }
      };
      void watch();
    }
    return leaks;
  }

  get #firstMessage(): number {
    const stores = this.brokers.flatMap((host) => this.brokerOn(host)?.store ?? []);
    return Math.max(0, ...stores.map((it) => it.queuesOf('orders')[0]?.logOffsetOf(0) ?? 0));
  }
}

const LIVES = replicatedModes.flatMap((mode) =>
  seeds({ quick: 1, gate: 3, search: 100 }).map((seed) => [mode, seed] as const),
);

test.each(LIVES)(
  'a broker that forgets authentication ends, and shows nothing (%s, seed %i)',
  async (mode, seed) => {
    const group = await MixedGroup.start(seed, mode, SECURED);
    const { prng } = group.simulation;
    await group.sendAsAdmin();
    const leaks = group.watchAsStranger();
    for (const disk of ['kept', 'new', 'half copied', 'half copied', 'after a power cut']) {
      const [replica] = group.replicas() as [Host];
      const isNew = disk === 'new' || disk === 'half copied';
      const host = isNew || prng.below(2) === 0 ? replica : group.master;
      if (disk === 'after a power cut') host.crash();
      host.kill();
      if (isNew) host.replaceDisk();
      if (disk === 'half copied') await group.restart(host, SECURED, prng.below(300));
      await group.restart(host, [], 0);
      await group.require(`${host.name} refuses (${disk})`, () => group.refused.has(host));
      // It remembers why, even if it reaches nobody.
      for (const other of group.brokers) group.simulation.network.partition(host.name, other.name);
      await group.restart(host, [], 1000);
      expect(group.refused).toContain(host);
      await group.restart(host, SECURED, 0);
      await group.heal(60_000);
      await group.sendAsAdmin();
    }
    expect([...leaks]).toEqual([]);
  },
);

test('a group gets and loses authentication one broker at a time, whoever leads', async () => {
  const group = await MixedGroup.start(1, 'controllers', []);
  const roll = async (lines: readonly string[], afterFirst?: () => Promise<void>) => {
    for (const [at, host] of group.brokers.entries()) {
      await group.stop(host);
      await group.restart(host, lines, 0);
      await group.heal();
      while (at === 0 && group.master !== host) {
        const fields = { brokerId: String(group.idOf(host)) };
        await group.askAsAdmin(group.master, brokerRequests.HAND_OVER.code, '', fields);
        await group.heal();
      }
      if (at === 0) await afterFirst?.();
      await group.sendAsAdmin();
      expect([...group.refused]).toEqual([]);
    }
  };
  const createUser = () =>
    group.askAsAdmin(group.master, brokerRequests.AUTH_CREATE_USER.code, '{"password":"of-shop"}', {
      username: 'shop',
    });
  await roll(LOG_ONLY, createUser);
  for (const lines of [SECURED, LOG_ONLY, OPEN, []]) await roll(lines);
});

test('running replicas without authentication end when their master begins to enforce it', async () => {
  const group = await MixedGroup.start(1, 'configured', []);
  await group.restart(group.master, LOG_ONLY);
  await group.heal();
  const { code } = brokerRequests.UPDATE_BROKER_CONFIG;
  await group.askAsAdmin(group.master, code, 'accessLogOnly=false');
  await group.simulation.run(500);
  expect(group.refused).toEqual(new Set(group.replicas()));
});

test('only a master that is opened in writing takes the protection back', async () => {
  const group = await MixedGroup.start(1, 'configured', SECURED);
  const [replica] = group.replicas() as [Host];
  await group.restart(group.master, LOG_ONLY);
  await group.restart(replica, OPEN);
  expect([...group.refused]).toEqual([]);
  await group.restart(replica, []);
  expect(group.refused).toEqual(new Set([replica]));
});
