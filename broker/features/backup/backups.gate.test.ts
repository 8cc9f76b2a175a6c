/** Brokers take backups in a bucket; see `restoring.gate.test.ts` for what comes back from there. */
import { expect, test } from 'vitest';
import { metricsPageOf } from '../../../test/fakes/metrics-page.ts';
import { BACKED_UP, BackupWorld } from '../../../test/s3/backup-world.ts';
import type { Host } from '../../../test/simulation/mod.ts';
import { windowsOf } from './coverage.ts';

const DAY_MS = 86_400_000;

async function fill(world: BackupWorld, host: Host, name: string, count = 10): Promise<string[]> {
  const bodies = Array.from({ length: count }, (_, number) => `${name} ${number}`);
  for (const body of bodies) await world.send(host, body, { bytes: 20_000 });
  return bodies;
}

async function groupOfThree(): Promise<BackupWorld> {
  const world = new BackupWorld();
  world.grow(3);
  await world.heal();
  await world.backUp(...world.brokers);
  return world;
}

/** No part of the log was written twice, under whatever name. */
function expectNoRepeats({ bucket }: BackupWorld): void {
  const parts = bucket.writes.filter(({ key }) => key.includes('/log/'));
  const ranges = parts.map(({ key }) => key.split('/').at(-1)?.split('_').map(Number) ?? []);
  expect(ranges.slice(1).map(([start]) => start)).toEqual(
    ranges.slice(0, -1).map(([, end]) => end),
  );
}

async function expireOn(world: BackupWorld, host: Host): Promise<number> {
  await world.configure([host], ['fileReservedTime=0']);
  await world.simulation.run(30_000);
  await world.call(host, 'DELETE_EXPIRED_COMMITLOG', {});
  await world.simulation.run(1000);
  return Number((await world.infoOf(host)).get('commitLogMinOffset'));
}

test('a replica takes the backups, and another one goes on after a failover', async () => {
  const world = await groupOfThree();
  const writersOf = async (name: string) => {
    const from = world.bucket.writes.length;
    const bodies = await fill(world, world.master, name);
    await world.backUp(...world.brokers.filter(({ isRunning }) => isRunning));
    return { bodies, writers: [...new Set(world.bucket.writes.slice(from).map(({ by }) => by))] };
  };
  const first = await writersOf('first');
  const writer = world.replicas().find(({ name }) => name === first.writers[0]) as Host;
  expect(first.writers).toEqual([writer.name]);
  const former = world.master;
  await world.handOverTo(writer);
  former.kill();
  await world.simulation.run(10_000);
  const second = await writersOf('second');
  const third = world.replicas().filter((host) => host !== former);
  expect(second.writers).toEqual(third.map(({ name }) => name));
  expectNoRepeats(world);
  expect(windowsOf(await world.backups())).toHaveLength(1);
  const copy = await world.startAlone(world.restoring());
  expect(await world.bodiesOf(copy)).toEqual([...first.bodies, ...second.bodies]);
});

test('the first backup of a restored group is taken once, by the replica that joins', async () => {
  const world = new BackupWorld();
  const host = await world.startAlone(BACKED_UP);
  await fill(world, host, 'first');
  await world.backUp(host);
  const from = world.bucket.writes.length;
  world.groupSettings = [...BACKED_UP, ...world.restoring()];
  world.grow(1);
  await world.heal();
  await world.simulation.run(3000);
  world.groupSettings = [...BACKED_UP, 'brokerClusterName=copy'];
  world.grow(2);
  await world.heal();
  await world.simulation.run(20_000);
  const writers = new Set(world.bucket.writes.slice(from).map(({ by }) => by));
  expect([...writers]).toEqual(world.replicas().map(({ name }) => name));
  expect(world.bucket.keys('copy/backups/')).toHaveLength(1);
});

