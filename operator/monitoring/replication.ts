/**
 * Recording rules, alerts and the dashboard row about replicated groups and their controllers.
 * `selector` selects the series of a cluster. Each alert waits long enough not to fire during a rolling
 * update.
 */
import type { Dashboard, Panel } from './dashboard.ts';
import { type AlertRule, type RecordingRule, THRESHOLD } from './rule.ts';

export interface WantedGroups {
  /** A regular expression for the names of the groups. */
  readonly names: string;
  /** Brokers in each group; 0 if suspended. Undefined if the spec leaves it to the BrokerSet. */
  readonly replicas?: number | undefined;
}

const CLUSTER = 'namespace, gantry_cluster';
const GROUP = `${CLUSTER}, broker_group`;
const NO_MASTER_GUIDE = '../guides/disaster-recovery.md#a-group-has-no-master';

export function replicationRules(
  selector: string,
  wanted: readonly WantedGroups[],
): RecordingRule[] {
  const highest = (metric: string): string => `max by (${GROUP}) (${metric}{${selector}})`;
  return [
    {
      // Use the controllers' metric if it exists, because it also covers groups without pods.
      record: 'gantry:group_has_master:max',
      expr: `${highest('gantry_controller_group_has_master')} or ${highest('gantry_broker_master')}`,
    },
    {
      record: 'gantry:replicas_wanted:max',
      expr: wanted.map((groups) => wantedReplicas(selector, groups)).join(' or '),
    },
    { record: 'gantry:replicas_in_sync:max', expr: highest('gantry_replicas_in_sync') },
    { record: 'gantry:replicas_in_sync_min:max', expr: highest('gantry_replicas_in_sync_min') },
    { record: 'gantry:replication_lag_bytes:max', expr: highest('gantry_replication_lag_bytes') },
  ];
}

/** The query for the wanted replicas. Prefers the spec, as controllers know only brokers that ran. */
function wantedReplicas(selector: string, { names, replicas }: WantedGroups): string {
  const groups = `{${selector}, broker_group=~"${names}"}`;
  return replicas === undefined
    ? `max by (${GROUP}) (gantry_controller_group_replicas${groups})`
    : `0 * gantry:group_has_master:max${groups} + ${replicas}`;
}

/** Selects the brokers that do not answer. `group` says whether their group must have a master. */
export function brokersDown(selector: string, group: 'withMaster' | 'withoutMaster'): string {
  const down = `up{${selector}, component="broker"} == 0`;
  // `up` has no group label, so derive the group from the pod's name, which is `GROUP-NUMBER`.
  const named = `label_replace(${down}, "broker_group", "$1", "pod", "(.+)-[0-9]+")`;
  const served = `${named} and on (${GROUP}) gantry:group_has_master:max{${selector}} == 1`;
  return `${down} ${group === 'withMaster' ? 'and' : 'unless'} on (${CLUSTER}, pod) (${served})`;
}

export function replicationAlerts(selector: string): AlertRule[] {
  return [...masterAlerts(selector), ...replicaAlerts(selector), ...controllerAlerts(selector)];
}

const masterAlerts = (selector: string): AlertRule[] => [
  {
    alert: 'GantryGroupWithoutMaster',
    severity: 'critical',
    expr: `gantry:group_has_master:max{${selector}} == 0 and gantry:replicas_wanted:max{${selector}} > 0`,
    for: '2m',
    summary: 'Broker group {{ $labels.broker_group }} has no master.',
    description:
      'It takes no messages. No broker that has all of its acknowledged messages can be elected.',
    action: `Bring back a broker that was in sync, with its volume: \`kubectl describe pod\` says what it lacks. The log of the leading controller has the reason under \`Cannot elect a master\`. See [A group has no master](${NO_MASTER_GUIDE}). A broker set with \`suspend: true\` in its RocketMQCluster does not cause this alert.`,
  },
  {
    alert: 'GantryFrequentElections',
    severity: 'warning',
    expr: `${elections(selector, '30m', 'former_master="lost"')} >= ${THRESHOLD} or ${elections(selector, '30m')} >= 10`,
    for: '0m',
    threshold: { value: 3, unit: 'count', of: 'lost masters in half an hour' },
    summary: 'Broker group {{ $labels.broker_group }} changes its master again and again.',
    description:
      'Within half an hour it has lost its master too often, or has had ten elections of any kind. Each one makes senders wait.',
    action:
      'The log of the leading controller says why under `Lost a broker`. Masters that end: look for `OOMKilled` in `kubectl describe pod`. Masters that are silent: they lack processor time, or the network to the controllers fails. Masters that hand over although nobody replaces their pods: their log names a full or stalled disk.',
  },
];

