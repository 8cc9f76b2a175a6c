/** The ways to send a message, with requests that are encoded once and answers that are barely read. */
import { sendFrame } from '../frames.ts';
import { field, grpcSend, TOPIC } from '../overload/ports.ts';

export type OnAnswer = (index: number, isStored: boolean) => void;

/** The state of one connection. Its requests are numbered from 0. */
export interface Talk {
  readonly opening?: Buffer;
  /** How many more requests the protocol allows now. */
  room(openCount: number): number;
  encode(first: number, count: number): Buffer;
  /** Returns how many bytes it has used. */
  read(bytes: Buffer, onAnswer: OnAnswer): number;
}

export interface Door {
  readonly server: 'broker' | 'proxy';
  readonly port: 'broker' | 'remoting' | 'grpc';
  /** The load opens connections up to this number, whenever the others have no room. */
  readonly connectionsMax: number;
  /**
   * Whether a connection carries one request at a time. A request then fails at once, unsent, if it
   * can get no connection, and the client closes a connection whose answer is late.
   */
  readonly isPool?: boolean;
  /** Whether the client closes a connection after its first answer. */
  readonly isUsedOnce?: boolean;
  /** The messages of a request, if more than one. */
  readonly batchSize?: number;
  talk(): Talk;
}

const BODY = Buffer.alloc(1024, 'a');
const PATH = `/v1/topics/${TOPIC}/messages`;
export const CONNECTIONS = 16;

const FRAME = sendFrame('json', BODY.length, { topic: TOPIC });
const OPAQUE_KEY = Buffer.from('"opaque":');
const OPAQUE_END = FRAME.indexOf(',', FRAME.indexOf(OPAQUE_KEY));
/** The frame's `opaque` keeps its first digit, and these digits take the request's number. */
const INDEX_DIGITS = 7;
const [ZERO, COMMA] = [0x30, 0x2c];

const remoting = (): Talk => ({
  room: () => Infinity,
  encode(first, count) {
    const bytes = Buffer.allocUnsafe(count * FRAME.length).fill(FRAME);
    for (let index = 0; index < count; index++) {
      const end = index * FRAME.length + OPAQUE_END;
      for (let digit = 1, rest = first + index; digit <= INDEX_DIGITS; digit++) {
        bytes[end - digit] = ZERO + (rest % 10);
        rest = Math.floor(rest / 10);
      }
    }
    return bytes;
  },
  read(bytes, onAnswer) {
    let at = 0;
    while (at + 4 <= bytes.length && at + 4 + bytes.readInt32BE(at) <= bytes.length) {
      const end = bytes.indexOf(COMMA, bytes.indexOf(OPAQUE_KEY, at));
      let index = 0;
      for (let digit = end - INDEX_DIGITS; digit < end; digit++) {
        index = 10 * index + (bytes[digit] ?? 0) - ZERO;
      }
      onAnswer(index, bytes[at + 8 + '{"code":'.length] === ZERO);
      at += 4 + bytes.readInt32BE(at);
    }
    return at;
  },
});

const H2 = { DATA: 0, HEADERS: 1, SETTINGS: 4, WINDOW_UPDATE: 8, END_STREAM: 1, END_HEADERS: 4 };
const STREAMS_MAX = 10_000;

function frameOf(type: number, flags: number, payload: Buffer): Buffer {
  const head = Buffer.from([0, 0, 0, type, flags, 0, 0, 0, 0]);
  head.writeUIntBE(payload.length, 0, 3);
  return Buffer.concat([head, payload]);
}

const OPENING = Buffer.concat([
  Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n'),
  frameOf(H2.SETTINGS, 0, Buffer.alloc(0)),
  frameOf(H2.WINDOW_UPDATE, 0, Buffer.from([0x7f, 0, 0, 0])),
]);

