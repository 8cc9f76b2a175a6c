import { expect, test } from 'vitest';
import { drawChart, type Saved } from './chart.ts';

const chartOf = (runs: Saved['runs']): string =>
  drawChart({ machine: 'A & B', problems: [], doubts: [], runs });

test('bars begin at zero and show medians, and only measured figures are drawn', () => {
  const chart = chartOf({
    gantry: [{ production: 50_000 }, { production: 190_000 }, { production: 100_000 }],
    java: [{}],
    kafka: [null, { production: 20_000, productionGathered: 40_000 }],
  });
  const bars = [...chart.matchAll(/class="(ours|other)".* width="(\d+)"/g)];
  expect(bars.map(([, kind, width]) => `${kind} ${width}`)).toEqual([
    'ours 100',
    'other 20',
    'other 40',
  ]);
  expect(chart).toContain('>100,000<');
  expect(chart).toContain('>A &amp; B<');
  expect(chart).not.toContain('One copy');
});

test('a run without any figure of the chart is refused', () => {
  expect(() => chartOf({ gantry: [{ pull: 1 }] })).toThrow('none of its figures');
});
