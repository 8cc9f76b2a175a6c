/** A broker's forecast is held against what then happens to its disk. */
import { expect, test } from 'vitest';
import { sendHeader } from '../../../test/fakes/broker-world.ts';
import { FILE_BYTES, SmallDisk } from '../../../test/fakes/small-disk.ts';
import { firstSeed, runsOf } from '../../../test/levels/level.ts';
import { type DiskState, forecastOf, type Sample } from './forecast.ts';

const BODY = Buffer.alloc(20_000, 'x');
const HOUR_MS = 3_600_000;
const ERROR_MAX = 0.15;
const SETTINGS = [
  'fileReservedTime=1',
  'mappedFileSizeConsumeQueue=2000',
  'maxIndexNum=2000',
  'maxHashSlotNum=100',
];

interface Traffic {
  /** The time between two messages. With less than 10 s, an hour of them does not fit on the disk. */
  readonly pauseMs: number;
  /** The share of the messages that the group reads. */
  readonly readShare: number;
  /** Messages that are sent at once before the traffic begins. */
  readonly burst?: number;
  readonly settings?: readonly string[];
}

const KNOWN: Record<string, Traffic & { readonly fills: boolean }> = {
  'a group that has stopped': { pauseMs: 6000, readShare: 0, fills: true },
  'a group that is too slow': { pauseMs: 4000, readShare: 0.4, fills: true },
  'a group that keeps up': { pauseMs: 4000, readShare: 1, fills: false },
  'a retention that fits': { pauseMs: 15_000, readShare: 0, fills: false },
  'a burst that expires too late': { pauseMs: 15_000, readShare: 0, burst: 200, fills: true },
  'a burst that expires in time': { pauseMs: 20_000, readShare: 0, burst: 100, fills: false },
  'a retention that must be kept': {
    pauseMs: 6000,
    readShare: 1,
    settings: ['cleanFileForciblyEnable=false'],
    fills: true,
  },
  'files that go unread': {
    pauseMs: 4000,
    readShare: 0,
    settings: ['cleanFileForciblyEnable=true'],
    fills: false,
  },
};

test.each(Object.entries(KNOWN))('the forecast comes true with %s', (_, traffic) =>
  SmallDisk.run([...SETTINGS, ...(traffic.settings ?? [])], async (disk) => {
    const { error, fills } = await checkForecast(disk, traffic);
    expect(fills).toBe(traffic.fills);
    expect(error).toBeLessThan(ERROR_MAX);
  }),
);

test.each(Array.from({ length: runsOf(2) }, (_, index) => firstSeed + index))(
  'the forecast comes true with traffic %i',
  (seed) =>
    SmallDisk.run(
      SETTINGS,
      async (disk) => {
        const draw = (choices: readonly number[]): number =>
          choices[disk.world.runtime.random.below(choices.length)] ?? 0;
        const pauseMs = draw([4000, 5000, 6000, 16_000, 30_000]);
        const { error } = await checkForecast(disk, { pauseMs, readShare: draw([0, 0.1, 0.3, 1]) });
        expect(error).toBeLessThan(ERROR_MAX);
      },
      seed,
    ),
);

/** Asks after 16 minutes, and then goes on for longer than the disk or the retention lasts. */
async function checkForecast(disk: SmallDisk, traffic: Traffic) {
  await disk.join('billing');
  await send(disk, { ...traffic, pauseMs: 1 }, traffic.burst ?? 0);
  expect(await send(disk, traffic, 16 * 60_000)).toBe(Infinity);
  const saidMs = 1000 * Number(await disk.status('diskFullInSeconds'));
  const actualMs = await send(disk, traffic, Math.min(1.5 * HOUR_MS, 600 * traffic.pauseMs));
  const error = saidMs === actualMs ? 0 : Math.abs(saidMs / actualMs - 1);
  return { error, fills: Number.isFinite(actualMs) };
}

async function send(disk: SmallDisk, { pauseMs, readShare }: Traffic, forMs: number) {
  for (let passedMs = 0; passedMs < forMs; passedMs += pauseMs) {
    const { code } = await disk.world.ask('SEND_MESSAGE', sendHeader(), BODY);
    if (code !== 0) return passedMs;
    const offset = Math.floor(++disk.sent * readShare);
    if (offset > 0) await disk.commit('billing', offset);
    await disk.wait(pauseMs);
  }
  return Infinity;
}

test('a broker that has just started has no forecast, and a full one says now', () =>
  SmallDisk.run(SETTINGS, async (disk) => {
    expect(await disk.status('diskFullInSeconds')).toBeUndefined();
    await disk.join('billing');
    await disk.flood();
    expect(await disk.status('diskFullInSeconds')).toBe('0');
  }));

test('a larger volume changes the forecast at once', () =>
  SmallDisk.run(SETTINGS, async (disk) => {
    await disk.join('billing');
    await disk.send(120);
    const before = Number(await disk.status('diskFullInSeconds'));
    disk.resize(64 * FILE_BYTES);
    expect(Number(await disk.status('diskFullInSeconds'))).toBeGreaterThan(2 * before);
  }));

/** A minute in which the log grows by a byte each millisecond, and is read at once. */
function forecastAfter(last: Partial<Sample>, first: Partial<Sample> = {}) {
  const sampleAt = (atMs: number): Sample => {
    const logEnd = 100_000 + atMs;
    return { atMs, logEnd, waitedFrom: logEnd, heldFrom: logEnd, compactedBytes: 0, otherBytes: 0 };
  };
  const disk: DiskState = {
    logStart: 0,
    logEnd: 160_000,
    fileBytes: 1000,
    roomBytes: 40_000,
    expiries: [],
    retentionMs: HOUR_MS,
  };
  const samples = [
    { ...sampleAt(0), ...first },
    { ...sampleAt(60_000), ...last },
  ];
  return forecastOf(samples, disk)?.fullInMs;
}

test('a hold that is stuck fills a disk although all is read', () => {
  expect(forecastAfter({ heldFrom: 159_000 }, { heldFrom: 159_000 })).toBe(Infinity);
  expect(forecastAfter({ heldFrom: 100_000 })).toBe(140_000);
});

test('compacted topics fill a disk although all is read', () => {
  expect(forecastAfter({ compactedBytes: 30_000 })).toBe(400_000);
});

test('queues and index shorten the time', () => {
  const stopped = { waitedFrom: 0 };
  expect(forecastAfter(stopped, stopped)).toBe(40_000);
  expect(forecastAfter({ ...stopped, otherBytes: 15_000 }, stopped)).toBe(32_000);
});

test('while the readers are unknown, a retention that does not fit gives no forecast', () => {
  expect(forecastAfter({ waitedFrom: undefined }, { waitedFrom: undefined })).toBeUndefined();
});
