/**
 * Encodes the series of a registry as OTLP requests, with the names, units and attribute types that
 * RocketMQ exports.
 *
 * A request has at most `pointsMax` points, and ends as soon as its size exceeds `REQUEST_BYTES`.
 * To compute deltas, the encoder keeps the last values of up to `BASELINES_MAX` series per metric.
 */

import type {
  Family,
  HistogramSeries,
  MetricsRegistry,
  Reading,
} from '../../runtime/metrics/mod.ts';
import { BoundedMap } from '../../runtime/mod.ts';
import { OtlpWriter, type Source, TAG } from './otlp.ts';

/** Collectors refuse requests above 4 MiB by default. */
const REQUEST_BYTES = 1024 * 1024;
/** Series per slice. A slice takes 0.25 ms, or more if the values are read from the log. */
const SERIES_PER_SLICE = 100;
const BASELINES_PER_SLICE = 5000;
/** Maximum number of remembered series per metric: twice as many as a metric can have at a time. */
const BASELINES_MAX = 100_002;
const TEMPORALITY = { delta: 1, cumulative: 2 };
const FLAG_LABELS: ReadonlySet<string> = new Set(['is_system', 'is_retry', 'is_long_polling']);

/** RocketMQ's metrics whose OTLP name and unit do not follow the rule in `nameOf`. */
const IRREGULAR: Readonly<Record<string, readonly [name: string, unit: string]>> = {
  rocketmq_finish_message_latency_milliseconds: ['rocketmq_finish_message_latency', 'ms'],
  rocketmq_storage_flush_behind_bytes: ['rocketmq_storage_flush_behind_bytes', 'bytes'],
  rocketmq_storage_dispatch_behind_bytes: ['rocketmq_storage_dispatch_behind_bytes', 'bytes'],
};

export interface PointOptions {
  readonly source: Source;
  readonly pointsMax: number;
  /** Whether counters and histograms report the change since their last export. */
  readonly isDelta: boolean;
  readonly startMs: number;
  readonly nowMs: () => number;
}

/** The last exported state of a series: its value, or its sum and the counts of its buckets. */
interface Baseline {
  readonly values: readonly number[];
  readonly atMs: number;
}

interface History {
  readonly baselines: Map<string, Baseline & { readonly round: number }>;
  /** Number of exports of the metric so far. */
  round: number;
  /** Start time of the last complete export. A series without a baseline is newer than this time. */
  sinceMs: number;
}

export class MetricPoints {
  readonly #registry: MetricsRegistry;
  readonly #options: PointOptions;
  readonly #writer = new OtlpWriter();
  readonly #histories = new Map<string, History>();
  #endRequest: (() => Buffer) | undefined;
  #endMetric: (() => void) | undefined;
  #points = 0;
  #steps = 0;
  /** The labels of the registry, as attributes of the current metric. */
  #shared: Buffer = Buffer.alloc(0);

  constructor(registry: MetricsRegistry, options: PointOptions) {
    this.#registry = registry;
    this.#options = options;
  }

