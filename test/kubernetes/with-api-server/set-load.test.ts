/** The query of the example for KEDA, evaluated by promtool with a cluster's rules. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { parse, stringify } from 'yaml';
import { clusterRules } from '../../../operator/monitoring/mod.ts';
import { root } from '../../../tools/tree.ts';
import { Scratch } from '../../processes/scratch.ts';
import { cluster, series } from '../alerts/written-series.ts';
import { run } from '../api-server.ts';

const example = parse(readFileSync(join(root, 'examples/keda-brokers.yaml'), 'utf8'));
const QUERY: string = example.spec.triggers[0].metadata.query;

/** The series of a broker that stores this many messages a minute; without any, it has no counter. */
function brokerOf(group: string, perMinute: number): Record<string, string> {
  const labels = { ...cluster, node_id: group, pod: `${group}-0` };
  return {
    [series('rocketmq_topic_number', labels)]: '5x10',
    ...(perMinute > 0 && { [series('rocketmq_messages_in_total', labels)]: `0+${perMinute}x10` }),
  };
}

test.each([
  [
    'the sum of its groups',
    { ...brokerOf('orders-main-0', 60), ...brokerOf('orders-main-11', 120) },
    [3],
  ],
  ['zero without traffic', brokerOf('orders-main-0', 0), [0]],
  ['missing if no broker answers', {}, []],
])('the load of a set is %s', async (_, ofSet, values) => {
  using scratch = new Scratch();
  const [rulesFile, testsFile] = [
    join(scratch.path, 'rules.yaml'),
    join(scratch.path, 'tests.yaml'),
  ];
  const rules = clusterRules({ namespace: 'mq', name: 'orders' })
    .flatMap((group) => group.rules)
    .filter((rule) => 'record' in rule);
  const all = Object.entries({ ...ofSet, ...brokerOf('orders-main-2-0', 6000) });
  const samples = values.map((value) => ({ labels: '{}', value }));
  const check = {
    interval: '1m',
    input_series: all.map(([name, points]) => ({ series: name, values: points })),
    promql_expr_test: [{ expr: `sum(${QUERY})`, eval_time: '8m', exp_samples: samples }],
  };
  writeFileSync(rulesFile, stringify({ groups: [{ name: 'recorded', rules }] }));
  writeFileSync(testsFile, stringify({ rule_files: [rulesFile], tests: [check] }));
  const promtool = (await run(join(root, 'tools/promtool'), [])).trim();
  expect(await run(promtool, ['test', 'rules', testsFile])).toContain('SUCCESS');
});
