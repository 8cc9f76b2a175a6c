/** A change of users or rules reaches every broker group. */
import { expect, test } from 'vitest';
import * as commands from '../cli/admin/users/users.ts';
import { UserAdmin } from '../client/mod.ts';
import { liveAccess } from '../operator/admin/mod.ts';
import { brokerRequests } from '../protocol/mod.ts';
import { replaceFile } from '../runtime/mod.ts';
import { STORE } from '../simulation/clusters/servers.ts';
import { Prng } from '../simulation/core/prng.ts';
import type { Host } from '../simulation/host.ts';
import { ADMIN, ClosedCluster, NAME_SERVER, SERVERS } from './fakes/closed-cluster.ts';
import { FakeInvocation } from './fakes/invocation.ts';
import { byForm, firstSeed } from './form.ts';

const agree = () => Promise.resolve();
const terminalOf = (it: ClosedCluster) => new FakeInvocation(it.runtimeOf(ADMIN), NAME_SERVER);
const addressOf = ({ name }: Host) => `${name}:10911`;
const allow = (resource: string) => [
  { policyType: 'Custom', entries: [{ resource, actions: ['Pub'], decision: 'Allow' }] },
];

/** For each user its password, then the resources of its rules. */
async function usersAt(it: ClosedCluster, host: Host): Promise<Record<string, string[]>> {
  const limits = { connectTimeoutMs: 3000, callTimeoutMs: 5000, connectionsMax: 1 };
  await using users = UserAdmin.start(it.runtimeOf(SERVERS), limits);
  const all: Record<string, string[]> = {};
  for (const { username = '', userType } of await users.users(addressOf(host))) {
    const user = userType === 'Normal' && (await users.findUser(addressOf(host), username));
    if (!user) continue;
    const rules = user.policies.flatMap(({ entries }) => entries.map(({ resource }) => resource));
    all[username] = [user.password, ...rules.sort()];
  }
  return all;
}

test('a command names the group that is down, which never admits the deleted user again', () =>
  ClosedCluster.run({}, async (it) => {
    const shop = await it.addUser('shop', 'Allow Pub Topic:orders');
    const other = await it.addGroup('other');
    const terminal = terminalOf(it);
    const remove = () => commands.remove(terminal, { user: 'shop' }, agree);
    const forget = () => commands.forgetGroup(terminal, { group: 'other' });
    expect((await it.send(shop, 'orders', addressOf(other))).code).toBe(0);
    await expect(forget()).rejects.toThrow('expected a broker group that is down');
    other.kill();
    await it.sleep(1000);
    await expect(remove()).rejects.toThrow('made on group, but is missing on other (no master)');
    await expect(commands.create(terminal, { user: 'late' })).rejects.toThrow('missing on other');
    await forget();
    await remove();
    other.restart();
    let first;
    while (!first) first = await it.send(shop, 'orders', addressOf(other)).catch(() => it.sleep(1));
    expect(first.remark).toContain('Cannot sign in');
    expect(await usersAt(it, other)).toEqual({ late: terminal.printed });
    other.kill();
    await it.sleep(1000);
    await expect(remove()).rejects.toThrow('missing on other');
    await using operator = liveAccess(it.runtimeOf(SERVERS));
    expect(await operator.forgetBrokerGroup(it.master, 'other')).toBe('done');
    await remove();
  }));

test('a group with elections that was down does not admit a deleted user while it comes back', () =>
  ClosedCluster.run({}, async (it) => {
    const other = await it.addGroup('other');
    const shop = await it.addUser('shop', 'Allow Pub Topic:orders');
    await it.users.updateUser(addressOf(other), 'shop', {});
    for (const host of it.brokerHosts) host.kill();
    await it.users.deleteUser(addressOf(other), 'shop');
    for (const host of it.brokerHosts) host.restart();
    const answers = new Set<string | undefined>();
    for (let count = 0; count < 1000; count++) {
      const sends = it.brokerHosts.map((host) => it.send(shop, 'orders', addressOf(host)));
      for (const sent of await Promise.allSettled(sends)) {
        if (sent.status === 'fulfilled') answers.add(sent.value.remark);
      }
      await it.sleep(5);
    }
    expect([...answers]).toEqual([expect.stringContaining('Cannot sign in')]);
    expect(await usersAt(it, it.masterHost)).toEqual({});
  }));

test('a script may repeat each change on each group', () =>
  ClosedCluster.run({}, async (it) => {
    const addresses = [it.master, addressOf(await it.addGroup('other'))];
    const { users } = it;
    for (const at of addresses) await users.createUser(at, 'shop', { password: 'one' });
    await expect(users.createUser(it.master, 'shop', { password: 'two' })).rejects.toThrow(
      'existed',
    );
    for (const at of addresses) await users.putRules(at, 'shop', allow('Topic:a'));
    for (const at of addresses) await users.deleteRules(at, 'shop');
    for (const at of addresses) await users.deleteUser(at, 'shop');
  }));

test('a slave without a master follows, and a new group gets more users than one answer holds', () =>
  ClosedCluster.run({}, async (it) => {
    const rules = Array.from(
      { length: 1000 },
      (_, at) => `Allow Pub Topic:${'t'.repeat(100)}${at}`,
    );
    for (const name of ['one', 'two', 'three']) await it.addUser(name, ...rules);
    const master = await it.addGroup('pair');
    const slave = await it.addGroup('slave', ['brokerName=pair', 'brokerId=1', 'brokerRole=SLAVE']);
    master.kill();
    await it.users.deleteUser(it.master, 'one');
    await it.sleep(5000);
    expect(Object.keys(await usersAt(it, slave))).toEqual(['three', 'two']);
  }));

