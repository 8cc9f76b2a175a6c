/** A minimal HTTP/1.1 client for our proxy, on one connection. Its requests may be pipelined. */
import type { Credentials } from '../../../protocol/mod.ts';
import { type OperationName, operations } from '../../../proxy/mod.ts';
import type { Address, Connection, Runtime } from '../../../runtime/mod.ts';

type Headers = Readonly<Record<string, string>>;

export interface ApiRequest {
  /** By default `orders` and `billing`. */
  readonly topic?: string;
  readonly group?: string;
  /** A list repeats its name, and an object becomes `name[member]`. */
  readonly query?: object;
  readonly headers?: Headers;
  /** An object is sent as JSON. */
  readonly body?: Buffer | string | object;
}

export class ApiResponse {
  /** 0 if the connection has ended without a whole response. */
  readonly status: number;
  readonly headers: Headers;
  readonly body: Buffer;

  constructor(status = 0, headers: Headers = {}, body: Buffer = Buffer.alloc(0)) {
    this.status = status;
    this.headers = headers;
    this.body = body;
  }

  /** Such as `200` or `404 TOPIC_NOT_FOUND`. */
  get outcome(): string {
    return this.status < 400 ? String(this.status) : `${this.status} ${this.json().code}`;
  }

  json<T = { code: string; message: string }>(): T {
    return JSON.parse(this.body.toString()) as T;
  }
}

export class ApiClient {
  isGone = false;
  /** More headers of its requests. */
  headers: Headers = {};
  readonly #waiting: ((response: ApiResponse) => void)[] = [];
  #connection: Connection | undefined;
  #input = Buffer.alloc(0);

  static async connect({ network }: Runtime, address: Address): Promise<ApiClient> {
    const client = new ApiClient();
    const events = {
      onData: (bytes: Buffer) => client.#onData(bytes),
      onDrain: () => undefined,
      onClose: () => client.close(),
    };
    client.#connection = await network.dial(address, events, 3000);
    return client;
  }

  call(name: OperationName, request: ApiRequest = {}): Promise<ApiResponse> {
    const headers = { ...this.headers, ...request.headers };
    return this.exchange(encodeRequest(name, { ...request, headers }));
  }

  /** Writes the bytes, and resolves with the next response that nobody waits for yet. */
  exchange(bytes: Buffer | string = ''): Promise<ApiResponse> {
    if (this.isGone) return Promise.resolve(new ApiResponse());
    this.write(bytes);
    return new Promise((resolve) => {
      this.#waiting.push(resolve);
      this.#onData(Buffer.alloc(0));
    });
  }

  write(bytes: Buffer | string): void {
    if (bytes.length > 0) this.#connection?.write(Buffer.from(bytes));
  }

  /** Plays a client whose link is slow. */
  setReading(isReading: boolean): void {
    if (isReading) this.#connection?.resume();
    else this.#connection?.pause();
  }

  close(): void {
    this.isGone = true;
    this.#connection?.destroy();
    for (const resolve of this.#waiting.splice(0)) {
      resolve(this.#takeResponse() ?? new ApiResponse());
    }
  }

  #onData(bytes: Buffer): void {
    this.#input = Buffer.concat([this.#input, bytes]);
    while (this.#waiting.length > 0) {
      const response = this.#takeResponse();
      if (response === undefined) return;
      this.#waiting.shift()?.(response);
    }
  }

  #takeResponse(): ApiResponse | undefined {
    const start = this.#input.indexOf('\r\n\r\n') + 4;
    if (start < 4) return undefined;
    const [first = '', ...lines] = this.#input.toString('latin1', 0, start - 4).split('\r\n');
    const status = Number(first.split(' ')[1]);
    const headers = Object.fromEntries(lines.map((line) => line.split(/: (.*)/, 2))) as Headers;
    const rest = this.#input.subarray(start);
    const lengthToClose = this.isGone ? rest.length : Infinity;
    const length = status === 100 ? 0 : Number(headers['content-length'] ?? lengthToClose);
    const read = headers['transfer-encoding']
      ? readChunks(rest)
      : { end: length, body: rest.subarray(0, length) };
    if (read.end > rest.length) return undefined;
    this.#input = rest.subarray(read.end);
    return new ApiResponse(status, headers, read.body);
  }
}

export function encodeRequest(name: OperationName, request: ApiRequest = {}): Buffer {
  const { topic = 'orders', group = 'billing', query = {}, headers, body = '' } = request;
  const path = operations[name].path
    .replace('{topic}', () => encodeURIComponent(topic))
    .replace('{group}', () => encodeURIComponent(group));
  const isText = typeof body === 'string';
  const bytes = Buffer.isBuffer(body) ? body : Buffer.from(isText ? body : JSON.stringify(body));
  const all = { host: 'proxy', 'content-length': bytes.length, ...headers };
  const lines = Object.entries(all).map(([header, value]) => `${header}: ${value}\r\n`);
  const head = `POST ${path}?${queryOf(query)} HTTP/1.1\r\n${lines.join('')}\r\n`;
  return Buffer.concat([Buffer.from(head), bytes]);
}

/** The headers with which a user signs in. */
export function signInHeaders({ accessKey, secretKey, securityToken }: Credentials): Headers {
  if (securityToken) {
    return { authorization: `Bearer ${securityToken}`, 'x-mq-access-key': accessKey };
  }
  return { authorization: `Basic ${Buffer.from(`${accessKey}:${secretKey}`).toString('base64')}` };
}

function queryOf(query: object): string {
  const pairs = Object.entries(query).flatMap(([name, value]: [string, unknown]) => {
    if (Array.isArray(value)) return value.map((item) => [name, String(item)]);
    if (typeof value !== 'object' || value === null) return [[name, String(value)]];
    return Object.entries(value).map(([key, member]) => [`${name}[${key}]`, String(member)]);
  });
  return new URLSearchParams(pairs as [string, string][]).toString();
}

function readChunks(bytes: Buffer): { end: number; body: Buffer } {
  const parts: Buffer[] = [];
  for (let at = 0; bytes.includes('\r\n', at);) {
    const start = bytes.indexOf('\r\n', at) + 2;
    const size = Number.parseInt(bytes.toString('latin1', at, start), 16);
    at = start + size + 2;
    if (size === 0) return { end: at, body: Buffer.concat(parts) };
    parts.push(bytes.subarray(start, at - 2));
  }
  return { end: Infinity, body: bytes };
}
