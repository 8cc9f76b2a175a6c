import { expect, test } from 'vitest';
import { brokerConfig } from '../../test/fakes/broker-world.ts';
import { isSchedule, nextScheduled, parseTime, showTime } from './times.ts';

test.each([
  ['2030-01-31T12:00Z', Date.UTC(2030, 0, 31, 12)],
  ['2030-01-31T12:00:01.5+02:00', Date.UTC(2030, 0, 31, 10, 0, 1, 500)],
  ['2030-01-31T12:00:00', undefined],
  ['2030-02-30T12:00:00Z', undefined],
  ['2030-13-01T12:00:00Z', undefined],
  ['2030-01-31', undefined],
])('the time %s is %s', (text, timeMs) => {
  expect(parseTime(text)).toBe(timeMs);
});

test.each([
  ['0 * * * *', '2030-01-31T13:00:00.000Z'],
  ['30 2 * * *', '2030-02-01T02:30:00.000Z'],
  ['*/20 * * * * *', '2030-01-31T12:00:20.000Z'],
  ['0 0 * * SUN', '2030-02-03T00:00:00.000Z'],
  ['@daily', '2030-02-01T00:00:00.000Z'],
])('after noon, "%s" matches next at %s', (schedule, next) => {
  expect(isSchedule(schedule)).toBe(true);
  expect(showTime(nextScheduled(schedule, Date.UTC(2030, 0, 31, 12, 0, 0, 300)))).toBe(next);
});

test.each(['', 'hourly', '61 * * * *', '0 0 30 2 *', '? * * * *', '2030-01-31T12:00:00Z'])(
  '"%s" is no schedule',
  (schedule) => {
    expect(isSchedule(schedule)).toBe(false);
  },
);

test.each([
  ['backupSchedule=often', 'a cron expression'],
  ['backupRequestedAt=now', 'a time such as'],
  ['backupEndpoint=http://s3', 'backupId is empty'],
])('a broker does not start with %s', (setting, reason) => {
  expect(() => brokerConfig([setting])).toThrow(reason);
});
