import { readFileSync } from 'node:fs';
import { collectDefaultMetrics, Registry } from 'prom-client';
import { beforeAll, describe, expect, test } from 'vitest';
import { componentObjects, readManifest } from '../../manifest/mod.ts';
import { anchorOf } from '../../tools/markdown.ts';
import { findMetrics } from '../../tools/tables.ts';
import { dashboardOf } from './cluster-dashboard.ts';
import { formatDashboard } from './dashboard.ts';
import { selectorsIn } from './fixtures/promql.ts';
import { dashboardMap, podMonitor, prometheusRule } from './objects.ts';
import { ALERTS_PAGE, formatGroups, queryOf, THRESHOLD } from './rule.ts';
import { TARGET_LABELS } from './series.ts';
import { clusterRules, dashboards as ofAllClusters, operatorRules } from './tables.ts';

const watched = { namespace: 'mq', name: 'orders' };

/** Metrics of other programs, with the labels that we use. */
const foreign: Readonly<Record<string, readonly string[]>> = {
  up: [],
};
const everywhere = ['namespace', 'pod', ...Object.keys(TARGET_LABELS)];

const known = new Map<string, readonly string[]>(Object.entries(foreign));
const ruleGroups = [...clusterRules(watched), ...operatorRules];
const dashboards = [...ofAllClusters, dashboardOf(watched)];
const rules = ruleGroups.flatMap((group) => group.rules);
const alerts = rules.filter((rule) => 'alert' in rule);
const panels = dashboards.flatMap(({ rows }) => rows.flatMap((row) => row.panels));

beforeAll(async () => {
  for (const { rows } of await findMetrics()) {
    for (const [name, { kind, labels }] of Object.entries(rows)) {
      const suffixes = kind === 'histogram' ? ['_bucket', '_sum', '_count'] : [''];
      for (const suffix of suffixes) known.set(`${name}${suffix}`, labels);
    }
  }
  const registry = new Registry();
  collectDefaultMetrics({ register: registry });
  for (const { name } of registry.getMetricsAsArray()) known.set(name, []);
  for (const rule of rules) if ('record' in rule) known.set(rule.record, recorded(rule.expr));
});

/** The labels that an aggregation keeps, besides those of every series. */
function recorded(expr: string): readonly string[] {
  return [...expr.matchAll(/\bby \(([^)]*)\)/g)].flatMap(([, list = '']) => list.split(/,\s*/));
}

/** Problems with the metrics in an expression. */
function wrongIn(expr: string): string[] {
  return selectorsIn(expr).flatMap(({ metric, labels }) => {
    const own = known.get(metric);
    if (own === undefined) return [`nothing shows ${metric}`];
    return labels
      .filter((label) => ![...own, ...everywhere].includes(label))
      .map((label) => `${metric} has no label ${label}`);
  });
}

describe('every metric in a query is exported by a component, with the labels of the query:', () => {
  test.each(rules.map((rule) => ['alert' in rule ? rule.alert : rule.record, queryOf(rule)]))(
    '%s',
    (_name, expr) => {
      expect(selectorsIn(expr)).not.toEqual([]);
      expect(wrongIn(expr)).toEqual([]);
    },
  );

  test.each(panels.map(({ title, queries }) => [title, queries] as const))(
    'panel %s',
    (_title, queries) => {
      expect(queries.flatMap(({ expr }) => wrongIn(expr))).toEqual([]);
      expect(queries.every(({ expr }) => selectorsIn(expr).length > 0)).toBe(true);
    },
  );

  test.each(
    dashboards.flatMap(({ variables }) => variables.map(({ name, query }) => [name, query])),
  )('variable %s', (_name, query) => {
    const [, selector = ''] = /^label_values\((.+), \w+\)$/.exec(query) ?? [];
    expect(selectorsIn(selector)).not.toEqual([]);
    expect(wrongIn(selector)).toEqual([]);
  });
});

