/** Two operators that share nothing but the link between their brokers. */
import assert from 'node:assert/strict';
import { expect, test } from 'vitest';
import { connect, readLosses, resendLoss, switchOver } from '../admin/mod.ts';
import { API_VERSION } from '../manifest/mod.ts';
import { byLevel } from '../test/levels/level.ts';
import { type OperatedSite, OperatedSites } from '../test/sites/operated-sites.ts';
import { resources } from './kube/mod.ts';
import { allReconcilers } from './main.ts';

const MASTER = 'it-main-0-master:10913';
const ENTITY = { clusterRef: { name: 'it' }, deletionPolicy: 'Delete' };

test('one edit switches over, the new primary takes up its objects, and no old manifest switches back', () =>
  OperatedSites.paired(allReconcilers, {}, async (sites) => {
    const { east, west } = sites;
    const kinds = [resources.topics, resources.consumerGroups, resources.users, resources.tenants];
    const reasons = (site: OperatedSite) =>
      new Set(kinds.map((kind) => site.said('Ready', kind, 'orders').split(':')[0]));
    for (const site of [east, west]) {
      for (const { kind } of kinds) {
        site.put(kind, 'orders', { ...ENTITY, ...(kind === 'Tenant' && { prefixes: ['team-'] }) });
      }
    }
    await sites.pass(3);
    expect([...reasons(east), ...reasons(west)]).toEqual(['True Synced', 'True Standby']);
    expect([await east.send(), await west.send()]).toEqual([0, undefined]);
    const starts = east.starts + west.starts;

    // It asks in advance for the number that the east would have next.
    east.pair('east', 2);
    await sites.switchTo(west);
    await sites.pass(2);
    expect([await east.send(), await west.send()]).toEqual([undefined, 1]);
    expect([...reasons(east), ...reasons(west)]).toEqual(['True Standby', 'True Synced']);
    expect(west.secret('orders-credentials')['password']).toBe(
      east.secret('orders-credentials')['password'],
    );
    expect(east.status?.message).toContain('site.generation to 4');

    for (const kind of kinds) east.kube.delete(kind, 'orders');
    await sites.pass(1);
    expect(kinds.flatMap((kind) => east.kube.find(kind, 'orders') ?? [])).toEqual([]);
    expect(await west.access.findUser(MASTER, 'orders')).toMatchObject({ userStatus: 'enable' });

    await switchOver(connect(east.runtime, { nameServers: ['it-nameserver:9876'] }));
    await sites.settle(east);
    await sites.pass(2);
    const writes = west.kube.writes.length;
    await sites.pass(4);
    expect(west.kube.writes.slice(writes)).toEqual([]);
    expect([await east.send(), await west.send()]).toEqual([2, undefined]);
    expect(east.starts + west.starts).toBe(starts);
  }));

test('an approval promotes once, and lets a restarted primary go on once', () =>
  OperatedSites.paired(allReconcilers, {}, async (sites) => {
    const { east, west } = sites;
    expect(west.status?.promotion).toBeUndefined();
    east.down = /main/;
    await sites.until(() => west.status?.promotion !== undefined);
    expect(west.status?.promotion?.loses).toContain(`since ${west.status?.completeUntil}`);
    expect(west.said('Ready')).toMatch(/^True/);
    west.approve(west.status?.promotion?.approve);
    await sites.until(() => west.status?.role === 'Primary');

    west.kube.delete(resources.pods, 'it-main-0-0');
    await sites.until(() => west.said('NeedsAction').includes('takes no messages'));
    await sites.pass(2);
    expect(await west.send()).toBeUndefined();
    west.approve(west.status?.promotion?.approve);
    await sites.until(() => west.status?.role === 'Primary');

    east.down = undefined;
    await sites.settle(west);
    expect([await east.send(), await west.send()]).toEqual([undefined, 0]);
  }));

