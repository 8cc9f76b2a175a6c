/**
 * The field manager of each reconciler. Names must never change, because the API server stores the
 * owner of each field by name.
 */

interface FieldManagerRow {
  readonly name: `gantry-${string}`;
  readonly doc: string;
}

export const fieldManagers = {
  RocketMQCluster: { name: 'gantry-cluster', doc: 'Specs of components, status of clusters.' },
  NameServer: { name: 'gantry-nameserver', doc: 'What a NameServer renders, and its status.' },
  BrokerSet: { name: 'gantry-brokerset', doc: 'What a BrokerSet renders, and its status.' },
  Controller: { name: 'gantry-controller', doc: 'Status of Controllers.' },
  Proxy: { name: 'gantry-proxy', doc: 'What a Proxy renders, and its status.' },
  Topic: { name: 'gantry-topic', doc: 'Status and finalizer of Topics.' },
  ConsumerGroup: {
    name: 'gantry-consumergroup',
    doc: 'Status and finalizer of ConsumerGroups.',
  },
  User: { name: 'gantry-user', doc: 'Status, finalizer, Secret and ConfigMap of Users.' },
  Tenant: { name: 'gantry-tenant', doc: 'Status and finalizer of Tenants.' },
} as const satisfies Readonly<Record<string, FieldManagerRow>>;

/** Owns `status.accepted` and the condition `ChangeHeld` of every kind. */
export const GUARD_FIELD_MANAGER = 'gantry-guard';

/** Owns `groups` of a BrokerSet from when its cluster leaves the field out until somebody scales. */
export const SCALE_FIELD_MANAGER = 'gantry-scale';

export type FieldManager = (typeof fieldManagers)[keyof typeof fieldManagers]['name'];
