/**
 * Chooses the few broker groups from which a group copies users: its *neighbours* (ADR 77). The groups
 * of a cluster form a circle, sorted by name. The neighbours of a group are at the distances 1, 2, 3,
 * 4, 8, 16 and so on. With 1,000 groups, each asks 11 others, and a change reaches all in at most ten
 * steps.
 */
import { NEAREST_NEIGHBOURS } from '../protocol/mod.ts';
import { type BrokerGroup, compareGroups } from './broker-group.ts';
import type { Members } from './external-port.ts';
import type { Routes } from './routes.ts';

/** In a cluster up to this size, all groups are neighbours. */
const SMALL_CLUSTER_GROUPS = 16;

/** Returns the neighbours of a group, and the group itself if it is registered. */
export function findNeighbours(routes: Routes, cluster: string, brokerName: string): Members {
  const all = routes.sortedGroups;
  const start = countWhile(all, (group) => group.cluster < cluster);
  const count = countWhile(all, (group) => group.cluster <= cluster) - start;
  const own = countWhile(all, (group) => compareGroups(group, { cluster, brokerName }) <= 0) - 1;
  const nearest = count <= SMALL_CLUSTER_GROUPS ? count : NEAREST_NEIGHBOURS;
  const groups = new Map<string, BrokerGroup>();
  for (let distance = 0; distance < count; distance += distance < nearest ? 1 : distance) {
    const group = all[start + ((own - start + count + distance) % count)];
    if (group !== undefined) groups.set(group.brokerName, group);
  }
  const clusters = new Map([[cluster, new Set(groups.keys())]]);
  return { groups, clusters, departed: routes.departed };
}

/** Counts the groups for which `isBefore` holds, by binary search. They must come first in `groups`. */
function countWhile(groups: readonly BrokerGroup[], isBefore: (group: BrokerGroup) => boolean) {
  let low = 0;
  let high = groups.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if (isBefore(groups[middle] as BrokerGroup)) low = middle + 1;
    else high = middle;
  }
  return low;
}
