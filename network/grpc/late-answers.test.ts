import { expect, test } from 'vitest';
import { Overload, type Runtime, sleep } from '../../runtime/mod.ts';
import { ApiClient } from '../../test/simulation/clients/api-client.ts';
import { simulated } from '../../test/simulation/mod.ts';
import type { Call, Method } from './call.ts';
import { RawClient } from './fixtures/raw-client.ts';
import { data, frame, headers, int32, lastData, message, unary } from './fixtures/wire.ts';
import { FRAME } from './frames.ts';
import type { HttpService } from './http-call.ts';
import { GrpcServer } from './server.ts';

/** A server on which each request takes as many milliseconds as its text says. */
function serve(runtime: Runtime) {
  const counts = { workMs: 0, served: 0, refused: 0 };
  const clock = {
    monotonicMs: () => runtime.clock.monotonicMs() + counts.workMs,
    wallMs: () => runtime.clock.wallMs(),
    after: runtime.clock.after.bind(runtime.clock),
    every: runtime.clock.every.bind(runtime.clock),
    endOfTurn: runtime.clock.endOfTurn.bind(runtime.clock),
  };
  const work = (bytes: Buffer): void => {
    counts.workMs += Number(bytes.toString());
    counts.served++;
  };
  const onMessage = (call: Call, buffer: Buffer, start: number, end: number): void => {
    work(buffer.subarray(start, end));
    call.write(Buffer.from('ok'), 0, 2);
    call.end();
  };
  const methods = new Map<string, Method>([
    ['/t/Send', { isClientStream: false, onMessage, lateResponse: Buffer.from('late') }],
    ['/t/Other', { isClientStream: false, onMessage }],
  ]);
  const http: HttpService = {
    headerNames: [],
    lateAnswer: { headers: {}, body: 'late', suits: (_, target) => target === '/send' },
    open: (call) => ({
      bytesMax: 10_000,
      onBody(body) {
        work(body);
        call.answer(200, {}, 'ok');
      },
    }),
    refuse: (call, status, reason) => call.answer(status, {}, reason),
  };
  const overload = new Overload(clock, (count) => (counts.refused += count));
  const options = { methods, http, overload, metadataNames: [], messageBytesMax: 1e6, idleMs: 0 };
  return { counts, server: new GrpcServer({ ...runtime, clock }, options) };
}

const idsOf = (count: number) => Array.from({ length: count }, (_, index) => 2 * index + 1);
const PLAIN = { 'content-type': 'text/plain' };

test('a send that has waited too long gets its refusal, other calls are served, and so are later sends', () =>
  simulated(1, async (runtime) => {
    const { server, counts } = serve(runtime);
    const client = await RawClient.open(runtime.clock, server);
    const lines = await client.exchange(
      ...idsOf(8).map((id) => unary(id, '/t/Send', '150')),
      unary(17, '/t/Other', '0'),
      headers(19, '/send', PLAIN),
      data(19, Buffer.from('0')),
      lastData(19),
      headers(21, '/send', PLAIN),
      frame(FRAME.RST_STREAM, 0, 21, int32(8)),
      lastData(21),
    );
    await client.exchange(unary(23, '/t/Send', '0'));
    expect([13, 15, 17, 19, 21, 23].map((id) => client.dataOf(id))).toEqual([
      message('ok'),
      message('late'),
      message('ok'),
      Buffer.from('late'),
      Buffer.alloc(0),
      message('ok'),
    ]);
    expect(lines).toContain('15 status 0');
    expect([counts.served, counts.refused, server.counts.openCalls]).toEqual([9, 3, 0]);
  }));

test('large sends that have waited too long for their turn are refused', () =>
  simulated(1, async (runtime) => {
    const { server, counts } = serve(runtime);
    const client = await RawClient.open(runtime.clock, server);
    await client.exchange(...idsOf(12).map((id) => unary(id, '/t/Send', '150'.padEnd(5000))));
    expect(client.dataOf(23)).toEqual(message('late'));
    expect([counts.served, counts.refused, server.counts.openCalls]).toEqual([8, 4, 0]);
  }));

test.each([
  [1000, false],
  [3000, true],
])('of %i sends in one read that take 0.7 ms each, some are refused: %s', (count, isRefused) =>
  simulated(1, async (runtime) => {
    const { server, counts } = serve(runtime);
    const client = await RawClient.open(runtime.clock, server);
    const window = frame(FRAME.WINDOW_UPDATE, 0, 0, int32(1e6));
    const sends = idsOf(count).map((id) => unary(id, '/t/Send', '0.7'));
    const lines = await client.exchange(window, ...sends);
    expect(lines.filter((line) => line.endsWith('status 0'))).toHaveLength(count);
    expect([counts.served + counts.refused, counts.refused > 0]).toEqual([count, isRefused]);
  }),
);

