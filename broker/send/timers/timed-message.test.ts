import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { PROPERTY } from '../../../protocol/mod.ts';
import { outOf, readTimed, setRollTime, slotOf, type TimedMessage } from './timed-message.ts';

const HOUR_MS = 3_600_000;

test('with tiered storage a message waits in a slot within fileReservedTime, or within an hour', async () => {
  await fc.assert(
    fc.property(
      fc.integer({ min: 1_600_000_000_000, max: 1_900_000_000_000 }),
      fc.integer({ min: 1, max: 100 * HOUR_MS }),
      fc.constantFrom(100, 1000, 7000, 60_000),
      fc.constantFrom(0, 1, 3, 72),
      (storeTimestamp, delayMs, timerPrecisionMs, fileReservedTime) => {
        const outMs = outOf(storeTimestamp + delayMs, timerPrecisionMs);
        const properties = new Map<string, string>([
          [PROPERTY.REAL_TOPIC, 't'],
          [PROPERTY.TIMER_OUT_MS, String(outMs)],
        ]);
        const slotWith = (tierEndpoint: string): number => {
          setRollTime(
            properties,
            { fileReservedTime, tierEndpoint, timerPrecisionMs },
            storeTimestamp,
          );
          return slotOf(
            readTimed({ storeTimestamp } as never, properties, timerPrecisionMs) as TimedMessage,
          );
        };
        const slotMs = slotWith('s3');
        expect(slotMs % timerPrecisionMs).toBe(0);
        expect(slotMs).toBeLessThanOrEqual(outMs);
        expect(slotMs - storeTimestamp).toBeLessThanOrEqual(
          Math.max(1, fileReservedTime) * HOUR_MS,
        );
        expect(slotMs === outMs || slotMs - storeTimestamp > HOUR_MS / 3).toBe(true);
        // Without it, the message is as RocketMQ writes it.
        slotWith('');
        expect(properties.size).toBe(2);
      },
    ),
  );
});
