/**
 * Sends the responses of a connection as the peer's flow-control windows allow.
 *
 * Data that cannot go into the writer yet waits in the queue of its stream, and waiting streams
 * take turns frame by frame. Queues are bounded for the connection and, by a budget, for the
 * server.
 */
import type { InputWait } from '../../runtime/mod.ts';
import { ByteQueue, NO_BYTES } from './byte-queue.ts';
import type { FrameWriter } from './frame-writer.ts';
import {
  ConnectionError,
  DEFAULT_WINDOW_BYTES,
  ERROR,
  FLAG,
  FRAME,
  INT31_MAX,
  MESSAGE_HEAD_BYTES,
  PAYLOAD_BYTES_MAX,
} from './frames.ts';
import type { OutputBudget } from './output-budget.ts';
import { OK_TRAILERS, RESPONSE_HEADERS } from './response-headers.ts';
import type { Stream } from './stream.ts';

const QUEUED_BYTES_MAX = 128 * 1024 * 1024;
const messageHead = Buffer.alloc(MESSAGE_HEAD_BYTES);

export class Sender {
  queuedBytes = 0;

  readonly #writer: FrameWriter;
  readonly #budget: OutputBudget;
  readonly #onFinished: (stream: Stream) => void;
  readonly #wait: Pick<InputWait, 'holdsAnswers'>;
  /** Streams with queued output, except those that wait for their own flow-control window. */
  readonly #waiting = new Set<Stream>();
  #window = DEFAULT_WINDOW_BYTES;
  #initialWindow = DEFAULT_WINDOW_BYTES;

  /** `onFinished` is called when the trailers of a stream are in the writer. */
  constructor(
    writer: FrameWriter,
    budget: OutputBudget,
    wait: Pick<InputWait, 'holdsAnswers'>,
    onFinished: (stream: Stream) => void,
  ) {
    this.#wait = wait;
    this.#writer = writer;
    this.#budget = budget;
    this.#onFinished = onFinished;
  }

  sendHeaders(stream: Stream, block: Buffer = RESPONSE_HEADERS): void {
    stream.hasSentHeaders = true;
    this.#writer.writeHeaders(stream.id, 0, block);
  }

  /** Returns false if the queues are full. The stream must then be reset. */
  sendMessage(stream: Stream, buffer: Buffer, start: number, end: number): boolean {
    if (!stream.hasSentHeaders) this.sendHeaders(stream);
    const bytes = MESSAGE_HEAD_BYTES + end - start;
    const mayGo = bytes <= this.#windowOf(stream) && stream.output === undefined;
    if (!mayGo || this.#wait.holdsAnswers || !this.#writer.makeRoom(bytes)) {
      messageHead.writeUInt32BE(end - start, 1);
      return this.#enqueue(stream, messageHead, buffer.subarray(start, end));
    }
    this.#window -= bytes;
    stream.windowOffset -= bytes;
    this.#writer.writeMessage(stream.id, buffer, start, end);
    return true;
  }

