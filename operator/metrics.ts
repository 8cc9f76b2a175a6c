/**
 * Metrics of the operator. Queues have the metric names of client-go, so that existing dashboards
 * work.
 */
import { counter, gauge, histogram, type MetricsRegistry, meter } from '../runtime/metrics/mod.ts';

const SECONDS = [0.001, 0.005, 0.01, 0.05, 0.1, 0.5, 1, 5, 10, 60];

export const operatorMetrics = {
  workqueue_depth: gauge('Objects that wait to be reconciled.', ['name']),
  workqueue_adds_total: counter('Objects put into the queue.', ['name']),
  workqueue_queue_duration_seconds: histogram('Time in the queue.', SECONDS, ['name']),
  workqueue_work_duration_seconds: histogram('Time that a worker needs for an object.', SECONDS, [
    'name',
  ]),
  workqueue_retries_total: counter('Objects put back after a failure.', ['name']),
  workqueue_unfinished_work_seconds: gauge('Sum of the ages of all work under way.', ['name']),
  workqueue_longest_running_processor_seconds: gauge('Age of the oldest work under way.', ['name']),
  gantry_operator_reconciles_total: counter('Reconciles, by how they ended.', ['name', 'result']),
  gantry_operator_leading: gauge('1 while this process leads.'),
  gantry_operator_cached_objects: gauge('Objects in the caches.', ['resource']),
  gantry_operator_objects: gauge('Objects of our kinds, by what their status says.', [
    'resource',
    'phase',
  ]),
  gantry_operator_stalled_objects: gauge(
    'Objects for which nothing more happens until somebody acts.',
    ['resource', 'reason'],
  ),
  gantry_operator_cluster_condition: gauge(
    '1 for each condition of each RocketMQCluster. Only the leader shows it.',
    ['cluster_namespace', 'cluster', 'type', 'status', 'reason'],
  ),
  gantry_operator_object_needs_action: gauge(
    '1 for each other object that needs a person, up to 20 of a kind in a namespace. Only the leader shows it.',
    ['kind', 'object_namespace', 'name', 'reason'],
  ),
  gantry_operator_certificate_expiry_timestamp_seconds: gauge(
    'When the certificate of the servers of a cluster, or its authority, expires.',
    ['cluster_namespace', 'cluster'],
  ),
  gantry_operator_backup_check_timestamp_seconds: gauge(
    'When the last check of the backups of a broker group ended, with its result: `Passed`, `Damaged` or `NotRun`.',
    ['cluster_namespace', 'cluster', 'group', 'result'],
  ),
  gantry_operator_lists_total: counter('Whole lists read.', ['resource']),
  gantry_operator_watches_total: counter('Watches begun.', ['resource']),
  gantry_operator_watch_restarts_total: counter('Watches that were interrupted.', [
    'resource',
    'cause',
  ]),
  gantry_operator_watch_silence_seconds: gauge(
    'Time since the API server last sent anything about a resource.',
    // The label is `scope`, because Prometheus uses `namespace` for the operator's own namespace.
    ['resource', 'scope'],
  ),
  gantry_operator_api_request_duration_seconds: histogram(
    'Duration of requests to the API server, without watches.',
    SECONDS,
    ['method', 'code'],
  ),
  gantry_operator_events_lost_total: counter('Events that were not written.'),
} as const;

export function operatorMeter(registry: MetricsRegistry) {
  return registry.add(meter(operatorMetrics));
}

export type OperatorMeter = ReturnType<typeof operatorMeter>;

export function timeCalls(meter: OperatorMeter) {
  return (method: string, status: number, durationMs: number): void => {
    meter.gantry_operator_api_request_duration_seconds
      .labelled({ method, code: String(status) })
      .observe(durationMs / 1000);
  };
}
