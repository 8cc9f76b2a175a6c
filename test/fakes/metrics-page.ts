/** The metrics of a registry as text, without a server. */
import { type MetricsRegistry, PageBuffer, writeMetrics } from '../../runtime/metrics/mod.ts';

export function metricsPageOf(registry: MetricsRegistry): string {
  const page = new PageBuffer();
  void Array.from(writeMetrics(registry, page));
  return page.take().toString();
}
