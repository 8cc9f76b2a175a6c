/** Options of the export to an OpenTelemetry collector. The options for metrics have RocketMQ's names. */
import type { Address } from '../mod.ts';
import { flag, integer, number, type Option, oneOf, secret, text } from './options.ts';

const FILE = { fallback: '', pattern: /^(?:\/.*)?$/, expected: 'an absolute path' };
const URL_FORM = /^(?:(?:(https?):\/\/)?(?:([\w.-]+)|\[([\da-fA-F:.]+)\])(?::(\d{1,5}))?\/?)?$/;

/**
 * Parses a collector's URL. Returns undefined if it is empty or invalid. The default scheme is `https`,
 * as in RocketMQ. The host name is not checked until it is resolved, so that a server starts with any
 * endpoint that a manifest allows.
 */
export function parseTarget(url: string): { isSecure: boolean; address: Address } | undefined {
  const [, scheme, name, ip, digits] = URL_FORM.exec(url) ?? [];
  const isSecure = scheme !== 'http';
  const host = name ?? ip;
  const port = Number(digits ?? (isSecure ? 443 : 80));
  return host === undefined || port > 65_535 ? undefined : { isSecure, address: { host, port } };
}

function target(doc: string): Option<string> {
  const expected = 'http://host:port or https://host:port';
  const option = text({ fallback: '', pattern: URL_FORM, expected, doc });
  const isUrl = (raw: string): boolean => raw === '' || parseTarget(raw) !== undefined;
  return { ...option, read: (raw) => (isUrl(raw) ? option.read(raw) : { expected }) };
}

/** Options of brokers, proxies and controllers. In a role's table they must follow `everyRole`. */
export const metricExportOptions = {
  metricsExporterType: oneOf(['DISABLE', 'PROM', 'OTLP_GRPC'], {
    fallback: 'DISABLE',
    doc: '`PROM` serves `/metrics` on `metricsPromExporterPort` too, where the Java server has it. `OTLP_GRPC` sends the metrics to `metricsGrpcExporterTarget` too.',
  }),
  metricsGrpcExporterTarget: target(
    'The OpenTelemetry collector for metrics. Without a scheme, it is `https`.',
  ),
  metricsGrpcExporterHeader: secret({
    fallback: '',
    doc: 'Headers of each export of metrics, as `name:value,name:value`.',
  }),
  metricGrpcExporterIntervalInMills: integer({
    fallback: 60_000,
    min: 100,
    max: 86_400_000,
    java: 'long',
    doc: 'Milliseconds between two exports of metrics.',
  }),
  metricGrpcExporterTimeOutInMills: integer({
    fallback: 3000,
    min: 100,
    max: 600_000,
    java: 'long',
    doc: 'Milliseconds that the collector has for one request with metrics.',
  }),
  metricsInDelta: flag({
    fallback: false,
    doc: 'Whether exported counters and histograms have only what has happened since the last export.',
  }),
  metricsExportBatchMaxDataPoints: integer({
    fallback: 1000,
    min: 1,
    max: 1_000_000,
    doc: 'The most points in one request. A request also ends after 1 MiB.',
  }),
  otlpHeaderPath: text({
    ...FILE,
    doc: 'File with headers for the collector, one `name: value` in each line. Changes apply at once. An option of Gantry.',
  }),
  otlpTrustCertPath: text({
    ...FILE,
    doc: "PEM file of the authorities of an `https` collector; if empty, the system's. An option of Gantry.",
  }),
} as const;

/** Tracing options of brokers and proxies. */
export const tracingOptions = {
  tracingTarget: target(
    'The OpenTelemetry collector for spans; if empty, there are none. Without a scheme, it is `https`. An option of Gantry.',
  ),
  tracingRatio: number({
    fallback: 1,
    min: 0,
    max: 1,
    outside: 'refused',
    doc: 'The share of the sampled traces that get spans, chosen by trace id. An option of Gantry.',
  }),
  tracingSpansPerSecond: integer({
    fallback: 1000,
    min: 2,
    max: 100_000,
    doc: 'The most spans in a second. Arriving messages may use half of them. An option of Gantry.',
  }),
  tracingExportsKeys: flag({
    fallback: false,
    doc: 'Whether the span of a stored message has its first four keys. An option of Gantry.',
  }),
} as const;
