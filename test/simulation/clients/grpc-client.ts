/**
 * A minimal gRPC client for our proxy, because real clients cannot run in simulated time. It
 * ignores response headers and the server's windows.
 */
import {
  type CallName,
  calls,
  type Decoded,
  type MessageCodec,
  SERVICE_PATH,
  WireWriter,
  type Written,
} from '../../../proxy/mod.ts';
import type { Address, Connection, Runtime } from '../../../runtime/mod.ts';

export type RequestOf<N extends CallName> = Written<Decoded<(typeof calls)[N]['request']>>;
export type ResponseOf<N extends CallName> = Decoded<(typeof calls)[N]['response']>;

export interface OpenCall<N extends CallName> {
  /** Those that have arrived so far. */
  readonly responses: ResponseOf<N>[];
  /** Also resolves if the connection ends. */
  readonly ended: Promise<ResponseOf<N>[]>;
  write(request: RequestOf<N> | Buffer): void;
  /** Ends a stream of requests. */
  end(): void;
  cancel(): void;
}

const FRAME = { data: 0, headers: 1, reset: 3, settings: 4, ping: 6, goAway: 7, window: 8 };
const END_OR_ACK = 1;
const END_HEADERS = 4;
const PAYLOAD_BYTES_MAX = 16_384;
const writer = new WireWriter();

export class GrpcClient {
  /** The server has said GOAWAY or closed the connection. */
  isGone = false;
  /** More metadata of its calls. */
  metadata: Readonly<Record<string, string>> = {};
  readonly #id: string;
  readonly #streams = new Map<number, { onData(bytes: Buffer): void; onEnd(): void }>();
  #connection: Connection | undefined;
  #input = Buffer.alloc(0);
  #nextStream = 1;

  private constructor(id: string) {
    this.#id = id;
  }

  static async connect({ network }: Runtime, address: Address, id: string): Promise<GrpcClient> {
    const client = new GrpcClient(id);
    const events = {
      onData: (bytes: Buffer) => client.#onData(bytes),
      onDrain: () => undefined,
      onClose: () => client.close(),
    };
    client.#connection = await network.dial(address, events, 3000);
    client.#connection.write(Buffer.from('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n'));
    client.#frame(FRAME.settings, 0, 0, Buffer.from('00047f000000', 'hex'));
    client.#frame(FRAME.window, 0, 0, Buffer.from('7f000000', 'hex'));
    return client;
  }

  /** Without `timeoutMs` the call has no deadline. */
  open<N extends CallName>(
    name: N,
    request: RequestOf<N> | Buffer,
    timeoutMs?: number,
  ): OpenCall<N> {
    const stream = this.#nextStream;
    this.#nextStream += 2;
    const responses: ResponseOf<N>[] = [];
    const { promise: ended, resolve } = Promise.withResolvers<ResponseOf<N>[]>();
    let rest = Buffer.alloc(0);
    const onData = (bytes: Buffer): void => {
      rest = Buffer.concat([rest, bytes]);
      while (rest.length >= 5 && rest.length >= 5 + rest.readUInt32BE(1)) {
        const next = 5 + rest.readUInt32BE(1);
        responses.push(calls[name].response.decode(rest, 5, next) as ResponseOf<N>);
        rest = rest.subarray(next);
      }
    };
    const onEnd = (): void => {
      this.#streams.delete(stream);
      resolve(responses);
    };
    const write = (next: unknown): void => this.#message(stream, encode(name, next));
    const cancel = (): void => {
      this.#frame(FRAME.reset, 0, stream, Buffer.from([0, 0, 0, 8]));
      onEnd();
    };
    this.#streams.set(stream, { onData, onEnd });
    this.#frame(FRAME.headers, END_HEADERS, stream, this.#headers(name, timeoutMs));
    write(request);
    const end = (): void => this.#frame(FRAME.data, END_OR_ACK, stream, Buffer.alloc(0));
    if (name !== 'Telemetry') end();
    if (this.#connection === undefined) onEnd();
    return { responses, ended, write, end, cancel };
  }

  /** Without a response, the result has the status code 0. */
  async call<N extends CallName>(name: N, request: RequestOf<N> | Buffer): Promise<ResponseOf<N>> {
    const [response] = await this.open(name, request, 3000).ended;
    return response ?? (calls[name].response.fallback as ResponseOf<N>);
  }

  /** Plays a client whose link is slow. */
  setReading(isReading: boolean): void {
    if (isReading) this.#connection?.resume();
    else this.#connection?.pause();
  }

  close(): void {
    this.isGone = true;
    this.#connection?.destroy();
    this.#connection = undefined;
    for (const stream of this.#streams.values()) stream.onEnd();
  }

  #headers(name: CallName, timeoutMs: number | undefined): Buffer {
    const headers = Object.entries({
      ':method': 'POST',
      ':scheme': 'http',
      ':path': SERVICE_PATH + name,
      'content-type': 'application/grpc',
      te: 'trailers',
      'x-mq-client-id': this.#id,
      ...this.metadata,
      ...(timeoutMs !== undefined && { 'grpc-timeout': `${timeoutMs}m` }),
    });
    return Buffer.from(
      headers.map(([key, value]) => `\0${literal(key)}${literal(value)}`).join(''),
      'latin1',
    );
  }

  #message(stream: number, message: Buffer): void {
    const bytes = Buffer.concat([Buffer.alloc(5), message]);
    bytes.writeUInt32BE(message.length, 1);
    for (let at = 0; at < bytes.length; at += PAYLOAD_BYTES_MAX) {
      this.#frame(FRAME.data, 0, stream, bytes.subarray(at, at + PAYLOAD_BYTES_MAX));
    }
  }

  #frame(type: number, flags: number, stream: number, payload: Buffer): void {
    const frame = Buffer.concat([Buffer.from([0, 0, 0, type, flags, 0, 0, 0, 0]), payload]);
    frame.writeUIntBE(payload.length, 0, 3);
    frame.writeUInt32BE(stream, 5);
    this.#connection?.write(frame);
  }

  #onData(bytes: Buffer): void {
    let input = Buffer.concat([this.#input, bytes]);
    while (input.length >= 9 && input.length >= 9 + input.readUIntBE(0, 3)) {
      const end = 9 + input.readUIntBE(0, 3);
      this.#onFrame(input.subarray(0, end));
      input = input.subarray(end);
    }
    this.#input = input;
  }

  #onFrame(frame: Buffer): void {
    const type = frame.readUInt8(3);
    const isEnd = (frame.readUInt8(4) & END_OR_ACK) !== 0;
    const stream = this.#streams.get(frame.readUInt32BE(5));
    if (type === FRAME.data) stream?.onData(frame.subarray(9));
    if (type === FRAME.goAway) this.isGone = true;
    if (isEnd || type === FRAME.reset) stream?.onEnd();
    else if (type === FRAME.ping) this.#frame(type, END_OR_ACK, 0, frame.subarray(9));
    else if (type === FRAME.settings) this.#frame(type, END_OR_ACK, 0, Buffer.alloc(0));
  }
}

function encode(name: CallName, request: unknown): Buffer {
  if (Buffer.isBuffer(request)) return request;
  (calls[name].request as MessageCodec<object>).encode(writer, request as object);
  return writer.buffer.subarray(0, writer.at);
}

/** A string of HPACK, of up to 16 KiB. */
function literal(text: string): string {
  const rest = text.length - 127;
  const length = rest < 0 ? [text.length] : [127, 128 + (rest % 128), rest >> 7];
  return String.fromCharCode(...length) + text;
}