test('rules and the dashboard of a cluster select no series of another cluster', () => {
  const exprs = [
    ...clusterRules(watched).flatMap((group) => group.rules.map(queryOf)),
    ...dashboardOf(watched).rows.flatMap((row) =>
      row.panels.flatMap(({ queries }) => queries.map(({ expr }) => expr)),
    ),
  ];
  expect(exprs.length).toBeGreaterThan(40);
  for (const expr of exprs) {
    for (const { metric, labels } of selectorsIn(expr)) {
      expect(labels, `${metric} in ${expr}`).toEqual(
        expect.arrayContaining(['namespace', 'gantry_cluster']),
      );
    }
    expect(expr).toContain('namespace="mq", gantry_cluster="orders"');
    expect(expr).not.toMatch(/\$[a-z]/);
  }
});

test('a group that serves its history is not expected to be writable, or to have all replicas', () => {
  const groups = clusterRules(watched, [{ names: 'a-[0-9]+', replicas: 3 }], ['a-1', 'a-2']);
  const exprs = groups.flatMap((group) => group.rules.map(({ expr }) => expr));
  expect(exprs.find((it) => it.includes('permission'))).toContain('pod!~"(a-1|a-2)-[0-9]+"');
  expect(exprs.find((it) => it.endsWith('+ 3'))).toMatch(/^max by .*broker_group=~"a-1\|a-2"/);
});

test('dashboards of two clusters have different ids in Grafana', () => {
  const uids = ['a/b-c', 'a-b/c', `${'x'.repeat(63)}/${'y'.repeat(40)}`].map((path) => {
    const [namespace = '', name = ''] = path.split('/');
    return dashboardOf({ namespace, name }).uid;
  });
  expect(new Set(uids).size).toBe(3);
  for (const uid of uids) expect(uid).toMatch(/^[-a-z0-9]{1,40}$/);
});

test('the check finds a metric and a label that no component exports', () => {
  expect(wrongIn('rate(rocketmq_mesages_in_total[5m])')).toEqual([
    'nothing shows rocketmq_mesages_in_total',
  ]);
  expect(wrongIn('sum(up{node="a"}) > 0')).toEqual(['up has no label node']);
});

test('selectors are found between functions, words, strings and durations', () => {
  const expr =
    'label_replace(a_total / on (pod) group_left (b) c{d=~"x|y(z)", e!="f"}, "g", "$1", "h", "i") unless rate(j:k[5m] offset 1h) > bool 1e3';
  expect(selectorsIn(expr)).toEqual([
    { metric: 'a_total', labels: [] },
    { metric: 'c', labels: ['d', 'e'] },
    { metric: 'j:k', labels: [] },
  ]);
});

test('an alert has a unique name and describes the problem in whole sentences', () => {
  expect(new Set(alerts.map(({ alert }) => alert)).size).toBe(alerts.length);
  for (const { alert, summary, description, for: holds } of alerts) {
    expect(summary, alert).toMatch(/\.$/);
    expect(description, alert).toMatch(/\.$/);
    expect(holds, alert).toMatch(/^\d+[smh]$/);
  }
});

test('an alert has a threshold exactly if its query uses one, and users can write that value', () => {
  for (const { alert, expr, threshold } of alerts) {
    expect(expr.includes(THRESHOLD), alert).toBe(threshold !== undefined);
    expect(Number.isInteger(threshold?.value ?? 0), alert).toBe(true);
  }
});

