import { expect, test, vi } from 'vitest';
import { simulated } from '../../test/simulation/mod.ts';
import { type Page, TableSums } from './table-sums.ts';

test('topics on all brokers share the search in their list of brokers, and a repeated page counts once', () =>
  simulated(1, async ({ clock }) => {
    const page: Page = {
      topics: Array.from({ length: 100 }, (_, at) => [`t${at}`, 1, null, 5, 0, 0, 0]),
      groups: [['readers', ['t0'], 1, 1, 2, 0, 0]],
    };
    const sums = new TableSums(() => 'normal');
    const searches = vi.spyOn(Array.prototype, 'includes');
    for (let at = 0; at < 50; at++) sums.add(`b${at}`, page);
    const count = searches.mock.calls.length;
    searches.mockRestore();
    expect(count).toBeLessThan(200);
    sums.add('b7', page);
    const { groups, topics } = await sums.finish(clock);
    expect([topics[0]?.messages, groups[0]?.lag]).toEqual([250, 100]);
  }));
