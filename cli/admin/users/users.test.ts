import { writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { withAdminWorld } from '../../../test/fakes/admin-world.ts';
import { Scratch } from '../../../test/processes/scratch.ts';
import * as commands from './users.ts';

const user = 'shop';
const brokers = ['broker-a', 'broker-b'];

test('a user is created, changed and deleted on all brokers, and its password is shown once', () =>
  withAdminWorld(1, async (it) => {
    const listed = () => it.json((to) => commands.showUsers(to, {}));
    const created = await it.json<{ password: string }>((to) => commands.create(to, { user }));
    expect(created.password).toMatch(/^[\w-]{32}$/);
    await expect(commands.create(it.terminal(), { user })).rejects.toThrow('exists already');
    using scratch = new Scratch();
    const passwordFile = `${scratch.path}/password`;
    writeFileSync(passwordFile, '\r\n');
    await expect(commands.update(it.terminal(), { user, passwordFile })).rejects.toThrow(
      'is empty',
    );
    writeFileSync(passwordFile, 'next\n');
    await commands.update(it.terminal(), { user, passwordFile, status: 'disable' });
    expect(await listed()).toEqual([{ user, type: 'Normal', status: 'disable', brokers }]);
    await commands.update(it.terminal(), { user, quota: { connections: 2, sendBytes: 9 } });
    await commands.update(it.terminal(), { user, quota: { sendBytes: 0, sendMessages: 5 } });
    const quotas = await it.json<{ quota: object }[]>((to) => commands.showUsers(to, {}));
    expect(quotas.map(({ quota }) => quota)).toEqual([{ connections: 2, sendMessages: 5 }]);
    await commands.remove(it.terminal(), { user }, () => Promise.resolve());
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
    await commands.create(terminal, { user });
    await commands.putRule(terminal, 'Allow', { user, actions: 'Sub', resource: 'Topic:o*' });
    await commands.putRule(terminal, 'Allow', { user, actions: 'pub,sub', resource: 'topic:o*' });
    const denied = { user, actions: 'Pub', resource: 'Topic:orders', from: '10.0.0.0/8' };
    await commands.putRule(terminal, 'Deny', denied);
    expect(await it.json((to) => commands.showRules(to, { user }))).toMatchObject([
      { resource: 'Topic:o*', actions: ['Pub', 'Sub'], brokers },
      { resource: 'Topic:orders', decision: 'Deny', sourceIps: ['10.0.0.0/8'] },
    ]);
    expect(await reasonFor('Topic:orders', '10.0.0.1')).toBe('the rule Deny Pub on Topic:orders');
    expect(await reasonFor('Topic:orders', '11.0.0.1')).toBe('the rule Allow Pub,Sub on Topic:o*');
    expect(await reasonFor('Topic:bills')).toBe('no rule matches');
    await commands.removeRule(terminal, { ...denied, resource: 'topic:orders' });
    expect(await reasonFor('Topic:orders', '10.0.0.1')).toContain('Allow');
    await expect(commands.removeRule(terminal, denied)).rejects.toThrow('has no such rule');
  }));
