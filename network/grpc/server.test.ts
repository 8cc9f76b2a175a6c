import { gzipSync } from 'node:zlib';
import { describe, expect, test } from 'vitest';
import { type Clock, sleep } from '../../runtime/mod.ts';
import { simulated } from '../../test/simulation/mod.ts';
import { OWN_CALLS, TURN_CALLS } from './call-turns.ts';
import { OPENING, RawClient } from './fixtures/raw-client.ts';
import { Service } from './fixtures/service.ts';
import { cut, data, frame, headers, int32, lastData, message, unary } from './fixtures/wire.ts';
import { FLAG, FRAME, INT31_MAX, SETTING, STREAMS_MAX } from './frames.ts';
import type { GrpcServerOptions } from './server.ts';
import { encodeSetting } from './settings.ts';

function serve(
  options: Partial<GrpcServerOptions>,
  body: (client: RawClient, service: Service, clock: Clock) => Promise<void>,
) {
  return simulated(1, async (runtime) => {
    const service = new Service(runtime, options);
    await body(await RawClient.open(runtime.clock, service.server), service, runtime.clock);
  });
}

const grow = (id: number, bytes: number) => frame(FRAME.WINDOW_UPDATE, 0, id, int32(bytes));
const initialWindow = (bytes: number) =>
  frame(FRAME.SETTINGS, 0, 0, encodeSetting(SETTING.INITIAL_WINDOW_SIZE, bytes));
const cancel = (id: number) => frame(FRAME.RST_STREAM, 0, id, int32(8));
const pong = (text: string) => frame(FRAME.PING, FLAG.ACK, 0, Buffer.from(text));
const FIRST_GOAWAY = [`goaway 0 after ${INT31_MAX}`, 'ping draining'];

