/** The HTTP server: its limits, the headers of every answer, and error handling. */

import { createHash } from 'node:crypto';
import type { Server } from 'node:https';
import type { AddressInfo } from 'node:net';
import { Readable } from 'node:stream';
import { gzipSync } from 'node:zlib';
import cookies from '@fastify/cookie';
import { type FastifyInstance, type FastifyReply, type FastifyRequest, fastify } from 'fastify';
import {
  type Address,
  AssertionError,
  type Clock,
  type Disk,
  formatAddress,
  NetworkError,
  type Runtime,
  readBytes,
} from '../../runtime/mod.ts';
import { ApiError, apiErrorOf, messageOf, STATUS_OF_CODE } from '../api/api-error.ts';
import type { DashboardMeter } from '../metrics.ts';
import { openApiOf } from '../routes/open-api.ts';
import { type ApiParts, addApiRoutes, findSender } from './api-routes.ts';
import type { Gate } from './gate.ts';
import type { HttpsCertificate } from './https-certificate.ts';
import { addLoginRoutes, type LoginParts } from './login-routes.ts';

/** The Content Security Policy: only the dashboard's own origin, and no script may write HTML. */
const POLICY = [
  "default-src 'none'",
  "script-src 'self'",
  "style-src 'self'",
  "img-src 'self'",
  "connect-src 'self'",
  "base-uri 'none'",
  "form-action 'self'",
  "frame-ancestors 'none'",
  "require-trusted-types-for 'script'",
].join('; ');

const HEADERS = {
  'content-security-policy': POLICY,
  'x-content-type-options': 'nosniff',
  'referrer-policy': 'same-origin',
  'cross-origin-resource-policy': 'same-origin',
  'cache-control': 'no-store',
};

const CONNECTIONS_MAX = 2000;
const REFUSALS = new Set([
  'WrongPassword',
  'Forbidden',
  'ReadOnly',
  'WrongOrigin',
  'TooManyLogins',
]);

export interface ServerParts extends ApiParts, LoginParts {
  readonly runtime: Runtime;
  readonly metrics: DashboardMeter;
  readonly certificate: HttpsCertificate | undefined;
  readonly pageFolder: string;
}

export async function createServer(parts: ServerParts): Promise<FastifyInstance> {
  const { certificate, gate, metrics, routes, runtime, version } = parts;
  const { prefix } = gate;
  // Allow long URLs, because the cursor of a topic with thousands of queues is long.
  const limits = { maxHeaderSize: 65_536 };
  const server = fastify({
    ...(certificate ? { https: { ...limits, ...certificate.pem } } : { http: limits }),
    bodyLimit: 1_048_576,
    requestTimeout: 30_000,
    forceCloseConnections: true,
    exposeHeadRoutes: false,
    schemaController: {
      compilersFactory: { buildValidator: noSchemas, buildSerializer: noSchemas },
    },
    routerOptions: { maxParamLength: 1200 },
    // A reverse proxy may have removed the prefix already.
    rewriteUrl: ({ url = '/' }) => (url.startsWith(`${prefix}/`) ? url.slice(prefix.length) : url),
  }) as unknown as FastifyInstance;
  server.server.maxConnections = CONNECTIONS_MAX;
  server.removeContentTypeParser('text/plain');
  await server.register(cookies, { secret: runtime.random.bytes(32) });
  server.addHook('onRequest', async (request, reply) => {
    reply.headers(HEADERS);
    gate.requireOwnSite(request);
  });
  server.addHook('onResponse', async ({ routeOptions }, { statusCode }) => {
    const labels = { route: routeOptions.url ?? 'other', status: String(statusCode) };
    metrics.gantry_dashboard_requests_total.labelled(labels).add(1);
  });
  server.setErrorHandler((error, request, reply) => answerError(parts, error, request, reply));
  server.setNotFoundHandler(({ url }, reply) => {
    // The page has relative links, so its address must end with a slash.
    if (url === prefix) return reply.redirect(`${prefix}/`);
    throw new ApiError('NotFound', 'There is nothing at this address: see api/openapi.json');
  });
  endStreamsWithLogin(server, gate, runtime.clock);
  addPageFiles(server, runtime.disk, parts.pageFolder);
  addLoginRoutes(server, parts);
  addApiRoutes(server, parts, runtime.clock);
  server.get('/api/openapi.json', () => openApiOf(routes, version));
  const stopRenewing = certificate?.renew(server.server as Server);
  server.addHook('onClose', async () => stopRenewing?.());
  return server;
}

