/** Every finalizer that the operator sets, and what it does before it removes the finalizer. */

interface FinalizerRow {
  readonly name: `gantrymq.io/${string}`;
  readonly kind: string;
  readonly doc: string;
}

export const finalizers = {
  teardown: {
    name: 'gantrymq.io/teardown',
    kind: 'RocketMQCluster',
    doc: 'Removes broker sets before name servers. Topics, groups, users and tenants lose their finalizers.',
  },
  drain: {
    name: 'gantrymq.io/drain',
    kind: 'BrokerSet',
    doc: 'Keeps a set that is deleted while its cluster stays, until it is empty. With `tiering`, also until the objects that go with its claims are deleted.',
  },
  topic: {
    name: 'gantrymq.io/topic',
    kind: 'Topic',
    doc: 'Ends its grants. Removes the topic from the brokers, with `deletionPolicy: Delete`.',
  },
  consumerGroup: {
    name: 'gantrymq.io/consumer-group',
    kind: 'ConsumerGroup',
    doc: 'Removes the group from the brokers, with `deletionPolicy: Delete`.',
  },
  user: {
    name: 'gantrymq.io/user',
    kind: 'User',
    doc: 'Removes the user from the brokers, with `deletionPolicy: Delete`.',
  },
  tenant: {
    name: 'gantrymq.io/tenant',
    kind: 'Tenant',
    doc: 'Disables its other users. Removes the tenant from the brokers, with `deletionPolicy: Delete`.',
  },
} as const satisfies Readonly<Record<string, FinalizerRow>>;

export type FinalizerName = (typeof finalizers)[keyof typeof finalizers]['name'];
