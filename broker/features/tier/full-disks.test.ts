/** Only an upload frees a full disk, so an upload must need no room and little time. */
import { expect, test } from 'vitest';
import { isAtLeast } from '../../../test/levels/level.ts';
import { TIERED, TierWorld } from '../../../test/s3/tier-world.ts';

const MIB = 1024 * 1024;

/** The sends leave no time for a periodic check of the disk. Resolves with the number of uploads. */
async function fillAndRecover(diskBytes: number, fileBytes: number, settings: string[]) {
  const world = new TierWorld();
  for (const controller of world.controllers) controller.kill();
  const host = world.simulation.host('small', { diskBytes });
  const sizes = [`mappedFileSizeCommitLog=${fileBytes}`, `maxMessageSize=${fileBytes / 8}`];
  await world.startAlone([...TIERED, ...sizes, ...settings], host);
  world.bucket.refuses = () => true;
  await expect(world.fill(host, 2000, 'orders', Math.floor(fileBytes / 40))).rejects.toThrow(
    /refuses/,
  );
  world.bucket.refuses = () => false;
  await world.shorten(host);
  await world.fill(host, 3);
  expect(await world.readAll(host)).toEqual(world.sent);
  return Number((await world.infoOf(host)).get('tierFiles'));
}

/** Three files are 36 % of the large disk. */
const LEVELS = ['diskSpaceWarningLevelRatio=38', 'diskSpaceCleanForciblyRatio=30'];
const DISKS = [
  { what: 'no room to sort a file', diskMiB: 5, fileMiB: 1, settings: [], uploads: 4 },
  // Three files, each in two parts, which a hand-over seldom interrupts.
  { what: 'large files', diskMiB: 400, fileMiB: 48, settings: LEVELS, uploads: 6 },
];

test.each(isAtLeast('release') ? DISKS : DISKS.slice(0, 1))(
  'a disk that has filled at once takes messages again, with $what',
  async ({ diskMiB, fileMiB, settings, uploads }) => {
    expect(await fillAndRecover(diskMiB * MIB, fileMiB * MIB, settings)).toBe(uploads);
  },
);
