/** Backups with keys, and in a bucket that lets brokers neither remove nor replace objects. */
import { expect, test } from 'vitest';
import { BACKED_UP, BackupWorld } from '../../../test/s3/backup-world.ts';
import { STORE } from '../../../test/simulation/clusters/servers.ts';
import { topicOf } from '../../../test/simulation/life/group-client.ts';
import { ENCRYPTING, idOf, KEY_PATH, keyLine } from '../../../test/stores/keys.ts';
import { keyIdOfObject } from './catalog.ts';
import { windowsOf } from './coverage.ts';
import { removeWithKey } from './pruning.ts';

const [ONE, TWO] = [keyLine(1), keyLine(2)];
const ORIGIN = { cluster: 'DefaultCluster', id: 'one', group: 'group' };

/** A broker with a user, and with a message that only its compacted topic still has. */
async function start(first: string, more: readonly string[] = []) {
  const world = new BackupWorld();
  const { bucket, simulation } = world;
  for (const controller of world.controllers) controller.kill();
  const mount = (...lines: string[]) => {
    simulation.mounted.set(KEY_PATH, () => lines.join('\n'));
    return simulation.run(1500);
  };
  await mount(first);
  const host = await world.startAlone([...BACKED_UP, ENCRYPTING, 'fileReservedTime=0', ...more]);
  const expire = async (): Promise<void> => {
    await simulation.run(30_000);
    await world.call(host, 'DELETE_EXPIRED_COMMITLOG', {});
  };
  const fill = async (): Promise<void> => {
    for (let count = 0; count < 7; count++) await world.send(host, 'private', { bytes: 20_000 });
    await world.backUp(host);
  };
  await world.call(
    host,
    'UPDATE_AND_CREATE_TOPIC',
    topicOf('prices', '+cleanup.policy=COMPACTION'),
  );
  await world.call(host, 'AUTH_CREATE_USER', { username: 'shop' }, { password: 'private' });
  await world.send(host, 'private price', { topic: 'prices', properties: 'KEYS\u0001a\u0002' });
  await fill();
  await expire();
  await fill();
  return {
    world,
    host,
    mount,
    expire,
    keyIds: () => [...new Set(bucket.keys().map(keyIdOfObject))],
    hasPlainText: () => [...bucket.objects.values()].some(({ bytes }) => bytes.includes('private')),
    async restored(untilMs?: number, copy = world.newHost()): Promise<string[]> {
      await world.startAlone([...world.restoring(untilMs), ENCRYPTING], copy);
      expect(await world.bodiesOf(copy, 'prices')).toEqual(['private price']);
      return world.bodiesOf(copy).finally(() => copy.kill());
    },
    async letBackupsExpire(): Promise<void> {
      await world.configure([host], ['backupSchedule=0 0 * * *']);
      for (let round = 0; round < 2; round++) {
        world.age(host, 40 * 86_400_000);
        await simulation.run(3000);
      }
    },
  };
}

test.each([
  ['plain text to a key', 'none', ONE],
  ['one key to another', ONE, TWO],
  ['a key to plain text', ONE, 'none'],
])('a change from %s leaves no gap, and shares no object', async (_, old, next) => {
  const { world, host, ...it } = await start(old);
  expect(it.hasPlainText()).toBe(old === 'none');
  const bucket = world.bucket.openedBy('owner', world.newHost().boot().clock);
  const prune = async () =>
    world.simulation.settle(removeWithKey(bucket, ORIGIN, await world.backups(), idOf(old)));
  await expect(prune()).rejects.toThrow('the last one needs it');
  await world.send(host, 'between');
  const [bodies, untilMs] = [await world.bodiesOf(host), world.nowMs];
  await it.mount(next, old);
  await it.expire();
  await world.send(host, 'after');
  await world.backUp(host);
  await world.backUp(host);
  const backups = await world.backups();
  expect(windowsOf(backups)).toHaveLength(1);
  expect(backups.at(-1)?.addedBytes).toBeLessThan(10_000);
  expect(await it.restored(untilMs)).toEqual(bodies);
  await prune();
  await it.mount(next);
  expect([it.keyIds(), it.hasPlainText()]).toEqual([[idOf(next)], next === 'none']);
  expect(await it.restored()).toEqual(await world.bodiesOf(host));
});

test('an old key is needed until the retention has removed its objects', async () => {
  const { world, host, ...it } = await start(ONE);
  const needed = async () => (await world.infoOf(host)).get('encryptionKeysOfBackups');
  await it.mount(TWO, ONE);
  await world.backUp(host);
  expect(await needed()).toContain(idOf(ONE));
  await it.letBackupsExpire();
  expect([await needed(), ...it.keyIds()]).toEqual([idOf(TWO), idOf(TWO)]);
});

test('without the key of backups that look like a lost disk, a restore needs a time or `lost`', async () => {
  const { world, host, ...it } = await start(ONE);
  const { objects } = world.bucket;
  const unseen = [...objects];
  objects.clear();
  await world.backUp(host);
  for (const [key, object] of unseen) objects.set(key, object);
  await it.mount(TWO, ONE);
  await world.backUp(host);
  await it.mount(TWO);
  await expect(it.restored()).rejects.toThrow('Name a time with `until`');
  const bodies = await world.bodiesOf(host);
  expect(await it.restored((await world.backups()).at(-1)?.timeMs)).toEqual(bodies);
  await it.mount(TWO, `lost ${idOf(ONE)}`);
  expect(await it.restored()).toEqual(bodies);
});