test('a backup that another one has overtaken leaves no manifest, and so no gap', async () => {
  const world = new BackupWorld();
  const host = await world.startAlone([...BACKED_UP, 'backupSuspended=true']);
  await world.backUp(host);
  const overtaking = [...world.bucket.objects];
  world.bucket.objects.clear();
  await fill(world, host, 'first');
  world.bucket.refuses = (verb) => {
    if (verb !== 'write') return false;
    for (const [key, object] of overtaking) world.bucket.objects.set(key, object);
    return false;
  };
  await world.backUp(host);
  expect(await world.backups()).toHaveLength(2);
  expect(windowsOf(await world.backups())).toHaveLength(1);
});

test('a master without replicas takes no backup of what is not confirmed', async () => {
  const world = await groupOfThree();
  const before = await world.backups();
  for (const host of world.replicas()) host.kill();
  await expect(world.send(world.master, 'unconfirmed')).rejects.toThrow('refuses');
  await world.askForBackup(world.master);
  await world.simulation.run(60_000);
  expect((await world.infoOf(world.master)).get('backupFailure')).toContain('too few brokers');
  expect(await world.backups()).toEqual(before);
  await world.heal();
  await world.backUp(...world.brokers);
  await world.simulation.run(60_000);
  expect((await world.infoOf(world.master)).has('backupFailure')).toBe(false);
});

test('a replica that keeps older files continues the backups of one that has removed them', async () => {
  const world = await groupOfThree();
  await fill(world, world.master, 'old');
  await world.backUp(...world.brokers);
  const writer = world.brokers.find(({ name }) => name === world.bucket.writes.at(-1)?.by) as Host;
  await world.simulation.run(11_000);
  world.brokerOn(writer)?.store.retention.removeBefore(Number.POSITIVE_INFINITY);
  await world.backUp(...world.brokers);
  await world.handOverTo(writer);
  await world.backUp(...world.brokers);
  expectNoRepeats(world);
  expect((await world.backups()).at(-1)?.start).toBeGreaterThan(0);
});

test('backups follow the schedule, also after a restart, and their age is a metric', async () => {
  const world = new BackupWorld();
  world.groupSettings = [...BACKED_UP, 'backupSchedule=*/20 * * * * *'];
  world.grow(3);
  await world.heal();
  await world.simulation.run(45_000);
  await world.restartInTurn();
  await world.simulation.run(45_000);
  const slots = (await world.backups()).map(({ timeMs }) => Math.floor(timeMs / 20_000));
  expect(slots).toEqual(slots.map((_, index) => (slots[0] ?? 0) + index));
  expect(slots.length).toBeGreaterThan(4);
  const valueOf = (name: string): number => {
    const registry = world.brokerOn(world.master)?.registry;
    const page = registry === undefined ? '' : metricsPageOf(registry);
    return Number(new RegExp(`^gantry_backup_${name}\\S* (\\S+)`, 'm').exec(page)?.[1]);
  };
  expect(valueOf('age_seconds')).toBeLessThan(25);
  world.bucket.refuses = () => true;
  await world.simulation.run(100_000);
  expect(valueOf('age_seconds')).toBeGreaterThan(100);
  expect(valueOf('overdue_seconds')).toBeGreaterThan(79);
  expect(valueOf('failures_total')).toBeGreaterThan(0);
});

test('an interrupted backup does not count, and the next one uses its parts', async () => {
  const world = new BackupWorld();
  const host = await world.startAlone(BACKED_UP);
  const first = await fill(world, host, 'first');
  await world.backUp(host);
  const second = await fill(world, host, 'second', 20);
  const allowed = world.bucket.writes.length + 3;
  world.bucket.refuses = (verb) => verb === 'write' && world.bucket.writes.length >= allowed;
  await world.askForBackup(host);
  await world.simulation.run(5000);
  expect((await world.infoOf(host)).get('backupFailure')).toBe('Cannot write: the bucket is away');
  expect(await world.bodiesOf(await world.startAlone(world.restoring()))).toEqual(first);
  host.kill();
  world.bucket.refuses = () => false;
  await world.backUp(await world.startAlone(BACKED_UP, host));
  expectNoRepeats(world);
  const copy = await world.startAlone(world.restoring());
  expect(await world.bodiesOf(copy)).toEqual([...first, ...second]);
});

