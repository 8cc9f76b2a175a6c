/**
 * Tests the alert rules of clusters and of the operator with Prometheus' own promtool and the
 * series below. Each alert must be silent at one time and fire with the right text at another.
 * There is always a second cluster in the same Prometheus, whose series must not affect the rules
 * of the first.
 */
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { stringify } from 'yaml';
import {
  ALERTS_PAGE,
  type AlertRule,
  alertsIn,
  clusterRules,
  formatGroups,
  LOCAL_RUNBOOK_URL,
  operatorRules,
  prometheusRule,
} from '../../../operator/monitoring/mod.ts';
import { root } from '../../../tools/tree.ts';
import { conditionCases } from '../alerts/condition-series.ts';
import { replicationCases } from '../alerts/replication-series.ts';
import { waitingCases } from '../alerts/waiting-series.ts';
import {
  broker,
  type Case,
  cluster,
  job,
  MiB,
  operator,
  series,
} from '../alerts/written-series.ts';

const run = promisify(execFile);
const ruleGroups = [...clusterRules({ namespace: 'mq', name: 'orders' }), ...operatorRules];
const alerts = alertsIn(ruleGroups);

const nameServer = { ...cluster, component: 'nameserver', pod: 'orders-nameserver-0' };
const proxy = { ...cluster, component: 'proxy', pod: 'orders-proxy-a' };
const brokerSets = { ...operator, name: 'brokerset' };
const secured = { cluster_namespace: 'shop', cluster: 'orders' };

const disk = (free: string) => ({
  [series('gantry_disk_total_bytes', broker)]: '100x60',
  [series('gantry_disk_free_bytes', broker)]: free,
});
const lagging = { consumer_group: 'billing', topic: 'orders' };
const removal = { ...lagging, cause: 'expired' };