const replicaAlerts = (selector: string): AlertRule[] => [
  {
    alert: 'GantryTooFewReplicas',
    severity: 'critical',
    expr: `gantry:replicas_in_sync:max{${selector}} < gantry:replicas_in_sync_min:max{${selector}}`,
    for: '2m',
    summary:
      'Broker group {{ $labels.broker_group }} refuses messages: too few brokers are in sync.',
    description:
      'It has {{ $value }} in sync, fewer than its `durability` needs. Producers send to the other groups, if there are any.',
    action:
      'Bring back a replica, as for [GantryReplicaOutOfSync](#gantryreplicaoutofsync). Do not restart the master meanwhile. With `durability: All`, every missing broker stops the group, also in a slow rolling update; see [Durability](../concepts/broker-groups.md#durability).',
  },
  {
    alert: 'GantryReplicaOutOfSync',
    severity: 'warning',
    expr: `gantry:replicas_in_sync:max{${selector}} < gantry:replicas_wanted:max{${selector}}`,
    for: '10m',
    summary: 'Not all brokers of group {{ $labels.broker_group }} are in sync.',
    description: 'It has {{ $value }} in sync. One more fault may stop it.',
    action:
      '`kubectl describe brokerset` shows the members of each group, and which are in sync. If the pod does not run, `kubectl describe pod` says why. If it runs, its log says why it does not copy. A new broker is in sync only when it has copied the whole log; the panel *Replication lag* shows how much is left. For a pod whose node is gone, see [Disaster recovery](../guides/disaster-recovery.md#a-node-is-gone-for-good).',
  },
  {
    alert: 'GantryReplicaDown',
    severity: 'warning',
    expr: brokersDown(selector, 'withMaster'),
    for: '5m',
    summary: 'Broker {{ $labels.pod }} does not answer, but its group has a master.',
    description: 'The group serves as long as enough of its brokers are in sync.',
    action: 'Look at the pod as for [GantryBrokerDown](#gantrybrokerdown).',
  },
  {
    alert: 'GantryReplicationLag',
    severity: 'warning',
    expr: `gantry:replication_lag_bytes:max{${selector}} > ${THRESHOLD} * 1024 * 1024`,
    for: '10m',
    threshold: { value: 64, unit: 'MiB', of: 'the data that a replica lacks' },
    summary:
      'A replica of group {{ $labels.broker_group }} is {{ $value | humanize1024 }}B behind.',
    description:
      'It is connected, but has not caught up. With `durability: Async`, a failover may lose these messages.',
    action:
      'If the panel *Replication lag* falls, a new or restarted broker is catching up: wait for it. Otherwise compare the throughput of its volume and its network with that of the producers, and choose a faster storage class or more groups.',
  },
  {
    alert: 'GantryLogDamaged',
    severity: 'critical',
    expr: `gantry_log_damaged_bytes{${selector}} > 0`,
    for: '5m',
    summary: 'Broker {{ $labels.pod }} cannot repair a damaged part of its log.',
    description:
      'No other broker has given it a copy, or its disk does not take it. Messages may be lost.',
    action:
      'Its log names the file and the range. Bring back the brokers of the group that are down: the next scan asks them again. If only this broker has the alert and the others are in sync, replace its volume.',
  },
];

