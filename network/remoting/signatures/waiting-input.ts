/**
 * Holds input until the end of the turn, so that another thread can verify its signatures while the
 * event loop continues reading. To the connection, this looks like one read that arrives a little
 * later.
 *
 * The limits are `JOB_BYTES` for all connections together, and one span per connection. If new input
 * does not fit, all waiting input is served first.
 */
import { JOB_BYTES, type SignatureJobs, type SigningKey } from '../../../protocol/mod.ts';

export interface SignedSource {
  /** The signing key of the last allowed request. If undefined, input is served at once. */
  readonly signingKey: SigningKey | undefined;
  /** Number of bytes that the source's partial frame still lacks; infinite if unknown. */
  readonly missingBytes: number;
  serveInput(bytes: Buffer): void;
}

interface Span {
  readonly source: SignedSource;
  readonly key: SigningKey;
  /** Start of the input. The signing key's block is stored right before it. */
  readonly start: number;
  end: number;
  /** Where the first frame without a job starts. */
  nextFrame: number;
}

const LENGTH_BYTES = 4;

export class WaitingInput {
  readonly #jobs: SignatureJobs;
  /** A second copy of the input, because V8 copies from shared memory slowly, byte by byte. */
  readonly #bytes = Buffer.allocUnsafeSlow(JOB_BYTES);
  readonly #spans = new Map<SignedSource, Span>();
  #last: Span | undefined;
  #served: Span | undefined;
  #servedBytes: Buffer | undefined;

  constructor(jobs: SignatureJobs) {
    this.#jobs = jobs;
  }

  /** Keeps a copy of the bytes, or serves them now. */
  add(source: SignedSource, bytes: Buffer): void {
    const last = this.#last;
    const goesOn = last?.source === source && last.end + bytes.length <= JOB_BYTES;
    const span = goesOn ? last : this.#beginSpan(source, bytes.length);
    if (span === undefined) {
      source.serveInput(bytes);
      return;
    }
    this.#bytes.set(bytes, span.end);
    // Use `fill`, because `set` is slow when it copies to shared memory.
    this.#jobs.bytes.fill(bytes, span.end, span.end + bytes.length);
    span.end += bytes.length;
    this.#addJobs(span);
  }

  serve(source: SignedSource): void {
    if (this.#spans.has(source)) this.serveAll();
  }

  serveAll(): void {
    if (this.#last === undefined) return;
    for (const span of this.#spans.values()) {
      this.#served = span;
      this.#servedBytes = this.#bytes.subarray(span.start, span.end);
      span.source.serveInput(this.#servedBytes);
    }
    this.#last = this.#served = this.#servedBytes = undefined;
    this.#spans.clear();
    this.#jobs.passAll();
  }

  /** The key with which the thread verified the frame, if any. Call once, while serving the frame. */
  findVerifiedKey(buffer: Buffer, start: number, end: number): SigningKey | undefined {
    const span = this.#served;
    if (span === undefined || buffer !== this.#servedBytes) return undefined;
    return this.#jobs.pass(span.start + start, span.start + end) ? span.key : undefined;
  }

  /** Begins a span of delayed input. Returns undefined if a delay would not help. */
  #beginSpan(source: SignedSource, bytes: number): Span | undefined {
    this.serve(source);
    const { signingKey: key, missingBytes } = source;
    if (key === undefined || missingBytes >= bytes) return undefined;
    const keyStartMax = JOB_BYTES - key.block.length - bytes;
    if (keyStartMax < 0) return undefined;
    if ((this.#last?.end ?? 0) > keyStartMax) this.serveAll();
    const keyStart = this.#last?.end ?? 0;
    this.#jobs.bytes.set(key.block, keyStart);
    const start = keyStart + key.block.length;
    this.#last = { source, key, start, end: start, nextFrame: start + missingBytes };
    this.#spans.set(source, this.#last);
    return this.#last;
  }

  /** Adds a job per frame. A wrong length is harmless: the connection cuts the frames itself. */
  #addJobs(span: Span): void {
    const keyStart = span.start - span.key.block.length;
    while (span.nextFrame + LENGTH_BYTES <= span.end) {
      const end = span.nextFrame + LENGTH_BYTES + this.#bytes.readUInt32BE(span.nextFrame);
      if (end > span.end) break;
      this.#jobs.add(span.nextFrame, end, keyStart);
      span.nextFrame = end;
    }
    this.#jobs.publish();
  }
}