const cases: Readonly<Record<AlertRule['alert'], Case>> = {
  ...replicationCases,
  ...waitingCases,
  ...conditionCases,
  GantryBrokerDown: {
    series: { [series('up', broker)]: '1x9 0x60' },
    quietAt: '11m',
    firesAt: '13m',
    labels: broker,
  },
  GantryNameServerDown: {
    series: { [series('up', nameServer)]: '1x9 0x60' },
    quietAt: '14m',
    firesAt: '16m',
    labels: nameServer,
  },
  GantryNoNameServer: {
    series: {
      [series('up', nameServer)]: '1x9 0x60',
      [series('up', { ...nameServer, pod: 'orders-nameserver-1' })]: '1x19 0x60',
    },
    quietAt: '18m',
    firesAt: '22m',
    labels: cluster,
  },
  GantryProxyDown: {
    series: { [series('up', proxy)]: '1x9 0x60' },
    quietAt: '14m',
    firesAt: '16m',
    labels: proxy,
  },
  GantryNoProxy: {
    series: {
      [series('up', proxy)]: '1x9 0x60',
      [series('up', { ...proxy, pod: 'orders-proxy-b' })]: '1x19 0x60',
    },
    quietAt: '18m',
    firesAt: '22m',
    labels: cluster,
  },
  GantryProxyErrors: {
    series: {
      [series('gantry_proxy_calls_total', { ...proxy, code: 'POLLING_TIMEOUT' })]: '0+60x80',
      [series('gantry_proxy_calls_total', { ...proxy, code: 'PROXY_TIMEOUT' })]: '0x19 0+60x60',
    },
    quietAt: '25m',
    firesAt: '35m',
    labels: { ...cluster, pod: proxy.pod },
    value: '50%',
  },
  GantryBrokerExpired: {
    series: { [series('gantry_nameserver_brokers_expired_total', nameServer)]: '0x19 1x60' },
    quietAt: '18m',
    firesAt: '21m',
    labels: cluster,
  },
  GantryBrokerReadOnly: {
    series: { [series('rocketmq_broker_permission', broker)]: '6x9 4x60' },
    quietAt: '20m',
    firesAt: '27m',
    labels: broker,
    value: '4',
  },
  GantryDiskBlocked: {
    series: {
      ...disk('45x19 45-0.2x60'),
      [series('gantry_retention_blocked', { ...broker, ...lagging, holder: 'group' })]: '1x80',
    },
    quietAt: '25m',
    firesAt: '50m',
    labels: { ...broker, ...lagging, holder: 'group' },
  },
  GantryMessagesRemoved: {
    series: {
      [series('gantry_removed_unread_timestamp_seconds', { ...broker, ...removal })]: '0x1500',
    },
    quietAt: '1441m',
    firesAt: '1439m',
    labels: { ...cluster, ...removal },
  },
  GantryRetentionShortened: {
    series: { [series('gantry_store_early_removals_total', broker)]: '0x9 1x60' },
    quietAt: '8m',
    firesAt: '12m',
    labels: { ...cluster, pod: broker.pod },
  },
  GantryDiskFullSoon: {
    // At first the disk stays level, and then it is too empty for the short time to count.
    series: {
      ...disk('40x14 60x14 40x30'),
      [series('gantry_disk_full_in_seconds', broker)]: `${'Inf '.repeat(15)}7200x45`,
    },
    quietAt: '38m',
    firesAt: '42m',
    labels: broker,
    value: '2h 0m 0s',
  },
  GantryDiskFilling: {
    series: disk('50x9 18x60'),
    quietAt: '15m',
    firesAt: '22m',
    labels: broker,
    value: '82%',
  },
  GantryDiskAlmostFull: {
    series: disk('50x9 11x60'),
    quietAt: '10m',
    firesAt: '13m',
    labels: broker,
    value: '89%',
  },
  GantryDiskFull: {
    // The disk is so large that the broker refuses sends only above 98 %.
    series: { ...disk('9x9 1x60'), [series('gantry_disk_refuse_ratio', broker)]: '0.98x70' },
    quietAt: '9m',
    firesAt: '11m',
    labels: broker,
    value: '99%',
  },
  GantryCleaningFails: {
    series: { [series('gantry_store_clean_failures_total', broker)]: '0x9 0+6x60' },
    quietAt: '12m',
    firesAt: '18m',
    labels: { ...cluster, pod: broker.pod },
  },
  GantryFlushBehind: {
    series: { [series('rocketmq_storage_flush_behind_bytes', broker)]: `0x9 ${512 * MiB}x60` },
    quietAt: '12m',
    firesAt: '17m',
    labels: broker,
    value: '512Mi',
  },
  GantryConsumerLag: {
    series: {
      [series('rocketmq_consumer_lag_latency_milliseconds', {
        ...broker,
        ...lagging,
        is_system: 'false',
      })]: '0x9 900000x60',
      [series('rocketmq_consumer_lag_latency_milliseconds', {
        ...broker,
        ...lagging,
        topic: 'SCHEDULE_TOPIC_XXXX',
        is_system: 'true',
      })]: '900000x60',
    },
    quietAt: '15m',
    firesAt: '21m',
    labels: { ...cluster, ...lagging },
    value: '900k',
  },
  GantryLagNotShown: {
    series: { [series('gantry_consumer_lag_groups_left_out', broker)]: '0x9 3x60' },
    quietAt: '35m',
    firesAt: '42m',
    labels: broker,
  },
  GantryClientsRefused: {
    series: {
      [series('gantry_remoting_dropped_total', { ...broker, limit: 'memory' })]: '0x9 0+60x60',
    },
    quietAt: '20m',
    firesAt: '40m',
    labels: { ...cluster, pod: broker.pod, limit: 'memory' },
  },
  GantryInternalErrors: {
    series: { [series('gantry_internal_errors_total', broker)]: '0x19 1x60' },
    quietAt: '8m',
    firesAt: '22m',
    labels: { ...cluster, pod: broker.pod },
  },
  GantryEncryptionKeyMissing: {
    series: {
      [series('gantry_encryption_key_missing', { ...broker, data: 'backups' })]: '0x9 1x60',
    },
    quietAt: '13m',
    firesAt: '17m',
    labels: { ...cluster, pod: broker.pod, data: 'backups' },
  },
  GantryBackupOverdue: {
    series: {
      [series('gantry_backup_overdue_seconds', { ...broker, node_id: 'main-0' })]: '0+60x60',
    },
    quietAt: '30m',
    firesAt: '33m',
    labels: { ...cluster, node_id: 'main-0' },
  },
  GantryTierUploadOverdue: {
    series: { [series('gantry_tier_overdue_seconds', broker)]: '0x9 60+60x60' },
    quietAt: '24m',
    firesAt: '27m',
    labels: broker,
    value: '18m 0s',
  },
  GantryTierFailing: {
    series: { [series('gantry_tier_failures_total', broker)]: '0x9 0+6x60' },
    quietAt: '15m',
    firesAt: '25m',
    labels: { ...cluster, pod: broker.pod },
  },
  GantryTenantNearLimit: {
    series: {
      [series('gantry_tenant_use', { ...broker, tenant: 'shop', limit: 'topics' })]: '9x9 10x60',
      [series('gantry_tenant_limit', { ...broker, tenant: 'shop', limit: 'topics' })]: '10x70',
    },
    quietAt: '20m',
    firesAt: '30m',
    labels: { ...cluster, tenant: 'shop', limit: 'topics' },
  },
  GantrySlowRequests: {
    series: Object.fromEntries(
      [
        ['1000', '0x9 0+90x60'],
        ['2000', '0x9 0+100x60'],
        ['+Inf', '0x9 0+100x60'],
      ].map(([le = '', values = '']) => [
        series('rocketmq_rpc_latency_milliseconds_bucket', {
          ...broker,
          is_long_polling: 'false',
          le,
        }),
        values,
      ]),
    ),
    quietAt: '15m',
    firesAt: '30m',
    labels: broker,
  },
  GantryEventLoopBlocked: {
    series: { [series('nodejs_eventloop_lag_p99_seconds', broker)]: '0.01x9 0.75x60' },
    quietAt: '15m',
    firesAt: '22m',
    labels: broker,
    value: '750ms',
  },
  GantryConnectionsNearLimit: {
    series: {
      [series('process_open_fds', broker)]: '10x9 900x60',
      [series('process_max_fds', broker)]: '1000x70',
    },
    quietAt: '15m',
    firesAt: '22m',
    labels: broker,
    value: '90%',
  },
  GantryMalformedInput: {
    series: { [series('gantry_remoting_malformed_total', broker)]: '0x9 0+60x60' },
    quietAt: '12m',
    firesAt: '40m',
    labels: { ...cluster, pod: broker.pod },
  },
  GantryOperatorDown: {
    series: { [series('up', operator)]: '1x9 0x60' },
    quietAt: '14m',
    firesAt: '16m',
    labels: job,
  },
  GantryOperatorNotLeading: {
    series: {
      [series('gantry_operator_leading', operator)]: '1x9 0x60',
      [series('gantry_operator_leading', { ...operator, pod: 'gantry-operator-2' })]: '0x70',
    },
    quietAt: '9m',
    firesAt: '16m',
    labels: job,
  },
  GantryReconcileFailing: {
    series: {
      [series('gantry_operator_reconciles_total', { ...brokerSets, result: 'error' })]:
        '0x9 0+10x80',
      [series('gantry_operator_reconciles_total', { ...brokerSets, result: 'success' })]: '0+10x90',
    },
    quietAt: '20m',
    firesAt: '60m',
    labels: { ...job, name: 'brokerset' },
    value: '50%',
  },
  GantryReconcileStuck: {
    series: {
      [series('workqueue_longest_running_processor_seconds', brokerSets)]: '1x9 60+60x60',
    },
    quietAt: '13m',
    firesAt: '15m',
    labels: { ...job, name: 'brokerset' },
  },
  GantryCertificateExpiring: {
    series: {
      // 14 days after the tenth minute.
      [series('gantry_operator_certificate_expiry_timestamp_seconds', { ...operator, ...secured })]:
        '1210200x70',
    },
    quietAt: '20m',
    firesAt: '30m',
    labels: { ...job, ...secured },
    value: '13d 23h 40m 0s',
  },
  GantryOperatorBehind: {
    series: { [series('workqueue_depth', brokerSets)]: '0x9 80x60' },
    quietAt: '20m',
    firesAt: '27m',
    labels: { ...job, name: 'brokerset' },
    value: '80',
  },
  GantryOperatorBlocked: {
    series: { [series('nodejs_eventloop_lag_p99_seconds', operator)]: '0.01x9 0.75x60' },
    quietAt: '15m',
    firesAt: '22m',
    labels: operator,
    value: '750ms',
  },
  GantryOperatorBlind: {
    series: {
      [series('gantry_operator_watch_silence_seconds', { ...operator, resource: 'pods' })]:
        '5x9 60+60x60',
    },
    quietAt: '20m',
    firesAt: '30m',
    labels: { ...job, resource: 'pods' },
  },
  GantryOperatorForbidden: {
    series: {
      [series('gantry_operator_api_request_duration_seconds_count', {
        ...operator,
        method: 'PATCH',
        code: '403',
      })]: '0x9 0+1x60',
      [series('gantry_operator_api_request_duration_seconds_count', {
        ...operator,
        method: 'GET',
        code: '403',
      })]: '0+60x70',
    },
    quietAt: '20m',
    firesAt: '30m',
    labels: { ...job, method: 'PATCH' },
  },
};

