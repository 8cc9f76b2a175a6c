import { statSync, writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { CommandError } from '../../../runtime/command/mod.ts';
import { ADMIN, SERVERS } from '../../../test/cluster/spec.ts';
import { withAdminWorld } from '../../../test/fakes/admin-world.ts';
import { withClosedCluster } from '../../../test/fakes/closed-cluster.ts';
import { FakeInvocation } from '../../../test/fakes/invocation.ts';
import { runCommand } from '../../../test/fakes/operation-commands.ts';
import { Scratch } from '../../../test/processes/scratch.ts';
import { NAME_SERVER } from '../../../test/simulation/clusters/specs.ts';
import { exportUsers, importUsers } from './take-over.ts';
import { showRules, showUsers } from './users.ts';

const agree = () => Promise.resolve();
const ACL = `accounts:
- {accessKey: shop, secretKey: hidden-1, topicPerms: [orders=PUB], whiteRemoteAddress: 10.*.*.*}
- {accessKey: old, secretKey: hidden-2, admin: true}
- {accessKey: shop, secretKey: hidden-3, admin: true}
`;

test('an import shows what it will do, asks, and leaves existing users alone', () =>
  withAdminWorld(1, async (it) => {
    using scratch = new Scratch();
    const files = [`${scratch.path}/plain_acl.yml`];
    writeFileSync(`${scratch.path}/plain_acl.yml`, ACL);
    const listed = () => it.json((to) => showUsers(to, {}));
    await runCommand(it.terminal(), 'user create', { user: 'old' });
    const terminal = it.terminal();
    await importUsers(terminal, { files, dryRun: true }, agree);
    const shown = [...terminal.printed, ...terminal.noted].join('\n');
    expect(shown).toMatch(/shop +Normal +enable +broker-a,broker-b +Allow Pub Topic:orders/);
    expect(shown).toMatch(/none: it exists.*"10.\*.\*.\*" is left out.*Only the first/s);
    expect(shown).not.toContain('hidden');
    const decline = () => Promise.reject(new Error('No'));
    await expect(importUsers(terminal, { files }, decline)).rejects.toThrow('No');
    expect(await listed()).toHaveLength(1);
    await importUsers(terminal, { files }, agree);
    expect(await listed()).toMatchObject([
      { user: 'old', type: 'Normal' },
      { user: 'shop', type: 'Normal', brokers: ['broker-a', 'broker-b'] },
    ]);
    await importUsers(terminal, { files }, decline);
    expect(terminal.noted.at(-1)).toBe('Nothing was changed');
  }));

test('a user comes with all of its rules or not at all', () =>
  withAdminWorld(2, async (it) => {
    using scratch = new Scratch();
    const file = `${scratch.path}/users.json`;
    const userWith = (resources: string[]) => {
      const entries = resources.map((resource) => ({
        resource,
        actions: ['Pub'],
        decision: 'Deny',
      }));
      return { password: 'p', userType: 'Normal', userStatus: 'enable', policies: [{ entries }] };
    };
    const users = {
      odd: userWith(['Topic:a', 'Topic:a*b']),
      large: userWith(Array.from({ length: 5000 }, (_, at) => `Topic:orders-${at}`)),
    };
    writeFileSync(file, JSON.stringify({ users }));
    const terminal = it.terminal();
    await expect(importUsers(terminal, { files: [file] }, agree)).rejects.toThrow('Use prefixes');
    expect(terminal.noted[0]).toContain('User odd: left out. Cannot use the resource');
    expect(await it.json((to) => showUsers(to, {}))).toEqual([]);
    expect(await it.json((to) => showRules(to, {}))).toEqual([]);
    writeFileSync(file, '# nothing');
    await expect(importUsers(terminal, { files: [file] }, agree)).rejects.toThrow('no user in');
  }));

test('a rule that may allow more than it did in RocketMQ is named', () =>
  withAdminWorld(3, async (it) => {
    using scratch = new Scratch();
    const file = `${scratch.path}/users.json`;
    const entries = ['Deny Topic:o*', 'Allow Topic:orders', 'Allow Topic:*', 'Allow Group:old']
      .map((rule) => rule.split(' '))
      .map(([decision, resource]) => ({ decision, resource, actions: ['All'] }));
    const shop = {
      password: 'p',
      userType: 'Normal',
      userStatus: 'enable',
      policies: [{ entries }],
    };
    writeFileSync(file, JSON.stringify({ users: { shop } }));
    const terminal = it.terminal();
    await importUsers(terminal, { files: [file] }, agree);
    expect(terminal.noted).toEqual([
      expect.stringContaining('User shop: Allow on Topic:orders wins over Deny on Topic:o*.'),
      'Created 1 user on broker-a, broker-b',
    ]);
  }));

test('exported users come back with their passwords and rules, also on the slave', () =>
  withClosedCluster({}, async (it) => {
    using scratch = new Scratch();
    const target = { broker: it.master, file: `${scratch.path}/users.json` };
    const asAdmin = new FakeInvocation(it.runtimeOf(ADMIN), NAME_SERVER);
    const asServers = new FakeInvocation(it.runtimeOf(SERVERS), NAME_SERVER);
    const shop = await it.addUser('shop', 'Allow Pub Topic:orders');
    await expect(exportUsers(asAdmin, target)).rejects.toThrow('tells no user with its password');
    const absent = exportUsers(asServers, { ...target, broker: 'names0:1' });
    await expect(absent).rejects.toBeInstanceOf(CommandError);
    await exportUsers(asServers, target);
    expect(statSync(target.file).mode % 0o1000).toBe(0o600);
    await expect(exportUsers(asServers, target)).rejects.toThrow('Cannot write a new file');
    await using users = it.users;
    await users.deleteUser(it.master, 'shop');
    await importUsers(asAdmin, { files: [target.file] }, agree);
    await it.sleep(1000);
    it.masterHost.kill();
    await it.sleep(10_000);
    expect((await it.send(shop, 'orders')).code).toBe(0);
    expect((await it.send(shop, 'bills')).remark).toContain('no permission');
  }));
