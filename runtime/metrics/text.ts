/** Our series in the text format of Prometheus. */

import type { HistogramSeries, Pause, Reading } from './meter.ts';
import { escaped, FixedText, type PageBuffer } from './page-buffer.ts';
import type { Family, MetricsRegistry } from './registry.ts';

/** A label of a metric's first line, cached because later lines mostly repeat its name or value. */
interface FirstLabel {
  readonly name: string;
  readonly value: string;
  /** `start` is the text `{name="` or `,name="`. `whole` adds the value and the closing quote. */
  readonly start: FixedText;
  readonly whole: FixedText;
}

/**
 * Writes all series, and yields after each part, because a broker with many topics has a hundred
 * thousand series. A pause of a collector counts as one series.
 */
export function* writeMetrics(
  registry: MetricsRegistry,
  page: PageBuffer,
  partSeries = 1,
): Generator<Pause, void> {
  let count = 0;
  for (const family of registry.families()) {
    const { name, kind, doc } = family;
    const lines = new FamilyLines(family, registry.labels, page);
    page.addText(`\n# HELP ${name} ${doc.replaceAll('\\', '\\\\')}\n# TYPE ${name} ${kind}\n`);
    for (const reading of family.steps()) {
      if (reading instanceof Promise) yield reading;
      else if (reading !== undefined) lines.write(reading);
      if (++count % partSeries === 0) yield undefined;
    }
  }
}

class FamilyLines {
  readonly #page: PageBuffer;
  readonly #name: FixedText;
  /** The label text for a series that has only the shared labels. */
  readonly #alone: FixedText;
  /** The end of a line's labels, with the space before its value. */
  readonly #endText: string;
  readonly #end: FixedText;
  #bucketEnds: readonly FixedText[] | undefined;
  readonly #firstLabels: FirstLabel[] = [];

  constructor({ name, labels }: Family, shared: Reading['labels'], page: PageBuffer) {
    // Omit shared labels that the metric has too, because Prometheus rejects a page with a duplicate.
    const others = Object.entries(shared).filter(([label]) => !labels.includes(label));
    const text = others.map(([label, value]) => `${label}="${escaped(value)}"`).join(',');
    this.#page = page;
    this.#name = new FixedText(name);
    this.#alone = new FixedText(text === '' ? ' ' : `{${text}} `);
    this.#endText = text === '' ? '} ' : `,${text}} `;
    this.#end = new FixedText(this.#endText);
  }

  write({ labels, value }: Reading): void {
    const page = this.#page;
    page.addFixed(this.#name);
    if (typeof value !== 'number') {
      this.#writeHistogram(labels, value);
      return;
    }
    page.addFixed(this.#writeLabels(labels) ? this.#end : this.#alone);
    page.addValue(value);
  }

  /** Writes a histogram, after its name. Later lines copy name and labels from the first line. */
  #writeHistogram(labels: Reading['labels'], series: HistogramSeries): void {
    const page = this.#page;
    const { counts, sum } = series;
    const start = page.length - this.#name.bytes;
    page.addText('_bucket');
    const labelsStart = page.length;
    const hasLabels = this.#writeLabels(labels);
    const labelsEnd = page.length;
    this.#bucketEnds ??= Array.from(
      counts,
      (_, at) =>
        new FixedText(`${hasLabels ? ',' : '{'}le="${series.boundText(at)}"${this.#endText}`),
    );
    let total = 0;
    for (let place = 0; place < counts.length; place++) {
      total += counts[place] ?? 0;
      if (place > 0) page.repeat(start, labelsEnd);
      page.addFixed(this.#bucketEnds[place] as FixedText);
      page.addValue(total);
    }
    this.#writeTotal('_sum', sum, labelsStart, labelsEnd);
    this.#writeTotal('_count', total, labelsStart, labelsEnd);
  }

  #writeTotal(suffix: string, value: number, labelsStart: number, labelsEnd: number): void {
    const page = this.#page;
    page.addFixed(this.#name);
    page.addText(suffix);
    page.repeat(labelsStart, labelsEnd);
    page.addFixed(labelsEnd > labelsStart ? this.#end : this.#alone);
    page.addValue(value);
  }

  /** Writes the series' own labels. Returns false if it has none. */
  #writeLabels(labels: Reading['labels']): boolean {
    let place = 0;
    for (const name in labels) {
      const value = labels[name] ?? '';
      let first = this.#firstLabels[place];
      if (first?.name !== name) first = this.#firstLabels[place] = firstLabel(place, name, value);
      if (first.value === value) this.#page.addFixed(first.whole);
      else this.#page.addLabel(first.start, value);
      place++;
    }
    return place > 0;
  }
}

function firstLabel(place: number, name: string, value: string): FirstLabel {
  const start = `${place === 0 ? '{' : ','}${name}="`;
  const whole = new FixedText(`${start}${escaped(value)}"`);
  return { name, value, start: new FixedText(start), whole };
}
