import { expect, test } from 'vitest';
import { parseDurationMs } from './scalars.ts';

test('durations are read as manifests write them', () => {
  expect(['0', '500ms', '30s', '1h30m'].map(parseDurationMs)).toEqual([0, 500, 30_000, 5_400_000]);
});
