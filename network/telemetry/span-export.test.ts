import { expect, test } from 'vitest';
import { counter, meter } from '../../runtime/metrics/mod.ts';
import { assert, sleep } from '../../runtime/mod.ts';
import { SimulatedCollector, traceParentOf } from '../../test/simulation/clusters/collector.ts';
import { simulated } from '../../test/simulation/mod.ts';
import { SpanExport } from './span-export.ts';

const settings = {
  tracingTarget: 'http://collector:4317',
  tracingRatio: 1,
  tracingSpansPerSecond: 100_000,
  tracingExportsKeys: true,
  otlpHeaderPath: '',
  otlpTrustCertPath: '',
};

test('a frozen collector holds a bounded queue, each span is counted, and a stop sends the rest', () =>
  simulated(1, async (runtime, simulation) => {
    const collector = new SimulatedCollector(simulation.host('collector'));
    const { spans_total: total } = meter({ spans_total: counter('Spans.', ['outcome']) });
    const count = (outcome: string) => total.labelled({ outcome }).value;
    const spans = new SpanExport(
      runtime,
      settings,
      { role: 'proxy', cluster: '', instance: '' },
      total,
    );
    const context = spans.admit(new Map([['traceparent', traceParentOf(1)]]), 'arrival');
    const long = '长'.repeat(30_000);
    const span = { operation: 'store', startMs: 1, endMs: 2, group: long, error: long };
    assert(context !== undefined, 'a sampled context');
    const message = { context, topic: long, id: long };
    const keys = spans.keysOf(new Map([['KEYS', Array(9).fill(long.slice(0, 300)).join(' ')]]));
    await sleep(runtime.clock, 100);
    collector.host.pause(3000);
    for (let added = 0; added < 2000; added++) spans.add({ ...span, message, keys });
    await sleep(runtime.clock, 6000);
    // The largest spans fit into the request that a collector takes by default.
    expect(count('exported')).toBeGreaterThan(512);
    expect(count('exported')).toBeLessThan(700);
    expect(count('exported') + count('queue_full')).toBe(2000);
    spans.add({ ...span, message });
    await spans.stop();
    expect(collector.spans).toHaveLength(2001 - count('queue_full'));
  }));
