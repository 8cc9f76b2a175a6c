import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { sleep } from '../../../runtime/mod.ts';
import { runsOf } from '../../../test/levels/level.ts';
import { ApiClient, type ApiResponse } from '../../../test/simulation/clients/api-client.ts';
import { Simulation } from '../../../test/simulation/mod.ts';
import { BODY_BYTES_MAX, EchoService } from '../fixtures/http-service.ts';
import { Service } from '../fixtures/service.ts';
import { cut } from '../fixtures/wire.ts';
import type { GrpcServer, GrpcServerOptions } from '../server.ts';

interface World {
  readonly service: EchoService;
  readonly server: GrpcServer;
  readonly dropped: string[];
  readonly connect: () => Promise<ApiClient>;
  readonly wait: (ms: number) => Promise<void>;
}

function run(options: Partial<GrpcServerOptions>, body: (it: World) => Promise<void>) {
  const simulation = new Simulation(1, { eventsATurn: 8 });
  const [runtime, ofClients] = [simulation.host('server').boot(), simulation.host('client').boot()];
  const service = new EchoService();
  const dropped: string[] = [];
  const onDropped = (limit: string) => void dropped.push(limit);
  const { server } = new Service(runtime, { http: service, onDropped, ...options });
  const address = { host: 'server', port: 80 };
  const wait = (ms: number) => sleep(ofClients.clock, ms);
  const running = async (): Promise<void> => {
    const any = { ...address, host: '0.0.0.0' };
    await runtime.network.listen(any, (one) => server.acceptHttp1(one, one.remote));
    const connect = () => ApiClient.connect(ofClients, address);
    await body({ service, server, dropped, connect, wait });
    server.close();
    expect(server.counts.openCalls).toBe(0);
  };
  return simulation.settle(running(), 3_600_000);
}

const head = (target: string, ...lines: string[]): string =>
  [`POST ${target} HTTP/1.1`, 'Host: a', ...lines, '', ''].join('\r\n');
const post = (body: string, target = '/'): string =>
  head(target, `Content-Length: ${body.length}`) + body;
const CHUNKED = head('/', 'Transfer-Encoding: chunked');
const chunked = (parts: readonly string[]): string =>
  `${CHUNKED}${parts.map((part) => `${part.length.toString(16)};a=b\r\n${part}\r\n`).join('')}0\r\nT: 1\r\n\r\n`;
const said = ({ status, body }: ApiResponse): string => `${status} ${body.toString()}`;

test('pipelined requests are answered in their order, however their bytes are cut', async () => {
  const part = fc.string({ minLength: 1, unit: fc.constantFrom('a', '\r', '\n', '0') });
  const request = fc.record({
    parts: fc.array(part, { maxLength: 3 }),
    kind: fc.constantFrom('length', 'chunks', 'none', 'empty line'),
  });
  const sizes = fc.array(fc.integer({ min: 1, max: 90 }), { minLength: 1 });
  const property = fc.property(fc.array(request), sizes, (requests, pieces) =>
    run({}, async ({ connect, wait }) => {
      const client = await connect();
      const texts = requests.map(({ parts, kind }) => {
        if (kind === 'none') return head('/none');
        if (kind === 'chunks') return chunked(parts);
        return post(parts.join('')) + (kind === 'empty line' ? '\r\n' : '');
      });
      const responses = Promise.all(requests.map(() => client.exchange()));
      for (const piece of cut(Buffer.from(texts.join('')), pieces)) {
        client.write(piece);
        await wait(5);
      }
      expect((await responses).map(said)).toEqual(
        requests.map(({ parts, kind }) => (kind === 'none' ? '404 none' : `200 ${parts.join('')}`)),
      );
    }),
  );
  await fc.assert(property, { numRuns: runsOf(30) });
});

test.each([
  ['two lengths', head('/', 'Content-Length: 1', 'Content-Length: 1'), 400],
  ['a length with a sign', head('/', 'Content-Length: +1'), 400],
  ['a length and chunks', head('/', 'Content-Length: 1', 'Transfer-Encoding: chunked'), 400],
  ['another coding', head('/', 'Transfer-Encoding: gzip, chunked'), 400],
  ['chunks in HTTP/1.0', CHUNKED.replace('1.1', '1.0'), 400],
  ['a space before the colon', head('/', 'Content-Length : 1'), 400],
  ['a folded header', head('/', 'A: b', ' c'), 400],
  ['a lone LF in a header', head('/', 'A: b\nContent-Length: 1'), 400],
  ['only LF', 'GET / HTTP/1.1\nHost: a\n\n', 400],
  ['no host', 'GET / HTTP/1.1\r\n\r\n', 400],
  ['a space in the target', head('/a b'), 400],
  ['a chunk size with a prefix', `${CHUNKED}0x1\r\n`, 400],
  ['a chunk that is too long', `${CHUNKED}1\r\nab\r\n`, 400],
  ['a lone LF after a chunk size', `${CHUNKED}1\na`, 400],
  ['an endless chunk extension', `${CHUNKED}1;${'a'.repeat(300)}`, 400],
  ['endless trailers', `${CHUNKED}0\r\n${'a: b\r\n'.repeat(3000)}`, 400],
  ['an endless head', `GET /${'a'.repeat(20_000)}`, 431],
  ['a large length', head('/', `Content-Length: ${BODY_BYTES_MAX + 1}`), 413],
  ['many chunks', chunked(Array.from({ length: 11 }, () => 'a'.repeat(10_000))), 413],
  ['a body that nobody wants', post(post('inner'), '/none'), 404],
])('a request with %s gets the reason, and nothing after it is served', (_, text, status) =>
  run({}, async ({ connect, service }) => {
    const client = await connect();
    const response = await client.exchange(text);
    expect([response.status, response.headers['connection']]).toEqual([status, 'close']);
    expect((await client.exchange(post('next'))).status).toBe(0);
    expect(service.served).toBe(0);
  }),
);

