import { expect, test } from 'vitest';
import { loadConfig } from '../runtime/config/mod.ts';
import { proxySchema } from './config.ts';

function load(
  text: string | Buffer,
  environment: Record<string, string> = { NAMESRV_ADDR: 'names:9876' },
) {
  const host = { name: 'machine', address: '10.0.0.1', homeFolder: '/home', environment };
  return loadConfig(proxySchema, { file: { name: 'rmq-proxy.json', text }, host }).config;
}

const FILE =
  '{\r\n  // the shop\r\n  "proxyName": "a//b,}", /* old: 8081 */ "grpcServerPort": 9081,\r\n  "grpcThreadPoolNums": 64, "regionId": null,\r\n}\r\n';

test.each(['utf8', 'utf16le'] as const)(
  'a file in %s may have a byte order mark, comments and the thread pools of Java',
  (encoding) => {
    expect(load(Buffer.from(`\ufeff${FILE}`, encoding))).toMatchObject({
      proxyName: 'a//b,}',
      grpcServerPort: 9081,
    });
  },
);

test('a letter in another encoding is refused in a value, and harmless in a comment', () => {
  const loadLatin = (text: string) => load(Buffer.from(text, 'latin1'));
  expect(loadLatin('{ // für\n"proxyName": "a" }').proxyName).toBe('a');
  expect(() => loadLatin('{\n"proxyName": "für" }')).toThrow(':2: this is not text in UTF-8');
});

test.each([
  ['grpcServerPort=1', 'expected a JSON object'],
  ['[]', 'expected a JSON object'],
  ['{"initAuthenticationUser": {"password": hidden}}', /^(?!.*hidden).*need double quotes/s],
  ['{\n"bindAdress": 1}', /rmq-proxy.json:2.*did you mean "bindAddress"/],
  ['{"useTLS": {}}', 'useTLS is "{}"'],
  ['{"enableACL": true}', 'plain_acl.yml is not read'],
  ['{"enableACL": true, "authenticationEnabled": true}', 'authorizationEnabled=true'],
  ['{"metricCollectorMode": "on"}', 'metricCollectorAddress'],
])('%j is refused', (text, message) => {
  expect(() => load(text)).toThrow(message);
});

test('a proxy needs a name server', () => {
  expect(() => load('{}', {})).toThrow('namesrvAddr is empty');
});

test('a certificate is used unless test mode is asked for', () => {
  const files = '"tlsCertPath": "/c.pem", "tlsKeyPath": "/k.pem"';
  expect(load(`{${files}}`)['tls.server.certPath']).toBe('/c.pem');
  expect(load(`{${files}, "tlsTestModeEnable": true}`)['tls.server.certPath']).toBe('');
});

test.each([
  [{ grpcTlsCertPath: '/old', grpcTlsKeyPath: '/k' }, '/old'],
  [{ grpcTlsCertPath: '/old', grpcTlsTestModeEnable: true }, ''],
  [{ grpcTlsTestModeEnable: true, tlsCertPath: '/new', tlsKeyPath: '/k' }, '/new'],
  [{ grpcTlsTestModeEnable: false }, '/mq/conf/tls/rocketmq.crt'],
  [{ tlsTestModeEnable: false }, '/mq/conf/tls/rocketmq.crt'],
])('with %j the certificate is %j', (keys, path) => {
  const text = JSON.stringify({ ...keys, tlsKeyPassword: 'word' });
  expect(load(text, { NAMESRV_ADDR: 'a:1', ROCKETMQ_HOME: '/mq' })).toMatchObject({
    'tls.server.certPath': path,
    'tls.server.keyPassword': 'word',
  });
});
