/** The metrics of a broker container. The metrics of its brokers are on the same page. */
import { accessMetrics } from '../../../network/access/mod.ts';
import { limitMetrics, requestMetrics } from '../../../network/remoting/mod.ts';
import {
  counter,
  gauge,
  internalErrorMetrics,
  type MetricsRegistry,
  meter,
} from '../../../runtime/metrics/mod.ts';

export const containerMetrics = {
  ...requestMetrics,
  ...limitMetrics,
  ...accessMetrics,
  ...internalErrorMetrics,
  gantry_container_broker_ready: gauge(
    '1 if a broker of the container serves, 0 while it starts or after it has failed.',
    ['container_broker'],
  ),
  gantry_container_broker_failures_total: counter(
    'Failures of a broker, and failed attempts to start it again.',
    ['container_broker'],
  ),
} as const;

export function containerMeter(registry: MetricsRegistry) {
  return registry.add(meter(containerMetrics));
}

export type ContainerMeter = ReturnType<typeof containerMeter>;
