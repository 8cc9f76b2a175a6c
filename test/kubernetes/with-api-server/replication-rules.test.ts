/**
 * The rules of a cluster with replicated groups, evaluated by promtool on series that are written
 * out. These are the states that are too short or too rare to catch in a running cluster.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { stringify } from 'yaml';
import { readObject } from '../../../manifest/mod.ts';
import { prometheusRule } from '../../../operator/monitoring/mod.ts';
import { root } from '../../../tools/tree.ts';
import { Scratch } from '../../processes/scratch.ts';
import { run } from '../api-server.ts';

/** Series with their values, one for each minute. */
type Series = Readonly<Record<string, string>>;

const CLUSTER = 'namespace="mq", gantry_cluster="orders"';
const LAG = 'sum(gantry:consumer_lag_messages:sum)';
const firing = (alert: string): string =>
  `count(ALERTS{alertname="${alert}", alertstate="firing"}) or vector(0)`;

/** `pod` is `group-ordinal`. A role of `undefined` is a broker of a version without that metric. */
function broker(pod: string, role: 'master' | 'slave' | undefined, shown: Series): Series {
  const group = `orders-main-${pod.charAt(0)}`;
  const labels = `${CLUSTER}, pod="orders-main-${pod}", node_id="${group}"`;
  const master = `gantry_broker_master{broker_group="${group}", }`;
  const all = { ...shown, ...(role && { [master]: `${Number(role === 'master')}x60` }) };
  return Object.fromEntries(
    Object.entries(all).map(([name, values]) => [name.replace('}', `${labels}}`), values]),
  );
}

const lag = (messages: number, topic = 'a'): Series => ({
  [`rocketmq_consumer_lag_messages{consumer_group="g", topic="${topic}", is_system="false", }`]: `${messages}x60`,
});
const deadLetters = (values: string): Series => ({
  'rocketmq_send_to_dlq_messages_total{consumer_group="g", topic="a", }': values,
});
const leader = (metric: string, value: number): Series => ({
  [`gantry_controller_group_${metric}{${CLUSTER}, broker_group="orders-main-0"}`]: `${value}x60`,
});
const twoInSync = broker('0-0', 'master', {
  'gantry_replicas_in_sync{broker_group="orders-main-0", }': '2x60',
});

interface Case {
  readonly series: readonly Series[];
  readonly expr: string;
  /** The value after 40 minutes. */
  readonly value: number;
  /** Fields of the broker set `main`. */
  readonly set?: object;
}

