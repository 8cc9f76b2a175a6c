/**
 * The Grafana dashboard of a cluster: traffic, lag, replication, latency and disks. One variant lets
 * the viewer choose the cluster. The other variant is fixed to one cluster.
 */

import { createHash } from 'node:crypto';
import type { Dashboard } from './dashboard.ts';
import { proxyRow } from './proxies.ts';
import { incoming } from './recording-rules.ts';
import { replicationRow } from './replication.ts';
import { type MonitoredCluster, seriesOf, withoutSlaves } from './series.ts';
import { siteRow } from './sites.ts';
import { tenantRow } from './tenants.ts';
import { tieringRow } from './tiering.ts';

const anyComponent = 'component=~"broker|nameserver"';

export const clusterDashboard: Dashboard = {
  uid: 'gantry-cluster',
  title: 'Gantry / Cluster',
  description: 'Brokers, controllers, name servers and proxies of a RocketMQCluster.',
  variables: [
    {
      name: 'namespace',
      label: 'Namespace',
      query: `label_values(up{${anyComponent}}, namespace)`,
    },
    {
      name: 'cluster',
      label: 'Cluster',
      query: `label_values(up{${anyComponent}, namespace=~"$namespace"}, gantry_cluster)`,
    },
  ],
  rows: rowsOf('namespace=~"$namespace", gantry_cluster=~"$cluster"'),
};

/** Grafana's limit for the length of a dashboard's UID. */
const UID_CHARACTERS_MAX = 40;

/** The dashboard that is fixed to one cluster. One Grafana may have several of these. */
export function dashboardOf(cluster: MonitoredCluster): Dashboard {
  const { namespace, name } = cluster;
  const digest = createHash('sha256').update(`${namespace}/${name}`).digest('hex');
  return {
    uid: `gantry-${digest}`.slice(0, UID_CHARACTERS_MAX),
    title: `Gantry / ${namespace} / ${name}`,
    description: `Brokers, controllers, name servers and proxies of the RocketMQCluster ${name} in ${namespace}.`,
    variables: [],
    rows: rowsOf(seriesOf(cluster)),
  };
}

type Row = Dashboard['rows'][number];

function rowsOf(selector: string): Row[] {
  return [
    overview(selector),
    traffic(selector),
    consumers(selector),
    replicationRow(selector),
    proxyRow(selector),
    disk(selector),
    tenantRow(selector),
    processes(selector),
    siteRow(selector),
    tieringRow(selector),
  ];
}

function overview(selector: string): Row {
  return {
    title: 'Overview',
    panels: [
      {
        title: 'Brokers up',
        kind: 'number',
        unit: 'short',
        columns: 4,
        queries: [{ expr: `sum(up{component="broker", ${selector}})`, legend: 'brokers' }],
      },
      {
        title: 'Name servers up',
        kind: 'number',
        unit: 'short',
        columns: 4,
        queries: [{ expr: `sum(up{component="nameserver", ${selector}})`, legend: 'name servers' }],
      },
      {
        title: 'Messages in',
        kind: 'number',
        unit: 'msg/s',
        columns: 4,
        queries: [{ expr: `sum(gantry:messages_in:rate5m{${selector}})`, legend: 'in' }],
      },
      {
        title: 'Messages out',
        kind: 'number',
        unit: 'msg/s',
        columns: 4,
        queries: [{ expr: `sum(gantry:messages_out:rate5m{${selector}})`, legend: 'out' }],
      },
      {
        title: 'Lag',
        kind: 'number',
        unit: 'short',
        columns: 4,
        queries: [
          { expr: `sum(gantry:consumer_lag_messages:sum{${selector}})`, legend: 'messages' },
        ],
      },
      {
        title: 'Fullest disk',
        kind: 'number',
        unit: 'percentunit',
        columns: 4,
        queries: [{ expr: `max(gantry:disk_used:ratio{${selector}})`, legend: 'used' }],
      },
    ],
  };
}

