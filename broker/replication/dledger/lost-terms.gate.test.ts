/**
 * A broker that has lost its epoch file reads the terms from its log, where damage can hide the start
 * of a term. The former leader has the last acknowledged record of its term. It also has an
 * unacknowledged record at exactly the offset where the next term begins.
 */
import { expect, test } from 'vitest';
import { decodeRecords } from '../../../protocol/mod.ts';
import { byLevel, firstSeed } from '../../../test/levels/level.ts';
import { DledgerCluster } from '../../../test/simulation/life/dledger-cluster.ts';
import { GroupClient, pullOf } from '../../../test/simulation/life/group-client.ts';
import type { Host } from '../../../test/simulation/mod.ts';

const EPOCH_FILE = '/data/store/epochFileCheckpoint';
/** It is longer than two pages, so that its start and its end can be damaged separately. */
const LAST = 'last of its term'.padEnd(9000, '.');
/** Together they are longer than a page, so that some of them stay readable. */
const LATER = Array.from({ length: 16 }, (_, index) => `later ${index}`);

type Damage = (host: Host, path: string, start: number, end: number) => void;

/** The second term lies between `start` and `end`. */
const DAMAGES: Record<string, Damage> = {
  'a flipped bit before the term': (host, path, start) => host.flipBit(path, start - 4000, 1),
  'an unreadable page before the term': (host, path, start) =>
    host.failReads(path, start - 4500, 1),
  'an unreadable record before the term': (host, path, start) =>
    host.failReads(path, start - 9300, 9300),
  'a flipped bit in the first record': (host, path, start) => host.flipBit(path, start + 53, 1),
  'an unreadable first record': (host, path, start) => host.failReads(path, start + 20, 1),
  'an unreadable last record': (host, path, _, end) => host.failReads(path, end - 20, 1),
  'an unreadable term': (host, path, start, end) => host.failReads(path, start, end - start),
};

/** When the only intact log of both terms returns. With a new disk, it never does. */
const RETURNS = { soon: 3300, late: 120_000, 'with a new disk': 3300 };
/** These records are intact at the former leader, and enough of them is left to recognize the copy. */
const hasSecondCopy = (damage: string) => /(bit|page) before/.test(damage);

const situations = Object.keys(DAMAGES).flatMap((damage) =>
  Object.entries(RETURNS)
    .filter(([third]) => third !== 'with a new disk' || hasSecondCopy(damage))
    .map(([third, awayMs]) => ({ damage, third, awayMs })),
);
const cases = Array.from({ length: byLevel({ quick: 1, gate: 2, search: 10 }) }).flatMap(
  (_, index) => situations.map((situation) => ({ ...situation, seed: firstSeed + index })),
);

/** The broker `damaged` leads the second term, which begins at `start`. Its predecessor is down. */
async function writeTwoTerms(seed: number) {
  const cluster = new DledgerCluster(seed, 3);
  const { simulation } = cluster;
  cluster.size = 3;
  cluster.settings.push(`logScanBytesPerSecond=${2 ** 25}`);
  await cluster.heal();
  const runtime = simulation.host('client').boot();
  const connect = () => new GroupClient(runtime, () => [`${cluster.master.name}:10911`]);
  const send = (body: string) => simulation.settle(connect().attemptSend('orders', body, {}));

  const former = cluster.master;
  await send('first');
  await send(LAST);
  await simulation.run(3000);
  const start = cluster.endOf(former);
  const others = cluster.replicas();
  for (const { name } of others) simulation.network.partition(former.name, name);
  await send('unacknowledged'.repeat(40));
  if (seed % 2 === 0) former.kill();
  else await cluster.stop(former);
  await simulation.run(8000);
  const damaged = cluster.master;
  for (const body of LATER) expect(await send(body)).toBeTruthy();
  await simulation.run(3000);
  return { cluster, connect, damaged, former, others, start };
}

test.each(cases)('$damage, and the third broker returns $third: $seed', async (situation) => {
  const { awayMs, damage, seed, third } = situation;
  const { cluster, connect, damaged, former, others, start } = await writeTwoTerms(seed);
  const { simulation } = cluster;
  const path = cluster.brokerOn(damaged)?.store.rawLog.pathOf(0) ?? '';
  const end = cluster.endOf(damaged);
  for (const host of others) await cluster.stop(host);
  const { disk } = damaged.boot();
  for (const file of [EPOCH_FILE, `${EPOCH_FILE}.bak`]) await simulation.settle(disk.remove(file));
  damaged.kill();
  DAMAGES[damage]?.(damaged, path, start, end);
  if (third === 'with a new disk') others.find((host) => host !== damaged)?.replaceDisk();
  // The damaged broker does not know all its terms, so the others are checked.
  cluster.forgetConfirmed(damaged);
  for (const host of [damaged, former]) cluster.start(host);
  simulation.network.heal();
  await simulation.run(awayMs);
  cluster.startServers();
  await simulation.run(10_000);

  const pull = { ...pullOf('orders', 0, 'readers'), maxMsgNums: 32 };
  const answer = await simulation.settle(connect().ask('PULL_MESSAGE', pull));
  const records = decodeRecords(answer?.body ?? Buffer.alloc(0));
  expect(Array.from(records, ({ body }) => String(body))).toEqual(['first', LAST, ...LATER]);
  // A broker that has lost a whole term does not follow, and its log asks for an empty store.
  if (damage === 'an unreadable term') {
    damaged.kill();
    damaged.replaceDisk();
  }
  await cluster.heal();
  expect(damaged.readFile(path).includes('unacknowledged')).toBe(false);
});
