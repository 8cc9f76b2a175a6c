/**
 * Writes the responses of one HTTP/1 connection, one after the other.
 *
 * A response is collected in the queue of its stream, where it counts against the budget for all
 * responses. It is sent in slices as the client reads it. A short response is sent in one write.
 */
import type { Clock, Connection } from '../../../runtime/mod.ts';
import { ByteQueue } from '../byte-queue.ts';
import { WRITE_BYTES } from '../frame-writer.ts';
import type { ResponseHeaders } from '../http-call.ts';
import type { OutputBudget } from '../output-budget.ts';
import type { Stream } from '../stream.ts';

/** A response of up to this size needs no budget, so that a client can always be told of an error. */
const SHORT_BYTES = 4096;
/** Maximum writes within one turn, so that a fast reader does not delay other connections. */
const SLICES_PER_TURN = 16;
const LINE_END = Buffer.from('\r\n');
const LAST_CHUNK = Buffer.from('0\r\n\r\n');

/** How the client finds the end of a body: by a length in bytes, by chunks, or by a disconnect. */
export type Framing = number | 'chunks' | 'close';

export interface ResponseHead {
  readonly status: number;
  readonly headers: ResponseHeaders;
  readonly framing: Framing;
  readonly connection: 'close' | 'keep-alive' | undefined;
}

export class ResponseWriter {
  readonly #connection: Connection;
  readonly #clock: Clock;
  readonly #budget: OutputBudget;
  readonly #onSent: () => void;
  #stream: Stream | undefined;
  /** The response's status line and headers, until they are written or queued. */
  #head = '';
  #framing: Framing = 0;
  #isLent = false;
  #isFlushPlanned = false;

  /** `onSent` is called when the last byte of a response has been sent. */
  constructor(
    connection: Connection,
    parts: { readonly clock: Clock; readonly outputBudget: OutputBudget },
    onSent: () => void,
  ) {
    this.#connection = connection;
    this.#clock = parts.clock;
    this.#budget = parts.outputBudget;
    this.#onSent = onSent;
  }

  get unsentBytes(): number {
    return this.#connection.unsentBytes + (this.#stream?.output?.length ?? 0);
  }

  begin(stream: Stream, head: ResponseHead): void {
    this.#head = encodeHead(head);
    this.#framing = head.framing;
    this.#stream = stream;
  }

  /** Sends a response that is already encoded, and never changes. `stream.isOpen` must be false. */
  sendWhole(stream: Stream, response: Buffer): void {
    this.#stream = stream;
    this.#send(response);
    this.#flush();
  }

  /** Returns false if the budget is used up. The connection must then end. */
  write(stream: Stream, body: Buffer): boolean {
    const head = this.#head;
    const isChunked = this.#framing === 'chunks';
    this.#head = '';
    if (body.length === this.#framing && body.length <= SHORT_BYTES && head !== '') {
      const whole = Buffer.allocUnsafe(head.length + body.length);
      whole.set(body, whole.write(head, 'latin1'));
      this.#send(whole);
      return true;
    }
    const before = Buffer.from(isChunked ? `${head}${body.length.toString(16)}\r\n` : head);
    const parts = isChunked ? [before, body, LINE_END] : [before, body];
    return parts.every((part) => this.#enqueue(stream, part));
  }

  /** Ends the response; `stream.isOpen` must be false. Returns false if the budget is used up. */
  end(stream: Stream): boolean {
    if (this.#head !== '') this.#send(Buffer.from(this.#head));
    this.#head = '';
    if (this.#framing === 'chunks' && !this.#enqueue(stream, LAST_CHUNK)) return false;
    this.#flush();
    return true;
  }

  /** Sends `100 Continue` to a client that waits for it before sending its body. */
  invite(): void {
    this.#send(Buffer.from('HTTP/1.1 100 Continue\r\n\r\n'));
  }

  onDrain(): void {
    this.#isLent = false;
    this.#flush();
  }

  /** Writes all queued bytes at once, because the connection is about to be closed. */
  sendRest(): void {
    const output = this.#stream?.output;
    if (output !== undefined) this.#send(output.buffer.subarray(output.start, output.end));
  }

  discard(): void {
    if (this.#stream !== undefined) this.#dropQueue(this.#stream);
    this.#stream = undefined;
  }

  #enqueue(stream: Stream, bytes: Buffer): boolean {
    if (stream.output === undefined) this.#budget.noteProgress(stream);
    stream.output ??= new ByteQueue(this.#budget);
    while (!stream.output.append(bytes, 0, bytes.length)) {
      if (!this.#budget.evictStalled(stream)) return false;
    }
    this.#planFlush();
    return true;
  }

  #planFlush(): void {
    if (this.#isFlushPlanned) return;
    this.#isFlushPlanned = true;
    this.#clock.endOfTurn(() => {
      this.#isFlushPlanned = false;
      this.#flush();
    });
  }

  #flush(): void {
    const stream = this.#stream;
    if (stream === undefined) return;
    for (let count = 0; stream.output !== undefined && !this.#isLent; count++) {
      if (count === SLICES_PER_TURN) return this.#planFlush();
      this.#sendSlice(stream, stream.output);
    }
    if (stream.isOpen || this.#isLent) return;
    this.#stream = undefined;
    this.#onSent();
  }

  /** Sends a copy, because a view would keep the queue's whole buffer in memory. */
  #sendSlice(stream: Stream, output: ByteQueue): void {
    const end = Math.min(output.end, output.start + WRITE_BYTES);
    this.#send(Buffer.from(output.buffer.subarray(output.start, end)));
    output.start = end;
    stream.stalledSweeps = 0;
    if (output.length > 0) this.#budget.noteProgress(stream);
    else this.#dropQueue(stream);
  }

  #send(bytes: Buffer): void {
    if (!this.#connection.write(bytes)) this.#isLent = true;
  }

  #dropQueue(stream: Stream): void {
    stream.output?.release();
    stream.output = undefined;
    this.#budget.forget(stream);
  }
}

export function encodeHead({ status, headers, framing, connection }: ResponseHead): string {
  // The reason phrase may be empty (RFC 9112, section 4).
  let head = `HTTP/1.1 ${status} ${status === 200 ? 'OK' : ''}\r\n`;
  for (const name in headers) head += `${name}: ${headers[name]}\r\n`;
  if (connection !== undefined) head += `connection: ${connection}\r\n`;
  if (framing === 'chunks') head += 'transfer-encoding: chunked\r\n';
  else if (framing !== 'close') head += `content-length: ${framing}\r\n`;
  return `${head}\r\n`;
}
