/**
 * One HTTP request on a connection of its own, which comes from the `Runtime`. Node's client only
 * formats and parses. Redirects are not followed, so no request goes to another host.
 *
 * A long body waits for `100 Continue`. A server that refuses it halfway resets the connection, and
 * its reason would be lost.
 *
 * Bounds: a body is sent in slices, one in a turn of the event loop. A request fails if nothing
 * moves for `SILENT_MS`, or if its answer is longer than `answerBytesMax`.
 */
import type { ClientRequest, IncomingMessage } from 'node:http';
import type { Duplex } from 'node:stream';
import type { SecureContext } from 'node:tls';
import { endOfTurn } from './clock.ts';
import { ConnectionDuplex } from './connection-duplex.ts';
import { type ConnectionEvents, NetworkError } from './network.ts';
import type { Runtime } from './runtime.ts';
import { tlsModule } from './tls/tls-module.ts';

/** Encrypting or hashing this much takes less than a millisecond. */
export const SLICE_BYTES = 256 * 1024;
const CONNECT_MS = 10_000;
/** Not every server sends `100 Continue`. */
const CONTINUE_MS = 1000;
const SILENT_MS = 60_000;
const ANSWER_BYTES_MAX = 512 * 1024 * 1024;

export interface HttpParts {
  readonly runtime: Pick<Runtime, 'clock' | 'network'>;
  /** Undefined for those that Node trusts. */
  readonly authorities: SecureContext | undefined;
  readonly signal: AbortSignal | undefined;
}

export interface HttpRequest {
  readonly url: URL;
  readonly method: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Uint8Array;
  readonly answerBytesMax?: number;
}

export interface HttpAnswer {
  readonly status: number;
  readonly body: Buffer<ArrayBuffer>;
}

/** Rejects with a `NetworkError`, or with the reason of the signal. */
export async function exchange(parts: HttpParts, asked: HttpRequest): Promise<HttpAnswer> {
  const { runtime, signal } = parts;
  const { url, method, body } = asked;
  const isLong = body.length > SLICE_BYTES;
  const headers = { ...asked.headers, ...(isLong && { expect: '100-continue' }) };
  signal?.throwIfAborted();
  const socket = await connect(parts, url);
  const { promise, resolve, reject } = Promise.withResolvers<HttpAnswer>();
  const fail = ({ message }: Error): void => reject(new NetworkError('Other', message));
  const abort = (): void => reject(signal?.reason);
  let hasMoved = true;
  const onMoved = (): void => void (hasMoved = true);
  const watch = runtime.clock.every(SILENT_MS, () => {
    if (!hasMoved) reject(new NetworkError('TimedOut', `no answer within ${SILENT_MS / 1000} s`));
    hasMoved = false;
  });
  const welcome = Promise.withResolvers<void>();
  const patience = isLong ? runtime.clock.after(CONTINUE_MS, welcome.resolve) : undefined;
  if (!isLong) welcome.resolve();
  socket.on('error', fail);
  signal?.addEventListener('abort', abort);
  try {
    signal?.throwIfAborted();
    const path = `${url.pathname}${url.search}`;
    // oxlint-disable-next-line eslint/no-restricted-globals -- an import would slow every start
    const { request } = process.getBuiltinModule('node:http');
    const outgoing = request({ method, path, headers, createConnection: () => socket });
    outgoing.on('error', fail);
    outgoing.on('response', (answer) => void read(answer, asked, onMoved).then(resolve, fail));
    outgoing.on('continue', welcome.resolve);
    void welcome.promise.then(() => send(runtime, outgoing, body, onMoved));
    return await promise;
  } finally {
    watch.cancel();
    patience?.cancel();
    signal?.removeEventListener('abort', abort);
    // With an error, because unsent bytes must not keep the connection and the caller's buffer.
    socket.destroy(new Error('The request is over'));
  }
}

async function connect({ runtime, authorities }: HttpParts, url: URL): Promise<Duplex> {
  const isSecure = url.protocol === 'https:';
  const host = url.hostname.replace(/^\[(.*)\]$/, '$1');
  const port = Number(url.port || (isSecure ? 443 : 80));
  const early = { isClosed: false };
  const events: ConnectionEvents = {
    onData: () => undefined,
    onDrain: () => undefined,
    onClose: () => void (early.isClosed = true),
  };
  const connection = await runtime.network.dial({ host, port }, events, CONNECT_MS);
  if (early.isClosed) throw new NetworkError('Reset', 'the server closed the connection');
  const plain = new ConnectionDuplex(connection);
  connection.handTo(plain.events);
  if (!isSecure) return plain;
  return tlsModule().connect({
    socket: plain,
    host,
    rejectUnauthorized: true,
    ...(authorities && { secureContext: authorities }),
    // Server Name Indication does not allow IP addresses.
    ...(/[a-z]/i.test(host) && !host.includes(':') && { servername: host }),
  });
}

/** A failure is reported by the events of `outgoing`. */
async function send(
  { clock }: HttpParts['runtime'],
  outgoing: ClientRequest,
  body: Uint8Array,
  onMoved: () => void,
): Promise<void> {
  for (let at = 0; at < body.length && !outgoing.destroyed; at += SLICE_BYTES) {
    await new Promise((sent) => outgoing.write(body.subarray(at, at + SLICE_BYTES), sent));
    onMoved();
    await endOfTurn(clock);
  }
  outgoing.end();
}

async function read(
  answer: IncomingMessage,
  { answerBytesMax = ANSWER_BYTES_MAX }: HttpRequest,
  onMoved: () => void,
): Promise<HttpAnswer> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of answer as AsyncIterable<Buffer>) {
    bytes += chunk.length;
    if (bytes > answerBytesMax) throw new Error(`the answer has over ${answerBytesMax} bytes`);
    chunks.push(chunk);
    onMoved();
  }
  return { status: answer.statusCode ?? 0, body: Buffer.concat(chunks) };
}
