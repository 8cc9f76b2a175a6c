import { once } from 'node:events';
import {
  type ClientHttp2Session,
  connect,
  type OutgoingHttpHeaders,
  type Settings,
} from 'node:http2';
import { promisify } from 'node:util';
import * as grpc from '@grpc/grpc-js';
import { afterAll, describe, expect, onTestFinished, test } from 'vitest';
import { nodeClock, nodeRuntime } from '../../runtime/node/mod.ts';
import { Service } from './fixtures/service.ts';
import { message } from './fixtures/wire.ts';

const POLLING = { timeout: 50_000 };
const same = (bytes: Buffer) => bytes;
const text = (content: string) => [Buffer.from(content)];
const large = (bytes: number) => Buffer.alloc(bytes, 'abcdefg');

async function startOurs() {
  const runtime = nodeRuntime();
  const service = new Service(runtime);
  const listener = await runtime.network.listen({ host: '127.0.0.1', port: 0 }, (connection) =>
    service.server.accept(connection, connection.remote),
  );
  onTestFinished(() => {
    service.server.close();
    return listener.close();
  });
  return { service, port: listener.address.port };
}

/** The same service as in fixtures/service.ts. */
function referenceServer(): grpc.Server {
  const server = new grpc.Server({ 'grpc.max_receive_message_length': 1_000_000 });
  type Served = grpc.ServerWritableStream<Buffer, Buffer>;
  const answer = (call: Served, ...messages: Buffer[]) => {
    for (const bytes of messages) call.write(bytes);
    call.end();
  };
  const methods: Record<string, (call: Served) => void> = {
    Echo: (call) => answer(call, call.request),
    Thrice: (call) => answer(call, call.request, call.request, call.request),
    Fill: (call) => answer(call, large(Number(call.request.toString()))),
    Who: (call) => answer(call, Buffer.from(call.metadata.get('x-id')[0] ?? 'nobody')),
    Fail: (call) => void call.emit('error', { code: 3, details: call.request.toString() }),
    Hold: () => {},
  };
  for (const [name, serve] of Object.entries(methods)) {
    server.register(`/t/${name}`, serve, same, same, 'serverStream');
  }
  const chat = (call: grpc.ServerDuplexStream<Buffer, Buffer>) => {
    call.on('data', (bytes: Buffer) => call.write(bytes));
    call.on('end', () => call.end());
  };
  server.register('/t/Chat', chat, same, same, 'bidi');
  return server;
}

function clientOf(port: number, isGzip = false): grpc.Client {
  const client = new grpc.Client(`127.0.0.1:${port}`, grpc.credentials.createInsecure(), {
    'grpc.enable_http_proxy': 0,
    'grpc.default_compression_algorithm': isGzip ? 2 : 0,
  });
  onTestFinished(() => client.close());
  return client;
}

interface Options {
  readonly id?: string;
  readonly timeoutMs?: number;
  readonly isGzip?: boolean;
}

async function ask(
  client: grpc.Client,
  name: string,
  sent: Buffer[],
  { id, timeoutMs = 50_000 }: Options = {},
) {
  const metadata = grpc.Metadata.fromHttp2Headers(
    id === undefined ? {} : { 'x-id': id, 'x-other': `other ${id}` },
  );
  const call = client.makeBidiStreamRequest(`/t/${name}`, same, same, metadata, {
    deadline: nodeClock().wallMs() + timeoutMs,
  });
  const received: string[] = [];
  call.on('data', (bytes: Buffer) => received.push(bytes.toString('latin1')));
  for (const bytes of sent) call.write(bytes);
  call.end();
  const { code, details } = await new Promise<{ code: number; details: string }>((resolve) => {
    call.on('error', (error: grpc.ServiceError) => resolve(error));
    call.on('end', () => resolve({ code: 0, details: '' }));
  });
  // Each transport has its own words for its own errors.
  return { code, details: name === 'Fail' ? details : '', received };
}

