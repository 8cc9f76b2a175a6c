import { expect, test } from 'vitest';
import { versionName } from './peer-software.ts';

test.each([
  [0, 'V3'],
  [211, 'V3'],
  [212, 'V4_0_0_SNAPSHOT'],
  [213, 'V4_0_0'],
  [411, 'V4_9_9'],
  [412, 'V5_0_0_SNAPSHOT'],
  [479, 'V5_3_3'],
  [611, 'V5_9_9'],
  [612, 'HIGHER_VERSION'],
])('version %i has the name that RocketMQ gives it: %s', (version, name) => {
  expect(versionName(version)).toBe(name);
});
