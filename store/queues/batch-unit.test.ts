import { expect, test } from 'vitest';
import { UNIT_BYTES, UnitView } from './batch-unit.ts';

const specified =
  '00000000000010000000038400000000' +
  '0027a8070000018bcfe5687b0000000000000028' +
  '0005ffffffff00000000';

test('a unit is written as RocketMQ writes it', () => {
  const unit = new UnitView();
  unit.set({
    logOffset: 4096,
    size: 900,
    tagsCode: 2_598_919,
    storeTimestamp: 1_700_000_000_123,
    first: 40,
    messages: 4,
  });
  unit.grow();
  expect(Buffer.from(unit.view.buffer).toString('hex')).toBe(specified);
  expect(unit.view.byteLength).toBe(UNIT_BYTES);
  expect([unit.first, unit.end, unit.storeTimestamp]).toEqual([40, 45, 1_700_000_000_123]);
  expect(unit.isWritten).toBe(true);
});

test('zeros behind the last unit are none', () => {
  expect(new UnitView().isWritten).toBe(false);
});
