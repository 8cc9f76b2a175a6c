/**
 * Computes the cluster spec that the components get if there is a second site. The primary may have
 * groups that fit none of this site's broker sets. These groups go into an extra set, which has the
 * settings of the first set and `groups: 0`. The extra set stays as long as it has such a group, even
 * after `site` is removed. Pure.
 */
import type {
  BrokerSetSpec,
  BrokerSetStatus,
  RocketMQCluster,
  SiteStatus,
} from '../../../manifest/mod.ts';
import type { KubeObject } from '../../kube/mod.ts';
import { splitGroupName } from '../../workloads/site/roles.ts';

const SETS_MAX = 32;

export interface OwnedSet extends KubeObject {
  readonly spec: Partial<BrokerSetSpec>;
  readonly status?: BrokerSetStatus;
}

export function withFollowedSets(
  cluster: RocketMQCluster,
  sets: readonly OwnedSet[],
  status: SiteStatus | undefined,
): RocketMQCluster {
  const { metadata, spec } = cluster;
  const { site, brokerSets } = spec;
  const start = `${metadata.name}-`;
  const kept = sets
    .filter((set) => set.spec.groups === 0 && (set.status?.followed?.indexes ?? []).length > 0)
    .map((set) => [set.metadata.name, set.spec.groupPrefix ?? set.metadata.name] as const);
  const added = (status?.newGroups ?? [])
    .flatMap((name) => splitGroupName(name)?.prefix ?? [])
    .map((prefix) => [prefix.startsWith(start) ? prefix : start + prefix, prefix] as const);
  const all = [...brokerSets];
  for (const [whole, groupPrefix] of [...kept, ...added]) {
    const name = whole.slice(start.length);
    const isThere = all.some(
      (set) => set.name === name || (set.groupPrefix ?? start + set.name) === groupPrefix,
    );
    if (!isThere && all.length < SETS_MAX) {
      all.push({ ...brokerSets[0], name, groupPrefix, groups: 0, retire: [] });
    }
  }
  if (site === undefined) return { ...cluster, spec: { ...spec, brokerSets: all } };
  // Keep the original `primary`. A change would restart pods before their turn in an upgrade.
  const began = sets.find((set) => set.spec.site !== undefined)?.spec.site;
  const first = began && (began.startAsStandby ? site.other.name : site.name);
  return {
    ...cluster,
    spec: { ...spec, brokerSets: all, site: { ...site, primary: first ?? site.primary } },
  };
}
