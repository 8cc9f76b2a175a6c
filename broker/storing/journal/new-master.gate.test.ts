/** What a change of master does to the tables, if the journal is damaged or a log is cut. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { RemotingClient } from '../../../network/remoting/mod.ts';
import { controllerRequests } from '../../../protocol/mod.ts';
import { Group } from '../../../test/fakes/group-world.ts';
import { byLevel, firstSeed } from '../../../test/levels/level.ts';
import { replace } from '../../../test/planted-defects.ts';
import { STORE } from '../../../test/simulation/clusters/servers.ts';
import { ASYNC, GROUP } from '../../../test/simulation/life/cluster.ts';
import type { Host } from '../../../test/simulation/mod.ts';
import { MetadataJournal } from './journal.ts';

const NAMES = ['made-first', 'made-second', 'made-last'] as const;
/** A disk loses whole pages, so each record gets its own. */
const PAGE_BYTES = 4096;
const WAYS = ['Async', 'forced', 'configured'] as const;
const DAMAGES = ['changed', 'unreadable'] as const;
const COPIES = ['late', 'gone'] as const;
type Case = [(typeof WAYS)[number], string, (typeof DAMAGES)[number], (typeof COPIES)[number]];

const known: Case[] = [
  ['Async', 'made-second', 'changed', 'late'],
  ['Async', 'made-last', 'changed', 'late'],
  ['forced', 'made-second', 'changed', 'gone'],
  ['configured', 'made-first', 'unreadable', 'gone'],
];
const all = WAYS.flatMap((way) =>
  NAMES.flatMap((name) =>
    DAMAGES.flatMap((damage) => COPIES.map((copy): Case => [way, name, damage, copy])),
  ),
);
const drawn = await fc.sample(fc.constantFrom(...all), { numRuns: 1, seed: firstSeed });

test.each(byLevel({ quick: known.slice(0, 1), gate: [...known, ...drawn], search: all }))(
  'a new master (%s) has the other changes if %s is %s, and its copy is %s',
  async (way, damaged, damage, copy) => {
    const group = await groupOf(way, 2);
    const [former, next] = group.roles;
    await group.send('orders', PAGE_BYTES);
    for (const name of NAMES) {
      await create(group, name);
      await group.send('orders', PAGE_BYTES);
    }
    await group.send('orders');
    await group.simulation.run(100);
    await killAndDamage(group, next, damaged, damage);
    group.configuredMaster = next;
    group.start(next);
    await group.simulation.run(5000);
    if (way === 'forced') await forceElection(group);
    await group.require('an election', () => group.master === next, 60_000);
    await group.simulation.run(1000);
    // Otherwise they would elect it again.
    for (const { name } of group.controllers) group.simulation.network.partition(name, former.name);
    if (copy === 'late') group.start(former);
    else await group.skip(90_000);
    await group.require('a master', () => group.brokerOn(next)?.role.isMaster === true);
    const wanted = NAMES.filter((name) => copy === 'late' || name !== damaged);
    expect(await namesOn(group, next)).toEqual(expect.arrayContaining(wanted));
  },
);

test.each(['Async', 'dledger'] as const)(
  'with %s, each broker that cuts changes from its log gets one snapshot, which undoes them',
  async (way) => {
    const group = await groupOf(way, 3);
    const [former, next, other] = group.roles;
    const { network } = group.simulation;
    // With `Async`, a replica applies what the next master may lack.
    const ahead = way === 'Async' ? [former, other] : [former];
    const behind = group.brokers.filter((host) => !ahead.includes(host));
    for (const host of behind) network.partition(former.name, host.name);
    void group.askSoon('UPDATE_AND_CREATE_SUBSCRIPTIONGROUP', {}, { groupName: NAMES[0] });
    await group.simulation.run(100);
    for (const host of ahead) expect(await namesOn(group, host)).toEqual([NAMES[0]]);
    let snapshots = 0;
    using _ = replace(MetadataJournal.prototype, 'expect', (real) => (snapshot) => {
      snapshots++;
      return real(snapshot);
    });
    if (way === 'Async') other.pause(8000);
    former.pause(8000);
    await group.simulation.run(8000);
    await group.heal();
    await group.simulation.run(500);
    for (const host of [former, next, other]) {
      expect(await namesOn(group, host)).toEqual([]);
      expect(group.brokerOn(host)?.replication.journal().needsSnapshot).toBe(false);
    }
    expect(snapshots).toBe(ahead.length);
  },
);

async function groupOf(way: Case[0] | 'dledger', size: number): Promise<Group> {
  const group = new Group(1, undefined, []);
  group.enter(way === 'Async' || way === 'forced' ? 'controllers' : way);
  if (way === 'Async') group.durability = ASYNC;
  group.grow(size);
  await group.heal();
  await group.simulation.run(500);
  return group;
}

async function create(group: Group, groupName: string): Promise<void> {
  expect(await group.codeOf('UPDATE_AND_CREATE_SUBSCRIPTIONGROUP', {}, { groupName })).toBe(0);
}

async function namesOn(group: Group, host: Host): Promise<string[]> {
  const answer = await group.answerOf('GET_ALL_SUBSCRIPTIONGROUP_CONFIG', {}, undefined, host);
  return NAMES.filter((name) => String(answer?.body).includes(name));
}

/** Afterwards only the journal of `host` has the groups. */
async function killAndDamage(group: Group, host: Host, name: string, damage: Case[2]) {
  const path = group.brokerOn(host)?.store.rawLog.pathOf(0) ?? '';
  const end = group.endOf(host);
  // Where two copies are needed, a start cuts damage after the checkpoint.
  if (group.modeName === 'controllers' && group.durability !== ASYNC) {
    await group.require(
      'a checkpoint',
      () => (group.brokerOn(host)?.store.checkpointEnd ?? 0) >= end,
    );
  }
  for (const broker of group.brokers) broker.kill();
  const { disk } = host.boot();
  for (const file of ['subscriptionGroup.json', 'subscriptionGroup.json.bak']) {
    await group.simulation.settle(disk.remove(`${STORE}/config/${file}`));
  }
  host.kill();
  const position = host.readFile(path).indexOf(name);
  if (damage === 'changed') host.flipBit(path, position, 0);
  else host.failReads(path, position, 1);
}

async function forceElection(group: Group): Promise<void> {
  const client = new RemotingClient(group.simulation.host('person').boot());
  const header = { brokerName: GROUP, masterEpoch: group.state?.masterEpoch ?? 0 };
  const { CONTROLLER_FORCE_ELECTION: row } = controllerRequests;
  await group.simulation.settle(client.request(`${group.leader?.name}:9878`, row, { header }));
}