  /** Answers a call that has no `Stream`. Returns false, and sends nothing, if the answer must wait. */
  sendWhole(streamId: number, message: Buffer, hasRequestEnded: boolean): boolean {
    const bytes = MESSAGE_HEAD_BYTES + message.length;
    const mayGo = bytes <= Math.min(this.#window, this.#initialWindow);
    if (!mayGo || !this.#writer.makeRoom(bytes)) return false;
    this.#window -= bytes;
    this.#writer.writeHeaders(streamId, 0, RESPONSE_HEADERS);
    this.#writer.writeMessage(streamId, message, 0, message.length);
    this.sendLastHeaders(streamId, OK_TRAILERS, hasRequestEnded);
    return true;
  }

  /** Like `sendWhole`, for a plain HTTP request that has ended. */
  sendWholeBody(streamId: number, block: Buffer, body: Buffer): boolean {
    const mayGo = body.length <= Math.min(this.#window, this.#initialWindow);
    if (!mayGo || !this.#writer.makeRoom(body.length)) return false;
    this.#window -= body.length;
    this.#writer.writeHeaders(streamId, 0, block);
    this.#writer.writeFrame(FRAME.DATA, FLAG.END_STREAM, streamId, body);
    return true;
  }

  sendBody(stream: Stream, body: Buffer): boolean {
    const bytes = body.length;
    const mayGo = bytes <= Math.min(this.#windowOf(stream), PAYLOAD_BYTES_MAX) && !stream.output;
    if (!mayGo || this.#wait.holdsAnswers || !this.#writer.makeRoom(bytes)) {
      return this.#enqueue(stream, NO_BYTES, body);
    }
    this.#window -= bytes;
    stream.windowOffset -= bytes;
    this.#writer.writeData(stream.id, body, 0, bytes);
    return true;
  }

  /** For a plain HTTP response, `trailers` is empty. */
  sendTrailers(stream: Stream, trailers: Buffer): void {
    if (stream.output !== undefined) {
      stream.trailers = trailers;
      return;
    }
    const block = stream.hasSentHeaders ? trailers : Buffer.concat([RESPONSE_HEADERS, trailers]);
    if (block.length === 0) this.#writer.writeFrame(FRAME.DATA, FLAG.END_STREAM, stream.id, block);
    else this.sendLastHeaders(stream.id, block, stream.hasRequestEnded);
    this.#onFinished(stream);
  }

  /** Also resets the stream if the client is still sending (RFC 9113, section 8.1). */
  sendLastHeaders(streamId: number, block: Buffer, hasRequestEnded: boolean): void {
    this.#writer.writeHeaders(streamId, FLAG.END_STREAM, block);
    if (!hasRequestEnded) this.#writer.writeNumber(FRAME.RST_STREAM, streamId, ERROR.NONE);
  }

  growWindow(bytes: number): void {
    if (bytes === 0) {
      throw new ConnectionError(ERROR.PROTOCOL, 'Expected a window increment above 0');
    }
    this.#window += bytes;
    if (this.#window > INT31_MAX) throw windowTooLarge();
  }

  /** Returns false if the window is now larger than the protocol allows. */
  growStreamWindow(stream: Stream, bytes: number): boolean {
    stream.windowOffset += bytes;
    if (stream.output !== undefined) this.#waiting.add(stream);
    return this.#initialWindow + stream.windowOffset <= INT31_MAX;
  }

  changeInitialWindow(bytes: number, streams: Iterable<Stream>): void {
    this.#initialWindow = bytes;
    for (const stream of streams) if (!this.growStreamWindow(stream, 0)) throw windowTooLarge();
  }

  /** Call it after a window has grown or a write has been sent. */
  sendQueued(isClosing = false): void {
    if (this.#waiting.size === 0 || (this.#wait.holdsAnswers && !isClosing)) return;
    // The loop also visits streams that `#sendFrame` adds back to the set.
    for (const stream of this.#waiting) {
      if (this.#window === 0 || !(isClosing || this.#writer.makeRoom(PAYLOAD_BYTES_MAX))) return;
      this.#waiting.delete(stream);
      if (stream.output !== undefined) this.#sendFrame(stream, stream.output);
    }
  }

  dropQueue(stream: Stream): void {
    if (stream.output === undefined) return;
    this.queuedBytes -= stream.output.length;
    stream.output.release();
    stream.output = undefined;
    this.#budget.forget(stream);
    this.#waiting.delete(stream);
  }

  #enqueue(stream: Stream, head: Buffer, content: Buffer): boolean {
    if (this.queuedBytes >= QUEUED_BYTES_MAX) return false;
    if (stream.output === undefined) this.#budget.noteProgress(stream);
    stream.output ??= new ByteQueue(this.#budget);
    const { output } = stream;
    const bytesBefore = output.length;
    const append = (source: Buffer): boolean => {
      while (!output.append(source, 0, source.length)) {
        if (!this.#budget.evictStalled(stream)) return false;
      }
      return true;
    };
    const fits = append(head) && append(content);
    this.queuedBytes += output.length - bytesBefore;
    if (!fits) return false;
    this.#waiting.add(stream);
    this.sendQueued();
    return true;
  }

  #sendFrame(stream: Stream, output: ByteQueue): void {
    const bytes = Math.min(output.length, this.#windowOf(stream), PAYLOAD_BYTES_MAX);
    if (bytes <= 0) return;
    this.#writer.writeData(stream.id, output.buffer, output.start, output.start + bytes);
    output.start += bytes;
    this.queuedBytes -= bytes;
    this.#window -= bytes;
    stream.windowOffset -= bytes;
    stream.stalledSweeps = 0;
    if (output.length > 0) {
      this.#budget.noteProgress(stream);
      this.#waiting.add(stream);
      return;
    }
    this.dropQueue(stream);
    if (stream.trailers !== undefined) this.sendTrailers(stream, stream.trailers);
  }

  #windowOf(stream: Stream): number {
    return Math.min(this.#window, this.#initialWindow + stream.windowOffset);
  }
}

function windowTooLarge(): ConnectionError {
  return new ConnectionError(ERROR.FLOW_CONTROL, `Expected a window of at most ${INT31_MAX} bytes`);
}
