/** Lets promtool evaluate the rules on what was scraped. */
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { stringify } from 'yaml';
import {
  alertsIn,
  clusterRules,
  formatGroups,
  operatorRules,
} from '../../../operator/monitoring/mod.ts';
import { root } from '../../../tools/tree.ts';
import type { Recording } from './recording.ts';
import { CLUSTER } from './scraped-cluster.ts';

const run = promisify(execFile);
const ofCluster = clusterRules({
  namespace: CLUSTER.namespace,
  name: CLUSTER.gantry_cluster,
});
const groups = [...ofCluster, ...operatorRules];
export const clusterAlertNames: readonly string[] = alertsIn(ofCluster).map(({ alert }) => alert);
export const operatorAlertNames: readonly string[] = alertsIn(operatorRules).map(
  ({ alert }) => alert,
);

/** Alerts that fired at any time of the recording, each once. */
export function firedIn(recording: Recording): Promise<string[]> {
  return evaluate(recording, formatGroups(groups));
}

/** The queries that return no number at any time of the recording. */
export async function unansweredIn(recording: Recording, queries: readonly string[]) {
  const rules = queries.map((query, index) => ({ alert: `Q${index}`, expr: `(${query}) > -Inf` }));
  const fired = await evaluate(recording, [{ name: 'queries', rules }]);
  return queries.filter((_, index) => !fired.includes(`Q${index}`));
}

async function evaluate(recording: Recording, ruleGroups: readonly object[]): Promise<string[]> {
  const promtool = (await run(join(root, 'tools/promtool'))).stdout.trim();
  const folder = mkdtempSync(join(tmpdir(), 'gantry-alerts-'));
  try {
    const [rules, tests] = [join(folder, 'rules.yaml'), join(folder, 'tests.yaml')];
    const text = stringify({ groups: ruleGroups });
    writeFileSync(rules, text);
    writeFileSync(tests, stringify(testOf(recording, rules, text)));
    const { stdout, stderr } = await run(promtool, ['test', 'rules', tests]).catch(
      (error: unknown) => error as { stdout: string; stderr: string },
    );
    const output = `${stdout}${stderr}`;
    const fired = [...output.matchAll(/alertname="(\w+)"/g)].map(([, name = '']) => name);
    if (fired.length === 0 && !output.includes('SUCCESS')) throw new Error(output);
    return [...new Set(fired)].toSorted();
  } finally {
    rmSync(folder, { recursive: true });
  }
}

/** Expects no alert, so that promtool names those that fired. */
function testOf(recording: Recording, rules: string, rulesText: string): object {
  const { minutes } = recording;
  return {
    rule_files: [rules],
    evaluation_interval: '1m',
    tests: [
      {
        interval: '1m',
        input_series: recording.series((name) => rulesText.includes(name)),
        promql_expr_test: [
          {
            expr: `max by (alertname) (max_over_time(ALERTS{alertstate="firing"}[${minutes}m]))`,
            eval_time: `${minutes}m`,
            exp_samples: [],
          },
        ],
      },
    ],
  };
}