/** The first request fills the HPACK table, and the others refer to it. */
function http2(headers: Record<string, string>, body: Buffer, success: Buffer): () => Talk {
  const fields = Object.entries({ ':method': 'POST', ':scheme': 'http', ...headers });
  const text = (value: string) => [value.length, ...Buffer.from(value)];
  const requestOf = (block: number[]) => {
    const head = frameOf(H2.HEADERS, H2.END_HEADERS, Buffer.from(block));
    const bytes = Buffer.concat([head, frameOf(H2.DATA, H2.END_STREAM, body)]);
    return { bytes, dataStart: head.length };
  };
  const literal = requestOf(fields.flatMap(([name, value]) => [64, ...text(name), ...text(value)]));
  const indexed = requestOf(fields.map((_, index) => 0x80 + 61 + fields.length - index));
  return () => {
    let [window, hasBegun] = [65_535, false];
    return {
      opening: OPENING,
      room: (open) =>
        hasBegun ? Math.min(STREAMS_MAX - open, Math.floor(window / body.length)) : 1,
      encode(first, count) {
        const { bytes: request, dataStart } = hasBegun ? indexed : literal;
        const bytes = Buffer.allocUnsafe(count * request.length).fill(request);
        for (let index = 0; index < count; index++) {
          const id = 2 * (first + index) + 1;
          bytes.writeUInt32BE(id, index * request.length + 5);
          bytes.writeUInt32BE(id, index * request.length + dataStart + 5);
        }
        window -= count * body.length;
        hasBegun = true;
        return bytes;
      },
      read(bytes, onAnswer) {
        let at = 0;
        while (at + 9 <= bytes.length) {
          const [end, id] = [at + 9 + bytes.readUIntBE(at, 3), bytes.readUInt32BE(at + 5)];
          if (end > bytes.length) break;
          if (bytes[at + 3] === H2.WINDOW_UPDATE && id === 0) window += bytes.readUInt32BE(at + 9);
          if (bytes[at + 3] === H2.DATA && end > at + 9) {
            onAnswer(
              (id - 1) / 2,
              bytes.subarray(at + 9, Math.min(end, at + 24)).includes(success),
            );
          }
          at = end;
        }
        return at;
      },
    };
  };
}

const [LINE_FEED, CLOSING_BRACE] = [0x0a, 0x7d];
const BATCH_SIZE = 32;
const BATCH = JSON.stringify({ messages: Array(BATCH_SIZE).fill({ body: BODY.toString() }) });

/** Each answer ends with a line of JSON. */
function http1(path: string, body: string): () => Talk {
  const head = `POST ${path} HTTP/1.1\r\nHost: proxy\r\nContent-Length: ${body.length}\r\n\r\n`;
  const request = Buffer.from(head + body);
  return () => {
    let answered = 0;
    return {
      room: (open) => 1 - open,
      encode: () => request,
      read(bytes, onAnswer) {
        if (bytes.at(-1) !== LINE_FEED || bytes.at(-2) !== CLOSING_BRACE) return 0;
        onAnswer(answered++, bytes.toString('latin1', 9, 12) === '200');
        return bytes.length;
      },
    };
  };
}

const GRPC_HEADERS = {
  ':path': '/apache.rocketmq.v2.MessagingService/SendMessage',
  'content-type': 'application/grpc',
  'x-mq-client-id': 'bench',
  'grpc-timeout': '3S',
};
const ofProxy = { server: 'proxy', port: 'grpc', connectionsMax: CONNECTIONS } as const;
/** Like Go's and Node's clients, it opens a connection whenever none is free, while it has files. */
const singleByHttp1 = {
  ...ofProxy,
  connectionsMax: 8000,
  isPool: true,
  talk: http1(PATH, BODY.toString()),
};

export const doors: Readonly<Record<string, Door>> = {
  'broker, remoting': { ...ofProxy, server: 'broker', port: 'broker', talk: remoting },
  'proxy, remoting': { ...ofProxy, port: 'remoting', talk: remoting },
  'proxy, gRPC': { ...ofProxy, talk: http2(GRPC_HEADERS, grpcSend(BODY), field(1, 20_000)) },
  'proxy, HTTP/2': { ...ofProxy, talk: http2({ ':path': PATH }, BODY, Buffer.from('"messageId"')) },
  'proxy, HTTP/1, a pool of 1,000': { ...singleByHttp1, connectionsMax: 1000 },
  'proxy, HTTP/1, no pool limit': singleByHttp1,
  'proxy, HTTP/1, a connection for each send': { ...singleByHttp1, isUsedOnce: true },
  'proxy, HTTP/1, batches of 32': {
    ...singleByHttp1,
    batchSize: BATCH_SIZE,
    talk: http1(`/v1/topics/${TOPIC}/batches`, BATCH),
  },
};
