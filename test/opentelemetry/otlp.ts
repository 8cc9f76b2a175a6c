/** Reads OTLP with protobuf.js, or from the JSON that a collector writes, into flat rows. */
import { fileURLToPath } from 'node:url';
import { loadSync, type MethodDefinition } from '@grpc/proto-loader';

export type Values = Readonly<Record<string, unknown>>;

export interface SeenSpan {
  readonly service: unknown;
  readonly name: string;
  readonly traceId: string;
  readonly spanId: string;
  readonly parentId: string;
  readonly startMs: number;
  readonly endMs: number;
  readonly attributes: Values;
  readonly error: string | undefined;
}

export interface SeenPoint {
  readonly service: unknown;
  readonly scope: string;
  readonly name: string;
  readonly unit: string;
  /** Such as `gauge of int` or `monotonic delta sum of int`. */
  readonly type: string;
  readonly labels: Values;
  /** For a histogram, its count. */
  readonly value: number;
  readonly sum: number | undefined;
  readonly counts: readonly number[];
  readonly bounds: readonly number[];
  readonly startMs: number;
  readonly endMs: number;
}

/** Any message of OTLP. JSON has its large numbers as texts, and its ids in hexadecimal. */
// biome-ignore lint/suspicious/noExplicitAny: the tests check what it has
type Message = any; // oxlint-disable-line typescript/no-explicit-any

export const SPANS_PATH = '/opentelemetry.proto.collector.trace.v1.TraceService/Export';
export const METRICS_PATH = '/opentelemetry.proto.collector.metrics.v1.MetricsService/Export';

const proto = loadSync(fileURLToPath(new URL('otlp.proto', import.meta.url)), { longs: Number });
const methods = proto['Both'] as Record<'Spans' | 'Metrics', MethodDefinition<object, object>>;

export const decodeSpans = (bytes: Buffer) => spansOf(methods.Spans.requestDeserialize(bytes));
export const decodePoints = (bytes: Buffer) => pointsOf(methods.Metrics.requestDeserialize(bytes));

export function encodeRejection(count: number, reason: string): Buffer {
  return methods.Spans.responseSerialize({ partialSuccess: { count, reason } });
}

export function spansOf(request: Message): SeenSpan[] {
  return itemsOf(request.resourceSpans, 'scopeSpans', 'spans').map(({ service, item }) => ({
    service,
    name: item.name,
    traceId: item.traceId.toString('hex'),
    spanId: item.spanId.toString('hex'),
    parentId: item.parentSpanId?.toString('hex') ?? '',
    startMs: Number(item.startTimeUnixNano) / 1e6,
    endMs: Number(item.endTimeUnixNano) / 1e6,
    attributes: valuesOf(item.attributes),
    error: item.status?.code === 2 ? (item.status.message ?? '') : undefined,
  }));
}

export function pointsOf(request: Message): SeenPoint[] {
  return itemsOf(request.resourceMetrics, 'scopeMetrics', 'metrics').flatMap(({ item, ...of }) => {
    const kind = ['gauge', 'sum', 'histogram'].find((name) => item[name] !== undefined) ?? '';
    const { dataPoints, aggregationTemporality = 0, isMonotonic = false } = item[kind];
    const temporality = ['', 'delta ', 'cumulative '][aggregationTemporality];
    return dataPoints.map((point: Message) => ({
      ...of,
      name: item.name,
      unit: item.unit ?? '',
      type: `${isMonotonic ? 'monotonic ' : ''}${temporality}${kind} of ${'asInt' in point ? 'int' : 'double'}`,
      labels: valuesOf(point.attributes),
      value: Number(point.asInt ?? point.asDouble ?? point.count ?? 0),
      sum: point.sum,
      counts: (point.bucketCounts ?? []).map(Number),
      bounds: point.explicitBounds ?? [],
      startMs: Number(point.startTimeUnixNano) / 1e6,
      endMs: Number(point.timeUnixNano) / 1e6,
    }));
  });
}

function itemsOf(resources: Message[] = [], scopes: string, items: string) {
  return resources.flatMap((one) =>
    (one[scopes] as Message[]).flatMap((scoped) =>
      (scoped[items] as Message[]).map((item) => ({
        service: valuesOf(one.resource?.attributes)['service.name'],
        scope: scoped.scope.name as string,
        item,
      })),
    ),
  );
}

function valuesOf(pairs: Message[] = []): Values {
  return Object.fromEntries(pairs.map(({ key, value }) => [key, valueOf(value)]));
}

function valueOf({ stringValue, boolValue, intValue, arrayValue }: Message): unknown {
  if (intValue !== undefined) return Number(intValue);
  return stringValue ?? boolValue ?? arrayValue?.values?.map(valueOf);
}
