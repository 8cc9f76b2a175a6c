/**
 * Parses and prints times. One rule for all commands: a time without a zone is local time, and printed
 * times name their zone, so that they can be typed again anywhere.
 *
 * `timeZone` is a name such as `Europe/Berlin`. The default is the zone of this machine.
 */

/** Also accepts the form of RocketMQ's own tools: 2026-01-31#12:00:00:000. */
const TIME =
  /^(\d{4})-(\d\d)(?:-(\d\d)(?:[T #]([01]\d|2[0-3]):([0-5]\d)(?::([0-5]\d)(?:[.:](\d{1,3})\d*)?)?)?)?\s*(Z|[+-]\d\d(?::?\d\d)?)?$/i;

const MINUTE_MS = 60_000;
/** One day before the largest `Date`, so that the time can be shown in every time zone. */
const TIMESTAMP_MAX = 8.64e15 - 24 * 60 * MINUTE_MS;

/** Accepts milliseconds since 1970, or a date with optional time and zone; otherwise undefined. */
export function parseTime(text: string, timeZone?: string): Date | undefined {
  if (/^\d{9,}$/.test(text)) return valid(new Date(Number(text)));
  const match = TIME.exec(text.trim());
  // `Date` parses the other formats as local time, except a bare year, which needs a date added.
  if (match === null) return valid(new Date(/^\d{4}$/.test(text) ? `${text}-01-01T00:00` : text));
  const [, year, month, day = '01', hour = '00', minute = '00', second = '00', fraction = ''] =
    match;
  const date = `${year}-${month}-${day}`;
  const asUtc = new Date(`${date}T${hour}:${minute}:${second}.${fraction.padEnd(3, '0')}Z`);
  // Refuse days that do not exist, such as April 31, which JavaScript would move to the next month.
  if (valid(asUtc)?.toISOString().startsWith(date) !== true) return undefined;
  const zone = match[8];
  return zone === undefined
    ? new Date(fromLocal(asUtc.getTime(), timeZone))
    : new Date(asUtc.getTime() - zoneMinutes(zone) * MINUTE_MS);
}

/**
 * Formats a time to the millisecond, with the offset from UTC. Returns a dash for 0 or less ("never").
 * A client may have set any number, so a number that is not a valid date is printed unchanged.
 */
export function showTime(timestamp: number, timeZone?: string): string {
  if (timestamp <= 0) return '-';
  if (Number.isNaN(timestamp) || timestamp > TIMESTAMP_MAX) return String(timestamp);
  const minutes = offsetMinutes(timestamp, timeZone);
  const local = new Date(timestamp + minutes * MINUTE_MS).toISOString().replace('T', ' ');
  return minutes === 0 ? local : local.replace('Z', showOffset(minutes));
}

export function showTimes(count: number): string {
  return count === 1 ? 'once' : `${count} times`;
}

/** Converts a local time of the zone, given as if it were UTC, to a timestamp. */
function fromLocal(local: number, timeZone: string | undefined): number {
  const guess = local - offsetMinutes(local, timeZone) * MINUTE_MS;
  // Look up the offset again at `guess`, because daylight saving time may change in between.
  return local - offsetMinutes(guess, timeZone) * MINUTE_MS;
}

function offsetMinutes(timestamp: number, timeZone: string | undefined): number {
  if (timeZone === undefined) return -new Date(timestamp).getTimezoneOffset();
  const parts = new Intl.DateTimeFormat('en', { timeZone, timeZoneName: 'longOffset' });
  const name = parts.formatToParts(timestamp).find(({ type }) => type === 'timeZoneName');
  return zoneMinutes(name?.value.replace('GMT', '') || 'Z');
}

/** Parses `+05:30`, `+0530`, `+05` or `Z`. */
function zoneMinutes(zone: string): number {
  if (zone.toUpperCase() === 'Z') return 0;
  const digits = zone.replace(/\D/g, '');
  const minutes = Number(digits.slice(0, 2)) * 60 + Number(digits.slice(2) || 0);
  return zone.startsWith('-') ? -minutes : minutes;
}

function showOffset(minutes: number): string {
  const size = Math.abs(Math.round(minutes));
  const two = (value: number): string => String(value).padStart(2, '0');
  return `${minutes < 0 ? '-' : '+'}${two(Math.floor(size / 60))}:${two(size % 60)}`;
}

function valid(date: Date): Date | undefined {
  return Number.isNaN(date.getTime()) ? undefined : date;
}