export async function listen(server: FastifyInstance, { host, port }: Address): Promise<Address> {
  try {
    await server.listen({ host, port });
  } catch (cause) {
    const isInUse = (cause as { code?: string }).code === 'EADDRINUSE';
    const why = isInUse ? 'the port is in use; set listenPort to another one' : messageOf(cause);
    const message = `Cannot listen on ${formatAddress({ host, port })}: ${why}`;
    throw new NetworkError(isInUse ? 'AddressInUse' : 'Other', message, { cause });
  }
  return { host, port: (server.server.address() as AddressInfo).port };
}

/** Replaces Fastify's schema compilers, which are not shipped: routes validate their own input. */
function noSchemas(): never {
  throw new AssertionError('no route gives Fastify a schema');
}

function answerError(
  { audit, gate, runtime }: ServerParts,
  error: unknown,
  request: FastifyRequest,
  reply: FastifyReply,
) {
  const action = `${request.method} ${request.routeOptions.url ?? ''}`;
  const { code, message } = apiErrorOf(runtime, action, error);
  if (REFUSALS.has(code)) {
    const person = findSender(request)?.name ?? null;
    const client = gate.clientOf(request);
    audit.record({ person, client, action, result: 'refused', details: { message } });
  }
  reply.removeHeader('content-disposition');
  return reply.code(STATUS_OF_CODE[code]).type('application/json').send({ code, message });
}

const TYPES: Readonly<Record<string, string>> = {
  html: 'text/html; charset=utf-8',
  js: 'text/javascript; charset=utf-8',
  css: 'text/css; charset=utf-8',
  svg: 'image/svg+xml',
};

/** Serves the page's few files from memory. A request's path is never used to access the disk. */
function addPageFiles(server: FastifyInstance, disk: Disk, folder: string): void {
  const names = disk.list(folder).map(({ name }) => name);
  if (!names.includes('index.html')) {
    throw new Error(`Cannot serve the dashboard: ${folder} has no page; run \`npm run build\``);
  }
  for (const name of names) {
    const type = TYPES[name.slice(name.lastIndexOf('.') + 1)];
    if (type === undefined) continue;
    const plain = readBytes(disk, `${folder}/${name}`);
    const compressed = gzipSync(plain, { level: 9 });
    const etag = `W/"${createHash('sha256').update(plain).digest('base64url')}"`;
    server.get(name === 'index.html' ? '/' : `/${name}`, ({ headers }, reply) => {
      reply.type(type).headers({ etag, 'cache-control': 'no-cache', vary: 'accept-encoding' });
      if (headers['if-none-match'] === etag) return reply.code(304).send();
      if (headers['accept-encoding']?.includes('gzip') !== true) return reply.send(plain);
      return reply.header('content-encoding', 'gzip').send(compressed);
    });
  }
}

const CHECK_MS = 100;

/** Breaks off a live view or an export when its login ends, or when the person's roles change. */
function endStreamsWithLogin(server: FastifyInstance, gate: Gate, clock: Clock): void {
  server.addHook('onSend', async (request, { raw }, payload) => {
    if (!(payload instanceof Readable) || raw.destroyed) return;
    // A destroyed connection keeps a part of an export from looking like a complete file.
    const timer = clock.every(CHECK_MS, () => {
      if (!gate.isLoginUnchanged(request)) raw.destroy();
    });
    raw.once('close', () => timer.cancel());
  });
}
