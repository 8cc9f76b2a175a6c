import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { metricsPageOf } from '../../test/fakes/metrics-page.ts';
import { meter } from './meter.ts';
import { MetricsRegistry } from './registry.ts';
import { gauge } from './rows.ts';

test('the label of a series wins over a shared label of the same name', () => {
  const registry = new MetricsRegistry({ version: '1.2', zone: 'a' });
  const { clients, up } = registry.add(
    meter({ clients: gauge('Clients.', ['version']), up: gauge('Up.') }),
  );
  clients.labelled({ version: '5' }).set(1);
  up.labelled().set(1);
  expect(metricsPageOf(registry).match(/^.*\{.*$/gm)).toEqual([
    'clients{version="5",zone="a"} 1',
    'up{version="1.2",zone="a"} 1',
  ]);
});

test('a label keeps any text, in UTF-8 and with the escapes of Prometheus', async () => {
  const texts = fc.array(fc.string({ unit: 'grapheme', maxLength: 3000, size: 'max' }));
  const property = fc.property(texts, (names) => {
    const registry = new MetricsRegistry();
    const { clients } = registry.add(meter({ clients: gauge('Clients.', ['name']) }));
    const all = [...names, 'a "b"\n\\n'];
    clients.observe(() => all.map((name) => ({ labels: { name }, value: 1 })));
    const lines = metricsPageOf(registry).split('\n').slice(3, -1);
    const quoted = lines.map((line) => line.slice('clients{name='.length, -'} 1'.length));
    expect(quoted.map((text) => JSON.parse(text) as string)).toEqual(all);
  });
  await fc.assert(property, { numRuns: 10 });
});
