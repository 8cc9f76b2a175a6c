/**
 * Counts the metrics that a table of `rows.ts` declares. A series is looked up once by its labels and
 * then updated with plain additions: no event allocates, looks up or formats anything. Only a scrape
 * reads the values.
 *
 * Bound: an instrument holds at most `seriesMax` series. Labels come from outside (topics, groups), so
 * all further series are counted together in one series whose labels are all `overflow`.
 */
import type { Kind, Row, Rows } from './rows.ts';

export type Labels<Label extends string> = { readonly [Name in Label]: string };

export interface Observed<Label extends string> {
  readonly labels: Labels<Label>;
  readonly value: number;
}

export type Pause = undefined | Promise<void>;

/** One series at the moment at which it is read. */
export interface Reading {
  readonly labels: Readonly<Record<string, string>>;
  readonly value: number | HistogramSeries;
}

/**
 * Yields the values for a scrape. A scrape can pause only between two items, so a collector that works
 * long without a value must yield `undefined` regularly. It may also yield a promise, which must not
 * reject. A scrape over the network awaits the promise; other readers do not.
 */
type Collector<Label extends string> = () => Iterable<Observed<Label> | Pause>;

interface SeriesOf {
  counter: CounterSeries;
  gauge: GaugeSeries;
  histogram: HistogramSeries;
}

/** One `Instrument` for each row, under the row's name. */
export type Meter<T extends Rows> = {
  readonly [Name in keyof T]: T[Name] extends Row<infer K, infer Label>
    ? Instrument<Label, SeriesOf[K]>
    : never;
};

/** RocketMQ's default for `metricsOtelCardinalityLimit`. */
const SERIES_MAX = 50_000;

export function meter<const T extends Rows>(rows: T, seriesMax = SERIES_MAX): Meter<T> {
  const instruments = Object.entries(rows).map(([name, row]) => {
    const create: { readonly [K in Kind]: () => SeriesOf[K] } = {
      counter: () => new CounterSeries(),
      gauge: () => new GaugeSeries(),
      histogram: () => new HistogramSeries(row.bounds),
    };
    const instrument = new Instrument<string, SeriesOf[Kind]>(
      name,
      row,
      create[row.kind],
      seriesMax,
    );
    return [name, instrument] as const;
  });
  // The cast is needed because `entries` loses the types of the individual instruments.
  return Object.fromEntries(instruments) as unknown as Meter<T>;
}

export class Instrument<Label extends string, Series extends SeriesOf[Kind]> {
  readonly name: string;
  readonly row: Row<Kind, Label>;
  readonly #create: () => Series;
  readonly #seriesMax: number;
  readonly #series = new Map<string, { readonly labels: Labels<Label>; readonly series: Series }>();
  readonly #lookups: Map<string, Series>[] = [];
  #overflow: Series | undefined;
  #observe: Collector<Label> | undefined;

  constructor(name: string, row: Row<Kind, Label>, create: () => Series, seriesMax: number) {
    this.name = name;
    this.row = row;
    this.#create = create;
    this.#seriesMax = seriesMax;
  }

  /** The series with these labels. Look it up once and keep it. */
  labelled(...[labels]: [Label] extends [never] ? [] : [labels: Labels<Label>]): Series {
    // An instrument without labels is called without an argument.
    return this.#seriesOf(labels ?? ({} as Labels<Label>));
  }

  #seriesOf(given: Labels<Label>): Series {
    const key = this.#keyOf(given);
    const known = this.#series.get(key);
    if (known !== undefined) return known.series;
    if (this.#series.size >= this.#seriesMax) return (this.#overflow ??= this.#create());
    const series = this.#create();
    this.#series.set(key, { labels: given, series });
    return series;
  }

  /** Returns a faster version of `labelled`, for series whose labels are all derived from one string. */
  lookupBy(labelsOf: (text: string) => Labels<Label>): (text: string) => Series {
    const known = new Map<string, Series>();
    this.#lookups.push(known);
    return (text) => {
      let series = known.get(text);
      if (series !== undefined) return series;
      series = this.#seriesOf(labelsOf(text));
      if (series !== this.#overflow) known.set(text, series);
      return series;
    };
  }

  /** Removes a series, such as a deleted topic's. Updates through old references are ignored. */
  forget(labels: Labels<Label>): void {
    this.#series.delete(this.#keyOf(labels));
    for (const known of this.#lookups) known.clear();
  }

  /** Calls `collect` at each scrape. Use it for values that another object already keeps. */
  observe(collect: Collector<Label>): void {
    this.#observe = collect;
  }

  *read(): Generator<{ readonly labels: Labels<Label>; readonly series: Series }> {
    yield* this.#series.values();
    if (this.#overflow !== undefined) {
      const labels = this.row.labels.map((label) => [label, 'overflow']);
      yield {
        labels: Object.fromEntries(labels) as Labels<Label>,
        series: this.#overflow,
      };
    }
  }

  /** Yields all counted and observed series. Yields a pause after work that produced no series. */
  *steps(): Generator<Reading | Pause> {
    for (const { labels, series } of this.read()) {
      yield { labels, value: series instanceof HistogramSeries ? series : series.value };
    }
    let left = this.#seriesMax;
    for (const observed of this.#observe?.() ?? []) {
      if (isSeries(observed) && left-- === 0) return;
      yield observed;
    }
  }

  #keyOf(labels: Labels<Label>): string {
    let key = '';
    for (const label of this.row.labels) key += `${labels[label]}\u0000`;
    return key;
  }
}

export function isSeries<T extends object>(step: T | Pause): step is T {
  return step !== undefined && !(step instanceof Promise);
}

export class CounterSeries {
  value = 0;

  add(count: number): void {
    this.value += count;
  }
}

class GaugeSeries {
  value = 0;

  set(value: number): void {
    this.value = value;
  }

  add(difference: number): void {
    this.value += difference;
  }
}

/** Invariant: `counts` has one element more than `bounds`, for values above all bounds. */
export class HistogramSeries {
  readonly bounds: Float64Array;
  readonly counts: Float64Array;
  sum = 0;

  constructor(bounds: readonly number[]) {
    this.bounds = Float64Array.from(bounds);
    this.counts = new Float64Array(bounds.length + 1);
  }

  get count(): number {
    let total = 0;
    for (const count of this.counts) total += count;
    return total;
  }

  /** The upper bound of a bucket, as text for the label `le`. */
  boundText(place: number): string {
    return place < this.bounds.length ? String(this.bounds[place]) : '+Inf';
  }

  observe(value: number): void {
    this.observeMany(value, 1);
  }

  observeMany(value: number, times: number): void {
    const { bounds, counts } = this;
    let place = 0;
    while (place < bounds.length && value > (bounds[place] ?? 0)) place++;
    counts[place] = (counts[place] ?? 0) + times;
    this.sum += value * times;
  }
}
