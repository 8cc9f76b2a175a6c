import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { Scratch } from '../test/processes/scratch.ts';
import { securityIn } from './connect-as.ts';

const FILES = {
  'admin/username': 'admin\n',
  'admin/password': 'first\r\n',
  'server/username': 'servers',
  'server/password': 'second',
  'ca.crt': 'authority',
};

/** `$` in a line stands for the folder of `FILES`. */
function securityOf(...lines: readonly string[]) {
  using scratch = new Scratch();
  const conf = lines.join('\n').replaceAll('$', scratch.path);
  for (const [name, text] of Object.entries({ ...FILES, 'server.conf': conf })) {
    mkdirSync(dirname(join(scratch.path, name)), { recursive: true });
    writeFileSync(join(scratch.path, name), text);
  }
  return securityIn(join(scratch.path, 'server.conf'));
}

test('the file of an open server gives neither keys nor TLS', () => {
  expect(securityOf('listenPort=9876', 'tls.client.trustCertPath=$/ca.crt')).toEqual({});
});

test('the administrator is preferred to the user of the servers', () => {
  expect(securityOf('serverUserPath=$/server', 'adminUserPath=$/admin')).toEqual({
    credentials: { accessKey: 'admin', secretKey: 'first' },
  });
  expect(securityOf('serverUserPath=$/server')).toEqual({
    credentials: { accessKey: 'servers', secretKey: 'second' },
  });
});

test('servers are verified as that server verifies them', () => {
  const lines = ['useTLS=true', 'tls.client.trustCertPath=$/ca.crt', 'tls.client.serverName=all'];
  expect(securityOf(...lines)).toEqual({
    tls: { trusted: 'authority', serverName: 'all', fallback: false },
  });
});

test('a missing file is named', () => {
  expect(() => securityOf('adminUserPath=$/nobody')).toThrow(/Cannot read .*nobody\/username/);
});
