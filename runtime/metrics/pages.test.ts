import { expect, test } from 'vitest';
import { exposition } from './exposition.ts';
import { meter } from './meter.ts';
import { printPage } from './pages.ts';
import { MetricsRegistry } from './registry.ts';
import { counter } from './rows.ts';

function registryOf(role: string): MetricsRegistry {
  const registry = new MetricsRegistry({ role });
  const rows = { sends_total: counter('Sends.', ['topic']), errors_total: counter('Errors.') };
  const { sends_total: sends, errors_total: errors } = registry.add(meter(rows));
  sends.labelled({ topic: '\n# HELP x' }).add(2);
  errors.labelled().add(1);
  return registry;
}

test('the lines of a metric from all roles stand together under one head', async () => {
  const own = registryOf('a');
  own.otherPages.push(async () => ['', await printPage(registryOf('b'), () => Promise.resolve())]);
  let text = '';
  for await (const part of exposition(own).print()) text += part.toString();
  expect(text.slice(text.indexOf('# HELP sends_total')).split('\n')).toEqual([
    '# HELP sends_total Sends.',
    '# TYPE sends_total counter',
    'sends_total{topic="\\n# HELP x",role="a"} 2',
    'sends_total{topic="\\n# HELP x",role="b"} 2',
    '',
    '# HELP errors_total Errors.',
    '# TYPE errors_total counter',
    'errors_total{role="a"} 1',
    'errors_total{role="b"} 1',
    '',
  ]);
});
