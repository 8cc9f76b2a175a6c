/**
 * A broker that has lost its epoch file reads the terms from its log, where damage can hide the start
 * of a term. A former leader has an unacknowledged record at exactly that offset.
 */
import { expect, test } from 'vitest';
import { decodeRecords } from '../../protocol/mod.ts';
import { DledgerCluster } from '../../simulation/life/dledger-cluster.ts';
import { GroupClient, pullOf } from '../../simulation/life/group-client.ts';
import type { Host } from '../../simulation/mod.ts';
import { byForm, firstSeed } from '../../test/form.ts';

const EPOCH_FILE = '/data/store/epochFileCheckpoint';
/** Together they are longer than a page, so that some of them stay readable. */
const LATER = Array.from({ length: 16 }, (_, index) => `later ${index}`);

/** Each damages the records of a term, which lie between `start` and `end`. */
const DAMAGES: Record<string, (host: Host, path: string, start: number, end: number) => void> = {
  'a flipped bit': (host, path, start) => host.flipBit(path, start + 53, 1),
  'an unreadable first record': (host, path, start) => host.failReads(path, start + 20, 1),
  'an unreadable last record': (host, path, _, end) => host.failReads(path, end - 20, 1),
  'an unreadable term': (host, path, start, end) => host.failReads(path, start, end - start),
};
const cases = Array.from({ length: byForm({ quick: 1, gate: 2, long: 20 }) }).flatMap((_, index) =>
  Object.keys(DAMAGES).map((damage) => ({ damage, seed: firstSeed + index })),
);

test.each(cases)('$damage loses no acknowledged message: $seed', async ({ damage, seed }) => {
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
  await simulation.run(3000);
  const start = cluster.endOf(former);
  const others = cluster.replicas();
  for (const { name } of others) simulation.network.partition(former.name, name);
  await send('unacknowledged'.repeat(40));
  await cluster.stop(former);
  await simulation.run(8000);
  const damaged = cluster.master;
  for (const body of LATER) expect(await send(body)).toBeTruthy();
  await simulation.run(3000);

  const path = cluster.brokerOn(damaged)?.store.rawLog.pathOf(0) ?? '';
  const end = cluster.endOf(damaged);
  for (const host of others) await cluster.stop(host);
  const { disk } = damaged.boot();
  for (const file of [EPOCH_FILE, `${EPOCH_FILE}.bak`]) await simulation.settle(disk.remove(file));
  damaged.kill();
  DAMAGES[damage]?.(damaged, path, start, end);
  // The damaged broker does not know all its terms, so the others are checked.
  cluster.forgetConfirmed(damaged);
  // The only broker with an intact log returns last.
  for (const host of [damaged, former]) cluster.start(host);
  simulation.network.heal();
  await simulation.run(3300);
  cluster.startServers();
  await simulation.run(10_000);

  const pull = { ...pullOf('orders', 0, 'readers'), maxMsgNums: 32 };
  const answer = await simulation.settle(connect().ask('PULL_MESSAGE', pull));
  const records = decodeRecords(answer?.body ?? Buffer.alloc(0));
  expect(Array.from(records, ({ body }) => String(body))).toEqual(['first', ...LATER]);
  // A broker that has lost a whole term does not follow, and its log asks for an empty store.
  if (damage === 'an unreadable term') {
    damaged.kill();
    damaged.replaceDisk();
  }
  await cluster.heal();
  expect(damaged.readFile(path).includes('unacknowledged')).toBe(false);
});
