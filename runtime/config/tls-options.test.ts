import { expect, test } from 'vitest';
import { loadConfig } from './load.ts';
import type { Schema } from './schema.ts';
import { checkTls, tlsOptions } from './tls-options.ts';
import { printConfig } from './update.ts';

const schema: Schema<typeof tlsOptions> = {
  role: 'broker',
  options: tlsOptions,
  elsewhere: { ignored: [], refused: {} },
  check: checkTls,
};
const host = { name: 'h', address: '10.0.0.1', homeFolder: '/', environment: {} };
const load = (...assignments: string[]) => loadConfig(schema, { assignments, host }).config;
const PAIR = ['tls.server.certPath=/c.pem', 'tls.server.keyPath=/k.pem'];

test('clients may come by TLS unless there is no certificate and none may be made', () => {
  expect(load()['tls.server.mode']).toBe('permissive');
  expect(load('tls.test.mode.enable=false')['tls.server.mode']).toBe('disabled');
  expect(load(...PAIR)['tls.server.mode']).toBe('permissive');
  expect(load(...PAIR, 'tls.server.mode=disabled')['tls.server.mode']).toBe('disabled');
});

test.each([
  [
    ['tls.server.mode=enforcing', 'tls.test.mode.enable=false'],
    'expected a certificate in tls.server.certPath',
  ],
  [['tls.server.certPath=/c.pem'], 'expected both or neither'],
  [['tls.client.keyPath=/k.pem'], 'expected both or neither'],
  [[...PAIR, 'tls.server.authClient=true'], 'expected authorities in tls.server.trustCertPath'],
  [['tls.server.need.client.auth=require'], 'expected authorities in tls.server.trustCertPath'],
  [['tls.protocols=TLSv1.1'], 'expected TLSv1.2, TLSv1.3'],
  [['tls.ciphers=ALL'], 'expected cipher suites'],
  [['tls.protocols=TLSv1.2', 'tls.ciphers=TLS_AES_128_GCM_SHA256'], 'suite of that version'],
])('%j do not go together: %s', (assignments, message) => {
  expect(() => load(...assignments)).toThrow(message);
});

test('an authority or a required certificate needs no second switch, and a written one holds', () => {
  const asked = [
    'tls.server.need.client.auth=require',
    'tls.server.trustCertPath=/ca.pem',
    'tls.client.trustCertPath=/ca.pem',
  ];
  const switchesOf = (...more: string[]) => {
    const config = load(...asked, ...more);
    return [
      config['tls.server.mode'],
      config['tls.server.authClient'],
      config['tls.client.authServer'],
    ];
  };
  expect(switchesOf()).toEqual(['enforcing', true, true]);
  expect(
    switchesOf(
      'tls.server.mode=permissive',
      'tls.server.authClient=false',
      'tls.client.authServer=false',
    ),
  ).toEqual(['permissive', false, false]);
});

test('a password is used and never shown', () => {
  const config = load(...PAIR, 'tls.server.keyPassword=secret');
  expect(config['tls.server.keyPassword']).toBe('secret');
  expect([...printConfig(schema, config)].flat()).not.toContain('secret');
});

test("RocketMQ's ways to write settings are understood", () => {
  expect(
    load(
      'tls.enable=true',
      'tls.client.trustCertPath=ca.pem',
      'tls.protocols=TLSv1, TLSv1.2',
      'tls.ciphers=AES128-SHA',
    ),
  ).toMatchObject({
    useTLS: true,
    'tls.client.trustCertPath': '/ca.pem',
    'tls.protocols': 'TLSv1.2',
    'tls.ciphers': 'TLS_RSA_WITH_AES_128_CBC_SHA',
  });
});
