/** Plain HTTP requests by HTTP/2. `http1/session.test.ts` has those of HTTP/1. */
import { expect, test } from 'vitest';
import { simulated } from '../../test/simulation/mod.ts';
import { BODY_BYTES_MAX, EchoService } from './fixtures/http-service.ts';
import { RawClient } from './fixtures/raw-client.ts';
import { Service } from './fixtures/service.ts';
import {
  data,
  frame,
  headers,
  hpackString,
  int32,
  lastData,
  requestBlock,
  unary,
} from './fixtures/wire.ts';
import { FLAG, FRAME } from './frames.ts';

const TEXT = { 'content-type': 'text/plain' };
const LAST = FLAG.END_HEADERS | FLAG.END_STREAM;

function run(body: (client: RawClient, service: EchoService) => Promise<void>): Promise<void> {
  return simulated(1, async (runtime) => {
    const http = new EchoService();
    const { server } = new Service(runtime, { http });
    await body(await RawClient.open(runtime.clock, server), http);
    server.close();
    expect(server.counts.openCalls).toBe(0);
  });
}

test('gRPC calls and plain requests share a connection', () =>
  run(async (client) => {
    const plain = [headers(1, '/', TEXT), data(1, Buffer.from('a')), lastData(1, Buffer.from('b'))];
    const others = [unary(3, '/t/Echo', 'c'), unary(5, '/t/Unknown'), headers(7, '/t/Echo', TEXT)];
    expect(await client.exchange(...plain, ...others)).toEqual(
      expect.arrayContaining(['1 data 2', '1 data 0', '3 status 0', '5 status 12', '7 status 13']),
    );
    expect(client.dataOf(1).toString()).toBe('ab');
  }));

test('the service gets the headers that it has asked for, also from the table of HPACK', () =>
  run(async (client) => {
    const fields = [
      ['ce-id', '7'],
      ['origin', 'a'],
      ['origin', 'b'],
      ['other', 'c'],
    ];
    const indexed = fields.flatMap((field) => [
      Buffer.of(0x40),
      ...field.map((one) => hpackString(one)),
    ]);
    const usual = requestBlock('/headers', TEXT);
    await client.exchange(
      frame(FRAME.HEADERS, LAST, 1, usual, ...indexed),
      frame(FRAME.HEADERS, LAST, 3, usual, Buffer.of(0x80 | 65, 0x80 | 64, 0x80 | 63, 0x80 | 62)),
      frame(FRAME.HEADERS, LAST, 5, usual),
    );
    const all = { ...TEXT, 'ce-id': '7', origin: 'a, b' };
    const seen = [1, 3, 5].map(
      (id) => JSON.parse(client.dataOf(id).toString()) as [string, string][],
    );
    expect(seen.map((pairs) => Object.fromEntries(pairs))).toEqual([all, all, TEXT]);
  }));

test('a refused request is answered at its end, as curl needs, and its body is dropped', () =>
  run(async (client, service) => {
    const parts = Array.from({ length: 11 }, () => data(1, Buffer.alloc(BODY_BYTES_MAX / 10)));
    expect(await client.exchange(headers(1, '/', TEXT), ...parts)).toEqual([]);
    expect((await client.exchange(lastData(1))).at(-1)).toBe('1 data 0');
    expect([client.dataOf(1).includes('at most 100000'), service.served]).toEqual([true, 0]);
  }));

test('a response waits for the windows, and a reset cancels a request', () =>
  run(async (client, service) => {
    await client.exchange(headers(1, '/fill/100000', TEXT), lastData(1));
    expect(client.dataOf(1)).toHaveLength(65_535);
    const grow = (id: number) => frame(FRAME.WINDOW_UPDATE, 0, id, int32(100_000));
    expect((await client.exchange(grow(0), grow(1))).at(-1)).toBe('1 data 0');
    expect(client.dataOf(1)).toEqual(Buffer.alloc(100_000, 'f'));
    await client.exchange(headers(3, '/hold', TEXT), lastData(3));
    await client.exchange(frame(FRAME.RST_STREAM, 0, 3, int32(8)));
    expect(service.cancelled).toHaveLength(1);
  }));
