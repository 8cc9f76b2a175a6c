/** The values of counters, gauges and histograms, as plain numbers, so counting is one addition. */

export class CounterSeries {
  value = 0;

  add(count: number): void {
    this.value += count;
  }
}

export class GaugeSeries {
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
