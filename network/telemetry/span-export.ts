/**
 * Decides which messages get spans, and sends the spans to a collector in the background. A span is
 * dropped and counted if it exceeds the limit per second, does not fit into the queue, or is not
 * accepted by the collector.
 *
 * Memory is limited to `QUEUE_BYTES_MAX` of encoded spans, plus one request.
 */

import {
  CONTEXT_LENGTH,
  findContextText,
  isSampled,
  PROPERTY,
  type PropertyLookup,
  parseContext,
  type TraceContext,
} from '../../protocol/mod.ts';
import type { ConfigOf, tracingOptions } from '../../runtime/config/mod.ts';
import type { CounterSeries, Instrument } from '../../runtime/metrics/mod.ts';
import type { Runtime, Timer } from '../../runtime/mod.ts';
import { Collector, type CollectorSettings } from './collector.ts';
import { type Attributes, OtlpWriter, type Source, TAG } from './otlp.ts';

type TracingSettings = CollectorSettings & ConfigOf<typeof tracingOptions>;

/** The facts about a message that all of its spans report. */
export interface TracedMessage {
  readonly context: TraceContext;
  readonly topic: string;
  readonly id: string | undefined;
  readonly queueId?: number | undefined;
}

export interface Span {
  /** The span's name is this operation plus the topic. */
  readonly operation: string;
  readonly message: TracedMessage;
  /** Whether the span covers the work for a request. */
  readonly isRequest?: boolean;
  readonly startMs: number;
  readonly endMs: number;
  readonly group?: string | undefined;
  /** The message's keys, as `keysOf` returns them. */
  readonly keys?: readonly string[] | undefined;
  readonly attributes?: Attributes;
  /** An error code or a fixed text. Never pass a refusal's text, which may quote message properties. */
  readonly error?: string | undefined;
}

/**
 * The stage of a span. `arrival` means that a client has just sent the message. Arrivals may use only
 * half of the rate limit, to leave room for the later spans of messages that are already traced.
 */
export type Stage = 'arrival' | 'later';

export const SPANS_DOC =
  'Spans by what became of them: `exported`, `over_limit`, `queue_full`, or `failed` if the collector has not taken them.';

const SCOPE = { name: 'gantry', schemaUrl: 'https://opentelemetry.io/schemas/1.37.0' };
const KIND = { internal: 1, server: 2 };
const STATUS_ERROR = 2;
const SECOND_MS = 1000;
const TIMEOUT_MS = 10_000;
/** Maximum time for which a slow collector can delay shutdown. */
const STOP_MS = 1000;
const REQUEST_SPANS_MAX = 512;
/** The queue's size: about eight seconds of spans at the default rate limit. */
const QUEUE_BYTES_MAX = 4 * 1024 * 1024;
/** Maximum length of texts from clients, so that a request stays below a collector's 4 MiB limit. */
const TEXT_LENGTH_MAX = 255;
const KEYS_MAX = 4;

export class SpanExport {
  readonly #runtime: Runtime;
  readonly #settings: TracingSettings;
  readonly #source: Source;
  readonly #collector: Collector;
  readonly #counts: Record<'exported' | 'overLimit' | 'queueFull' | 'failed', CounterSeries>;
  readonly #writer = new OtlpWriter();
  readonly #request = new OtlpWriter();
  readonly #text = Buffer.alloc(CONTEXT_LENGTH + 1);
  readonly #queue: Buffer[] = [];
  #queueBytes = 0;
  #spansOfSecond = 0;
  /** The timer that resets `#spansOfSecond` and sends the queue. It is set only after a new span. */
  #second: Timer | undefined;
  #sending: Promise<void> | undefined;
  #isStopped = false;

