/**
 * Creates OpenTelemetry spans that follow the conventions for messaging. The application passes in the
 * API module, so the client does not depend on it. The trace context is carried in properties such as
 * `traceparent`. A consumer's spans are children of the send span, so that a viewer shows one trace.
 */
import { PROPERTY } from '../../protocol/mod.ts';
import type { OutgoingMessage, ReceivedMessage } from './message.ts';
import { isMessage } from './message-check.ts';

type Attributes = Record<string, string | number | undefined>;

/** The part of `Span` from `@opentelemetry/api` that the client uses. */
export interface Span {
  setAttributes(attributes: Record<string, string | number | undefined>): unknown;
  setStatus(status: { code: number; message?: string }): unknown;
  end(): void;
}

/** The part of `Tracer` from `@opentelemetry/api` that the client uses. */
export interface Tracer {
  startSpan(name: string, options: object, context: unknown): Span;
}

/** The part of `TextMapPropagator` from `@opentelemetry/api` that the client uses. */
export interface Propagator {
  inject(context: unknown, carrier: unknown, setter: unknown): void;
  extract(context: unknown, carrier: unknown, getter: unknown): unknown;
}

/** The part of the module `@opentelemetry/api` that the client uses. */
export interface OpenTelemetry {
  readonly ROOT_CONTEXT: unknown;
  readonly context: { active(): unknown; with(context: unknown, run: () => unknown): unknown };
  readonly trace: {
    getTracer(name: string): Tracer;
    setSpan(context: unknown, span: Span): unknown;
  };
  readonly propagation: Propagator;
  /** Replaces the global tracer. */
  readonly tracer?: Tracer;
  /** Replaces the global propagator. */
  readonly propagator?: Propagator;
}

export interface OpenSpan {
  /** The context in which this span is the current span. */
  readonly context: unknown;
  readonly succeed: (attributes?: Attributes) => void;
  readonly fail: (error: unknown) => void;
}

/** Adds the trace context of the send to a message, unless the message already has one. */
export type Stamp = <M extends OutgoingMessage>(message: M) => M;

/** `nack` asks for another delivery, `reject` for a dead letter. */
export type Settlement = 'ack' | 'nack' | 'reject';

const KINDS = { send: 3, process: 4, settle: 2 } as const;
const STATUS_ERROR = 2;

const setter = {
  set(carrier: Record<string, string>, name: string, value: string): void {
    // A property cannot be empty.
    if (value !== '') carrier[name] = value;
  },
};

const getter = {
  keys: (carrier: ReadonlyMap<string, string>) => [...carrier.keys()],
  get: (carrier: ReadonlyMap<string, string>, name: string) =>
    carrier.get(name) ?? (name === 'traceparent' ? carrier.get(PROPERTY.TRACE_CONTEXT) : undefined),
};

export class Tracing {
  readonly #api: OpenTelemetry;
  readonly #tracer: Tracer;
  readonly #propagator: Propagator;
  readonly #common: Attributes;

  constructor(api: OpenTelemetry, clientId: string) {
    this.#api = api;
    this.#tracer = api.tracer ?? api.trace.getTracer('gantry-client');
    this.#propagator = api.propagator ?? api.propagation;
    this.#common = { 'messaging.system': 'rocketmq', 'messaging.client.id': clientId };
  }

  async send<T>(
    messages: readonly OutgoingMessage[],
    send: (stamp: Stamp) => Promise<T>,
  ): Promise<T> {
    const span = this.#begin('send', 'send', this.#api.context.active(), {
      'messaging.destination.name': messages[0]?.topic,
      ...(messages.length > 1 && { 'messaging.batch.message_count': messages.length }),
    });
    const carrier: Record<string, string> = {};
    this.#propagator.inject(span.context, carrier, setter);
    try {
      const result = await send((message) =>
        // The copy of a wrong message could pass the check.
        isMessage(message) && message.properties?.['traceparent'] === undefined
          ? { ...message, properties: { ...carrier, ...message.properties } }
          : message,
      );
      const id = (result as { messageId?: string } | undefined)?.messageId;
      span.succeed(messages.length === 1 ? { 'messaging.message.id': id } : {});
      return result;
    } catch (error) {
      span.fail(error);
      throw error;
    }
  }

  beginProcess(message: ReceivedMessage, group: string): OpenSpan {
    return this.#beginFor('process', 'process', message, group);
  }

  /** Runs a handler inside a new span, which is the active span meanwhile. */
  process(message: ReceivedMessage, group: string, run: () => void | Promise<void>): Promise<void> {
    const span = this.beginProcess(message, group);
    return within(span, async () => void (await this.#api.context.with(span.context, run)));
  }

  settle<T>(how: Settlement, message: ReceivedMessage, group: string, run: () => Promise<T>) {
    return within(this.#beginFor('settle', how, message, group), run);
  }

  #beginFor(type: keyof typeof KINDS, name: string, message: ReceivedMessage, group: string) {
    const parent = this.#propagator.extract(this.#api.ROOT_CONTEXT, message.properties, getter);
    return this.#begin(type, name, parent, {
      'messaging.destination.name': message.topic,
      'messaging.destination.partition.id': String(message.queueId),
      'messaging.consumer.group.name': group,
      'messaging.message.id': message.messageId,
      'gantry.delivery.attempt': message.reconsumeTimes + 1,
    });
  }

  #begin(type: keyof typeof KINDS, name: string, parent: unknown, own: Attributes): OpenSpan {
    const operation = { 'messaging.operation.type': type, 'messaging.operation.name': name };
    const options = { kind: KINDS[type], attributes: { ...this.#common, ...operation, ...own } };
    const title = `${name} ${own['messaging.destination.name'] ?? ''}`;
    const span = this.#tracer.startSpan(title, options, parent);
    return {
      context: this.#api.trace.setSpan(parent, span),
      succeed(attributes = {}) {
        span.setAttributes(attributes);
        span.end();
      },
      fail(error) {
        const isError = error instanceof Error;
        span.setAttributes({ 'error.type': isError ? error.name : '_OTHER' });
        span.setStatus({ code: STATUS_ERROR, ...(isError && { message: error.message }) });
        span.end();
      },
    };
  }
}

async function within<T>(span: OpenSpan, run: () => Promise<T>): Promise<T> {
  try {
    const result = await run();
    span.succeed();
    return result;
  } catch (error) {
    span.fail(error);
    throw error;
  }
}
