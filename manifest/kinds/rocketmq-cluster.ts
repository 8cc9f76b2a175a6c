/**
 * `RocketMQCluster`: a whole cluster in one object, for the common case. The operator makes a
 * NameServer, a Controller, BrokerSets and a Proxy from it. It passes on only what its user wrote:
 * other fields get their defaults on the component, where an autoscaler or a person may set them.
 */
import Type, { type Static } from 'typebox';
import { authBlock, monitoringBlock, networkPolicyBlock } from '../fields/access.ts';
import { imageFields } from '../fields/image.ts';
import { manifestOf } from '../fields/metadata.ts';
import { tlsBlock } from '../fields/tls.ts';
import { block, template, templateFields } from '../schema/block.ts';
import type { Rule, UnimplementedField } from '../schema/rule.ts';
import { dnsLabel, listMap, oneOf } from '../schema/scalars.ts';
import { brokerSetSpec } from './broker-set.ts';
import { controllerSpec } from './controller.ts';
import { nameServerSpec } from './name-server.ts';
import { proxyBlock } from './proxy.ts';

/** Fields that every component inherits, if it has a field of that name. */
export const INHERITED = [
  'version',
  'image',
  'imagePullPolicy',
  'imagePullSecrets',
  'tls',
  'auth',
  'networkPolicy',
] as const;

// References are added by the RocketMQCluster.
const {
  nameServers: _nameServers,
  controllers: _controllers,
  clusterName: _clusterName,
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
    'The controllers: a Controller of the name of the cluster. Left out, groups of several brokers have three, and groups of one broker none.',
  ),
  brokerSets: listMap(
    block({
      name: dnsLabel({ maxLength: 30, description: 'Becomes BrokerSet cluster-name.' }),
      ...templateFields(ofTheirOwn),
    }),
    ['name'],
    { minItems: 1, maxItems: 32, description: 'The broker sets, by name.' },
  ),
  proxy: template(
    proxyBlock,
    'Proxies for gRPC clients and for clients outside of Kubernetes: a Proxy of the name of the cluster. Left out, there are none.',
  ),
  tls: template(tlsBlock(), 'Transport encryption of all components.'),
  auth: template(authBlock(), 'Authentication at all brokers.'),
  monitoring: monitoringBlock(),
  networkPolicy: template(networkPolicyBlock(), 'NetworkPolicy of all brokers.'),
  allowedNamespaces: Type.Array(dnsLabel(), {
    default: [],
    description: 'Namespaces whose topics, groups and users may refer to this cluster.',
  }),
  deletionPolicy: oneOf(['Retain', 'Delete'], {
    default: 'Retain',
    description: 'Volumes of a deleted cluster.',
  }),
});

export type ClusterSpec = Static<typeof clusterSpec>;

export const clusterManifest = manifestOf('RocketMQCluster', clusterSpec);

export type RocketMQCluster = Static<typeof clusterManifest>;

export const clusterRules: readonly Rule<ClusterSpec>[] = [
  {
    path: 'spec.brokerSets',
    cel: 'self.brokerSets.all(set, self.brokerSets.exists_one(other, other.name == set.name))',
    holds: ({ spec: { brokerSets } }) =>
      new Set(brokerSets.map(({ name }) => name)).size === brokerSets.length,
    message: 'two sets have the same name; each needs its own',
  },
];

export const clusterUnimplemented: readonly UnimplementedField[] = [
  {
    path: 'spec.monitoring',
    reason: 'only the operator creates monitoring objects; metrics are served already',
    remedy: 'leave it out',
    onlyIn: 'operator',
  },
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
];
