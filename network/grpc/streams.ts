/**
 * The open streams of one connection, and the frames that belong to a stream.
 *
 * A stream is forgotten when its trailers are written or it is reset. Later frames for it are ignored,
 * because the client may have sent them before it learned of the end. Input is consumed as it arrives,
 * so receive windows are refilled at once and a client cannot overrun them.
 */
import type {
  Address,
  Clock,
  InputWait,
  InternalErrors,
  Overload,
  TimeAccount,
  Timer,
  TlsPeer,
} from '../../runtime/mod.ts';
import { NO_BYTES } from './byte-queue.ts';
import { GRPC_STATUS, type Method } from './call.ts';
import type { CallTurns } from './call-turns.ts';
import type { Frame } from './frame-reader.ts';
import type { FrameWriter } from './frame-writer.ts';
import {
  ConnectionError,
  ERROR,
  FLAG,
  FRAME,
  HEADER_LIST_BYTES_MAX,
  RECEIVE_WINDOW_BYTES,
  readInt31,
  STREAMS_MAX,
} from './frames.ts';
import type { HeaderNames } from './header-names.ts';
import type { HttpService, ResponseHeaders } from './http-call.ts';
import { type HttpOwner, HttpStream } from './http-stream.ts';
import type { LateAnswers } from './late-answers.ts';
import type { OutputBudget } from './output-budget.ts';
import type { Receiver } from './receiver.ts';
import { RequestHeaders } from './request-headers.ts';
import { httpHeaders, refusalHeaders, trailersOf } from './response-headers.ts';
import { Sender } from './sender.ts';
import { Stream } from './stream.ts';

export interface SharedParts {
  readonly clock: Clock;
  readonly internalErrors: InternalErrors;
  readonly methods: ReadonlyMap<string, Method>;
  readonly http: HttpService | undefined;
  readonly names: HeaderNames;
  readonly receiver: Receiver;
  readonly outputBudget: OutputBudget;
  readonly freeBuffers: Buffer[];
  readonly firstAccount: TimeAccount | undefined;
  readonly turns: CallTurns;
  readonly overload: Overload;
  readonly lateAnswers: LateAnswers | undefined;
  readonly counts: { openCalls: number };
  readonly onEvicted: (remote: Address) => void;
  readonly onProtocolError: (remote: Address, reason: string) => void;
}

/** What the first line of HTTP/1 allows. */
const METHOD = /^[A-Z]+$/;
const TARGET = /^(?:\/[!-~\x80-\xff]*|\*)$/;
const CONTINUE = httpHeaders(100, {});

export class Streams implements HttpOwner {
  readonly remote: Address;
  readonly tls: TlsPeer | undefined;
  closed = false;
  account: TimeAccount | undefined;
  readonly sender: Sender;
  readonly open = new Map<number, Stream>();
  lastAcceptedId = 0;
  isAccepting = true;

  readonly #parts: SharedParts;
  readonly #writer: FrameWriter;
  readonly #headers: RequestHeaders;
  readonly #deadlines: Deadlines;
  readonly #wait: InputWait;
  /** Plain HTTP requests that have no `Stream`, because they are refused when their body has ended. */
  readonly #lateIds = new Set<number>();
  #lastSeenId = 0;
  #receivedBytes = 0;

