/**
 * Wraps an established TLS socket as a `Connection` with the addresses of the underlying connection.
 * TLS runs either directly on the underlying socket, which is faster, or on a stream.
 */
import type { Duplex, Writable } from 'node:stream';
import type { TLSSocket } from 'node:tls';
import {
  type Clock,
  ConnectionDuplex,
  formatAddress,
  NetworkError,
  type ReleasedSocket,
  StreamConnection,
  type StreamParts,
  type StreamWriter,
} from '../../runtime/mod.ts';
import { type SliceAllowance, SlicingConnection } from './limits/tls-writes.ts';

/** A TLS record of this size is almost full, and so probably part of a large message. */
const FULL_RECORD_BYTES = 16_000;

export type BelowTls = ReleasedSocket | ConnectionDuplex;

export function streamOf(below: BelowTls): Duplex {
  return below instanceof ConnectionDuplex ? below : below.stream;
}

export function connectionOverTls(
  socket: TLSSocket,
  below: BelowTls,
  clock: Clock,
  slices: SliceAllowance | undefined,
): StreamConnection {
  const { local, remote } = below;
  const isDuplex = below instanceof ConnectionDuplex;
  const parts: StreamParts = {
    local,
    remote,
    explain: (cause) => {
      if (cause instanceof NetworkError) return cause;
      if (!isDuplex && 'syscall' in cause) return below.explain(cause);
      const message = `Cannot go on talking to ${formatAddress(remote)} by TLS: ${cause.message}`;
      return new NetworkError('Other', message, { cause });
    },
    after: (delayMs, run) => clock.after(delayMs, run),
    ...(!isDuplex && { makeWriter: (onDrain) => new TlsSocketWriter(socket, onDrain, clock) }),
  };
  const connection =
    slices === undefined
      ? new StreamConnection(socket, parts)
      : new SlicingConnection(socket, parts, slices);
  // Do not use the borrowed buffer for a duplex: each `resume` would read more input, without a limit.
  if (isDuplex) socket.on('data', (bytes: Buffer) => connection.input(bytes));
  else {
    readBorrowed(socket, (bytes) => {
      connection.input(bytes);
      if (bytes.length < FULL_RECORD_BYTES) below.turns.noteInput(connection, bytes.length);
    });
  }
  return connection;
}

/** TLS decrypts at most this much at a time. The reader consumes each part before the next comes. */
const decrypted = Buffer.allocUnsafeSlow(16_384);

/**
 * Passes the decrypted input of `socket` to `onInput` as a borrowed buffer. Node's `onread` option
 * works only for sockets that Node opens, so this function sets the internal fields of that option. If
 * these undocumented fields change, each read allocates a buffer, which costs about 15 MiB of memory.
 */
export function readBorrowed(socket: TLSSocket, onInput: (bytes: Buffer) => void): void {
  socket.on('data', onInput);
  const symbols = Object.getOwnPropertySymbols(socket);
  const [buffer, callback] = ['kBuffer', 'kBufferCb'].map((name) =>
    symbols.find(({ description }) => description === name),
  );
  const handle = Reflect.get(socket, '_handle') as { useUserBuffer?: unknown } | undefined;
  const useBuffer = handle?.useUserBuffer;
  if (buffer === undefined || callback === undefined || typeof useBuffer !== 'function') return;
  Reflect.set(socket, buffer, decrypted);
  Reflect.set(socket, callback, (count: number): boolean => {
    const bytes = count === decrypted.length ? decrypted : decrypted.subarray(0, count);
    // A paused socket still receives the bytes that TLS has already read. Queue a copy of them.
    const isWaiting = socket.readableFlowing === true && socket.readableLength === 0;
    if (!isWaiting) return socket.push(Buffer.from(bytes));
    onInput(bytes);
    return true;
  });
  Reflect.apply(useBuffer, handle, [decrypted]);
}

/** After this many bytes, writing waits a turn. Otherwise a fast client would delay the others. */
export const BYTES_IN_A_ROW = 1024 * 1024;

/**
 * Writes to a TLS socket that runs directly on a network socket. Node sends a write at once, but
 * reports its completion only in the next turn of the event loop. So all output stays lent until then.
 */
export class TlsSocketWriter implements StreamWriter {
  readonly #socket: Writable;
  readonly #onDrain: () => void;
  readonly #clock: Pick<Clock, 'endOfTurn'>;
  #lentWrites = 0;
  #bytesInARow = 0;

  constructor(socket: Writable, onDrain: () => void, clock: Pick<Clock, 'endOfTurn'>) {
    this.#socket = socket;
    this.#onDrain = onDrain;
    this.#clock = clock;
  }

  get unsentBytes(): number {
    return this.#socket.writableLength;
  }

  write(bytes: Buffer): boolean {
    return this.writeAll([bytes]);
  }

  writeAll(buffers: readonly Buffer[]): boolean {
    const socket = this.#socket;
    let bytes = 0;
    for (const { length } of buffers) bytes += length;
    if (bytes === 0) return this.#lentWrites === 0;
    this.#lentWrites++;
    this.#bytesInARow += bytes;
    let left = buffers.length;
    if (buffers.length > 1) socket.cork();
    for (const buffer of buffers) socket.write(buffer, --left === 0 ? this.#onWritten : undefined);
    if (buffers.length > 1) socket.uncork();
    return false;
  }

  readonly #onWritten = (error?: Error | null): void => {
    if (error) return;
    if (this.#bytesInARow >= BYTES_IN_A_ROW) {
      this.#bytesInARow = 0;
      this.#clock.endOfTurn(this.#onWritten);
    } else if (--this.#lentWrites === 0) this.#onDrain();
  };
}
