/**
 * Splits the DATA frames of streams into gRPC messages, and passes each message to its method.
 *
 * A method that takes one message gets it only when the request has ended. So an invalid request with
 * two messages has no effect. A message is copied only if it spans frames, if its request ends in a
 * later read, or if it must wait for its turn. All copies share one budget. When the budget is used up,
 * a call with one of the largest unfinished messages fails.
 *
 * The body of a plain HTTP request gets a gRPC message header, and is then treated like a gRPC message.
 */
import { type Address, type Clock, DueWork, Holders, type Overload } from '../../runtime/mod.ts';
import { type Budget, ByteQueue } from './byte-queue.ts';
import { GRPC_STATUS } from './call.ts';
import { MESSAGE_HEAD_BYTES } from './frames.ts';
import { GzipTurns, gunzip, SMALL_BYTES_MAX, statedSizeOf } from './gzip.ts';
import type { HttpStream } from './http-stream.ts';
import type { Stream } from './stream.ts';

const { INTERNAL, OK, RESOURCE_EXHAUSTED, UNIMPLEMENTED } = GRPC_STATUS;

/** A larger request may be a batch that takes long to decode, so it is queued and waits for its turn. */
export const CHEAP_BYTES_MAX = 4096;
const EMPTY_MESSAGE = Buffer.alloc(MESSAGE_HEAD_BYTES);

interface ReceiverParts {
  readonly clock: Clock;
  readonly overload: Overload;
  /** While this is true, large requests wait, so that turns are short and new connections get in. */
  readonly isAccepting?: (() => boolean) | undefined;
}

export class Receiver {
  readonly #messageBytesMax: number;
  readonly #budget: Budget;
  readonly #gzipTurns: GzipTurns;
  /** Queues the large requests, separately for each power of two of their size. */
  readonly #largeTurns: DueWork<Stream>;
  readonly #overload: Overload;
  readonly #onEvicted: (remote: Address) => void;
  /** Streams whose `request` may point into the current read. */
  readonly #borrowers: Stream[] = [];
  readonly #holders = new Holders<Stream>(({ input }) => sizeOf(input));

