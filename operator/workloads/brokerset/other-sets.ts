/** Finds the other broker sets of the same cluster, which share the same name servers. */
import { isDeepStrictEqual } from 'node:util';
import {
  type BrokerSet,
  type BrokerSetStatus,
  clusterName,
  readObject,
} from '../../../manifest/mod.ts';
import { type Caches, type KubeObject, resources } from '../../kube/mod.ts';
import type { RestoringSet } from '../backup/restored-groups.ts';

export interface LiveBrokerSet extends KubeObject {
  readonly status?: BrokerSetStatus;
}

/** The result includes sets that are being deleted. */
export function otherSetsOf(
  { metadata: { uid, namespace } }: LiveBrokerSet,
  brokerSet: BrokerSet,
  caches: Caches,
): LiveBrokerSet[] {
  return caches
    .of<LiveBrokerSet>(resources.brokerSets)
    .all(namespace)
    .filter(({ metadata }) => metadata.uid !== uid)
    .filter((other) => {
      const read = readObject('BrokerSet', other);
      return 'manifest' in read && isSameCluster(read.manifest, brokerSet);
    });
}

export function hasStayingSet(...own: Parameters<typeof otherSetsOf>): boolean {
  return otherSetsOf(...own).some(({ metadata, spec }) => {
    const { groups } = spec as Partial<BrokerSet['spec']>;
    return metadata.deletionTimestamp === undefined && groups !== 0;
  });
}

/** The other sets as they are written. */
export function readOtherSets(...own: Parameters<typeof otherSetsOf>): RestoringSet[] {
  return otherSetsOf(...own).flatMap((other) => {
    const read = readObject('BrokerSet', other);
    return 'manifest' in read ? [{ spec: read.manifest.spec, status: other.status }] : [];
  });
}

function isSameCluster(one: BrokerSet, other: BrokerSet): boolean {
  return (
    clusterName(one) === clusterName(other) &&
    isDeepStrictEqual(one.spec.nameServers, other.spec.nameServers)
  );
}
