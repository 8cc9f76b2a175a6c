/**
 * The places for trying the fields of a kind: each is a namespace with an object of the kind and
 * the objects it needs. The fields of large kinds are divided among several lanes that run in
 * parallel.
 */

import { isSearch } from '../../levels/level.ts';
import type { Plural } from '../world.ts';

export interface Lane {
  readonly plural: Plural;
  /** Name of the object whose fields are changed. */
  readonly name: string;
  /** Applied one after another, each when the previous one is ready. */
  readonly manifests: readonly string[];
  /** The lane tries the `part`-th of `parts` shares of the values, counted from 0. */
  readonly part: number;
  readonly parts: number;
}

const CLUSTER = `
apiVersion: gantrymq.io/v1alpha1
kind: RocketMQCluster
metadata: { name: it }
spec:
  auth: { enabled: false }
  nameServer: { replicas: 1, pod: { terminationGracePeriodSeconds: 5 } }
  controller: { replicas: 1, pod: { terminationGracePeriodSeconds: 5 } } # A cluster keeps it.
  brokerSets:
    - name: broker
      replicas: 1
      durability: Async
      storage: { size: 1Gi }
      update: { settle: 1s, progressDeadline: 20s }
      drain: { settle: 1s }
      probes: { readiness: { periodSeconds: 1 } }
      pod: { terminationGracePeriodSeconds: 10 }
`;

const NAME_SERVER = `
apiVersion: gantrymq.io/v1alpha1
kind: NameServer
metadata: { name: alone }
spec: { replicas: 1, pod: { terminationGracePeriodSeconds: 5 } }
`;

const BROKER_SET = `
apiVersion: gantrymq.io/v1alpha1
kind: BrokerSet
metadata: { name: alone }
spec:
  nameServers: { ref: { name: alone } }
  replicas: 1
  durability: Async
  storage: { size: 1Gi }
  update: { settle: 1s, progressDeadline: 20s }
  drain: { settle: 1s }
  probes: { readiness: { periodSeconds: 1 } }
  pod: { terminationGracePeriodSeconds: 10 }
`;

const TOPIC = `
apiVersion: gantrymq.io/v1alpha1
kind: Topic
metadata: { name: orders }
spec: { clusterRef: { name: it } }
`;

const CONSUMER_GROUP = `
apiVersion: gantrymq.io/v1alpha1
kind: ConsumerGroup
metadata: { name: billing }
spec: { clusterRef: { name: it } }
`;

interface Row {
  readonly plural: Plural;
  readonly name: string;
  readonly manifests: readonly string[];
  /** Number of lanes in the search. */
  readonly parts: number;
}

const rows: readonly Row[] = [
  { plural: 'rocketmqclusters', name: 'it', manifests: [CLUSTER], parts: 5 },
  { plural: 'brokersets', name: 'alone', manifests: [NAME_SERVER, BROKER_SET], parts: 2 },
  { plural: 'nameservers', name: 'alone', manifests: [NAME_SERVER], parts: 3 },
  { plural: 'topics', name: 'orders', manifests: [CLUSTER, TOPIC], parts: 1 },
  { plural: 'consumergroups', name: 'billing', manifests: [CLUSTER, CONSUMER_GROUP], parts: 1 },
];

export const lanes: readonly Lane[] = rows.flatMap(({ parts: long, ...row }) => {
  const parts = isSearch ? long : 1;
  return Array.from({ length: parts }, (_, part) => ({ ...row, part, parts }));
});

/** For values that need all other lanes to have ended. A sample has none. */
export const lanesAlone: readonly Lane[] = isSearch
  ? lanes.filter(({ plural, part }) => plural === 'rocketmqclusters' && part === 0)
  : [];
