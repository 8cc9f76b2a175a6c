/** Clusters that share a folder by mistake never remove each other's backups. */
import { expect, test } from 'vitest';
import { BACKED_UP, BackupWorld } from '../../../test/s3/backup-world.ts';
import { topicOf } from '../../../test/simulation/life/group-client.ts';
import type { Host } from '../../../test/simulation/mod.ts';
import { ENCRYPTING, KEY_PATH, keyLine } from '../../../test/stores/keys.ts';

const DAY_MS = 86_400_000;
const EAGER = [...BACKED_UP, 'backupRetentionDays=1', 'backupSchedule=0 0 * * *'];
const NAMES = 'namesrvAddr=names:9876';

/** The broker of these backups is stopped. */
async function backedUp(settings: readonly string[] = []) {
  const world = new BackupWorld();
  world.simulation.mounted.set(KEY_PATH, () => keyLine(1));
  const host = await world.startAlone([...BACKED_UP, ...settings]);
  for (const body of ['first', 'second']) {
    await world.send(host, body);
    await world.backUp(host);
  }
  await world.simulation.settle(world.aloneOn(host).close());
  return { host, keys: world.bucket.keys(), world };
}

async function passDays(world: BackupWorld, host: Host, ...steps: readonly number[]) {
  for (const days of steps) {
    world.age(host, days * DAY_MS);
    await world.simulation.run(35_000);
  }
}

const SECONDS = ['the options', 'the store'];

function hostWith(copied: string, world: BackupWorld, original: Host): Host {
  const host = world.newHost();
  if (copied === 'the store') host.replaceDisk(original.snapshot());
  return host;
}

test.each(SECONDS)('a cluster with a copy of %s writes and removes nothing', async (copied) => {
  const { host, keys, world } = await backedUp();
  const second = await world.startAlone(EAGER, hostWith(copied, world, host));
  await passDays(world, second, 10, 10);
  expect(world.bucket.keys()).toEqual(keys);
  const info = await world.infoOf(second);
  expect(info.get('backupFailure')).toMatch(/another cluster.*backupId/);
  expect(info.has('backupLastTimestamp')).toBe(false);
});

test('a cluster that cannot read the backups needs a common past with them', async () => {
  const { keys, world } = await backedUp([ENCRYPTING]);
  world.simulation.mounted.set(KEY_PATH, () => keyLine(2));
  const second = await world.startAlone([...EAGER, ENCRYPTING]);
  await passDays(world, second, 10, 10);
  expect(world.bucket.keys()).toEqual(keys);
  expect((await world.infoOf(second)).get('backupFailure')).toContain('another log');
});

test.each(SECONDS)(
  'a broker with the same name servers and a copy of %s takes backups, and prunes after a week',
  async (copied) => {
    const { host, keys, world } = await backedUp([NAMES]);
    const second = await world.startAlone([...EAGER, NAMES], hostWith(copied, world, host));
    await passDays(world, second, 2, 2, 2);
    expect(world.bucket.keys()).toEqual(expect.arrayContaining(keys));
    expect((await world.backups()).length).toBeGreaterThan(4);
    await passDays(world, second, 4);
    expect(await world.backups()).toHaveLength(2);
  },
);

test('a second log with the same name servers is refused once the first has shown that it runs', async () => {
  const { host, world } = await backedUp([NAMES]);
  const second = await world.startAlone([...BACKED_UP, NAMES]);
  await world.backUp(second);
  await world.startAlone([...BACKED_UP, NAMES], host);
  await world.infoOf(host).catch(() => undefined);
  await world.backUp(host);
  await world.askForBackup(second);
  await world.simulation.run(5000);
  expect((await world.infoOf(second)).get('backupFailure')).toContain('another cluster that runs');
  await world.backUp(host);
  expect((await world.backups()).map(({ followsMs }) => followsMs > 0).slice(2)).toEqual([
    false,
    false,
    true,
  ]);
});

test('a store that gets a new address every few days still prunes', async () => {
  let { host, world } = await backedUp([...EAGER, NAMES]);
  for (const controller of world.controllers) controller.kill();
  for (let move = 0; move < 5; move++) {
    const next = hostWith('the store', world, host);
    host.kill();
    host = await world.startAlone([...EAGER, NAMES], next);
    await world.simulation.run(2000);
    host.pause(2 * DAY_MS);
    await world.simulation.run(2 * DAY_MS + 35_000);
    await world.simulation.settle(world.aloneOn(host).close());
  }
  expect(await world.backups()).toHaveLength(2);
});

test.each(['/backups/', '/compacted/'])(
  'a backup does not depend on a broken object in %s',
  async (folder) => {
    const world = new BackupWorld();
    const host = await world.startAlone([...BACKED_UP, 'fileReservedTime=0']);
    await world.call(
      host,
      'UPDATE_AND_CREATE_TOPIC',
      topicOf('prices', '+cleanup.policy=COMPACTION'),
    );
    await world.send(host, 'price', { topic: 'prices', properties: 'KEYS\u0001a\u0002' });
    for (let count = 0; count < 8; count++) await world.send(host, 'filler', { bytes: 20_000 });
    await world.backUp(host);
    await world.simulation.run(30_000);
    await world.call(host, 'DELETE_EXPIRED_COMMITLOG', {});
    await world.backUp(host);
    const { objects } = world.bucket;
    const key = world.bucket.keys(folder).at(-1) ?? '';
    expect(objects.get(key)?.bytes.fill(0)).toBeDefined();
    if (folder === '/compacted/') objects.delete(key);
    await world.backUp(host);
    const restored = await world.startAlone(world.restoring());
    expect(await world.bodiesOf(restored, 'prices')).toEqual(['price']);
  },
);
