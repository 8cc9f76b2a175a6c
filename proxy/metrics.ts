/** The metrics of a proxy. RocketMQ's proxy has only the first metric. */

import { accessMetrics } from '../network/access/mod.ts';
import { limitMetrics, refusalMetrics } from '../network/remoting/mod.ts';
import { SPANS_DOC } from '../network/telemetry/mod.ts';
import {
  counter,
  gauge,
  histogram,
  internalErrorMetrics,
  type Meter,
} from '../runtime/metrics/mod.ts';

const clientLabels = ['protocol', 'type', 'language', 'version'] as const;

export const proxyMetrics = {
  rocketmq_proxy_up: gauge('1 while the proxy runs.', ['proxy_mode']),
  ...limitMetrics,
  ...accessMetrics,
  ...internalErrorMetrics,
  ...refusalMetrics,
  gantry_proxy_clients: gauge('Connected clients.', clientLabels),
  gantry_proxy_connections: gauge(
    'Open connections of clients. `http` is HTTP/1; all of HTTP/2 counts as `grpc`.',
    ['protocol'],
  ),
  gantry_proxy_calls_total: counter('Finished gRPC calls, HTTP requests and remoting requests.', [
    'method',
    'code',
  ]),
  gantry_proxy_call_seconds: histogram(
    'Time from a call to its end, long polling included.',
    [0.001, 0.003, 0.01, 0.03, 0.1, 0.3, 1, 3, 10, 30],
    ['method'],
  ),
  gantry_proxy_spans_total: counter(SPANS_DOC, ['outcome']),
  gantry_proxy_renewed_messages: gauge(
    'Messages that the proxy keeps invisible for push consumers.',
  ),
  gantry_proxy_protocol_errors_total: counter('Malformed frames that clients have sent.', [
    'protocol',
  ]),
} as const;

export type ProxyMeter = Meter<typeof proxyMetrics>;
export type ClientLabels = Readonly<Record<(typeof clientLabels)[number], string>>;