  constructor(
    parts: SharedParts,
    writer: FrameWriter,
    { remote, tls }: Pick<Streams, 'remote' | 'tls'>,
    wait: InputWait,
  ) {
    this.#wait = wait;
    this.tls = tls;
    this.remote = remote;
    this.sender = new Sender(writer, parts.outputBudget, wait, (stream) => this.#forget(stream));
    this.#parts = parts;
    this.#writer = writer;
    this.#headers = new RequestHeaders(parts.names);
    this.#deadlines = new Deadlines(parts.clock, this.open);
  }

  get unsentBytes(): number {
    return this.#writer.unsentBytes + this.sender.queuedBytes;
  }

  hasRoomFor(bytes: number): boolean {
    return this.#parts.outputBudget.makeRoom(bytes);
  }

  /** Always delays the answer: with an early answer, curl 7 hangs, or loses it if a reset follows. */
  ignoreBody(stream: HttpStream): boolean {
    this.#parts.receiver.release(stream);
    return true;
  }

  sendHead(stream: HttpStream, status: number, headers: ResponseHeaders): void {
    this.sender.sendHeaders(stream, httpHeaders(status, headers));
  }

  write(stream: Stream, buffer: Buffer, start: number, end: number): void {
    const fits =
      stream instanceof HttpStream
        ? this.sender.sendBody(stream, buffer.subarray(start, end))
        : this.sender.sendMessage(stream, buffer, start, end);
    if (!fits) this.evict(stream);
  }

  end(stream: Stream, status: number, message: string): void {
    const trailers = stream instanceof HttpStream ? NO_BYTES : trailersOf(status, message);
    this.sender.sendTrailers(stream, trailers);
  }

  onHeaders(frame: Frame): void {
    const id = frame.streamId;
    const isLast = (frame.flags & FLAG.END_STREAM) !== 0;
    // Decode every block, because even an ignored block changes the HPACK table.
    this.#headers.decode(frame.buffer, frame.start, frame.end);
    if (id > this.#lastSeenId && (id & 1) === 1) {
      this.#lastSeenId = id;
      const hasRoom = this.open.size + this.#lateIds.size < STREAMS_MAX;
      if (this.isAccepting && hasRoom) this.#begin(id, isLast);
      else this.#reset(id, ERROR.REFUSED_STREAM);
      return;
    }
    const stream = this.#findReceiving(id);
    if (stream === undefined) return this.#endIfLate(id);
    stream.hasRequestEnded = true;
    if (isLast && this.#headers.areTrailers) this.#endRequest(stream);
    else this.#fail(id, ERROR.PROTOCOL, 'Expected trailers with valid fields and END_STREAM');
  }

  onData(frame: Frame): void {
    this.#receivedBytes = this.#refill(0, this.#receivedBytes + frame.payloadBytes);
    const stream = this.#findReceiving(frame.streamId);
    const isLast = (frame.flags & FLAG.END_STREAM) !== 0;
    if (stream === undefined) return this.#skipData(frame, isLast);
    if (isLast) stream.hasRequestEnded = true;
    else stream.receivedBytes = this.#refill(stream.id, stream.receivedBytes + frame.payloadBytes);
    if (stream.missingBytes !== undefined) {
      stream.missingBytes -= frame.end - frame.start;
      if (stream.missingBytes < 0) this.#failLength(stream);
    }
    const { receiver } = this.#parts;
    if (stream instanceof HttpStream) {
      receiver.receiveBody(stream, frame.buffer, frame.start, frame.end);
    } else receiver.receive(stream, frame.buffer, frame.start, frame.end);
    if (isLast && this.#awaitsEnd(stream)) this.#endRequest(stream);
  }

  onReset({ streamId }: Frame): void {
    const stream = this.#find(streamId);
    if (stream !== undefined) this.#cancel(stream);
    else this.#lateIds.delete(streamId);
  }

  onWindowUpdate({ streamId, buffer, start }: Frame): void {
    const bytes = readInt31(buffer, start);
    if (streamId === 0) {
      this.sender.growWindow(bytes);
      return;
    }
    const stream = this.#find(streamId);
    if (stream === undefined) return;
    if (bytes === 0) this.#fail(streamId, ERROR.PROTOCOL, 'Expected a window increment above 0');
    else if (!this.sender.growStreamWindow(stream, bytes)) {
      this.#fail(streamId, ERROR.FLOW_CONTROL, 'Expected a stream window below 2 GiB');
    }
  }

  /** Resets stalled streams, so that a client cannot hold its share of the budgets for ever. */
  resetStalled(sweepsMax: number): void {
    for (const stream of this.open.values()) {
      stream.stalledSweeps = stream.isWaitingForClient ? stream.stalledSweeps + 1 : 0;
      if (stream.stalledSweeps > sweepsMax) this.#reset(stream.id, ERROR.CANCEL);
    }
  }

  /** Closes all calls before it runs any `onCancel`, so that no callback can write to another call. */
  cancelAll(): void {
    this.closed = true;
    this.#deadlines.stop();
    const cancelled = [...this.open.values()].filter((stream) => stream.isOpen);
    for (const stream of this.open.values()) this.#forget(stream);
    for (const stream of cancelled) stream.onCancel?.();
  }

  #begin(id: number, isLast: boolean): void {
    const headers = this.#headers;
    this.lastAcceptedId = id;
    if (!headers.isHttpRequest) {
      this.#fail(
        id,
        ERROR.PROTOCOL,
        'Expected :method, :scheme and :path once, then valid header fields',
      );
      return;
    }
    const method = this.#parts.methods.get(headers.path);
    const { http } = this.#parts;
    if (method === undefined && http !== undefined && !headers.isMeantAsGrpc) {
      if (this.#refusesHttp(http)) this.#beginLate(id, isLast);
      else this.#beginHttp(new HttpStream(this, id, http, headers), isLast);
      return;
    }
    const refusal = headers.findRefusal();
    if (method === undefined || refusal !== undefined) {
      const unknown = `Cannot call ${headers.path}: this server has no such method`;
      const block = refusal ?? refusalHeaders(200, GRPC_STATUS.UNIMPLEMENTED, unknown);
      this.sender.sendLastHeaders(id, block, isLast);
      return;
    }
    this.#beginCall(id, method, isLast);
  }

  #beginCall(id: number, method: Method, isLast: boolean): void {
    const { lateResponse } = method;
    const isLate = lateResponse !== undefined && this.#refusesSend();
    if (isLate && this.sender.sendWhole(id, lateResponse, isLast)) return;
    const stream = new Stream(this, id, method, this.#headers);
    stream.hasRequestEnded = isLast;
    this.open.set(id, stream);
    this.#parts.counts.openCalls++;
    if (isLate) {
      stream.refuseAsLate();
      return;
    }
    // Some clients wait for the response headers before they send their first message.
    if (method.isClientStream) this.sender.sendHeaders(stream);
    method.onOpen?.(stream);
    this.#deadlines.add(stream);
    if (isLast) this.#endRequest(stream);
  }

  #beginHttp(stream: HttpStream, isLast: boolean): void {
    const { method, target } = stream.head;
    stream.hasRequestEnded = isLast;
    this.open.set(stream.id, stream);
    this.#parts.counts.openCalls++;
    if (this.#headers.listBytes > HEADER_LIST_BYTES_MAX) {
      const expected = `at most ${HEADER_LIST_BYTES_MAX} bytes of address and headers`;
      stream.refuse(431, `Cannot read the request: expected ${expected}`);
    } else if (!METHOD.test(method) || !TARGET.test(target)) {
      const expected = 'a method such as POST, and a path with %20 for a space';
      stream.refuse(400, `Cannot read the request: expected ${expected}`);
    } else this.#parts.receiver.openBody(stream);
    if (isLast && stream.isOpen) this.#endRequest(stream);
    // The answer to a refused request waits for the end of its body, so that client is invited too.
    const waits = !isLast && this.#headers.expectsContinue;
    if (waits && !stream.hasSentHeaders) this.#writer.writeHeaders(stream.id, 0, CONTINUE);
  }

  #refusesHttp({ lateAnswer }: HttpService): boolean {
    const { method, path } = this.#headers;
    return lateAnswer?.suits(method, path) === true && this.#refusesSend();
  }

