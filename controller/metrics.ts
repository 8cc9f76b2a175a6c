/** The metrics of a controller. */
import { accessMetrics } from '../access/mod.ts';
import {
  counter,
  gauge,
  internalErrorMetrics,
  type MetricsRegistry,
  meter,
} from '../metrics/mod.ts';
import { limitMetrics, requestMetrics } from '../remoting/mod.ts';
import type { BrokerGroup } from './commands.ts';
import type { MasterElection } from './master-election.ts';
import type { ControllerParts } from './parts.ts';

export const controllerMetrics = {
  ...requestMetrics,
  ...limitMetrics,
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

/** Values that other objects already keep are read at each scrape. */
export function observe(
  registry: MetricsRegistry,
  parts: ControllerParts,
  elections: MasterElection,
) {
  const { groups, live, node } = parts;
  const metrics = registry.add(meter(controllerMetrics));
  const collector = (value: () => number) => () => [{ labels: {}, value: value() }];
  const withoutMaster = (): number => groups.all.filter((group) => !live.hasMaster(group)).length;
  metrics.gantry_controller_leader.observe(collector(() => (node.isLeader ? 1 : 0)));
  metrics.gantry_controller_term.observe(collector(() => node.term));
  metrics.gantry_controller_log_bytes.observe(collector(() => node.fileBytes));
  metrics.gantry_controller_brokers.observe(collector(() => live.size));
  metrics.gantry_controller_groups_without_master.observe(collector(withoutMaster));
  metrics.gantry_controller_elections_total.observe(collector(() => elections.electionCount));
  metrics.gantry_controller_members.observe(collector(() => node.members.length));
  metrics.gantry_controller_in_quorum.observe(
    collector(() => Number(node.leader !== undefined && !node.isBehind)),
  );
  // A follower may be cut off, and then its state is outdated.
  const ofLeader = (value: (group: BrokerGroup) => number) => () =>
    (node.isLeader ? groups.all : []).map((group) => ({
      labels: { broker_group: group.brokerName },
      value: value(group),
    }));
  metrics.gantry_controller_group_has_master.observe(
    ofLeader((group) => Number(live.hasMaster(group))),
  );
  metrics.gantry_controller_group_replicas.observe(ofLeader(({ replicas }) => replicas.size));
  // Followers show their zeros too: Prometheus does not count the first value of a series.
  metrics.gantry_controller_group_elections_total.observe(() =>
    groups.all.flatMap((group) =>
      Object.entries(elections.notesOn(group).replacements).map(([former, value]) => ({
        labels: { broker_group: group.brokerName, former_master: former },
        value,
      })),
    ),
  );
  return metrics;
}