describe('a grpc-js client sees the same as from a grpc-js server:', () => {
  const reference = referenceServer();
  const bound = promisify(reference.bindAsync.bind(reference))(
    '127.0.0.1:0',
    grpc.ServerCredentials.createInsecure(),
  );
  afterAll(() => reference.forceShutdown());
  const ascii = String.fromCodePoint(...Array.from({ length: 95 }, (_value, index) => 32 + index));

  test.each<[string, number, string, Buffer[], Options?]>([
    ['an empty message', 0, 'Echo', text('')],
    ['the largest message', 0, 'Echo', [large(1_000_000)]],
    ['one byte more', 8, 'Echo', [large(1_000_001)]],
    ['gzip', 0, 'Echo', [large(1_000_000)], { isGzip: true }],
    ['gzip with one byte more', 8, 'Echo', [large(1_000_001)], { isGzip: true }],
    ['a stream of answers', 0, 'Thrice', [large(40_000)]],
    ['a large answer', 0, 'Fill', text('4000000')],
    [
      'messages near the frame size',
      0,
      'Chat',
      [16_378, 16_379, 16_380, 0].map((bytes) => large(bytes)),
    ],
    [
      'more than the receive windows',
      0,
      'Chat',
      Array.from({ length: 18 }, () => large(1_000_000)),
    ],
    ['an empty client stream', 0, 'Chat', []],
    ['no metadata', 0, 'Who', text('')],
    // The letters make the Huffman form the shorter one, so that the client uses it.
    ['every character in metadata', 0, 'Who', text(''), { id: 'a'.repeat(200) + ascii }],
    ['an error text', 3, 'Fail', text(` 100%25 主题 🚀\r\n${ascii.repeat(4)} `)],
    ['an unknown method', 12, 'None', [large(500_000)]],
    ['no message', 12, 'Echo', []],
    ['two messages', 12, 'Echo', [large(1), large(2)]],
    ['a deadline', 4, 'Hold', text(''), { timeoutMs: 50 }],
  ])('%s', async (...[, code, name, sent, options]) => {
    const { port, service } = await startOurs();
    const ours = await ask(clientOf(port, options?.isGzip), name, sent, options);
    expect(ours.code).toBe(code);
    expect(ours).toEqual(await ask(clientOf(await bound, options?.isGzip), name, sent, options));
    await expect
      .poll(() => service.server.counts, POLLING)
      .toMatchObject({ openCalls: 0, protocolErrors: 0 });
  });
});

test('concurrent calls keep their own metadata while the HPACK table turns over', async () => {
  const client = clientOf((await startOurs()).port);
  const ids = Array.from(
    { length: 400 },
    (_value, index) => `client-${index % 3 === 0 ? 0 : index}`,
  );
  const outcomes = await Promise.all(ids.map((id) => ask(client, 'Who', text(''), { id })));
  expect(outcomes.flatMap(({ received }) => received)).toEqual(ids);
});

test('a grpc-js call survives draining', async () => {
  const { port, service } = await startOurs();
  const client = clientOf(port);
  const outcome = ask(client, 'Hold', text(''));
  await expect.poll(() => service.calls.length, POLLING).toBe(1);
  service.server.drain();
  await expect
    .poll(() => client.getChannel().getConnectivityState(false), POLLING)
    .toBe(grpc.connectivityState.IDLE);
  service.calls[0]?.end();
  expect((await outcome).code).toBe(0);
  await expect.poll(() => service.server.counts.connections, POLLING).toBe(0);
});

async function openSession(settings: Settings = {}): Promise<ClientHttp2Session> {
  const session = connect(`http://127.0.0.1:${(await startOurs()).port}`, {
    settings,
    paddingStrategy: 1,
  });
  onTestFinished(() => session.destroy());
  await once(session, 'localSettings');
  return session;
}

async function request(session: ClientHttp2Session, more: OutgoingHttpHeaders, content = 'hello') {
  const stream = session.request({
    ':method': 'POST',
    ':path': '/t/Echo',
    'content-type': 'application/grpc+proto',
    ...more,
  });
  const seen = { body: '' };
  stream.on('response', (fields) => Object.assign(seen, fields));
  stream.on('trailers', (fields) => Object.assign(seen, fields));
  stream.on('data', (bytes: Buffer) => {
    seen.body += bytes.toString();
  });
  stream.end(message(content));
  await once(stream, 'close');
  return seen;
}

describe('a node:http2 client', () => {
  test.each([{ headerTableSize: 0 }, { headerTableSize: 65_536 }, { initialWindowSize: 3 }])(
    'is served with %o',
    async (settings) => {
      expect(await request(await openSession(settings), {})).toMatchObject({
        'grpc-status': '0',
        body: message('hello').toString(),
      });
    },
  );

  test.each([
    [405, '13', { ':method': 'PUT' }],
    [415, '13', { 'content-type': 'application/grpc-web' }],
    [431, '8', { 'x-large': '~'.repeat(30_000) }],
  ])('gets %d for a request that is not gRPC, and can go on', async (status, code, more) => {
    const session = await openSession();
    expect(await request(session, more)).toMatchObject({ ':status': status, 'grpc-status': code });
    expect(await request(session, {})).toMatchObject({ 'grpc-status': '0' });
  });

  test('gets the start of a long error text, even if it is cut inside a character', async () => {
    const seen = await request(
      await openSession(),
      { ':path': '/t/Fail' },
      `a${'🚀'.repeat(5000)}`,
    );
    expect(seen).toMatchObject({ 'grpc-message': encodeURI(`a${'🚀'.repeat(399)}\uFFFD`) });
  });
});
