/** All brokers of a group are killed, and several stores have a defect. Together they have everything. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { RemotingClient } from '../../../network/remoting/mod.ts';
import { brokerRequests, controllerRequests, decodeRecords } from '../../../protocol/mod.ts';
import { assert } from '../../../runtime/mod.ts';
import { pullHeader } from '../../../test/fakes/broker-world.ts';
import { Group } from '../../../test/fakes/group-world.ts';
import { byLevel, firstSeed } from '../../../test/levels/level.ts';
import { STORE } from '../../../test/simulation/clusters/servers.ts';
import { GROUP, LOG_FILE_BYTES } from '../../../test/simulation/life/cluster.ts';
import type { Host } from '../../../test/simulation/mod.ts';

const MODES = ['controllers', 'dledger'] as const;
/** These name a damaged record. `old` is before the checkpoint, and `uncopied` is only in that log. */
const DAMAGES = ['message', 'topic', 'old', 'uncopied'] as const;
const DEFECTS = [...DAMAGES, 'none', 'noEpochs', 'stale'] as const;
type Defect = (typeof DEFECTS)[number];
/** The first defect is the master's. The last broker may start late. */
type Case = [mode: (typeof MODES)[number], defects: Defect[], isLate: boolean];

const PLACES = [0, 1, 2];
const anyDefects = fc
  .array(fc.constantFrom(...DEFECTS), { minLength: 3, maxLength: 3 })
  .filter((all) => !all.slice(0, 2).includes('stale') && !all.slice(1).includes('uncopied'));
const anyCase = fc.tuple(fc.constantFrom(...MODES), anyDefects, fc.boolean());
const numRuns = byLevel({ quick: 1, gate: 6, search: 300 });
const known = MODES.flatMap((mode): Case[] => [
  [mode, ['message', 'message', 'message'], false],
  [mode, ['noEpochs', 'message', 'stale'], false],
  [mode, ['old', 'old', 'old'], false],
  [mode, ['uncopied', 'none', 'none'], false],
  [mode, ['none', 'none', 'message'], true],
  [mode, ['noEpochs', 'noEpochs', 'old'], true],
]);