  constructor(
    { clock, overload, isAccepting }: ReceiverParts,
    messageBytesMax: number,
    budget: Budget,
    onEvicted: (remote: Address) => void,
  ) {
    this.#onEvicted = onEvicted;
    this.#messageBytesMax = messageBytesMax;
    this.#budget = budget;
    this.#overload = overload;
    const serveLarge = (stream: Stream): void => {
      if (stream.request === undefined) return;
      if (stream.mayBeLate && overload.refuses(stream.queuedMs)) {
        this.release(stream);
        stream.refuseAsLate();
      } else this.#handle(stream, stream.request, stream.requestStart);
    };
    this.#largeTurns = new DueWork(clock, serveLarge, 0, isAccepting);
    this.#gzipTurns = new GzipTurns(clock, (stream) => {
      const { request, requestStart, isOpen } = stream;
      return isOpen && request ? this.#decompress(stream, contentAt(request, requestStart)) : 0;
    });
  }

  receive(stream: Stream, buffer: Buffer, start: number, end: number): void {
    let at = start;
    while (at < end && stream.isOpen) {
      if (stream.request !== undefined) {
        stream.abort(UNIMPLEMENTED, 'Expected one request message, but a second one follows');
        return;
      }
      stream.stalledSweeps = 0;
      const hasHead = stream.input === undefined && end - at >= MESSAGE_HEAD_BYTES;
      const next = hasHead ? at + framedBytesAt(buffer, at) : end + 1;
      if (next > end) {
        at = this.#gather(stream, buffer, at, end);
        continue;
      }
      if (this.#checkHead(stream, buffer, at)) this.#take(stream, buffer, at);
      at = next;
    }
  }

  /** Called after the last `receive` of a stream. */
  endRequest(stream: Stream): void {
    if (!stream.isOpen) return;
    if (stream.request !== undefined) this.#deliver(stream, stream.request, stream.requestStart);
    else if (stream.input !== undefined) {
      stream.abort(INTERNAL, 'Expected the rest of a message, but the request ends');
    } else if (!stream.method.isClientStream) {
      stream.abort(UNIMPLEMENTED, 'Expected one request message, but there is none');
    } else if (stream.method.onLastMessage === undefined) stream.abort(OK, '');
    else stream.method.onLastMessage(stream);
  }

  /** Called at the head of a plain HTTP request. The stream stays open if its body is wanted. */
  openBody(stream: HttpStream): void {
    stream.open();
    if (stream.isOpen) this.#checkBody(stream, stream.contentBytes ?? 0);
  }

  receiveBody(stream: HttpStream, buffer: Buffer, start: number, end: number): void {
    if (!stream.isOpen || end === start) return;
    const bytes = (stream.input?.length ?? MESSAGE_HEAD_BYTES) - MESSAGE_HEAD_BYTES + end - start;
    if (!this.#checkBody(stream, bytes)) return;
    stream.stalledSweeps = 0;
    stream.input ??= new ByteQueue(this.#budget);
    const { input } = stream;
    const finalBytes = MESSAGE_HEAD_BYTES + (stream.contentBytes ?? this.#bodyBytesMaxOf(stream));
    this.#append(stream, () => {
      if (input.length === 0 && !input.append(EMPTY_MESSAGE, 0, MESSAGE_HEAD_BYTES)) return false;
      input.buffer.writeUInt32BE(stream.contentBytes ?? bytes, 1);
      return input.append(buffer, start, end, finalBytes);
    });
  }

  /** Called after the last `receiveBody` of a stream. */
  endBody(stream: HttpStream): void {
    stream.request = stream.input?.buffer ?? EMPTY_MESSAGE;
    this.#deliver(stream, stream.request, 0);
  }

  release(stream: Stream): void {
    if (stream.input !== undefined) this.#holders.delete(stream);
    if (stream.isGzip) this.#gzipTurns.remove(stream);
    stream.input?.release();
    stream.input = undefined;
    stream.request = undefined;
  }

  /** Copies requests that point into the current read. Call this before its buffer is reused. */
  copyBorrowed(): void {
    for (let stream = this.#borrowers.pop(); stream !== undefined; stream = this.#borrowers.pop()) {
      const { request, requestStart } = stream;
      if (request === undefined || stream.input !== undefined) continue;
      const end = requestStart + framedBytesAt(request, requestStart);
      const input = new ByteQueue(this.#budget);
      stream.input = input;
      stream.requestStart = 0;
      if (this.#append(stream, () => input.append(request, requestStart, end))) {
        stream.request = input.buffer;
      }
    }
  }

  /** Buffers input up to the end of the message header or message. Returns the position it reached. */
  #gather(stream: Stream, buffer: Buffer, start: number, end: number): number {
    stream.input ??= new ByteQueue(this.#budget);
    const { input } = stream;
    const goal =
      input.length < MESSAGE_HEAD_BYTES ? MESSAGE_HEAD_BYTES : framedBytesAt(input.buffer, 0);
    const stop = Math.min(end, start + goal - input.length);
    if (
      this.#append(stream, () => input.append(buffer, start, stop, goal)) &&
      input.length === goal &&
      this.#checkHead(stream, input.buffer, 0) &&
      goal === framedBytesAt(input.buffer, 0)
    ) {
      this.#take(stream, input.buffer, 0);
    }
    return stop;
  }

  /** Evicts larger messages until `append` succeeds. Returns false if `stream` itself is evicted. */
  #append(stream: Stream, append: () => boolean): boolean {
    while (!append()) {
      const largest = this.#holders.largest(stream);
      this.release(largest);
      this.#onEvicted(largest.remote);
      abortForMemory(largest);
      if (largest === stream) return false;
    }
    this.#holders.note(stream);
    return true;
  }

  /** Refuses a body that is too large, and then returns false. */
  #checkBody(stream: HttpStream, bytes: number): boolean {
    const bytesMax = this.#bodyBytesMaxOf(stream);
    if (bytes <= bytesMax) return true;
    stream.refuse(413, `Cannot read the request: expected a body of at most ${bytesMax} bytes`);
    return false;
  }

  #bodyBytesMaxOf({ reader }: HttpStream): number {
    return Math.min(reader?.bytesMax ?? 0, this.#messageBytesMax);
  }

  /** Checks a message's compression flag and size. Returns false if the call has failed. */
  #checkHead(stream: Stream, buffer: Buffer, at: number): boolean {
    const flag = buffer[at] ?? 0;
    const bytes = buffer.readUInt32BE(at + 1);
    if (flag > (stream.isGzip ? 1 : 0)) {
      stream.abort(
        INTERNAL,
        `Expected the compression flag 0, or 1 with grpc-encoding gzip, is ${flag}`,
      );
    } else if (bytes > this.#messageBytesMax) {
      stream.abort(
        RESOURCE_EXHAUSTED,
        `The message is too large: expected at most ${this.#messageBytesMax} bytes, is ${bytes}`,
      );
    }
    return stream.isOpen;
  }

  #take(stream: Stream, buffer: Buffer, at: number): void {
    if (stream.method.isClientStream) {
      this.#deliver(stream, buffer, at);
      return;
    }
    stream.request = buffer;
    stream.requestStart = at;
    if (stream.input === undefined && !stream.hasRequestEnded) this.#borrowers.push(stream);
  }

  #deliver(stream: Stream, buffer: Buffer, at: number): void {
    const isCompressed = buffer[at] !== 0;
    const bytes = isCompressed ? statedSizeOf(contentAt(buffer, at)) : framedBytesAt(buffer, at);
    // A client-streaming call is never queued, because its messages must keep their order.
    if (bytes <= CHEAP_BYTES_MAX || stream.method.isClientStream) {
      this.#handle(stream, buffer, at);
      return;
    }
    if (!isCompressed || bytes <= SMALL_BYTES_MAX || bytes > this.#messageBytesMax) {
      stream.queuedMs = this.#overload.nowMs();
      this.#largeTurns.add(stream, Math.clz32(bytes));
    } else if (!this.#gzipTurns.add(stream, bytes)) this.#onEvicted(stream.remote);
    if (stream.request !== undefined && stream.input === undefined) this.#borrowers.push(stream);
  }

  #handle(stream: Stream, buffer: Buffer, at: number): void {
    if (buffer[at] !== 0) {
      this.#decompress(stream, contentAt(buffer, at));
      return;
    }
    this.release(stream);
    const end = at + framedBytesAt(buffer, at);
    stream.method.onMessage(stream, buffer, at + MESSAGE_HEAD_BYTES, end);
  }

  /** Returns the size of the decompressed message, or the size limit after a failure. */
  #decompress(stream: Stream, compressed: Buffer): number {
    this.release(stream);
    const bytesMax = this.#messageBytesMax;
    const message = gunzip(compressed, bytesMax);
    if (message === 'too large') {
      const reason = `The message is too large: expected at most ${bytesMax} bytes after decompression`;
      stream.abort(RESOURCE_EXHAUSTED, reason);
    } else if (message instanceof Error) {
      stream.abort(INTERNAL, `Cannot decompress a gzip message: ${String(message)}`);
    } else {
      stream.method.onMessage(stream, message, 0, message.length);
      return message.length;
    }
    return bytesMax;
  }
}

function contentAt(buffer: Buffer, at: number): Buffer {
  return buffer.subarray(at + MESSAGE_HEAD_BYTES, at + framedBytesAt(buffer, at));
}

function framedBytesAt(buffer: Buffer, at: number): number {
  return MESSAGE_HEAD_BYTES + buffer.readUInt32BE(at + 1);
}

/** The full size of the message that is arriving, according to its header. */
function sizeOf(input: ByteQueue | undefined): number {
  return input === undefined || input.length < MESSAGE_HEAD_BYTES
    ? 0
    : framedBytesAt(input.buffer, 0);
}

function abortForMemory(stream: Stream): void {
  stream.abort(
    RESOURCE_EXHAUSTED,
    'Cannot read the request now: unfinished messages fill the memory for requests, and this is one of the largest',
  );
}