const cases: Readonly<Record<string, Case>> = {
  'lag is that of the masters, even if slaves show more, or other topics': {
    series: [
      broker('0-0', 'master', lag(7)),
      broker('0-1', 'slave', { ...lag(60), ...lag(65, 'old') }),
      broker('1-0', 'master', lag(100)),
    ],
    expr: LAG,
    value: 107,
  },
  'a group that shows no master has the lag of one slave': {
    series: [
      broker('0-1', 'slave', lag(7)),
      broker('0-2', 'slave', lag(7)),
      broker('1-0', 'master', lag(100)),
    ],
    expr: LAG,
    value: 107,
  },
  'a group that shows two masters has its lag once': {
    series: [broker('0-0', 'master', lag(7)), broker('0-1', 'master', lag(7))],
    expr: LAG,
    value: 7,
  },
  'brokers that do not show their role have their lag once for each group': {
    series: ['0-0', '0-1', '1-0'].map((pod) => broker(pod, undefined, lag(7))),
    expr: LAG,
    value: 14,
  },
  'a slave that leaves out lags causes no alert': {
    series: [broker('0-1', 'slave', { 'gantry_consumer_lag_groups_left_out{}': '3x60' })],
    expr: firing('GantryLagNotShown'),
    value: 0,
  },
  'a group that is read-only causes one alert': {
    series: (['master', 'slave', 'slave'] as const).map((role, at) =>
      broker(`0-${at}`, role, { 'rocketmq_broker_permission{}': '4x60' }),
    ),
    expr: firing('GantryBrokerReadOnly'),
    value: 1,
  },
  'dead letters of a new master are not hidden by those of the former one': {
    series: [
      broker('0-0', undefined, deadLetters('5x34 stale')),
      broker('0-1', 'master', deadLetters('_x37 1x20')),
    ],
    expr: firing('GantryDeadLetters'),
    value: 1,
  },
  'old dead letters of a broker that did not answer for a while are not new': {
    series: [broker('0-0', 'master', deadLetters('5x27 stale _x4 5x20'))],
    expr: firing('GantryDeadLetters'),
    value: 0,
  },
  'a broker of the spec that has never started is missed': {
    series: [twoInSync, leader('replicas', 2)],
    set: { replicas: 3 },
    expr: firing('GantryReplicaOutOfSync'),
    value: 1,
  },
  'without `replicas` in the spec, the registered brokers are wanted': {
    series: [twoInSync, leader('replicas', 5)],
    expr: 'sum(gantry:replicas_wanted:max)',
    value: 5,
  },
  'a group without any pod has no master': {
    series: [leader('has_master', 0)],
    set: { replicas: 3 },
    expr: firing('GantryGroupWithoutMaster'),
    value: 1,
  },
  'a suspended group needs no master': {
    series: [leader('has_master', 0)],
    set: { replicas: 3, suspend: true },
    expr: firing('GantryGroupWithoutMaster'),
    value: 0,
  },
  'a set with its own prefix has its groups': {
    series: [twoInSync],
    set: { name: 'other', groupPrefix: 'orders-main', replicas: 3 },
    expr: 'sum(gantry:replicas_wanted:max)',
    value: 3,
  },
  'controllers without any pod have no leader': {
    series: [twoInSync],
    expr: firing('GantryNoControllerLeader'),
    value: 1,
  },
  'a cluster without controllers needs no leader': {
    series: [broker('0-0', 'master', { 'up{component="broker", }': '1x60' })],
    expr: firing('GantryNoControllerLeader'),
    value: 0,
  },
  'ten hand-overs are too many': {
    series: [
      {
        [`gantry_controller_group_elections_total{${CLUSTER}, former_master="alive"}`]:
          '0x29 1+1x20',
      },
    ],
    expr: firing('GantryFrequentElections'),
    value: 1,
  },
};

test.each(Object.entries(cases))('%s', async (_rule, one) => {
  await expect(evaluate(one)).resolves.toContain('SUCCESS');
});

test('a wrong value is found', async () => {
  const series = [broker('0-0', 'master', lag(7))];
  await expect(evaluate({ series, expr: LAG, value: 8 })).rejects.toThrow('FAILED');
});

async function evaluate({ series, expr, value, set }: Case): Promise<string> {
  const read = readObject('RocketMQCluster', {
    apiVersion: 'gantrymq.io/v1alpha1',
    kind: 'RocketMQCluster',
    metadata: { name: 'orders', namespace: 'mq' },
    spec: { brokerSets: [{ name: 'main', ...set }] },
  });
  if (!('manifest' in read)) throw new Error(read.message);
  using scratch = new Scratch();
  const [rules, tests] = [join(scratch.path, 'rules.yaml'), join(scratch.path, 'tests.yaml')];
  writeFileSync(rules, stringify(prometheusRule(read.manifest).spec));
  const input = series.flatMap((some) => Object.entries(some));
  const one = {
    interval: '1m',
    input_series: input.map(([name, values]) => ({ series: name, values })),
    promql_expr_test: [{ expr, eval_time: '40m', exp_samples: [{ labels: '{}', value }] }],
  };
  writeFileSync(tests, stringify({ rule_files: [rules], tests: [one] }));
  const promtool = (await run(join(root, 'tools/promtool'), [])).trim();
  return await run(promtool, ['test', 'rules', tests]);
}
