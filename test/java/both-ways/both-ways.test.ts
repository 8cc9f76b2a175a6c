/** A store goes from RocketMQ to Gantry and back, with all that `features.ts` leaves in it. */
import { existsSync, readdirSync } from 'node:fs';
import { expect, test } from 'vitest';
import { isLong } from '../../form.ts';
import { startBroker } from '../../processes/gantry.ts';
import { startJavaBroker } from '../../processes/java.ts';
import { Scratch } from '../../processes/scratch.ts';
import { Wire } from '../../processes/wire.ts';
import { JARS, type Release } from '../releases.ts';
import { settingsOf } from '../stores.ts';
import type { Stay } from './feature.ts';
import { features } from './features.ts';

interface Tour {
  readonly release: Release;
  readonly options: Readonly<Record<string, boolean | number>>;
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

test.each(isLong ? tours : tours.slice(0, 1))(
  'each broker serves what the one before has left: RocketMQ $release with $options',
  async ({ release, options }) => {
    using scratch = new Scratch();
    const rows = features.filter(({ isNewer }) => release === '5.5.1' || isNewer !== true);
    const common = {
      ...settingsOf('pending'),
      brokerName: 'broker-a',
      brokerFastFailureEnable: false,
    };
    const place = {
      address: '127.0.56.1:10911',
      folder: scratch.path,
      options: Object.assign(common, options, ...rows.map((row) => row.options)),
    };
    let checks: ((next: Stay) => Promise<void>)[] = [];
    for (const [turn, isJava] of [true, false, true, false].entries()) {
      const start = () => startJavaBroker(place, undefined, JARS[release]);
      await using broker = await (isJava ? start() : startBroker(place));
      using wire = await Wire.connect(broker.address);
      const stayOf = (row: number) => ({
        wire,
        isJava,
        address: place.address,
        name: `Stay${turn}of${row}`,
      });
      const blame = (row: number) => (cause: unknown) => {
        throw new Error(`Feature "${rows[row]?.name}" has failed in stay ${turn}`, { cause });
      };
      await Promise.all(checks.map((check, row) => check(stayOf(row)).catch(blame(row))));
      if (turn === 3) break;
      // After a short run, RocketMQ's checkpoint lacks the offset that it needs after a kill.
      const hasCheckpoint = () => isJava || existsSync(`${broker.storeFolder}/gantry-extents`);
      await expect.poll(hasCheckpoint, { timeout: 60_000 }).toBe(true);
      checks = await Promise.all(
        rows.map((feature, row) => feature.leave(stayOf(row)).catch(blame(row))),
      );
      await broker.process.stop(isJava ? 'SIGTERM' : 'SIGKILL');
      const hasSnapshot = readdirSync(broker.storeFolder).some((name) => /wheel\.\d+$/.test(name));
      expect(hasSnapshot && !isJava).toBe(false);
    }
  },
);
