/**
 * The time by which things expire. Only time that a broker has seen pass counts as age. If the clock
 * jumps ahead, or is later at a start than at the last stop, the time between is a gap and does not
 * count: nobody can tell a long stop from a wrong clock, or which side of a jump was right.
 *
 * A replica does not read its own clock. It counts on from the time of its master, so a difference
 * between the two clocks becomes a gap when it is elected.
 *
 * `gantry-time` has the last time, the bounds of the gaps and a CRC. Without it, the last time is that
 * of the newest record.
 */
import { crc32 } from '../../protocol/mod.ts';
import { type Runtime, readText } from '../../runtime/mod.ts';
import { requireDiskError } from '../files/store-error.ts';
import { writeText } from '../files/store-files.ts';

/** A smaller step of the clock is believed. */
export const JUMP_MS = 60_000;
/** With more gaps, the shortest of the older half counts as age. */
const GAPS_MAX = 32;
/** The file never grows, so that a full disk takes it. */
const FILE_BYTES = 2048;

interface Gap {
  readonly fromMs: number;
  readonly toMs: number;
}

interface ExpiryTime {
  /** 0 if unknown. */
  readonly nowMs: number;
  /** In ascending order, and none after `nowMs`. */
  readonly gaps: readonly Gap[];
}

type ClockRuntime = Pick<Runtime, 'clock' | 'disk' | 'log'>;

export class ExpiryClock {
  readonly #runtime: ClockRuntime;
  readonly #path: string;
  readonly #newestRecordMs: () => number;
  #nowMs: number;
  #gaps: readonly Gap[];
  /** The monotonic time of `#nowMs`. */
  #readMs: number;
  /** Where `#nowMs` came from. */
  #source: 'store' | 'master' | 'clock' = 'store';
  isReplica: () => boolean = () => false;
  onJump: () => void = () => undefined;

  constructor(runtime: ClockRuntime, folder: string, newestRecordMs: () => number) {
    this.#runtime = runtime;
    this.#path = `${folder}/gantry-time`;
    this.#newestRecordMs = newestRecordMs;
    const saved = decode(readText(runtime.disk, this.#path));
    this.#nowMs = saved?.nowMs || newestRecordMs();
    this.#gaps = saved?.gaps ?? [];
    this.#readMs = runtime.clock.monotonicMs();
  }

  /** What has a time before the result is older than `ageMs`. */
  cutoffMs(ageMs: number): number {
    this.#advance();
    let cutoffMs = this.#nowMs - ageMs;
    for (let index = this.#gaps.length - 1; index >= 0; index--) {
      const { fromMs, toMs } = this.#gaps[index] as Gap;
      if (cutoffMs < toMs) cutoffMs -= toMs - fromMs;
    }
    return Math.floor(cutoffMs);
  }

  /** The time for new records. Even a short jump is noticed, if a record gets its time. */
  wallMs(): number {
    const wallMs = this.#runtime.clock.wallMs();
    if (Math.abs(wallMs - this.#nowMs) > JUMP_MS) this.#advance();
    return wallMs;
  }

  read(): ExpiryTime {
    this.#advance();
    return { nowMs: Math.floor(this.#nowMs), gaps: this.#gaps };
  }

  /** Goes on from what a master has read. */
  adopt({ gaps, nowMs }: ExpiryTime): void {
    this.#nowMs = nowMs;
    this.#gaps = gaps;
    this.#readMs = this.#runtime.clock.monotonicMs();
    this.#source = 'master';
  }

  save(): void {
    try {
      writeText(this.#runtime.disk, this.#path, encode(this.read()), false);
    } catch (error) {
      // An older time only makes the next gap longer.
      requireDiskError(error);
    }
  }

  #advance(): void {
    const { clock } = this.#runtime;
    const readMs = clock.monotonicMs();
    const expectedMs = this.#nowMs === 0 ? 0 : this.#nowMs + readMs - this.#readMs;
    this.#readMs = readMs;
    if (this.isReplica()) {
      // RocketMQ and older versions tell their time only by their records.
      const recordMs = this.#source === 'store' ? this.#newestRecordMs() : 0;
      this.#step(expectedMs, Math.max(expectedMs, recordMs));
      return;
    }
    if (this.#step(expectedMs, clock.wallMs())) this.#report(this.#nowMs - expectedMs);
    this.#source = 'clock';
  }

  /** Returns whether it is a jump. */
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
    this.onJump();
  }
}

function encode({ gaps, nowMs }: ExpiryTime): string {
  const text = [nowMs, ...gaps.map(({ fromMs, toMs }) => `${fromMs}:${toMs}`)].join(' ');
  return `${crc32(Buffer.from(text), 0, text.length)} ${text}`.padEnd(FILE_BYTES);
}

function decode(text: string): ExpiryTime | undefined {
  const [, now, ...bounds] = text.trimEnd().split(' ');
  const gaps = bounds.map((pair) => {
    const [from, to] = pair.split(':');
    return { fromMs: Number(from), toMs: Number(to) };
  });
  const time = { nowMs: Number(now), gaps };
  return encode(time) === text ? time : undefined;
}
