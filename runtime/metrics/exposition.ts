/**
 * The text of `/metrics`: our series, and prom-client's metrics of the process (CPU, memory, event loop
 * lag, garbage collection, file descriptors) under their usual names.
 *
 * A broker with many topics has a hundred thousand lines. They are produced in parts, and the process
 * serves requests between two parts. So the values of a page are not all read at the same moment, but
 * the values of one series are.
 *
 * This module is loaded only at the first scrape, because prom-client costs about 30 ms and 13 MiB.
 * That keeps startup fast, and saves memory in a process that is never scraped.
 */
import { collectDefaultMetrics, type Metric, Registry } from 'prom-client';
import { PageBuffer } from './page-buffer.ts';
import { mergePages, PART_SERIES, printPage } from './pages.ts';
import type { MetricsRegistry } from './registry.ts';
import { writeMetrics } from './text.ts';

/** Writes are large, because each write to the compressor costs a round trip to its thread. */
const WRITE_BYTES = 1024 * 1024;
const NOTHING = Buffer.alloc(0);

export interface Exposition {
  readonly contentType: string;
  /** Yields the page in parts, on demand. A part is valid until the next one, and may be empty. */
  print(): AsyncIterable<Buffer>;
}

export function exposition(metrics: MetricsRegistry): Exposition {
  const registry = new Registry();
  registry.setDefaultLabels({ ...metrics.labels });
  collectDefaultMetrics({ register: registry });
  hideUnmeasuredDelays(registry);
  return {
    contentType: registry.contentType,
    print: async function* () {
      if (metrics.otherPages.length > 0) {
        const own = await printPage(metrics, () => Promise.resolve());
        const others = await Promise.all(metrics.otherPages.map((print) => print()));
        yield Buffer.from(await registry.metrics());
        for (const text of mergePages([own, ...others.flat()])) yield Buffer.from(text);
        return;
      }
      const page = new PageBuffer();
      page.addText(await registry.metrics());
      for (const load of writeMetrics(metrics, page, PART_SERIES)) {
        if (load !== undefined) await load;
        yield page.length < WRITE_BYTES ? NOTHING : page.take();
      }
      yield page.take();
    },
  };
}

const NAMES = ['min', 'max', 'mean', 'stddev', 'p50', 'p90', 'p99'];
const MEASURED_MAX_SECONDS = 1_000_000_000;

/**
 * Hides invalid values of the event loop delay. prom-client resets Node's measurement at each scrape.
 * Until the next sample, the minimum is 2⁶³ ns and the mean is NaN.
 */
function hideUnmeasuredDelays(registry: Registry): void {
  for (const name of NAMES) {
    const metric = registry.getSingleMetric(`nodejs_eventloop_lag_${name}_seconds`);
    if (metric !== undefined) hideUnmeasured(metric);
  }
}

function hideUnmeasured(metric: Metric): void {
  const read = metric.get.bind(metric);
  // The result type depends on the kind of metric, but every kind has `values`.
  metric.get = async () => {
    const answer = await read();
    const values = answer.values.filter(({ value }) => value > 0 && value < MEASURED_MAX_SECONDS);
    return { ...answer, values } as Awaited<ReturnType<typeof read>>;
  };
}
