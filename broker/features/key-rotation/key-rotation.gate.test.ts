/** Stored passwords, while the brokers of a cluster have different key files. */

import { expect, test } from 'vitest';
import { brokerRequests, type Credentials, roleCredentials } from '../../../protocol/mod.ts';
import { replaceFile } from '../../../runtime/mod.ts';
import { ADMIN, SERVERS } from '../../../test/cluster/spec.ts';
import type { ClosedCluster } from '../../../test/fakes/closed-cluster.ts';
import { withClosedCluster } from '../../../test/fakes/closed-cluster.ts';
import { metricsPageOf } from '../../../test/fakes/metrics-page.ts';
import { STORE } from '../../../test/simulation/clusters/servers.ts';
import { singleBroker } from '../../../test/simulation/clusters/specs.ts';
import type { Host } from '../../../test/simulation/mod.ts';
import { ENCRYPTING, filesWith, idOf, KEY_PATH, keyLine } from '../../../test/stores/keys.ts';

const [ONE, TWO] = [keyLine(1), keyLine(2)];
const FILE = `${STORE}/config/gantry-users.json`;

type Mount = (hosts: readonly Host[], ...lines: string[]) => Promise<void>;

function run(
  first: string,
  body: (it: ClosedCluster, mount: Mount, shop: Credentials) => Promise<void>,
) {
  const files = new Map<Host, string>();
  const mounted = {
    [KEY_PATH]: (host: Host) => files.get(host) ?? first,
    '/servers/username': () => SERVERS.accessKey,
    '/servers/password': () => SERVERS.secretKey,
    // Without this line, `none` in the other file would not give plain passwords.
    '/servers/passwordKeys': () => 'none',
  };
  return withClosedCluster(
    { brokers: [ENCRYPTING, 'serverUserPath=/servers'], mounted },
    async (it) => {
      const mount: Mount = (hosts, ...lines) => {
        for (const host of hosts) files.set(host, lines.join('\n'));
        return it.sleep(3500);
      };
      await body(it, mount, await it.addUser('shop', 'Allow Pub Topic:orders'));
    },
  );
}

async function admits(
  it: ClosedCluster,
  user: Credentials,
  host = it.masterHost,
): Promise<boolean> {
  return (await it.send(user, 'orders', `${host.name}:10911`)).code === 0;
}

async function restart(it: ClosedCluster, hosts: readonly Host[]): Promise<void> {
  for (const host of hosts) host.kill();
  await it.sleep(3000);
  for (const host of hosts) host.restart();
  await it.sleep(6000);
}

function neededKeys({ brokers }: ClosedCluster): string[] {
  const pages = brokers.map(({ registry }) => metricsPageOf(registry)).join('');
  const rows = pages.matchAll(/^gantry_encryption_key_needed.*key="(\w+)".* 1$/gm);
  return Array.from(rows, ([, id = '']) => id);
}

test('the first key replaces plain text and older keys in all files, even if those have left', () =>
  run('none', async (it, mount, shop) => {
    const hosts = it.brokerHosts;
    const inFiles = (text: string) =>
      hosts.flatMap((one) => filesWith(text, one, `${STORE}/config`));
    expect(inFiles(shop.secretKey)).toContain(`${FILE}.bak`);
    await mount(hosts, ONE);
    expect(inFiles(shop.secretKey)).toEqual([]);
    await mount(hosts, 'mistyped');
    await using users = it.users;
    await users.updateUser(it.master, 'shop', { otherPassword: 'the-second' });
    const job = { hasPassword: false, tokenSubject: 'corp:job', certificateSubject: 'CN=job' };
    await users.createUser(it.master, 'job', job);
    await mount(hosts, TWO);
    expect([...inFiles(idOf(ONE)), ...neededKeys(it)]).toEqual([idOf(TWO), idOf(TWO)]);
    await restart(it, hosts);
    expect(await admits(it, shop)).toBe(true);
    expect(await admits(it, { ...shop, secretKey: 'the-second' })).toBe(true);
    expect(hosts.flatMap((one) => filesWith('the-second', one))).toEqual([]);
    expect(await users.findUser(it.master, 'job')).toMatchObject(job);
    await mount(hosts, 'none', TWO);
    expect([...inFiles(idOf(TWO)), ...inFiles('!enable')]).toEqual([]);
  }));

