/** Serves the table of routes. Every request passes the same checks: login, read-only, input, role. */
import { finished, Readable, type Writable } from 'node:stream';
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import { findMismatch } from '../../admin/shapes/mod.ts';
import type { Clock, Runtime } from '../../runtime/mod.ts';
import { ApiError, apiErrorOf } from '../api/api-error.ts';
import type { Audit } from '../login/audit.ts';
import type { Person } from '../login/person.ts';
import { authorize, type Call, type CallOf, type Download, type Route } from '../routes/route.ts';
import type { Gate } from './gate.ts';

/** An event stream ends after this time, so that none is kept for a browser that has vanished. */
const EVENTS_MS = 30_000;

export interface ApiParts {
  readonly config: Call['config'];
  readonly callOf: CallOf;
  readonly gate: Gate;
  readonly audit: Audit;
  readonly routes: readonly Route[];
}

type Fields = Readonly<Record<string, unknown>>;

const people = new WeakMap<FastifyRequest, Person>();

/** The person who sent the request, if the login has already been checked. */
export function findSender(request: FastifyRequest): Person | undefined {
  return people.get(request);
}

export function addApiRoutes(server: FastifyInstance, parts: ApiParts, clock: Clock): void {
  const { audit, callOf, config, gate } = parts;
  const downloads = new BodyDownloads(clock);
  for (const route of parts.routes) {
    server.route({
      method: route.method,
      url: `/api${route.path}`,
      // This runs before the body is read.
      onRequest: async (request) => {
        const person = await gate.findPerson(request);
        if (person === undefined) throw new ApiError('NotLoggedIn', 'Log in first');
        people.set(request, person);
        authorize(person, route, {});
        if (route.method === 'POST' && config.readOnly) {
          throw new ApiError('ReadOnly', 'This dashboard is read-only');
        }
      },
      handler: async (request, reply) => {
        const person = findSender(request) as Person;
        const input = requireInput(route, request);
        const client = gate.clientOf(request);
        const call = callOf(person, (event) =>
          audit.record({ person: person.name, client, ...event }),
        );
        authorize(call.person, route, input);
        if (route.holdsBodies) downloads.admit(reply.raw);
        const answer = await route.run(call, input as never);
        if (route.answer !== 'download') return answer;
        return send(reply, answer as Download, call.connection.runtime);
      },
    });
  }
}

function requireInput({ input }: Route, { params, query, body }: FastifyRequest): Fields {
  const texts = Object.entries({ ...(query as Fields), ...(params as Fields) });
  const fields = texts.map(([field, text]) => {
    const isNumber = (input.properties[field] as { type?: string } | undefined)?.type === 'integer';
    return [
      field,
      isNumber && typeof text === 'string' && /^\d+$/.test(text) ? Number(text) : text,
    ];
  });
  const value = {
    ...(typeof body === 'object' && body),
    ...(Object.fromEntries(fields) as Fields),
  };
  const mismatch = findMismatch(input, value);
  if (mismatch === undefined) return value;
  throw new ApiError('BadRequest', `Cannot use this input: ${mismatch}`);
}

function send(reply: FastifyReply, { contentType, fileName, body }: Download, runtime: Runtime) {
  reply.type(contentType);
  if (fileName !== undefined) {
    reply.header(
      'content-disposition',
      `attachment; filename="${fileName.replaceAll(/[^\w.-]/g, '_')}"`,
    );
  }
  if (Buffer.isBuffer(body)) return reply.send(body);
  const stopper = new AbortController();
  const timer =
    fileName === undefined ? runtime.clock.after(EVENTS_MS, () => stopper.abort()) : undefined;
  reply.raw.once('close', () => {
    timer?.cancel();
    stopper.abort();
  });
  // Keeps nginx from buffering the events.
  reply.header('x-accel-buffering', 'no');
  const parts = body(stopper.signal);
  async function* contained(): AsyncGenerator<string> {
    try {
      yield* parts;
    } catch (error) {
      // If the browser has disconnected, the error is expected.
      if (reply.raw.destroyed) return;
      const failure = apiErrorOf(runtime, `GET ${reply.request.routeOptions.url ?? ''}`, error);
      // Abort the connection, so that a partial download does not look like a complete file.
      if (fileName !== undefined) throw failure;
      yield `event: failure\ndata: ${JSON.stringify({ code: failure.code, message: failure.message })}\n\n`;
    }
  }
  return reply.send(Readable.from(contained(), { highWaterMark: 1 }));
}

const RUNNING_MAX = 2;
const CHECK_MS = 1000;
const STALLED_MS = 30_000;

interface Running {
  readonly reply: Writable;
  /** How long the reply has had bytes that the browser does not read. */
  waitedMs: number;
}

/**
 * Limits the downloads of messages that run at the same time. Each holds a decompressed body and its
 * copies until the browser has read them. Two exports of the largest bodies use most of 512 MiB.
 * If all places are taken, a download whose browser has stopped reading loses its place.
 */
export class BodyDownloads {
  readonly #clock: Pick<Clock, 'every'>;
  readonly #running = new Set<Running>();

  constructor(clock: Pick<Clock, 'every'>) {
    this.#clock = clock;
  }

  /** Takes a place until `reply` ends. Throws `Busy` if there is none. */
  admit(reply: Writable): void {
    if (this.#running.size >= RUNNING_MAX) this.#endStalled();
    const download: Running = { reply, waitedMs: 0 };
    this.#running.add(download);
    const timer = this.#clock.every(CHECK_MS, () => {
      download.waitedMs = reply.writableLength > 0 ? download.waitedMs + CHECK_MS : 0;
    });
    reply.on('drain', () => {
      download.waitedMs = 0;
    });
    finished(reply, () => {
      timer.cancel();
      this.#running.delete(download);
    });
  }

  #endStalled(): void {
    const stalled = [...this.#running].find(({ waitedMs }) => waitedMs >= STALLED_MS);
    if (stalled === undefined) {
      const reason = `${RUNNING_MAX} downloads are running. Try again when one has ended`;
      throw new ApiError('Busy', `Cannot download now: ${reason}`);
    }
    this.#running.delete(stalled);
    // A destroyed connection keeps a part of an export from looking like a complete file.
    stalled.reply.destroy();
  }
}
