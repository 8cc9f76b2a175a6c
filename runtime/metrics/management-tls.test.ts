import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { get as getPlain, type IncomingMessage } from 'node:http';
import { get as getSecure, type RequestOptions } from 'node:https';
import { connect } from 'node:net';
import { expect, test } from 'vitest';
import * as pem from '../../test/fakes/certificates.ts';
import { sendBrokenRecord } from '../../test/processes/broken-tls.ts';
import { Scratch } from '../../test/processes/scratch.ts';
import { InternalErrors, makeCertificate } from '../mod.ts';
import { nodeRuntime } from '../node/mod.ts';
import { serveManagement } from './management.ts';
import { ManagementTls, type ManagementTlsSettings } from './management-tls.ts';
import { MetricsRegistry } from './registry.ts';

const anyPort = { host: '127.0.0.1', port: 0 };

async function serve(managementTlsMode: ManagementTlsSettings['managementTlsMode'], trusted = '') {
  using scratch = new Scratch();
  const write = (name: string, text: string): string => {
    writeFileSync(`${scratch.path}/${name}`, text);
    return `${scratch.path}/${name}`;
  };
  const management = await serveManagement({
    internalErrors: new InternalErrors(console),
    address: anyPort,
    exporterAddress: anyPort,
    live: () => [],
    ready: () => [],
    registry: new MetricsRegistry({}),
    tls: ManagementTls.of(nodeRuntime(), {
      managementTlsMode,
      managementCertPath: write('cert', pem.serverCertificate),
      managementKeyPath: write('key', pem.serverKey),
      managementTrustCertPath: trusted && write('ca', trusted),
    }),
  });
  /** With `tls`, by HTTPS. */
  const statusOf = (path: string, tls?: RequestOptions, address = management.address) =>
    new Promise<number | undefined>((resolve) => {
      const options = { ...address, path, agent: false, ca: pem.authority, ...tls };
      const answered = (it: IncomingMessage) => it.resume().on('end', () => resolve(it.statusCode));
      (tls ? getSecure : getPlain)(options, answered).on('error', () => resolve(undefined));
    });
  return { ...management, statusOf, [Symbol.asyncDispose]: () => management.close() };
}

test.each([
  ['disabled', 200, undefined],
  ['permissive', 200, 200],
  ['enforcing', 403, 200],
] as const)(
  '%s: metrics get %s without TLS and %s with it; probes need none',
  async (mode, ...wanted) => {
    await using it = await serve(mode);
    for (const address of [it.address, it.exporterAddress]) {
      const statuses = [undefined, {}].map((tls) => it.statusOf('/metrics', tls, address));
      expect(await Promise.all(statuses)).toEqual(wanted);
    }
    expect([await it.statusOf('/livez'), await it.statusOf('/readyz')]).toEqual([200, 200]);
  },
);

test('with authorities, only their clients get metrics', async () => {
  await using it = await serve('enforcing', pem.authority);
  const stranger = makeCertificate({
    commonName: 'stranger',
    nowMs: nodeRuntime().clock.wallMs(),
    validDays: 1,
  });
  const clients = [{}, stranger, { cert: pem.clientCertificate, key: pem.clientKey }];
  const statuses = clients.map((tls) => it.statusOf('/metrics', tls));
  expect(await Promise.all(statuses)).toEqual([403, 403, 200]);
});

test('silent clients and unfinished handshakes keep out neither a probe nor the stop', async () => {
  await using it = await serve('enforcing');
  for (let count = 0; count < 100; count++) {
    const socket = connect(it.address)
      .on('error', () => undefined)
      .resume();
    await once(socket, 'connect');
    if (count % 3 > 0) socket.write(Buffer.alloc(count % 3 === 1 ? 1 : 100, 0x16));
  }
  expect([await it.statusOf('/livez'), await it.statusOf('/metrics', {})]).toEqual([200, 200]);
});

test('a mode without a certificate is refused', () => {
  const none = { managementCertPath: '', managementKeyPath: '', managementTrustCertPath: '' };
  const settings = { ...none, managementTlsMode: 'enforcing' } as const;
  expect(() => ManagementTls.of(nodeRuntime(), settings)).toThrow('expected files in');
});

test('bytes that are no TLS end the connection, also after the handshake', async () => {
  await using it = await serve('enforcing');
  await expect.poll(await sendBrokenRecord(it.address.port)).toBe(true);
});
