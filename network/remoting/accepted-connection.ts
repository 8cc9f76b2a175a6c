/**
 * The layer between the network and the channel: detects the protocol of an accepted connection.
 *
 * It inspects the first bytes, reads a PROXY header and does the TLS handshake if the client sends
 * them, and then passes the connection to the channel at the first frame, or to the HTTP server
 * at a request or the preface of HTTP/2. After that no code of this file runs.
 *
 * Bounds: it buffers at most one PROXY header. A client that has begun to send must reach its first
 * frame within `OPENING_MS_MAX`; a client that sends nothing is closed like any idle connection.
 */
import { decodeCommand, isResponse, MalformedFrame } from '../../protocol/mod.ts';
import {
  type Address,
  type Clock,
  type Connection,
  type ConnectionEvents,
  type Timer,
  type TlsPeer,
} from '../../runtime/mod.ts';
import { answer } from './answer.ts';
import { detectProtocol, type Opening } from './first-bytes.ts';
import { FrameCutter } from './frame-cutter.ts';
import { readProxyHeader } from './proxy-header.ts';
import type { ServerConnection } from './server-connection.ts';
import { type ServerTls, serveTls, type TlsLimits } from './tls-server.ts';

const OPENING_MS_MAX = 10_000;
const AWAITED_BYTES_MAX = 4096;
const TLS_ONLY = 'This server takes connections with TLS only, and this one has none';
const TLS_ONLY_JSON = `${JSON.stringify({ code: 'BAD_REQUEST', message: `${TLS_ONLY}: use https` })}\n`;
const TLS_ONLY_RESPONSE = `HTTP/1.1 400 \r\ncontent-type: application/json\r\nconnection: close\r\ncontent-length: ${TLS_ONLY_JSON.length}\r\n\r\n${TLS_ONLY_JSON}`;
const NOTHING = Buffer.alloc(0);

/**
 * Takes over a connection. The returned callbacks get all its bytes, from the first one on. `waitedMs` is
 * how long the connection may have waited for the server, to be accepted and for its handshake.
 */
export type HttpAcceptor = (
  connection: Connection,
  remote: Address,
  tls: TlsPeer | undefined,
  waitedMs: number,
) => ConnectionEvents;

export interface AcceptedParts {
  readonly clock: Clock;
  /** If absent, TLS is refused. */
  readonly tls: ServerTls | undefined;
  readonly tlsLimits: TlsLimits;
  readonly isProxySender: (peer: Address) => boolean;
  /** If absent, HTTP/2 is refused. */
  readonly http2: HttpAcceptor | undefined;
  /** If absent, HTTP/1 is refused. */
  readonly http1: HttpAcceptor | undefined;
  readonly onTls: (channel: ServerConnection) => void;
  readonly release: (channel: ServerConnection) => void;
  /** Records why the connection is about to be closed. */
  readonly refuse: (channel: ServerConnection, reason: string) => void;
}

export class AcceptedConnection implements ConnectionEvents {
  readonly #channel: ServerConnection;
  readonly #parts: AcceptedParts;
  #connection: Connection;
  #buffered: Buffer = NOTHING;
  #deadline: Timer | undefined;
  #waitedMs: number;

  constructor(connection: Connection, channel: ServerConnection, parts: AcceptedParts) {
    this.#connection = connection;
    this.#channel = channel;
    this.#parts = parts;
    this.#waitedMs = connection.backlogMs ?? 0;
  }

  onData(bytes: Buffer): void {
    if (this.#channel.closed) return;
    const all = this.#buffered.length === 0 ? bytes : Buffer.concat([this.#buffered, bytes]);
    this.#buffered = NOTHING;
    try {
      this.#detectProtocol(all);
    } catch (error) {
      if (!(error instanceof MalformedFrame)) this.#channel.onBug(error);
      this.#fail(error instanceof MalformedFrame ? error.message : 'an internal error');
    }
  }

  onDrain(): void {
    this.#channel.events.onDrain();
  }

  onClose(error?: Error): void {
    this.#deadline?.cancel();
    this.#channel.events.onClose(error);
  }

  get #isSecure(): boolean {
    return this.#channel.tls !== undefined;
  }

  #detectProtocol(bytes: Buffer): void {
    const opening = detectProtocol(bytes);
    const accept = this.#findAcceptor(opening);
    if (opening === undefined) this.#buffer(bytes);
    else if (opening === 'frames') this.#beginFrames(bytes);
    else if (accept !== undefined) this.#beginHttp(bytes, opening, accept);
    else if (opening === 'PROXY protocol' && !this.#channel.isProxied && !this.#isSecure) {
      this.#takeProxyHeader(bytes);
    } else if (opening === 'TLS' && !this.#isSecure) this.#beginTls(bytes);
    else throw new MalformedFrame(`Expected frames of the remoting protocol, is ${opening}`);
  }

