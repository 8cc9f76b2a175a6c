import { expect, test } from 'vitest';
import { Simulation } from '../../test/simulation/mod.ts';
import { seeds } from '../../test/simulation/seeds.ts';
import { NameIndex, NO_NUMBER } from './name-index.ts';

test.each(seeds({ quick: 2, gate: 4, search: 100 }))(
  'an index knows the same names as a map, also when it is built again from its pages (seed %d)',
  (seed) => {
    const { random } = new Simulation(seed).host('host').boot();
    const names = Array.from({ length: 4000 }, (_, at) => 'é'.repeat(at % 120) + at);
    const numbers = new Map<string, number>();
    let index = new NameIndex(seed);
    for (let step = 0; step < 30_000; step++) {
      const name = names[random.below(names.length)] as string;
      const number = numbers.get(name);
      if (number === undefined) numbers.set(name, index.add(name));
      else if (random.below(2) === 0 && numbers.delete(name)) index.remove(number);
      if (step % 10_000 === 0) index = new NameIndex(seed, index.pages);
    }
    const expected = names.map((name) => numbers.get(name) ?? NO_NUMBER);
    expect(names.map((name) => index.find(name))).toEqual(expected);
    expect([...numbers.values()].map((number) => index.nameOf(number))).toEqual([
      ...numbers.keys(),
    ]);
    expect(index.size).toBe(numbers.size);
    expect(index.pages.length).toBeLessThanOrEqual(4);
  },
);

test('a name that is too long is not found by its beginning', () => {
  const index = new NameIndex(1);
  index.add('x'.repeat(255));
  expect(index.find('x'.repeat(256))).toBe(NO_NUMBER);
  expect(index.find(`${'x'.repeat(255)}😀`)).toBe(NO_NUMBER);
});
