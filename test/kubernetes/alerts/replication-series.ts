/** For each alert about replication, series in which it is first silent and then fires. */
import type { AlertRule } from '../../../operator/monitoring/mod.ts';
import { broker, type Case, cluster, MiB, series } from './written-series.ts';

const group = { ...cluster, broker_group: 'orders-broker-0' };
const master = { ...broker, ...group };
const controller = { ...cluster, component: 'controller', pod: 'orders-controller-0' };
const ofLeader = (metric: string, more = {}): string =>
  series(`gantry_controller_group_${metric}`, { ...controller, ...group, ...more });

const inState = (state: string): string => series('gantry_site_state', { ...master, state });

export const replicationCases: Readonly<Record<AlertRule['alert'], Case>> = {
  GantryGroupWithoutMaster: {
    series: { [ofLeader('has_master')]: '1x9 0x60', [ofLeader('replicas')]: '3x70' },
    quietAt: '11m',
    firesAt: '14m',
    labels: group,
  },
  GantryStandbyBehind: {
    series: {
      [inState('standby')]: '1x70',
      [series('gantry_standby_lag_seconds', master)]: '1x9 61+60x60',
    },
    quietAt: '12m',
    firesAt: '14m',
    labels: group,
  },
  GantryPrimaryWaiting: {
    series: { [inState('primary')]: '1x9 stale', [inState('waiting')]: '_x10 1x60' },
    quietAt: '10m',
    firesAt: '12m',
    labels: group,
  },
  GantryTwoPrimaries: {
    series: { [inState('primary')]: '1x9 stale', [inState('conflict')]: '_x10 1x60' },
    quietAt: '10m',
    firesAt: '12m',
    labels: group,
  },
  GantryFrequentElections: {
    series: { [ofLeader('elections_total', { former_master: 'lost' })]: '0x9 1x4 2x4 3x60' },
    quietAt: '19m',
    firesAt: '21m',
    labels: group,
  },
  GantryTooFewReplicas: {
    series: {
      [series('gantry_replicas_in_sync', master)]: '2x9 1x60',
      [series('gantry_replicas_in_sync_min', master)]: '2x70',
    },
    quietAt: '11m',
    firesAt: '14m',
    labels: group,
    value: '1',
  },
  GantryReplicaOutOfSync: {
    series: {
      [series('gantry_replicas_in_sync', master)]: '3x9 2x60',
      [ofLeader('replicas')]: '3x70',
    },
    quietAt: '19m',
    firesAt: '22m',
    labels: group,
    value: '2',
  },
  GantryReplicaDown: {
    series: { [series('up', broker)]: '1x9 0x60', [ofLeader('has_master')]: '1x70' },
    quietAt: '14m',
    firesAt: '16m',
    labels: broker,
  },
  GantryLogDamaged: {
    series: { [series('gantry_log_damaged_bytes', broker)]: '0x9 200x60' },
    quietAt: '14m',
    firesAt: '16m',
    labels: broker,
  },
  GantryReplicationLag: {
    series: { [series('gantry_replication_lag_bytes', master)]: `${MiB}x9 ${128 * MiB}x60` },
    quietAt: '19m',
    firesAt: '22m',
    labels: group,
    value: '128Mi',
  },
  GantryNoControllerLeader: {
    series: {
      [series('up', controller)]: '1x70',
      [series('gantry_controller_leader', controller)]: '1x9 0x60',
    },
    quietAt: '11m',
    firesAt: '13m',
    labels: cluster,
  },
  GantryControllerMissing: {
    series: {
      [series('gantry_controller_members', controller)]: '2x70',
      [series('gantry_controller_in_quorum', controller)]: '1x70',
      [series('gantry_controller_in_quorum', { ...controller, pod: 'other' })]: '1x9 0x60',
    },
    quietAt: '19m',
    firesAt: '22m',
    labels: cluster,
    value: '1',
  },
};
