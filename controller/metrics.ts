/** The metrics of a controller. */
import { accessMetrics } from '../access/mod.ts';
import { counter, gauge, type MetricsRegistry, meter } from '../metrics/mod.ts';
import { limitMetrics, requestMetrics } from '../remoting/mod.ts';
import type { ControllerParts } from './parts.ts';

export const controllerMetrics = {
  ...requestMetrics,
  ...limitMetrics,
  ...accessMetrics,
  gantry_controller_leader: gauge('Whether this controller leads: 1 or 0.'),
  gantry_controller_term: gauge('The term of the leading controller. It grows with each election.'),
  gantry_controller_log_bytes: gauge('Size of the file with the state and its latest changes.'),
  gantry_controller_brokers: gauge('Brokers that are alive.'),
  gantry_controller_groups_without_master: gauge('Broker groups whose master is not alive.'),
  gantry_controller_elections_total: counter('Masters that this controller has elected.'),
} as const;

export function controllerMeter(registry: MetricsRegistry) {
  return registry.add(meter(controllerMetrics));
}

export type ControllerMeter = ReturnType<typeof controllerMeter>;

/** Values that other objects already keep are read at each scrape. */
export function observe(metrics: ControllerMeter, parts: ControllerParts): void {
  const { elections, groups, live, node } = parts;
  const collector = (value: () => number) => () => [{ labels: {}, value: value() }];
  const withoutMaster = (): number => groups.all.filter((group) => !live.hasMaster(group)).length;
  metrics.gantry_controller_leader.observe(collector(() => (node.isLeader ? 1 : 0)));
  metrics.gantry_controller_term.observe(collector(() => node.term));
  metrics.gantry_controller_log_bytes.observe(collector(() => node.fileBytes));
  metrics.gantry_controller_brokers.observe(collector(() => live.size));
  metrics.gantry_controller_groups_without_master.observe(collector(withoutMaster));
  metrics.gantry_controller_elections_total.observe(collector(() => elections.electionCount));
}
