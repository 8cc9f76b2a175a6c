import { expect, test } from 'vitest';
import { accessOptions, checkAccess, opensServerPorts, tokenOptions } from './access-options.ts';
import { loadConfig } from './load.ts';
import type { Schema } from './schema.ts';

const schema: Schema<typeof accessOptions> = {
  role: 'broker',
  options: accessOptions,
  elsewhere: { ignored: [], refused: {} },
  check: checkAccess,
};
const host = { name: 'h', address: '10.0.0.1', homeFolder: '/', environment: {} };
const ON = 'authenticationEnabled=true';
const OWN = 'innerClientAuthenticationCredentials={"accessKey":"a","secretKey":"hidden # too"}';

test.each([
  [['authorizationEnabled=true'], 'expected authenticationEnabled=true'],
  [[ON, OWN.slice(0, -1)], 'in innerClientAuthenticationCredentials'],
  [[ON, OWN, 'initAuthenticationUser={"password":"hidden"}'], 'in initAuthenticationUser'],
  [[OWN.replace('secretKey', 'secretkey')], 'in innerClientAuthenticationCredentials'],
  [['initAuthenticationUser={"password":"hidden"}'], 'in initAuthenticationUser'],
  [['proxyProtocolSenders=balancer.example'], 'CIDR ranges'],
])('%j is refused without repeating a password', (assignments, message) => {
  const load = () => loadConfig(schema, { assignments, host });
  expect(load).toThrow(message);
  expect(load).not.toThrow('hidden');
});

test('no note about the settings has a password', () => {
  const file = { name: 'broker.conf', text: `${ON}\n${OWN}\n${OWN}\n` };
  expect(JSON.stringify(loadConfig(schema, { file, host }).notes)).not.toContain('hidden');
});

test("RocketMQ's value for no user is accepted without authentication", () => {
  const assignments = ['innerClientAuthenticationCredentials={}', 'initAuthenticationUser={}'];
  expect(loadConfig(schema, { assignments, host }).config.authenticationEnabled).toBe(false);
});

test.each([
  [[], false],
  [['tokenIssuersPath=/issuers.json'], true],
  [['tokenIssuersPath=/issuers.json', 'authenticationEnabled=false'], false],
])('with %j, authentication is %s', (assignments, isOn) => {
  const withTokens = { ...schema, options: { ...accessOptions, ...tokenOptions } };
  expect(loadConfig(withTokens, { assignments, host }).config.authenticationEnabled).toBe(isOn);
});

test('a stranger may not switch off what an initial user protects', () => {
  const before = { initAuthenticationUser: '{"username":"a","password":"b"}' };
  expect(opensServerPorts(before, { accessLogOnly: true })).toBe(true);
  expect(opensServerPorts({}, { accessLogOnly: true })).toBe(false);
});