const controllerAlerts = (selector: string): AlertRule[] => [
  {
    alert: 'GantryNoControllerLeader',
    severity: 'critical',
    expr: `count by (${CLUSTER}) (up{${selector}, component="controller"} or (gantry_replicas_in_sync{${selector}} unless on (${GROUP}) gantry_dledger_term{${selector}})) unless on (${CLUSTER}) gantry_controller_leader{${selector}} == 1`,
    for: '2m',
    summary: 'The controllers of {{ $labels.gantry_cluster }} have no leader.',
    description:
      'Brokers keep their roles and serve. But no master can be elected, and a replica that fails may stop its group.',
    action:
      'More than half of the controllers must run and reach each other: `kubectl describe pod` and the log of each say what it lacks. Do not restart brokers meanwhile, because they get their roles from the controllers.',
  },
  {
    alert: 'GantryControllerMissing',
    severity: 'warning',
    expr: `${controllersInQuorum(selector)} < ${controllerMembers(selector)}`,
    for: '10m',
    summary: 'A controller of {{ $labels.gantry_cluster }} is missing.',
    description:
      'Only {{ $value }} of them lead, or follow the leader. Without a majority, no master can be elected.',
    action:
      'Look at the pods of the controllers as for [GantryBrokerDown](#gantrybrokerdown). One that runs and is not ready does not reach the others, or is copying their state after it lost its volume. For a pod whose node is gone, see [Disaster recovery](../guides/disaster-recovery.md#a-node-is-gone-for-good).',
  },
];

export function replicationRow(selector: string): Dashboard['rows'][number] {
  const group = '{{broker_group}}';
  const of = (metric: string, legend: string) => ({ expr: `${metric}{${selector}}`, legend });
  return {
    title: 'Replication',
    panels: [
      lines('Replicas', 'Brokers of each group, with its master.', [
        of('gantry:replicas_in_sync:max', `${group} in sync`),
        of('gantry:replicas_wanted:max', `${group} wanted`),
        of('gantry:replicas_in_sync_min:max', `${group} minimum`),
      ]),
      {
        ...lines('Replication lag', 'What the slowest connected replica lacks.', [
          of('gantry:replication_lag_bytes:max', group),
        ]),
        unit: 'bytes',
      },
      lines('Groups with a master', '1 if the group has a master, otherwise 0.', [
        of('gantry:group_has_master:max', group),
      ]),
      lines('Masters', '1 for the broker that is the master of its group.', [
        of('gantry_broker_master', '{{pod}}'),
      ]),
      lines('Elections', 'In the last five minutes.', [
        { expr: elections(selector, '5m', 'former_master="lost"'), legend: `${group} failovers` },
        { expr: elections(selector, '5m', 'former_master="alive"'), legend: `${group} hand-overs` },
      ]),
      lines('Controllers', 'One leads, and all members are in the quorum.', [
        { expr: controllerMembers(selector), legend: '{{gantry_cluster}} members' },
        { expr: controllersInQuorum(selector), legend: '{{gantry_cluster}} in the quorum' },
        {
          expr: `sum by (${CLUSTER}) (gantry_controller_leader{${selector}})`,
          legend: '{{gantry_cluster}} leaders',
        },
      ]),
    ],
  };
}

/** Rounds the count, because `increase` extrapolates at both ends of its range. */
function elections(selector: string, range: string, ...matchers: readonly string[]): string {
  const series = `gantry_controller_group_elections_total{${[selector, ...matchers].join(', ')}}`;
  return `round(sum by (${GROUP}) (increase(${series}[${range}])))`;
}

function controllersInQuorum(selector: string): string {
  return `sum by (${CLUSTER}) (gantry_controller_in_quorum{${selector}})`;
}

function controllerMembers(selector: string): string {
  return `max by (${CLUSTER}) (gantry_controller_members{${selector}})`;
}

function lines(title: string, description: string, queries: Panel['queries']): Panel {
  return { title, description, kind: 'lines', unit: 'short', columns: 8, queries };
}
