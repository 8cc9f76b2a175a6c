/**
 * The stream below TLS on a connection that keeps its socket: a simulated one, or one whose handshake
 * must take turns. Node reports a write to such a stream as done only in the next turn of the event
 * loop, so a busy server would send one slice of a large answer in each turn, and every writer would
 * have to wait for a drain. This stream reports it at once. It also gives input to TLS without a copy.
 */
import type { Duplex, Readable } from 'node:stream';
import type { TLSSocket } from 'node:tls';
import {
  type Address,
  type Clock,
  type Connection,
  ConnectionDuplex,
  freeBuffer,
  prepareToFreeBuffers,
  type WriteFinisher,
} from '../runtime/mod.ts';

/** After this many writes one waits for the next turn, so that a fast reader delays nobody. */
export const WRITES_IN_A_ROW = 64;

type Done = (error?: Error | null) => void;

export class TlsDuplex extends ConnectionDuplex implements WriteFinisher {
  readonly stream: Duplex = this;
  readonly local: Address;
  readonly remote: Address;
  readonly #clock: Pick<Clock, 'endOfTurn'>;
  #finishWrite: (() => void) | undefined;
  /** The buffers of one write of TLS, until they are sent. */
  #output: Buffer[] = [];
  #failWrite: Done | undefined;
  /** A write has been sent, and TLS does not know yet. */
  #isSent = false;
  #isFinishExpected = false;
  #writes = 0;

  constructor(connection: Connection, clock: Pick<Clock, 'endOfTurn'>) {
    super(connection);
    this.local = connection.local;
    this.remote = connection.remote;
    this.#clock = clock;
    prepareToFreeBuffers();
  }

  /** `socket` uses this stream. If this undocumented access stops working, TLS is only slower. */
  reportTo(socket: TLSSocket): void {
    const wrap = propertyOf(propertyOf(socket, '_handle'), '_parentWrap');
    const [finish, handle] = [propertyOf(wrap, 'finishWrite'), propertyOf(wrap, '_handle')];
    if (typeof finish !== 'function' || !handle) return;
    this.#finishWrite = () => void Reflect.apply(finish, wrap, [handle, 0]);
  }

  expectWrite(): void {
    this.#isFinishExpected = true;
  }

  /** Tells TLS that its output has been sent. Not allowed inside a write of TLS. */
  finishWrites(): void {
    // TLS may go on with the next part of a large write.
    while (this.#isSent) {
      this.#isSent = false;
      this.#finishWrite?.();
    }
    this.#isFinishExpected = false;
  }

  /** Node passes the buffers of one write between `cork` and `uncork`, with the same callback. */
  override write(bytes: Buffer, done?: Done | BufferEncoding): boolean {
    if (typeof done !== 'function') return super.write(bytes);
    const isDirect = this.#finishWrite !== undefined && this.writable && this.writableCorked > 0;
    if (!isDirect) return super.write(bytes, done);
    this.#output.push(bytes);
    this.#failWrite = done;
    return true;
  }

  override uncork(): void {
    super.uncork();
    if (this.#output.length > 0) this.send(this.#output, this.#onOutputSent);
  }

  readonly #onOutputSent: Done = (error) => {
    const output = this.#output;
    this.#output = [];
    if (error) return this.#failWrite?.(error);
    // Node made these copies for us. After `destroy`, the connection may still be sending them.
    if (!this.destroyed) for (const bytes of output) freeBuffer(bytes);
    if (this.destroyed || ++this.#writes % WRITES_IN_A_ROW === 0) {
      this.#clock.endOfTurn(() => this.#finishWrite?.());
      return;
    }
    this.#isSent = true;
    if (!this.#isFinishExpected) queueMicrotask(() => this.finishWrites());
  };

  /** TLS copies what it gets before it returns. */
  protected override deliver(borrowed: Buffer): boolean {
    if (!isWaitingForInput(this)) return super.deliver(borrowed);
    this.emit('data', borrowed);
    return true;
  }
}

/** TLS decrypts at most this much at a time. Its reader uses it up before the next part comes. */
const decrypted = Buffer.allocUnsafeSlow(16_384);

/**
 * Gives the decrypted input of `socket` to `onInput` as a borrowed buffer. Node's option `onread`
 * does that only for sockets that it opens itself, so this sets what the option would set. If this
 * undocumented access stops working, each part is allocated, which is only slower.
 */
export function readBorrowed(socket: TLSSocket, onInput: (bytes: Buffer) => void): void {
  socket.on('data', onInput);
  const symbols = Object.getOwnPropertySymbols(socket);
  const [buffer, callback] = ['kBuffer', 'kBufferCb'].map((name) =>
    symbols.find(({ description }) => description === name),
  );
  const handle = propertyOf(socket, '_handle');
  const useBuffer = propertyOf(handle, 'useUserBuffer');
  if (buffer === undefined || callback === undefined || typeof useBuffer !== 'function') return;
  Reflect.set(socket, buffer, decrypted);
  Reflect.set(socket, callback, (count: number): boolean => {
    const bytes = count === decrypted.length ? decrypted : decrypted.subarray(0, count);
    // After a pause, TLS still decrypts all that it has.
    if (!isWaitingForInput(socket)) return socket.push(Buffer.from(bytes));
    onInput(bytes);
    return true;
  });
  Reflect.apply(useBuffer, handle, [decrypted]);
}

function isWaitingForInput(stream: Readable): boolean {
  return stream.readableFlowing === true && stream.readableLength === 0;
}

function propertyOf(owner: unknown, name: string): unknown {
  return typeof owner === 'object' && owner !== null ? Reflect.get(owner, name) : undefined;
}
