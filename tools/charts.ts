/**
 * Makes the generated parts of the charts, and `deploy/` from them: the ClusterRoles of people, the
 * rules of the operator's Roles, its alert rules and dashboards, the versions, the schema of a cluster's
 * values. The operator's chart has its CRDs through a symbolic link to `crds/`.
 */

import { definitions } from '../manifest/mod.ts';
import { type Resource, resources } from '../operator/kube/mod.ts';
import {
  alertsIn,
  dashboards,
  formatDashboard,
  formatGroups,
  highestValueOf,
  operatorRules,
  relabelings,
} from '../operator/monitoring/mod.ts';
import { formatYaml } from '../runtime/config/yaml/mod.ts';
import type { Source } from './architecture.ts';
import { clusterValuesSchema } from './charts/cluster-values.ts';
import { deployedOperator } from './charts/deploy.ts';
import { peopleRoles } from './charts/people.ts';
import { roleRules } from './charts/rules.ts';

const OPERATOR = 'charts/gantry-operator';
const CLUSTER = 'charts/gantry-cluster';
const RULES = `${OPERATOR}/files/rbac.yaml`;
const DEPLOYED = 'deploy/operator.yaml';

/** All generated files for the charts in `tree`, with `crds` as the CRDs of `deploy/`. */
export function chartFiles(
  tree: readonly Source[],
  crds: readonly Source[],
  version: string,
): Source[] {
  const people = peopleRoles(Object.values(definitions));
  const rules = roleRules(Object.values<Resource>(resources));
  const roles = Object.entries(people).map(([name, role]) =>
    yaml(`${OPERATOR}/files/people/${name}.yaml`, role),
  );
  const made = [
    ...roles,
    yaml(RULES, rules),
    yaml(`${OPERATOR}/files/rules.yaml`, { groups: formatGroups(operatorRules) }),
    yaml(`${OPERATOR}/files/alerts.yaml`, tunableAlerts()),
    yaml(`${OPERATOR}/files/relabelings.yaml`, relabelings()),
    ...dashboards.map((dashboard) => ({
      path: `${OPERATOR}/files/dashboards/${dashboard.uid}.json`,
      text: `${JSON.stringify(formatDashboard(dashboard), null, 2)}\n`,
    })),
    versioned(tree, `${OPERATOR}/Chart.yaml`, version),
    versioned(tree, `${CLUSTER}/Chart.yaml`, version),
    {
      path: `${CLUSTER}/values.schema.json`,
      text: `${JSON.stringify(clusterValuesSchema(), null, 2)}\n`,
    },
  ];
  const [current] = tree.filter(({ path }) => path === DEPLOYED);
  const operator = deployedOperator(operatorChart(tree, made), current?.text);
  return [
    ...made,
    {
      path: 'deploy/crds.yaml',
      text: [...crds, ...roles].map(({ text }) => `---\n${text}`).join(''),
    },
    { path: DEPLOYED, text: operator },
  ];
}

/** The files that affect the chart's default rendering: written ones and the rules of Roles. */
export function operatorChart(tree: readonly Source[], made: readonly Source[] = []): Source[] {
  const all = new Map([...tree, ...made].map((file) => [file.path, file]));
  return [...all.values()]
    .filter(({ path }) => path.startsWith(`${OPERATOR}/`) && !path.endsWith('.md'))
    .filter(({ path }) => !path.includes('/files/') || path === RULES)
    .toSorted((left, right) => (left.path < right.path ? -1 : 1));
}

/** The names of the operator's alerts. One with a threshold has its query, without the value. */
function tunableAlerts(): object {
  return Object.fromEntries(
    alertsIn(operatorRules).map(({ alert, expr, threshold }) => [
      alert,
      threshold === undefined ? {} : { expr, highest: highestValueOf(threshold) },
    ]),
  );
}

function versioned(tree: readonly Source[], path: string, version: string): Source {
  const text = tree.find((file) => file.path === path)?.text ?? '';
  return { path, text: text.replaceAll(/^(version|appVersion): .*$/gm, `$1: ${version}`) };
}

function yaml(path: string, value: unknown): Source {
  return {
    path,
    text: `# Made by \`npm run generate\`: see tools/charts.ts.\n${formatYaml(value)}`,
  };
}
