/** gRPC on a port of the remoting server: plain, behind a PROXY header, and over TLS. */
import { once } from 'node:events';
import { type ClientHttp2Session, connect as connectHttp2 } from 'node:http2';
import { connect, type Socket } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { type ConnectionOptions, connect as connectTls } from 'node:tls';
import { expect, onTestFinished, test } from 'vitest';
import { GrpcServer, type Method } from '../network/grpc/mod.ts';
import { dispatcher, RemotingServer, serverTlsOf } from '../network/remoting/mod.ts';
import { nameServerRequests } from '../protocol/mod.ts';
import { nodeRuntime } from '../runtime/node/mod.ts';
import { silentLog } from './fakes/silent-log.ts';

const host = '127.0.0.1';
const PROXY = 'PROXY TCP4 192.0.2.7 192.0.2.8 1 2\r\n';
/** Answers with the client's host, and enough spaces to need several writes. */
const who: Method = {
  isClientStream: false,
  onMessage(call) {
    const answer = Buffer.from(call.remote.host.padEnd(300_000));
    call.write(answer, 0, answer.length);
    call.end();
  },
};

async function start(mode: 'permissive' | 'enforcing') {
  const runtime = nodeRuntime({ log: silentLog });
  const grpc = new GrpcServer(runtime, {
    methods: new Map([['/t/Who', who]]),
    metadataNames: [],
    messageBytesMax: 100,
    idleMs: 0,
  });
  const tls = serverTlsOf(runtime, {
    'tls.server.mode': mode,
    'tls.server.certPath': '',
    'tls.server.keyPath': '',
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
  });
  const server = await RemotingServer.listen(
    runtime,
    { address: { host, port: 0 }, tls },
    {
      dispatcher: dispatcher(runtime, nameServerRequests, {}),
      http2: (connection, remote) => grpc.accept(connection, remote),
    },
  );
  onTestFinished(() => {
    grpc.close();
    return server.close();
  });
  return { server, grpc };
}

async function dial({ address }: RemotingServer, prefix = ''): Promise<Socket> {
  const socket = connect(address);
  await once(socket, 'connect');
  await new Promise((resolve) => {
    socket.write(prefix, resolve);
  });
  return socket;
}

function sessionOver(socket: Socket): ClientHttp2Session {
  const session = connectHttp2(`http://${host}`, { createConnection: () => socket });
  onTestFinished(() => session.destroy());
  return session;
}

async function askWho(session: ClientHttp2Session): Promise<string> {
  const stream = session.request({
    ':method': 'POST',
    ':path': '/t/Who',
    'content-type': 'application/grpc',
  });
  stream.end(Buffer.alloc(5));
  return (await buffer(stream)).subarray(5).toString().trim();
}

test.each([
  ['', host],
  [PROXY, '192.0.2.7'],
])('plain HTTP/2 after %j outlives the remoting server', async (prefix, remote) => {
  const { server, grpc } = await start('permissive');
  const session = sessionOver(await dial(server, prefix));
  expect(await askWho(session)).toBe(remote);
  expect([server.counts.connections, grpc.counts.connections]).toEqual([0, 1]);
  await server.close();
  expect(await askWho(session)).toBe(remote);
});

test.each<[string, ConnectionOptions, string | false]>([
  ['', { ALPNProtocols: ['grpc-exp', 'h2'] }, 'h2'],
  [PROXY, { ALPNProtocols: ['h2'], maxVersion: 'TLSv1.2' }, 'h2'],
  ['', {}, false],
])('self-signed TLS after %j serves a client with %j', async (prefix, options, protocol) => {
  const { server, grpc } = await start('enforcing');
  const socket = connectTls({
    socket: await dial(server, prefix),
    rejectUnauthorized: false,
    ...options,
  });
  await once(socket, 'secureConnect');
  expect(socket.alpnProtocol).toBe(protocol);
  const session = sessionOver(socket);
  expect(await askWho(session)).toBe(prefix === '' ? host : '192.0.2.7');
  grpc.drain();
  await once(session, 'close');
  await expect.poll(() => grpc.counts.connections, { timeout: 25_000 }).toBe(0);
});

test('plain HTTP/2 is refused when TLS is enforced', async () => {
  const { server } = await start('enforcing');
  const socket = await dial(server, 'PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n');
  expect(await buffer(socket)).toHaveLength(0);
  expect(server.counts.malformedFrames).toBe(1);
});