test('attempts that the bucket refuses share one snapshot', async () => {
  const world = new BackupWorld();
  const host = await world.startAlone(BACKED_UP);
  const bodies = await fill(world, host, 'first');
  world.bucket.refuses = (verb) => verb === 'write';
  const logEnd = async () => Number((await world.infoOf(host)).get('commitLogMaxOffset'));
  const askedMs = await world.askForBackup(host);
  await world.simulation.run(3000);
  const end = await logEnd();
  await world.simulation.run(120_000);
  expect(await logEnd()).toBe(end);
  world.bucket.refuses = () => false;
  await world.simulation.run(40_000);
  expect(Number((await world.infoOf(host)).get('backupLastTimestamp'))).toBeGreaterThan(askedMs);
  expect(await world.bodiesOf(await world.startAlone(world.restoring()))).toEqual(bodies);
});

test('expired files wait for their backup; if they are gone, the gap is shown', async () => {
  const world = new BackupWorld();
  const host = await world.startAlone(BACKED_UP);
  await world.backUp(host);
  await fill(world, host, 'lost');
  const gapMs = world.nowMs;
  expect(await expireOn(world, host)).toBe(0);
  await world.configure([host], ['backupSuspended=true']);
  expect(await expireOn(world, host)).toBeGreaterThan(0);
  await world.send(host, 'kept');
  await world.backUp(host);
  const info = await world.infoOf(host);
  expect(Number(info.get('backupGapTimestamp'))).toBeLessThan(gapMs);
  expect(Number(info.get('backupFromTimestamp'))).toBeGreaterThan(gapMs);
  await expect(world.startAlone(world.restoring(gapMs))).rejects.toThrow(/not cover .* and /);
  const copy = await world.startAlone(world.restoring());
  expect(await world.bodiesOf(copy)).toEqual(await world.bodiesOf(host));
});

test('a log that has lost its end makes a branch, and both can be restored', async () => {
  const world = new BackupWorld();
  const host = await world.startAlone(BACKED_UP);
  const shared = await fill(world, host, 'shared');
  await world.backUp(host);
  host.kill();
  const older = host.snapshot();
  const lost = await fill(world, await world.startAlone(BACKED_UP, host), 'lost');
  await world.backUp(host);
  const lostMs = (await world.backups()).at(-1)?.timeMs;
  host.kill();
  host.replaceDisk(older);
  const next = await fill(world, await world.startAlone(BACKED_UP, host), 'next', 15);
  await world.backUp(host);
  const branch = (await world.backups()).at(-1);
  expect(branch).toMatchObject({ followsMs: 0, start: 0 });
  expect(branch?.addedBytes).toBeLessThan((next.length + shared.length / 2) * 20_000);
  const restored = async (untilMs?: number) =>
    world.bodiesOf(await world.startAlone(world.restoring(untilMs)));
  expect(await restored(lostMs)).toEqual([...shared, ...lost]);
  expect(await restored(branch?.timeMs)).toEqual([...shared, ...next]);
});

