/**
 * The interface to the network: reliable, ordered byte streams like TCP. A stream may be split
 * anywhere, stall or break, but is never reordered. Input arrives by callback as a borrowed view.
 * Output is passed one buffer at a time, ideally once per turn.
 */
import type { Agent, AgentOptions } from 'node:http';
import type { Duplex } from 'node:stream';

/** The most that one read of a socket brings; more gains nothing. A shorter read has emptied it. */
export const READ_BYTES_MAX = 256 * 1024;

export interface Address {
  /** An IPv4 or IPv6 address. When dialling, it may also be a host name. */
  readonly host: string;
  readonly port: number;
}

/** The callbacks of a connection's owner. They never run inside the owner's calls to the connection. */
export interface ConnectionEvents {
  /** `bytes` is overwritten after this call returns, so copy what you need to keep. */
  onData(bytes: Buffer): void;
  /** Called when all written bytes have been sent. Their buffers may then be reused. */
  onDrain(): void;
  /**
   * The last callback. The peer closed the connection, it broke, or it was closed locally. Buffers that
   * were written may now be reused. After a local close, this is the only callback that runs.
   */
  onClose(error?: Error): void;
}

export interface Connection {
  readonly local: Address;
  readonly remote: Address;
  readonly unsentBytes: number;
  /** For how long others had been waiting to be accepted, without a gap, when this one was accepted. */
  readonly backlogMs?: number;
  /**
   * Replaces the callbacks with `events`. This lets a first owner detect the protocol and pass the
   * connection to a second owner, which is then called directly.
   */
  handTo(events: ConnectionEvents): void;
  /**
   * Queues bytes after all earlier bytes. Returns true if they were sent, so the buffer may be reused
   * at once. Otherwise the buffer is in use until `onDrain`. After a close, does nothing and returns
   * true.
   */
  write(bytes: Buffer): boolean;
  /** Like `write`, for several buffers in order. It uses one system call if possible. */
  writeAll(buffers: readonly Buffer[]): boolean;
  /** `pause` and `resume` stop and restart input, to slow a peer that sends too fast for the owner. */
  pause(): void;
  resume(): void;
  /** Ends the stream once all written bytes are sent, or after ten seconds. Idempotent. */
  close(): void;
  /** Ends the stream now; unsent bytes are lost. Idempotent. */
  destroy(): void;
  /** Sets whether the connection keeps the process alive (the default). Only on real sockets. */
  keepProcess?(isKept: boolean): void;
  /**
   * Hands the socket over to TLS, which reads `unread` first. Afterwards no callback runs, and `close`
   * and `destroy` end the socket at once. Returns undefined if the socket is ending. Only real sockets
   * have this method.
   */
  releaseSocket?(unread?: Buffer): ReleasedSocket | undefined;
}

export interface ReleasedSocket extends Pick<Connection, 'local' | 'remote'> {
  readonly stream: Duplex;
  readonly explain: (error: Error) => Error;
  /** Report all input to this object, which pauses readers while connections wait to be accepted. */
  readonly turns: { noteInput(reader: { hold(isHeld: boolean): void }, bytes: number): void };
}

export interface Listener {
  /** The listening address. If port 0 was asked for, it has the real port. */
  readonly address: Address;
  /** Stops accepting; existing connections stay open. Resolves when the port is free. */
  close(): Promise<void>;
}

export interface ListenAddress extends Address {
  /**
   * Whether other listeners with this flag may use the same address; each connection goes to one of
   * them. Only Linux supports that: elsewhere the address belongs to the first listener.
   */
  readonly isShared?: boolean;
}

export interface Network {
  /** Whether turns of the event loop should be short now, because connections wait to be accepted. */
  readonly isAccepting?: (() => boolean) | undefined;
  /** Call this on accept if turns are already short, so that no reader is paused to shorten them. */
  readonly noteShortTurns?: (() => void) | undefined;
  /** Resolves a host name, or rejects with a `NetworkError`. If absent, names are used as addresses. */
  readonly lookUp?: ((host: string) => Promise<readonly string[]>) | undefined;
  /** An agent for HTTPS, if the machine names a proxy. Throws a `NetworkError` if that name is wrong. */
  readonly findProxyAgent?: ((options: AgentOptions) => Agent | undefined) | undefined;
  listen(
    address: ListenAddress,
    accept: (connection: Connection) => ConnectionEvents,
  ): Promise<Listener>;
  /** Resolves once connected; rejects with a `NetworkError` (refused, timed out, unknown name). */
  dial(address: Address, events: ConnectionEvents, timeoutMs: number): Promise<Connection>;
}

export type NetworkErrorCode =
  | 'AddressInUse'
  | 'AddressNotAvailable'
  | 'Refused'
  | 'TimedOut'
  | 'UnknownHost'
  | 'Reset'
  | 'Other';

/** A network operation failed. This is not a bug, and the caller has to handle it. */
export class NetworkError extends Error {
  override readonly name = 'NetworkError';
  readonly code: NetworkErrorCode;

  constructor(code: NetworkErrorCode, message: string, options?: ErrorOptions) {
    super(message, options);
    this.code = code;
  }
}

export function formatAddress({ host, port }: Address): string {
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
}

/**
 * Reads `host:port` or `[host]:port`; undefined when it is neither. As in Java, the last colon of
 * an IPv6 address without brackets begins the port.
 */
export function parseAddress(text: string): Address | undefined {
  const match = /^(?:\[([^[\]]+)\]|([^:[\]]+)|([\da-fA-F:.]+)):(\d{1,5})$/.exec(text.trim());
  const port = Number(match?.[4]);
  const host = match?.[1] ?? match?.[2] ?? match?.[3];
  if (host === undefined || port > 65_535) return undefined;
  return match?.[3] === undefined || isWholeIpv6(host) ? { host, port } : undefined;
}

/** Splits a list of addresses at `;`, as RocketMQ does, and at other common separators. */
export function splitAddresses(list: string): string[] {
  return list.split(/[;,\s]+/).filter((part) => part !== '');
}

/** Whether an IPv6 address is complete: eight groups or a `::`, and not cut off at the end. */
function isWholeIpv6(host: string): boolean {
  if (host.includes('::')) return !/[^:]:$/.test(host);
  return host.split(':').length === (host.includes('.') ? 7 : 8);
}