test('a refusal by HTTP/1 skips the body, and leaves the connection open', () =>
  simulated(1, async (runtime) => {
    const { server, counts } = serve(runtime);
    const slow = await RawClient.open(runtime.clock, server);
    await runtime.network.listen({ host: '0.0.0.0', port: 80 }, (one) => {
      const events = server.acceptHttp1(one, one.remote);
      return {
        onDrain: () => events.onDrain(),
        onClose: () => events.onClose(),
        onData(bytes) {
          if (counts.served === 0) slow.send(...idsOf(7).map((id) => unary(id, '/t/Send', '150')));
          events.onData(bytes);
        },
      };
    });
    const client = await ApiClient.connect(runtime, { host: '127.0.0.1', port: 80 });
    const post = async () => {
      const request = 'POST /send HTTP/1.1\r\nHost: a\r\nContent-Length: 1\r\n\r\n0';
      const { status, body } = await client.exchange(request);
      await sleep(runtime.clock, 10);
      return `${status} ${body.toString()}`;
    };
    expect([await post(), await post()]).toEqual(['429 late', '200 ok']);
    expect([counts.served, counts.refused]).toEqual([8, 1]);
  }));

/** Each new connection has waited for `waits.ms` when it reaches the server. */
async function serveHttp1(runtime: Runtime) {
  const { server, counts } = serve(runtime);
  const waits = { ms: 0 };
  await runtime.network.listen({ host: '0.0.0.0', port: 80 }, (one) =>
    server.acceptHttp1(one, one.remote, undefined, waits.ms),
  );
  const connect = () => ApiClient.connect(runtime, { host: '127.0.0.1', port: 80 });
  return { server, counts, waits, connect };
}

const requestOf = (body: string) =>
  `POST /send HTTP/1.1\r\nHost: a\r\nContent-Length: ${body.length}\r\n\r\n${body}`;
const statusOf = async (client: ApiClient, body = '0') =>
  (await client.exchange(requestOf(body))).status;

test('in a flood of connections, a first send yields to connected clients, and its retry is served', () =>
  simulated(1, async (runtime) => {
    const { counts, waits, connect } = await serveHttp1(runtime);
    const connected = await connect();
    for (let count = 0; count < 3; count++) expect(await statusOf(connected)).toBe(200);
    waits.ms = 1500;
    const late = await connect();
    expect([await statusOf(late), await statusOf(late)]).toEqual([429, 200]);
    // A gap in the backlog does not end the flood: a client may have tried to connect before.
    waits.ms = 0;
    expect(await statusOf(await connect())).toBe(429);
    // The server still counts as overloaded, but an idle one refuses nobody.
    for (let count = 0; count < 6; count++) {
      await sleep(runtime.clock, 250);
      expect(await statusOf(connected)).toBe(200);
    }
    expect(await statusOf(await connect())).toBe(200);
    expect([counts.served, counts.refused]).toEqual([11, 2]);
  }));

test('if each send has its own connection, those that wait are served, and those that left are not', () =>
  simulated(1, async (runtime) => {
    const { server, counts, waits, connect } = await serveHttp1(runtime);
    waits.ms = 2000;
    for (let count = 0; count < 5; count++) {
      const [gone, patient] = [await connect(), await connect()];
      gone.write(requestOf('0'));
      await sleep(runtime.clock, 10);
      gone.close();
      expect(await statusOf(patient)).toBe(200);
    }
    expect([counts.served, counts.refused, server.counts.openCalls]).toEqual([5, 0, 0]);
  }));

test('large sends by HTTP/1 that have waited too long are refused, and keep their connections', () =>
  simulated(1, async (runtime) => {
    const { server, counts, connect } = await serveHttp1(runtime);
    const clients = await Promise.all(Array.from({ length: 40 }, connect));
    const statuses = await Promise.all(clients.map((one) => statusOf(one, '150'.padEnd(5000))));
    expect(new Set(statuses)).toEqual(new Set([200, 429]));
    expect(statuses.filter((status) => status === 200)).toHaveLength(counts.served);
    for (const client of clients) expect(await statusOf(client)).toBe(200);
    expect(server.counts.openCalls).toBe(0);
  }));