const folder = mkdtempSync(join(tmpdir(), 'gantry-rules-'));
const file = join(folder, 'rules.yaml');
writeFileSync(file, stringify({ groups: formatGroups(ruleGroups) }));
let promtool = '';

beforeAll(async () => {
  promtool = (await run(join(root, 'tools/promtool'))).stdout.trim();
}, 900_000);
afterAll(() => {
  rmSync(folder, { recursive: true });
});

/** The same series for another cluster, which has the problem from the beginning. */
function ofAnother(all: Case['series']): Case['series'] {
  return Object.fromEntries(
    Object.entries(all)
      .filter(([name]) => name.includes('gantry_cluster="orders"'))
      .map(([name, values]) => [
        name.replace('gantry_cluster="orders"', 'gantry_cluster="other"'),
        values.slice(values.lastIndexOf(' ') + 1),
      ]),
  );
}

function filledIn(text: string, { labels, value = '' }: Case): string {
  return text
    .replaceAll(/\{\{ \$labels\.(\w+) \}\}/g, (_all, label: string) => labels[label] ?? '')
    .replaceAll(/\{\{ \$value[^}]*\}\}/g, value);
}

/** The output of promtool; empty if all expectations are met. */
async function verdict(rule: AlertRule, one: Case, rulesFile = file): Promise<string> {
  const tests = join(folder, `${rule.alert}.yaml`);
  const { quietAt, firesAt, labels } = one;
  const expectation = {
    exp_labels: { ...labels, severity: rule.severity },
    exp_annotations: {
      summary: filledIn(rule.summary, one),
      description: filledIn(rule.description, one),
      runbook: `${ALERTS_PAGE}#${rule.alert.toLowerCase()}`,
      runbook_url: `${LOCAL_RUNBOOK_URL}#${rule.alert.toLowerCase()}`,
    },
  };
  const text = stringify({
    rule_files: [rulesFile],
    evaluation_interval: '1m',
    tests: [
      {
        interval: '1m',
        input_series: Object.entries({ ...one.series, ...ofAnother(one.series) }).map(
          ([name, values]) => ({
            series: name,
            values,
          }),
        ),
        alert_rule_test: [
          { eval_time: quietAt, alertname: rule.alert, exp_alerts: [] },
          { eval_time: firesAt, alertname: rule.alert, exp_alerts: [expectation] },
        ],
      },
    ],
  });
  writeFileSync(tests, text);
  const failed = await run(promtool, ['test', 'rules', tests]).then(
    () => '',
    ({ stdout, stderr }: { stdout: string; stderr: string }) => `${stdout}${stderr}`,
  );
  return failed;
}

