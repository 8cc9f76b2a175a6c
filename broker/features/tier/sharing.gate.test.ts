/** What tiered storage shares with backups and restores, and how it ends. */
import { expect, test } from 'vitest';
import { BACKED_UP } from '../../../test/s3/backup-world.ts';
import { TIERED, TierWorld } from '../../../test/s3/tier-world.ts';
import { STORE } from '../../../test/simulation/clusters/servers.ts';
import { ENCRYPTING, idOf, KEY_PATH, keyLine } from '../../../test/stores/keys.ts';

const ORIGINAL = 'DefaultCluster/tier/';
const HOUR_MS = 3_600_000;
const COPY = ['tierEndpoint=s3', 'tierId=two', 'tierRetentionHours=1000'];

async function backedUp(settings: readonly string[] = []) {
  const { host, world } = await TierWorld.alone([
    ...BACKED_UP,
    'backupRetentionDays=1',
    ...settings,
  ]);
  await world.backUp(host);
  await world.fill(host, 20);
  await world.backUp(host);
  await world.shorten(host);
  await world.backUp(host);
  return { host, world };
}

test.each([[[]], [[ENCRYPTING]]])(
  'a restore has the history of a deleted topic at once, and then its own copy: %j',
  async (settings) => {
    const { host, world } = await backedUp(settings);
    const sent = world.sent.get('orders');
    await world.deleteTopic(host, 'orders');
    await world.wait(host, 2);
    world.bucket.refuses = (verb, key) => verb === 'write' && key.includes('/tier/');
    const restored = await world.startAlone([...world.restoring(), ...COPY, ...settings]);
    expect(await world.bodiesOf(restored)).toEqual(sent);
    expect(Number((await world.infoOf(restored)).get('tierBorrowedFiles'))).toBeGreaterThan(1);
    world.bucket.refuses = () => false;
    await world.simulation.run(10_000);
    expect((await world.infoOf(restored)).get('tierBorrowedFiles')).toBe('0');
    restored.kill();
    for (const key of world.bucket.keys(ORIGINAL)) world.bucket.objects.delete(key);
    await world.startAlone(['brokerClusterName=copy', ...COPY, ...settings], restored);
    await world.infoOf(restored).catch(() => undefined);
    expect(await world.bodiesOf(restored)).toEqual(sent);
  },
);

test('objects go when the last backup that names them has gone', async () => {
  const { host, world } = await backedUp();
  await world.deleteTopic(host, 'orders');
  const counts = [];
  for (let day = 0; day < 5; day++) {
    world.age(host, 25 * HOUR_MS);
    await world.wait(host, 1);
    counts.push(world.packs(ORIGINAL).length);
    const now = new Date(world.nowMs + host.wallClock.offsetMs).toISOString();
    await world.configure([host], [`backupRequestedAt=${now}`]);
    await world.simulation.run(3000);
  }
  expect([counts[0] === 0, counts[1] === 0, counts.at(-1)]).toEqual([false, false, 0]);
});

test('a restore needs the bucket and an id of its own, unless it does without the history', async () => {
  const { world } = await backedUp();
  const restore = (...more: string[]) => world.startAlone([...world.restoring(), ...more]);
  await expect(restore()).rejects.toThrow(/Set tierEndpoint/);
  await expect(restore('brokerClusterName=DefaultCluster', ...TIERED)).rejects.toThrow(
    /another tierId/,
  );
  const objects = world.bucket.keys(ORIGINAL);
  const restored = await restore('tierRetentionHours=0');
  await world.wait(restored, 1);
  expect((await world.bodiesOf(restored)).length).toBeLessThan(20);
  expect(world.bucket.keys(ORIGINAL)).toEqual(objects);
});

test('switching off removes all objects, and the broker then needs no bucket', async () => {
  const { host, world } = await TierWorld.alone();
  await world.fill(host, 20);
  await world.shorten(host);
  await world.restart(host, [...TIERED, 'tierRetentionHours=0']);
  await world.wait(host, 1);
  expect([world.bucket.keys(), (await world.infoOf(host)).get('tierFiles')]).toEqual([[], '0']);
  await world.restart(host, ['fileReservedTime=0']);
  await world.fill(host, 20);
  expect(await world.shorten(host)).toBeLessThanOrEqual(2);
  expect((await world.infoOf(host)).has('tierFiles')).toBe(false);
});

test('a key is needed from the start of an upload until its files have expired', async () => {
  const { host, world } = await TierWorld.alone([ENCRYPTING]);
  const needed = async () => (await world.infoOf(host)).get('encryptionKeysOfTier');
  expect(await needed()).toBe('');
  world.bucket.faultOf = () => 'slow';
  await world.fill(host, 8);
  await world.simulation.run(3000, () => world.packWrites > 0);
  expect([await needed(), (await world.infoOf(host)).get('tierFiles')]).toEqual([
    idOf(keyLine(1)),
    '0',
  ]);
  world.bucket.faultOf = () => undefined;
  world.simulation.mounted.set(KEY_PATH, () => `${keyLine(2)}\n${keyLine(1)}`);
  await world.shorten(host);
  expect(await needed()).toBe(idOf(keyLine(1)));
  await world.wait(host, 11);
  expect(await needed()).toBe('');
});

test('a damaged record holds the uploads up, visibly, and is then left out', async () => {
  const { host, world } = await TierWorld.alone();
  await world.fill(host, 20);
  const path = `${STORE}/commitlog/${'0'.repeat(20)}`;
  host.flipBit(path, host.readFile(path, 1 << 16).indexOf('message 2'));
  expect(await world.shorten(host)).toBeGreaterThan(2);
  const waiting = await world.infoOf(host);
  expect(world.nowMs - Number(waiting.get('tierDueTimestamp'))).toBeGreaterThan(30_000);
  expect(waiting.get('tierFailure')).toContain('is damaged');
  await world.wait(host, 1);
  expect(await world.shorten(host)).toBeLessThanOrEqual(2);
  const intact = world.sent.get('orders')?.filter((body) => body !== 'message 2');
  expect(await world.bodiesOf(host)).toEqual(intact);
  const info = await world.infoOf(host);
  expect([info.has('tierDueTimestamp'), info.has('tierFailure')]).toEqual([false, false]);
});
