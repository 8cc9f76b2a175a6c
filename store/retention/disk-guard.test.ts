import { expect, test } from 'vitest';
import { Simulation } from '../../test/simulation/mod.ts';
import type { LogFolders } from '../files/log-folders.ts';
import { DiskGuard } from './disk-guard.ts';

const LEVELS = { cleanRatio: 0.75, cleanForciblyRatio: 0.85, refuseRatio: 0.9 };
const DISKS = new Map([
  ['/small', { totalBytes: 100, freeBytes: 15 }],
  ['/large', { totalBytes: 1000, freeBytes: 1000 }],
]);

test.each([[['/large']], [['/small', '/large']]])(
  'a full disk takes no room from another: the log in %j',
  (writable) => {
    const runtime = new Simulation(1).host('broker').boot();
    Object.assign(runtime.disk, { exists: () => true, space: (path: string) => DISKS.get(path) });
    const folders = { log: '/large', queues: '/large', index: '/small' };
    const room = new DiskGuard(runtime, folders, LEVELS, {
      writable,
    } as unknown as LogFolders).measureRoom();
    expect(room.log.freeBytes).toBeCloseTo(820);
    expect(room.entries.freeBytes).toBeCloseTo(2);
  },
);

test('while the oldest file must stay, only its own moves get the room that is kept for it', () => {
  const runtime = new Simulation(1).host('broker').boot();
  const space = { totalBytes: 1000, freeBytes: 0 };
  Object.assign(runtime.disk, { exists: () => true, space: () => space });
  const guard = new DiskGuard(runtime, { log: '/', queues: '/', index: '/' }, LEVELS);
  guard.log = { appendedEnd: 900, writtenEnd: 900, segments: { fileBytes: 50, starts: [0, 50] } };
  const takenAt = (freeBytes: number) => {
    space.freeBytes = freeBytes;
    guard.check();
    return [
      guard.takesCopy({ originalOffset: 49, purpose: 'move' }),
      guard.takesCopy({ originalOffset: 50, purpose: 'move' }),
      guard.takesCopy({ originalOffset: 49, purpose: 'retry' }),
    ];
  };
  expect(takenAt(70)).toEqual([true, false, false]);
  expect(takenAt(30)).toEqual([false, false, false]);
});
