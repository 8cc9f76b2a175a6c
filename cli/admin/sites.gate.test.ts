import { expect, test } from 'vitest';
import { sleep } from '../../runtime/mod.ts';
import type { Site } from '../../test/cluster/spec.ts';
import { type PairOptions, startSites } from '../../test/fakes/site-pair.ts';
import { fill, TIERED_SITE, waitUntilTiered } from '../../test/fakes/tiered-sites.ts';
import { idOf, keyLine } from '../../test/stores/keys.ts';
import { doctor } from './doctor.ts';
import type { Invocation } from './invocation.ts';
import { drill, promote, showSite, switchOver } from './sites.ts';

async function twoGroups(options: PairOptions = {}) {
  const pair = await startSites({ groups: ['a', 'b'], ...options });
  const run = async (command: (it: Invocation) => Promise<void>, ...sites: Site[]) => {
    const printed: string[] = [];
    const print = (text: string): void => void printed.push(text);
    const output = { wait() {}, stopWaiting() {}, note: print, print, form: 'table' };
    const nameServers = sites.map((site) => pair.nameServerOf(site));
    const invocation = { runtime: pair.asAdmin, nameServers, ...output } as unknown as Invocation;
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
  for (const name of ['east-a', 'east-b']) pair.server(name).kill();
  pair.startBroker('west', 'a');
  await pair.simulation.run(5000);
  const refused = await run((it) => promote(it, () => Promise.reject(new Error('no'))), 'west');
  expect(refused).toMatch(/^a: all that was acknowledged after \S+:03\.\d+Z may be lost/);
  expect(await pair.send('west-a')).toBeUndefined();
  const approved = await run((it) => promote(it, () => Promise.resolve()), 'west');
  expect(approved).toContain('This site is the primary of a, b');
  expect(await pair.send('west-a')).toBe(1);
});

test('a group that the standby lacks is left out of nothing, even after the primary is gone', async () => {
  const { pair, run } = await twoGroups();
  pair.server('west-b').kill();
  await pair.simulation.run(2000);
  expect(await run(drill, 'west')).toContain('The standby is not ready in b');
  expect(await run(switchOver, 'west')).toContain('Cannot switch over: b: the other site has');
  pair.server('east-b').kill();
  await pair.simulation.run(3000);
  pair.server('east-a').kill();
  pair.startBroker('west', 'a');
  await pair.simulation.run(3000);
  const printed = await run((it) => promote(it, () => Promise.resolve()), 'west');
  expect(printed).toMatch(/^b: cannot be promoted.*Cannot promote all groups: b/ms);
  expect(await pair.send('west-a')).toBe(0);
});

test('a drill names the settings, keys, controllers and name servers that the standby lacks', async () => {
  const { pair, run } = await twoGroups({ groups: ['a'], west: ['maxMessageSize=20000'] });
  expect(await run(drill, 'east')).toMatch(/maxMessageSize is 20000 at the standby.*not ready/s);
  pair.simulation.mounted.set('/keys', () => Buffer.alloc(32, 1).toString('base64'));
  pair.startBroker('east', 'a', ['encryptionKeyPath=/keys']);
  await pair.simulation.run(3000);
  expect(await run(switchOver, 'west')).toContain('the standby lacks the encryption key');
  const preview = await run((it) => promote(it, () => Promise.reject(new Error('no'))), 'west');
  expect(preview).toContain('this site lacks the encryption key');
  for (const name of ['west-controller0', 'west-names0']) pair.server(name).kill();
  await pair.simulation.run(6000);
  expect(await run(drill, 'east')).toMatch(/no leader of its controllers.*no name server/);
});

test('the drill fails for a standby that could not serve the tiered messages, or would delete them', async () => {
  const { pair, run } = await twoGroups({ groups: ['a'], east: TIERED_SITE, west: TIERED_SITE });
  const [older, newer] = [keyLine(1), keyLine(2)];
  let keys = older;
  pair.simulation.mounted.set('/all', () => keys);
  pair.simulation.mounted.set('/newer', () => newer);
  const restart = async (site: 'east' | 'west', ...settings: string[]): Promise<void> => {
    pair.startBroker(site, 'a', ['encryptionKeyPath=/all', ...settings]);
    await pair.simulation.run(4000);
  };
  await restart('west');
  await restart('east');
  await fill(pair, 'east-a', 'older', 40);
  await waitUntilTiered(pair, 'east-a');
  const ofOlder = pair.bucket.keys().filter((key) => /\/\d+$/.test(key));
  keys = `${newer}\n${older}`;
  await restart('west');
  await restart('east');
  await fill(pair, 'east-a', 'newer', 40);
  await waitUntilTiered(pair, 'east-a');
  for (const [setting, obstacle] of [
    ['encryptionKeyPath=/newer', `lacks the encryption key ${idOf(older)}`],
    ['tierEndpoint=', 'has no bucket'],
    ['tierRetentionHours=9', 'would delete tiered messages'],
    ['tierRetentionHours=0', 'would delete tiered messages'],
  ] as const) {
    await restart('west', setting);
    expect(await run(drill, 'east')).toMatch(new RegExp(`standby ${obstacle}.*not ready`, 's'));
    expect(await run(switchOver, 'west')).toContain(obstacle);
  }
  await restart('west');
  expect(await run(drill, 'east')).toContain('could take over');
  pair.bucket.faultOf = (key) => (ofOlder.includes(key) ? 'hidden' : undefined);
  await pair.simulation.run(11_000);
  expect(await run(drill, 'east')).toMatch(/standby fails to read .* is missing.*not ready/s);
  expect(await run(switchOver, 'west')).toBe('This site is the primary of a');
});

test('the drill fails for a standby that cannot reach its bucket, also before the first upload', async () => {
  const { pair, run } = await twoGroups({ groups: ['a'], east: TIERED_SITE, west: TIERED_SITE });
  expect(await run(drill, 'east')).toContain('could take over');
  pair.bucket.refuses = () => true;
  await pair.simulation.run(11_000);
  expect(await run(drill, 'east')).toMatch(/standby fails to read .* is away.*not ready/s);
});

test('an approval does not cover a standby that has lost its log since the preview', async () => {
  const { pair, run } = await twoGroups({ groups: ['a'] });
  pair.server('east-a').kill();
  const loseDisks = (): Promise<void> => {
    for (const host of ['west-controller0', 'west-a'].map((name) => pair.server(name).host)) {
      host.kill();
      host.replaceDisk();
      host.restart();
    }
    return sleep(pair.runtime.clock, 5000);
  };
  expect(await run((it) => promote(it, loseDisks), 'west')).toContain('more than was shown');
  expect(await pair.send('west-a')).toBeUndefined();
});

test('the doctor says at both sites how current the standby is, and nothing else', async () => {
  const { pair, run } = await twoGroups({ groups: ['a'] });
  const examine = (site: Site) => run((it) => doctor(it, {}), site);
  expect(await examine('west')).toMatch(/^info +Site west is the standby, and is complete.*\n.*$/);
  expect(await examine('east')).toMatch(/^info +Site east is the primary.*\n.*$/);
  pair.simulation.network.partition('east-a', 'west-a');
  pair.startBroker('east', 'a');
  await pair.simulation.run(11_000);
  expect(await examine('west')).toMatch(/^warning +The standby of a is complete only.*\n.*$/);
  expect(await examine('east')).toMatch(/^critical +Broker group a takes no messages, and waits/);
});
