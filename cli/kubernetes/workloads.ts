/** Finds the pods of a cluster, for commands that inspect them. */
import { labels, MANAGED_BY } from '../../manifest/mod.ts';
import type { Kubectl } from './kubectl.ts';
import { type KubeObject, listObjects } from './objects.ts';

export interface PodObject extends KubeObject {
  readonly status?: {
    readonly conditions?: readonly { readonly type: string; readonly status: string }[];
    readonly containerStatuses?: readonly {
      readonly name: string;
      readonly containerID?: string;
      readonly restartCount: number;
    }[];
  };
}

/** Selects what the operator makes for a cluster, except claims. */
export function podsOf(cluster: string): string {
  return `--selector=${labels.managedBy.name}=${MANAGED_BY},${labels.cluster.name}=${cluster}`;
}

export function listPods(kubectl: Kubectl, cluster: string): Promise<readonly PodObject[]> {
  return listObjects<PodObject>(kubectl, ['pods', podsOf(cluster)]);
}

export function isReady({ metadata, status }: PodObject): boolean {
  const isTrue = status?.conditions?.some((one) => one.type === 'Ready' && one.status === 'True');
  return isTrue === true && metadata.deletionTimestamp === undefined;
}

/** The container that runs Gantry is named like the role; others are the user's. */
export function containerOf({ metadata }: KubeObject): string {
  return metadata.labels?.[labels.component.name] ?? '';
}