test('after a promotion, the edits of the outage apply, and lost messages keep their group', () =>
  OperatedSites.paired(allReconcilers, { groups: 2 }, async (sites) => {
    const { east, west } = sites;
    const edit = (site: OperatedSite, version: number) => {
      site.putSecret('own', { password: `password-${version}` });
      site.put('User', 'own', { ...ENTITY, password: { secretName: 'own' } });
      site.put('Topic', 'wide', { ...ENTITY, queues: { read: version, write: version } });
      const metadata = {
        name: 'made',
        annotations: { 'gantrymq.io/replace-password': `${version}` },
      };
      site.kube.put({ apiVersion: API_VERSION, kind: 'User', metadata, spec: ENTITY });
    };
    for (const site of [east, west]) edit(site, 1);
    await east.send('it-main-1');
    await sites.pass(2);
    const mend = sites.cutLink();
    await east.send('it-main-1');
    edit(west, 2);
    await sites.promote(west);
    expect(west.status?.message).toContain('set site.primary to west here');
    mend();
    await sites.settle(west);
    expect(west.said('Ready', resources.users, 'own')).toMatch(/^True Synced/);
    expect(west.said('Ready', resources.topics, 'wide')).toMatch(/^True Synced/);
    expect(west.secret('made-credentials')).toMatchObject({
      password: east.secret('made-credentials')['password'],
      otherPassword: expect.stringMatching(/./),
    });

    west.scale({ groups: 1 });
    await sites.until(() => west.said('NeedsAction').includes('other site keeps 1 lost'));
    expect(east.said('NeedsAction')).toContain('this site keeps 1 lost');
    const connection = connect(east.runtime, { nameServers: ['it-nameserver:9876'] });
    for (const loss of (await readLosses(connection)).losses) {
      expect((await resendLoss(connection, loss)).problems).toEqual([]);
    }
    await sites.until(() => east.groups.length + west.groups.length === 2);
  }));

test('lost messages keep their broker, and a replica resends them after `site` is removed', () =>
  OperatedSites.paired(allReconcilers, { replicas: 2 }, async (sites) => {
    const { east, west } = sites;
    await east.send();
    await sites.pass(1);
    const mend = sites.cutLink();
    await east.send();
    await sites.promote(west);
    mend();
    await sites.settle(west);
    await sites.switchTo(east);
    [west.down, west.hasOperator] = [/./, false];
    east.edit({ site: undefined });
    await sites.pass(3);
    await sites.until(
      () => east.said('Reconciling') === '' && east.said('Ready').startsWith('True'),
    );
    east.scale({ replicas: 1 });
    await sites.until(() => east.said('NeedsAction').includes('it-main-0-1 keeps 1 lost'));

    const connection = connect(east.runtime, { nameServers: ['it-nameserver:9876'] });
    const [loss = assert.fail()] = (await readLosses(connection)).losses;
    const reports = [];
    for (const copy of [loss, ...loss.others]) {
      reports.push(await resendLoss(connection, { ...loss, ...copy, others: [] }));
    }
    expect(reports.map(({ counts }) => counts)).toEqual([{ sent: 1 }, { present: 1 }]);
    await sites.until(() => east.kube.find(resources.pods, 'it-main-0-1') === undefined);
  }));

test('a standby that loses all its disks copies the log again, also a former primary', () =>
  OperatedSites.paired(allReconcilers, {}, async (sites) => {
    const { east, west } = sites;
    await east.send();
    await sites.switchTo(west);
    east.down = /main/;
    await sites.pass(1);
    east.hosts.get('it-main-0-0')?.replaceDisk();
    east.down = undefined;
    await sites.settle(west);
    expect(east.kube.events).toContainEqual(expect.stringContaining('have empty stores'));
    await sites.switchTo(east);
    expect(await east.send()).toBe(1);
  }));

test('groups follow the primary, also after a switchover, and none goes because it is silent', () =>
  OperatedSites.paired(allReconcilers, {}, async (sites) => {
    const { east, west } = sites;
    east.scale({ groups: 2 });
    await sites.until(() => west.groups.length === 2);
    await sites.settle(east);
    await sites.switchTo(west);
    west.down = /main-1|nameserver/;
    await sites.pass(byLevel({ quick: 4, gate: 4, search: 80 }));
    expect([east.groups.length, west.groups.length]).toEqual([2, 2]);
    west.down = undefined;

    east.hasOperator = false;
    west.scale({ groups: 1, retire: [0] });
    await sites.until(() => west.said('Reconciling').includes('waits for the other site'));
    east.hasOperator = true;
    await sites.until(() => east.groups.length + west.groups.length === 2);
    await sites.pass(3);
    expect([...east.groups, ...west.groups]).toEqual(['it-main-1', 'it-main-1']);
  }));

test('both sites take authority and password from their Secret, and say what it lacks', () =>
  OperatedSites.run(allReconcilers, async ({ east }) => {
    const shared = east.secret('sites');
    east.down = /./;
    east.pair('east');
    for (const key of ['password', 'ca.key']) {
      east.putSecret('sites', { ...shared, [key]: '' });
      await east.reconcile();
      expect(east.said('Stalled')).toMatch(
        new RegExp(`InvalidSecret: spec.site.secretName.*${key}`),
      );
    }
    expect(east.secret('it-server-tls')['ca.crt']).toBe(shared['ca.crt']);
    east.putSecret('sites', { ...shared, password: 'next' });
    await east.reconcile();
    expect(east.secret('it-server-user')).toMatchObject({
      password: shared['password'],
      otherPassword: 'next',
    });
  }));
