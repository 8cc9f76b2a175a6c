import { expect, test } from 'vitest';
import type { Connection, ConnectionEvents } from '../../runtime/mod.ts';
import { simulated } from '../../test/simulation/mod.ts';
import { GrpcClient } from './client.ts';
import { Service } from './fixtures/service.ts';
import { frame, int32 } from './fixtures/wire.ts';
import { FLAG, FRAME, SETTING } from './frames.ts';
import { encodeField } from './response-headers.ts';
import { encodeSetting } from './settings.ts';

type Call = (path: string, message?: Buffer | string) => ReturnType<GrpcClient['call']>;
type Accept = (connection: Connection) => ConnectionEvents;

function withServer(
  serve: (service: Service) => Accept,
  body: (call: Call, service: Service) => Promise<void>,
) {
  return simulated(1, async (runtime) => {
    const service = new Service(runtime);
    const address = { host: 'node', port: 4317 };
    await runtime.network.listen({ ...address, host: '0.0.0.0' }, serve(service));
    const client = new GrpcClient(runtime, { address, scheme: 'http' });
    const call: Call = (path, message = '') =>
      client.call({
        path,
        metadata: [['x-id', 'me']],
        message: Buffer.from(message),
        timeoutMs: 1000,
      });
    await body(call, service);
    client.close();
    await expect(call('/t/Who')).rejects.toThrow('closed');
  });
}

const ours =
  ({ server }: Service): Accept =>
  (connection) =>
    server.accept(connection, connection.remote);

/** Answers the first bytes of each connection with `frames`. */
function scripted(frames: Buffer[], onData?: (bytes: Buffer) => void): () => Accept {
  return () => (connection) => {
    const rest = [...frames];
    return {
      onData(bytes) {
        onData?.(bytes);
        connection.write(Buffer.concat(rest.splice(0)));
      },
      onDrain: () => undefined,
      onClose: () => undefined,
    };
  };
}

const SETTINGS = frame(FRAME.SETTINGS, 0, 0);

test('calls of any size share a connection, and each failure leaves the client usable', () =>
  withServer(ours, async (call, { server }) => {
    expect(await call('/t/Who', Buffer.alloc(900_000))).toMatchObject({
      message: Buffer.from('me'),
    });
    for (let count = 0; count < 10; count++) {
      expect((await call('/t/Fill', '20000')).message).toHaveLength(20_000);
    }
    expect(await call('/t/Fail', '100% 错')).toMatchObject({ status: 3, statusMessage: '100% 错' });
    expect(server.counts.connections).toBe(1);
    await expect(call('/t/Fill', '40000')).rejects.toThrow('more than 30000 bytes');
    expect((await call('/t/Who', Buffer.alloc(2_000_000))).status).toBe(8);
    expect((await call('/t/None')).status).toBe(12);
    expect((await call('/t/Who')).status).toBe(0);
  }));

test('it sends no more than the window of the server allows', () => {
  let bytes = 0;
  const small = frame(FRAME.SETTINGS, 0, 0, encodeSetting(SETTING.INITIAL_WINDOW_SIZE, 10));
  const ping = frame(FRAME.PING, 0, 0, Buffer.alloc(8));
  const more = frame(FRAME.WINDOW_UPDATE, 0, 0, int32(1_000_000));
  const server = scripted([small, ping, more], ({ length }) => void (bytes += length));
  return withServer(server, async (call) => {
    await expect(call('/t/Who', Buffer.alloc(500_000))).rejects.toThrow('no answer within 1000 ms');
    expect(bytes).toBeGreaterThan(65_535);
    expect(bytes).toBeLessThan(66_000);
  });
});

test.each([
  ['not valid gRPC', [Buffer.from('HTTP/1.1 400 Bad Request\r\n\r\n')]],
  ['reset the call with code 7', [SETTINGS, frame(FRAME.RST_STREAM, 0, 1, int32(7))]],
  ['is closing', [SETTINGS, frame(FRAME.GOAWAY, 0, 0, int32(0), int32(0))]],
])('a call fails at once with "%s"', (reason, frames) =>
  withServer(scripted(frames), (call) => expect(call('/t/Who')).rejects.toThrow(reason)),
);

test('an answer of HTTP without a gRPC status is no success', () => {
  const block = Buffer.from(encodeField(':status', '502'));
  const answer = frame(FRAME.HEADERS, FLAG.END_HEADERS | FLAG.END_STREAM, 1, block);
  return withServer(scripted([SETTINGS, answer]), async (call) => {
    expect(await call('/t/Who')).toMatchObject({ status: 2, statusMessage: /502/ });
  });
});

test.each([
  ['pings', frame(FRAME.PING, 0, 0, Buffer.alloc(8))],
  ['settings', SETTINGS],
  ['tiny windows', frame(FRAME.WINDOW_UPDATE, 0, 0, int32(1))],
  ['content of another call', frame(FRAME.DATA, 0, 3, Buffer.of(0))],
  ['frames of an unknown type', frame(99, 0, 0)],
])('a flood of %s ends the connection', (_, one) =>
  withServer(scripted([SETTINGS, Buffer.alloc(30_000 * one.length, one)]), (call) =>
    expect(call('/t/Who')).rejects.toThrow('more than 262144 bytes since the last request'),
  ),
);

test('a connection serves any number of calls, until the server answers without reading', () =>
  simulated(1, async ({ clock, network }) => {
    const block = Buffer.from(encodeField('grpc-status', '0'));
    const ignored = frame(99, 0, 0, Buffer.alloc(16_000));
    const state = { dials: 0, unsentBytes: 0 };
    const dial: typeof network.dial = async (_, events) => {
      state.dials++;
      let streamId = -1;
      const writeAll = (parts: Buffer[]) => {
        if (!parts.some((part) => part.includes('/t/Who'))) return;
        streamId += 2;
        const answer = frame(FRAME.HEADERS, FLAG.END_HEADERS | FLAG.END_STREAM, streamId, block);
        clock.after(1, () => events.onData(Buffer.concat([SETTINGS, ignored, answer])));
      };
      return Object.assign(state, { writeAll, destroy: () => undefined }) as unknown as Connection;
    };
    const options = { address: { host: 'node', port: 4317 }, scheme: 'http' } as const;
    const client = new GrpcClient({ clock, network: { ...network, dial } }, options);
    const request = { path: '/t/Who', metadata: [], message: Buffer.of(1), timeoutMs: 1000 };
    for (let count = 0; count < 40; count++) await client.call(request);
    expect(state.dials).toBe(1);
    state.unsentBytes = 100_000;
    await client.call(request);
    expect(state.dials).toBe(2);
  }));
