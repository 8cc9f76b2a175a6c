import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { Tenants } from './tenants.ts';

const owning = (prefix: string) => ({
  settings: { limits: new Map(), prefixes: [prefix], weight: 1 },
});

function tenantsWith(...prefixes: string[]): Tenants {
  const tenants = new Tenants(() => undefined);
  for (const prefix of prefixes) tenants.put(prefix, owning(prefix), 1);
  return tenants;
}

test.each([
  ['%RETRY%shop%billing+bank%bills', 'shop'],
  ['%DLQ%bank%billing', 'bank'],
  ['%LMQ%$shop%chats$bank', 'shop'],
  ['shop%ORDER_REPLY_TOPIC', 'shop'],
  ['shop_REPLY_TOPIC', undefined],
  ['rmq_sys_wheel_timer', undefined],
])('the owner of %s is %s', (name, owner) => {
  expect(tenantsWith('shop', 'bank', 'r').findOwner(name)?.name).toBe(owner);
});

test('the deletions of one tenant push out none of another', () => {
  const many = Array.from({ length: 10_000 }, (_, at) => [`shop${at}`, 10 + at] as const);
  const versions = new Map<string, number>([['shop bank-bills', 1], ['admin', 2], ...many]);
  expect(tenantsWith('shop', 'bank').findSurplus(versions)).toEqual(['shop1', 'shop0']);
});

test('one owner adds only its newest revoked grants to another tenant', () => {
  const tenants = tenantsWith('shop', 'bank');
  tenants.put('bank orders', {}, 1);
  for (let at = 2; at < 600; at++) tenants.put(`bank shop${at}`, {}, at);
  const { revoked = [] } = tenants.all.get('bank') ?? {};
  expect([revoked.length, revoked[0], revoked.at(-1)]).toEqual([501, 'shop599', 'orders']);
});

test('two groups agree after any changes and merges, with any clocks', async () => {
  const step = fc.tuple(
    fc.boolean(),
    fc.boolean(),
    fc.nat(5),
    fc.constantFrom({}, owning('a'), owning('b')),
  );
  await fc.assert(
    fc.property(fc.array(step), (steps) => {
      const [one, other] = [tenantsWith(), tenantsWith()];
      for (const [isFirst, merges, nowMs, value] of steps) {
        const [to, from] = isFirst ? [one, other] : [other, one];
        if (merges) to.merge(from.table.entries);
        to.put('shop', value, nowMs);
      }
      one.merge(other.table.entries);
      other.merge(one.table.entries);
      expect(one.all).toEqual(other.all);
    }),
  );
});