function traffic(selector: string): Row {
  return {
    title: 'Traffic',
    panels: [
      {
        title: 'Messages',
        kind: 'lines',
        unit: 'msg/s',
        columns: 12,
        queries: [
          { expr: `gantry:messages_in:rate5m{${selector}}`, legend: '{{gantry_cluster}} in' },
          { expr: `gantry:messages_out:rate5m{${selector}}`, legend: '{{gantry_cluster}} out' },
        ],
      },
      {
        title: 'Bytes',
        kind: 'lines',
        unit: 'Bps',
        columns: 12,
        queries: [
          { expr: `gantry:bytes_in:rate5m{${selector}}`, legend: '{{gantry_cluster}} in' },
          { expr: `gantry:bytes_out:rate5m{${selector}}`, legend: '{{gantry_cluster}} out' },
        ],
      },
      {
        title: 'Busiest topics',
        kind: 'lines',
        unit: 'msg/s',
        columns: 12,
        queries: [
          {
            expr: `topk(10, sum by (topic) (${incoming(selector)}))`,
            legend: '{{topic}}',
          },
        ],
      },
      {
        title: 'Messages in, by broker',
        kind: 'lines',
        unit: 'msg/s',
        columns: 12,
        queries: [
          {
            expr: `sum by (pod) (${incoming(selector)})`,
            legend: '{{pod}}',
          },
        ],
      },
      {
        title: 'Transactions',
        kind: 'lines',
        unit: 'short',
        columns: 12,
        queries: [
          { expr: sumOfMasters('rocketmq_half_messages', selector), legend: 'open' },
          { expr: sumOfMasters('gantry_transactions_given_up', selector), legend: 'given up' },
          {
            expr: `sum(rate(rocketmq_commit_messages_total{${selector}}[5m]))`,
            legend: 'commits/s',
          },
          {
            expr: `sum(rate(rocketmq_rollback_messages_total{${selector}}[5m]))`,
            legend: 'rollbacks/s',
          },
        ],
      },
    ],
  };
}

function consumers(selector: string): Row {
  return {
    title: 'Consumers',
    panels: [
      {
        title: 'Lag',
        kind: 'lines',
        unit: 'short',
        columns: 12,
        description: 'Messages that are not committed, also of groups without members.',
        queries: [
          {
            expr: `topk(10, gantry:consumer_lag_messages:sum{${selector}})`,
            legend: '{{consumer_group}} {{topic}}',
          },
        ],
      },
      {
        title: 'Age of the oldest unconsumed message',
        kind: 'lines',
        unit: 'ms',
        columns: 12,
        queries: [
          {
            expr: `topk(10, gantry:consumer_lag_milliseconds:max{${selector}})`,
            legend: '{{consumer_group}} {{topic}}',
          },
        ],
      },
      {
        title: 'Connections',
        kind: 'lines',
        unit: 'short',
        columns: 12,
        description: 'Of producers and consumers to masters, and of all programs to all servers.',
        queries: [
          { expr: sumOfMasters('rocketmq_producer_connections', selector), legend: 'producers' },
          { expr: sumOfMasters('rocketmq_consumer_connections', selector), legend: 'consumers' },
          { expr: `sum(gantry_remoting_connections{${selector}})`, legend: 'all' },
        ],
      },
      {
        title: 'Requests that wait',
        kind: 'lines',
        unit: 'short',
        columns: 12,
        queries: [
          {
            expr: `sum by (pod, processor) (rocketmq_processor_watermark{${selector}})`,
            legend: '{{pod}} {{processor}}',
          },
        ],
      },
    ],
  };
}

function disk(selector: string): Row {
  return {
    title: 'Disk',
    panels: [
      {
        title: 'Disk used',
        kind: 'lines',
        unit: 'percentunit',
        columns: 8,
        queries: [{ expr: `gantry:disk_used:ratio{${selector}}`, legend: '{{pod}}' }],
      },
      {
        title: 'Not on the disk yet',
        kind: 'lines',
        unit: 'bytes',
        columns: 8,
        description: 'What a power cut would cost a broker by itself.',
        queries: [{ expr: `rocketmq_storage_flush_behind_bytes{${selector}}`, legend: '{{pod}}' }],
      },
      {
        title: 'Oldest message',
        kind: 'lines',
        unit: 'ms',
        columns: 8,
        queries: [
          {
            expr: `rocketmq_storage_message_reserve_time_milliseconds{${selector}}`,
            legend: '{{pod}}',
          },
        ],
      },
    ],
  };
}

function processes(selector: string): Row {
  return {
    title: 'Processes',
    panels: [
      {
        title: 'Request latency, p99',
        kind: 'lines',
        unit: 'ms',
        columns: 6,
        queries: [
          { expr: `gantry:rpc_latency_milliseconds:p99_5m{${selector}}`, legend: '{{pod}}' },
        ],
      },
      {
        title: 'Processor',
        kind: 'lines',
        unit: 'short',
        columns: 6,
        queries: [{ expr: `rate(process_cpu_seconds_total{${selector}}[5m])`, legend: '{{pod}}' }],
      },
      {
        title: 'Memory',
        kind: 'lines',
        unit: 'bytes',
        columns: 6,
        queries: [{ expr: `process_resident_memory_bytes{${selector}}`, legend: '{{pod}}' }],
      },
      {
        title: 'Event loop delay, p99',
        kind: 'lines',
        unit: 's',
        columns: 6,
        queries: [{ expr: `nodejs_eventloop_lag_p99_seconds{${selector}}`, legend: '{{pod}}' }],
      },
    ],
  };
}

function sumOfMasters(metric: string, selector: string): string {
  return `sum(${withoutSlaves(`${metric}{${selector}}`, selector)})`;
}
