/** Every annotation that the operator reads or writes. Using any other name is a compile error. */

interface AnnotationRow {
  readonly name: `gantrymq.io/${string}`;
  /** Who sets the annotation: a person (on our kinds) or the operator (on rendered objects). */
  readonly by: 'person' | 'operator';
  readonly doc: string;
}

export const annotations = {
  paused: {
    name: 'gantrymq.io/paused',
    by: 'person',
    doc: '`"true"`: nothing is changed, only the status is kept current. A Service that leads to a master alone leads to all brokers again.',
  },
  restartedAt: {
    name: 'gantrymq.io/restarted-at',
    by: 'person',
    doc: 'Any new value restarts all pods, one after another.',
  },
  skipGates: {
    name: 'gantrymq.io/skip-gates',
    by: 'person',
    doc: 'Names of gates to skip, separated by commas.',
  },
  unmanagedConfig: {
    name: 'gantrymq.io/unmanaged-config',
    by: 'person',
    doc: 'Configuration keys, separated by commas, that the operator does not restore when somebody changes them.',
  },
  deleteWithoutDrain: {
    name: 'gantrymq.io/delete-without-drain',
    by: 'person',
    doc: '`"true"` on a BrokerSet: it may be deleted with unread messages.',
  },
  lossSeen: {
    name: 'gantrymq.io/loss-seen',
    by: 'person',
    doc: 'On a BrokerSet: the UIDs of new, empty claims, separated by commas. Their groups have lost their messages, and the status no longer says so.',
  },
  approve: {
    name: 'gantrymq.io/approve',
    by: 'person',
    doc: 'Steps that may be taken, separated by commas. The status shows each value, which approves one step only. On any kind: an edit that loses something. On a BrokerSet: an update of a group, its removal, keeping or discarding what only its kept claims have, or an election that may lose messages. On a RocketMQCluster: the promotion of its site. On a Topic: its deletion with unread messages.',
  },
  upgradeTo: {
    name: 'gantrymq.io/upgrade-to',
    by: 'person',
    doc: 'On a RocketMQCluster: approves the upgrade to this version of the operator. A cluster with its own `version` gets only the pod templates. Only with the operator option `supervisedUpgrades`.',
  },
  adopt: {
    name: 'gantrymq.io/adopt',
    by: 'person',
    doc: '`"true"` on a Topic, ConsumerGroup, User or Tenant: one that exists with other settings is changed.',
  },
  managed: {
    name: 'gantrymq.io/managed',
    by: 'person',
    doc: '`"false"` on a Topic, ConsumerGroup, User or Tenant: the brokers are left as they are. A User still loses the rights that Tenants take from its namespace.',
  },
  replaceAuthority: {
    name: 'gantrymq.io/replace-authority',
    by: 'person',
    doc: 'On a RocketMQCluster: any new value replaces the certificate authority of the operator. With `site`, change its Secret instead.',
  },
  replacePassword: {
    name: 'gantrymq.io/replace-password',
    by: 'person',
    doc: 'Any new value replaces the generated password of a User, or on a RocketMQCluster that of its servers, unless it has `site`.',
  },
  rotation: {
    name: 'gantrymq.io/rotation',
    by: 'operator',
    doc: 'On a Secret whose content is being replaced: the step, and when it began.',
  },
  replacedFor: {
    name: 'gantrymq.io/replaced-for',
    by: 'operator',
    doc: 'On a Secret: the value of the annotation that last asked for its replacement.',
  },
  operator: {
    name: 'gantrymq.io/operator',
    by: 'operator',
    doc: 'On every object of our kinds: the lease of the operator that acts on it. Others leave it alone.',
  },
  turn: {
    name: 'gantrymq.io/turn',
    by: 'operator',
    doc: 'On a component of a RocketMQCluster: the version of the operator whose pod templates may replace its pods.',
  },
  safeDefaults: {
    name: 'gantrymq.io/safe-defaults',
    by: 'operator',
    doc: 'On the components of a RocketMQCluster that was created by 0.4.0 or later. By default its sends create no topics, and its `auth` brings TLS.',
  },
  scope: {
    name: 'gantrymq.io/scope',
    by: 'operator',
    doc: 'On the lease of an operator: its options `namespaces` and `selector`, for other operators.',
  },
  applied: {
    name: 'gantrymq.io/applied',
    by: 'operator',
    doc: 'Hash of the object as it was rendered, so that nothing is applied twice.',
  },
  restartHash: {
    name: 'gantrymq.io/restart-hash',
    by: 'operator',
    doc: 'On a pod template: hash of the settings whose change needs a restart.',
  },
  templateHash: {
    name: 'gantrymq.io/template-hash',
    by: 'operator',
    doc: 'On a Deployment: hash of its pod template as it was rendered.',
  },
  configApplied: {
    name: 'gantrymq.io/config-applied',
    by: 'operator',
    doc: 'Hash of the configuration that the process of a pod has confirmed.',
  },
  owner: {
    name: 'gantrymq.io/owner',
    by: 'operator',
    doc: 'On a claim: kind, namespace, name and group whose data it holds.',
  },
  protection: {
    name: 'gantrymq.io/protection',
    by: 'operator',
    doc: 'On a claim of a broker: the fields of its set that protect the messages. A new set that would lower them waits for an approval.',
  },
  clusterProtection: {
    name: 'gantrymq.io/cluster-protection',
    by: 'operator',
    doc: 'On a claim of a broker: the same for the fields that only its cluster has.',
  },
  tierId: {
    name: 'gantrymq.io/tier-id',
    by: 'operator',
    doc: 'On a claim: the `tierId` of its group, and the UID of the claim. A copy of the claim gets another id.',
  },
  restoredAt: {
    name: 'gantrymq.io/restored-at',
    by: 'operator',
    doc: 'On a claim of a restored group: the time from which the age of its restored messages is counted.',
  },
  drainedAt: {
    name: 'gantrymq.io/drained-at',
    by: 'operator',
    doc: 'On a claim that was kept: when its group was removed. Without it, the operator starts the group again, or reports the claim.',
  },
} as const satisfies Readonly<Record<string, AnnotationRow>>;

export type AnnotationName = (typeof annotations)[keyof typeof annotations]['name'];

// Annotations that keep Argo CD from deleting an object that is in none of its manifests.
//
// Claims need these annotations. Kubernetes copies a StatefulSet's selector, which cannot change, to
// its claims as labels. If Argo CD tracks objects by the label `app.kubernetes.io/instance`, it counts
// a claim as part of the application with the component's name. Argo CD spares objects that have an
// owner. But a retained claim has no owner, and would be deleted with its messages.

export const leftByArgoCd: Readonly<Record<string, string>> = {
  'argocd.argoproj.io/compare-options': 'IgnoreExtraneous',
  'argocd.argoproj.io/sync-options': 'Prune=false,Delete=false',
};
