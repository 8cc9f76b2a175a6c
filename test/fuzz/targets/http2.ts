/** HTTP/2 and the framing of gRPC. The server refuses by frames, so it must never throw. */
import { equal } from 'node:assert/strict';
import { gzipSync } from 'node:zlib';
import { EchoService } from '../../../network/grpc/fixtures/http-service.ts';
import { OPENING, RawClient } from '../../../network/grpc/fixtures/raw-client.ts';
import {
  data,
  frame,
  headers,
  int32,
  lastData,
  message,
  requestBlock,
  unary,
} from '../../../network/grpc/fixtures/wire.ts';
import { FLAG, FRAME } from '../../../network/grpc/frames.ts';
import { GrpcClient, GrpcServer, type Method } from '../../../network/grpc/mod.ts';
import { RESPONSE_HEADERS, trailersOf } from '../../../network/grpc/response-headers.ts';
import { NetworkError } from '../../../runtime/mod.ts';
import { Simulation, simulated } from '../../simulation/mod.ts';
import { inPieces, type Parsers } from '../parser.ts';

const echo = (isClientStream: boolean): Method => ({
  isClientStream,
  onMessage(call, buffer, start, end) {
    call.write(buffer, start, end);
    if (!isClientStream) call.end();
  },
});
const methods = new Map([
  ['/one', echo(false)],
  ['/many', echo(true)],
]);
const block = requestBlock('/one', { 'grpc-timeout': '5m', 'content-length': '7' });
const gzipped = (bytes: number) => message(gzipSync(Buffer.alloc(bytes)), 1);

const conversations = [
  [headers(1, '/', { 'content-type': 'a', 'ce-id': '1' }), data(1, block), lastData(1, block)],
  [unary(1, '/one', 'hello'), unary(3, '/none'), frame(FRAME.PING, 0, 0, Buffer.alloc(8))],
  [
    headers(1, '/many'),
    data(1, message('a'), message('b')),
    frame(FRAME.RST_STREAM, 0, 1, int32(8)),
  ],
  [headers(1, '/many', { 'grpc-encoding': 'gzip' }), lastData(1, gzipped(9), gzipped(40_000))],
  [headers(1, '/one', { 'grpc-encoding': 'gzip' }), lastData(1, gzipped(70_000))],
  [
    frame(FRAME.SETTINGS, 0, 0, Buffer.of(0, 4), int32(3), Buffer.of(0, 1), int32(0)),
    frame(FRAME.HEADERS, 0, 1, block.subarray(0, 9)),
    frame(FRAME.CONTINUATION, FLAG.END_HEADERS, 1, block.subarray(9)),
    data(1, message('ab').subarray(0, 6)),
    frame(FRAME.DATA, FLAG.PADDED | FLAG.END_STREAM, 1, Buffer.of(1, 98, 0)),
    frame(FRAME.WINDOW_UPDATE, 0, 1, int32(100)),
    frame(FRAME.GOAWAY, 0, 0, int32(0), int32(0)),
  ],
];

const answer = [
  frame(FRAME.SETTINGS, 0, 0, Buffer.of(0, 4), int32(3)),
  frame(FRAME.WINDOW_UPDATE, 0, 1, int32(100)),
  frame(FRAME.PING, 0, 0, Buffer.alloc(8)),
  frame(FRAME.GOAWAY, 0, 0, int32(1), int32(0)),
  frame(FRAME.HEADERS, FLAG.END_HEADERS, 1, RESPONSE_HEADERS),
  data(1, message('ab')),
  frame(FRAME.HEADERS, FLAG.END_HEADERS | FLAG.END_STREAM, 1, trailersOf(3, '100% é')),
];

export const parsers: Parsers = {
  answer: {
    samples: [Buffer.concat(answer)],
    refusals: [NetworkError],
    slowness: 4,
    read: (input) =>
      simulated(1, async (runtime) => {
        await runtime.network.listen({ host: '0.0.0.0', port: 1 }, (connection) => {
          runtime.clock.after(10, () => connection.write(input));
          return { onData() {}, onDrain() {}, onClose() {} };
        });
        const client = new GrpcClient(runtime, {
          address: { host: 'node', port: 1 },
          scheme: 'http',
        });
        await client.call({
          path: '/one',
          metadata: [],
          message: Buffer.alloc(9),
          timeoutMs: 1000,
        });
      }),
  },
  connection: {
    samples: conversations.map((frames) => Buffer.concat([OPENING, ...frames])),
    refusals: [],
    // A small gzip message becomes a large one.
    slowness: 4,
    async read(input) {
      const simulation = new Simulation(1, { eventsATurn: 4 });
      const runtime = simulation.host('proxy').boot();
      const server = new GrpcServer(runtime, {
        methods,
        http: new EchoService(),
        metadataNames: [],
        messageBytesMax: 100_000,
        budgetBytes: 300_000,
        idleMs: 0,
      });
      const client = new RawClient(runtime.clock, server);
      client.write = () => true;
      for (const piece of inPieces(input)) client.send(piece);
      await simulation.run(3000);
      server.close();
      equal(server.counts.openCalls, 0);
    },
  },
};
