import { expect, test } from 'vitest';
import { Simulation } from '../../simulation/mod.ts';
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