  #beginLate(id: number, isLast: boolean): void {
    this.#lateIds.add(id);
    if (isLast) this.#endIfLate(id);
    else if (this.#headers.expectsContinue) this.#writer.writeHeaders(id, 0, CONTINUE);
  }

  #skipData({ streamId, payloadBytes }: Frame, isLast: boolean): void {
    if (isLast) this.#endIfLate(streamId);
    else if (payloadBytes > 0 && this.#lateIds.has(streamId)) {
      this.#writer.writeNumber(FRAME.WINDOW_UPDATE, streamId, payloadBytes);
    }
  }

  #endIfLate(id: number): void {
    const answers = this.#parts.lateAnswers;
    if (answers === undefined || !this.#lateIds.delete(id)) return;
    const isSent = this.sender.sendWholeBody(id, answers.http2Headers, answers.body);
    if (!isSent) this.#reset(id, ERROR.REFUSED_STREAM);
  }

  #refusesSend(): boolean {
    const { overload } = this.#parts;
    return this.#wait.refuses() || overload.refuses(overload.turnStartMs);
  }

  #endRequest(stream: Stream): void {
    if ((stream.missingBytes ?? 0) > 0) this.#failLength(stream);
    else if (!(stream instanceof HttpStream)) this.#parts.receiver.endRequest(stream);
    else if (stream.isOpen) this.#parts.receiver.endBody(stream);
    else stream.sendHeldAnswer();
  }

  #awaitsEnd(stream: Stream): boolean {
    return stream.isOpen || (stream instanceof HttpStream && this.open.has(stream.id));
  }

  #failLength({ id }: Stream): void {
    this.#fail(id, ERROR.PROTOCOL, 'Expected as many bytes of DATA as content-length says');
  }

  #find(id: number): Stream | undefined {
    if (id <= this.#lastSeenId && (id & 1) === 1) return this.open.get(id);
    throw new ConnectionError(
      ERROR.PROTOCOL,
      `Expected an odd stream id that HEADERS has opened, is ${id}`,
    );
  }

  #findReceiving(id: number): Stream | undefined {
    const stream = this.#find(id);
    if (stream === undefined || !stream.hasRequestEnded) return stream;
    this.#fail(id, ERROR.STREAM_CLOSED, 'Expected no DATA or HEADERS after END_STREAM');
    return undefined;
  }

  /** Sends WINDOW_UPDATE if half of the receive window is used. Returns the new used count. */
  #refill(id: number, usedBytes: number): number {
    if (usedBytes < RECEIVE_WINDOW_BYTES / 2) return usedBytes;
    this.#writer.writeNumber(FRAME.WINDOW_UPDATE, id, usedBytes);
    return 0;
  }

  #fail(id: number, code: number, reason: string): void {
    this.#parts.onProtocolError(this.remote, reason);
    this.#reset(id, code);
  }

  /**
   * Resets the stream with a code that clients report as RESOURCE_EXHAUSTED. `onCancel` runs later,
   * because it must not run inside `write`.
   */
  evict(stream: Stream): void {
    const wasOpen = stream.isOpen;
    this.#parts.onEvicted(this.remote);
    this.#forget(stream);
    this.#reset(stream.id, ERROR.ENHANCE_YOUR_CALM);
    if (wasOpen) this.#parts.clock.endOfTurn(() => stream.onCancel?.());
  }

  #reset(id: number, code: number): void {
    this.#writer.writeNumber(FRAME.RST_STREAM, id, code);
    const stream = this.open.get(id);
    if (stream !== undefined) this.#cancel(stream);
  }

  #cancel(stream: Stream): void {
    const wasOpen = stream.isOpen;
    this.#forget(stream);
    if (wasOpen) stream.onCancel?.();
  }

  #forget(stream: Stream): void {
    stream.isOpen = false;
    this.#parts.receiver.release(stream);
    this.sender.dropQueue(stream);
    this.open.delete(stream.id);
    this.#parts.counts.openCalls--;
  }
}

