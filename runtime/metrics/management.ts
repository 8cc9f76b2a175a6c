/**
 * The management port of a role: `/metrics`, `/livez` and `/readyz` over HTTP. This is one of the few
 * files that use the machine without a `Runtime`, because no guarantee of a cluster depends on this
 * port.
 */
import type { IncomingMessage, Server, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import type { Writable } from 'node:stream';
import { type Address, formatAddress, type InternalErrors, NetworkError } from '../mod.ts';
import type { Exposition } from './exposition.ts';
import type { ManagementTls } from './management-tls.ts';
import type { MetricsRegistry } from './registry.ts';

const TEXT = 'text/plain; charset=utf-8';
const CONNECTIONS_MAX = 64;
/** How long a scrape runs before it lets the process serve other requests. */
const TURN_MS = 2;
/** Matches gzip in `Accept-Encoding`, unless its weight is 0. */
const GZIP = /\bgzip\b(?!\s*;\s*q=0(?:\.0*)?\s*(?:,|$))/i;

export interface ManagementOptions {
  /** Port 0 selects any free port. */
  readonly address: Address;
  /** A second address that serves only `/metrics`, in place of RocketMQ's own exporter. */
  readonly exporterAddress?: Address | undefined;
  /** The reasons to restart the process; empty if there are none. */
  readonly live: () => readonly string[];
  /** The reasons why the process cannot serve yet; empty if it can. */
  readonly ready: () => readonly string[];
  readonly registry: MetricsRegistry;
  readonly internalErrors: InternalErrors;
  readonly tls?: ManagementTls | undefined;
}

export interface Management {
  readonly address: Address;
  readonly exporterAddress?: Address;
  close(): Promise<void>;
}

interface Answer {
  readonly status: number;
  readonly type: string;
  readonly body: string | AsyncIterable<Buffer>;
}

/** If the port is taken, rejects with a `NetworkError` that names the option to change. */
export async function serveManagement(options: ManagementOptions): Promise<Management> {
  const { tls } = options;
  const page = metricsPage(options.registry);
  const metrics = (socket: Socket) => {
    const reason = tls?.whyRefused(socket);
    if (reason === undefined) return page();
    return { status: 403, type: TEXT, body: `Cannot show the metrics: ${reason}\n` };
  };
  const main = await listen(options.address, 'managementPort', options, (path, socket) => {
    if (path === '/metrics') return metrics(socket);
    if (path === '/livez') return health('live', options.live());
    if (path === '/readyz') return health('ready', options.ready());
    return undefined;
  });
  if (options.exporterAddress === undefined) return main;
  try {
    const exporter = await listen(
      options.exporterAddress,
      'metricsPromExporterPort',
      options,
      (path, socket) => (path === '/metrics' || path === '/' ? metrics(socket) : undefined),
    );
    return {
      address: main.address,
      exporterAddress: exporter.address,
      close: async () => {
        await Promise.all([main.close(), exporter.close()]);
      },
    };
  } catch (error) {
    await main.close();
    throw error;
  }
}

/** Loads the code that formats metrics at the first request for them. */
function metricsPage(registry: MetricsRegistry): () => Promise<Answer> {
  let loading: Promise<Exposition> | undefined;
  return async () => {
    loading ??= import('./exposition.ts').then(({ exposition }) => exposition(registry));
    const page = await loading;
    return { status: 200, type: page.contentType, body: page.print() };
  };
}

function health(claim: 'live' | 'ready', wrong: readonly string[]): Answer {
  const body = wrong.length === 0 ? { [claim]: true } : { [claim]: false, because: wrong };
  return {
    status: wrong.length === 0 ? 200 : 503,
    type: 'application/json',
    body: `${JSON.stringify(body)}\n`,
  };
}

type Route = (path: string, socket: Socket) => Answer | Promise<Answer> | undefined;

function listen(
  address: Address,
  option: string,
  { internalErrors, tls }: ManagementOptions,
  route: Route,
): Promise<Management> {
  // Avoid `import`, which would also load WebSocket and fetch: 25 ms and 13 MiB more.
  const http = process.getBuiltinModule('node:http');
  const server = http.createServer({ requestTimeout: 5_000, maxHeaderSize: 8_192 });
  server.on('request', (request, response) => {
    answer(route, request, response).catch((error: unknown) => {
      internalErrors.contain('a request to the management port', error);
      if (response.headersSent) response.destroy();
      else response.writeHead(500).end();
    });
  });
  tls?.addTo(server);
  const endConnections = limitConnections(server, tls);
  const close = (): Promise<void> =>
    new Promise((resolve) => {
      server.close(() => resolve());
      endConnections();
    });
  return new Promise((resolve, reject) => {
    server.once('error', (error: NodeJS.ErrnoException) => {
      reject(refusal(address, option, error));
    });
    server.listen({ host: address.host, port: address.port }, () => {
      resolve({ address: addressOf(server, address), close });
    });
  });
}

/**
 * A new connection replaces the oldest idle connection, so that no client can lock the probes out.
 * Returns a function that ends all connections.
 */
function limitConnections(server: Server, tls: ManagementTls | undefined): () => void {
  const idle = new Set<Socket>();
  const busy = new Set<Socket>();
  server.on('connection', (socket) => {
    if (idle.size + busy.size >= CONNECTIONS_MAX) {
      const [oldest] = idle.size > 0 ? idle : busy;
      if (oldest !== undefined) forget(oldest.destroy());
    }
    idle.add(socket.once('close', () => forget(socket)));
  });
  server.on('request', (request, response) => {
    const socket = tls?.connectionOf(request.socket) ?? request.socket;
    if (idle.delete(socket)) busy.add(socket);
    response.once('finish', () => {
      if (busy.delete(socket)) idle.add(socket);
    });
  });
  return () => {
    for (const socket of [...idle, ...busy]) socket.destroy();
  };

  function forget(socket: Socket): void {
    idle.delete(socket);
    busy.delete(socket);
  }
}

async function answer(
  route: Route,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  const [path = '/'] = (request.url ?? '/').split('?');
  const reading = request.method === 'GET' || request.method === 'HEAD';
  const found = reading ? route(path, request.socket) : undefined;
  const missing: Answer = {
    status: reading ? 404 : 405,
    type: TEXT,
    body: reading
      ? `Nothing at ${path}: try /metrics, /livez or /readyz\n`
      : `Cannot ${request.method ?? ''} here: only GET\n`,
  };
  const { status, type, body } = (await found) ?? missing;
  const isHead = request.method === 'HEAD';
  if (typeof body === 'string') {
    response.writeHead(status, { 'content-type': type, 'content-length': Buffer.byteLength(body) });
    response.end(isHead ? undefined : body);
    return;
  }
  const isCompressed = GZIP.test(String(request.headers['accept-encoding']));
  response.writeHead(status, pageHeaders(type, isCompressed));
  if (isHead) response.end();
  else await sendParts(response, body, isCompressed);
}

function pageHeaders(type: string, isCompressed: boolean): Record<string, string> {
  const headers = { 'content-type': type, vary: 'accept-encoding' };
  return isCompressed ? { ...headers, 'content-encoding': 'gzip' } : headers;
}

/** Produces the parts in short turns, as fast as the client reads. Stops if the client is gone. */
async function sendParts(
  response: ServerResponse,
  parts: AsyncIterable<Buffer>,
  isCompressed: boolean,
): Promise<void> {
  const output: Writable = isCompressed ? compressing(response) : response;
  let turnEndMs = performance.now() + TURN_MS;
  for await (const part of parts) {
    if (response.closed) return;
    if (part.length > 0) await write(output, part);
    if (performance.now() < turnEndMs) continue;
    await new Promise(setImmediate);
    turnEndMs = performance.now() + TURN_MS;
  }
  output.end();
}

/** Resolves when `bytes` are no longer needed. */
function write(output: Writable, bytes: Buffer): Promise<void> {
  return new Promise((resolve) => {
    const goOn = (): void => {
      output.off('close', goOn);
      resolve();
    };
    output.on('close', goOn).write(bytes, goOn);
  });
}

/** Uses the fastest gzip level, which already makes a page twenty times smaller. */
function compressing(response: ServerResponse): Writable {
  const gzip = process.getBuiltinModule('node:zlib').createGzip({ level: 1, chunkSize: 65_536 });
  response.once('close', () => gzip.destroy());
  gzip.pipe(response);
  return gzip;
}

function refusal(address: Address, option: string, error: NodeJS.ErrnoException): NetworkError {
  const where = formatAddress(address);
  const code = error.code === 'EADDRINUSE' ? 'AddressInUse' : 'Other';
  const why =
    code === 'AddressInUse'
      ? `the port is in use; set ${option} to another one, or to 0 for any free one`
      : error.message;
  return new NetworkError(code, `Cannot listen on ${where}: ${why}`, { cause: error });
}

function addressOf(server: Server, asked: Address): Address {
  const bound = server.address();
  return typeof bound === 'object' && bound !== null
    ? { host: bound.address, port: bound.port }
    : asked;
}
