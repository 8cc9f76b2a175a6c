/**
 * A proxy with TLS in front of the real S3 server. It delays every request, spoils some, and counts
 * them. The seed decides the fate of the n-th request; the order of requests is up to the clients.
 */
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { Agent, request as forward, type IncomingMessage, type ServerResponse } from 'node:http';
import { createServer, type Server } from 'node:https';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { Prng } from '../simulation/core/prng.ts';
import type { Seaweed } from './seaweed.ts';

const REFUSALS = { error: [500, 'InternalError'], throttling: [503, 'SlowDown'] } as const;
/** `cut`: the server does the work, but its answer breaks off. */
const FAULTS = ['error', 'throttling', 'cut'] as const;
type Fault = (typeof FAULTS)[number];

export interface ProxyPlan {
  readonly delayMs: number;
  /** Of all requests. */
  readonly percent?: Readonly<Record<Fault, number>>;
  readonly seed?: number;
  /** It keeps a copy of each written object, for `isFromMemory`. */
  readonly remembers?: boolean;
}

export class FaultyProxy implements Disposable {
  /** By method, with those that it has spoiled. */
  readonly requests: Record<string, number> = {};
  readonly faults: Record<Fault, number> = { error: 0, throttling: 0, cut: 0 };
  /** Only the copies are read and written, so the S3 server takes no processor time from a client. */
  isFromMemory = false;
  /** Of all copies so far. */
  copiedBytes = 0;
  readonly #copies = new Map<string | undefined, Buffer>();
  readonly #s3: Seaweed;
  readonly #plan: ProxyPlan;
  readonly #random: Prng;
  readonly #server: Server;
  readonly #agent = new Agent({ keepAlive: true });

  private constructor(s3: Seaweed, plan: ProxyPlan) {
    this.#s3 = s3;
    this.#plan = plan;
    this.#random = new Prng(plan.seed ?? 1);
    const read = (name: string) => readFileSync(join(s3.credentialsPath, name));
    this.#server = createServer({ cert: read('tls.crt'), key: read('tls.key') }, (...asked) =>
      this.#take(...asked),
    );
  }

  static async start(s3: Seaweed, plan: ProxyPlan): Promise<FaultyProxy> {
    const proxy = new FaultyProxy(s3, plan);
    await once(proxy.#server.listen(0, '127.0.0.1'), 'listening');
    return proxy;
  }

  get endpoint(): string {
    return `https://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  [Symbol.dispose](): void {
    this.#server.close().closeAllConnections();
    this.#agent.destroy();
  }

  #take(request: IncomingMessage, response: ServerResponse): void {
    const { method = '' } = request;
    this.requests[method] = (this.requests[method] ?? 0) + 1;
    let draw = this.#random.below(100);
    const fault = FAULTS.find((one) => (draw -= this.#plan.percent?.[one] ?? 0) < 0);
    const keptShare = this.#random.below(1000) / 1000;
    if (fault !== undefined) this.faults[fault]++;
    const timer = setTimeout(() => {
      if (this.isFromMemory && method === 'GET' && this.#copies.has(request.url)) {
        this.#serveCopy(request, response);
      } else if (this.isFromMemory && method === 'PUT') {
        this.#remember(request).on('end', () => this.#confirmCopy(request, response));
      } else if (fault === undefined) {
        this.#pass(request, response, (answer) => answer.pipe(response));
      } else if (fault === 'cut') this.#pass(request, response, cutter(response, keptShare));
      else refuse(request, response, REFUSALS[fault]);
    }, this.#plan.delayMs);
    response.on('close', () => clearTimeout(timer));
  }

  #confirmCopy({ headers }: IncomingMessage, response: ServerResponse): void {
    const md5 = Buffer.from(String(headers['content-md5']), 'base64');
    response.writeHead(200, { etag: `"${md5.toString('hex')}"` }).end();
  }

  #serveCopy({ headers, url }: IncomingMessage, response: ServerResponse): void {
    const whole = this.#copies.get(url) as Buffer;
    const [first = 0, last = 0] = (headers.range?.match(/\d+/g) ?? []).map(Number);
    const part = whole.subarray(first, last + 1);
    const range = `bytes ${first}-${first + part.length - 1}/${whole.length}`;
    response.writeHead(206, { 'content-range': range, 'content-length': part.length }).end(part);
  }

  /** The header `host` stays, because it is signed. */
  #pass(
    request: IncomingMessage,
    response: ServerResponse,
    passBody: (answer: IncomingMessage) => void,
  ): void {
    const { expect: _, ...headers } = request.headers;
    const to = { host: '127.0.0.1', port: this.#s3.plainPort, agent: this.#agent };
    const outgoing = forward({ ...to, headers, method: request.method, path: request.url });
    outgoing.on('error', () => response.destroy());
    outgoing.on('response', (answer) => {
      answer.on('error', () => response.destroy());
      response.writeHead(answer.statusCode ?? 502, answer.headers);
      passBody(answer);
    });
    response.on('close', () => outgoing.destroy());
    request.pipe(outgoing);
    if (this.#plan.remembers === true && request.method === 'PUT') this.#remember(request);
  }

  #remember(request: IncomingMessage): IncomingMessage {
    const chunks: Buffer[] = [];
    request.on('data', (chunk: Buffer) => {
      chunks.push(chunk);
      this.copiedBytes += chunk.length;
    });
    return request.on('end', () => this.#copies.set(request.url, Buffer.concat(chunks)));
  }
}

function refuse(
  request: IncomingMessage,
  response: ServerResponse,
  [status, code]: readonly [number, string],
): void {
  const body = `<Error><Code>${code}</Code></Error>`;
  request.resume().on('end', () => response.writeHead(status).end(body));
}

/** The connection ends in good order, as if nothing were missing. Without a body, nothing is sent. */
function cutter(response: ServerResponse, keptShare: number) {
  return (answer: IncomingMessage): void => {
    const chunks: Buffer[] = [];
    answer.on('data', (chunk: Buffer) => chunks.push(chunk));
    answer.on('end', () => {
      const body = Buffer.concat(chunks);
      const end = (): void => void response.socket?.end();
      if (body.length === 0) end();
      else response.write(body.subarray(0, Math.floor(keptShare * body.length)), end);
    });
  };
}