test('an older key also leaves the lines of a large table of users', () =>
  run(ONE, async (it, mount) => {
    await using users = it.users;
    for (let at = 0; at < 80; at++) {
      await users.createUser(it.master, `u${at}`, { password: 'secret' });
    }
    const inFiles = () => filesWith(idOf(ONE), it.masterHost, `${STORE}/config`);
    expect(inFiles()).toContain(`${STORE}/config/gantry-users-0`);
    await mount(it.brokerHosts, TWO, ONE);
    expect([...inFiles(), ...neededKeys(it)]).toEqual([idOf(TWO), idOf(TWO)]);
  }));

test('a new master without the key refuses the password, and keeps it through changes', () =>
  run(ONE, async (it, mount, shop) => {
    await mount([it.masterHost], TWO, ONE);
    await restart(it, [it.masterHost]);
    const [text = ''] = /~~~[^"]+/.exec(it.masterHost.readFile(FILE).toString()) ?? [];
    for (const secretKey of [shop.secretKey, text]) {
      expect(await admits(it, { ...shop, secretKey })).toBe(false);
    }
    const request = { code: brokerRequests.AUTH_GET_USER.code, fields: { username: 'shop' } };
    const askAs = (role: 'operator' | 'proxy') => it.call(roleCredentials(SERVERS, role), request);
    expect((await askAs('proxy')).remark).toContain(`key ${idOf(TWO)}, but ${KEY_PATH} has only`);
    expect((await askAs('operator')).body.toString()).toMatch(/^(?!.*password).*"enable"/);
    await using users = it.users;
    await users.updateUser(it.master, 'shop', { quota: { connections: 9 } });
    expect(filesWith(text, it.masterHost)).toContain(FILE);
    const other = await it.startGroup('other', [ENCRYPTING]);
    expect(await admits(it, shop, other)).toBe(false);
    await mount([it.masterHost], TWO, ONE);
    expect([await admits(it, shop), await admits(it, shop, other)]).toEqual([true, true]);
  }));

test('a start without the key is not ready, until the key is there or is given up', () =>
  run(ONE, async (it, mount, shop) => {
    const hosts = it.brokerHosts;
    const readiness = () => hosts.map((host) => it.brokerOn(host)?.ready());
    for (const host of hosts) host.kill();
    await mount(hosts, TWO);
    await restart(it, hosts);
    expect(readiness()).toEqual([false, false]);
    expect(it.simulation.history.lines.join()).toContain('A key is missing');
    await mount(hosts, TWO, ONE);
    expect([...readiness(), await admits(it, shop)]).toEqual([true, true, true]);
    for (const host of hosts) host.kill();
    await mount(hosts, ONE, `lost ${idOf(TWO)}`);
    await restart(it, hosts);
    expect([...readiness(), await admits(it, shop)]).toEqual([true, true, false]);
    await using users = it.users;
    await users.updateUser(it.master, 'shop', { password: shop.secretKey });
    expect(await admits(it, shop)).toBe(true);
  }));

test('groups with different keys share users, and one mends what the other cannot read', () =>
  run(ONE, async (it, mount, shop) => {
    const other = await it.startGroup('other', [ENCRYPTING]);
    other.kill();
    await mount([other], TWO);
    await restart(it, [other]);
    const ends = () => [other.readFile(FILE), it.masterHost.readFile(FILE)].join();
    const settled = ends();
    await it.sleep(5000);
    expect(ends()).toBe(settled);
    expect([await admits(it, shop), await admits(it, shop, other)]).toEqual([true, true]);
    expect(filesWith(shop.secretKey, other)).toEqual([]);
  }));

test('an encrypted password is not valid for another user', () =>
  run(ONE, async (it, _, shop) => {
    const other = await it.startGroup('other', [ENCRYPTING, 'brokerClusterName=apart']);
    const { users } = JSON.parse(it.masterHost.readFile(FILE).toString());
    replaceFile(other.boot().disk, FILE, JSON.stringify({ users: { ...users, copy: users.shop } }));
    await restart(it, [other]);
    expect(await admits(it, shop, other)).toBe(true);
    expect(await admits(it, { ...shop, accessKey: 'copy' }, other)).toBe(false);
  }));

test('a group without a key file stores no password of an encrypted cluster', () =>
  run(ONE, async (it, _, shop) => {
    await using users = it.users;
    await users.updateUser(it.master, 'admin', { quota: { connections: 99 } });
    const other = await it.startGroup('other');
    const startWith = (...more: string[]): Promise<void> => {
      it.startBrokers(singleBroker(other.name, more));
      return it.sleep(5000);
    };
    const secretKey = JSON.parse(other.readFile(FILE).toString()).users.shop.password;
    expect(await admits(it, { ...shop, secretKey }, other)).toBe(false);
    expect(it.simulation.history.lines.join()).toContain('without their passwords');
    await startWith(ENCRYPTING);
    expect([await admits(it, shop, other), await admits(it, ADMIN, other)]).toEqual([true, true]);
    await startWith();
    const body = Buffer.from(JSON.stringify({ password: shop.secretKey }));
    const request = {
      code: brokerRequests.AUTH_UPDATE_USER.code,
      fields: { username: 'shop' },
      body,
    };
    expect((await it.call(SERVERS, request, 'other:10911')).remark).toContain(
      'no key file is named',
    );
    expect(filesWith(shop.secretKey, other)).toEqual([]);
  }));

test('all but an unreadable password reaches groups and proxies, and no group loses its own', () =>
  run(ONE, async (it, mount, shop) => {
    const other = await it.startGroup('other', [ENCRYPTING]);
    const hosts = [...it.brokerHosts, other];
    const request = {
      code: brokerRequests.GET_MAX_OFFSET.code,
      fields: { topic: 'TBW102', queueId: '0', bname: 'group' },
    };
    const proxyAdmits = async () => (await it.call(shop, request, 'proxy0:8080')).code === 0;
    await using users = it.users;
    await users.updateUser(it.master, 'shop', { userType: 'Super' });
    await it.sleep(3000);
    expect(await proxyAdmits()).toBe(true);
    for (const host of hosts) host.kill();
    await mount(hosts, TWO, `lost ${idOf(ONE)}`);
    await restart(it, hosts);
    expect(await proxyAdmits()).toBe(true);
    await users.updateUser(it.master, 'shop', { userStatus: 'disable' });
    await it.sleep(11_000);
    expect((await users.findUser('other:10911', 'shop'))?.userStatus).toBe('disable');
    expect(await proxyAdmits()).toBe(false);
    await users.updateUser(it.master, 'shop', { userStatus: 'enable' });
    await mount([other], TWO, ONE);
    expect([await admits(it, shop), await admits(it, shop, other)]).toEqual([true, true]);
  }));

test('a replica with a new disk and a wrong key does not stay ready', () =>
  run(ONE, async (it, mount) => {
    const replica = it.brokerHosts.find((host) => host !== it.masterHost) as Host;
    replica.kill();
    replica.replaceDisk();
    await mount([replica], TWO);
    replica.restart();
    let isReady: boolean | undefined;
    for (let probes = 0; probes < 2000; probes++) {
      await it.sleep(5);
      isReady = it.brokerOn(replica)?.ready();
    }
    expect(isReady).toBe(false);
    await mount([replica], ONE);
    expect(it.brokerOn(replica)?.ready()).toBe(true);
  }));

test('a group without a key file gets the passwords when the others stop encrypting', () =>
  run(ONE, async (it, mount, shop) => {
    const others = [
      await it.startGroup('second', [ENCRYPTING]),
      await it.startGroup('third'),
    ] as const;
    await mount(it.brokerHosts, 'none', ONE);
    expect(await admits(it, shop, others[1])).toBe(false);
    others[0].kill();
    await it.sleep(3000);
    await it.call(ADMIN, {
      code: brokerRequests.AUTH_FORGET_BROKER_GROUP.code,
      fields: { subject: 'second' },
    });
    await it.sleep(7000);
    expect(await admits(it, shop, others[1])).toBe(true);
  }));
