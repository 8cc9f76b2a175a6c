/** The rarer changes of a cluster with two sites. */
import { expect, test } from 'vitest';
import { OperatedSites } from '../test/sites/operated-sites.ts';
import { resources } from './kube/mod.ts';
import { allReconcilers } from './main.ts';

const stepIn = (message: string) => /approve=([\w-]+)/.exec(message)?.[1];

test('a group returns on kept claims at the site that is the primary by then', () =>
  OperatedSites.paired(allReconcilers, { groups: 2 }, async (sites) => {
    const { east, west } = sites;
    for (const site of [east, west]) site.scale({ groups: 1 });
    await sites.until(() => east.groups.length + west.groups.length === 2);
    await sites.switchTo(west);
    west.scale({ groups: 2 });
    await sites.until(() => east.groups.length === 2);
    await sites.settle(west);
    expect([await east.send('it-main-1'), await west.send('it-main-1')]).toEqual([undefined, 0]);
  }));

test('a whole set follows, and goes', () =>
  OperatedSites.paired(allReconcilers, {}, async (sites) => {
    const { east, west } = sites;
    east.scale({}, { name: 'more' });
    await sites.until(() => west.groups.includes('it-more-0'));
    await sites.settle(east);
    east.scale({});
    await sites.until(() =>
      [east, west].every(({ kube }) => !kube.find(resources.brokerSets, 'it-more')),
    );
    expect(west.groups).toEqual(['it-main-0']);
  }));

test('a standby that has missed a removal keeps the group until a person approves', () =>
  OperatedSites.paired(allReconcilers, { groups: 2 }, async (sites) => {
    const { east, west } = sites;
    west.hasOperator = false;
    for (const site of [east, west]) site.scale({ groups: 1 });
    await sites.until(() => stepIn(east.said('Reconciling')) !== undefined);
    east.approve(stepIn(east.said('Reconciling')), resources.brokerSets, 'it-main');
    await sites.until(() => east.groups.length === 1);
    west.hasOperator = true;
    await sites.until(() => stepIn(west.said('NeedsAction')) !== undefined);
    expect(west.groups).toHaveLength(2);
    west.approve(stepIn(west.said('NeedsAction')), resources.brokerSets, 'it-main');
    await sites.until(() => west.groups.length === 1);
    await sites.settle(east);
  }));

test('a primary that is rebuilt with fewer groups takes nothing from the standby', () =>
  OperatedSites.paired(allReconcilers, { groups: 2 }, async (sites) => {
    const { east, west } = sites;
    await east.send('it-main-1');
    await sites.pass(1);
    east.down = /./;
    await sites.pass(1);
    for (const host of east.hosts.values()) host.replaceDisk();
    east.down = undefined;
    east.scale({ groups: 1 });
    await sites.pass(80);
    west.approve(west.status?.promotion?.approve);
    await sites.until(() => west.status?.role === 'Primary');
    expect(await west.send('it-main-1')).toBe(1);
  }));

test('a standby gets and loses replicas and replaces its pods, even without its primary', () =>
  OperatedSites.paired(allReconcilers, {}, async (sites) => {
    const { east, west } = sites;
    const atRest = async () => {
      await sites.pass(3);
      await sites.until(
        () => west.said('Reconciling') === '' && west.said('Ready').startsWith('True AllReady'),
      );
    };
    await east.send();
    west.scale({ replicas: 3 });
    await atRest();
    east.down = /main/;
    const starts = west.starts;
    west.scale({ replicas: 3, config: { maxHashSlotNum: '100' } });
    await atRest();
    expect(west.starts).toBe(starts + 3);
    expect(west.kube.events).toContainEqual(expect.stringMatching(/^HandedOver/));
    west.scale({ replicas: 2, config: { maxHashSlotNum: '100' } });
    await atRest();
    west.approve(west.status?.promotion?.approve);
    await sites.until(() => west.status?.role === 'Primary');
    expect(await west.send()).toBe(1);
  }));

