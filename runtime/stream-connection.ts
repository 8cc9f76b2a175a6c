/**
 * A connection over a stream of Node: a TCP socket, or TLS over another connection.
 *
 * A write allocates nothing beyond what Node allocates. `writableLength` shows whether the bytes
 * were sent, and a callback is queued behind them only if they were not.
 */
import type { Duplex } from 'node:stream';
import type { Timer } from './clock.ts';
import type { Address, Connection, ConnectionEvents } from './network.ts';

/** How long a closed connection may take to send its output and to see the peer's end of stream. */
const LINGER_MS = 10_000;
const NOTHING = Buffer.alloc(0);

export interface StreamParts {
  readonly local: Address;
  readonly remote: Address;
  /** Translates an error of the stream into the error that the owner gets. */
  readonly explain: (error: Error) => Error;
  readonly after: (delayMs: number, run: () => void) => Timer;
  readonly finisher?: WriteFinisher;
}

/** For a stream that would report a write as done only later, although its bytes have left. */
export interface WriteFinisher {
  /** A write begins, and `finishWrites` will follow it. */
  expectWrite(): void;
  /** Lets the stream report what has left. */
  finishWrites(): void;
}

export class StreamConnection implements Connection {
  readonly local: Address;
  readonly remote: Address;
  readonly #stream: Duplex;
  readonly #after: StreamParts['after'];
  readonly #finisher: WriteFinisher | undefined;
  #events: ConnectionEvents | undefined;
  #error: Error | undefined;
  /** Closed locally: the owner gets only `onClose` from now on. */
  #closed = false;
  #isPaused = false;
  #isHeld = false;
  #drainAwaited = false;
  #linger: Timer | undefined;

  /** The caller must pass everything that is read from `stream` to `input`. */
  constructor(stream: Duplex, { local, remote, explain, after, finisher }: StreamParts) {
    this.#stream = stream;
    this.local = local;
    this.remote = remote;
    this.#after = after;
    this.#finisher = finisher;
    stream.on('error', (error) => {
      this.#error = explain(error);
    });
    stream.on('close', () => this.#onClose());
  }

  /** Sets the callbacks and begins to read, unless the connection is paused. */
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
    return this.#stream.destroyed ? 0 : this.#stream.writableLength;
  }

  write(bytes: Buffer): boolean {
    const stream = this.#stream;
    if (this.#closed || !stream.writable) return true;
    const finisher = this.#beginWrite();
    stream.write(bytes);
    finisher?.finishWrites();
    return stream.writableLength === 0 || this.#awaitDrain();
  }

  writeAll(buffers: readonly Buffer[]): boolean {
    const stream = this.#stream;
    if (this.#closed || !stream.writable) return true;
    // Node's path for one buffer is much shorter.
    const areSeveral = buffers.length > 1;
    const finisher = this.#beginWrite();
    if (areSeveral) stream.cork();
    for (const bytes of buffers) stream.write(bytes);
    if (areSeveral) stream.uncork();
    finisher?.finishWrites();
    return stream.writableLength === 0 || this.#awaitDrain();
  }

  pause(): void {
    this.#isPaused = true;
    if (!this.#closed) this.#stream.pause();
  }

  resume(): void {
    this.#isPaused = false;
    if (!this.#closed && !this.#isHeld) this.#stream.resume();
  }

  /** Like `pause` and `resume`, for the network itself. It reads while neither has stopped it. */
  hold(isHeld: boolean): void {
    this.#isHeld = isHeld;
    if (this.#closed || this.#isPaused) return;
    if (isHeld) this.#stream.pause();
    else this.#stream.resume();
  }

  close(): void {
    if (this.#closed) return;
    this.#closed = true;
    // Keep reading until the peer ends: a close with unread input would reset the connection, and
    // the peer could lose the answers it has not read.
    this.#stream.resume();
    this.#stream.end();
    this.#linger = this.#after(LINGER_MS, () => this.#stream.destroy());
  }

  destroy(): void {
    this.#closed = true;
    this.#stream.destroy();
  }

  #beginWrite(): WriteFinisher | undefined {
    // With a callback in the queue, finishing would run `onDrain` inside the owner's call.
    if (this.#drainAwaited) return undefined;
    this.#finisher?.expectWrite();
    return this.#finisher;
  }

  /**
   * Queues a callback behind all written bytes. Returns false, the result of `write` in this case.
   */
  #awaitDrain(): false {
    if (this.#drainAwaited) return false;
    this.#drainAwaited = true;
    this.#stream.write(NOTHING, this.#onSent);
    return false;
  }

  readonly #onSent = (error?: Error | null): void => {
    this.#drainAwaited = false;
    if (error || this.#closed) return;
    if (this.#stream.writableLength > 0) this.#awaitDrain();
    else this.#events?.onDrain();
  };

  #onClose(): void {
    this.#linger?.cancel();
    this.#closed = true;
    this.#events?.onClose(this.#error);
  }
}

/** Begins to deliver input. The empty read starts the handle of an idle socket. */
export function startReading(stream: Duplex): void {
  stream.resume();
  stream.read(0);
}
