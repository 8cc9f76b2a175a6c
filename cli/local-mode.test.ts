import { expect, test } from 'vitest';
import { brokerSchema } from '../broker/mod.ts';
import { proxySchema } from '../proxy/mod.ts';
import { loadConfig } from '../runtime/config/mod.ts';
import { findAccessProblems } from './local-mode.ts';

const host = { name: 'h', address: '127.0.0.1', homeFolder: '/', environment: {} };
const broker = loadConfig(brokerSchema, { host }).config;
const proxy = loadConfig(proxySchema, { host, assignments: ['proxyMode=LOCAL'] }).config;
const USERS = { authenticationEnabled: true };
const RULES = { ...USERS, authorizationEnabled: true };

test.each([
  [{}, USERS, 1],
  [USERS, RULES, 1],
  [{}, { ...USERS, serverUserPath: '/user' }, 1],
  [RULES, RULES, 0],
  [RULES, { enableACL: true }, 0],
  [USERS, { enableACL: true }, 1],
  [RULES, { authenticationEnabled: false }, 1],
])('a broker with %j and its proxy with %j: %i refusals', (shared, own, count) => {
  const problems = findAccessProblems({ ...broker, ...shared }, { ...proxy, ...shared, ...own });
  expect(problems).toHaveLength(count);
});
