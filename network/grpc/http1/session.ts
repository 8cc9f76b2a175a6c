/**
 * One HTTP/1 connection. It serves one request at a time: the next request is read when the response
 * has been sent. Meanwhile it buffers a limited amount of input, to notice a client that hangs up.
 *
 * If a request is answered before its body has arrived, the connection is closed after the response.
 */
import {
  type Address,
  assert,
  type Connection,
  type ConnectionEvents,
  Holders,
  type Overload,
  type TimeAccount,
  type Timer,
  type TlsPeer,
  WAIT_MS_MAX,
} from '../../../runtime/mod.ts';
import { type Budget, ByteQueue } from '../byte-queue.ts';
import type { Waiting } from '../call-turns.ts';
import type { HttpService, RefusalStatus, ResponseHeaders } from '../http-call.ts';
import { type HttpOwner, HttpStream } from '../http-stream.ts';
import { CHEAP_BYTES_MAX } from '../receiver.ts';
import { type SessionOwner, SWEEPS } from '../session.ts';
import type { Stream } from '../stream.ts';
import type { SharedParts } from '../streams.ts';
import type { PacedRefusals, Refused } from './paced-refusals.ts';
import {
  type FieldNames,
  HEAD_BYTES_MAX,
  type Http1Request,
  MalformedRequest,
  RequestReader,
  type RequestSink,
} from './request-reader.ts';
import { ResponseWriter } from './response-writer.ts';

/** A request's head may stay incomplete for this many sweeps (periodic checks of connections). */
const HEAD_SWEEPS_MAX = 1;
/** A draining connection waits this long for a request that the client may have sent already. */
const DRAIN_MS = 500;
/** Longer than a reader is paused for accepts (`runtime/node/accept-turns.ts`). */
const HANG_UP_MS = 150;
const UNREADABLE: Http1Request = {
  head: { method: '', target: '', headers: new Map() },
  contentBytes: undefined,
  isVersion10: false,
  keepsAlive: false,
};

export interface Http1Parts extends SharedParts {
  readonly http: HttpService;
  readonly fieldNames: FieldNames;
  readonly unreadInput: UnreadInput;
  readonly firstSends: FirstSends;
  readonly refusals: PacedRefusals;
  readonly onInputLost: (remote: Address) => void;
}

interface Origin {
  readonly remote: Address;
  readonly tls: TlsPeer | undefined;
  /** How long the first request may have waited before the session began. */
  readonly waitedMs: number;
}

