/** Brokers with a bucket that has versions, but no lifecycle rule. */
import { expect, test } from 'vitest';
import { BACKED_UP } from '../../../test/s3/backup-world.ts';
import { TierWorld } from '../../../test/s3/tier-world.ts';
import type { Host } from '../../../test/simulation/mod.ts';

const DAY_HOURS = 24;

async function start(...settings: string[]) {
  const { world, host } = await TierWorld.alone(settings);
  const hidden = new Map();
  world.bucket.hidden = hidden;
  const hiddenIn = (part: string) => [...hidden.keys()].filter((key: string) => key.includes(part));
  return { world, host, hiddenIn };
}

async function passDays(world: TierWorld, host: Host, days: number): Promise<void> {
  // Until idle connections have closed, because their probes would cost more than all else.
  await world.simulation.run(170_000);
  await world.wait(host, days * DAY_HOURS);
  await world.simulation.run(61_000);
}

test('expired tiered messages go for good after a week, and needed ones never', async () => {
  const { world, host, hiddenIn } = await start();
  await world.fill(host, 20);
  await world.shorten(host);
  await world.setTopic(host, 'kept', '+retention.hours=5000');
  await world.fill(host, 30, 'kept');
  await world.shorten(host);
  await passDays(world, host, 1);
  const expired = hiddenIn('/tier/');
  const needed = world.packs().at(-1) ?? '';
  world.bucket.remove(needed, world.nowMs);
  await passDays(world, host, 5);
  expect([expired.length > 0, hiddenIn('/tier/')]).toEqual([true, [...expired, needed]]);

  world.bucket.refuses = (verb) => verb === 'versions';
  await passDays(world, host, 3);
  expect((await world.infoOf(host)).get('tierVersionsProblem')).toContain('Cannot versions');
  world.bucket.refuses = () => false;
  await passDays(world, host, 1);
  expect(hiddenIn('/tier/')).toEqual([needed]);
  expect((await world.infoOf(host)).has('tierVersionsProblem')).toBe(false);
});

async function startBackups(...settings: string[]) {
  const it = await start('tierEndpoint=', ...BACKED_UP, ...settings);
  const backUpAfter = async (days: number) => {
    await passDays(it.world, it.host, days);
    await it.world.fill(it.host, 10);
    await it.world.backUp(it.host);
    await it.world.shorten(it.host);
  };
  await backUpAfter(0);
  return { ...it, backUpAfter };
}

test('expired backups go for good after a week', async () => {
  const { backUpAfter, hiddenIn } = await startBackups('backupRetentionDays=1');
  for (const days of [8, 2, 2]) await backUpAfter(days);
  const expired = hiddenIn('');
  expect([hiddenIn('/backups/'), hiddenIn('/log/')]).not.toContainEqual([]);
  await backUpAfter(2);
  expect(hiddenIn('')).toEqual(expect.arrayContaining(expired));
  await backUpAfter(8);
  expect(hiddenIn('').filter((key) => expired.includes(key))).toEqual([]);
});

test.each([
  ['within their retention', ['backupRetentionDays=30'], undefined],
  [
    'with backupPruning=false',
    ['backupRetentionDays=1', 'backupPruning=false'],
    expect.stringContaining('only hidden'),
  ],
])('backups that somebody else has hidden stay %s', async (_, settings, problem) => {
  const { backUpAfter, hiddenIn, host, world } = await startBackups(...settings);
  await backUpAfter(8);
  const all = world.bucket.keys();
  for (const key of all) world.bucket.remove(key, world.nowMs);
  for (const days of [2, 8, 8]) await backUpAfter(days);
  expect(hiddenIn('')).toEqual(expect.arrayContaining(all));
  expect((await world.infoOf(host)).get('backupVersionsProblem')).toEqual(problem);
});
