import { expect, test } from 'vitest';
import { isHanging, versionName, withHandlersFirst } from './members.ts';

test('a member hangs that has messages and finished none for a minute', () => {
  const nowMs = 1_000_000;
  expect(isHanging({ unfinished: 1, lastConsumeTimestamp: nowMs - 61_000 }, nowMs)).toBe(true);
  expect(isHanging({ unfinished: 1, lastConsumeTimestamp: nowMs - 59_000 }, nowMs)).toBe(false);
  expect(isHanging({ unfinished: 0, lastConsumeTimestamp: 0 }, nowMs)).toBe(false);
});

test("the threads of a group's handler come first, and no thread is lost", () => {
  const stacks = (...names: string[]) =>
    names.map((name) => `${name.padEnd(40)}TID: 7 STATE: WAITING\n${name} run()\n\n`).join('');
  const [own, similar] = ['ConsumeMessageThread_shop_12', 'ConsumeMessageThread_shop_1_1'];
  expect(withHandlersFirst(stacks('main', similar, own, 'timer'), 'shop')).toBe(
    stacks(own, 'main', similar, 'timer'),
  );
});

test.each([
  [401, '4.9.4'],
  [479, '5.3.3'],
  [412, '5.0.0-SNAPSHOT'],
  [317, '4.5.2'],
  [3, '3'],
])('version %d of a client is %s', (version, name) => {
  expect(versionName(version)).toBe(name);
});
