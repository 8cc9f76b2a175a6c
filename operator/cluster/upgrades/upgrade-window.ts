/**
 * The upgrade window, in which clusters may get a new version: `Sat,Sun 02:00-06:00` in UTC.
 * Without days it applies to every day. A window that ends past midnight belongs to the day on
 * which it begins.
 */

const DAYS = ['Sun', 'Mon', 'Tue', 'Wed', 'Thu', 'Fri', 'Sat'] as const;
const DAY = `(?:${DAYS.join('|')})`;
const TIME = '([01]\\d|2[0-3]):([0-5]\\d)';

export const WINDOW_PATTERN = new RegExp(
  `^(?:(${DAY}(?:-${DAY})?(?:,${DAY}(?:-${DAY})?)*) )?${TIME}-${TIME}$`,
);

const MINUTE_MS = 60_000;
const DAY_MINUTES = 24 * 60;

/** Whether `window`, which matches `WINDOW_PATTERN`, is open. An empty window is always open. */
export function isOpen(window: string, nowMs: number): boolean {
  if (window === '') return true;
  const [, days, ...times] = WINDOW_PATTERN.exec(window) ?? [];
  const [fromHour = 0, fromMinute = 0, toHour = 0, toMinute = 0] = times.map(Number);
  const from = fromHour * 60 + fromMinute;
  const to = toHour * 60 + toMinute;
  // Equal start and end times mean a whole day.
  const minutes = to > from ? to - from : to - from + DAY_MINUTES;
  const beganMs = nowMs - ((minuteOfDay(nowMs) - from + DAY_MINUTES) % DAY_MINUTES) * MINUTE_MS;
  const isWithin = nowMs - beganMs < minutes * MINUTE_MS;
  return isWithin && (days === undefined || daysOf(days).has(new Date(beganMs).getUTCDay()));
}

function minuteOfDay(timeMs: number): number {
  const date = new Date(timeMs);
  return date.getUTCHours() * 60 + date.getUTCMinutes();
}

/** Parses days of the week. For example, `Mon-Wed,Sat` gives 1, 2, 3 and 6. */
function daysOf(text: string): ReadonlySet<number> {
  return new Set(
    text.split(',').flatMap((part) => {
      const [first = 0, last = first] = part
        .split('-')
        .map((day) => DAYS.findIndex((one) => one === day));
      const count = ((last - first + DAYS.length) % DAYS.length) + 1;
      return Array.from({ length: count }, (_, index) => (first + index) % DAYS.length);
    }),
  );
}