test.each([
  ...known.slice(0, byLevel({ quick: 1, gate: Infinity })),
  ...(await fc.sample(anyCase, { numRuns, seed: firstSeed })),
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

/** `start` and `end` are files of the log. A stale broker has never had that end. */
const PARTS = ['start', 'tables', 'epochs', 'power', 'end'] as const;
type Part = (typeof PARTS)[number] | 'middle';
/** What each store lacks. The last broker may have stopped early, and may start late. */
type Losses = [mode: Case[0], lost: Part[][], last: ('stale' | 'late')[]];

/** Without its checkpoint, a store knows no confirmed snapshot that could repair its tables. */
const isWhole = (lost: Part[]): boolean =>
  !lost.includes('start') && !(lost.includes('tables') && lost.includes('end'));
const anyLosses = fc
  .tuple(
    fc.constantFrom(...MODES),
    fc.array(fc.subarray<Part>([...PARTS], { maxLength: 3 }), { minLength: 3, maxLength: 3 }),
    fc.subarray<Losses[2][number]>(['stale', 'late']),
  )
  .filter(([, lost]) => lost.slice(0, 2).some((parts) => !parts.includes('end')))
  .filter(([, lost]) => lost.some((parts) => isWhole(parts)));
const knownLosses = MODES.flatMap((mode): Losses[] => [
  [mode, [['start'], ['start'], []], ['stale', 'late']],
  [mode, [['start'], ['end'], ['end']], []],
  [mode, [['start', 'tables', 'epochs'], ['end'], []], ['stale']],
]);
knownLosses.push(
  ['controllers', [['epochs', 'power'], ['end'], ['end']], []],
  ['controllers', [['start'], ['end'], ['epochs']], []],
);

test.each([
  ...knownLosses.slice(0, byLevel({ quick: 1, gate: Infinity })),
  ...(await fc.sample(anyLosses, {
    numRuns: byLevel({ quick: 0, gate: 1, search: 300 }),
    seed: firstSeed,
  })),
])('with %s, stores without %j lose nothing (the last is %j)', async (...losses) => {
  const { group, hosts, sent } = await groupAfter(...losses);
  const reader = new Reader(group);
  for (const host of hosts.slice(0, 2)) group.start(host);
  if (losses[2].includes('late')) await reader.readFor(8000, sent);
  group.endFaults();
  await reader.readFor(20_000, sent);
  expect(reader.offsets).toEqual(Array.from({ length: sent }, (_, offset) => offset));
  await group.heal();
  const settings = await group.answerOf('GET_SUBSCRIPTIONGROUP_CONFIG', { group: 'billing' });
  expect(String(settings?.body)).toContain('"retryMaxTimes":7');
  expect(await group.send('orders')).toBe(sent);
});

test.each(MODES)('with %s, a group serves if all its stores lack their start', async (mode) => {
  const { group, sent } = await groupAfter(mode, [['start'], ['start'], ['start']], []);
  await group.heal();
  expect(await group.send('orders')).toBe(sent);
});

test('a group waits for a person if a broker with an earlier start cannot be fed', async () => {
  const lost: Part[][] = [['start', 'middle'], ['start', 'middle'], ['start']];
  const { group, hosts, sent } = await groupAfter('dledger', lost, ['stale']);
  group.endFaults();
  await group.simulation.run(10_000);
  expect(hosts.some((host) => group.brokerOn(host)?.role.isMaster)).toBe(false);
  expect(group.brokerOn(hosts[2])?.store.minOffset).toBe(LOG_FILE_BYTES);
  hosts[2].kill();
  hosts[2].replaceDisk();
  await group.heal();
  expect(await group.send('orders')).toBe(sent);
});

test('a forced election ends the wait for a broker that may have the start', async () => {
  const { group, hosts, sent } = await groupAfter('controllers', [['start'], ['start']], ['stale']);
  for (const host of hosts.slice(0, 2)) group.start(host);
  await group.simulation.run(8000);
  expect(await group.send('orders')).toBeUndefined();
  const person = new RemotingClient(group.simulation.host('person').boot());
  const header = { brokerName: GROUP, masterEpoch: group.state?.masterEpoch };
  const { CONTROLLER_FORCE_ELECTION: row } = controllerRequests;
  await group.simulation.settle(person.request(`${group.leader?.name}:9878`, row, { header }));
  await group.simulation.run(8000);
  expect(await group.send('orders')).toBe(sent);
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

/** Asks every broker at every moment, and goes on where it is told to. */
class Reader {
  readonly offsets: number[] = [];
  readonly #group: Group;
  #next = 0;

  constructor(group: Group) {
    this.#group = group;
  }

  async readFor(limitMs: number, end: number): Promise<void> {
    const group = this.#group;
    for (let ms = 0; ms < limitMs && this.#next < end; ms += 100) {
      for (const host of group.brokers.filter((one) => group.brokerOn(one))) await this.#pull(host);
      await group.simulation.run(100);
    }
  }

  async #pull(host: Host): Promise<void> {
    const header = pullHeader({ topic: 'orders', queueOffset: this.#next });
    const fields = brokerRequests.PULL_MESSAGE.request.encode(header);
    const answer = await this.#group.answerOf('PULL_MESSAGE', fields, undefined, host);
    if (answer === undefined) return;
    for (const { queueOffset } of decodeRecords(answer.body)) this.offsets.push(queueOffset);
    this.#next = Math.max(this.#next, Number(answer.fields['nextBeginOffset'] ?? 0));
  }
}

/** A group whose brokers are killed. Each log had messages at its start, in its middle and at its end. */
async function groupAfter(...[mode, lost, last]: Losses) {
  const group = new Group(1, undefined, []);
  group.enter(mode);
  group.grow(3);
  await group.heal();
  const hosts = group.roles;
  const settings = { groupName: 'billing', retryMaxTimes: 7 };
  await group.codeOf('UPDATE_AND_CREATE_SUBSCRIPTIONGROUP', {}, settings);
  let sent = 0;
  const fillFile = async (): Promise<number> => {
    const end = (Math.floor(group.endOf(hosts[0]) / LOG_FILE_BYTES) + 1) * LOG_FILE_BYTES;
    do expect(await group.send('orders', LOG_FILE_BYTES / 4)).toBe(sent++);
    while (group.endOf(hosts[0]) <= end);
    return end;
  };
  const startEnd = await fillFile();
  const logs = hosts.map((host) => group.brokerOn(host)?.store.rawLog);
  if (last.includes('stale')) {
    await group.stop(hosts[2]);
    await group.require('a send', async () => (await group.sendSoon('other'))?.code === 0);
  }
  const endStart = await fillFile();
  const end = group.endOf(hosts[0]);
  const isSaved = (host: Host) => (group.brokerOn(host)?.store.checkpointEnd ?? end) >= end;
  await group.require('a checkpoint', () => hosts.every(isSaved));
  const filesOf = (log: (typeof logs)[number], from: number, to: number): string[] =>
    log?.fileStarts.filter((at) => at >= from && at < to).map((at) => log.pathOf(at)) ?? [];
  const paths = logs.map(
    (log): Record<Part, string[]> => ({
      start: filesOf(log, 0, startEnd),
      middle: filesOf(log, startEnd, endStart),
      // With its checkpoint, such a store would refuse to start.
      end: [...filesOf(log, endStart, Infinity), `${STORE}/checkpoint`],
      tables: [`${STORE}/config/subscriptionGroup.json`],
      epochs: [`${STORE}/epochFileCheckpoint`],
      power: [],
    }),
  );
  for (const [place, host] of hosts.entries()) {
    if (lost[place]?.includes('power')) host.crash();
    else host.kill();
  }
  for (const [place, host] of hosts.entries()) {
    const { disk } = host.boot();
    const files = (lost[place] ?? []).flatMap((part) => paths[place]?.[part] ?? []);
    for (const path of files.flatMap((one) => [one, `${one}.bak`])) {
      if (disk.exists(path)) await group.simulation.settle(disk.remove(path));
    }
    host.kill();
  }
  return { group, hosts, sent };
}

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
  if (defects[0] === 'uncopied') {
    for (const host of hosts.slice(1)) if (host.isRunning) host.pause(100);
    void group.sendSoon('old-0', 'note\u0001uncopied-0\u0002');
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
