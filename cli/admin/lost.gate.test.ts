import assert from 'node:assert/strict';
import { expect, test } from 'vitest';
import { type PairOptions, startSites } from '../../test/fakes/site-pair.ts';
import { STORE } from '../../test/simulation/clusters/servers.ts';
import type { Invocation } from './invocation.ts';
import { discardLost, listLostMessages, resendLost, showLost, showSite } from './sites.ts';

const FOLDER = `${STORE}/gantry-lost`;
const COUNT = 20;

/** The west is promoted, and lacks three log files of the east. They do not reach each other yet. */
async function split(options: PairOptions = {}) {
  const pair = await startSites(options);
  const { simulation } = pair;
  await pair.send('east-a');
  await simulation.run(300);
  const heal = simulation.network.partition('east-a', 'west-a');
  for (let count = 0; count < COUNT; count++) await pair.send('east-a', '.'.repeat(30_000));
  await simulation.settle(pair.connect('west').direct.site.promote('west-a:10911', 1));
  const run = async (command: typeof resendLost, agrees = true) => {
    const printed: string[] = [];
    const print = (text: string): void => void printed.push(text);
    const output = { wait() {}, stopWaiting() {}, note: print, print, form: 'table' };
    const it = { runtime: pair.asAdmin, nameServers: ['names0:9876'], ...output };
    const consent = () => (agrees ? Promise.resolve() : Promise.reject(new Error('no')));
    const done = command(it as unknown as Invocation, consent);
    await simulation.settle(done.catch((error) => print(String(error))));
    return printed.join('\n');
  };
  const meet = (until?: () => boolean) => {
    heal();
    return simulation.run(4000, until);
  };
  return { pair, simulation, run, meet, east: pair.server('east-a').host };
}

test('messages for a topic that the primary lacks stay, and a second resend sends only them', async () => {
  const { east, meet, pair, run, simulation } = await split();
  await simulation.settle(pair.clientOf('east-a').send('new', 'one', 'KEYS\u0001key\u0002'));
  await meet();
  expect(await run(showSite)).toContain('keeps 21 lost messages');
  expect(await run(showLost)).toMatch(/to resend: 21 ordinary\n.*\n.*by hand: topic new$/);
  expect(await run(listLostMessages)).toMatch(/new +a\/0 +ordinary +\w{32} +- +key$/);
  for (const command of [resendLost, discardLost]) await run(command, false);
  expect(await run(resendLost)).toMatch(/20 sent, 1 kept.*\n.*new: the primary lacks the topic/);
  await simulation.settle(pair.clientOf('west-a').createTopic('new'));
  expect(await run(resendLost)).toContain('a: 1 sent, 20 at the primary already');
  expect(await run(showLost)).toContain('No running broker');
  await simulation.run(1000, () => east.filesIn(FOLDER).length === 0);
  expect([await pair.send('west-a'), east.filesIn(FOLDER)]).toEqual([1 + COUNT, []]);
});

test('a broker counts, lists and resends its lost messages after the other site is removed', async () => {
  const { meet, pair, run, simulation } = await split();
  await meet();
  await pair.switchTo('east');
  pair.server('west-a').kill();
  pair.startBroker('east', 'a', ['siteName=', 'otherSiteAddr=']);
  await simulation.run(5000);
  expect(await run(showSite)).toMatch(/no second site[^]*keeps 20 lost messages/);
  expect(await run(showLost)).toContain('to resend: 20 ordinary');
  expect(await run(resendLost)).toMatch(/a: 20 sent$/);
  expect(await run(showSite)).not.toContain('keeps');
});

test('power cuts at each step of the copy lose nothing', async () => {
  const { east, meet, run, simulation } = await split({ east: ['flushDiskType=SYNC_FLUSH'] });
  const steps = [1, 2, 3].map((count) => () => east.filesIn(FOLDER).length === count);
  for (const step of [...steps, () => east.filesIn(FOLDER).some((it) => !it.includes('.tmp'))]) {
    await meet(step);
    expect(step()).toBe(true);
    east.diskFaults.survival = 'none';
    east.crash();
    east.restart();
  }
  await simulation.run(3000);
  expect(await run(resendLost)).toMatch(/a: 20 sent$/);
});

test('without room for a copy, the log keeps the messages until they are resent', async () => {
  const { east, meet, pair, run, simulation } = await split();
  const { runtime, store } = pair.server('east-a').running.broker?.replication ?? assert.fail();
  runtime.disk.space = () => ({ totalBytes: 10_000_000, freeBytes: 1_200_000 });
  await meet();
  store.retention.removeBefore(store.writtenEnd, true);
  expect(await run(showSite)).toContain('cannot save the messages');
  expect(east.filesIn(FOLDER)).toEqual([]);
  expect(await run(resendLost)).toMatch(/a: 20 sent$/);
  await simulation.run(2000);
  await pair.switchTo('east');
  expect(await pair.send('east-a')).toBe(1 + COUNT);
});

test('a copy that the disk refuses is made later', async () => {
  const { east, meet, run, simulation } = await split();
  await meet(() => east.filesIn(FOLDER).length > 0);
  east.diskFaults.full = true;
  await simulation.run(1000);
  expect(east.filesIn(FOLDER)).toEqual([]);
  east.diskFaults.full = false;
  await simulation.run(11_000);
  expect(east.filesIn(FOLDER)).toHaveLength(3);
  expect(await run(resendLost)).toMatch(/a: 20 sent$/);
});

test('a damaged copy gives its other messages, and stays until it is discarded', async () => {
  const { east, meet, run } = await split({ isClosed: true });
  await meet();
  east.flipBit(east.filesIn(FOLDER)[1] ?? '', 1000);
  expect(await run(resendLost)).toMatch(/19 sent\n.*a part cannot be read/);
  expect(await run(discardLost)).toContain('damaged: ');
  expect(await run(showLost)).toContain('No running broker');
});