test('Prometheus takes the rules', async () => {
  const chart = join(root, 'charts/gantry-operator/files/rules.yaml');
  await expect(
    run(promtool, ['check', 'rules', '--lint=all', '--lint-fatal', file, chart]),
  ).resolves.toBeDefined();
});

test('every alert has its series here, and no other has', () => {
  expect(Object.keys(cases).toSorted()).toEqual(alerts.map(({ alert }) => alert).toSorted());
});

test.each(alerts.map((rule) => [rule.alert, rule] as const))('%s', async (alert, rule) => {
  const one = cases[alert];
  if (one === undefined) throw new Error(`There are no series for ${alert}`);
  expect(await verdict(rule, one)).toBe('');
});

test('an alert that the spec changes fires at the new threshold, after the new time, with the new severity', async () => {
  const tuning = { threshold: 1200, for: '2m', severity: 'info' } as const;
  const spec = {
    brokerSets: [{ name: 'main' }],
    monitoring: { alerts: { GantryTransactionUndecided: tuning } },
  };
  const metadata = { namespace: 'mq', name: 'orders', labels: {}, annotations: {} };
  const tuned = join(folder, 'tuned.yaml');
  writeFileSync(tuned, stringify(prometheusRule({ metadata, spec } as never).spec));
  const rule = alerts.find(({ alert }) => alert === 'GantryTransactionUndecided');
  const usual = cases['GantryTransactionUndecided'];
  if (rule === undefined || usual === undefined) throw new Error('There is no such alert');
  const sooner = { ...usual, quietAt: '22m', firesAt: '23m', value: '23m 0s' };
  expect(await verdict({ ...rule, severity: 'info' }, sooner, tuned)).toBe('');
});

test('an expectation that does not hold is found', async () => {
  const [rule] = alerts;
  const one = rule && cases[rule.alert];
  if (rule === undefined || one === undefined) throw new Error('There is no alert');
  expect(await verdict(rule, { ...one, quietAt: one.firesAt })).toContain(rule.alert);
});
