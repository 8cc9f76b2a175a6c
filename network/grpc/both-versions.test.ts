/** The same requests by HTTP/1.1 and by HTTP/2. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { runsOf } from '../../test/levels/level.ts';
import { ApiClient } from '../../test/simulation/clients/api-client.ts';
import { Simulation } from '../../test/simulation/mod.ts';
import { BODY_BYTES_MAX } from './fixtures/http-service.ts';
import { RawClient } from './fixtures/raw-client.ts';
import { Service } from './fixtures/service.ts';
import { cut, data, frame, hpackString, lastData } from './fixtures/wire.ts';
import { FLAG, FRAME } from './frames.ts';
import type { HttpCall, HttpService } from './http-call.ts';

type Field = readonly [name: string, value: string];

interface Request {
  readonly method: string;
  readonly target: string;
  readonly fields: readonly Field[];
  readonly bodyBytes: number;
  readonly statesLength: boolean;
}

/** `authorization` is also metadata of gRPC, which HTTP/2 keeps in another place. */
const WANTED = ['content-type', 'authorization', 'origin', 'ce-'];

const request = fc.record<Request>({
  method: fc.constantFrom('POST', 'POST', 'POST', 'GET', 'PUT', 'post'),
  target: fc
    .string({ unit: fc.constantFrom(...'a/?&=%#[ \xe4\x7f'.split('')), maxLength: 4 })
    .map((rest) => `/v1/topics/${rest}z`),
  fields: fc.array(
    fc.tuple(
      fc.constantFrom(...WANTED, 'content-type', 'ce-id', 'other', 'grpc-timeout', 'grpc-encoding'),
      fc.constantFrom('', 'a', 'a, b', 'a\tb', '\xc3\xa4', 'gzip', 'application/grpc+proto'),
    ),
    { maxLength: 6 },
  ),
  bodyBytes: fc.constantFrom(0, 1, 20_000, BODY_BYTES_MAX, BODY_BYTES_MAX + 1),
  statesLength: fc.boolean(),
});

/** Records what reaches the service. */
class Recorder implements HttpService {
  readonly headerNames = WANTED;
  readonly seen: unknown[] = [];

  open(call: HttpCall) {
    const { method, target, headers } = call.head;
    const wanted = [...headers].filter(([name]) => WANTED.some((one) => name.startsWith(one)));
    const onBody = ({ length }: Buffer): void => {
      this.seen.push({ method, target, headers: Object.fromEntries(wanted), length });
      call.answer(200, {}, 'served');
    };
    return { bytesMax: BODY_BYTES_MAX, onBody };
  }

  refuse(call: HttpCall, status: number): void {
    this.seen.push(status);
    call.answer(status, {}, 'refused');
  }
}

function inHttp1({ method, target, fields, bodyBytes, statesLength }: Request): Buffer {
  const body = 'b'.repeat(bodyBytes);
  const chunk = bodyBytes === 0 ? '' : `${bodyBytes.toString(16)}\r\n${body}\r\n`;
  const lines = [
    `${method} ${target} HTTP/1.1`,
    'host: a',
    ...fields.map(([name, value]) => `${name}: ${value}`),
    statesLength ? `content-length: ${bodyBytes}` : 'transfer-encoding: chunked',
    '',
    statesLength ? body : `${chunk}0\r\n\r\n`,
  ];
  return Buffer.from(lines.join('\r\n'), 'latin1');
}

function inHttp2({ method, target, fields, bodyBytes, statesLength }: Request): Buffer[] {
  const length: Field[] = statesLength ? [['content-length', String(bodyBytes)]] : [];
  const all = [[':method', method], [':scheme', 'http'], [':path', target], ...fields, ...length];
  const block = all.flatMap((field) => [Buffer.of(0), ...field.map((one) => hpackString(one))]);
  return [
    frame(FRAME.HEADERS, FLAG.END_HEADERS, 1, ...block),
    ...cut(Buffer.alloc(bodyBytes, 'b'), [16_384]).map((part) => data(1, part)),
    lastData(1),
  ];
}

function sendBothWays(one: Request) {
  const simulation = new Simulation(1);
  const runtime = simulation.host('server').boot();
  const running = async () => {
    const http = new Recorder();
    const { server } = new Service(runtime, { http, metadataNames: ['authorization'] });
    await runtime.network.listen({ host: '0.0.0.0', port: 80 }, (accepted) =>
      server.acceptHttp1(accepted, accepted.remote),
    );
    const old = await ApiClient.connect(runtime, { host: 'server', port: 80 });
    const { body } = await old.exchange(inHttp1(one));
    const first = { seen: http.seen.splice(0), answer: body.toString() };
    const client = await RawClient.open(runtime.clock, server);
    const [head, ...rest] = inHttp2(one) as [Buffer, ...Buffer[]];
    const early = await client.exchange(head);
    await client.exchange(...rest);
    server.close();
    return { first, second: { seen: http.seen, answer: client.dataOf(1).toString() }, early };
  };
  return simulation.settle(running());
}

test('both versions give the service the same request, or the same refusal', async () => {
  const property = fc.property(request, async (one) => {
    const { first, second } = await sendBothWays(one);
    expect(first.seen).toHaveLength(1);
    expect(second).toEqual(first);
  });
  await fc.assert(property, { numRuns: runsOf(100) });
});

test('a client of HTTP/2 that waits for "100 Continue" gets it', async () => {
  const usual = { method: 'POST', target: '/', bodyBytes: 1, statesLength: false };
  expect((await sendBothWays({ ...usual, fields: [] })).early).toEqual([]);
  const { early, second } = await sendBothWays({ ...usual, fields: [['expect', '100-continue']] });
  expect([early, second.answer]).toEqual([['1 headers'], 'served']);
});
