/** Pure functions for times and cron expressions in options. The local time zone has no effect. */
import { Cron } from 'croner';

const TIME = /^(\d{4}-\d\d-\d\d)T\d\d:\d\d(?::\d\d(?:\.\d+)?)?(?:Z|[+-]\d\d:\d\d)$/i;
/** Stricter than the cron library, which also accepts a single date, and `?` for the current time. */
const FIELDS = /^(?:@[a-z]+|[\w*,/#-]+(?: +[\w*,/#-]+){4,5})$/;

/** Undefined unless `text` is an RFC 3339 time, which has a zone. The seconds may be left out. */
export function parseTime(text: string): number | undefined {
  const [, day] = TIME.exec(text) ?? [];
  const timeMs = Date.parse(text.toUpperCase());
  if (day === undefined || Number.isNaN(timeMs)) return undefined;
  // Check the day, because `Date` accepts 30 February as a day in March.
  return new Date(day).toISOString().startsWith(day) ? timeMs : undefined;
}

export function showTime(timeMs: number): string {
  return new Date(timeMs).toISOString();
}

export function isSchedule(text: string): boolean {
  try {
    return FIELDS.test(text) && Number.isFinite(nextScheduled(text, 0));
  } catch {
    // The library throws several kinds of errors for a field that it cannot read.
    return false;
  }
}

export function nextScheduled(schedule: string, afterMs: number): number {
  const next = new Cron(schedule, { utcOffset: 0 }).nextRun(new Date(afterMs));
  return next?.getTime() ?? Number.POSITIVE_INFINITY;
}
