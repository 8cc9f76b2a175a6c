/**
 * `RocketMQCluster`: a whole cluster in one object, for the common case. From it, the operator creates
 * a NameServer, a Controller, BrokerSets and a Proxy. It passes on only the fields that the user wrote.
 * The other fields get their defaults on the component, where an autoscaler or a person may set them.
 */

import Type, { type Static } from 'typebox';
import { clusterAuthBlock, clusterNetworkPolicyBlock } from '../fields/access.ts';
import { backupBlock, clusterRestoreBlock } from '../fields/backup.ts';
import { bucketRules } from '../fields/bucket.ts';
import { dashboardBlock, dashboardRules } from '../fields/dashboard.ts';
import { encryptionBlock } from '../fields/encryption.ts';
import { clusterExternalBlock, externalRules } from '../fields/external.ts';
import { imageFields, versionRule } from '../fields/image.ts';
import { manifestOf } from '../fields/metadata.ts';
import { monitoringBlock } from '../fields/monitoring.ts';
import {
  dashboardGuard,
  EXTERNAL_LISTENER,
  listenerGuards,
  nameServerListener,
  proxyListener,
  replayGuard,
} from '../fields/published.ts';
import { ISSUER_KEYS } from '../fields/shared-rules.ts';
import { KUBERNETES_ISSUER } from '../fields/sign-in.ts';
import { clusterSiteBlock } from '../fields/site.ts';
import { telemetryBlocks } from '../fields/telemetry.ts';
import { tieringBlock } from '../fields/tiering.ts';
import { clusterTlsBlock } from '../fields/tls.ts';
import type { Admission } from '../schema/admission.ts';
import { block, template, templateFields } from '../schema/block.ts';
import { has } from '../schema/condition.ts';
import type { Rule, UnimplementedField } from '../schema/rule.ts';
import { dnsLabel, listMap, oneOf } from '../schema/scalars.ts';
import { brokerSetSpec } from './broker-set.ts';
import { siteRules } from './cluster-site.ts';
import { controllerSpec } from './controller.ts';
import { nameServerSpec } from './name-server.ts';
import { proxyBlock } from './proxy.ts';

export const INHERITED = ['version', 'image', 'imagePullPolicy', 'imagePullSecrets'] as const;

// Omit the references to other components, because the RocketMQCluster adds them itself.
const {
  nameServers: _nameServers,
  controllers: _controllers,
  clusterName: _clusterName,
  site: _site,
  ...ofTheirOwn
} = brokerSetSpec.properties;

const clusterSpec = block({
  ...templateFields(imageFields),
  nameServer: template(
    nameServerSpec,
    'The name servers: a NameServer of the name of the cluster.',
  ),
  controller: template(
    controllerSpec,
    'The controllers: a Controller of the name of the cluster. Left out, groups of several brokers have three, and DLedger groups and groups of one broker none.',
  ),
  brokerSets: listMap(
    block({
      name: dnsLabel({ maxLength: 30, description: 'Becomes BrokerSet cluster-name.' }),
      ...templateFields(ofTheirOwn),
    }),
    ['name'],
    {
      minItems: 1,
      maxItems: 32,
      description:
        'The broker sets, by name. A send creates no topic, unless `config` has `autoCreateTopicEnable: "true"`.',
    },
  ),
  proxy: template(
    proxyBlock,
    'Proxies for gRPC clients and for clients outside of Kubernetes: a Proxy of the name of the cluster. Left out, there are none.',
  ),
  dashboard: Type.Optional(dashboardBlock()),
  tls: template(
    clusterTlsBlock(),
    'Transport encryption of all components. Without `mode`, it is Permissive with `auth`, and else Disabled.',
  ),
  auth: template(
    clusterAuthBlock(),
    'Authentication and authorization at all components. A new cluster must set `enabled`.',
  ),
  external: Type.Optional(clusterExternalBlock()),
  tiering: tieringBlock(),
  encryption: encryptionBlock(),
  backup: backupBlock(),
  restore: clusterRestoreBlock(),
  site: Type.Optional(clusterSiteBlock()),
  monitoring: monitoringBlock(),
  telemetry: telemetryBlocks.Proxy,
  networkPolicy: template(clusterNetworkPolicyBlock(), 'A NetworkPolicy for all pods.'),
  allowedNamespaces: Type.Array(dnsLabel(), {
    default: [],
    description: 'Namespaces whose topics, groups and users may refer to this cluster.',
  }),
  deletionPolicy: oneOf(['Retain', 'Delete'], {
    default: 'Retain',
    description: 'Volumes of a deleted cluster.',
  }),
  deletionProtection: Type.Optional(
    Type.Boolean({ description: 'Whether a deletion of the cluster is refused, or else waits.' }),
  ),
});

export type ClusterSpec = Static<typeof clusterSpec>;

export const clusterManifest = manifestOf('RocketMQCluster', clusterSpec);

export type RocketMQCluster = Static<typeof clusterManifest>;

