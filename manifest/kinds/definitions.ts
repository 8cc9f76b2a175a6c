/** Names of each kind, and the columns of `kubectl get`. */
import type { KindName } from './kinds.ts';

export interface Column {
  readonly name: string;
  readonly type: 'string' | 'integer' | 'date';
  readonly jsonPath: string;
  /** If 1, the column is shown only with `-o wide`. */
  readonly priority?: 1;
}

/** The scale subresource, for autoscalers and `kubectl scale`. */
export interface Scale {
  readonly specReplicasPath: string;
  readonly statusReplicasPath: string;
  readonly labelSelectorPath: string;
}

export interface Definition {
  readonly plural: string;
  readonly shortName: string;
  readonly doc: string;
  readonly columns: readonly Column[];
  readonly scale?: Scale;
}

const condition = (type: string): string => `.status.conditions[?(@.type=="${type}")].status`;

const ready: Column = { name: 'Ready', type: 'string', jsonPath: condition('Ready') };
const version: Column = { name: 'Version', type: 'string', jsonPath: '.status.version' };
/** Shows the one-word reason of the condition `Ready`, because its message may be long. */
const reason: Column = {
  name: 'Reason',
  type: 'string',
  jsonPath: '.status.conditions[?(@.type=="Ready")].reason',
  priority: 1,
};
const phase: Column = { name: 'Phase', type: 'string', jsonPath: '.status.phase' };
const age: Column = { name: 'Age', type: 'date', jsonPath: '.metadata.creationTimestamp' };
const pods: readonly Column[] = [
  { name: 'Replicas', type: 'integer', jsonPath: '.spec.replicas' },
  { name: 'Ready', type: 'integer', jsonPath: '.status.readyReplicas' },
];

const byReplicas: Scale = {
  specReplicasPath: '.spec.replicas',
  statusReplicasPath: '.status.replicas',
  labelSelectorPath: '.status.selector',
};

