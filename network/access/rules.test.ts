import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { Policy } from '../../protocol/bodies/mod.ts';
import { topicNeed } from './needs.ts';
import { findRule, needOf, rulesOf } from './rules.ts';

/** From a text such as `Allow Pub Topic:a 10.0.0.0/8`; `default` before it gives a default rule. */
function policyOf(text: string): Policy {
  const [decision = '', actions = '', resource = '', ...sourceIps] = text
    .replace('default ', '')
    .split(' ');
  const policyType = text.startsWith('default ') ? 'Default' : undefined;
  return { policyType, entries: [{ decision, actions: actions.split(','), resource, sourceIps }] };
}

function mayPublish(rules: readonly string[], topic = 'orders', host = '10.1.2.3'): boolean {
  const need = needOf('Pub', `Topic:${topic}`);
  return findRule(rulesOf(rules.map(policyOf)), need, host)?.isAllowed === true;
}

test.each([
  [false, []],
  [true, ['Allow Pub Topic:orders']],
  [true, ['allow all *']],
  [false, ['Allow Sub Topic:orders', 'Allow Pub Group:orders', 'Allow Pub Topic:order']],
  [true, ['Deny Pub Topic:ord*', 'Allow Pub Topic:orders']],
  [true, ['Deny Pub Topic:orders*', 'Allow Pub Topic:orders']],
  [false, ['Allow Pub Topic:o*', 'Deny Pub Topic:ord*']],
  [true, ['Deny All *', 'Allow Pub Topic:*']],
  [false, ['Allow Pub Topic:orders', 'Deny All Topic:orders']],
  [false, ['default Allow Pub Topic:orders', 'Deny Pub *']],
  [true, ['default Allow Pub Topic:*', 'Deny Sub Topic:orders']],
  [true, ['Allow Pub Topic:orders 192.168.0.1 10.1.0.0/17']],
  [false, ['Allow Pub Topic:orders 10.1.128.0/17 ::/0']],
  [true, ['Deny Pub Topic:orders 10.1.2.4', 'Allow Pub Topic:*']],
])('publishing is %s with %j, in any order', async (isAllowed, rules) => {
  const orders = fc.shuffledSubarray(rules, { minLength: rules.length });
  await fc.assert(
    fc.property(orders, (shuffled) => {
      expect(mayPublish(shuffled)).toBe(isAllowed);
    }),
  );
});

test('addresses of IPv6 match their ranges, and mapped ones those of IPv4', () => {
  expect(mayPublish(['Allow Pub * fd00::/8'], 'a', 'fd12::1')).toBe(true);
  expect(mayPublish(['Allow Pub * fd00::/8'], 'a', 'fe12::1')).toBe(false);
  expect(mayPublish(['Allow Pub * 10.0.0.0/8'], 'a', '::ffff:10.0.0.1')).toBe(true);
});

test('a retry topic counts as its group, but a dead-letter topic has rules of its own', () => {
  expect(topicNeed('%RETRY%billing+orders', ['pub'])).toMatchObject(needOf('Sub', 'Group:billing'));
  expect(topicNeed('%DLQ%billing', ['sub'])).toEqual(needOf('Sub', 'Topic:%DLQ%billing'));
});

test('an internal topic needs a rule with its name, and the journal has none', () => {
  expect(mayPublish(['Allow All *'], 'rmq_sys_wheel_timer')).toBe(false);
  expect(mayPublish(['Allow All *'], 'RMQ_SYS_TRACE_TOPIC')).toBe(true);
  expect(mayPublish(['Allow All Topic:rmq_sys_wheel_timer'], 'rmq_sys_wheel_timer')).toBe(true);
  const journal = 'rmq_sys_metadata_journal';
  expect(mayPublish([`Allow All Topic:${journal}`], journal)).toBe(false);
});

test.each([
  ['Alow Pub Topic:a', 'one of Allow, Deny'],
  ['Allow Any Topic:a', 'one of All, Pub'],
  ['Allow Pub orders', 'such as Topic:orders'],
  ['Allow Pub Topic:a*b', 'such as Topic:orders'],
  ['Allow Pub Topic:', 'such as Topic:orders'],
  ['Allow Pub Queue:a', 'one of Cluster'],
  ['Allow Pub Topic:a 10.0.0.0/33', 'CIDR'],
  ['Allow Pub Topic:a 10.0.0.256', 'CIDR'],
])('the rule "%s" is refused', (rule, expected) => {
  expect(() => rulesOf([policyOf(rule)])).toThrow(expected);
});
