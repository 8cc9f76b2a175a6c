/** Connections and slices, against a real server. `network/bucket/s3-bucket.test.ts` has the answers of S3. */
import { once } from 'node:events';
import { createServer as createPlainServer, type RequestListener } from 'node:http';
import { createServer } from 'node:https';
import type { AddressInfo, Socket } from 'node:net';
import { getActiveResourcesInfo } from 'node:process';
import { createSecureContext } from 'node:tls';
import { describe, expect, onTestFinished, test } from 'vitest';
import { authority, serverCertificate, serverKey } from '../test/fakes/certificates.ts';
import { HttpClient, SLICE_BYTES } from './http.ts';
import { nodeRuntime } from './node/mod.ts';

const IDLE_MAX = 3;
const POLLING = { interval: 2 };

const countHandles = (kind: string): number =>
  getActiveResourcesInfo().filter((name) => name === kind).length;

describe.each(['http', 'https'])('with %s', (scheme) => {
  async function serve(answer: RequestListener = (_, response) => response.end('fine')) {
    const server =
      scheme === 'http'
        ? createPlainServer(answer)
        : createServer({ cert: serverCertificate, key: serverKey }, answer);
    const sockets: Socket[] = [];
    server.on('connection', (socket: Socket) => sockets.push(socket.unref()));
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const stopping = new AbortController();
    onTestFinished(() => {
      stopping.abort();
      server.close().closeAllConnections();
    });
    const real = nodeRuntime();
    const [watches, turns] = [new Map<() => void, number>(), { count: 0 }];
    const clock: typeof real.clock = {
      ...real.clock,
      every: (periodMs, run) => {
        const timer = real.clock.every(periodMs, () => undefined);
        watches.set(run, periodMs);
        const cancel = () => void (watches.delete(run) && timer.cancel());
        return { cancel, unref: () => timer.unref?.() };
      },
      endOfTurn: (run) => real.clock.endOfTurn(() => void (++turns.count && run())),
    };
    const authorities = createSecureContext({ ca: authority });
    const parts = { runtime: { ...real, clock }, authorities, signal: stopping.signal };
    const client = new HttpClient(parts, IDLE_MAX);
    const url = new URL(`${scheme}://localhost:${(server.address() as AddressInfo).port}`);
    const request = { url, method: 'GET', headers: { host: url.host }, body: Buffer.alloc(0) };
    const ask = async () => (await client.exchange({ ...request, silentMs: 1000 })).body;
    return {
      ask,
      sockets,
      stopping,
      turns,
      put: (body: Buffer) => client.exchange({ ...request, method: 'PUT', body }),
      askAtOnce: (length: number) => Promise.all(Array.from({ length }, ask)),
      tick: (periodMsMax = Infinity) => {
        for (const [run, periodMs] of watches) if (periodMs <= periodMsMax) run();
      },
      countOpen: () => sockets.filter(({ destroyed }) => !destroyed).length,
    };
  }

  test('one connection serves request after request, also with long bodies', async () => {
    const body = Buffer.alloc(3 * SLICE_BYTES, 'some bytes');
    const { put, sockets } = await serve((request, response) => {
      void request.toArray().then((chunks) => response.end(Buffer.concat(chunks)));
    });
    for (const sent of [body, body.subarray(0, 5), body]) {
      expect((await put(sent)).body.equals(sent)).toBe(true);
    }
    expect(sockets).toHaveLength(1);
  });

  test('few connections stay, and only while they are used', async () => {
    const { ask, askAtOnce, countOpen, tick } = await serve();
    await askAtOnce(IDLE_MAX + 2);
    await expect.poll(countOpen, POLLING).toBe(IDLE_MAX);
    tick();
    await ask();
    tick();
    await expect.poll(countOpen, POLLING).toBe(1);
    tick();
    await expect.poll(countOpen, POLLING).toBe(0);
  });

  test('idle connections keep no process, and an abort closes them', async () => {
    const counts = () => ['TCPSocketWrap', 'Timeout'].map(countHandles);
    const running: number[] = [];
    const { ask, countOpen, stopping } = await serve((_, response) => {
      running.push(countHandles('TCPSocketWrap'));
      response.end();
    });
    await ask();
    await ask();
    const idle = counts();
    expect(running.at(-1)).toBe((idle[0] as number) + 1);
    stopping.abort();
    expect(counts()).toEqual(idle);
    await expect.poll(countOpen, POLLING).toBe(0);
  });

  test('if the server has just closed its connections, the request goes on a new one', async () => {
    const { ask, askAtOnce, sockets } = await serve();
    await askAtOnce(IDLE_MAX);
    for (const socket of sockets) socket.destroy();
    expect(String(await ask())).toBe('fine');
    expect(sockets).toHaveLength(IDLE_MAX + 1);
  });

  test('after silence on an old connection, the next request has a new one', async () => {
    let onSilence: (() => void) | undefined;
    const { ask, askAtOnce, sockets, tick } = await serve((_, response) =>
      onSilence === undefined ? response.end() : onSilence(),
    );
    await askAtOnce(IDLE_MAX);
    onSilence = () => [1, 2, 3].forEach(() => tick(1000));
    await expect(ask()).rejects.toThrow('no answer within 1 s');
    onSilence = undefined;
    await ask();
    expect(sockets).toHaveLength(IDLE_MAX + 1);
  });

  test('long answers are read in slices, which take turns', async () => {
    const body = Buffer.alloc(4 * SLICE_BYTES, 'some bytes');
    const { askAtOnce, turns } = await serve((_, response) => response.end(body));
    expect((await askAtOnce(2)).map((read) => read.equals(body))).toEqual([true, true]);
    expect(turns.count).toBeGreaterThanOrEqual(4);
  });
});
