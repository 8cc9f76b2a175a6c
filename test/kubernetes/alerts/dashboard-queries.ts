/** The queries of the Grafana dashboards, with their variables set to the cluster of the tests. */
import { dashboards } from '../../../operator/monitoring/mod.ts';
import { CLUSTER } from './scraped-cluster.ts';

/** These rows have data only in a cluster that uses their feature. */
export const OPTIONAL_ROWS = ['Tenants', 'Second site', 'Tiered storage'] as const;

export const variableQueries: readonly string[] = dashboards
  .flatMap(({ variables }) => variables)
  .map(({ query }) => withCluster(query.replace(/^label_values\((.+), \w+\)$/, '$1')));

export function queriesOfRows(isWanted: (title: string) => boolean): string[] {
  return dashboards
    .flatMap(({ rows }) => rows.filter(({ title }) => isWanted(title)))
    .flatMap(({ panels }) => panels.flatMap(({ queries }) => queries))
    .map(({ expr }) => withCluster(expr));
}

function withCluster(expr: string): string {
  return expr
    .replaceAll('$namespace', CLUSTER.namespace)
    .replaceAll('$cluster', CLUSTER.gantry_cluster);
}