describe('calls', () => {
  test('of one turn are answered in one write', () =>
    serve({}, async (client) => {
      client.writes = 0;
      client.send(unary(1, '/t/Echo', 'a'));
      expect(await client.exchange(unary(3, '/t/Fail'))).toEqual([
        '1 headers',
        '1 data 6',
        '1 status 0',
        '3 status 3',
      ]);
      expect(client.writes).toBe(1);
    }));

  test('share their metadata until it changes', () =>
    serve({}, async (client, { calls }) => {
      const sent = [{ 'x-id': 'a', 'grpc-timeout': '3S' }, { 'x-id': 'a' }, {}];
      await client.exchange(
        ...sent.flatMap((more, index) => [
          headers(2 * index + 1, '/t/Hold', more),
          lastData(2 * index + 1, message('')),
        ]),
      );
      expect(calls.map((call) => [...call.metadata, call.timeoutMs])).toEqual([
        ['a', 3000],
        ['a', Infinity],
        [undefined, Infinity],
      ]);
      expect(calls[1]?.metadata).toBe(calls[0]?.metadata);
    }));

  test('that arrive by the thousand take turns, and a client with a few does not wait for them', () =>
    serve({}, async (flooder, { server, calls }, clock) => {
      const [second, modest] = [
        await RawClient.open(clock, server),
        await RawClient.open(clock, server),
      ];
      const flood = Array.from({ length: 1000 }, (_, at) => unary(2 * at + 1, '/t/Hold', `${at}`));
      flooder.send(...flood);
      second.send(...flood.slice(0, 500));
      second.send(...flood.slice(500));
      expect(calls.length).toBeLessThanOrEqual(TURN_CALLS + OWN_CALLS);
      const before = calls.length;
      modest.send(...flood.slice(0, OWN_CALLS));
      expect(calls).toHaveLength(before + OWN_CALLS);
      expect([flooder, second, modest].map(({ isPaused }) => isPaused)).toEqual([
        true,
        true,
        false,
      ]);

      await flooder.exchange();
      expect(calls).toHaveLength(2000 + OWN_CALLS);
      expect([flooder.isPaused, second.isPaused]).toEqual([false, false]);
    }));

  test('with much data take turns too, and a small one does not wait for them', () =>
    serve({ messageBytesMax: 4e6 }, async (large, { server, calls }, clock) => {
      const small = await RawClient.open(clock, server);
      const frames = cut(message(Buffer.alloc(4e6)), [16_384]).map((part) => data(1, part));
      large.send(headers(1, '/t/Hold'), ...frames, lastData(1));
      small.send(unary(1, '/t/Hold'));
      expect([calls.length, large.isPaused, small.isPaused]).toEqual([1, true, false]);
      await large.exchange();
      expect([calls.length, large.isPaused]).toEqual([2, false]);
    }));

  test('that grow large by decompression take turns, the smallest first', () =>
    serve({ messageBytesMax: 4e6 }, async (client, { calls }, clock) => {
      const sizes = [3e6, 2e6, 4e6, 100];
      client.send(
        ...sizes.flatMap((size, at) => [
          headers(2 * at + 1, '/t/Echo', { 'grpc-encoding': 'gzip', 'x-id': `${size}` }),
          lastData(2 * at + 1, message(gzipSync(Buffer.alloc(size, 'abc')), 1)),
        ]),
        cancel(5),
      );
      const served = () => calls.map(({ metadata }) => Number(metadata[0]));
      expect(served()).toEqual([100]);
      await sleep(clock, 1.5);
      expect(served()).toEqual([100, 2e6]);
      await sleep(clock, 10);
      expect(served()).toEqual([100, 2e6, 3e6]);
      await client.exchange(initialWindow(1e9), grow(0, 1e9));
      expect(client.dataOf(1).equals(message(Buffer.alloc(3e6, 'abc')))).toBe(true);
    }));

  test('end at their deadline, each at its own', () =>
    serve({}, async (client, { cancelled }, clock) => {
      const hold = (id: number, timeout: string) =>
        client.send(headers(id, '/t/Hold', { 'grpc-timeout': timeout }), lastData(id, message('')));
      hold(1, '2S');
      hold(3, '200m');
      client.send(unary(5, '/t/Hold'));
      const ended: string[][] = [];
      for (const ms of [150, 100, 1600, 200, 60_000]) {
        await sleep(clock, ms);
        ended.push(await client.exchange());
      }
      expect(ended).toEqual([[], ['3 status 4'], [], ['1 status 4'], []]);
      expect(cancelled).toHaveLength(2);
    }));

  test('with a client stream get headers at once, and OK when it ends', () =>
    serve({}, async (client, { cancelled }) => {
      expect(await client.exchange(headers(1, '/t/Chat'))).toEqual(['1 headers']);
      expect(await client.exchange(lastData(1, message('a'), message('')))).toEqual([
        '1 data 6',
        '1 data 5',
        '1 status 0',
      ]);
      expect(cancelled).toHaveLength(1);
    }));

  test('are cancelled once, by a reset or a closed connection, and then send nothing', () =>
    serve({}, async (client, { calls, cancelled, server }) => {
      client.send(unary(1, '/t/Hold'), unary(3, '/t/Hold'), cancel(1), cancel(1));
      calls[0]?.write(Buffer.of(1), 0, 1);
      calls[0]?.end();
      expect(cancelled).toHaveLength(1);
      expect(await client.exchange()).toEqual([]);
      client.close();
      await client.exchange();
      expect(cancelled.map((call) => call.isOpen)).toEqual([false, false]);
      expect(server.counts).toEqual({ connections: 0, openCalls: 0, protocolErrors: 0 });
    }));
});

describe('flow control', () => {
  test('obeys a stream window, also one that SETTINGS makes negative', () =>
    serve({}, async (client, { calls }) => {
      expect(await client.exchange(initialWindow(10), unary(1, '/t/Fill', '95'))).toEqual([
        'settings ack',
        '1 headers',
        '1 data 10',
      ]);
      expect(calls[0]?.unsentBytes).toBe(90);
      expect(await client.exchange(initialWindow(0), grow(1, 9))).toEqual(['settings ack']);
      expect(await client.exchange(grow(1, 2))).toEqual(['1 data 1']);
      expect(await client.exchange(initialWindow(89))).toEqual([
        'settings ack',
        '1 data 89',
        '1 status 0',
      ]);
      expect(calls[0]?.unsentBytes).toBe(0);
    }));

  test('shares the connection window among streams', () =>
    serve({}, async (client) => {
      await client.exchange(initialWindow(1e6), unary(1, '/t/Fill', '200000'), unary(3, '/t/Echo'));
      expect([client.dataOf(1).length, client.dataOf(3).length]).toEqual([65_535, 0]);
      expect(await client.exchange(grow(0, 16_390))).toEqual([
        '1 data 16384',
        '3 data 5',
        '3 status 0',
        '1 data 1',
      ]);
    }));
});

