/**
 * The clock for expiry. Only time that passed while a broker was running counts as age. If the system
 * clock jumps ahead, the difference is a "gap" and does not count. The time between a stop and the next
 * startup is a gap too, because a long stop cannot be told from a wrong clock. After a jump, it is also
 * unknown whether the old or the new time is right.
 *
 * A replica ignores its own system clock and continues from its master's time. A difference between the
 * two clocks becomes a gap when the replica is elected.
 *
 * RocketMQ and older Gantry versions do not keep this clock. Their running time shows only in the
 * records that they write, as a master or during a rollback. So if a record is later than all known
 * times, the difference counts as age, up to the system clock. Gantry must therefore save a gap before
 * it writes a record with a time after the gap.
 *
 * The file `gantry-time` has a CRC, the latest known time, the current time and the bounds of the gaps.
 * If the file is missing, the clock continues from the time of the newest record.
 */
import { crc32 } from '../../protocol/mod.ts';
import { dueClockOf, type Runtime, readText } from '../../runtime/mod.ts';
import { requireDiskError } from '../files/store-error.ts';
import { writeText } from '../files/store-files.ts';

/** A smaller step of the clock is not treated as a jump. */
export const JUMP_MS = 60_000;
/** Maximum number of gaps. Beyond it, the shortest of the older gaps is dropped, and counts as age. */
const GAPS_MAX = 32;
/** The file never grows, so that it can be written on a full disk. */
const FILE_BYTES = 2048;

interface Gap {
  readonly fromMs: number;
  readonly toMs: number;
}

interface ExpiryTime {
  /** The current time; 0 if unknown. */
  readonly nowMs: number;
  /** In ascending order, and none after `nowMs`. */
  readonly gaps: readonly Gap[];
}

interface SavedTime extends ExpiryTime {
  readonly latestMs: number;
}

type ClockRuntime = Pick<Runtime, 'clock' | 'disk' | 'log'>;

export interface ClockPolicy {
  /** A replica takes the time from its master, and never from its own wall clock. */
  readonly isReplica?: () => boolean;
  readonly onClockJump?: () => void;
}

export class ExpiryClock {
  readonly #runtime: ClockRuntime;
  readonly #path: string;
  readonly #newestRecordMs: () => number;
  #nowMs: number;
  #gaps: readonly Gap[];
  /** The highest time that a clock or a record has shown. */
  #latestMs: number;
  /** The monotonic time at which `#nowMs` was last updated. */
  #readMs: number;
  #source: 'store' | 'master' | 'clock' = 'store';
  readonly #policy: ClockPolicy;

