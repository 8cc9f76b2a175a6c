/** Our broker and the Java broker export the same metrics by OTLP after the same requests. */
import { expect, test, vi } from 'vitest';
import { decodePoints, type SeenPoint } from '../opentelemetry/otlp.ts';
import { startReceiver } from '../opentelemetry/receiver.ts';
import type { BrokerPlace, BrokerProcess } from '../processes/broker-process.ts';
import { startBroker } from '../processes/gantry.ts';
import { startJavaBroker } from '../processes/java.ts';
import { Scratch } from '../processes/scratch.ts';
import { load } from './metrics/load.ts';

/** Java scans for pops even if there are none. */
const elsewhere = /^(?:rocketmq_pop_buffer_scan_|gantry_)/;

/** All that a query relies on, and the totals of the counters. */
async function exported(
  start: (place: BrokerPlace) => Promise<BrokerProcess>,
  host: string,
  metricsInDelta: boolean,
) {
  using scratch = new Scratch();
  using receiver = await startReceiver(host);
  const options = {
    metricsExporterType: 'OTLP_GRPC',
    metricsGrpcExporterTarget: `http://${host}:4317`,
    metricGrpcExporterIntervalInMills: 500,
    metricGrpcExporterTimeOutInMills: 60_000,
    metricsLabel: 'zone:a',
    metricsInDelta,
  };
  await using broker = await start({ address: `${host}:10911`, folder: scratch.path, options });
  using _clients = await load(broker.address);
  const points: SeenPoint[] = [];
  const readUntil = (isThere: () => boolean) =>
    vi.waitUntil(
      () => points.push(...receiver.requests.splice(0).flatMap(decodePoints)) && isThere(),
      120_000,
    );
  // The message that is delayed by a second arrives. Then a whole export follows.
  await readUntil(() =>
    points.some(
      ({ name, labels }) => name.endsWith('messages_in_total') && labels['topic'] === 'Later',
    ),
  );
  const exports = () => points.filter(({ name }) => name === 'rocketmq_topic_number').length;
  const before = exports();
  await readUntil(() => exports() >= before + 2);
  const compared = points.filter(({ name }) => !elsewhere.test(name));
  const totals: Record<string, number> = {};
  for (const { name, labels, value } of compared.filter(({ type }) => type.includes('sum'))) {
    const key = `${name} ${JSON.stringify(Object.entries(labels).toSorted(([a], [b]) => a.localeCompare(b)))}`;
    totals[key] = value + (metricsInDelta ? (totals[key] ?? 0) : 0);
  }
  return { shapes: [...new Set(compared.map(shapeOf))].toSorted(), totals };
}

function shapeOf({ scope, name, unit, type, labels, bounds }: SeenPoint): string {
  const typed = Object.entries(labels).map(([label, value]) => `${label}:${typeof value}`);
  return `${scope} ${name} [${unit}] ${type} {${typed.toSorted().join()}} ${bounds.join()}`;
}

test.each([false, true])('the same names, units, types and labels (delta: %s)', async (isDelta) => {
  const java = await exported(startJavaBroker, '127.0.235.1', isDelta);
  const ours = await exported(startBroker, '127.0.235.2', isDelta);
  expect(java.shapes.length).toBeGreaterThan(35);
  expect(ours).toEqual(java);
});
