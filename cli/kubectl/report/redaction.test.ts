import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { LEFT_OUT, redact, redactText } from './redaction.ts';

const SECRET = 'hunter2';

test.each([
  { config: { secretKey: SECRET, storePathRootDir: '/data' } },
  { data: { 'broker.conf': `a=b\nossSecretKey = ${SECRET} and more\nc=d` } },
  { config: { initAuthenticationUser: `{"username":"u","password":"${SECRET}"}` } },
  { pod: { env: [{ name: 'HOME_ADDRESS', value: SECRET }] } },
  { overrides: { pod: { env: { HOME_ADDRESS: SECRET } } } },
  { containers: [{ args: ['--db-password', SECRET], command: [`--token=${SECRET}`] }] },
  { metadata: { annotations: { 'kubectl.kubernetes.io/last-applied-configuration': SECRET } } },
  { metadata: { annotations: { 'tool.example/original': `{"value":"${SECRET}"}`.padEnd(300) } } },
  { metadata: { managedFields: [{ manager: SECRET }] } },
  { credentials: { user: 'u', value: SECRET } },
  { password: [SECRET] },
  { url: `https://user:${SECRET}@host/path` },
  { file: `-----BEGIN RSA PRIVATE KEY-----\n${SECRET}\n-----END RSA PRIVATE KEY-----` },
  { log: `"Authorization: Bearer ${SECRET}"` },
  { log: JSON.stringify({ said: JSON.stringify({ accessKey: SECRET, next: 1 }) }) },
])('%j has no secret any more, also if another object holds it as a text', (value) => {
  expect(JSON.stringify(redact(value))).not.toContain(SECRET);
  const status = { accepted: { spec: JSON.stringify(value) } };
  expect(JSON.stringify(redact({ status }))).not.toContain(SECRET);
});

test('what is not secret stays as it is', () => {
  const object = {
    kind: 'Pod',
    metadata: { name: 'a', annotations: { 'gantrymq.io/applied': 'abc' } },
    spec: {
      automountServiceAccountToken: false,
      imagePullSecrets: [],
      replicas: 3,
      args: ['-c', '/x', 'k=v'],
    },
    status: { message: 'claim data-a-0 is not bound: no node has 20Gi' },
  };
  expect(redact(object)).toEqual(object);
});

test('a line of a properties file keeps its name, and the next line', () => {
  expect(redactText('a=b\nossSecretKey=x y\nc=d')).toBe(`a=b\nossSecretKey=${LEFT_OUT}\nc=d`);
});

test('the names of environment variables stay', () => {
  expect(redact({ env: [{ name: 'TZ', value: 'UTC' }] })).toEqual({
    env: [{ name: 'TZ', value: LEFT_OUT }],
  });
});

test('no value after a secret name is left, whatever stands around it', async () => {
  const name = fc.constantFrom('password', 'SECRET_KEY', 'access-key', 'apiToken', 'db.passwd');
  const quote = fc.constantFrom('', '"', "'");
  const sign = fc.constantFrom('=', ': ', ':', ' = ');
  const before = fc.constantFrom('', 'x ', '{"a":1,', '\n', 'a=b&');
  await fc.assert(
    fc.property(before, name, quote, sign, (start, key, mark, equals) => {
      const text = `${start}${mark}${key}${mark}${equals}${mark}${SECRET}${mark}, more`;
      expect(redactText(text)).not.toContain(SECRET);
    }),
  );
});

test('long lines take no quadratic time', () => {
  const startMs = performance.now();
  for (const part of ['a', '"', 'password', '\\', '-----BEGIN PRIVATE KEY-----', '://a:', 'a ']) {
    redactText(part.repeat(200_000 / part.length));
  }
  expect(performance.now() - startMs).toBeLessThan(5_000);
});