test('retention frees the bucket, and leaves a cluster of the same name alone', async () => {
  const world = new BackupWorld();
  const other = await world.startAlone([...BACKED_UP, 'backupId=other']);
  await world.backUp(other);
  other.kill();
  const others = world.bucket.keys('/other/');
  const host = await world.startAlone([...BACKED_UP, 'backupRetentionDays=1']);
  const backUpDaysLater = async (days: number): Promise<void> => {
    world.age(host, days * DAY_MS);
    const requestedAt = new Date(world.nowMs + host.wallClock.offsetMs).toISOString();
    await world.configure([host], [`backupRequestedAt=${requestedAt}`]);
    await world.simulation.run(40_000);
  };
  await fill(world, host, 'old');
  await world.backUp(host);
  const [oldest = ''] = world.bucket.keys('/log/one/');
  await expireOn(world, host);
  await backUpDaysLater(2);
  expect(world.bucket.objects.has(oldest)).toBe(true);
  await backUpDaysLater(2);
  expect(world.bucket.objects.has(oldest)).toBe(false);
  expect(world.bucket.keys('/backups/one/')).toHaveLength(2);
  expect(world.bucket.keys('/other/')).toEqual(others);
  await expect(world.startAlone(world.restoring())).rejects.toThrow(/name the id .*other \(/);
  const copy = await world.startAlone([...world.restoring(), 'restoreId=one']);
  expect(await world.bodiesOf(copy)).toEqual(await world.bodiesOf(host));
});

test('a clock that jumps ahead removes no backup', async () => {
  const world = new BackupWorld();
  const host = await world.startAlone([...BACKED_UP, 'backupRetentionDays=1']);
  for (let count = 0; count < 2; count++) await world.backUp(host);
  await world.configure([host], ['backupSchedule=0 0 * * *']);
  host.jumpClock(40 * DAY_MS);
  await world.simulation.run(10_000);
  expect(await world.backups()).toHaveLength(3);
});

test('a part that has gone from the bucket is written again', async () => {
  const world = new BackupWorld();
  const host = await world.startAlone(BACKED_UP);
  const bodies = await fill(world, host, 'first');
  await world.backUp(host);
  world.bucket.objects.delete(world.bucket.keys('/log/')[1] ?? '');
  await expect(
    world.startAlone(world.restoring((await world.backups()).at(-1)?.timeMs)),
  ).rejects.toThrow('an object is missing');
  await world.backUp(host);
  expect(
    await world.bodiesOf(
      await world.startAlone(world.restoring((await world.backups()).at(-1)?.timeMs)),
    ),
  ).toEqual(bodies);
});

test.each([[[4, 0, 0]], [[0, 4, 0, 0]], [[0, -4, -4, 0]], [[40, -4, 4, 0]]])(
  'backups keep their schedule and order while the clock is wrong by %j days',
  async (errors) => {
    const world = new BackupWorld();
    const host = world.newHost();
    host.wallClock.offsetMs = (errors[0] ?? 0) * DAY_MS;
    const schedule = ['backupSchedule=*/4 * * * * *', 'backupRetentionDays=1'];
    await world.startAlone([...BACKED_UP, ...schedule], host);
    for (const days of errors) {
      host.wallClock.offsetMs = days * DAY_MS;
      const before = await world.backups();
      await world.send(host, `${days}`);
      await world.simulation.run(8000);
      const after = await world.backups();
      expect(after.slice(0, before.length)).toEqual(before);
      expect(after.length - before.length).toBeOneOf([1, 2, 3]);
      expect(windowsOf(after)).toHaveLength(1);
    }
    const copy = await world.startAlone(world.restoring());
    expect(await world.bodiesOf(copy)).toEqual(errors.map(String));
  },
);

test('a restart does not make a backup from the future count as new', async () => {
  const world = new BackupWorld();
  const host = world.newHost();
  host.wallClock.offsetMs = DAY_MS;
  await world.backUp(await world.startAlone(BACKED_UP, host));
  host.kill();
  host.wallClock.offsetMs = 0;
  for (const object of world.bucket.objects.values()) object.writtenMs -= DAY_MS;
  await world.simulation.run(2000);
  const request = `backupRequestedAt=${new Date(world.nowMs).toISOString()}`;
  await world.startAlone([...BACKED_UP, request], host);
  await world.simulation.run(5000);
  expect(await world.backups()).toHaveLength(2);
});

test('a disk that is lost after a backup from the future is noticed', async () => {
  const world = new BackupWorld();
  const host = world.newHost();
  host.wallClock.offsetMs = DAY_MS;
  await world.backUp(await world.startAlone(BACKED_UP, host));
  host.kill();
  host.replaceDisk(world.newHost().snapshot());
  host.wallClock.offsetMs = 0;
  await world.startAlone([...BACKED_UP, 'backupSchedule=* * * * * *'], host);
  await world.simulation.run(4000);
  await expect(world.startAlone(world.restoring())).rejects.toThrow('Name a time with `until`');
});

test('a broker without backups shows nothing of them, and calls no bucket', async () => {
  const world = new BackupWorld();
  let calls = 0;
  world.bucket.refuses = () => ++calls < 0;
  const host = await world.startAlone([]);
  await world.simulation.run(5000);
  expect([...(await world.infoOf(host)).keys()].join()).not.toContain('backup');
  expect(calls).toBe(0);
});
