import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { bodyLimits, nameServerRequests } from '../../protocol/mod.ts';
import {
  Certificates,
  makeCertificate,
  type PemFiles,
  type Runtime,
  replaceFile,
  sleep,
} from '../../runtime/mod.ts';
import { nodeRuntime } from '../../runtime/node/mod.ts';
import {
  authority,
  clientCertificate,
  clientKey,
  lockedServerKey,
  writeServerFiles,
} from '../../test/fakes/certificates.ts';
import { silentLog } from '../../test/fakes/silent-log.ts';
import { simulated } from '../../test/simulation/mod.ts';
import { dispatcher } from './dispatcher.ts';
import { RemotingClient, type RemotingClientOptions } from './remoting-client.ts';
import { RemotingServer } from './server.ts';
import { clientTls } from './tls-client.ts';
import type { ServerTls } from './tls-server.ts';

const { GET_KV_CONFIG } = nameServerRequests;
const trusting = clientTls({ trusted: authority });

function serverTls(
  runtime: Runtime,
  more: Partial<ServerTls> = {},
  folder = '/tls',
  files: PemFiles = {},
) {
  const certificates = new Certificates(runtime, {
    ...writeServerFiles(runtime, folder),
    ...files,
  });
  const defaults = {
    isEnforced: false,
    clientCertificate: 'none',
    verifiesClients: false,
  } as const;
  return { certificates, ...defaults, ...more };
}

/** Answers with the body it was sent. */
function serve(runtime: Runtime, tls: ServerTls | undefined, host = '0.0.0.0') {
  const table = dispatcher(runtime, nameServerRequests, {
    GET_KV_CONFIG: ({ body, header }) => ({ header: { value: header.key }, body }),
  });
  table.findBodyLimit = () => bodyLimits.frame;
  const options = { address: { host, port: 0 }, tls };
  return RemotingServer.listen(runtime, options, { dispatcher: table });
}

async function ask(
  runtime: Runtime,
  server: RemotingServer,
  options: RemotingClientOptions,
  body = Buffer.from('a body'),
): Promise<Buffer> {
  const client = new RemotingClient(runtime, options);
  const address = { host: '127.0.0.1', port: server.address.port };
  try {
    const header = { namespace: 'n', key: 'k' };
    return (await client.request(address, GET_KV_CONFIG, { header, body })).body;
  } finally {
    await client.close();
  }
}