  #findAcceptor(opening: Opening | undefined): HttpAcceptor | undefined {
    if (opening === 'HTTP') return this.#parts.http1;
    return opening === 'HTTP/2' ? this.#parts.http2 : undefined;
  }

  /** Buffers the bytes until more arrive. `OPENING_MS_MAX` applies only while bytes are buffered. */
  #buffer(bytes: Buffer): void {
    if (bytes.length === 0) {
      this.#endWaiting();
      return;
    }
    this.#buffered = Buffer.from(bytes);
    this.#deadline ??= this.#parts.clock.after(OPENING_MS_MAX, () => {
      this.#fail(`Expected to know what it speaks within ${OPENING_MS_MAX} ms`);
    });
  }

  #takeProxyHeader(bytes: Buffer): void {
    const header = readProxyHeader(bytes);
    if (header === undefined) {
      this.#buffer(bytes);
      return;
    }
    this.#channel.isProxied = true;
    const isTrusted = this.#parts.isProxySender(this.#connection.remote);
    if (isTrusted && header.source !== undefined) this.#channel.remote = header.source;
    this.#detectProtocol(bytes.subarray(header.bytes));
  }

  #beginTls(bytes: Buffer): void {
    const { tls, clock, tlsLimits } = this.#parts;
    if (tls === undefined) {
      throw new MalformedFrame('Expected frames of the remoting protocol, is TLS: it is disabled');
    }
    this.#deadline ??= clock.after(OPENING_MS_MAX, () => {
      this.#fail(`Expected the TLS handshake to be done within ${OPENING_MS_MAX} ms`);
    });
    this.#parts.onTls(this.#channel);
    serveTls(this.#connection, bytes, tls, {
      clock,
      limits: tlsLimits,
      offersHttp2: this.#parts.http2 !== undefined,
      onWaited: (ms) => (this.#waitedMs += ms),
      onFailed: (reason) => this.#fail(reason),
      onSecure: (connection, peer) => {
        this.#endWaiting();
        this.#channel.tls = peer;
        this.#connection = connection;
        this.#channel.moveTo(connection);
        return this;
      },
    });
  }

  #beginFrames(bytes: Buffer): void {
    const isRefused = this.#parts.tls?.isEnforced === true && !this.#isSecure;
    // Before refusing a request without TLS, wait for all of it, so that the refusal can answer it.
    const frameBytes = bytes.length < 4 ? 4 : 4 + bytes.readUInt32BE(0);
    if (isRefused && bytes.length < frameBytes && frameBytes <= AWAITED_BYTES_MAX) {
      this.#buffer(bytes);
      return;
    }
    this.#endWaiting();
    const { events } = this.#channel;
    this.#connection.handTo(events);
    if (isRefused) this.#refusePlain(bytes);
    else events.onData(bytes);
  }

  #beginHttp(bytes: Buffer, opening: Opening, accept: HttpAcceptor): void {
    this.#endWaiting();
    if (this.#parts.tls?.isEnforced === true && !this.#isSecure) {
      if (opening === 'HTTP/2') throw new MalformedFrame(TLS_ONLY);
      this.#connection.write(Buffer.from(TLS_ONLY_RESPONSE));
      this.#parts.refuse(this.#channel, TLS_ONLY);
      this.#channel.close();
      return;
    }
    this.#parts.release(this.#channel);
    const { remote, tls } = this.#channel;
    const events = accept(this.#connection, remote, tls, this.#waitedMs);
    this.#connection.handTo(events);
    events.onData(bytes);
  }

  /** Answers the first request with the `TLS_ONLY` error, if the whole request has arrived. */
  #refusePlain(bytes: Buffer): void {
    new FrameCutter().push(bytes, (buffer, start, end) => {
      const command = decodeCommand(Buffer.from(buffer.subarray(start, end)));
      if (!isResponse(command)) answer(command, { code: 1, remark: TLS_ONLY }, this.#channel);
      return false;
    });
    this.#parts.refuse(this.#channel, TLS_ONLY);
    this.#channel.close();
  }

  #endWaiting(): void {
    this.#deadline?.cancel();
    this.#deadline = undefined;
  }

  #fail(reason: string): void {
    this.#endWaiting();
    if (!this.#channel.closed) this.#parts.refuse(this.#channel, reason);
    this.#channel.destroy();
    // Close the channel directly: during a handshake, only the TLS stream gets the close event.
    this.#channel.events.onClose();
  }
}
