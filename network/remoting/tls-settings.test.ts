import { expect, test } from 'vitest';
import { writeServerFiles } from '../../test/fakes/certificates.ts';
import { simulated } from '../../test/simulation/mod.ts';
import { clientTlsOf, serverTlsOf, type TlsSettings } from './tls-settings.ts';

const unset: TlsSettings = {
  'tls.server.mode': 'disabled',
  'tls.server.certPath': '/tls/server.pem',
  'tls.server.keyPath': '/tls/server.key',
  'tls.server.keyPassword': '',
  'tls.server.need.client.auth': 'none',
  'tls.server.authClient': false,
  'tls.server.trustCertPath': '',
  useTLS: false,
  'tls.client.authServer': false,
  'tls.client.serverName': '',
  'tls.client.fallback': false,
  'tls.client.trustCertPath': '',
  'tls.client.certPath': '',
  'tls.client.keyPath': '',
  'tls.client.keyPassword': '',
};

test('there is no TLS, and no file is read, unless the settings ask for it', () =>
  simulated(1, (runtime) => {
    expect([serverTlsOf(runtime, unset), clientTlsOf(runtime, unset)]).toEqual([
      undefined,
      undefined,
    ]);
    return Promise.resolve();
  }));

test('plain clients are refused in the mode that enforces TLS alone', () =>
  simulated(2, (runtime) => {
    writeServerFiles(runtime, '/tls');
    const enforces = (mode: TlsSettings['tls.server.mode']) =>
      serverTlsOf(runtime, { ...unset, 'tls.server.mode': mode })?.isEnforced;
    expect([enforces('permissive'), enforces('enforcing')]).toEqual([false, true]);
    return Promise.resolve();
  }));

test('a server is verified when the settings say so', () =>
  simulated(3, (runtime) => {
    const verifies = (isWanted: boolean) =>
      clientTlsOf(runtime, { ...unset, useTLS: true, 'tls.client.authServer': isWanted })
        ?.verifiesServer;
    expect([verifies(false), verifies(true)]).toEqual([false, true]);
    return Promise.resolve();
  }));