test('a broker that checks less, or is of another cluster, neither gives nor gets users', () =>
  ClosedCluster.run({}, async (it) => {
    await it.addUser('shop');
    const kinds = {
      open: ['authenticationEnabled=false', 'authorizationEnabled=false'],
      logging: ['accessLogOnly=true'],
      lax: ['authorizationEnabled=false'],
      foreign: ['brokerClusterName=foreign'],
    };
    for (const [name, settings] of Object.entries(kinds)) {
      const host = await it.addGroup(name, settings);
      await it.users.createUser(addressOf(host), name, { password: 'p' });
      await it.sleep(3000);
      expect(await usersAt(it, host)).toEqual({ [name]: ['p'] });
    }
    expect(await usersAt(it, it.masterHost)).toEqual({ shop: ['shop-password'] });
    const fields = { askedBy: 'x', clusterName: 'x', nonce: '1', position: '0' };
    const request = { code: brokerRequests.COPY_USERS.code, fields };
    expect((await it.call(ADMIN, request)).remark).toContain('only a broker');
    const { code, body } = await it.call(SERVERS, request);
    expect([code, body.includes('shop')]).toEqual([0, false]);
  }));

test('an upgrade neither spreads nor loses users that differ, and a new group gets the others', () =>
  ClosedCluster.run({}, async (it) => {
    const cluster = ['brokerClusterName=old'];
    const [x, y] = [await it.addGroup('x', cluster), await it.addGroup('y', cluster)];
    const user = (resource: string) => ({
      password: 'p',
      policies: allow(resource),
      userStatus: 'enable',
      userType: 'Normal',
    });
    for (const host of [x, y]) {
      host.kill();
      const users = {
        same: user('*'),
        differs: user(`Topic:${host.name}`),
        [host.name]: user('*'),
      };
      replaceFile(host.boot().disk, `${STORE}/config/gantry-users.json`, JSON.stringify({ users }));
      host.kill();
    }
    for (const host of [x, y]) host.restart();
    await it.sleep(5000);
    await it.users.updateUser(addressOf(x), 'differs', { password: 'q' });
    expect(await usersAt(it, await it.addGroup('z', cluster))).toEqual({ same: ['p', '*'] });
    for (const host of [x, y]) {
      const own = { differs: ['q', `Topic:${host.name}`], [host.name]: ['p', '*'] };
      expect(await usersAt(it, host)).toEqual({ same: ['p', '*'], ...own });
    }
    expect(JSON.stringify(it.simulation.history.lines)).toContain('older users that differ');
  }));

const seeds = Array.from(
  { length: byForm({ quick: 1, gate: 2, long: 60 }) },
  (_, at) => firstSeed + at,
);

test.each(seeds)('groups agree after crashes, restores, new disks and failovers: seed %i', (seed) =>
  ClosedCluster.run({}, async (it) => {
    const prng = new Prng(seed);
    const hosts = [await it.addGroup('g0')];
    const backups = new Map<Host, ReturnType<Host['snapshot']>>();
    const expected: Record<string, string[]> = {};
    const faults: ((host: Host) => unknown)[] = [
      (host) => host.crash(),
      (host) => replaceDisk(host),
      (host) => replaceDisk(host, backups.get(host)),
      (host) => backups.set(host, host.snapshot()),
      (host) => (host.wallClock.offsetMs = (prng.below(3) - 1) * 3_600_000),
      async () => hosts.push(await it.addGroup(`g${hosts.length}`)),
      async () => {
        const { masterHost } = it;
        masterHost.kill();
        await it.sleep(6000);
        masterHost.restart();
        await it.sleep(6000);
      },
    ];
    for (let step = byForm({ quick: 3, gate: 12, long: 20 }); step >= 0; step--) {
      await prng.pick(faults)(prng.pick(hosts));
      for (let count = 0; count < 4; count++) {
        const host = prng.pick([it.masterHost, ...hosts.filter(({ isRunning }) => isRunning)]);
        await changeAny(it, addressOf(host), prng, expected);
      }
      const back = hosts.filter(
        ({ isRunning }) => !isRunning && (step === 0 || prng.below(2) === 0),
      );
      for (const host of back) host.restart();
      await it.sleep(3000);
      for (const host of [...it.brokerHosts, ...hosts].filter(({ isRunning }) => isRunning)) {
        expect(await usersAt(it, host), host.name).toEqual(expected);
      }
    }
  }),
);

function replaceDisk(host: Host, backup?: ReturnType<Host['snapshot']>): void {
  host.crash();
  host.replaceDisk(backup);
}

async function changeAny(
  it: ClosedCluster,
  address: string,
  prng: Prng,
  expected: Record<string, string[]>,
): Promise<void> {
  await using users = it.users;
  const name = `user${prng.below(3)}`;
  const resource = `Topic:t${prng.below(3)}`;
  const password = `p${prng.below(1000)}`;
  const [old, ...rules] = expected[name] ?? [];
  const choice = prng.below(5);
  if (old === undefined || choice === 0) {
    await users[old === undefined ? 'createUser' : 'updateUser'](address, name, { password });
    expected[name] = [password, ...rules];
  } else if (choice === 1) {
    await users.deleteUser(address, name);
    Reflect.deleteProperty(expected, name);
  } else if (rules.includes(resource)) {
    await users.deleteRules(address, name, { resource });
    expected[name] = [old, ...rules.filter((one) => one !== resource)];
  } else {
    await users.putRules(address, name, allow(resource));
    expected[name] = [old, ...[...rules, resource].sort()];
  }
}
