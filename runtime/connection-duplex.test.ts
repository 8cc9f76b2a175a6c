import http2 from 'node:http2';
import { expect, test } from 'vitest';
import { simulated } from '../test/simulation/mod.ts';
import { ConnectionDuplex } from './connection-duplex.ts';
import type { ConnectionEvents } from './network.ts';
import { nodeRuntime } from './node/mod.ts';
import type { Runtime } from './runtime.ts';

const BODY = Buffer.alloc(1_000_000, 'a body ');

/** Each end of a connection as a stream; HTTP/2 does the rest. */
async function callOverHttp2({ network }: Runtime): Promise<{ status: unknown; body: Buffer }> {
  const server = http2.createServer((request, response) => {
    response.writeHead(202, { path: request.url });
    request.pipe(response);
  });
  const listener = await network.listen({ host: '127.0.0.1', port: 0 }, (connection) => {
    const duplex = new ConnectionDuplex(connection);
    server.emit('connection', duplex);
    return duplex.events;
  });
  let events: ConnectionEvents | undefined;
  const connection = await network.dial(
    listener.address,
    {
      onData: (bytes) => events?.onData(bytes),
      onDrain: () => events?.onDrain(),
      onClose: (error) => events?.onClose(error),
    },
    1000,
  );
  const duplex = new ConnectionDuplex(connection);
  ({ events } = duplex);
  const client = http2.connect('http://server', { createConnection: () => duplex });
  const call = client.request({ ':method': 'POST', ':path': '/' });
  call.end(BODY);
  const status = new Promise((resolve, reject) => {
    call.on('response', (headers) => resolve(headers[':status']));
    call.on('error', reject);
  });
  const parts: Buffer[] = [];
  for await (const part of call) parts.push(part as Buffer);
  const ended = new Promise((resolve) => {
    duplex.on('close', resolve);
  });
  client.close();
  await ended;
  await listener.close();
  return { status: await status, body: Buffer.concat(parts) };
}

test('HTTP/2 runs over a simulated connection', () =>
  simulated(1, async (runtime) => {
    const { status, body } = await callOverHttp2(runtime);
    expect([status, body.equals(BODY)]).toEqual([202, true]);
  }));

test('HTTP/2 runs over a real connection', async () => {
  const { status, body } = await callOverHttp2(nodeRuntime());
  expect([status, body.equals(BODY)]).toEqual([202, true]);
});

test('a stream that nobody reads holds its peer back', () =>
  simulated(2, async ({ network, clock }) => {
    const duplexes: ConnectionDuplex[] = [];
    const { address } = await network.listen({ host: '0.0.0.0', port: 5 }, (connection) => {
      const duplex = new ConnectionDuplex(connection);
      duplexes.push(duplex);
      return duplex.events;
    });
    const nothing = { onData: () => {}, onDrain: () => {}, onClose: () => {} };
    const peer = await network.dial({ ...address, host: '127.0.0.1' }, nothing, 1000);
    peer.write(Buffer.alloc(10_000_000));
    await new Promise<void>((resolve) => {
      clock.after(1000, resolve);
    });
    const [duplex] = duplexes;
    expect(duplex?.readableLength).toBeLessThan(200_000);
    let bytes = 0;
    duplex?.on('data', (part: Buffer) => {
      bytes += part.length;
    });
    await new Promise<void>((resolve) => {
      clock.after(1000, resolve);
    });
    expect(bytes).toBe(10_000_000);
  }));

test('a stream that is destroyed ends its connection, and the other way round', () =>
  simulated(3, async ({ network, clock }) => {
    const duplexes: ConnectionDuplex[] = [];
    const { address } = await network.listen({ host: '0.0.0.0', port: 5 }, (connection) => {
      const duplex = new ConnectionDuplex(connection).on('error', () => {}).resume();
      duplexes.push(duplex);
      return duplex.events;
    });
    const ends: string[] = [];
    const dial = (name: string) => {
      const events = { onData: () => {}, onDrain: () => {}, onClose: () => ends.push(name) };
      return network.dial({ ...address, host: '127.0.0.1' }, events, 1000);
    };
    await dial('destroyed there');
    (await dial('destroyed here')).destroy();
    duplexes[0]?.destroy();
    await new Promise<void>((resolve) => {
      clock.after(100, resolve);
    });
    expect(ends.toSorted()).toEqual(['destroyed here', 'destroyed there']);
    expect(duplexes.map(({ destroyed }) => destroyed)).toEqual([true, true]);
  }));
