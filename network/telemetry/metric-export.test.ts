import { expect, test } from 'vitest';
import {
  loadConfig,
  metricExportOptions,
  parseTarget,
  tracingOptions,
} from '../../runtime/config/mod.ts';
import { counter, gauge, histogram, MetricsRegistry, meter } from '../../runtime/metrics/mod.ts';
import { replaceFile, sleep } from '../../runtime/mod.ts';
import { SimulatedCollector } from '../../test/simulation/clusters/collector.ts';
import { simulated } from '../../test/simulation/mod.ts';
import { MetricExport } from './metric-export.ts';

const rows = {
  rocketmq_sent_total: counter('Sent.', ['topic', 'is_system']),
  rocketmq_wait_milliseconds: histogram('Waits.', [1, 10]),
  gantry_age_seconds: gauge('Age.'),
};
const host = { name: 'box', address: '127.0.0.1', homeFolder: '/', environment: {} };
const schema = {
  role: 'broker',
  options: metricExportOptions,
  elsewhere: { ignored: [], refused: {} },
};

function exporting(
  settings: string[],
  body: (world: Awaited<ReturnType<typeof begin>>) => unknown,
) {
  return simulated(1, async (...machine) => void (await body(await begin(settings, ...machine))));
}

async function begin(
  settings: string[],
  ...[runtime, simulation]: Parameters<Parameters<typeof simulated>[1]>
) {
  const collector = new SimulatedCollector(simulation.host('collector'));
  const registry = new MetricsRegistry({ cluster: 'shop', topic: 'unused' });
  const metrics = registry.add(meter(rows));
  const assignments = [
    'metricsExporterType=OTLP_GRPC',
    'metricsGrpcExporterTarget=http://collector:4317',
    ...settings,
  ];
  const { config } = loadConfig(schema, { host, assignments });
  const source = { role: 'broker', cluster: 'shop', instance: 'a' } as const;
  const warnings: unknown[] = [];
  const log = { ...runtime.log, warn: (...line: unknown[]) => void warnings.push(line) };
  const running = MetricExport.of({ ...runtime, log }, config, registry, source);
  running?.start();
  await sleep(runtime.clock, 10_000);
  /** The points of the next minute. */
  const next = async () => {
    await sleep(runtime.clock, 60_000);
    return collector.metrics.splice(0).flat();
  };
  const sent = (topic: string) =>
    metrics.rocketmq_sent_total.labelled({ topic, is_system: 'false' });
  return { runtime, collector, metrics, running, next, sent, warnings };
}

test('each kind of metric arrives with its unit, its labels and those of the server', () =>
  exporting([], async ({ metrics, next, sent }) => {
    sent('订单').add(2 ** 40);
    metrics.rocketmq_wait_milliseconds.labelled().observeMany(5, 3);
    metrics.gantry_age_seconds.labelled().set(-1.5);
    const [first, second] = [await next(), await next()];
    expect(second).toMatchObject([
      {
        service: 'gantry-broker',
        name: 'rocketmq_sent_total',
        type: 'monotonic cumulative sum of int',
        labels: { topic: '订单', is_system: false, cluster: 'shop' },
        value: 2 ** 40,
        startMs: first[0]?.startMs,
      },
      { name: 'rocketmq_wait', unit: 'milliseconds', sum: 15, counts: [0, 3, 0], bounds: [1, 10] },
      { name: 'gantry_age_seconds', unit: '', type: 'gauge of double', value: -1.5 },
    ]);
  }));

test('differences add up, also across an absent collector and a deleted series', () =>
  exporting(['metricsInDelta=true'], async ({ collector, metrics, next, sent }) => {
    sent('a').add(5);
    const [first] = await next();
    expect(first).toMatchObject({ value: 5, type: 'monotonic delta sum of int' });
    expect(first?.labels['aggregation']).toBe('delta');
    sent('a').add(2);
    collector.host.kill();
    expect(await next()).toEqual([]);
    collector.host.restart();
    sent('a').add(1);
    expect(await next()).toMatchObject([{ value: 3, startMs: first?.endMs }]);
    expect(await next()).toEqual([]);
    metrics.rocketmq_sent_total.forget({ topic: 'a', is_system: 'false' });
    sent('a').add(4);
    metrics.rocketmq_wait_milliseconds.labelled().observe(20);
    expect(await next()).toMatchObject([{ value: 4 }, { counts: [0, 0, 1] }]);
    metrics.rocketmq_wait_milliseconds.labelled().observe(1);
    expect(await next()).toMatchObject([{ counts: [1, 0, 0], sum: 1, value: 1 }]);
  }));

