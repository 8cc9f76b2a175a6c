/** The cluster of the chaos runs: a name server, one broker group, and three controllers if it needs any. */

import type { ProcessCluster } from '../cluster/process-cluster.ts';
import { brokerCountOf, type ClusterSpec, type GroupSpec } from '../cluster/spec.ts';
import type { Target } from '../cluster/target.ts';
import { firstSeed } from '../levels/level.ts';
import { Prng } from '../simulation/core/prng.ts';

export const GROUP = 'broker-a';

export function specOf(own: Omit<GroupSpec, 'name'> = {}): ClusterSpec {
  const group: GroupSpec = { name: GROUP, replication: 'controllers', ...own };
  const hasControllers = group.replication === 'controllers';
  const broker = [
    ...(hasControllers ? [`minInSyncReplicas=${Math.floor(brokerCountOf(group) / 2) + 1}`] : []),
    `mappedFileSizeCommitLog=${16 << 20}`,
    // Writes fail before the broker refuses messages, and nothing is removed that is needed.
    'diskSpaceWarningLevelRatio=99',
    'diskSpaceCleanForciblyRatio=98',
  ];
  return { groups: [group], controllers: hasControllers ? 3 : 0, settings: { broker } };
}

export function targetIn(cluster: ProcessCluster, seed = firstSeed): Target<ProcessCluster> {
  const group = cluster.spec.groups[0] as GroupSpec;
  return { cluster, prng: new Prng(seed), group, primary: 'east' };
}
