/** All brokers of a group are killed, and several stores have a defect. Together they have everything. */
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { brokerRequests, decodeRecords } from '../../protocol/mod.ts';
import { assert } from '../../runtime/mod.ts';
import { STORE } from '../../simulation/clusters/servers.ts';
import { LOG_FILE_BYTES } from '../../simulation/life/cluster.ts';
import type { Host } from '../../simulation/mod.ts';
import { pullHeader } from '../../test/fakes/broker-world.ts';
import { Group } from '../../test/fakes/group-world.ts';
import { byForm, firstSeed } from '../../test/form.ts';

const MODES = ['controllers', 'dledger'] as const;
/** These name a damaged record. `old` is before the checkpoint, and `lone` is only in that log. */
const DAMAGES = ['message', 'topic', 'old', 'lone'] as const;
const DEFECTS = [...DAMAGES, 'none', 'noEpochs', 'stale'] as const;
type Defect = (typeof DEFECTS)[number];
/** The first defect is the master's. The last broker may start late. */
type Case = [mode: (typeof MODES)[number], defects: Defect[], isLate: boolean];

const PLACES = [0, 1, 2];
const anyDefects = fc
  .array(fc.constantFrom(...DEFECTS), { minLength: 3, maxLength: 3 })
  .filter((all) => !all.slice(0, 2).includes('stale') && !all.slice(1).includes('lone'));
const anyCase = fc.tuple(fc.constantFrom(...MODES), anyDefects, fc.boolean());
const numRuns = byForm({ quick: 1, gate: 6, long: 300 });
const known = MODES.flatMap((mode): Case[] => [
  [mode, ['message', 'message', 'message'], false],
  [mode, ['noEpochs', 'message', 'stale'], false],
  [mode, ['old', 'old', 'old'], false],
  [mode, ['lone', 'none', 'none'], false],
  [mode, ['none', 'none', 'message'], true],
]);

test.each([
  ...known.slice(0, byForm({ quick: 1, gate: Infinity, long: Infinity })),
  ...fc.sample(anyCase, { numRuns, seed: firstSeed }),
])('with %s, the stores %j lose nothing (one is late: %s)', async (mode, defects, isLate) => {
  const group = new Group(1, undefined, []);
  group.enter(mode);
  group.grow(3);
  await group.heal();
  const hosts = group.roles;
  await fill(group, hosts, defects);
  await killAndDamage(group, hosts, defects);
  if (isLate) {
    for (const host of hosts.slice(0, 2)) group.start(host);
    await group.simulation.run(8000);
    const areWhole = defects[0] === 'none' && defects[1] === 'none';
    if (areWhole) assert((await group.send('other')) !== undefined, 'a whole majority to serve');
  }
  await group.heal();
  await group.simulation.run(1000);
  const topics = String((await group.answerOf('GET_ALL_TOPIC_CONFIG', {}))?.body);
  const header = brokerRequests.PULL_MESSAGE.request.encode(pullHeader({ topic: 'orders' }));
  const pulled = (await group.answerOf('PULL_MESSAGE', header))?.body ?? Buffer.alloc(0);
  const served = topics + [...decodeRecords(pulled)].map(({ properties }) => properties).join();
  const wanted = PLACES.flatMap((place) => [`old-${place}`, `topic-${place}`, `message-${place}`]);
  expect(wanted.filter((name) => !served.includes(name))).toEqual([]);
  const ends = hosts.map((host) => group.brokerOn(host)?.store.topic('orders').queue(0).maxOffset);
  expect(ends).toEqual(hosts.map(() => PLACES.length));
  expect(await group.send('orders')).toBe(PLACES.length);
});

test('a broker that is alone does not count its own answer as that of another', async () => {
  const group = new Group(1, undefined, []);
  group.enter('controllers');
  group.grow(3);
  await group.heal();
  const hosts = group.roles;
  await fill(group, hosts, ['message']);
  await killAndDamage(group, hosts, ['message']);
  group.start(hosts[0]);
  await group.simulation.run(80_000);
  expect(group.brokerOn(hosts[0])?.store.damagedTail.isOpen).toBe(true);
});

async function fill(group: Group, hosts: Group['roles'], defects: Defect[]): Promise<void> {
  const create = async (topic: string): Promise<void> => {
    const queues = { readQueueNums: 1, writeQueueNums: 1, perm: 6, order: 'false' };
    const fields = { topic, defaultTopic: 'TBW102', topicFilterType: 'SINGLE_TAG', ...queues };
    expect(await group.codeOf('UPDATE_AND_CREATE_TOPIC', fields)).toBe(0);
  };
  for (const place of PLACES) await create(`old-${place}`);
  const end = group.endOf(group.master);
  const isSaved = (host: Host) => (group.brokerOn(host)?.store.checkpointEnd ?? 0) >= end;
  await group.require('a checkpoint', () => hosts.every(isSaved));
  if (defects[2] === 'stale') {
    await group.stop(hosts[2]);
    await group.require('a send', async () => (await group.sendSoon('other'))?.code === 0);
  }
  for (const place of PLACES) {
    await create(`topic-${place}`);
    expect(await group.send('orders', 1, `note\u0001message-${place}\u0002`)).toBe(place);
  }
}

async function killAndDamage(group: Group, hosts: Group['roles'], defects: Defect[]) {
  const paths = hosts.map((host) => group.brokerOn(host)?.store.rawLog.pathOf(0) ?? '');
  if (defects[0] === 'lone') {
    for (const host of hosts.slice(1)) if (host.isRunning) host.pause(100);
    void group.sendSoon('old-0', 'note\u0001lone-0\u0002');
    await group.simulation.run(20);
  }
  for (const host of hosts) host.kill();
  for (const [place, host] of hosts.entries()) {
    const [{ disk }, defect, path = ''] = [host.boot(), defects[place], paths[place]];
    const remove = (name: string) => group.simulation.settle(disk.remove(`${STORE}/${name}`));
    if (defect === 'noEpochs') await remove('epochFileCheckpoint');
    // Then the start needs the old records of the journal.
    if (defect === 'old') await remove('config/topics.json');
    if (DAMAGES.some((damage) => damage === defect)) {
      const content = Buffer.alloc(LOG_FILE_BYTES);
      disk.open(path, 'existing').read(content, 0);
      assert(content.includes(`${defect}-${place}`), 'the record in the log');
      host.flipBit(path, content.indexOf(`${defect}-${place}`), 0);
    }
    host.kill();
  }
}
