/** Written series for the alerts about the status of objects. */
import { type Case, job, operator, series } from './written-series.ts';

const nextLeader = { ...operator, pod: 'gantry-operator-2' };
const orders = { cluster_namespace: 'shop', cluster: 'orders' };
const group = { ...orders, group: 'orders-main-0' };
const topic = { kind: 'Topic', object_namespace: 'red', name: 'carts' };

/** Another operator leads after a pause. */
const UNTIL_CHANGE = '_x10 1x7 stale';
const AFTER_CHANGE = '_x19 1x60';

const condition = (labels: Case['labels'], type: string, status: string, reason: string) =>
  series('gantry_operator_cluster_condition', { ...orders, ...labels, type, status, reason });

const check = (result: string) =>
  series('gantry_operator_backup_check_timestamp_seconds', { ...operator, ...group, result });

export const conditionCases: Readonly<Record<string, Case>> = {
  GantryClusterNeedsAction: {
    series: {
      [condition(operator, 'NeedsAction', 'True', 'ChangeHeld')]: UNTIL_CHANGE,
      [condition(nextLeader, 'NeedsAction', 'True', 'ComponentProblem')]: AFTER_CHANGE,
      [condition({ ...operator, cluster: 'fine' }, 'NeedsAction', 'False', 'None')]: '1x60',
      [condition({ ...operator, cluster: 'gone' }, 'NeedsAction', 'True', 'ChangeHeld')]:
        '1x19 stale',
    },
    quietAt: '14m',
    firesAt: '26m',
    labels: { ...job, ...orders },
  },
  GantryBackupCheckFailed: {
    series: {
      [check('Passed')]: '1x9 stale',
      [check('Damaged')]: '_x10 600x60',
    },
    quietAt: '39m',
    firesAt: '41m',
    labels: { ...job, ...group, result: 'Damaged' },
  },
  GantryObjectNeedsAction: {
    series: {
      [series('gantry_operator_object_needs_action', { ...operator, ...topic })]: UNTIL_CHANGE,
      [series('gantry_operator_object_needs_action', { ...nextLeader, ...topic })]: AFTER_CHANGE,
    },
    quietAt: '24m',
    firesAt: '26m',
    labels: { ...job, ...topic },
  },
};
