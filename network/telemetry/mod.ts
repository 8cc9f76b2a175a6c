export { Collector, EXPORT_PATHS } from './collector.ts';
export { MetricExport } from './metric-export.ts';
export type { Attributes, Source } from './otlp.ts';
export { SPANS_DOC, type Span, SpanExport, type TracedMessage } from './span-export.ts';
