/** The metrics of a name server. */
import { accessMetrics } from '../network/access/mod.ts';
import {
  limitMetrics,
  type RemotingServer,
  refusalMetrics,
  requestMetrics,
} from '../network/remoting/mod.ts';
import {
  counter,
  gauge,
  internalErrorMetrics,
  type MetricsRegistry,
  meter,
} from '../runtime/metrics/mod.ts';
import type { Routes } from './routes.ts';

export const nameServerMetrics = {
  ...requestMetrics,
  ...limitMetrics,
  ...refusalMetrics,
  ...accessMetrics,
  ...internalErrorMetrics,
  gantry_nameserver_brokers: gauge('Brokers that are registered.'),
  gantry_nameserver_topics: gauge('Topics that have a route.'),
  gantry_nameserver_brokers_expired_total: counter('Brokers taken out because they went silent.'),
  gantry_remoting_connections: gauge('Connections that are open.'),
  gantry_remoting_connections_accepted_total: counter('Connections accepted since the start.'),
  gantry_remoting_malformed_total: counter('Connections closed because of malformed input.'),
} as const;

export function nameServerMeter(registry: MetricsRegistry) {
  return registry.add(meter(nameServerMetrics));
}

export type NameServerMeter = ReturnType<typeof nameServerMeter>;

export function observe(
  metrics: NameServerMeter,
  routes: Routes,
  { counts }: Pick<RemotingServer, 'counts'>,
): void {
  const collector = (value: () => number) => () => [{ labels: {}, value: value() }];
  metrics.gantry_nameserver_brokers.observe(collector(() => routes.live.size));
  metrics.gantry_nameserver_topics.observe(collector(() => routes.topics.size));
  metrics.gantry_remoting_connections.observe(collector(() => counts.connections));
  metrics.gantry_remoting_connections_accepted_total.observe(
    collector(() => counts.connectionsAccepted),
  );
  metrics.gantry_remoting_malformed_total.observe(collector(() => counts.malformedFrames));
}
