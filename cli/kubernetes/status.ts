/** `kubectl gantry status`: the clusters of a namespace at a glance. */
import { type OutputForm, print, printJson } from '../output.ts';
import { clusterText } from './cluster-text.ts';
import { clusterView } from './cluster-view.ts';
import type { Kubectl } from './kubectl.ts';
import { listClusters, NO_CLUSTER, requireCluster } from './objects.ts';
import { OperatorLeases } from './operator-liveness.ts';

export interface StatusOptions {
  readonly output: OutputForm;
  readonly allNamespaces?: boolean | undefined;
}

export async function status(
  kubectl: Kubectl,
  name: string | undefined,
  options: StatusOptions,
): Promise<void> {
  const everywhere = options.allNamespaces === true ? ['--all-namespaces'] : [];
  const clusters =
    name === undefined
      ? await listClusters(kubectl, everywhere)
      : [await requireCluster(kubectl, name)];
  const leases = new OperatorLeases(kubectl);
  const views = await Promise.all(
    clusters.map(async (live) => clusterView(live, await leases.of(live.cluster))),
  );
  if (options.output === 'json') printJson(views);
  else if (views.length === 0) print(NO_CLUSTER);
  else print(views.map((view) => clusterText(view, Date.now())).join('\n\n\n'));
}