test('a running cluster gets a standby, and the shared password, without a warning', () =>
  OperatedSites.run(allReconcilers, async (sites) => {
    const { east, west } = sites;
    east.scale({ replicas: 3 });
    await sites.until(() => east.said('Ready').startsWith('True AllReady'));
    await east.send();
    east.kube.events.length = 0;
    for (const site of [east, west]) site.pair('east');
    await sites.settle(east);
    expect(east.kube.events.filter((one) => /Fail|Refus|Stall|SiteRole/.test(one))).toEqual([]);
    await sites.switchTo(west);
    expect(await west.send()).toBe(1);
  }));

test('a site that is created from an old manifest is a standby in all of its groups', () =>
  OperatedSites.run(allReconcilers, async (sites) => {
    const { east, west } = sites;
    west.pair('west');
    await sites.until(() => west.said('Ready').startsWith('True'));
    await west.send();
    east.pair('east', 1);
    east.scale({ groups: 2 });
    await sites.until(() => east.said('NeedsAction').includes('does not list it-main-1'));
    expect([await east.send(), await east.send('it-main-1'), await west.send()]).toEqual([
      undefined,
      undefined,
      1,
    ]);
  }));

test('a standby begins from a backup, and copies the rest', () =>
  OperatedSites.run(allReconcilers, async (sites) => {
    const { east, west } = sites;
    const s3 = { endpoint: 'https://bucket.test', bucket: 'backups', secretName: 'keys' };
    east.pair('east');
    east.edit({ backup: { s3, suspend: true } });
    await sites.until(() => east.said('Ready').startsWith('True'));
    await east.send();
    east.edit({ backup: { s3, requestedAt: new Date(east.kube.nowMs).toISOString() } });
    await sites.until(() => east.said('BackedUp').startsWith('True'));
    await east.send();
    west.pair('east');
    west.edit({ restore: { s3, cluster: 'it' } });
    west.scale({ replicas: 2 });
    await sites.settle(east);
    expect(west.said('Restored')).toMatch(/^True/);
    await sites.switchTo(west);
    expect(await west.send()).toBe(2);
  }));

test('a former primary creates no group before it knows of the promotion', () =>
  OperatedSites.paired(allReconcilers, {}, async (sites) => {
    const { east, west } = sites;
    east.down = /./;
    const mend = sites.cutLink();
    await sites.promote(west);
    for (const site of [east, west]) site.scale({ groups: 2 }, { name: 'more' });
    east.down = undefined;
    await sites.until(() => east.status?.role === 'Waiting');
    await sites.pass(3);
    expect(east.groups).toEqual(['it-main-0']);
    mend();
    await sites.settle(west);
    expect(east.groups).toHaveLength(3);
  }));

test('a group that both sites have added without their link ends at the promoted site', () =>
  OperatedSites.paired(allReconcilers, {}, async (sites) => {
    const { east, west } = sites;
    await east.send();
    // West must have copied that message, or it would count as lost too.
    await sites.pass(1);
    const mend = sites.cutLink();
    for (const site of [east, west]) site.scale({ groups: 2 });
    await sites.promote(west);
    await sites.until(() =>
      [east, west].every(({ status }) => status?.groups?.[1]?.role === 'Primary'),
    );
    expect(await east.send('it-main-1')).toBe(0);
    mend();
    await sites.until(() => east.status?.role === 'Standby' && east.status.lostMessages === 1);
    expect([await east.send('it-main-1'), await west.send('it-main-1')]).toEqual([undefined, 0]);
  }));

test('followed groups and sets stay when `site` is removed after a promotion', () =>
  OperatedSites.paired(allReconcilers, {}, async (sites) => {
    const { east, west } = sites;
    east.scale({ groups: 2 }, { name: 'more' });
    await sites.until(() => west.groups.length === 3);
    await sites.settle(east);
    east.down = /./;
    east.hasOperator = false;
    await sites.promote(west);
    west.edit({ site: undefined });
    await sites.pass(3);
    await sites.until(
      () => west.said('Reconciling') === '' && west.said('Ready').startsWith('True'),
    );
    expect(west.status).toBeUndefined();
    expect([await west.send('it-main-1'), await west.send('it-more-0')]).toEqual([0, 0]);
  }));
