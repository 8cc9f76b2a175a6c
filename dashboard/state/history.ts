/**
 * The recent values of all broker groups and of a few hundred other subjects, for charts. Each figure
 * has two ring buffers: ten minutes at a fine resolution, and a day at a coarse one. A step without a
 * value stays empty.
 *
 * Bound: `subjectsMax` subjects of about 20 KiB each. Beyond that, the least recently updated subject
 * is dropped.
 */
import { BoundedMap } from '../../runtime/mod.ts';

const SPANS = {
  '10m': { stepMs: 5000, steps: 120 },
  '1h': { stepMs: 60_000, steps: 60 },
  '1d': { stepMs: 60_000, steps: 1440 },
} as const;
export const SUBJECTS_MAX = 500;
/** A late value is dropped. If it is late by this much, assume that the clock was set back instead. */
const LATE_MS_MAX = 180_000;

export type Span = keyof typeof SPANS;
export type Figures = Readonly<Record<string, number | null>>;

export interface Chart {
  readonly startTimestamp: number;
  readonly stepMs: number;
  readonly series: Readonly<Record<string, readonly (number | null)[]>>;
}

export class History {
  readonly #subjects: BoundedMap<string, Map<string, readonly [fine: Ring, coarse: Ring]>>;

  constructor(subjectsMax = SUBJECTS_MAX) {
    this.#subjects = new BoundedMap(subjectsMax);
  }

  set subjectsMax(count: number) {
    this.#subjects.costMax = count;
  }

  add(subject: string, timestamp: number, figures: Figures): void {
    const rings = this.#subjects.get(subject) ?? new Map<string, readonly [Ring, Ring]>();
    this.#subjects.renew(subject, rings);
    for (const [name, value] of Object.entries(figures)) {
      const pair = rings.get(name) ?? [new Ring(SPANS['10m']), new Ring(SPANS['1d'])];
      rings.set(name, pair);
      if (value !== null) for (const ring of pair) ring.add(timestamp, value);
    }
  }

  read(subject: string, span: Span, nowTimestamp: number): Chart {
    const { stepMs, steps } = SPANS[span];
    const first = Math.floor(nowTimestamp / stepMs) - steps + 1;
    const series = Array.from(this.#subjects.get(subject) ?? [], ([name, [fine, coarse]]) => {
      const ring = span === '10m' ? fine : coarse;
      return [name, Array.from({ length: steps }, (_, at) => ring.find(first + at))] as const;
    });
    return { startTimestamp: first * stepMs, stepMs, series: Object.fromEntries(series) };
  }

  readSum(subjects: readonly string[], span: Span, nowTimestamp: number): Chart {
    const charts = subjects.map((subject) => this.read(subject, span, nowTimestamp).series);
    const series = Object.fromEntries(charts.flatMap((chart) => Object.entries(chart)));
    for (const [name, values] of Object.entries(series)) {
      series[name] = values.map((_, at) => sumOf(charts.map((chart) => chart[name]?.[at] ?? null)));
    }
    return { ...this.read('', span, nowTimestamp), series };
  }
}

export function sumOf(values: readonly (number | null)[]): number | null {
  return values.reduce((sum, value) => (value === null ? sum : (sum ?? 0) + value), null);
}

/** A ring buffer that holds the mean value of each time step. */
class Ring {
  readonly #stepMs: number;
  readonly #means: Float32Array;
  #step = 0;
  #count = 0;

  constructor({ stepMs, steps }: (typeof SPANS)[Span]) {
    this.#stepMs = stepMs;
    this.#means = new Float32Array(steps).fill(Number.NaN);
  }

  add(timestamp: number, value: number): void {
    const step = Math.floor(timestamp / this.#stepMs);
    const { length } = this.#means;
    if (step < this.#step && (this.#step - step) * this.#stepMs < LATE_MS_MAX) return;
    if (step !== this.#step) {
      // If the clock was set back, all stored values have wrong times and are cleared.
      const skipped = step < this.#step ? length : Math.min(step - this.#step, length);
      for (let back = 0; back < skipped; back++) this.#means[(step - back) % length] = Number.NaN;
      this.#step = step;
      this.#count = 0;
    }
    const mean = this.#count === 0 ? 0 : (this.#means[step % length] ?? 0);
    this.#means[step % length] = mean + (value - mean) / ++this.#count;
  }

  find(step: number): number | null {
    const { length } = this.#means;
    if (step > this.#step || step <= this.#step - length) return null;
    const mean = this.#means[step % length] ?? Number.NaN;
    return Number.isNaN(mean) ? null : Math.round(mean * 100) / 100;
  }
}
