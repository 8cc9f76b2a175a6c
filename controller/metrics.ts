/** The metrics of a controller. */
import { accessMetrics } from '../network/access/mod.ts';
import { limitMetrics, refusalMetrics, requestMetrics } from '../network/remoting/mod.ts';
import { counter, gauge, internalErrorMetrics, meter } from '../runtime/metrics/mod.ts';
import type { BrokerGroup } from './commands.ts';
import type { Parts } from './handlers.ts';
import { hasMaster } from './live-brokers.ts';

export const controllerMetrics = {
  ...requestMetrics,
  ...limitMetrics,
  ...refusalMetrics,
  ...accessMetrics,
  ...internalErrorMetrics,
  gantry_controller_leader: gauge('Whether this controller leads: 1 or 0.'),
  gantry_controller_term: gauge('The term of the leading controller. It grows with each election.'),
  gantry_controller_log_bytes: gauge('Size of the file with the state and its latest changes.'),
  gantry_controller_brokers: gauge('Brokers that are alive.'),
  gantry_controller_groups_without_master: gauge('Broker groups whose master is not alive.'),
  gantry_controller_elections_total: counter('Masters that this controller has elected.'),
  gantry_controller_members: gauge('Controllers that belong to the quorum, running or not.'),
  gantry_controller_in_quorum: gauge(
    'Whether this controller leads, or follows a leader and may vote: 1 or 0.',
  ),
  gantry_controller_group_has_master: gauge(
    'Whether the master of a broker group is alive: 1 or 0. Only on the leader.',
    ['broker_group'],
  ),
  gantry_controller_group_replicas: gauge(
    'Brokers that are registered in a group, alive or not. Only on the leader.',
    ['broker_group'],
  ),
  gantry_controller_group_elections_total: counter(
    'Masters that this controller has replaced. The former master was `alive`, as in a hand-over, or `lost`.',
    ['broker_group', 'former_master'],
  ),
} as const;

export function meterOf({ counts, elections, groups, node }: Parts) {
  const metrics = meter(controllerMetrics);
  const one = (value: () => number | boolean) => () => [{ labels: {}, value: Number(value()) }];
  const isLed = (group: BrokerGroup) => hasMaster(group, elections.of(group.brokerName).live.alive);
  const withoutMaster = () => groups.all.filter((group) => !isLed(group));
  const alive = () => [...elections.byName.values()].flatMap(({ live }) => live.alive);
  metrics.gantry_controller_leader.observe(one(() => node.isLeader));
  metrics.gantry_controller_term.observe(one(() => node.term));
  metrics.gantry_controller_log_bytes.observe(one(() => node.fileBytes));
  metrics.gantry_controller_brokers.observe(one(() => alive().length));
  metrics.gantry_controller_groups_without_master.observe(one(() => withoutMaster().length));
  metrics.gantry_controller_elections_total.observe(one(() => counts.elections));
  metrics.gantry_controller_members.observe(one(() => node.members.length));
  metrics.gantry_controller_in_quorum.observe(one(() => node.isInQuorum));
  // Only the leader reports groups, because a follower may be cut off and have outdated state.
  const ofLeader = (value: (group: BrokerGroup) => number | boolean) => () =>
    (node.isLeader ? groups.all : []).map((group) => ({
      labels: { broker_group: group.brokerName },
      value: Number(value(group)),
    }));
  metrics.gantry_controller_group_has_master.observe(ofLeader(isLed));
  metrics.gantry_controller_group_replicas.observe(ofLeader(({ replicas }) => replicas.size));
  // Followers report zeros too, because Prometheus ignores the first value of a new series.
  metrics.gantry_controller_group_elections_total.observe(() =>
    groups.all.flatMap((group) =>
      Object.entries(elections.of(group.brokerName).replacements).map(([former, value]) => ({
        labels: { broker_group: group.brokerName, former_master: former },
        value,
      })),
    ),
  );
  return metrics;
}