describe('bounds', () => {
  test('a stream above the limit is refused', () =>
    serve({}, async (client) => {
      for (let id = 1; id <= 2 * STREAMS_MAX + 1; id += 2) client.send(headers(id, '/t/Hold'));
      expect(await client.exchange()).toEqual([`${2 * STREAMS_MAX + 1} reset 7`]);
    }));

  test('connections without calls lock nobody out; one above the limit is closed', () =>
    serve({ connectionsMax: 1 }, async (client, { server }, clock) => {
      for (let count = 0; count < 10; count++) await RawClient.open(clock, server);
      client.send(headers(1, '/t/Hold'));
      await client.exchange();
      for (let count = 0; count < 100; count++) await RawClient.open(clock, server);
      const second = await RawClient.open(clock, server);
      second.send(headers(1, '/t/Hold'));
      await second.exchange();
      expect([client.isClosed, second.isClosed, server.counts.openCalls]).toEqual([false, true, 1]);
      expect(server.counts.connections).toBeLessThan(40);
    }));

  test('unfinished messages of all connections share a budget, by what has arrived', () =>
    serve({ budgetBytes: 15_000 }, async (client, { server }, clock) => {
      const begin = (id: number) => [
        headers(id, '/t/Echo'),
        data(id, Buffer.of(0), int32(900_000), Buffer.alloc(10_000)),
      ];
      const other = await RawClient.open(clock, server);
      expect(await client.exchange(...begin(1))).toEqual([]);
      expect(await other.exchange(...begin(1))).toEqual(['1 status 8', '1 reset 0']);
      client.send(cancel(1));
      expect(await other.exchange(...begin(3))).toEqual([]);
      // A smaller message takes the memory of the largest.
      const small = message(Buffer.alloc(9000));
      client.send(headers(3, '/t/Echo'), data(3, small.subarray(0, 8000)));
      expect(await client.exchange(lastData(3, small.subarray(8000)))).toContain('3 status 0');
      expect(await other.exchange()).toEqual(['3 status 8', '3 reset 0']);
    }));

  test('a request that fails for memory is reported', async () => {
    const limits: string[] = [];
    await serve({ budgetBytes: 5000, onDropped: (limit) => limits.push(limit) }, async (client) => {
      const begun = data(1, Buffer.of(0), int32(900_000), Buffer.alloc(10_000));
      await client.exchange(headers(1, '/t/Echo'), begun);
    });
    expect(limits).toEqual(['grpcRequests']);
  });

  test('responses wait for a peer that does not read, until the budget is used up', () =>
    serve({ budgetBytes: 3e6 }, async (client, { cancelled }) => {
      client.isReading = false;
      await client.exchange(initialWindow(1e9), grow(0, 1e9), unary(1, '/t/Fill', '2000000'));
      await client.exchange(unary(3, '/t/Fill', '2000000'));
      expect(cancelled).toHaveLength(1);
      client.readAgain();
      expect(await client.exchange()).toEqual(expect.arrayContaining(['3 reset 11', '1 status 0']));
      expect(client.dataOf(1).equals(message(Buffer.alloc(2e6, 'abcdefg')))).toBe(true);
      expect(await client.exchange(unary(5, '/t/Fill', '2000000'))).toContain('5 status 0');
    }));

  test('a response that its peer has not read for a second makes room for that of another', () =>
    serve({ budgetBytes: 3e6 }, async (stalled, { server }, clock) => {
      await stalled.exchange(unary(1, '/t/Fill', '2000000'));
      await sleep(clock, 1100);
      const other = await RawClient.open(clock, server);
      const asked = [initialWindow(1e9), grow(0, 1e9), unary(1, '/t/Fill', '2000000')];
      expect(await other.exchange(...asked)).toContain('1 status 0');
      expect(await stalled.exchange()).toContain('1 reset 11');
    }));

  test('peers that do not read are disconnected when their small responses exceed the budget', () =>
    serve({ budgetBytes: 250_000 }, async (reader, { server }, clock) => {
      const stalled: RawClient[] = [];
      for (let count = 0; count < 5; count++) {
        const client = await RawClient.open(clock, server);
        client.isReading = false;
        await client.exchange(unary(1, '/t/Fill', '60000'));
        await sleep(clock, 1100);
        stalled.push(client);
      }
      expect(stalled.map(({ isClosed }) => isClosed)).toEqual([true, true, false, false, false]);
      expect(await reader.exchange(unary(1, '/t/Fill', '60000'))).toContain('1 status 0');
    }));

  test('a peer that pings without reading is paused, and gets every answer later', () =>
    serve({}, async (client) => {
      client.isReading = false;
      await client.exchange(Buffer.alloc(17 * 130_000, frame(FRAME.PING, 0, 0, Buffer.alloc(8))));
      expect(client.isPaused).toBe(true);
      client.readAgain();
      expect([(await client.exchange()).length, client.isPaused]).toEqual([130_000, false]);
    }));
});

