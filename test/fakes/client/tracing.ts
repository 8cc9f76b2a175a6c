/** The real API of OpenTelemetry, with a tracer that keeps its spans and a small propagator. */
import { AsyncLocalStorage } from 'node:async_hooks';
import * as api from '@opentelemetry/api';
import type { OpenTelemetry } from '../../../client/mod.ts';

export interface KeptSpan {
  readonly name: string;
  readonly id: string;
  readonly traceId: string;
  readonly parentId: string | undefined;
  readonly kind: api.SpanKind | undefined;
  readonly attributes: api.Attributes;
  status?: api.SpanStatusCode;
  isEnded: boolean;
}

const propagator: api.TextMapPropagator = {
  fields: () => ['traceparent', 'tracestate'],
  inject(context, carrier, setter) {
    const { spanId, traceId } = api.trace.getSpanContext(context) ?? api.INVALID_SPAN_CONTEXT;
    setter.set(carrier, 'traceparent', `00-${traceId}-${spanId}-01`);
    setter.set(carrier, 'tracestate', '');
  },
  extract(context, carrier, getter) {
    const [, traceId, spanId = ''] = String(getter.get(carrier, 'traceparent')).split('-');
    if (traceId === undefined) return context;
    return api.trace.setSpanContext(context, { traceId, spanId, traceFlags: 1 });
  },
};

/** `currentId` is the id of the current span. */
export function keptTracing() {
  const spans: KeptSpan[] = [];
  const current = new AsyncLocalStorage<api.Context>();
  const active = () => current.getStore() ?? api.ROOT_CONTEXT;
  const tracer: Pick<api.Tracer, 'startSpan'> = {
    startSpan(name, { attributes, kind } = {}, context = active()) {
      const parent = api.trace.getSpanContext(context);
      const id = String(spans.length + 1).padStart(16, '0');
      const traceId = parent?.traceId ?? id + id;
      const ids = { id, traceId, parentId: parent?.spanId };
      const kept: KeptSpan = { ...ids, name, kind, attributes: { ...attributes }, isEnded: false };
      spans.push(kept);
      return Object.assign(api.trace.wrapSpanContext({ traceId, spanId: id, traceFlags: 1 }), {
        setAttributes: (more: api.Attributes) => Object.assign(kept.attributes, more),
        setStatus: ({ code }: api.SpanStatus) => Object.assign(kept, { status: code }),
        end: () => Object.assign(kept, { isEnded: true }),
      });
    },
  };
  const context = { active, with: (one: api.Context, run: () => unknown) => current.run(one, run) };
  const tracing: OpenTelemetry = { ...api, context, tracer, propagator };
  return { spans, tracing, currentId: () => api.trace.getSpanContext(active())?.spanId };
}
