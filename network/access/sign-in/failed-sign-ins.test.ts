import { expect, test } from 'vitest';
import { sleep } from '../../../runtime/mod.ts';
import { simulated } from '../../../test/simulation/mod.ts';
import { FailedSignIns } from './failed-sign-ins.ts';

test('other names and addresses neither clear a debt nor add to it; time clears it', () =>
  simulated(1, async ({ clock, random }) => {
    const failures = new FailedSignIns(clock, random, {
      failureMs: 100,
      freeMs: 1000,
      debtMsMax: 2000,
    });
    const repeat = (
      times: number,
      host = (_index: number) => 'a',
      name = (_index: number) => 'shop',
    ) => {
      for (let index = 0; index < times; index++) failures.add(host(index), name(index));
      return [failures.waitMsOf('a', 'shop'), failures.waitMsOf('a', 'new')].map(Math.round);
    };
    expect(repeat(10)).toEqual([0, 0]);
    expect(repeat(5)).toEqual([500, 0]);
    expect(repeat(500, undefined, String)).toEqual([500, 0]);
    expect(repeat(500, undefined, () => 'x'.repeat(200))).toEqual([500, 0]);
    failures.add('a', 'shop')();
    expect(repeat(0)).toEqual([500, 0]);
    await sleep(clock, 10_000);
    expect(repeat(0)).toEqual([0, 0]);
    expect(repeat(500)).toEqual([1000, 0]);
    expect(repeat(4096, String)).toEqual([1000, 0]);
  }));

test.each([
  ['2001:db8::1', '2001:db8::2:3', true],
  ['2001:db8::1', '2001:db8:0:1::1', false],
  ['::ffff:192.0.2.1', '192.0.2.1', true],
  ['::ffff:192.0.2.1', '::ffff:192.0.2.2', false],
])('%s and %s share their failures: %s', (one, other, isShared) =>
  simulated(1, async ({ clock, random }) => {
    const failures = new FailedSignIns(clock, random, { failureMs: 100, freeMs: 0 });
    failures.add(one, 'shop');
    expect(failures.waitMsOf(other, 'shop') > 0).toBe(isShared);
  }),
);
