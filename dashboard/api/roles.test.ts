import { expect, test } from 'vitest';
import { allowsUse } from './roles.ts';

test.each([
  ['Pub', ['Pub']],
  ['Get', ['Get']],
  ['Sub', ['Get', 'Sub']],
])('a grant of %s allows only %j', (action, allowed) => {
  const grant = { topic: 'orders', actions: [action] };
  expect((['Get', 'Sub', 'Pub'] as const).filter((use) => allowsUse(grant, use))).toEqual(allowed);
});
