/** A store goes from RocketMQ to Gantry and back, with all that `features.ts` leaves in it. */
import { readdirSync } from 'node:fs';
import { expect, test } from 'vitest';
import { isAtLeast } from '../../levels/level.ts';
import { startBroker } from '../../processes/gantry.ts';
import { startJavaBroker } from '../../processes/java.ts';
import { Scratch } from '../../processes/scratch.ts';
import { Wire } from '../../processes/wire.ts';
import { JARS, type Release } from '../releases.ts';
import { settingsOf } from '../stores.ts';
import type { Feature, Stay } from './feature.ts';
import { features } from './features.ts';

interface Tour {
  readonly release: Release;
  readonly options: Readonly<Record<string, boolean | number>>;
}

interface Turn {
  readonly isJava: boolean;
  /** Whether the feature puts something into the store for the next broker. */
  readonly leaves: (row: Feature) => boolean;
  readonly end: 'SIGTERM' | 'SIGKILL';
}

/** With these, RocketMQ trusts the offset in the checkpoint, and its own copies of the wheel. */
const trusting = {
  enableAcceleratedRecovery: true,
  timerWheelSnapshotFlush: true,
  timerWheelSnapshotIntervalMs: 0,
};
const tours: readonly Tour[] = [
  { release: '5.5.1', options: trusting },
  { release: '5.5.1', options: {} },
  { release: '5.3.3', options: {} },
];

const turns: readonly Turn[] = [
  { isJava: true, leaves: (row) => row.needsStop !== true, end: 'SIGTERM' },
  { isJava: false, leaves: (row) => row.needsStop !== true, end: 'SIGKILL' },
  { isJava: true, leaves: () => true, end: 'SIGTERM' },
  { isJava: false, leaves: (row) => row.needsStop === true, end: 'SIGTERM' },
  { isJava: true, leaves: () => false, end: 'SIGKILL' },
];

test.each(isAtLeast('release') ? tours : tours.slice(0, 1))(
  'each broker serves what the one before has left: RocketMQ $release with $options',
  async ({ release, options }) => {
    using scratch = new Scratch();
    const rows = features.filter(({ isNewer }) => release === '5.5.1' || isNewer !== true);
    const place = {
      address: '127.0.56.1:10911',
      folder: scratch.path,
      options: {
        ...settingsOf('pending'),
        brokerName: 'broker-a',
        ...options,
      },
    };
    let checks = new Map<Feature, (next: Stay) => Promise<void>>();
    for (const [turn, { end, isJava, leaves }] of turns.entries()) {
      const leaving = rows.filter(leaves);
      Object.assign(place.options, ...leaving.map((row) => row.options));
      const start = () => startJavaBroker(place, undefined, JARS[release]);
      await using broker = await (isJava ? start() : startBroker(place));
      using wire = await Wire.connect(broker.address);
      const during = <T>(row: Feature, work: (stay: Stay) => Promise<T>): Promise<T> => {
        const name = `Stay${turn}of${rows.indexOf(row)}`;
        return work({ wire, isJava, address: place.address, name }).catch((cause: unknown) => {
          throw new Error(`Feature "${row.name}" has failed in stay ${turn}`, { cause });
        });
      };
      await Promise.all(Array.from(checks, ([row, check]) => during(row, check)));
      const left = leaving.map(
        async (row) => [row, await during(row, (stay) => row.leave(stay))] as const,
      );
      checks = new Map(await Promise.all(left));
      await broker.process.stop(end);
      const hasSnapshot = readdirSync(broker.storeFolder).some((name) => /wheel\.\d+$/.test(name));
      expect(hasSnapshot && !isJava).toBe(false);
    }
  },
);
