/**
 * Checks whether the time that a gRPC client has signed is recent. Most official clients write their
 * local time and add a `Z`. So every time zone is accepted, unless `grpcClientUtcOffsets` lists the
 * zones.
 */
import { listOf } from '../../network/access/mod.ts';
import { rememberingLast } from '../../protocol/mod.ts';
import type { ProxyConfig } from '../config.ts';

type Settings = Pick<ProxyConfig, 'grpcClientUtcOffsets' | 'grpcSignatureMaxAgeSeconds'>;

const HOUR_MS = 3_600_000;
const ALL_ZONES = [[-12 * HOUR_MS, 14 * HOUR_MS]] as const;
const UTC = [[0, 0]] as const;
const LOCAL = /^(\d{4})(\d\d)(\d\d)T(\d\d)(\d\d)(\d\d)Z$/;
/** The format of the Rust client. */
const WITH_ZONE = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d{1,9})?(?:Z|[+-]\d\d:\d\d)$/;
/** Times that cannot be parsed, because Java and C# use their locale's calendar and digits. */
const OF_LOCALE = /^(?:14\d{6}T\d{6}|\?{8}T\?{6})Z$/;
const BUDDHIST_YEAR = /^25\d\d(?=\d{4}T)/;
const BUDDHIST_YEARS_AHEAD = 543;

/** The returned function says why a signature with a given time is not valid at `nowMs`. */
export function signedTimeCheck(
  settings: Settings,
): (time: string, nowMs: number) => string | undefined {
  const { grpcClientUtcOffsets: offsets, grpcSignatureMaxAgeSeconds: seconds } = settings;
  const listed = listOf(offsets)
    .map((offset) => -Date.parse(`1970-01-01T00:00:00${offset}`))
    .map((offsetMs) => [offsetMs, offsetMs] as const);
  const parse = rememberingLast((time: string) => {
    const whole = time
      .replace(BUDDHIST_YEAR, (year) => String(Number(year) - BUDDHIST_YEARS_AHEAD))
      .replace(LOCAL, '$1-$2-$3T$4:$5:$6Z');
    const timeMs = WITH_ZONE.test(whole) ? Date.parse(whole) : Number.NaN;
    const ofLocalTime = offsets === '' ? ALL_ZONES : listed;
    return { timeMs, zones: whole === time ? UTC : ofLocalTime };
  });
  return (time, nowMs) => {
    const { timeMs, zones } = parse(time);
    const aheadMs = timeMs - nowMs;
    for (const [fromMs, toMs] of zones) {
      if (aheadMs >= fromMs - seconds * 1000 && aheadMs <= toMs + seconds * 1000) return undefined;
    }
    if (seconds === 0 || (offsets === '' && OF_LOCALE.test(time))) return undefined;
    const expected = `within ${seconds} s of ${new Date(nowMs).toISOString()}, in ${offsets || 'any time zone'}`;
    return `Cannot sign in: the signature is old, or a clock is wrong. x-mq-date-time is ${time.slice(0, 40)}, expected a time ${expected}.`;
  };
}