describe('TLS', () => {
  test('carries requests of any size over a simulated connection, beside plain ones', () =>
    simulated(1, async (runtime) => {
      const server = await serve(runtime, serverTls(runtime));
      const large = Buffer.alloc(3_000_000, 'large ');
      expect((await ask(runtime, server, { tls: trusting }, large)).equals(large)).toBe(true);
      expect(await ask(runtime, server, {})).toEqual(Buffer.from('a body'));
      await sleep(runtime.clock, 100);
      expect(server.counts).toMatchObject({ malformedFrames: 0, connections: 0 });
    }));

  test('carries them over a real connection', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'gantry-tls-'));
    try {
      const runtime = nodeRuntime({ log: silentLog });
      await using server = await serve(runtime, serverTls(runtime, {}, folder), '127.0.0.1');
      const large = Buffer.alloc(3_000_000, 'large ');
      expect((await ask(runtime, server, { tls: trusting }, large)).equals(large)).toBe(true);
      expect(await ask(runtime, server, {})).toEqual(Buffer.from('a body'));
    } finally {
      rmSync(folder, { recursive: true });
    }
  });

  test('refuses a plain client with the reason where it is enforced', () =>
    simulated(2, async (runtime) => {
      const server = await serve(runtime, serverTls(runtime, { isEnforced: true }));
      await expect(ask(runtime, server, {})).rejects.toThrow('takes connections with TLS only');
      expect(await ask(runtime, server, { tls: trusting })).toEqual(Buffer.from('a body'));
      expect(server.counts.malformedFrames).toBe(1);
    }));

  test('is refused where there are no certificates, and the client says so', () =>
    simulated(3, async (runtime) => {
      const server = await serve(runtime, undefined);
      await expect(ask(runtime, server, { tls: trusting })).rejects.toMatchObject({
        name: 'NetworkError',
        message: expect.stringMatching(
          /^Cannot connect to .* by TLS: .*perhaps it has no TLS/,
        ) as string,
      });
      expect(server.counts.malformedFrames).toBe(1);
    }));

  const shown = { certificate: clientCertificate, key: clientKey };
  const stranger = { trusted: '/tls/server.pem' };
  test.each([
    ['asked for and shown', { clientCertificate: 'require' }, shown, {}],
    ['wished for and not shown', { clientCertificate: 'optional', verifiesClients: true }, {}, {}],
    [
      'trusted',
      { clientCertificate: 'require', verifiesClients: true },
      shown,
      { trusted: '/tls/ca.pem' },
    ],
    ['not trusted, which nobody minds', { clientCertificate: 'require' }, shown, stranger],
  ] as const)('serves a client whose certificate is %s', (_name, more, pair, files) =>
    simulated(4, async (runtime) => {
      replaceFile(runtime.disk, '/tls/ca.pem', authority);
      const server = await serve(runtime, serverTls(runtime, more, '/tls', files));
      const body = await ask(runtime, server, { tls: clientTls({ trusted: authority, ...pair }) });
      expect(body).toEqual(Buffer.from('a body'));
    }),
  );

  test.each([
    ['asked for and not shown', { clientCertificate: 'require' }, {}],
    ['not trusted', { clientCertificate: 'optional', verifiesClients: true }, shown],
  ] as const)('refuses a client whose certificate is %s', (_name, more, pair) =>
    simulated(4, async (runtime) => {
      const server = await serve(runtime, serverTls(runtime, more, '/tls', stranger));
      const asked = ask(runtime, server, { tls: clientTls({ trusted: authority, ...pair }) });
      await expect(asked).rejects.toMatchObject({ name: 'NetworkError' });
      expect(server.counts.malformedFrames).toBe(1);
    }),
  );

  test('a client refuses a server that it does not trust, or that has another name', () =>
    simulated(5, async (runtime) => {
      const server = await serve(runtime, serverTls(runtime));
      const strange = clientTls({ trusted: clientCertificate });
      await expect(ask(runtime, server, { tls: strange })).rejects.toThrow(/certificate/);
      const named = { ...trusting, serverName: 'other.example' };
      await expect(ask(runtime, server, { tls: named })).rejects.toThrow('other.example');
      const careless = { ...strange, verifiesServer: false };
      expect(await ask(runtime, server, { tls: careless })).toEqual(Buffer.from('a body'));
    }));

  test('both sides trust an authority that is not a root, but not the others of its root', () =>
    simulated(5, async (runtime) => {
      // OpenSSL reads the real clock.
      const time = { nowMs: Date.UTC(2025, 0), validDays: 36_500 };
      const root = makeCertificate({ commonName: 'company', ...time });
      const issuer = makeCertificate({ commonName: 'messaging', issuer: root, ...time });
      const [own, other] = [issuer, root].map((one) =>
        makeCertificate({ commonName: 'leaf', names: ['127.0.0.1'], issuer: one, ...time }),
      );
      runtime.disk.makeFolder('/own');
      const files = { certificate: '/own/cert', key: '/own/key', trusted: '/own/ca' };
      replaceFile(runtime.disk, files.certificate, own?.cert ?? '');
      replaceFile(runtime.disk, files.key, own?.key ?? '');
      replaceFile(runtime.disk, files.trusted, issuer.cert);
      const strict = { clientCertificate: 'require', verifiesClients: true } as const;
      const server = await serve(runtime, serverTls(runtime, strict, '/tls', files));
      const askWith = (pair: typeof own) =>
        ask(runtime, server, {
          tls: clientTls({ trusted: issuer.cert, certificate: pair?.cert, key: pair?.key }),
        });
      expect(await askWith(own)).toEqual(Buffer.from('a body'));
      await expect(askWith(other)).rejects.toMatchObject({ name: 'NetworkError' });
    }));

  test('a handshake has ten seconds', () =>
    simulated(6, async (runtime) => {
      const server = await serve(runtime, serverTls(runtime));
      const address = { host: '127.0.0.1', port: server.address.port };
      let isClosed = false;
      const events = { onData: () => {}, onDrain: () => {}, onClose: () => (isClosed = true) };
      const connection = await runtime.network.dial(address, events, 1000);
      connection.write(Buffer.from([0x16, 3, 1, 1, 0]));
      await sleep(runtime.clock, 9_000);
      expect(isClosed).toBe(false);
      await sleep(runtime.clock, 2_000);
      expect(isClosed).toBe(true);
      expect(server.counts.connections).toBe(0);
    }));

  test('a server that closes ends handshakes too, and forgets them', () =>
    simulated(11, async (runtime) => {
      const server = await serve(runtime, serverTls(runtime));
      const address = { host: '127.0.0.1', port: server.address.port };
      const silent = { onData: () => {}, onDrain: () => {}, onClose: () => {} };
      const connection = await runtime.network.dial(address, silent, 1000);
      connection.write(Buffer.from([0x16, 3, 1, 1, 0]));
      await sleep(runtime.clock, 100);
      const startMs = runtime.clock.monotonicMs();
      await server.close();
      expect(runtime.clock.monotonicMs() - startMs).toBeLessThan(1_000);
      expect(server.counts.connections).toBe(0);
    }));

  test('a client waits for a handshake as long as for a connection', () =>
    simulated(7, async (runtime) => {
      const silent = { onData: () => {}, onDrain: () => {}, onClose: () => {} };
      await runtime.network.listen({ host: '0.0.0.0', port: 5 }, () => silent);
      const client = new RemotingClient(runtime, { tls: trusting, connectTimeoutMs: 500 });
      await expect(client.call('127.0.0.1:5', { code: 1 })).rejects.toMatchObject({
        code: 'TimedOut',
      });
      expect(client.connected).toEqual([]);
    }));
});

