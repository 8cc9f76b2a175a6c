import { expect, test } from 'vitest';
import { versionName } from './client-version.ts';

test.each([
  [401, '4.9.4'],
  [479, '5.3.3'],
  [412, '5.0.0-SNAPSHOT'],
  [317, '4.5.2'],
  [3, '3'],
])('version %d of a client is %s', (version, name) => {
  expect(versionName(version)).toBe(name);
});
