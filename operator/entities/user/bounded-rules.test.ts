import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { PolicyEntry } from '../../../client/mod.ts';
import { findRule, type Need, ownsName, rulesOf, topicNeed } from '../../../network/access/mod.ts';
import { NO_SCOPE } from '../core/scope.ts';
import { boundedRules } from './bounded-rules.ts';

const tenant = { name: 'red', prefixes: ['red%', 'old'], keepsRules: false };
const NAMES = ['', '%RETRY%', '%DLQ%'].flatMap((prefix) =>
  ['', '%LMQ%', '%LMQ%$'].flatMap((inner) =>
    ['red%a$b', 'older', 'other', 'red'].map((name) => prefix + inner + name),
  ),
);
const NEEDS = NAMES.map((name) => topicNeed(name, ['sub']));

const entry = fc.record({
  resource: fc
    .tuple(fc.constantFrom('Topic', 'Group'), fc.constantFrom(...NAMES), fc.nat(16))
    .chain(([type, name, length]) =>
      fc.constantFrom('*', `${type}:${name}`, `${type}:${name.slice(0, length)}*`),
    ),
  actions: fc.constantFrom(['All'], ['Pub'], ['Pub', 'Sub']),
  decision: fc.constantFrom('Allow', 'Allow', 'Deny'),
});

function allowedBy(entries: readonly PolicyEntry[]): Need[] {
  const rules = rulesOf([{ entries }]);
  return NEEDS.filter((need) => findRule(rules, need, '')?.isAllowed);
}

test('the rules of a namespace without a tenant lose the names of tenants, and nothing else', async () => {
  await fc.assert(
    fc.property(fc.uniqueArray(entry, { selector: (one) => one.resource }), (wanted) => {
      const { entries } = boundedRules(wanted, { ...NO_SCOPE, tenants: [tenant] }, []);
      expect(allowedBy(entries)).toEqual(
        allowedBy(wanted).filter(({ name }) => !ownsName(tenant, name)),
      );
    }),
  );
});

test('a wildcard that would need too many denials is left out', () => {
  const tenants = Array.from({ length: 200 }, (_, index) => ({
    ...tenant,
    prefixes: [`t${index}%`],
  }));
  const wanted = [{ resource: 'Topic:*', actions: ['Pub'], decision: 'Allow' }];
  expect(boundedRules(wanted, { ...NO_SCOPE, tenants }, []).entries).toEqual([]);
});
