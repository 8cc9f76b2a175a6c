import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { RetentionFacts } from '../../../../admin/mod.ts';
import { describeRestoreRoom } from '../../../../admin/mod.ts';
import { groupObjects, requireBytes } from '../../../../manifest/mod.ts';
import type { ClaimFacts } from '../../core/claim-facts.ts';
import { exampleClaim } from '../../core/fixtures/facts.ts';
import { NO_REFUSALS } from '../../core/refusals.ts';
import {
  exampleFacts,
  exampleGroup,
  exampleKeys,
  exampleObserved,
  exampleSet,
} from '../fixtures/observed.ts';
import { type Group, reconciled } from '../fixtures/replicated.ts';
import { plan } from '../plan.ts';
import { findGrownSize } from './growth.ts';
import { growthConditions } from './status.ts';

const GIB = 2 ** 30;
const HOUR_MS = 3_600_000;
const GROWING = { storage: { size: '20Gi', autoGrow: { maxSize: '100Gi' } } };

interface Volume extends Partial<RetentionFacts> {
  readonly requested?: number;
  readonly capacity?: number;
  readonly claim?: Partial<ClaimFacts>;
}

/** Brokers with these volumes, in GiB. The first is the master. */
function membersWith(volumes: readonly Volume[], index = 0) {
  return volumes.map(({ requested = 20, capacity = requested, claim, ...disk }, at) => {
    const sizes = { requestedBytes: requested * GIB, capacityBytes: capacity * GIB };
    const retention = { refuseRatio: 0.9, removals: [], totalBytes: capacity * GIB, ...disk };
    const name = `data-it-${index}-${at}`;
    return {
      facts: exampleFacts({ retention }),
      claims: [exampleClaim(`it-${index}`, { name, ...sizes, ...claim })],
    };
  });
}

function groupWith(volumes: readonly Volume[], template = 20, index = 0): Group {
  const members = membersWith(volumes, index);
  const resources = { requests: { storage: String(template * GIB) } };
  const spec = { accessModes: ['ReadWriteOnce'], resources };
  return { members, set: { claimTemplates: [{ metadata: { name: 'data' }, spec }] } };
}

function requestOf({ volumes: { change } }: Pick<ReturnType<typeof reconciled>, 'volumes'>) {
  const spec = change?.spec as { resources: { requests: { storage: string } } } | undefined;
  return change && { claim: change.claim, size: spec?.resources.requests.storage ?? '' };
}

const soon = (hours: number, bytesPerSecond = 0) => ({
  forecast: { fullInMs: hours * HOUR_MS, bytesPerSecond },
});

test.each<[string, Volume, string | undefined]>([
  ['stays level', { usedRatio: 0.75, ...soon(Infinity) }, undefined],
  ['gets a burst while it is nearly empty', { usedRatio: 0.2, ...soon(1, 1e6) }, undefined],
  ['has a day left', { usedRatio: 0.6, ...soon(24) }, undefined],
  ['is full in ten hours', { usedRatio: 0.6, ...soon(10) }, '30Gi'],
  ['fills fast', { usedRatio: 0.6, ...soon(2, GIB / 1200) }, '68Gi'],
  ['fills too fast for the maximum', { usedRatio: 0.6, ...soon(0.1, GIB / 60) }, '100Gi'],
  ['is nearly full without a forecast', { usedRatio: 0.81 }, '30Gi'],
  ['would cut the retention short', { usedRatio: 0.81, ...soon(Infinity) }, '30Gi'],
  ['is a folder on a large disk', { usedRatio: 0.85, totalBytes: 500 * GIB }, undefined],
  [
    'has a file system from before its last step',
    { usedRatio: 0.85, totalBytes: 13 * GIB },
    undefined,
  ],
])('a volume that %s', (_, volume, size) => {
  expect(requestOf(reconciled([groupWith([volume, {}, {}])], GROWING))?.size).toBe(size);
});