test('the link of each alert leads to its own section, on a page of the documentation site', () => {
  const links = formatGroups(ruleGroups)
    .flatMap((group) => group.rules)
    .flatMap((rule) => ('alert' in rule ? [[rule.alert, rule.annotations.runbook_url]] : []));
  expect(links).toHaveLength(alerts.length);
  for (const [alert, link = ''] of links) {
    const { pathname, hash } = new URL(link);
    const source = new URL(`../..${pathname.replace(/\.html$/, '.md')}`, import.meta.url);
    const headings = [...readFileSync(source, 'utf8').matchAll(/^#+ (.+)$/gm)];
    const found = headings.map(([, name = '']) => name).filter((it) => `#${anchorOf(it)}` === hash);
    expect(found).toEqual([alert]);
  }
});

test('a rule group has the format of Prometheus', () => {
  const [rule] = alerts;
  if (rule === undefined) throw new Error('There is no alert');
  const [group] = formatGroups([{ name: 'a', rules: [rule] }], 'https://docs.example/alerts');
  expect(group).toEqual({
    name: 'a',
    rules: [
      {
        alert: rule.alert,
        expr: rule.expr,
        for: rule.for,
        labels: { severity: rule.severity },
        annotations: {
          summary: rule.summary,
          description: rule.description,
          runbook: `${ALERTS_PAGE}#${rule.alert.toLowerCase()}`,
          runbook_url: 'https://docs.example/alerts#gantrybrokerdown',
        },
      },
    ],
  });
});

test('every pod has the labels that the PodMonitor selects and copies to its series', () => {
  const text = readFileSync(new URL('../../examples/quickstart.yaml', import.meta.url), 'utf8');
  const components = readManifest(text, { file: 'quickstart.yaml' });
  const objects = componentObjects(components, '0.0.0');
  const [cluster] = components.clusters;
  if (cluster === undefined) throw new Error('There is no cluster');
  const { selector, podMetricsEndpoints } = podMonitor(cluster).spec;
  const pods = objects.flatMap((object) =>
    object.kind === 'StatefulSet' || object.kind === 'Deployment' ? [object.spec.template] : [],
  );
  expect(pods).toHaveLength(3);
  for (const { metadata, spec } of pods) {
    expect(metadata.labels).toMatchObject(selector.matchLabels);
    for (const label of Object.values(TARGET_LABELS)) expect(metadata.labels[label]).toBeDefined();
    expect(spec.containers[0]).toMatchObject({
      ports: expect.arrayContaining([
        expect.objectContaining({ name: podMetricsEndpoints[0]?.port }),
      ]),
    });
  }
});

test('monitoring objects inherit the labels that users set on the cluster, but not those of installation tools', () => {
  const labels = { release: 'prometheus', 'app.kubernetes.io/managed-by': 'Helm' };
  const cluster = { metadata: { ...watched, labels, annotations: {} } };
  for (const { metadata } of [podMonitor, prometheusRule, dashboardMap].map((of) => of(cluster))) {
    expect(metadata.namespace).toBe('mq');
    expect(metadata.name).toMatch(/^orders(?:-dashboard)?$/);
    expect(metadata.labels).toMatchObject({
      release: 'prometheus',
      'app.kubernetes.io/managed-by': 'gantry-operator',
      'gantrymq.io/cluster': 'orders',
    });
  }
  expect(dashboardMap(cluster).metadata.labels).toHaveProperty('grafana_dashboard', '1');
});

interface Placed {
  readonly id: number;
  readonly gridPos: {
    readonly x: number;
    readonly y: number;
    readonly w: number;
    readonly h: number;
  };
}

test.each(dashboards.map((dashboard) => [dashboard.title, dashboard] as const))(
  '%s: every panel has its own id and position',
  (_title, dashboard) => {
    const { panels: all } = formatDashboard(dashboard) as { readonly panels: readonly Placed[] };
    expect(new Set(all.map(({ id }) => id)).size).toBe(all.length);
    const cells = all.flatMap(({ gridPos: { x, y, w, h } }) => {
      expect(x + w).toBeLessThanOrEqual(24);
      return Array.from({ length: w * h }, (_, at) => `${x + (at % w)} ${y + Math.floor(at / w)}`);
    });
    expect(new Set(cells).size).toBe(cells.length);
  },
);

test('the PodMonitor uses TLS exactly when the pods need it', () => {
  const endpointOf = (mode: string) => {
    const metadata = { name: 'orders', namespace: 'shop', labels: {}, annotations: {} };
    return podMonitor({ metadata, spec: { tls: { mode } } } as never).spec.podMetricsEndpoints[0];
  };
  expect(endpointOf('Permissive')).not.toHaveProperty('scheme');
  expect(endpointOf('Enforcing')).toMatchObject({
    scheme: 'https',
    tlsConfig: {
      ca: { configMap: { name: 'orders-ca-bundle', key: 'ca.crt' } },
      serverName: 'orders-servers.shop.svc',
    },
  });
});
