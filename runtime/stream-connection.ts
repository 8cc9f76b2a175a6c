/** A connection over a stream of Node: a TCP socket, or TLS over another connection. */
import type { Duplex, Writable } from 'node:stream';
import type { Timer } from './clock.ts';
import type { Address, Connection, ConnectionEvents } from './network.ts';

/** How long a closed connection may take to send its output and to see the peer's end of stream. */
const LINGER_MS = 10_000;

export interface StreamParts {
  readonly local: Address;
  readonly remote: Address;
  readonly explain: (error: Error) => Error;
  readonly after: (delayMs: number, run: () => void) => Timer;
  readonly makeWriter?: (onDrain: () => void) => StreamWriter;
}

export class StreamConnection implements Connection {
  readonly local: Address;
  readonly remote: Address;
  readonly #stream: Duplex;
  readonly #after: StreamParts['after'];
  readonly #writer: StreamWriter;
  #events: ConnectionEvents | undefined;
  #error: Error | undefined;
  /** Whether the connection was closed locally. The owner then gets only the `onClose` callback. */
  #closed = false;
  #isPaused = false;
  #isHeld = false;
  #linger: Timer | undefined;

  /** The caller must pass everything that is read from `stream` to `input`. */
  constructor(stream: Duplex, { local, remote, explain, after, makeWriter }: StreamParts) {
    this.#stream = stream;
    this.local = local;
    this.remote = remote;
    this.#after = after;
    const onDrain = (): void => {
      if (!this.#closed) this.#events?.onDrain();
    };
    this.#writer = makeWriter?.(onDrain) ?? new DirectWriter(stream, onDrain);
    stream.on('error', (error) => {
      this.#error = explain(error);
    });
    stream.on('close', () => this.#onClose());
  }

  start(events: ConnectionEvents): void {
    this.#events = events;
    if (!this.#isPaused) startReading(this.#stream);
  }

  handTo(events: ConnectionEvents): void {
    this.#events = events;
  }

  input(bytes: Buffer): void {
    if (!this.#closed) this.#events?.onData(bytes);
  }

  get unsentBytes(): number {
    return this.#stream.destroyed ? 0 : this.#writer.unsentBytes;
  }

  write(bytes: Buffer): boolean {
    return this.#closed || !this.#stream.writable || this.#writer.write(bytes);
  }

  writeAll(buffers: readonly Buffer[]): boolean {
    return this.#closed || !this.#stream.writable || this.#writer.writeAll(buffers);
  }

  pause(): void {
    this.#isPaused = true;
    if (!this.#closed) this.#stream.pause();
  }

  resume(): void {
    this.#isPaused = false;
    if (!this.#closed && !this.#isHeld) this.#stream.resume();
  }

  /** Lets the network pause input, independently of the owner's `pause` and `resume`. */
  hold(isHeld: boolean): void {
    this.#isHeld = isHeld;
    if (this.#closed || this.#isPaused) return;
    if (isHeld) this.#stream.pause();
    else this.#stream.resume();
  }

  close(): void {
    if (this.#closed) return;
    this.#closed = true;
    // Keep reading until the peer closes. Closing with unread input would reset the connection, and the
    // peer could lose answers that it has not read yet.
    this.#stream.resume();
    this.#stream.end();
    this.#linger = this.#after(LINGER_MS, () => this.#stream.destroy());
  }

  destroy(): void {
    this.#closed = true;
    this.#stream.destroy();
  }

  /** Hands the stream over to another owner. Afterwards only `destroy` has an effect. */
  protected release(): void {
    this.#closed = true;
    this.#events = undefined;
  }

  #onClose(): void {
    this.#linger?.cancel();
    this.#closed = true;
    this.#events?.onClose(this.#error);
  }
}

/** Begins to deliver input. `read(0)` makes an idle socket start reading. */
export function startReading(stream: Duplex): void {
  stream.resume();
  stream.read(0);
}

const NOTHING = Buffer.alloc(0);

/**
 * How a `StreamConnection` writes to its stream, and learns that the bytes were sent.
 *
 * A writer gets writes only while its stream is writable.
 */
export type StreamWriter = Pick<Connection, 'unsentBytes' | 'write' | 'writeAll'>;

/**
 * A writer for streams whose writes mostly complete at once. It avoids allocations: it queues a
 * callback only if `writableLength` shows that bytes are still unsent.
 */
class DirectWriter implements StreamWriter {
  readonly #stream: Writable;
  readonly #onDrain: () => void;
  #drainAwaited = false;

  constructor(stream: Writable, onDrain: () => void) {
    this.#stream = stream;
    this.#onDrain = onDrain;
  }

  get unsentBytes(): number {
    return this.#stream.writableLength;
  }

  write(bytes: Buffer): boolean {
    const stream = this.#stream;
    stream.write(bytes);
    return stream.writableLength === 0 || this.#awaitDrain();
  }

  writeAll(buffers: readonly Buffer[]): boolean {
    const stream = this.#stream;
    // Cork only for several buffers, because Node's code path for one buffer is much shorter.
    const areSeveral = buffers.length > 1;
    if (areSeveral) stream.cork();
    for (const bytes of buffers) stream.write(bytes);
    if (areSeveral) stream.uncork();
    return stream.writableLength === 0 || this.#awaitDrain();
  }

  /** Queues a callback after all written bytes. Always returns false, for `write` to return. */
  #awaitDrain(): false {
    if (this.#drainAwaited) return false;
    this.#drainAwaited = true;
    this.#stream.write(NOTHING, this.#onSent);
    return false;
  }

  readonly #onSent = (error?: Error | null): void => {
    this.#drainAwaited = false;
    if (error) return;
    if (this.#stream.writableLength === 0) this.#onDrain();
    else if (this.#stream.writable) this.#awaitDrain();
  };
}
