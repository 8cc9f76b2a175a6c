import { expect, test } from 'vitest';
import { signedTimeCheck } from './signed-time.ts';

const NOW_MS = Date.parse('2027-01-02T12:00:00Z');

test.each([
  ['UTC', '20270102T120000Z', true, true],
  ['India, 14 minutes old', '20270102T171600Z', true, true],
  ['India, 16 minutes old', '20270102T171400Z', true, false],
  ['the last zone', '20270102T000000Z', true, false],
  ['the first zone', '20270103T020000Z', true, false],
  ['before all zones', '20270101T234400Z', false, false],
  ['after all zones', '20270103T021600Z', false, false],
  ['Rust', '2027-01-02T20:00:00.123456789+08:00', true, true],
  ['Rust, an hour old', '2027-01-02T11:00:00Z', false, false],
  ['Java in Thailand', '25700102T190000Z', true, false],
  ['Java in Thailand, a day old', '25700101T190000Z', false, false],
  ['C# in Iran', '14051012T153000Z', true, false],
  ['the signed text of a remoting request', 'shoporders20270102T120000Z', false, false],
])('a signed time: %s', (_, time, byDefault, withZones) => {
  const counts = (grpcClientUtcOffsets: string, grpcSignatureMaxAgeSeconds = 900) =>
    signedTimeCheck({ grpcClientUtcOffsets, grpcSignatureMaxAgeSeconds })(time, NOW_MS) ===
    undefined;
  expect([counts(''), counts('+00:00,+05:30'), counts('', 0)]).toEqual([
    byDefault,
    withZones,
    true,
  ]);
});