test('a need of one replica is a step for all, and the others follow a step that has begun', () => {
  const next = (...volumes: Volume[]) => requestOf(reconciled([groupWith(volumes)], GROWING));
  const short = { usedRatio: 0.85 };
  expect(next({}, {}, short)).toEqual({ claim: 'data-it-0-0', size: '30Gi' });
  expect(next({ requested: 25 }, {}, short)).toEqual({ claim: 'data-it-0-1', size: '25Gi' });
});

test('without autoGrow nothing grows, and no condition speaks of it', () => {
  const set = reconciled([groupWith([{ usedRatio: 0.89 }, {}, {}])]);
  expect(requestOf(set)).toBeUndefined();
  expect(set.condition('VolumesCanGrow')).toBeUndefined();
});

test('a group does not wait for the volumes of another, nor for a claim that is not bound', () => {
  const stuck = { requested: 30, capacity: 20 };
  const unbound = { claim: { phase: 'Pending', capacityBytes: undefined } } as const;
  const groups = [
    groupWith([stuck, stuck, unbound]),
    groupWith([{ usedRatio: 0.85 }, {}, {}], 20, 1),
  ];
  expect(requestOf(reconciled(groups, GROWING))).toEqual({ claim: 'data-it-1-0', size: '30Gi' });
});

test.each([GROWING, {}])('new claims of a grown group get its size, with the spec %j', (spec) => {
  const grown = { requested: 45 };
  const set = reconciled([groupWith([grown, grown, grown], 45)], spec);
  expect(requestOf(set)).toBeUndefined();
  expect(set.volumes.recreate.size).toBe(0);
  const context = { version: '1.2.3', keys: exampleKeys };
  const objects = set.groups.flatMap((shape) =>
    groupObjects(set.brokerSet, { ...shape, claimTemplates: undefined }, context),
  );
  expect(JSON.stringify(objects.at(-1))).toContain('"storage":"45Gi"');
});

test('a volume grows to hold the backup that its broker cannot restore', () => {
  const trouble = { reason: 'CrashLoop', message: describeRestoreRoom(40 * GIB) } as const;
  const members = membersWith([{}]).map(({ claims }) => ({
    claims,
    facts: undefined,
    pod: { trouble },
  }));
  expect(requestOf(reconciled([{ members, master: -1 }], GROWING))?.size).toBe('60Gi');
});

test('a lower maximum takes back a step that has failed', () => {
  const failed = { requested: 90, capacity: 20, claim: { failure: 'too large' } };
  const lower = { storage: { autoGrow: { maxSize: '40Gi' } } };
  expect(requestOf(reconciled([groupWith([failed, failed, failed])], lower))?.size).toBe('40Gi');
});

test('the status says when volumes can grow no more', () => {
  const reasonOf = (volume: Volume) =>
    reconciled([groupWith([volume, volume, volume])], GROWING).condition('VolumesCanGrow')?.reason;
  expect(reasonOf({})).toBe('BelowMaximum');
  expect(reasonOf({ requested: 100 })).toBe('MaximumReached');
  expect(reasonOf({ totalBytes: 500 * GIB })).toBe('NotExpandable');
  expect(reasonOf({ requested: 60, capacity: 20, totalBytes: 60 * GIB })).toBe('BelowMaximum');
});

test('a storage class that cannot expand is shown before the disk needs it, and is not asked', () => {
  const retention = { usedRatio: 0.85, refuseRatio: 0.9, removals: [] };
  const group = exampleGroup(0, { facts: exampleFacts({ retention }) });
  const facts = { brokerSet: exampleSet({ ...GROWING, groups: 1 }), isExpandable: false };
  const idle = exampleObserved([exampleGroup(0)], facts);
  expect(growthConditions(idle, NO_REFUSALS)).toMatchObject([
    { status: 'False', reason: 'NotExpandable' },
  ]);
  expect(requestOf(plan(exampleObserved([group], facts), exampleKeys))).toBeUndefined();
});

test('a storage class that cannot be read is unknown until a step is refused', () => {
  const facts = { brokerSet: exampleSet({ ...GROWING, groups: 1 }), isExpandable: undefined };
  const observed = exampleObserved([exampleGroup(0)], facts);
  const volumes = [{ reason: 'NotExpandable', message: '' }] as const;
  expect(growthConditions(observed, NO_REFUSALS)).toMatchObject([{ status: 'Unknown' }]);
  expect(growthConditions(observed, { ...NO_REFUSALS, volumes })).toMatchObject([
    { status: 'False' },
  ]);
});

