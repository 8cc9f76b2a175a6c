/** HTTP/1, and the queries, bodies and CloudEvents of the proxy's HTTP interface. */
import { equal } from 'node:assert/strict';
import { EchoService } from '../../../network/grpc/fixtures/http-service.ts';
import { GrpcServer } from '../../../network/grpc/mod.ts';
import { StatusError } from '../../../proxy/api/status.ts';
import { findCloudEvent } from '../../../proxy/http/cloud-events.ts';
import { decodeJson, decodeQuery } from '../../../proxy/http/decoding.ts';
import { type Field, operations } from '../../../proxy/mod.ts';
import type { Connection } from '../../../runtime/mod.ts';
import { Simulation } from '../../simulation/mod.ts';
import { inPieces, type Parser, type Parsers } from '../parser.ts';

const EVENT = '{"specversion":"1.0","id":"1","source":"/a","type":"b","n":2,"data":{"a":[1]}}';
const REMOTE = { host: '192.0.2.2', port: 2 };

/** A valid value of JSON, with all members. */
function sampleOf({ members, schema }: Field): unknown {
  const entries = Object.entries(members ?? {}).map(([name, one]) => [name, sampleOf(one)]);
  const item = members === undefined ? 'YQ==' : Object.fromEntries(entries);
  const samples = { array: [item], object: members ? item : { a: 'b' }, integer: 1, boolean: true };
  return samples[schema['type'] as keyof typeof samples] ?? item;
}

function querySampleOf(query: Field): string {
  const pairs = Object.entries(query.members ?? {}).map(([name, one]) =>
    one.schema['type'] === 'object' ? `${name}[a]=%C3%A4+b` : `${name}=${String(sampleOf(one))}`,
  );
  return pairs.join('&');
}

const ofOperations = Object.entries(operations).flatMap(([name, { body, query }]) => {
  const parsers: [string, Parser][] = [];
  const refusals = [StatusError];
  const { members = {} } = query;
  if (Object.keys(members).length > 0) {
    const read = (input: Buffer) => query.read(decodeQuery(input.toString('latin1'), members), '');
    parsers.push([`query of ${name}`, { samples: [querySampleOf(query)], refusals, read }]);
  }
  if (typeof body === 'object') {
    const read = (input: Buffer) => body.read(decodeJson(input), '');
    parsers.push([
      `body of ${name}`,
      { samples: [JSON.stringify(sampleOf(body))], refusals, read },
    ]);
  }
  return parsers;
});

export const parsers: Parsers = {
  ...Object.fromEntries(ofOperations),
  'CloudEvent in a body': {
    samples: [EVENT],
    refusals: [StatusError],
    read: (input) =>
      findCloudEvent(new Map([['content-type', 'application/cloudevents+json']]), input),
  },
  'CloudEvent in headers': {
    samples: ['ce-specversion:1.0\nce-id:%C3%A4 5%\nce-source:/a\nce-type:b'],
    refusals: [StatusError],
    read(input) {
      const lines = input.toString('latin1').split('\n');
      const pairs = lines
        .map((line) => line.split(':', 2))
        .map(([name = '', value = '']) => [name, value] as const);
      return findCloudEvent(new Map(pairs), input);
    },
  },
  /** The server refuses by responses, so it must never throw. */
  connection: {
    samples: [
      'POST /a?b=c HTTP/1.1\r\nHost: a\r\nContent-Length: 2\r\n\r\nhi\r\nGET /none HTTP/1.1\r\nHost: a\r\n\r\n',
      'POST / HTTP/1.1\r\nHost: a\r\nExpect: 100-continue\r\nTransfer-Encoding: chunked\r\n\r\n2;a\r\nhi\r\n0\r\nA: b\r\n\r\n',
      'HEAD http://a/headers HTTP/1.0\r\nConnection: keep-alive\r\nA: b\r\nA: c\r\n\r\nPOST /hold HTTP/1.0\r\n\r\n',
    ],
    refusals: [],
    slowness: 4,
    async read(input) {
      const simulation = new Simulation(1, { eventsATurn: 4 });
      const server = new GrpcServer(simulation.host('proxy').boot(), {
        methods: new Map(),
        http: new EchoService(),
        metadataNames: [],
        messageBytesMax: 100_000,
        budgetBytes: 300_000,
        idleMs: 0,
      });
      const ignore = (): boolean => true;
      const connection = {
        write: ignore,
        pause: ignore,
        resume: ignore,
        close: ignore,
        destroy: ignore,
      };
      const events = server.acceptHttp1(connection as unknown as Connection, REMOTE);
      for (const piece of inPieces(input)) events.onData(piece);
      await simulation.run(3000);
      server.close();
      equal(server.counts.openCalls, 0);
    },
  },
};