test.each([
  { setting: 'metricsExportBatchMaxDataPoints=1000', length: 5, sizes: [1000, 1000, 500] },
  {
    setting: 'metricsExportBatchMaxDataPoints=9000',
    length: 500,
    sizes: [expect.closeTo(2 ** 20 / 580, -2), expect.any(Number)],
  },
])('with $setting and names of $length, requests stay small', ({ setting, length, sizes }) =>
  exporting([setting], async ({ collector, running, sent }) => {
    for (let count = 0; count < 2500; count++) sent(String(count).padEnd(length)).add(1);
    await running?.stop();
    expect(collector.metrics.map((points) => points.length)).toEqual(sizes);
    expect(new Set(collector.metrics.flat().map(({ labels }) => labels['topic'])).size).toBe(2500);
  }),
);

test('a frozen collector fails one export, and delays a stop by a second', () =>
  exporting([], async ({ collector, next, running, runtime, sent, warnings }) => {
    sent('a').add(1);
    await next();
    collector.host.pause(60_000);
    await next();
    expect(JSON.stringify(warnings)).toContain('no answer within 3000 ms');
    expect((await next()).length).toBeGreaterThan(0);
    collector.host.pause(60_000);
    const startMs = runtime.clock.monotonicMs();
    await running?.stop();
    expect(runtime.clock.monotonicMs() - startMs).toBeCloseTo(1000, -2);
  }));

test('headers reach the collector, and no warning has their values', () =>
  exporting(
    ['metricsGrpcExporterHeader=Authorization:Bearer hidden1,hidden2', 'otlpHeaderPath=/headers'],
    async ({ collector, next, runtime, sent, warnings }) => {
      sent('a').add(1);
      expect(await next()).toEqual([]);
      replaceFile(runtime.disk, '/headers', Buffer.from('te: hidden3\n'));
      expect(await next()).toHaveLength(1);
      expect(collector.authorization).toBe('Bearer hidden1');
      replaceFile(runtime.disk, '/headers', Buffer.from('authorization: hidden4\r\n'));
      collector.answer = (call) => {
        call.end(16, `unknown token ${call.metadata[0]}, größer`);
        return false;
      };
      await next();
      expect(collector.authorization).toBe('hidden4');
      const text = JSON.stringify(warnings);
      expect(text).toMatch(/headers does not exist.*Left out.*status 16: unknown token \*, größer/);
      expect(text).not.toContain('hidden');
    },
  ));

test('without a target the server starts, as in RocketMQ', () =>
  exporting(['metricsGrpcExporterTarget='], ({ running, warnings }) => {
    expect(running).toBeUndefined();
    expect(warnings).toHaveLength(1);
  }));

test.each(['10.0.0.256', 'collector.1', 'xn--a', '[:]'])(
  'the host %s, which a manifest may have, costs the export and not the start',
  (name) => {
    const target = `http://${name}:4317`;
    expect(tracingOptions.tracingTarget.read(target)).toEqual({ value: target });
    return exporting([`metricsGrpcExporterTarget=${target}`], async ({ next, warnings }) => {
      await next();
      expect(JSON.stringify(warnings)).toContain('Cannot export metrics');
    });
  },
);

test.each([
  ['collector', { isSecure: true, address: { host: 'collector', port: 443 } }],
  ['http://collector/', { isSecure: false, address: { host: 'collector', port: 80 } }],
  ['https://[::1]:80', { isSecure: true, address: { host: '::1', port: 80 } }],
  ['http://collector:65536', undefined],
  ['http://user:word@collector', undefined],
])('the target %s', (text, expected) => expect(parseTarget(text)).toEqual(expected));

test('a short header is hidden only in the text of the collector', () =>
  exporting(
    ['metricsGrpcExporterHeader=x-tenant:1'],
    async ({ collector, next, sent, warnings }) => {
      sent('a').add(1);
      collector.answer = (call) => {
        call.end(14, 'tenant 1');
        return false;
      };
      await next();
      expect(JSON.stringify(warnings)).toContain('status 14: tenant *');
    },
  ));
