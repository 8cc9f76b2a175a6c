/**
 * Sends all metrics to a collector at each interval, and once more at shutdown. Only one request is in
 * memory at a time. An export ends at its first failed request. Exports never overlap.
 */
import type { ConfigOf, metricExportOptions } from '../../runtime/config/mod.ts';
import type { MetricsRegistry } from '../../runtime/metrics/mod.ts';
import { endOfTurn, type Runtime, type Timer } from '../../runtime/mod.ts';
import { Collector } from './collector.ts';
import { MetricPoints } from './metric-points.ts';
import type { Source } from './otlp.ts';

type MetricSettings = ConfigOf<typeof metricExportOptions>;

/** Maximum time for which a slow collector can delay shutdown. */
const STOP_MS = 1000;

export class MetricExport {
  readonly #runtime: Runtime;
  readonly #intervalMs: number;
  readonly #collector: Collector;
  readonly #points: MetricPoints;
  #timer: Timer | undefined;
  #running: Promise<void> | undefined;
  #isStopped = false;

  /** Undefined if the export is off. Throws a `TlsError` if the file of trusted CAs is unusable. */
  static of(
    runtime: Runtime,
    settings: MetricSettings,
    registry: MetricsRegistry,
    source: Source,
  ): MetricExport | undefined {
    if (settings.metricsExporterType !== 'OTLP_GRPC') return undefined;
    if (settings.metricsGrpcExporterTarget !== '') {
      return new MetricExport(runtime, settings, registry, source);
    }
    // Only warn, because RocketMQ also starts with an empty target.
    runtime.log.warn('Exports no metrics: metricsGrpcExporterTarget is empty; expected a URL');
    return undefined;
  }

  private constructor(
    runtime: Runtime,
    settings: MetricSettings,
    registry: MetricsRegistry,
    source: Source,
  ) {
    const { clock } = runtime;
    this.#runtime = runtime;
    this.#intervalMs = settings.metricGrpcExporterIntervalInMills;
    this.#collector = new Collector(runtime, settings, {
      signal: 'metrics',
      target: settings.metricsGrpcExporterTarget,
      headers: settings.metricsGrpcExporterHeader,
      timeoutMs: settings.metricGrpcExporterTimeOutInMills,
    });
    this.#points = new MetricPoints(registry, {
      source,
      pointsMax: settings.metricsExportBatchMaxDataPoints,
      isDelta: settings.metricsInDelta,
      startMs: clock.wallMs(),
      nowMs: () => clock.wallMs(),
    });
  }

  start(): void {
    this.#timer = this.#runtime.clock.every(this.#intervalMs, () => void this.#run());
  }

  /** Exports once more. No metric is read after the promise has resolved. */
  async stop(): Promise<void> {
    this.#timer?.cancel();
    const last = Promise.resolve(this.#running).then(() => this.#run());
    await this.#collector.closeAfter(last, STOP_MS);
    this.#isStopped = true;
  }

  #run(): Promise<void> {
    return (this.#running ??= this.#export()
      .catch((error: unknown) =>
        this.#runtime.internalErrors.contain('an export of metrics', error),
      )
      .finally(() => (this.#running = undefined)));
  }

  async #export(): Promise<void> {
    // Connect first. Reading the metrics resets their deltas, so a failed connect would lose them.
    if (!(await this.#collector.reach()) || this.#isStopped) return;
    for (const step of this.#points.requests()) {
      if (!Buffer.isBuffer(step)) await (step ?? endOfTurn(this.#runtime.clock));
      else if ((await this.#collector.send(step)) === undefined) return;
      // oxlint-disable-next-line typescript/no-unnecessary-condition -- it changes during the wait
      if (this.#isStopped) return;
    }
  }
}
