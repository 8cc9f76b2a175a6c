import { expect, test } from 'vitest';
import { SitePair } from '../../../test/fakes/site-pair.ts';
import type { Invocation } from '../invocation.ts';
import { drill, promote, showSite, switchOver } from './sites.ts';

async function twoGroups() {
  const pair = await SitePair.start({ groups: ['a', 'b'] });
  const run = async (command: (it: Invocation) => Promise<void>, ...sites: string[]) => {
    const printed: string[] = [];
    const print = (text: string): void => void printed.push(text);
    const output = { wait() {}, stopWaiting() {}, note: print, print, form: 'table' };
    const nameServers = sites.map((site) => `${site}-names:9876`);
    const invocation = { runtime: pair.runtime, nameServers, ...output } as unknown as Invocation;
    await pair.simulation.settle(command(invocation).catch((error) => print(String(error))));
    return printed.join('\n');
  };
  return { pair, run };
}

test('a switchover moves all groups and keeps their offsets, and a second call changes nothing', async () => {
  const { pair, run } = await twoGroups();
  expect(await pair.send('east-b')).toBe(0);
  expect(await run(drill, 'east')).toContain('could take over');
  expect(await run(switchOver, 'east', 'west')).toContain('are of both sites');
  expect(await run(switchOver, 'west')).toBe('This site is the primary of a, b');
  expect(await run(switchOver, 'west')).toBe('This site is the primary already');
  expect([await pair.send('east-b'), await pair.send('west-b')]).toEqual([undefined, 1]);
  await pair.simulation.run(1500);
  expect(await run(showSite, 'east')).toMatch(/^b +standby +20\d\d-/m);
});

test('if one group is not ready, the drill fails and a switchover moves none', async () => {
  const { pair, run } = await twoGroups();
  pair.simulation.network.partition('east-b', 'west-b');
  await pair.simulation.run(4000);
  expect(await run(drill, 'east')).toContain('The standby is not ready in b');
  expect(await run(switchOver, 'west')).toContain('Cannot switch over: b: ');
  expect(await pair.send('east-a')).toBe(0);
});

test('a promotion shows the loss and needs consent, also after the standby has restarted', async () => {
  const { pair, run } = await twoGroups();
  await pair.send('east-a');
  await pair.simulation.run(500);
  for (const name of ['east-a', 'east-b']) pair.hosts.get(name)?.kill();
  pair.startBroker('west', 'a');
  await pair.simulation.run(5000);
  const refused = await run((it) => promote(it, () => Promise.reject(new Error('no'))), 'west');
  expect(refused).toMatch(/^a: all that was acknowledged after \S+:03\.\d+Z may be lost/);
  expect(await pair.send('west-a')).toBeUndefined();
  const approved = await run((it) => promote(it, () => Promise.resolve()), 'west');
  expect(approved).toContain('This site is the primary of a, b');
  expect(await pair.send('west-a')).toBe(1);
});
