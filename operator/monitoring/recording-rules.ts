/** Recording rules: the series that dashboards draw, by cluster. System topics are not counted. */
import { diskRecordings } from './disks.ts';
import type { RecordingRule } from './rule.ts';
import { onceForEachGroup } from './series.ts';

const byCluster = 'sum by (namespace, gantry_cluster)';

/** The rate of messages that enter user topics. A transactional message counts only when committed. */
export function incoming(selector: string): string {
  const sent = `rate(rocketmq_messages_in_total{${selector}, is_system="false"}[5m])`;
  return `${sent} or rate(rocketmq_commit_messages_total{${selector}}[5m])`;
}

export function recordingRules(selector: string): RecordingRule[] {
  const users = `{${selector}, is_system="false"}`;
  const lag = (metric: string): string =>
    onceForEachGroup(`${metric}${users}`, selector, 'consumer_group, topic');
  return [
    {
      record: 'gantry:messages_in:rate5m',
      expr: `${byCluster} (${incoming(selector)})`,
    },
    {
      record: 'gantry:messages_out:rate5m',
      expr: `${byCluster} (rate(rocketmq_messages_out_total${users}[5m]))`,
    },
    {
      record: 'gantry:bytes_in:rate5m',
      expr: `${byCluster} (rate(rocketmq_throughput_in_total${users}[5m]))`,
    },
    {
      record: 'gantry:bytes_out:rate5m',
      expr: `${byCluster} (rate(rocketmq_throughput_out_total${users}[5m]))`,
    },
    {
      record: 'gantry:set_messages_in:rate2m',
      expr: loadOfSets('rocketmq_messages_in_total', selector),
    },
    {
      record: 'gantry:set_bytes_in:rate2m',
      expr: loadOfSets('rocketmq_throughput_in_total', selector),
    },
    {
      record: 'gantry:consumer_lag_messages:sum',
      expr: `sum by (namespace, gantry_cluster, consumer_group, topic) (${lag('rocketmq_consumer_lag_messages')})`,
    },
    {
      record: 'gantry:consumer_lag_milliseconds:max',
      expr: `max by (namespace, gantry_cluster, consumer_group, topic) (${lag('rocketmq_consumer_lag_latency_milliseconds')})`,
    },
    {
      record: 'gantry:rpc_latency_milliseconds:p99_5m',
      expr: `histogram_quantile(0.99, sum by (namespace, gantry_cluster, component, pod, le) (rate(rocketmq_rpc_latency_milliseconds_bucket{${selector}, is_long_polling="false"}[5m])))`,
    },
    ...diskRecordings(selector),
  ];
}

/**
 * The load for autoscalers, by the name that a set's groups share. A set without traffic has no counter,
 * and gets 0 as long as one of its brokers answers. So "no load" differs from "no data".
 */
function loadOfSets(counter: string, selector: string): string {
  const bySet = (series: string): string =>
    `sum by (namespace, gantry_cluster, broker_set) (label_replace(${series}, "broker_set", "$1", "node_id", "(.+)-[0-9]+"))`;
  const idle = `0 * rocketmq_topic_number{${selector}}`;
  return `${bySet(`rate(${counter}{${selector}}[2m])`)} or ${bySet(idle)}`;
}