/** Minimum time between checks, which visit all open calls. A call may end late by this much. */
const CHECK_MS_MIN = 20;

/**
 * Ends the calls of one connection whose `grpc-timeout` has passed. One timer serves all calls, so a
 * call that ends in time needs no timer of its own.
 */
class Deadlines {
  readonly #clock: Clock;
  readonly #open: ReadonlyMap<number, Stream>;
  #timer: Timer | undefined;
  #checkMs = Infinity;

  constructor(clock: Clock, open: ReadonlyMap<number, Stream>) {
    this.#clock = clock;
    this.#open = open;
  }

  add(stream: Stream): void {
    if (stream.timeoutMs === Infinity) return;
    const nowMs = this.#clock.monotonicMs();
    stream.deadlineMs = nowMs + stream.timeoutMs;
    if (stream.deadlineMs + CHECK_MS_MIN < this.#checkMs) this.#checkAt(stream.deadlineMs, nowMs);
  }

  stop(): void {
    this.#timer?.cancel();
    this.#checkMs = Infinity;
  }

  #checkAt(atMs: number, nowMs: number): void {
    this.stop();
    this.#checkMs = Math.max(atMs, nowMs + CHECK_MS_MIN);
    this.#timer = this.#clock.after(this.#checkMs - nowMs, () => this.#check());
  }

  #check(): void {
    const nowMs = this.#clock.monotonicMs();
    let nextMs = Infinity;
    this.stop();
    for (const stream of this.#open.values()) {
      if (stream.deadlineMs > nowMs) nextMs = Math.min(nextMs, stream.deadlineMs);
      else {
        const reason = `Cannot answer within the grpc-timeout of ${stream.timeoutMs} ms`;
        stream.abort(GRPC_STATUS.DEADLINE_EXCEEDED, reason);
      }
    }
    if (nextMs < Infinity) this.#checkAt(nextMs, nowMs);
  }
}