describe('the end of a connection', () => {
  test('draining serves calls that were on their way, and closes after the last', () =>
    serve({}, async (client, { server, calls }) => {
      server.drain();
      expect(await client.exchange(pong('liveness'), unary(1, '/t/Hold'))).toEqual(FIRST_GOAWAY);
      expect(await client.exchange(pong('draining'), unary(3, '/t/Echo'))).toEqual([
        'goaway 0 after 1',
        '3 reset 7',
      ]);
      expect(client.isClosed).toBe(false);
      calls[0]?.end();
      expect([await client.exchange(), client.isClosed]).toEqual([['1 status 0'], true]);
    }));

  test('draining includes late connections, and those that answer no PING', () =>
    serve({}, async (_client, { server }, clock) => {
      server.drain();
      expect(await new RawClient(clock, server).exchange(OPENING)).toContain('ping draining');
      await sleep(clock, 3000);
      expect(server.counts.connections).toBe(0);
    }));

  test('closing sends what was written and cancels the rest', () =>
    serve({}, async (client, { server, cancelled }) => {
      client.send(unary(1, '/t/Fail'), unary(3, '/t/Hold'));
      server.close();
      expect(await client.exchange()).toEqual(['1 status 3', 'goaway 0 after 3']);
      expect([client.isClosed, cancelled.length]).toEqual([true, 1]);
    }));

  test('a silent peer with an open call is pinged, then cut', () =>
    serve({ idleMs: 8000 }, async (client, { cancelled }, clock) => {
      client.send(unary(1, '/t/Hold'));
      await sleep(clock, 7500);
      expect([await client.exchange(), client.isClosed]).toEqual([['ping liveness'], false]);
      await sleep(clock, 2000);
      expect([client.isClosed, cancelled.length]).toEqual([true, 1]);
    }));

  test.each([
    ['no call is drained', [], FIRST_GOAWAY],
    ['quiet calls stays', [unary(1, '/t/Hold'), headers(3, '/t/Chat')], []],
    [
      'half a message loses the call',
      [headers(1, '/t/Chat'), data(1, Buffer.of(0))],
      ['1 reset 8'],
    ],
    ['a closed window loses the call', [initialWindow(0), unary(1, '/t/Echo')], ['1 reset 8']],
  ])('a live peer with %s', (_name, sent, expected) =>
    serve({ idleMs: 8000 }, async (client, _service, clock) => {
      await client.exchange(...sent);
      clock.every(1000, () => client.send(pong('liveness')));
      await sleep(clock, 10_000);
      expect([await client.exchange(), client.isClosed]).toEqual([expected, false]);
    }),
  );
});

test('large requests that take long wait for later turns, whole, and a small one does not wait', () =>
  simulated(1, async (runtime) => {
    const { clock } = runtime;
    const served: string[] = [];
    const onMessage = (_call: unknown, buffer: Buffer, start: number, end: number) =>
      void served.push(buffer.toString('latin1', start, end));
    const working = Object.assign(Object.create(clock) as Clock, {
      monotonicMs: () => 15 * served.length,
      endOfTurn: (run: () => void) => clock.endOfTurn(run),
    });
    const methods = new Map([['/t/Slow', { isClientStream: false, onMessage }]]);
    const { server } = new Service({ ...runtime, clock: working }, { methods });
    const texts = [...['a', 'b', 'c', 'd'].map((letter) => letter.repeat(5000)), 'small'];
    const clients = await Promise.all(texts.map(() => RawClient.open(clock, server)));
    for (const [at, client] of clients.entries()) client.send(unary(1, '/t/Slow', texts[at]));
    await sleep(clock, 10);
    expect(served).toEqual([0, 1, 4, 2, 3].map((at) => texts[at]));
  }));
