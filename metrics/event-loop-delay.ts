/**
 * prom-client reads the event loop's delay from a measurement in Node, and resets it at each scrape.
 * Until the measurement has a sample, its minimum is 2⁶³ ns and its mean is NaN. This file leaves those
 * two values out.
 */
import type { Metric, Registry } from 'prom-client';

const NAMES = ['min', 'max', 'mean', 'stddev', 'p50', 'p90', 'p99'];
const MEASURED_MAX_SECONDS = 1_000_000_000;

export function hideUnmeasuredDelays(registry: Registry): void {
  for (const name of NAMES) {
    const metric = registry.getSingleMetric(`nodejs_eventloop_lag_${name}_seconds`);
    if (metric !== undefined) hideUnmeasured(metric);
  }
}

function hideUnmeasured(metric: Metric): void {
  const read = metric.get.bind(metric);
  // The result types differ by the kind of metric, except for `values`.
  metric.get = async () => {
    const answer = await read();
    const values = answer.values.filter(({ value }) => value > 0 && value < MEASURED_MAX_SECONDS);
    return { ...answer, values } as Awaited<ReturnType<typeof read>>;
  };
}
