import { writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { withAdminWorld } from '../../../test/fakes/admin-world.ts';
import { runCommand } from '../../../test/fakes/operation-commands.ts';
import { Scratch } from '../../../test/processes/scratch.ts';
import * as commands from './users.ts';

const user = 'shop';
const brokers = ['broker-a', 'broker-b'];

test('a user is created, changed and deleted on all brokers, and its password is shown once', () =>
  withAdminWorld(1, async (it) => {
    const listed = () => it.json((to) => commands.showUsers(to, {}));
    const created = await it.json<{ password: string }>((to) =>
      runCommand(to, 'user create', { user }),
    );
    expect(created.password).toMatch(/^[\w-]{32}$/);
    await expect(runCommand(it.terminal(), 'user create', { user })).rejects.toThrow(
      'exists already',
    );
    using scratch = new Scratch();
    const passwordFile = `${scratch.path}/password`;
    writeFileSync(passwordFile, '\r\n');
    await expect(runCommand(it.terminal(), 'user update', { user, passwordFile })).rejects.toThrow(
      'is empty',
    );
    writeFileSync(passwordFile, 'next\n');
    await runCommand(it.terminal(), 'user update', { user, passwordFile, status: 'disable' });
    expect(await listed()).toEqual([{ user, type: 'Normal', status: 'disable', brokers }]);
    await runCommand(it.terminal(), 'user update', {
      user,
      quota: { connections: 2, sendBytes: 9 },
    });
    await runCommand(it.terminal(), 'user update', {
      user,
      quota: { sendBytes: 0, sendMessages: 5 },
    });
    const quotas = await it.json<{ quota: object }[]>((to) => commands.showUsers(to, {}));
    expect(quotas.map(({ quota }) => quota)).toEqual([{ connections: 2, sendMessages: 5 }]);
    await runCommand(it.terminal(), 'user delete', { user }, () => Promise.resolve());
    expect(await listed()).toEqual([]);
  }));

test('rules are listed, replaced and deleted, and a check names the rule that decides', () =>
  withAdminWorld(2, async (it) => {
    const terminal = it.terminal();
    const reasonFor = async (resource: string, from?: string) => {
      const question = { user, action: 'pub', resource, from };
      const [first] = await it.json<{ reason: string }[]>((to) => commands.check(to, question));
      return first?.reason;
    };
    expect(await reasonFor('Topic:orders')).toBe('there is no such user');
    await runCommand(terminal, 'user create', { user });
    await runCommand(terminal, 'acl allow', { user, actions: 'Sub', resource: 'Topic:o*' });
    await runCommand(terminal, 'acl allow', { user, actions: 'pub,sub', resource: 'topic:o*' });
    const denied = { user, actions: 'Pub', resource: 'Topic:orders', from: '10.0.0.0/8' };
    await runCommand(terminal, 'acl deny', denied);
    expect(await it.json((to) => commands.showRules(to, { user }))).toMatchObject([
      { resource: 'Topic:o*', actions: ['Pub', 'Sub'], brokers },
      { resource: 'Topic:orders', decision: 'Deny', sourceIps: ['10.0.0.0/8'] },
    ]);
    expect(await reasonFor('Topic:orders', '10.0.0.1')).toBe('the rule Deny Pub on Topic:orders');
    expect(await reasonFor('Topic:orders', '11.0.0.1')).toBe('the rule Allow Pub,Sub on Topic:o*');
    expect(await reasonFor('Topic:bills')).toBe('no rule matches');
    await runCommand(terminal, 'acl delete', { ...denied, resource: 'topic:orders' });
    expect(await reasonFor('Topic:orders', '10.0.0.1')).toContain('Allow');
    await expect(runCommand(terminal, 'acl delete', denied)).rejects.toThrow('has no such rule');
  }));