  /** Throws a `TlsError` if the file of certificate authorities is unusable. */
  constructor(
    runtime: Runtime,
    settings: TracingSettings,
    source: Source,
    counter: Instrument<'outcome', CounterSeries>,
  ) {
    const destination = { target: settings.tracingTarget, timeoutMs: TIMEOUT_MS };
    this.#collector = new Collector(runtime, settings, { signal: 'spans', ...destination });
    this.#runtime = runtime;
    this.#settings = settings;
    this.#source = source;
    this.#counts = {
      exported: counter.labelled({ outcome: 'exported' }),
      overLimit: counter.labelled({ outcome: 'over_limit' }),
      queueFull: counter.labelled({ outcome: 'queue_full' }),
      failed: counter.labelled({ outcome: 'failed' }),
    };
  }

  /**
   * Returns the trace context in `bytes[start, end)` if its message gets a span, and counts the span
   * towards the limit. Otherwise returns undefined and allocates nothing.
   */
  admitBytes(bytes: Buffer, start: number, end: number, stage: Stage): TraceContext | undefined {
    if (!isSampled(bytes, start, end, this.#settings.tracingRatio)) return undefined;
    if (!this.#hasRoom(stage)) return undefined;
    const text = bytes.toString('latin1', start, Math.min(end, start + CONTEXT_LENGTH + 1));
    const context = parseContext(text);
    if (context !== undefined) this.#count();
    return context;
  }

  /** Like `admitBytes`, for a context in `properties`. */
  admit(properties: PropertyLookup, stage: Stage): TraceContext | undefined {
    const text = findContextText(properties);
    if (text === undefined) return undefined;
    return this.admitBytes(this.#text, 0, this.#text.write(text), stage);
  }

  /** Like `admit`, for a further span of a context that was admitted before. */
  admitAgain(): boolean {
    if (!this.#hasRoom('later')) return false;
    this.#count();
    return true;
  }

  /**
   * The message keys to export. Keys may identify people, so they are exported only if configured. The
   * keys are copied, because a substring would keep the whole text in memory while its span is open.
   */
  keysOf(properties: PropertyLookup): string[] | undefined {
    if (!this.#settings.tracingExportsKeys) return undefined;
    const keys = properties.get(PROPERTY.KEYS)?.split(' ', KEYS_MAX).filter(Boolean);
    return keys?.map((key) => Buffer.from(cut(key)).toString());
  }

  add(span: Span): void {
    if (this.#isStopped || this.#queueBytes >= QUEUE_BYTES_MAX) {
      this.#counts.queueFull.add(1);
      return;
    }
    const encoded = this.#encode(span);
    this.#queueBytes += encoded.length;
    if (this.#queue.push(encoded) >= REQUEST_SPANS_MAX) void this.#send();
    this.#watchSecond();
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#second?.cancel();
    const last = Promise.resolve(this.#sending).then(() => this.#send());
    await this.#collector.closeAfter(last, STOP_MS);
  }

  #hasRoom(stage: Stage): boolean {
    const limit = this.#settings.tracingSpansPerSecond;
    if (this.#spansOfSecond < (stage === 'arrival' ? limit / 2 : limit)) return true;
    this.#counts.overLimit.add(1);
    return false;
  }

  #count(): void {
    this.#spansOfSecond++;
    this.#watchSecond();
  }

  #watchSecond(): void {
    if (this.#isStopped) return;
    this.#second ??= this.#runtime.clock.after(SECOND_MS, () => {
      this.#second = undefined;
      this.#spansOfSecond = 0;
      void this.#send();
    });
  }

  #send(): Promise<void> {
    return (this.#sending ??= this.#sendQueue()
      .catch((error: unknown) => this.#runtime.internalErrors.contain('an export of spans', error))
      .finally(() => {
        this.#sending = undefined;
        if (this.#queue.length > 0) this.#watchSecond();
      }));
  }

  /** Keeps sending while there are enough spans for a full request. The rest waits for the timer. */
  async #sendQueue(): Promise<void> {
    // Yield first, so that sending does not run inside the request that has filled the queue.
    await Promise.resolve();
    for (
      let least = 1;
      this.#queue.length >= least;
      least = this.#isStopped ? 1 : REQUEST_SPANS_MAX
    ) {
      const spans = this.#queue.splice(0, REQUEST_SPANS_MAX);
      const endRequest = this.#request.beginRequest(this.#source, SCOPE);
      for (const span of spans) {
        this.#request.encoded(span);
        this.#queueBytes -= span.length;
      }
      const rejected = await this.#collector.send(endRequest());
      const failed = Math.min(rejected ?? spans.length, spans.length);
      this.#counts.failed.add(failed);
      this.#counts.exported.add(spans.length - failed);
    }
  }

  #encode(span: Span): Buffer {
    const { operation, message, startMs, error, keys } = span;
    const { context, id, queueId, topic } = message;
    const writer = this.#writer;
    const whole = writer.begin(TAG.request.item);
    this.#writeId(TAG.span.traceId, Buffer.from(context.traceId, 'hex'));
    this.#writeId(TAG.span.spanId, this.#runtime.random.bytes(8));
    this.#writeId(TAG.span.parentId, Buffer.from(context.spanId, 'hex'));
    writer.textField(TAG.span.name, `${operation} ${cut(topic)}`);
    writer.numberField(TAG.span.kind, span.isRequest === true ? KIND.server : KIND.internal);
    writer.time(TAG.span.start, startMs);
    writer.time(TAG.span.end, Math.max(startMs, span.endMs));
    writer.attributes(TAG.span.attribute, {
      'messaging.system': 'rocketmq',
      'messaging.operation.name': operation,
      'messaging.destination.name': cut(topic),
      'messaging.destination.partition.id': queueId?.toString(),
      'messaging.message.id': id && cut(id),
      'messaging.consumer.group.name': span.group && cut(span.group),
    });
    writer.attributes(TAG.span.attribute, span.attributes ?? {});
    if (keys !== undefined) {
      writer.listAttribute(TAG.span.attribute, 'messaging.rocketmq.message.keys', keys);
    }
    if (error !== undefined) {
      const status = writer.begin(TAG.span.status);
      writer.textField(TAG.status.message, cut(error));
      writer.numberField(TAG.status.code, STATUS_ERROR);
      writer.close(status);
    }
    writer.close(whole);
    return writer.take();
  }

  #writeId(tag: number, id: Buffer): void {
    this.#writer.varint(tag);
    this.#writer.bytes(id);
  }
}

function cut(text: string): string {
  return text.slice(0, TEXT_LENGTH_MAX);
}