test('a wrong key, and an object that is cut or under another name, leave no store', async () => {
  const { world, ...it } = await start(ONE);
  const [{ objects }, copy] = [world.bucket, world.newHost()];
  // A running broker would take a new backup with the other key.
  world.bucket.refuses = (verb) => verb === 'write';
  await it.mount(TWO);
  await expect(it.restored(undefined, copy)).rejects.toThrow(
    `is encrypted with the key ${idOf(ONE)}, but ${KEY_PATH} has only ${idOf(TWO)}`,
  );
  await it.mount(ONE);
  const other = objects.get(world.bucket.keys('/log/')[0] ?? '')?.bytes as Buffer;
  for (const kind of ['/log/', '/compacted/', '/backups/']) {
    const object = objects.get(world.bucket.keys(kind).at(-1) ?? '') as { bytes: Buffer };
    const { bytes } = object;
    for (const wrong of [bytes.subarray(0, -1), other]) {
      object.bytes = wrong;
      await expect(it.restored(undefined, copy)).rejects.toThrow('is damaged');
    }
    object.bytes = bytes;
  }
  expect(copy.filesIn(STORE)).toEqual([]);
  expect(await it.restored(undefined, copy)).toContain('private');
});

test('a broker with keys restores a plain backup only if its key file allows that', async () => {
  const it = await start('none');
  await it.mount(ONE);
  await expect(it.restored()).rejects.toThrow('is not encrypted. If you expect that, add the line');
});

test.each([
  [false, /^$/],
  [true, /switch off backupPruning/],
])('backups go on in a locked bucket, with backupPruning=%s', async (prunes, failure) => {
  const { world, host, ...it } = await start(ONE, [`backupPruning=${prunes}`]);
  let interruptions = 1;
  world.bucket.refuses = (verb, name) => {
    if (verb !== 'write') return verb === 'remove';
    return world.bucket.objects.has(name) || (name.endsWith('.json') && interruptions-- > 0);
  };
  await it.expire();
  await world.backUp(host);
  await world.send(host, 'last');
  await it.letBackupsExpire();
  expect((await world.infoOf(host)).get('backupFailure') ?? '').toMatch(failure);
  expect(await it.restored()).toContain('last');
});

test('a broker that has lost its option takes no plain backup', async () => {
  const { world, host, ...it } = await start(ONE);
  await world.call(host, 'AUTH_DELETE_USER', { username: 'shop' });
  host.kill();
  await world.startAlone(BACKED_UP, host);
  await world.askForBackup(host);
  await world.simulation.run(5000);
  expect((await world.infoOf(host)).get('backupFailure')).toContain('no key file is named');
  expect(it.keyIds()).toEqual([idOf(ONE)]);
});

test('a dropped key is reported until it is given up, and a backup without it follows at once', async () => {
  const { world, host, ...it } = await start(ONE);
  const droppedMs = world.nowMs;
  await it.mount(TWO);
  await world.simulation.run(10_000);
  const [info, backups] = [await world.infoOf(host), await world.backups()];
  expect(info.get('backupFailure')).toContain(`need the key ${idOf(ONE)}`);
  expect(Number(info.get('backupFromTimestamp'))).toBeGreaterThan(droppedMs);
  expect(await it.restored()).toContain('private');
  await it.mount(TWO, `lost ${idOf(ONE)}`);
  await world.simulation.run(40_000);
  expect((await world.infoOf(host)).has('backupFailure')).toBe(false);
  expect(await world.backups()).toEqual(backups);
});

test('a key that passwords had only between two backups is needed, also after a restart', async () => {
  const { world, host, ...it } = await start(ONE);
  const needed = async () => (await world.infoOf(host)).get('encryptionKeysOfBackups');
  await it.mount(TWO, ONE);
  await it.mount(keyLine(3), TWO, ONE);
  expect(await needed()).toContain(idOf(TWO));
  await world.simulation.run(5000);
  host.kill();
  await world.startAlone([...BACKED_UP, ENCRYPTING], host);
  await world.simulation.run(3000);
  expect(await needed()).toContain(idOf(TWO));
});

test('a new group without a key file adds no plain backup to those of an encrypting cluster', async () => {
  const { world, keyIds } = await start(ONE);
  const other = await world.startAlone([...BACKED_UP, 'brokerName=other']);
  await world.simulation.run(5000);
  expect((await world.infoOf(other)).get('backupFailure')).toContain('no key file is named');
  expect(keyIds()).toEqual([idOf(ONE)]);
  await world.backUp(await world.startAlone([...BACKED_UP, 'backupId=two']));
});

test.each(['is not finished', 'cannot be listed for a while'])(
  'a new group without a key file writes nothing while the first encrypted backup %s',
  async (situation) => {
    const { world, host, keyIds } = await start(ONE);
    const { bucket } = world;
    host.kill();
    if (situation === 'is not finished') {
      for (const key of bucket.keys('/backups/')) bucket.objects.delete(key);
    } else bucket.refuses = (_verb, key) => key === 'DefaultCluster/backups/';
    await world.startAlone([...BACKED_UP, 'brokerName=other']);
    await world.simulation.run(5000);
    expect(keyIds()).toEqual([idOf(ONE)]);
  },
);
