/**
 * Metrics of several roles on one page, such as the brokers of a container. Each role prints its own
 * page, with its own labels. Prometheus wants all lines of a metric together, under one header.
 */
import { PageBuffer } from './page-buffer.ts';
import type { MetricsRegistry } from './registry.ts';
import { writeMetrics } from './text.ts';

/** The number of series in one part of a page. A series that reads the log may take 0.1 ms. */
export const PART_SERIES = 200;
/** The start of a metric. It cannot occur in a label value, because line ends are escaped there. */
const HEAD = '\n# HELP ';

/** Prints the whole page of a registry. The process can do other work during each `pause`. */
export async function printPage(
  registry: MetricsRegistry,
  pause: () => Promise<void>,
): Promise<string> {
  const page = new PageBuffer();
  for (const load of writeMetrics(registry, page, PART_SERIES)) await (load ?? pause());
  return page.take().toString();
}

/** The text of each metric, with the lines of all pages. */
export function mergePages(pages: readonly string[]): Iterable<string> {
  const metrics = new Map<string, string>();
  for (const text of pages.flatMap((page) => page.split(HEAD).slice(1))) {
    const name = text.slice(0, text.indexOf(' '));
    const before = metrics.get(name);
    const typeEnd = text.indexOf('\n', text.indexOf('\n') + 1);
    metrics.set(name, before === undefined ? HEAD + text : before + text.slice(typeEnd + 1));
  }
  return metrics.values();
}
