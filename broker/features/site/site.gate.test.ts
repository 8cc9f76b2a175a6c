/** Two small sites. The lives in `test/simulation/life/` have replicas, faults and all features. */

import { expect, test } from 'vitest';
import { responseCodes } from '../../../protocol/mod.ts';
import { type Site } from '../../../test/cluster/spec.ts';
import type { SitePair } from '../../../test/fakes/site-pair.ts';
import { startSites } from '../../../test/fakes/site-pair.ts';

const statusOf = (pair: SitePair, name: string) => pair.server(name).running.broker?.site?.status;

async function routeAt(pair: SitePair, site: Site) {
  await pair.simulation.run(1500);
  const route = await pair.simulation.settle(pair.connect(site).admin.findRoute('orders'));
  return route?.brokers.flatMap(({ addresses }) => [...addresses]);
}

test('the name servers of both sites lead to the primary, with TLS and authentication', async () => {
  const pair = await startSites({ isClosed: true });
  await pair.send('east-a');
  expect(await routeAt(pair, 'west')).toEqual([[0, 'east-a:10911']]);
  await pair.switchTo('west');
  expect(await routeAt(pair, 'east')).toEqual([[0, 'west-a:10911']]);
  expect(await routeAt(pair, 'west')).toEqual([[0, `${pair.server('west-a').host.address}:10911`]]);
  const client = pair.clientOf('west-a');
  await pair.simulation.settle(client.change('DELETE_TOPIC_IN_BROKER', { topic: 'orders' }));
  expect(await routeAt(pair, 'east')).toBeUndefined();
  const asAdmin = await pair.simulation.settle(client.ask('OPEN_LOG_STREAM', {}));
  expect(asAdmin?.code).toBe(responseCodes.NO_PERMISSION);
});

test('a standby serves no consumer, and stays a standby when it loses its options', async () => {
  const pair = await startSites({ west: ['slaveReadEnable=true'] });
  await pair.send('east-a');
  await pair.simulation.run(500);
  pair.startBroker('west', 'a', ['siteName=', 'otherSiteAddr=', 'startAsStandby=false']);
  await pair.simulation.run(3000);
  const pulled = await pair.simulation.settle(pair.clientOf('west-a').pull('orders', 0));
  expect(pulled?.code).toBe(responseCodes.SERVICE_NOT_AVAILABLE);
  expect(await pair.send('west-a')).toBeUndefined();
});

test('the link keeps its limit, senders do not wait for it, and the reported time shows the lag', async () => {
  const pair = await startSites({ west: ['otherSiteBytesPerSecond=100000'] });
  for (let count = 0; count < 40; count++) await pair.send('east-a', '.'.repeat(30_000));
  const sentMs = pair.runtime.clock.wallMs();
  await pair.simulation.run(6000);
  const { completeUntilMs, logEnd } = statusOf(pair, 'west-a')?.own ?? {};
  expect(logEnd).toBeGreaterThan(500_000);
  expect(logEnd).toBeLessThan(900_000);
  expect(completeUntilMs).toBeLessThan(sentMs);
  await expect(pair.switchTo('west')).rejects.toThrow('behind');
});

test.each([
  ['brokerClusterName=other', 'this is a of DefaultCluster'],
  ['siteName=east', 'the same siteName'],
  ['timerPrecisionMs=500', 'timerPrecisionMs is 500'],
])('a standby with %s says why it copies nothing', async (setting, reason) => {
  const pair = await startSites({ west: [setting] });
  expect(statusOf(pair, 'west-a')?.problem).toContain(reason);
  expect(await pair.send('east-a')).toBe(0);
});

test('a primary that returns with empty disks does not replace the log of its standby', async () => {
  const pair = await startSites();
  await pair.send('east-a');
  await pair.simulation.run(500);
  for (const name of ['controller0', 'east-a']) {
    pair.server(name).kill();
    pair.server(name).host.replaceDisk();
    pair.server(name).restart();
  }
  await pair.simulation.run(5000);
  expect(statusOf(pair, 'east-a')?.problem).toContain('has a log that this site lacks');
  await pair.simulation.settle(pair.connect('west').direct.site.promote('west-a:10911', 1));
  await pair.simulation.run(3000);
  await pair.switchTo('east');
  expect(await pair.send('east-a')).toBe(1);
});

test('a second site needs verified TLS and authentication, unless that is switched off', async () => {
  const started = startSites({ east: ['otherSiteInsecure=false'] });
  await expect(started).rejects.toThrow('useTLS is false; expected true for a second site');
});

test('a broker with the store of the other site starts only as a standby', async () => {
  const pair = await startSites();
  pair.startBroker('east', 'a', ['siteName=west']);
  await expect(pair.simulation.run(1000)).rejects.toThrow('expected "east" as in the store');
});

test('a third site gets no log, and its promotion does not stop the primary', async () => {
  const pair = await startSites();
  const elsewhere = ['siteName=test', 'listenPort=20911'];
  pair.startBroker('west', 'a', elsewhere);
  await pair.simulation.run(5000);
  expect(statusOf(pair, 'west-a')?.problem).toContain('otherSiteAddr leads to west');
  await pair.simulation.settle(pair.connect('west').direct.site.promote('west-a:20911', 1));
  await pair.simulation.run(2000);
  expect(await pair.send('east-a')).toBe(0);
});

test.each([
  [['controllerAddr=controller0:9878']],
  [['controllerAddr=controller0:9878', 'siteName=', 'otherSiteAddr=', 'startAsStandby=false']],
])('the controllers of the primary refuse a store of the standby: %j', async (settings) => {
  const pair = await startSites();
  pair.startBroker('west', 'a', settings);
  await pair.simulation.run(15_000);
  expect(statusOf(pair, 'east-a')?.own.epoch).toBeLessThan(1_000_000);
  pair.startBroker('west', 'a');
  await pair.simulation.run(3000);
  expect(await pair.switchTo('west')).toEqual(['a']);
});

test('a primary that has left a pair does not wait for its next standby', async () => {
  const pair = await startSites();
  await pair.switchTo('west');
  pair.server('east-a').kill();
  for (const [offset, settings] of [['siteName=', 'otherSiteAddr='], []].entries()) {
    pair.startBroker('west', 'a', ['startAsStandby=false', ...settings]);
    await pair.simulation.run(5000);
    expect(await pair.send('west-a')).toBe(offset);
  }
});

test('a switchover succeeds in the instant in which the standby has become ready', async () => {
  const pair = await startSites();
  await pair.send('east-a');
  for (const afterMs of [0, 70, 140]) {
    await pair.simulation.run(1000 + afterMs);
    pair.startBroker('west', 'a');
    const started = pair.server('west-a').running.broker;
    await pair.simulation.run(5000, () => {
      const broker = pair.server('west-a').running.broker;
      const { isElected, obstacles } = broker?.site?.report ?? {};
      return broker !== started && isElected === true && obstacles?.length === 0;
    });
    expect(await pair.switchTo('west')).toEqual(['a']);
    await pair.simulation.run(1000);
    await pair.switchTo('east');
  }
});
