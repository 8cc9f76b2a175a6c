/** Our broker and the Java broker show the same series after the same requests. */
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { type Scraped, scrape } from '../metrics/scraped.ts';
import type { BrokerPlace, BrokerProcess } from '../processes/broker-process.ts';
import { startBroker } from '../processes/gantry.ts';
import { startJavaBroker } from '../processes/java.ts';
import { Scratch } from '../processes/scratch.ts';
import { load } from './metrics/load.ts';

/** Labels of the broker and of Java's library. */
const ofAll = new Set(['cluster', 'node_id', 'node_type', 'otel_scope_name']);
/** Two series are about Java's library, and Java scans for pops even if there are none. */
const elsewhere =
  /^(?:rocketmq_pop_buffer_scan_|target_info|otel_scope_info|gantry_|nodejs_|process_)/;

/** Values that say how many there were, and not how long something took or when. */
const counted =
  /^rocketmq_(?:\w+_total|half_messages|\w+_connections|consumer_lag_messages|\w+_number|\w+_permission|processor_watermark|\w+_count)$/;

/**
 * Java measures a batch once, by the average of its messages. And the log of a Java broker has other
 * bytes than ours in the messages that it writes itself.
 */
const differing = new Set([
  'rocketmq_message_size_count{is_system="false",message_type="normal",topic="Orders"}',
]);

type Start = (place: BrokerPlace) => Promise<BrokerProcess>;

/** What a broker shows, with the values that do not depend on time. */
async function shown(start: Start, host: string): Promise<Map<string, number | undefined>> {
  using scratch = new Scratch();
  await using broker = await start({
    address: `${host}:10911`,
    folder: scratch.path,
    options: {
      metricsExporterType: 'PROM',
      metricsPromExporterHost: host,
      metricsPromExporterPort: 5557,
    },
  });
  using _clients = await load(broker.address);
  // The message that is delayed by a second arrives.
  for (
    const deadline = performance.now() + 60_000;
    performance.now() < deadline;
    await sleep(200)
  ) {
    const samples = await scrape(`${host}:5557`);
    const later = samples.some(({ name, labels }) => {
      return name === 'rocketmq_messages_in_total' && labels['topic'] === 'Later';
    });
    if (later) return new Map(samples.filter(isCompared).map((one) => [textOf(one), valueOf(one)]));
  }
  throw new Error('The delayed message did not arrive');
}

function isCompared({ name, labels }: Scraped): boolean {
  return !elsewhere.test(name) && labels['le'] === undefined;
}

function textOf({ name, labels }: Scraped): string {
  const own = Object.entries(labels).filter(([label]) => !ofAll.has(label));
  const pairs = own.map(([label, value]) => `${label}="${value}"`);
  return `${name}{${pairs.toSorted().join(',')}}`;
}

function valueOf(one: Scraped): number | undefined {
  return counted.test(one.name) && !differing.has(textOf(one)) ? one.value : undefined;
}

test('the same series with the same labels and counts', async () => {
  const java = await shown(startJavaBroker, '127.0.37.1');
  const ours = await shown(startBroker, '127.0.37.2');
  expect(java.size).toBeGreaterThan(60);
  expect(Object.fromEntries(ours)).toEqual(Object.fromEntries(java));
});
