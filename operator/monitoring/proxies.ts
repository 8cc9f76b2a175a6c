/** The alerts and the dashboard row about proxies. `selector` selects the series of a cluster. */
import type { Dashboard, Panel } from './dashboard.ts';
import { type AlertRule, THRESHOLD } from './rule.ts';

/** Excludes codes that healthy clients get all the time, e.g. when a receive finds no messages. */
const ERRORS =
  'code!~"OK|CANCELLED|(MESSAGE|PULL|QUERY)_NOT_FOUND|PULL_RETRY_IMMEDIATELY|POLLING_TIMEOUT|TOPIC_NOT_EXIST"';
/** Errors that are not the fault of the client. */
const SERVER_ERRORS =
  'code=~"INTERNAL_SERVER_ERROR|SYSTEM_ERROR|(PROXY|.*_PERSISTENCE|FLUSH_.*)_TIMEOUT|.*_NOT_AVAILABLE"';
/** Excludes calls that stay open for a long time on purpose. */
const SHORT_CALLS =
  'method!~"ReceiveMessage|http.receive|Telemetry|.*PULL_MESSAGE|POP_MESSAGE|NOTIFICATION"';

const POD = 'namespace, gantry_cluster, pod';

export const proxyAlerts = (selector: string): AlertRule[] => [
  {
    alert: 'GantryProxyDown',
    severity: 'warning',
    expr: `up{${selector}, component="proxy"} == 0`,
    for: '5m',
    summary: 'Proxy {{ $labels.pod }} does not answer.',
    description: 'Its clients use the other proxies, if there are any.',
    action:
      'Look at the pod as for [GantryBrokerDown](#gantrybrokerdown). Nothing is lost: messages that were not acknowledged are delivered again.',
  },
  {
    alert: 'GantryNoProxy',
    severity: 'critical',
    expr: `sum by (namespace, gantry_cluster) (up{${selector}, component="proxy"}) == 0`,
    for: '1m',
    summary: 'No proxy of {{ $labels.gantry_cluster }} answers.',
    description: 'gRPC clients and clients outside of Kubernetes can neither send nor receive.',
    action:
      '`kubectl describe rmqpx` says why the pods are not ready. Clients reconnect by themselves.',
  },
  {
    alert: 'GantryProxyErrors',
    severity: 'warning',
    expr: `${callRate(POD, selector, SERVER_ERRORS)} / ${callRate(POD, selector)} > ${THRESHOLD} / 100`,
    for: '10m',
    threshold: { value: 5, unit: 'percent', of: 'the calls that fail' },
    summary: '{{ $value | humanizePercentage }} of the calls to {{ $labels.pod }} fail.',
    description: 'They end with an internal error or a timeout. Mistakes of clients do not count.',
    action:
      'The dashboard shows the methods and codes, and the log of the proxy has the reasons. Usually a broker is down or slow, or the proxy cannot reach it.',
  },
];

export function proxyRow(selector: string): Dashboard['rows'][number] {
  const sumBy = (labels: string, metric: string): string =>
    `sum by (${labels}) (${metric}{${selector}})`;
  const buckets = `sum by (method, le) (rate(gantry_proxy_call_seconds_bucket{${selector}, ${SHORT_CALLS}}[5m]))`;
  return {
    title: 'Proxies',
    panels: [
      lines('Proxies up', 'short', `sum(rocketmq_proxy_up{${selector}})`, 'proxies'),
      lines(
        'Clients by language and version',
        'short',
        sumBy('language, version', 'gantry_proxy_clients'),
        '{{language}} {{version}}',
      ),
      lines(
        'Clients by type',
        'short',
        sumBy('protocol, type', 'gantry_proxy_clients'),
        '{{protocol}} {{type}}',
      ),
      lines(
        'Proxy connections',
        'short',
        sumBy('pod, protocol', 'gantry_proxy_connections'),
        '{{pod}} {{protocol}}',
      ),
      lines('Calls', 'ops', callRate('method', selector), '{{method}}'),
      lines(
        'Failed calls',
        'ops',
        callRate('method, code', selector, ERRORS),
        '{{method}} {{code}}',
      ),
      lines('Call latency, p99', 's', `histogram_quantile(0.99, ${buckets})`, '{{method}}'),
      lines(
        'Messages being renewed',
        'short',
        sumBy('pod', 'gantry_proxy_renewed_messages'),
        '{{pod}}',
      ),
    ],
  };
}

function callRate(labels: string, ...matchers: readonly string[]): string {
  return `sum by (${labels}) (rate(gantry_proxy_calls_total{${matchers.join(', ')}}[5m]))`;
}

function lines(title: string, unit: Panel['unit'], expr: string, legend: string): Panel {
  return { title, kind: 'lines', unit, columns: 6, queries: [{ expr, legend }] };
}
