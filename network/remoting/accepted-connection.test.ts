import { describe, expect, test } from 'vitest';
import { decodeCommand, encodeCommand, nameServerRequests } from '../../protocol/mod.ts';
import {
  type Connection,
  type ConnectionEvents,
  formatAddress,
  type Runtime,
  sleep,
} from '../../runtime/mod.ts';
import { simulated } from '../../test/simulation/mod.ts';
import { toCommand } from './command-to-send.ts';
import { dispatcher } from './dispatcher.ts';
import { RemotingServer } from './server.ts';

const PORT = 9876;
const { GET_KV_CONFIG } = nameServerRequests;
const request = encodeCommand(
  toCommand({ code: GET_KV_CONFIG.code, fields: { namespace: 'n', key: 'k' } }, 7, 0),
);

/** Answers with who it takes the client for. */
function serve(runtime: Runtime): Promise<RemotingServer> {
  const table = dispatcher(runtime, nameServerRequests, {
    GET_KV_CONFIG: ({ connection }) => ({ header: { value: formatAddress(connection.remote) } }),
  });
  const options = { address: { host: '0.0.0.0', port: PORT } };
  return RemotingServer.listen(runtime, options, { dispatcher: table });
}

class Peer implements ConnectionEvents {
  received = Buffer.alloc(0);
  isClosed = false;

  onData(bytes: Buffer): void {
    this.received = Buffer.concat([this.received, bytes]);
  }

  onDrain(): void {}

  onClose(): void {
    this.isClosed = true;
  }
}

async function connect(runtime: Runtime): Promise<{ peer: Peer; connection: Connection }> {
  const peer = new Peer();
  const address = { host: '127.0.0.1', port: PORT };
  return { peer, connection: await runtime.network.dial(address, peer, 1000) };
}

function version2(commandByte: number, familyByte: number, rest: Buffer): Buffer {
  const fixed = Buffer.from([
    ...Buffer.from('\r\n\r\n\0\r\nQUIT\n'),
    commandByte,
    familyByte,
    0,
    0,
  ]);
  fixed.writeUInt16BE(rest.length, 14);
  return Buffer.concat([fixed, rest]);
}

const IPV4_ENDS = Buffer.from([10, 1, 2, 3, 10, 9, 9, 9, 0x13, 0x88, 0x26, 0x94]);
const IPV6_ENDS = Buffer.concat([
  Buffer.from('20010db8000000000000000000000001', 'hex'),
  Buffer.from('20010db8000000000000000000000002', 'hex'),
  Buffer.from([0x13, 0x88, 0x26, 0x94]),
]);

describe('an accepted connection', () => {
  test.each([
    ['nothing', Buffer.alloc(0), undefined],
    ['PROXY TCP4', Buffer.from('PROXY TCP4 10.1.2.3 10.9.9.9 5000 9876\r\n'), '10.1.2.3:5000'],
    ['PROXY TCP6', Buffer.from('PROXY TCP6 2001:db8:0::1 ::2 5000 9876\r\n'), '[2001:db8::1]:5000'],
    ['PROXY UNKNOWN', Buffer.from('PROXY UNKNOWN\r\n'), undefined],
    ['version 2 with IPv4', version2(0x21, 0x11, IPV4_ENDS), '10.1.2.3:5000'],
    ['version 2 with IPv6', version2(0x21, 0x21, IPV6_ENDS), '[2001:db8::1]:5000'],
    [
      'version 2 with more than addresses',
      version2(0x21, 0x11, Buffer.concat([IPV4_ENDS, Buffer.from([4, 0, 1, 0])])),
      '10.1.2.3:5000',
    ],
    ['version 2 of a health check', version2(0x20, 0, Buffer.alloc(0)), undefined],
  ])('is served behind %s, wherever the stream is cut', (_name, header, source) =>
    simulated(1, async (runtime) => {
      await serve(runtime);
      const bytes = Buffer.concat([header, request]);
      for (let cut = 0; cut <= header.length + 1; cut++) {
        const { peer, connection } = await connect(runtime);
        connection.write(Buffer.from(bytes.subarray(0, cut)));
        await sleep(runtime.clock, 2);
        connection.write(Buffer.from(bytes.subarray(cut)));
        await sleep(runtime.clock, 10);
        const { value } = decodeCommand(peer.received).fields as { value?: string };
        expect(value).toBe(source ?? formatAddress(connection.local));
        connection.destroy();
      }
    }),
  );

  test.each([
    ['two PROXY headers', Buffer.from('PROXY UNKNOWN\r\nPROXY UNKNOWN\r\n')],
    ['a PROXY header without end', Buffer.from(`PROXY TCP4 ${'1'.repeat(200)}`)],
    ['an address that is none', Buffer.from('PROXY TCP4 10.1.2.300 10.9.9.9 5000 9876\r\n')],
    ['a port that is none', Buffer.from('PROXY TCP4 10.1.2.3 10.9.9.9 70000 9876\r\n')],
    ['version 3', version2(0x31, 0x11, IPV4_ENDS)],
    ['addresses that are cut off', version2(0x21, 0x21, IPV4_ENDS)],
    ['a header of more than 4 KiB', version2(0x21, 0x11, Buffer.alloc(5000)).subarray(0, 16)],
    ['HTTP behind a PROXY header', Buffer.from('PROXY UNKNOWN\r\nPRI * HTTP/2.0\r\n')],
    ['a word like GET', Buffer.from('GETTER')],
  ])('is cut off for %s', (_name, bytes) =>
    simulated(2, async (runtime) => {
      const server = await serve(runtime);
      const { peer, connection } = await connect(runtime);
      connection.write(bytes);
      await sleep(runtime.clock, 50);
      expect(peer).toMatchObject({ isClosed: true, received: Buffer.alloc(0) });
      expect(server.counts).toMatchObject({ malformedFrames: 1, connections: 0 });
    }),
  );

  test('has ten seconds to say what it speaks once it has begun, and any time before', () =>
    simulated(3, async (runtime) => {
      await serve(runtime);
      const [half, silent, whole] = [
        await connect(runtime),
        await connect(runtime),
        await connect(runtime),
      ];
      half.connection.write(Buffer.from('PROXY TCP4 10.'));
      whole.connection.write(Buffer.from('PROXY UNKNOWN\r\n'));
      await sleep(runtime.clock, 9_000);
      expect(half.peer.isClosed).toBe(false);
      await sleep(runtime.clock, 2_000);
      expect([half, silent, whole].map(({ peer }) => peer.isClosed)).toEqual([true, false, false]);
    }));

  test('tells its channel directly once it is known what it speaks', () =>
    simulated(4, async (runtime) => {
      const told: ConnectionEvents[] = [];
      const { network } = runtime;
      const listening: Runtime = {
        ...runtime,
        network: {
          dial: (...call) => network.dial(...call),
          listen: (address, accept) =>
            network.listen(address, (connection) => {
              const handTo = connection.handTo.bind(connection);
              connection.handTo = (events) => {
                told.push(events);
                handTo(events);
              };
              return accept(connection);
            }),
        },
      };
      const server = await serve(listening);
      const { connection } = await connect(runtime);
      connection.write(request);
      await sleep(runtime.clock, 50);
      const [channel] = server.connections;
      expect(told).toEqual([channel?.events]);
    }));
});
