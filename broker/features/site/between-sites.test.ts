import { expect, test } from 'vitest';
import { brokerSchema } from '../../config.ts';
import { BETWEEN_SITES } from './between-sites.ts';

test('each option says once whether two sites must agree on it', () => {
  const declared = Object.values(BETWEEN_SITES).flat();
  expect(declared.sort()).toEqual(Object.keys(brokerSchema.options).sort());
});

test('the sites never tell each other the value of a secret', () => {
  const secrets = Object.entries(brokerSchema.options).filter(([, { type }]) => type === 'secret');
  expect(secrets.filter(([name]) => BETWEEN_SITES.same.includes(name))).toEqual([]);
});