  /**
   * Yields three kinds of value: a request to send, a promise to wait for, or `undefined` to let other
   * work run. A request is valid until the next step. If the caller stops early, the remaining series
   * keep their deltas for the next export.
   */
  *requests(): Generator<Buffer | Promise<void> | undefined> {
    this.#writer.clear();
    this.#endRequest = this.#endMetric = undefined;
    this.#points = 0;
    for (const family of this.#registry.families()) yield* this.#writeFamily(family);
    if (this.#points > 0) yield this.#takeRequest();
  }

  *#writeFamily(family: Family): Generator<Buffer | Promise<void> | undefined> {
    const { nowMs, pointsMax } = this.#options;
    const history = this.#historyOf(family);
    const beganMs = nowMs();
    if (history !== undefined) history.round++;
    this.#shared = this.#encodeShared(family);
    for (const step of family.steps()) {
      if (step instanceof Promise) yield step;
      else if (step !== undefined) this.#writeSeries(family, step, history);
      if (this.#points >= pointsMax || this.#writer.at > REQUEST_BYTES) yield this.#takeRequest();
      else if (++this.#steps % SERIES_PER_SLICE === 0) yield undefined;
    }
    this.#finishMetric();
    if (history === undefined) return;
    history.sinceMs = beganMs;
    for (const [key, { round }] of history.baselines) {
      if (round !== history.round) history.baselines.delete(key);
      if (++this.#steps % BASELINES_PER_SLICE === 0) yield undefined;
    }
  }

  #historyOf({ kind, name }: Family): History | undefined {
    const { isDelta, startMs } = this.#options;
    if (!isDelta || kind === 'gauge') return undefined;
    const history = this.#histories.get(name) ?? {
      baselines: new BoundedMap(BASELINES_MAX),
      round: 0,
      sinceMs: startMs,
    };
    this.#histories.set(name, history);
    return history;
  }

  /** Encodes the shared labels, using the free space after the current request as scratch memory. */
  #encodeShared({ kind, labels: own }: Family): Buffer {
    const writer = this.#writer;
    const { at } = writer;
    const labels = {
      ...(this.#options.isDelta && { aggregation: 'delta' }),
      ...this.#registry.labels,
    };
    for (const [name, value] of Object.entries(labels)) {
      if (!own.includes(name)) writer.attribute(attributeTagOf(kind), name, value);
    }
    const shared = Buffer.from(writer.buffer.subarray(at, writer.at));
    writer.at = at;
    return shared;
  }

  #writeSeries(family: Family, { labels, value }: Reading, history: History | undefined): void {
    const writer = this.#writer;
    const atMs = this.#options.nowMs();
    const values = typeof value === 'number' ? [value] : [value.sum, ...value.counts];
    let since: Baseline = { values, atMs: this.#options.startMs };
    if (history !== undefined) {
      const key = Object.values(labels).join('\u0000');
      since = advance(history, key, { values, atMs });
      // As in RocketMQ, a series without events has no point.
      if (since.values.every((one) => one === 0)) return;
    }
    this.#endMetric ??= this.#beginMetric(family);
    const point = writer.begin(TAG.data.point);
    writer.time(TAG.point.start, since.atMs);
    writer.time(TAG.point.time, atMs);
    if (typeof value === 'number') writeNumber(writer, family, since.values[0] ?? 0);
    else writeHistogram(writer, value, since.values);
    for (const name in labels) {
      writer.attribute(attributeTagOf(family.kind), name, valueOf(name, labels[name] ?? ''));
    }
    writer.encoded(this.#shared);
    writer.close(point);
    this.#points++;
  }

  #beginMetric({ name: shown, doc, kind }: Family): () => void {
    const writer = this.#writer;
    const { isDelta, source } = this.#options;
    this.#endRequest ??= writer.beginRequest(source, { name: `${source.role}-meter` });
    const [name, unit] = nameOf(shown);
    const metric = writer.begin(TAG.request.item);
    writer.textField(TAG.metric.name, name);
    writer.textField(TAG.metric.description, doc);
    writer.textField(TAG.metric.unit, unit);
    const data = writer.begin(TAG.metric[kind]);
    const temporality = isDelta ? TEMPORALITY.delta : TEMPORALITY.cumulative;
    if (kind !== 'gauge') writer.numberField(TAG.data.temporality, temporality);
    if (kind === 'counter') writer.numberField(TAG.data.isMonotonic, 1);
    return () => {
      writer.close(data);
      writer.close(metric);
    };
  }

  #finishMetric(): void {
    this.#endMetric?.();
    this.#endMetric = undefined;
  }

  #takeRequest(): Buffer | undefined {
    this.#finishMetric();
    const request = this.#endRequest?.();
    this.#endRequest = undefined;
    this.#points = 0;
    return request;
  }
}

/** The OTLP name and unit. Splits the unit off RocketMQ's Prometheus names. Gantry's names stay. */
function nameOf(shown: string): readonly [name: string, unit: string] {
  const [, name = shown, unit = ''] = /^(rocketmq_.*)_(bytes|(?:milli)?seconds)$/.exec(shown) ?? [];
  return IRREGULAR[shown] ?? [name, unit];
}

/** Converts a label value to RocketMQ's attribute type. The value `overflow` stays a string. */
function valueOf(label: string, text: string): string | number | boolean {
  if (FLAG_LABELS.has(label) && (text === 'true' || text === 'false')) return text === 'true';
  return label === 'queue_id' && /^\d+$/.test(text) ? Number(text) : text;
}

function attributeTagOf(kind: Family['kind']): number {
  return kind === 'histogram' ? TAG.histogram.attribute : TAG.number.attribute;
}

/** Makes `now` the baseline. Returns the deltas, and the time from which they count. */
function advance({ baselines, round, sinceMs }: History, key: string, now: Baseline): Baseline {
  const before = baselines.get(key);
  baselines.set(key, { values: now.values, atMs: now.atMs, round });
  const values = now.values.map((value, at) => value - (before?.values[at] ?? 0));
  // A series that was deleted and created again starts from 0.
  const isNew = values.some((value) => value < 0);
  return { values: isNew ? now.values : values, atMs: before?.atMs ?? sinceMs };
}

/** Writes RocketMQ's metrics as integers and Gantry's as doubles, so a metric's type never changes. */
function writeNumber(writer: OtlpWriter, { name }: Family, value: number): void {
  const isWhole = name.startsWith('rocketmq_');
  writer.varint(isWhole ? TAG.number.int : TAG.number.double);
  if (isWhole) writer.long(Math.round(value));
  else writer.double(value);
}

function writeHistogram(
  writer: OtlpWriter,
  { bounds }: HistogramSeries,
  [sum = 0, ...counts]: readonly number[],
): void {
  writer.varint(TAG.histogram.count);
  writer.long(counts.reduce((total, count) => total + count, 0));
  writer.varint(TAG.histogram.sum);
  writer.double(sum);
  writer.numberField(TAG.histogram.counts, 8 * counts.length);
  for (const count of counts) writer.long(count);
  writer.numberField(TAG.histogram.bounds, 8 * bounds.length);
  for (const bound of bounds) writer.double(bound);
}
