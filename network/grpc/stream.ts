/**
 * An HTTP/2 stream, which a service sees as a `Call`. It is the only object made for a call, so it
 * holds the state of both directions: `Receiver` changes the input fields, and `Sender` the output
 * fields.
 */
import { type Address, type TimeAccount, type TlsPeer } from '../../runtime/mod.ts';
import { type ByteQueue, NO_BYTES } from './byte-queue.ts';
import { type Call, GRPC_STATUS, type Method } from './call.ts';
import type { RequestHeaders } from './request-headers.ts';

type CallHeaders = Pick<RequestHeaders, 'metadata' | 'timeoutMs' | 'isGzip' | 'contentBytes'>;

export interface StreamOwner {
  hasRoomFor(bytes: number): boolean;
  evict(stream: Stream): void;
  readonly remote: Address;
  readonly tls: TlsPeer | undefined;
  readonly closed: boolean;
  account: TimeAccount | undefined;
  readonly unsentBytes: number;
  write(stream: Stream, buffer: Buffer, start: number, end: number): void;
  end(stream: Stream, status: number, message: string): void;
}

export class Stream implements Call {
  readonly id: number;
  readonly method: Method;
  readonly metadata: readonly (string | undefined)[];
  readonly timeoutMs: number;
  readonly isGzip: boolean;
  isOpen = true;
  onCancel: (() => void) | undefined;
  /** The number of sweeps since a part of a message was last received or sent. */
  stalledSweeps = 0;

  /** When the call times out, on the monotonic clock. */
  deadlineMs = Infinity;

  /** When the request began to wait for its turn, in the time of `Overload`. */
  queuedMs = 0;

  hasRequestEnded = false;
  /** The part of `content-length` that has not arrived yet. */
  missingBytes: number | undefined;
  /** The bytes received since the last WINDOW_UPDATE. */
  receivedBytes = 0;
  /** A copy of the message that is arriving, including its five-byte prefix. */
  input: ByteQueue | undefined;
  /** The buffer with the request's single message, at `requestStart`. Kept until the request ends. */
  request: Buffer | undefined;
  requestStart = 0;

  hasSentHeaders = false;
  /** The send window, relative to the peer's initial window size, because that size may change. */
  windowOffset = 0;
  /** The output that flow control holds back, and the trailers that follow it. */
  output: ByteQueue | undefined;
  trailers: Buffer | undefined;

  readonly #owner: StreamOwner;

  constructor(owner: StreamOwner, id: number, method: Method, headers: CallHeaders) {
    this.#owner = owner;
    this.id = id;
    this.method = method;
    this.metadata = headers.metadata;
    this.timeoutMs = headers.timeoutMs;
    this.isGzip = headers.isGzip;
    this.missingBytes = headers.contentBytes;
  }

  get remote(): Address {
    return this.#owner.remote;
  }

  get connection(): StreamOwner {
    return this.#owner;
  }

  get unsentBytes(): number {
    return this.#owner.unsentBytes;
  }

  hasRoomFor(bytes: number): boolean {
    return this.#owner.hasRoomFor(bytes);
  }

  /** Whether the stream waits for the rest of a message, or for the client to open its window. */
  get isWaitingForClient(): boolean {
    if (this.input !== undefined || this.output !== undefined) return true;
    return !this.hasRequestEnded && !this.method.isClientStream;
  }

  write(buffer: Buffer, start: number, end: number): void {
    if (this.isOpen) this.#owner.write(this, buffer, start, end);
  }

  end(status: number = GRPC_STATUS.OK, message = ''): void {
    if (!this.isOpen) return;
    this.isOpen = false;
    this.#owner.end(this, status, message);
  }

  /** Whether an overloaded server may call `refuseAsLate`. */
  get mayBeLate(): boolean {
    return this.method.lateResponse !== undefined;
  }

  refuseAsLate(): void {
    const { lateResponse = NO_BYTES } = this.method;
    this.write(lateResponse, 0, lateResponse.length);
    this.end();
  }

  /** Ends the call from the server's side, and notifies the service through `onCancel`. */
  abort(status: number, message: string): void {
    if (!this.isOpen) return;
    this.end(status, message);
    this.onCancel?.();
  }

  evict(): void {
    this.#owner.evict(this);
  }
}