/** A disk of a cloud: it grows some time after the request, and at most once in six hours. */
interface CloudDisk {
  requested: number;
  capacity: number;
  fileSystem: number;
  grownHour: number;
}

const anyLife = fc.record({
  gibPerHour: fc.double({ min: 0.05, max: 8, noNaN: true }),
  maxGib: fc.integer({ min: 20, max: 600 }),
  /** The steps of a quarter of an hour in which the master has no forecast, or the operator is down. */
  blind: fc.uniqueArray(fc.nat(191), { maxLength: 2 }),
  hasSlowFileSystem: fc.boolean(),
});

test('at any steady rate, sends are refused only at the maximum, and a group has one size', async () => {
  await fc.assert(
    fc.property(anyLife, ({ blind, gibPerHour, hasSlowFileSystem, maxGib }) => {
      const spec = { storage: { size: '20Gi', autoGrow: { maxSize: `${maxGib}Gi` } } };
      const disks = [0, 1, 2].map(() => ({
        requested: 20,
        capacity: 20,
        fileSystem: 20,
        grownHour: -6,
      }));
      for (let step = 0; step < 192; step++) {
        const [hour, used] = [step / 4, (gibPerHour * step) / 4];
        for (const disk of disks) growInCloud(disk, hour, hasSlowFileSystem);
        const smallest = Math.min(...disks.map(({ fileSystem }) => fileSystem));
        const isRefusing = used > 0.9 * smallest;
        expect(isRefusing && smallest < maxGib).toBe(false);
        if (isRefusing) return;
        if (!blind.includes(step)) operate(disks, { used, gibPerHour }, spec);
        const [size = 0, ...others] = new Set(disks.map(({ requested }) => requested));
        expect(others).toEqual([]);
        // No step is taken twice: the room is at most that for a day and a half, or half as much again.
        expect(size).toBeLessThanOrEqual(
          Math.min(maxGib, Math.max(20, 2 * used + 36 * gibPerHour) + 1),
        );
      }
    }),
    { numRuns: 50 },
  );
});

function growInCloud(disk: CloudDisk, hour: number, hasSlowFileSystem: boolean): void {
  disk.fileSystem = disk.capacity;
  if (disk.requested === disk.capacity) return;
  expect(disk.requested).toBeGreaterThan(disk.capacity);
  expect(hour - disk.grownHour).toBeGreaterThanOrEqual(6);
  Object.assign(disk, { capacity: disk.requested, grownHour: hour });
  if (!hasSlowFileSystem) disk.fileSystem = disk.capacity;
}

const THREE = exampleGroup(0, { brokers: [{}, {}, {}] });

/** Changes one claim in each reconcile, as the operator does, until no claim changes. */
function operate(
  disks: readonly CloudDisk[],
  load: { used: number; gibPerHour: number },
  spec: object,
) {
  const { gibPerHour, used } = load;
  for (let pass = 0; pass <= disks.length; pass++) {
    const volumes = disks.map(({ capacity, fileSystem, requested }, at) => ({
      requested,
      capacity,
      totalBytes: fileSystem * GIB,
      usedRatio: used / fileSystem,
      ...(at === 0 && soon((0.9 * fileSystem - used) / gibPerHour, (gibPerHour * GIB) / 3600)),
    }));
    const members = membersWith(volumes);
    const brokers = THREE.brokers.map((broker, at) => ({ ...broker, ...members[at] }));
    const group = { ...THREE, brokers, facts: members[0]?.facts };
    const size = findGrownSize(group, { brokerSet: exampleSet(spec), isExpandable: true });
    const gib = requireBytes(size ?? '20Gi') / GIB;
    const disk = disks.find(({ requested }) => requested !== gib);
    if (disk === undefined) return;
    disk.requested = gib;
  }
  throw new Error('The operator changes claims on and on');
}
