/**
 * All metrics of one process or simulated node, and their common labels. Holds only numbers;
 * `exposition.ts` formats them.
 */
import { Instrument, isSeries, type Meter, type Pause, type Reading } from './meter.ts';
import type { Kind, Rows } from './rows.ts';

/** One line of `/metrics`; `suffix` distinguishes the lines of a histogram. */
export interface Sample {
  readonly suffix: '' | '_bucket' | '_sum' | '_count';
  readonly labels: Readonly<Record<string, string>>;
  readonly value: number;
}

export interface Family {
  readonly name: string;
  readonly kind: Kind;
  readonly doc: string;
  readonly labels: readonly string[];
  readonly samples: () => Iterable<Sample>;
  /** Yields the series. Yields a pause after work that produced no series. */
  readonly steps: () => Iterable<Reading | Pause>;
}

export class MetricsRegistry {
  /** Labels of every series: `cluster`, `node_type`, `node_id`, and those of `metricsLabel`. */
  readonly labels: Readonly<Record<string, string>>;
  /** Printers of the pages of other roles in this process, which keep their own labels (`pages.ts`). */
  readonly otherPages: (() => Promise<readonly string[]>)[] = [];
  readonly #families = new Map<string, Family>();

  constructor(labels: Readonly<Record<string, string>> = {}) {
    this.labels = labels;
  }

  /** Adds the metrics of a meter. A duplicate name is a bug in the tables. */
  add<T extends Rows>(meter: Meter<T>): Meter<T> {
    for (const instrument of Object.values<unknown>(meter)) {
      if (!(instrument instanceof Instrument)) continue;
      const { name, row } = instrument;
      if (this.#families.has(name)) throw new TypeError(`Metric "${name}" is declared twice`);
      const steps = () => instrument.steps();
      const samples = () => [...steps()].flatMap((step) => (isSeries(step) ? samplesOf(step) : []));
      const labels = row.kind === 'histogram' ? [...row.labels, 'le'] : row.labels;
      this.#families.set(name, { name, kind: row.kind, doc: row.doc, labels, samples, steps });
    }
    return meter;
  }

  /** Adds the metrics of another role in this process. They get the labels of this registry. */
  include(other: MetricsRegistry): void {
    for (const family of other.families()) this.#families.set(family.name, family);
  }

  families(): Iterable<Family> {
    return this.#families.values();
  }
}

/** Parses `label:value,label:value`, the format of RocketMQ's `metricsLabel`. */
export function parseLabels(text: string): Record<string, string> {
  const pairs = text.split(',').filter((pair) => pair.includes(':'));
  return Object.fromEntries(
    pairs.map((pair) => [
      pair.slice(0, pair.indexOf(':')).trim(),
      pair.slice(pair.indexOf(':') + 1).trim(),
    ]),
  );
}

function samplesOf({ labels, value }: Reading): Sample[] {
  if (typeof value === 'number') return [{ suffix: '', labels, value }];
  let total = 0;
  const buckets = Array.from(value.counts, (count, place): Sample => {
    total += count;
    return { suffix: '_bucket', labels: { ...labels, le: value.boundText(place) }, value: total };
  });
  return [
    ...buckets,
    { suffix: '_sum', labels, value: value.sum },
    { suffix: '_count', labels, value: total },
  ];
}