test('a client that expects 100 Continue gets it only if its body is wanted', () =>
  run({}, async ({ connect }) => {
    const client = await connect();
    const ask = (bytes: number) => head('/', 'Expect: 100-continue', `Content-Length: ${bytes}`);
    expect((await client.exchange(ask(2))).status).toBe(100);
    expect(said(await client.exchange('hi'))).toBe('200 hi');
    expect((await client.exchange(ask(1e9))).status).toBe(413);
  }));

test('HTTP/1.0 keeps its connection only if it asks, and gets no chunks', () =>
  run({}, async ({ connect }) => {
    const old = (target: string) => `POST ${target} HTTP/1.0\r\nConnection: Keep-Alive\r\n\r\n`;
    const client = await connect();
    expect((await client.exchange(old('/'))).headers['connection']).toBe('keep-alive');
    const filled = await client.exchange(old('/fill/4'));
    expect([said(filled), filled.headers]).toEqual(['200 ffff', { connection: 'close' }]);
    const other = await (await connect()).exchange('GET http://a/ HTTP/1.0\r\n\r\n');
    expect([other.status, other.headers['connection']]).toEqual([200, 'close']);
  }));

test('a client that hangs up cancels its call, also with a pipelined request behind it', () =>
  run({}, async ({ connect, service, wait }) => {
    const client = await connect();
    client.write(head('/hold') + post('next'));
    await wait(100);
    client.close();
    await wait(100);
    expect([service.cancelled.length, service.served]).toEqual([1, 1]);
  }));

test('slow heads, stalled bodies, unread responses and idle connections end', () =>
  run({ idleMs: 8000 }, async ({ connect, server, wait }) => {
    const all = await Promise.all(Array.from({ length: 5 }, connect));
    const [slow, stalled, deaf, idle, waiting] = all as [ApiClient, ApiClient, ...ApiClient[]];
    const answers = [
      slow.exchange('POST / HTTP/1.1\r\n'),
      stalled.exchange(post('ab').slice(0, -1)),
    ];
    deaf?.setReading(false);
    deaf?.write(head('/fill/20000000'));
    await idle?.exchange(post('a'));
    waiting?.write(head('/hold'));
    for (let second = 0; second < 11; second++) await wait(1000).then(() => slow.write('a'));
    expect((await Promise.all(answers)).map((one) => one.status)).toEqual([408, 408]);
    expect([server.http1Connections, waiting?.isGone]).toEqual([1, false]);
  }));

test('when unfinished bodies fill their budget, the largest goes and a small request is served', () =>
  run({ budgetBytes: 250_000 }, async ({ connect, dropped, wait }) => {
    const statuses: number[] = [];
    for (let count = 0; count < 6; count++) {
      const unfinished = post('a'.repeat(80_000)).slice(0, -1);
      void (await connect()).exchange(unfinished).then(({ status }) => statuses.push(status));
      await wait(100);
    }
    expect([statuses, new Set(dropped)]).toEqual([[429, 429, 429], new Set(['grpcRequests'])]);
    expect((await (await connect()).exchange(post('b'.repeat(20_000)))).status).toBe(200);
  }));

test('when pipelined input fills its budget, its holders get their open response and are closed', () =>
  run({ budgetBytes: 160_000 }, async ({ connect, dropped, service, wait }) => {
    const responses: Promise<ApiResponse>[] = [];
    for (let count = 0; count < 10; count++) {
      responses.push((await connect()).exchange(head('/hold') + post('a'.repeat(10_000))));
      await wait(100);
    }
    for (const call of service.held) call.answer(200, {}, '');
    const all = await Promise.all(responses);
    expect(all.map(({ status }) => status)).toEqual(all.map(() => 200));
    expect(dropped.length).toBeGreaterThanOrEqual(6);
    expect(all.filter(({ headers }) => headers['connection'])).toHaveLength(dropped.length);
  }));

test('a client that reads nothing gets no further request served, and loses its memory to others', () =>
  run({ budgetBytes: 50_000_000 }, async ({ connect, dropped, service, wait }) => {
    const deaf = await connect();
    deaf.setReading(false);
    deaf.write(head('/fill/24000000').repeat(100));
    await wait(2000);
    expect(service.served).toBe(1);
    const other = await connect();
    other.setReading(false);
    other.write(head('/fill/24000000'));
    await wait(100);
    expect([dropped, service.served]).toEqual([['grpcResponses'], 2]);
    expect((await (await connect()).exchange(head('/fill/300000'))).body).toHaveLength(300_000);
  }));

test('a connection beyond the limit is told why', () =>
  run({ connectionsMax: 1 }, async ({ connect }) => {
    await (await connect()).exchange(post('a'));
    expect(said(await (await connect()).exchange(post('b')))).toMatch(/^429 .*at most 1 conn/);
  }));

test('a draining server answers open requests and those on their way, and then closes', () =>
  run({}, async ({ connect, server, service, wait }) => {
    const [idle, late, busy] = [await connect(), await connect(), await connect()];
    for (const client of [idle, late]) await client.exchange(post('a'));
    const held = busy.exchange(head('/hold'));
    await wait(100);
    server.drain();
    const responses = [await late.exchange(post('b'))];
    await wait(2000);
    service.held[0]?.answer(200, {}, 'c');
    responses.push(await held);
    await wait(100);
    expect(responses.map((one) => `${said(one)} ${one.headers['connection']}`)).toEqual([
      '200 b close',
      '200 c close',
    ]);
    expect(server.counts.connections).toBe(0);
  }));