export const clusterRules: readonly Rule<ClusterSpec>[] = [
  {
    path: 'spec.brokerSets',
    cel: 'self.brokerSets.all(set, self.brokerSets.exists_one(other, other.name == set.name))',
    message: 'two sets have the same name; each needs its own',
  },
  ...bucketRules,
  ...Object.entries({ Secret: 'secretName', CertManager: 'issuerRef' } as const).map(
    ([type, field]): Rule => ({
      path: 'spec.tls.issuer',
      cel: `!has(self.tls) || !has(self.tls.issuer) || (has(self.tls.issuer.type) && self.tls.issuer.type == '${type}') == has(self.tls.issuer.${field})`,
      message: `expected both \`type: ${type}\` and \`${field}\`, or neither`,
    }),
  ),
  {
    path: 'spec.tls.issuer.issuerRef',
    cel: '!has(self.tls) || !has(self.tls.issuer) || !has(self.tls.issuer.issuerRef) || has(self.tls.issuer.issuerRef.name)',
    message: 'expected the `name` of the issuer',
  },
  {
    path: 'spec.tls.issuer.issuerRef.kind',
    cel: "!has(self.tls) || !has(self.tls.issuer) || !has(self.tls.issuer.issuerRef) || !has(self.tls.issuer.issuerRef.kind) || has(self.tls.issuer.issuerRef.group) || self.tls.issuer.issuerRef.kind in ['Issuer', 'ClusterIssuer']",
    message: 'expected Issuer or ClusterIssuer, or also the `group` of an external issuer',
  },
  {
    path: 'spec.tls',
    cel: `!has(self.tls) || !has(self.tls.mode) || self.tls.mode == 'Disabled' || ${noServerSets('tls')}`,
    message:
      'servers call each other, so they share one `tls`: remove it from `nameServer`, `controller` and `brokerSets`',
  },
  {
    path: 'spec.auth',
    cel: `!has(self.auth) || !has(self.auth.enabled) || !self.auth.enabled || ${noServerSets('auth')} && (!has(self.proxy) || !has(self.proxy.auth))`,
    message:
      'all components share one `auth`: remove it from `nameServer`, `controller`, `brokerSets` and `proxy`',
  },
  {
    path: 'spec.auth.issuers',
    cel: `!has(self.auth) || !has(self.auth.issuers) || self.auth.issuers.all(one, has(one.name) && has(one.url) && has(one.audience) && one.name != '${KUBERNETES_ISSUER}' && self.auth.issuers.exists_one(other, has(other.name) && other.name == one.name))`,
    message: `each needs \`url\`, \`audience\` and a \`name\` of its own, other than ${KUBERNETES_ISSUER}`,
  },
  versionRule,
  ...externalRules,
  ...siteRules,
  ...dashboardRules,
];

/** `external` has its guard against strangers among the rules, which also bind stored clusters. */
export const publishingGuards: readonly Admission[] = [
  replayGuard(EXTERNAL_LISTENER),
  ...[
    nameServerListener('nameServer'),
    proxyListener('grpc', 'proxy'),
    proxyListener('remoting', 'proxy'),
  ].flatMap(listenerGuards),
  dashboardGuard,
];

export const clusterAdmissions: readonly Admission[] = [
  {
    path: 'spec.auth.enabled',
    condition: has('auth.enabled'),
    message:
      'say whether the cluster has users: with true, clients must sign in; with false, whoever reaches it may send, read and delete everything',
  },
  ...publishingGuards,
];

export const clusterUnimplemented: readonly UnimplementedField[] = [
  {
    path: 'spec.monitoring',
    reason: 'only the operator creates monitoring objects; metrics are served already',
    remedy: 'leave it out',
    onlyIn: 'operator',
  },
  {
    path: 'spec.networkPolicy.enabled',
    reason: 'only Kubernetes has network policies',
    remedy: 'leave it out',
    works: [undefined, false],
    onlyIn: 'operator',
  },
  { ...ISSUER_KEYS, path: 'spec.auth.serviceAccounts.enabled', works: [undefined, false] },
  { ...ISSUER_KEYS, path: 'spec.auth.issuers', works: [undefined, []] },
  {
    path: 'spec.allowedNamespaces',
    reason: 'only the operator manages topics and groups',
    remedy: 'leave it out',
    onlyIn: 'operator',
  },
  {
    path: 'spec.deletionPolicy',
    reason: 'only the operator deletes volumes with the cluster',
    remedy: 'leave it out',
    onlyIn: 'operator',
  },
  {
    path: 'spec.deletionProtection',
    reason: 'only Kubernetes deletes a cluster',
    remedy: 'leave it out',
    onlyIn: 'operator',
  },
];

export function serversOf({ nameServer, controller, brokerSets }: ClusterSpec) {
  return [nameServer, controller, ...brokerSets];
}

/** A CEL test that no name server, controller or broker set has its own `field`. */
function noServerSets(field: string): string {
  const each = ['nameServer', 'controller'].map(
    (one) => `(!has(self.${one}) || !has(self.${one}.${field}))`,
  );
  return [...each, `self.brokerSets.all(set, !has(set.${field}))`].join(' && ');
}