export const definitions: Readonly<Record<KindName, Definition>> = {
  RocketMQCluster: {
    plural: 'rocketmqclusters',
    shortName: 'rmq',
    doc: 'A whole cluster: name servers, broker sets, and what belongs to them.',
    columns: [
      ready,
      { name: 'Groups', type: 'integer', jsonPath: '.status.groups' },
      { name: 'Serving', type: 'integer', jsonPath: '.status.readyGroups' },
      version,
      phase,
      age,
      reason,
      {
        name: 'Upgrade',
        type: 'string',
        jsonPath: '.status.conditions[?(@.type=="UpgradePending")].reason',
      },
      { name: 'Site', type: 'string', jsonPath: '.status.site.role', priority: 1 },
      { name: 'Last-Backup', type: 'date', jsonPath: '.status.backup.lastAt', priority: 1 },
      {
        name: 'Name-Server',
        type: 'string',
        jsonPath: '.status.endpoints[?(@.name=="nameserver-service")].address',
        priority: 1,
      },
    ],
  },
  NameServer: {
    plural: 'nameservers',
    shortName: 'rmqns',
    doc: 'Name servers: where clients learn which broker has which topic.',
    columns: [
      ...pods,
      version,
      phase,
      age,
      reason,
      { name: 'Addresses', type: 'string', jsonPath: '.status.addresses', priority: 1 },
    ],
    scale: byReplicas,
  },
  Controller: {
    plural: 'controllers',
    shortName: 'rmqctl',
    doc: 'The quorum that elects the master of each broker group.',
    columns: [
      ...pods,
      { name: 'Leader', type: 'string', jsonPath: '.status.leader' },
      { name: 'Term', type: 'integer', jsonPath: '.status.term' },
      version,
      phase,
      age,
      reason,
    ],
  },
  BrokerSet: {
    plural: 'brokersets',
    shortName: 'rmqbs',
    doc: 'Broker groups that are alike; a group is one broker name, the unit of scaling.',
    columns: [
      { name: 'Groups', type: 'integer', jsonPath: '.spec.groups' },
      { name: 'Serving', type: 'integer', jsonPath: '.status.readyGroups' },
      { name: 'Replicas', type: 'integer', jsonPath: '.spec.replicas' },
      { name: 'In-Sync', type: 'string', jsonPath: condition('ReplicationHealthy') },
      version,
      phase,
      age,
      reason,
      {
        name: 'Masters',
        type: 'string',
        jsonPath: '.status.masters',
        priority: 1,
      },
      { name: 'Storage', type: 'string', jsonPath: '.spec.storage.size', priority: 1 },
      { name: 'Full-In', type: 'string', jsonPath: '.status.diskFullIn', priority: 1 },
      { name: 'Durability', type: 'string', jsonPath: '.spec.durability', priority: 1 },
    ],
    scale: {
      specReplicasPath: '.spec.groups',
      statusReplicasPath: '.status.groups',
      labelSelectorPath: '.status.selector',
    },
  },
  Proxy: {
    plural: 'proxies',
    shortName: 'rmqpx',
    doc: 'Proxies: where gRPC clients and clients outside of Kubernetes connect.',
    columns: [
      ...pods,
      { name: 'Endpoint', type: 'string', jsonPath: '.status.endpoints[0].internal' },
      { name: 'External', type: 'string', jsonPath: '.status.endpoints[0].external' },
      version,
      phase,
      age,
      reason,
    ],
    scale: byReplicas,
  },
  Topic: {
    plural: 'topics',
    shortName: 'rmqt',
    doc: 'A topic of a cluster.',
    columns: [
      { name: 'Cluster', type: 'string', jsonPath: '.spec.clusterRef.name' },
      { name: 'Topic', type: 'string', jsonPath: '.status.topicName' },
      { name: 'Type', type: 'string', jsonPath: '.spec.messageType' },
      { name: 'Queues', type: 'integer', jsonPath: '.spec.queues.write' },
      ready,
      age,
      reason,
      { name: 'Permission', type: 'string', jsonPath: '.spec.permission', priority: 1 },
      { name: 'Deletion', type: 'string', jsonPath: '.spec.deletionPolicy', priority: 1 },
    ],
  },
  ConsumerGroup: {
    plural: 'consumergroups',
    shortName: 'rmqcg',
    doc: 'A group of consumers of a cluster.',
    columns: [
      { name: 'Cluster', type: 'string', jsonPath: '.spec.clusterRef.name' },
      { name: 'Group', type: 'string', jsonPath: '.status.groupName' },
      ready,
      age,
      reason,
      { name: 'Deletion', type: 'string', jsonPath: '.spec.deletionPolicy', priority: 1 },
    ],
  },
  User: {
    plural: 'users',
    shortName: 'rmqu',
    doc: 'A user of a cluster, with its password and its access rules.',
    columns: [
      { name: 'Cluster', type: 'string', jsonPath: '.spec.clusterRef.name' },
      { name: 'User', type: 'string', jsonPath: '.status.userName' },
      { name: 'Type', type: 'string', jsonPath: '.spec.type' },
      { name: 'Secret', type: 'string', jsonPath: '.status.secretName' },
      ready,
      age,
      reason,
      { name: 'Tenant', type: 'string', jsonPath: '.status.tenant', priority: 1 },
    ],
  },
  Tenant: {
    plural: 'tenants',
    shortName: 'rmqtn',
    doc: 'A team on a shared cluster: its names, its namespaces and its limits.',
    columns: [
      { name: 'Cluster', type: 'string', jsonPath: '.spec.clusterRef.name' },
      { name: 'Prefixes', type: 'string', jsonPath: '.status.prefixes' },
      { name: 'Topics', type: 'integer', jsonPath: '.status.use.topics' },
      { name: 'Users', type: 'integer', jsonPath: '.status.use.users' },
      ready,
      age,
      reason,
      { name: 'Namespaces', type: 'string', jsonPath: '.spec.namespaces', priority: 1 },
      { name: 'Other users', type: 'string', jsonPath: '.status.otherUsers', priority: 1 },
    ],
  },
};