describe('certificates', () => {
  test('of a client are refused when they are of no use', () => {
    const use = 'Cannot use TLS: the text of the';
    expect(() => clientTls({ trusted: 'x' })).toThrow(`${use} authorities holds no certificate`);
    expect(() => clientTls({ certificate: 'x' })).toThrow(`${use} certificate holds no`);
    expect(() => clientTls({ key: clientKey })).toThrow('a key is named and no certificate');
  });

  test.each([
    ['no such file', { certificate: '/tls/none.pem' }, 'there is no file /tls/none.pem'],
    ['no certificate', { certificate: '/tls/server.key' }, '/tls/server.key holds no certificate'],
    ['no key', { key: '/tls/server.pem' }, '/tls/server.pem holds no private key'],
    ["another's key", { key: '/tls/other.key' }, 'does not belong to the certificate'],
    ['a locked key', { key: '/tls/locked.key' }, 'holds a key that this password does not open'],
    ['no key named', { key: '' }, 'a certificate is named and no key'],
    ['wrong authorities', { trusted: '/tls/server.key' }, '/tls/server.key holds no certificate'],
  ])('are refused with what is wrong: %s', (_name, files, message) =>
    simulated(8, (runtime) => {
      replaceFile(runtime.disk, '/tls/other.key', clientKey);
      replaceFile(runtime.disk, '/tls/locked.key', lockedServerKey);
      expect(() => serverTls(runtime, {}, '/tls', files)).toThrow(message);
      return Promise.resolve();
    }),
  );

  test('may have a key with a password', () =>
    simulated(9, async (runtime) => {
      replaceFile(runtime.disk, '/tls/locked.key', lockedServerKey);
      const files = { key: '/tls/locked.key', keyPassword: 'secret' };
      const server = await serve(runtime, serverTls(runtime, {}, '/tls', files));
      expect(await ask(runtime, server, { tls: trusting })).toEqual(Buffer.from('a body'));
    }));

  test('follow their files, and stay while these do not fit together', () =>
    simulated(10, async (runtime) => {
      const tls = serverTls(runtime);
      const { context } = tls.certificates;
      await sleep(runtime.clock, 20_000);
      expect(tls.certificates.context).toBe(context);
      replaceFile(runtime.disk, '/tls/server.pem', clientCertificate);
      await sleep(runtime.clock, 20_000);
      expect(tls.certificates.context).toBe(context);
      replaceFile(runtime.disk, '/tls/server.key', clientKey);
      await sleep(runtime.clock, 20_000);
      expect(tls.certificates.context).not.toBe(context);
    }));
});