export class Http1Session
  implements ConnectionEvents, HttpOwner, InputHolder, Refused, RequestSink, Waiting
{
  readonly remote: Address;
  readonly tls: TlsPeer | undefined;
  closed = false;
  account: TimeAccount | undefined;
  unread: ByteQueue | undefined;
  quietSweeps = 0;

  readonly #parts: Http1Parts;
  readonly #connection: Connection;
  readonly #owner: SessionOwner;
  readonly #reader: RequestReader;
  readonly #writer: ResponseWriter;
  /** The current request, from its head until its response has been sent. */
  #stream: HttpStream | undefined;
  /** A short body that arrived in one read. It is delivered during that read, so it needs no budget. */
  #shortBody: Buffer | undefined;
  /** Whether the request has waited too long. It is refused when its body has been skipped. */
  #isLate = false;
  readonly #waitedMs: number;
  #isVersion10 = false;
  /** Whether to close after the current response, or after the next one if no request is open. */
  #isLast = false;
  #hasCalled = false;
  #hasLostInput = false;
  #waitsForTurn = false;
  #isPaused = false;
  #headSweeps = 0;
  #drainTimer: Timer | undefined;

  constructor(
    parts: Http1Parts,
    connection: Connection,
    { remote, tls, waitedMs }: Origin,
    owner: SessionOwner,
  ) {
    this.remote = remote;
    this.tls = tls;
    this.account = parts.firstAccount;
    this.#parts = parts;
    this.#connection = connection;
    this.#owner = owner;
    this.#waitedMs = waitedMs;
    this.#reader = new RequestReader(this, parts.fieldNames);
    this.#writer = new ResponseWriter(connection, parts, () => this.#onSent());
    if (waitedMs > WAIT_MS_MAX) this.#awaitHangUp();
  }

  get unsentBytes(): number {
    return this.#writer.unsentBytes;
  }

  onData(bytes: Buffer): void {
    if (this.closed || this.#hasLostInput) return;
    if (this.unread === undefined) {
      const taken = this.#read(bytes);
      if (taken < bytes.length) this.#keep(bytes.subarray(taken));
      // If the request is already answered, schedule reading the input that was just stored.
      if (taken > 0 && this.#stream === undefined) this.#planNext();
    } else {
      this.#keep(bytes);
      this.#readKept();
    }
    this.#advance();
  }

  readOn(): void {
    this.#waitsForTurn = false;
    this.#readKept();
    this.#advance();
  }

  onDrain(): void {
    this.#writer.onDrain();
  }

  onClose(): void {
    this.#end();
    this.#owner.onEnd();
  }

  onHead(request: Http1Request): void {
    const stream = this.#begin(request);
    this.#parts.turns.countCalls(1);
    const isFirst = !this.#hasCalled;
    if (isFirst) {
      this.#hasCalled = true;
      this.#owner.onFirstCall();
    }
    const expects = request.head.headers.get('expect')?.toLowerCase() === '100-continue';
    if (stream.isOpen) this.#open(stream, expects, isFirst);
    if (expects && stream.isOpen && !request.isVersion10) this.#writer.invite();
  }

  onBody(buffer: Buffer, start: number, end: number): void {
    const stream = this.#stream;
    if (stream === undefined || !stream.isOpen || this.#isLate) return;
    const bytes = end - start;
    if (bytes !== stream.contentBytes || bytes > CHEAP_BYTES_MAX) {
      this.#parts.receiver.receiveBody(stream, buffer, start, end);
      return;
    }
    this.#shortBody = Buffer.allocUnsafe(bytes);
    buffer.copy(this.#shortBody, 0, start, end);
  }

  onEnd(): void {
    const stream = this.#stream;
    const body = this.#shortBody;
    this.#shortBody = undefined;
    if (stream === undefined || !stream.isOpen) return;
    stream.hasRequestEnded = true;
    if (this.#isLate) this.#queueRefusal(stream);
    else if (body === undefined) this.#parts.receiver.endBody(stream);
    else stream.reader?.onBody(body);
  }

  /** The encoded answer keeps the connection open, so it suits only a connection that stays. */
  takesLate(stream: HttpStream): boolean {
    if (this.#isLast || this.#isVersion10) return false;
    this.#isLate = true;
    if (stream.hasRequestEnded) this.#queueRefusal(stream);
    return true;
  }

  sendRefusal(): void {
    const stream = this.#stream;
    const response = this.#parts.lateAnswers?.http1;
    assert(stream !== undefined && response !== undefined, 'a refused request');
    this.#writer.sendWhole(stream, response);
  }

  onInputLost(): void {
    this.#hasLostInput = this.#isLast = true;
    this.#parts.onInputLost(this.remote);
    if (this.#stream?.hasRequestEnded) return;
    this.#refuse(429, 'Cannot read the request now: waiting requests fill the memory for them');
  }

  hasRoomFor(bytes: number): boolean {
    return this.#parts.outputBudget.makeRoom(bytes);
  }

  ignoreBody(): boolean {
    this.#isLast = true;
    return false;
  }

  sendHead(stream: HttpStream, status: number, headers: ResponseHeaders, bytes?: number): void {
    const framing = bytes ?? (this.#isVersion10 ? 'close' : 'chunks');
    this.#isLast ||= framing === 'close';
    const kept = this.#isVersion10 ? 'keep-alive' : undefined;
    const connection = this.#isLast ? 'close' : kept;
    stream.hasSentHeaders = true;
    this.#writer.begin(stream, { status, headers, framing, connection });
  }

  write(stream: Stream, buffer: Buffer, start: number, end: number): void {
    if (!this.#writer.write(stream, buffer.subarray(start, end))) this.evict(stream);
  }

  end(stream: Stream): void {
    this.#parts.receiver.release(stream);
    if (!this.#writer.end(stream)) this.evict(stream);
  }

  /** Delays `onCancel` to the end of the turn, because it must not run inside `write`. */
  evict(stream: Stream): void {
    if (stream.isOpen) this.#parts.clock.endOfTurn(() => stream.onCancel?.());
    stream.isOpen = false;
    this.#parts.onEvicted(this.remote);
    this.#destroy();
  }

  drain(): void {
    this.#isLast = true;
    if (this.closed) return;
    this.#drainTimer ??= this.#parts.clock.after(DRAIN_MS, () => {
      if (this.#stream === undefined && this.unread === undefined) this.close();
    });
  }

  /** Sends what is queued, and cancels a call that is still open. */
  close(): void {
    this.#writer.sendRest();
    this.#end();
    this.#connection.close();
  }

  refuse(reason: string): void {
    if (this.#stream !== undefined) this.#refuse(429, reason);
    this.close();
  }

  sweep(): void {
    const stream = this.#stream;
    if (this.closed || this.#waitsForTurn) return;
    if (stream === undefined) {
      if (this.unread !== undefined && ++this.#headSweeps > HEAD_SWEEPS_MAX) {
        this.#refuse(408, 'Cannot read the request: its headers take too long to arrive');
      } else if (++this.quietSweeps > SWEEPS) this.close();
      return;
    }
    const waitsForClient = !stream.hasRequestEnded || this.unsentBytes > 0;
    stream.stalledSweeps = waitsForClient ? stream.stalledSweeps + 1 : 0;
    if (stream.stalledSweeps <= SWEEPS) return;
    if (stream.hasSentHeaders) this.#destroy();
    else this.#refuse(408, 'Cannot read the request: the rest of its body does not arrive');
  }

  /** Whether further input belongs to a later request, or is not wanted. */
  get #isAnswering(): boolean {
    const stream = this.#stream;
    return stream !== undefined && (stream.hasRequestEnded || !stream.isOpen);
  }

  /** Returns the number of bytes consumed. */
  #read(bytes: Buffer): number {
    if (this.#waitsForTurn || this.#isAnswering) return 0;
    const payer = this.account;
    if (payer?.shares.begin(payer, this.#parts.clock.monotonicMs()) === false) {
      this.#waitsForTurn = true;
      payer.shares.wait(payer, this);
      return 0;
    }
    const taken = this.#push(bytes);
    if (payer?.isLimited === true) payer.shares.endStep(payer);
    return taken;
  }

  #push(bytes: Buffer): number {
    try {
      return this.#reader.push(bytes);
    } catch (error) {
      if (error instanceof MalformedRequest) this.#refuse(error.status, error.message);
      else {
        this.#parts.internalErrors.contain('reading an HTTP request', error);
        this.#destroy();
      }
      return bytes.length;
    }
  }

  #readKept(): void {
    const { unread } = this;
    if (unread === undefined) return;
    const taken = this.#read(unread.buffer.subarray(unread.start, unread.end));
    // `#read` may have closed the connection and emptied the queue, so the length may become negative.
    unread.start += taken;
    if (unread.length <= 0) this.#parts.unreadInput.release(this);
  }

  #keep(bytes: Buffer): void {
    if (!this.closed) this.#parts.unreadInput.append(this, bytes);
  }

  #begin(request: Http1Request): HttpStream {
    const stream = new HttpStream(this, 0, this.#parts.http, request);
    stream.hasRequestEnded = request.contentBytes === 0;
    this.#stream = stream;
    this.#isVersion10 = request.isVersion10;
    this.#isLast ||= !request.keepsAlive;
    this.quietSweeps = this.#headSweeps = 0;
    this.#parts.counts.openCalls++;
    return stream;
  }

  #open(stream: HttpStream, expectsInvitation: boolean, isFirst: boolean): void {
    if (stream.mayBeLate && this.#refusesSend(isFirst)) {
      // A client that is not invited may or may not send its body.
      this.#isLast ||= expectsInvitation;
      stream.refuseAsLate();
    } else this.#parts.receiver.openBody(stream);
  }

  #refusesSend(isFirst: boolean): boolean {
    const { overload, firstSends } = this.#parts;
    if (overload.refuses(overload.turnStartMs)) return true;
    if (isFirst) return firstSends.refuses(this.#waitedMs);
    firstSends.noteLaterSend();
    return false;
  }

  /** A client that has given up has closed the connection. That shows only in the read after its request. */
  #awaitHangUp(): void {
    this.#waitsForTurn = true;
    this.#parts.clock.after(HANG_UP_MS, () => this.#parts.turns.wait(this));
  }

  #queueRefusal(stream: HttpStream): void {
    stream.isOpen = false;
    stream.hasSentHeaders = true;
    this.#parts.refusals.add(this);
  }

  #refuse(status: RefusalStatus, reason: string): void {
    if (this.closed) return;
    const stream = this.#stream ?? this.#begin(UNREADABLE);
    this.#isLast = true;
    if (!stream.hasSentHeaders) stream.refuse(status, reason);
  }

  #onSent(): void {
    this.#forgetStream();
    if (this.#isLast) this.close();
    else this.#planNext();
  }

  #planNext(): void {
    if (this.unread === undefined || this.#waitsForTurn) return;
    this.#waitsForTurn = true;
    this.#parts.turns.wait(this);
  }

  /** Pauses or resumes input, depending on how much is unread. Runs after each read. */
  #advance(): void {
    if (this.closed) return;
    const isFull = (this.unread?.length ?? 0) > HEAD_BYTES_MAX;
    if (isFull === this.#isPaused) return;
    this.#isPaused = isFull;
    if (isFull) this.#connection.pause();
    else this.#connection.resume();
  }

  #forgetStream(): void {
    if (this.#stream !== undefined) this.#parts.counts.openCalls--;
    this.#stream = undefined;
    this.#isLate = false;
  }

  #destroy(): void {
    this.#end();
    this.#connection.destroy();
  }

  #end(): void {
    const stream = this.#stream;
    this.closed = true;
    this.#drainTimer?.cancel();
    this.#writer.discard();
    this.#parts.unreadInput.release(this);
    this.#parts.refusals.delete(this);
    this.#forgetStream();
    if (stream === undefined) return;
    const wasOpen = stream.isOpen;
    stream.isOpen = false;
    this.#parts.receiver.release(stream);
    if (wasOpen) stream.onCancel?.();
  }
}

export interface InputHolder {
  /** Only `UnreadInput` sets this field. */
  unread: ByteQueue | undefined;
  onInputLost(): void;
}

/**
 * The input of HTTP/1 connections that cannot be read yet: an incomplete head, or requests that wait
 * for an earlier request or for their turn.
 *
 * Bound: all connections share one budget. When it is used up, one of the largest inputs is dropped.
 */
export class UnreadInput {
  readonly #budget: Budget;
  readonly #holders = new Holders<InputHolder>(({ unread }) => unread?.buffer.length ?? 0);

  constructor(freeBytes: number) {
    this.#budget = { freeBytes };
  }

  append(holder: InputHolder, bytes: Buffer): void {
    holder.unread ??= new ByteQueue(this.#budget);
    while (!holder.unread.append(bytes, 0, bytes.length)) {
      const largest = this.#holders.largest(holder);
      this.release(largest);
      largest.onInputLost();
      if (largest === holder) return;
    }
    this.#holders.note(holder);
  }

  release(holder: InputHolder): void {
    if (holder.unread === undefined) return;
    this.#holders.delete(holder);
    holder.unread.release();
    holder.unread = undefined;
  }
}

const CREDIT_MAX = 4096;
/** A backlog may empty while clients still try to connect, which they do once a second. */
const GAP_MS = 1200;

/**
 * Decides about the first send of a connection. In a flood of connections its age is unknown: it may have
 * waited in the backlog, or the client has tried to connect for seconds.
 *
 * Such a send is refused in favour of the clients that are connected, and its connection then joins them.
 * But some clients open a connection for each send, and refusing all of those would leave nothing to
 * serve. So each refusal needs one send on a reused connection.
 */
export class FirstSends {
  readonly #overload: Overload;
  #credit = 0;
  /** When a connection had last waited too long. */
  #floodMs = Number.NEGATIVE_INFINITY;

  constructor(overload: Overload) {
    this.#overload = overload;
  }

  noteLaterSend(): void {
    if (this.#credit < CREDIT_MAX) this.#credit++;
  }

  /** `waitedMs` is how long the connection may have waited for the server. Counts the refusal. */
  refuses(waitedMs: number): boolean {
    const overload = this.#overload;
    if (this.#credit === 0) return false;
    const nowMs = overload.nowMs();
    if (overload.provesLate(waitedMs) || overload.isTooLongNow(waitedMs)) this.#floodMs = nowMs;
    if (nowMs - this.#floodMs > GAP_MS) return false;
    this.#credit--;
    overload.countRefusal();
    return true;
  }
}
