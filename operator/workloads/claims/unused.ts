/** Reports the claims that were never drained, and that no broker can use. Pure. */
import { annotations } from '../../../manifest/mod.ts';
import { type Caches, type KubeObject, resources, type Stall } from '../../kube/mod.ts';
import { type UndrainedGroup, undrainedGroups } from './undrained.ts';

/** Keeps the command short enough for a condition. The other claims are named after it has run. */
const GROUPS_SHOWN = 64;

/** The claims of a cluster's broker sets that neither exist nor are `wanted`. */
export function findSetsLeftOut(
  { metadata: { name, namespace = '' } }: KubeObject,
  wanted: readonly string[],
  caches: Caches,
): Stall | undefined {
  const sets = caches.of(resources.brokerSets);
  const left = undrainedGroups(namespace, caches).filter(
    ({ owner: { clusterName, set } }) =>
      clusterName === name && !wanted.includes(set) && !sets.find({ namespace, name: set }),
  );
  const advice = [...new Set(left.map(({ owner }) => owner.set))].map((set) =>
    set.startsWith(`${name}-`)
      ? `add the set "${set.slice(name.length + 1)}" to spec.brokerSets again (with groups: 0 it is then drained)`
      : `create the BrokerSet ${set} again`,
  );
  return findUnusedStall(left, namespace, advice.join(', and '));
}

/** `advice` says how to read the messages. The other way out deletes nothing. */
export function findUnusedStall(
  groups: readonly UndrainedGroup[],
  namespace: string,
  advice: string,
): Stall | undefined {
  if (groups.length === 0) return undefined;
  const shown = groups.slice(0, GROUPS_SHOWN);
  const names = shown.map(({ owner }) => owner.group).join(', ');
  const claims = shown.flatMap((group) => group.claims.map(({ name }) => name)).join(' ');
  const command = `kubectl annotate pvc ${claims} -n ${namespace} --overwrite ${annotations.drainedAt.name}=given-up`;
  const message = `the claims of ${names} may hold unread messages, and no broker uses them. To read the messages, ${advice}. To leave them unread, run \`${command}\``;
  return { reason: 'UnusedClaims', message };
}
