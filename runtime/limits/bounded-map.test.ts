import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { BoundedMap } from './bounded-map.ts';

test('a full map drops its oldest entry, and only renew() makes an entry younger', () => {
  const map = new BoundedMap<string, number>(2).set('a', 1).set('b', 2).set('a', 3).set('c', 4);
  expect([...map.keys()]).toEqual(['b', 'c']);
  map.renew('b', 5);
  map.set('d', 6);
  expect(Object.fromEntries(map)).toEqual({ b: 5, d: 6 });
});

test('entries are dropped and reported only until the cost fits, and never the one that is set', () => {
  const step = fc.tuple(
    fc.constantFrom('set', 'set', 'renew', 'renew', 'delete', 'clear'),
    fc.nat({ max: 5 }),
    fc.nat({ max: 12 }),
  );
  return fc.assert(
    fc.property(fc.array(step, { minLength: 20 }), (steps) => {
      const dropped: number[] = [];
      const map = new BoundedMap<number, number>(10, {
        costOf: (cost) => cost,
        onDrop: (cost) => dropped.push(cost),
      });
      for (const [method, key, cost] of steps) {
        const others = map.size - Number(map.has(key));
        map[method](key, cost);
        if (method === 'delete' || method === 'clear') continue;
        const total = map.values().reduce((sum, one) => sum + one, 0);
        expect(map.get(key)).toBe(cost);
        expect(total <= 10 || map.size === 1).toBe(true);
        expect(dropped).toHaveLength(others + 1 - map.size);
        expect(total + (dropped.splice(0).at(-1) ?? Infinity)).toBeGreaterThan(10);
      }
    }),
  );
});