  constructor(
    runtime: ClockRuntime,
    folder: string,
    newestRecordMs: () => number,
    policy: ClockPolicy = {},
  ) {
    this.#policy = policy;
    this.#runtime = runtime;
    this.#path = `${folder}/gantry-time`;
    this.#newestRecordMs = newestRecordMs;
    const saved = decode(readText(runtime.disk, this.#path));
    this.#nowMs = saved?.nowMs || newestRecordMs();
    this.#gaps = saved?.gaps ?? [];
    this.#latestMs = saved?.latestMs ?? 0;
    this.#readMs = dueClockOf(runtime.clock).monotonicMs();
  }

  /** Anything with a time before the result is older than `ageMs`. */
  cutoffMs(ageMs: number): number {
    this.#advance();
    let cutoffMs = this.#nowMs - ageMs;
    for (let index = this.#gaps.length - 1; index >= 0; index--) {
      const { fromMs, toMs } = this.#gaps[index] as Gap;
      if (cutoffMs < toMs) cutoffMs -= toMs - fromMs;
    }
    return Math.floor(cutoffMs);
  }

  /** The time for new records. Checks for a jump first, so that its gap is saved before any record. */
  wallMs(): number {
    const wallMs = this.#runtime.clock.wallMs();
    if (Math.abs(wallMs - this.#nowMs) > JUMP_MS) this.#advance();
    return wallMs;
  }

  /** A time at or after the store times of all stored records, and not after that of any new one. */
  nextStoreMs(): number {
    return Math.max(this.wallMs(), this.#newestRecordMs());
  }

  read(): ExpiryTime {
    this.#advance();
    return { nowMs: Math.floor(this.#nowMs), gaps: this.#gaps };
  }

  adopt({ gaps, nowMs }: ExpiryTime): void {
    const isJump = gaps.at(-1)?.toMs !== this.#gaps.at(-1)?.toMs;
    this.#countOn(nowMs);
    this.#nowMs = nowMs;
    this.#gaps = gaps;
    this.#source = 'master';
    if (isJump) this.#write(true);
  }

  save(): void {
    this.#advance();
    this.#write(false);
  }

  #write(isSynced: boolean): void {
    const time = { latestMs: this.#latestMs, nowMs: this.#nowMs, gaps: this.#gaps };
    try {
      writeText(this.#runtime.disk, this.#path, encode(time), isSynced);
    } catch (error) {
      // Ignore a disk error. The next save tries again.
      requireDiskError(error);
    }
  }

  #advance(): void {
    const wallMs = this.#runtime.clock.wallMs();
    this.#countOn(wallMs);
    if (this.#policy.isReplica?.() === true) return;
    const expectedMs = this.#nowMs;
    if (this.#step(expectedMs, wallMs)) {
      this.#write(true);
      this.#report(wallMs - expectedMs);
    }
    this.#source = 'clock';
  }

  #countOn(wallMs: number): void {
    const readMs = dueClockOf(this.#runtime.clock).monotonicMs();
    const recordMs = this.#newestRecordMs();
    if (this.#nowMs !== 0) this.#nowMs += readMs - this.#readMs;
    this.#readMs = readMs;
    const knownMs = Math.max(this.#latestMs, this.#nowMs);
    if (this.#source === 'store') this.#nowMs += Math.max(0, Math.min(recordMs, wallMs) - knownMs);
    this.#latestMs = Math.max(knownMs, recordMs);
  }

  /** Sets the time to `nowMs`. Returns whether that is a jump from `expectedMs`. */
  #step(expectedMs: number, nowMs: number): boolean {
    this.#nowMs = nowMs;
    if (expectedMs === 0 || Math.abs(nowMs - expectedMs) <= JUMP_MS) return false;
    const earlierMs = Math.floor(Math.min(expectedMs, nowMs));
    const gaps = this.#gaps
      .filter(({ fromMs }) => fromMs < earlierMs)
      .map(({ fromMs, toMs }) => ({ fromMs, toMs: Math.min(toMs, earlierMs) }));
    if (nowMs > expectedMs) gaps.push({ fromMs: earlierMs, toMs: nowMs });
    if (gaps.length > GAPS_MAX) {
      const lengths = gaps.slice(0, GAPS_MAX / 2).map(({ fromMs, toMs }) => toMs - fromMs);
      gaps.splice(lengths.indexOf(Math.min(...lengths)), 1);
    }
    this.#gaps = gaps;
    return true;
  }

  #report(byMs: number): void {
    const { log } = this.#runtime;
    const facts = { bySeconds: Math.round(byMs / 1000) };
    if (this.#source === 'clock') log.warn('The clock has jumped: no message ages by that', facts);
    else log.info('The clock differs from the last known time: no message ages by that', facts);
    this.#policy.onClockJump?.();
  }
}

function encode({ gaps, latestMs, nowMs }: SavedTime): string {
  const bounds = gaps.map(({ fromMs, toMs }) => `${fromMs}:${toMs}`);
  const text = [Math.floor(latestMs), Math.floor(nowMs), ...bounds].join(' ');
  return `${crc32(Buffer.from(text), 0, text.length)} ${text}`.padEnd(FILE_BYTES);
}

function decode(text: string): SavedTime | undefined {
  const [, latest, now, ...bounds] = text.trimEnd().split(' ');
  const gaps = bounds.map((pair) => {
    const [from, to] = pair.split(':');
    return { fromMs: Number(from), toMs: Number(to) };
  });
  const time = { latestMs: Number(latest), nowMs: Number(now), gaps };
  return encode(time) === text ? time : undefined;
}
