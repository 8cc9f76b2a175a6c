/**
 * The operator as a bundle of the Operator Lifecycle Manager, for `make release`. Its Deployment is the
 * one of `deploy/operator.yaml`, with the namespaces that an OperatorGroup chooses; OLM makes the
 * account and grants it the rules.
 */
import { parseAllDocuments } from 'yaml';
import { API_VERSIONS, definitions, type KindName } from '../../manifest/mod.ts';
import { type Resource, resources } from '../../operator/kube/mod.ts';
import { EARLIER_VERSIONS } from '../../runtime/command/mod.ts';
import { formatYaml } from '../../runtime/config/yaml/mod.ts';
import type { Source } from '../architecture.ts';
import { peopleRoles } from './people.ts';
import { roleRules } from './rules.ts';

const PACKAGE = 'gantry-operator';
const CHANNEL = 'candidate';
const ACCOUNT = PACKAGE;

/** OLM writes the chosen namespaces into this annotation of the pods; empty: all. */
const NAMESPACES = 'olm.targetNamespaces';

/** The files of the bundle, by their paths in it, from the generated files in `tree`. */
export function bundleFiles(tree: readonly Source[], version: string): Source[] {
  const operator = tree.find(({ path }) => path === 'deploy/operator.yaml')?.text ?? '';
  const crds = tree.filter(({ path }) => path.startsWith('crds/'));
  const people = Object.entries(peopleRoles(Object.values(definitions)));
  return [
    yaml('manifests/gantry-operator.clusterserviceversion.yaml', serviceVersion(operator, version)),
    ...crds.map(({ path, text }) => ({ path: path.replace('crds/', 'manifests/'), text })),
    ...people.map(([name, role]) => yaml(`manifests/gantry-${name}.clusterrole.yaml`, role)),
    yaml('metadata/annotations.yaml', { annotations: BUNDLE }),
    { path: 'Dockerfile', text: dockerfile() },
  ];
}

const BUNDLE_KEY = 'operators.operatorframework.io.bundle';

const BUNDLE: Readonly<Record<string, string>> = {
  [`${BUNDLE_KEY}.mediatype.v1`]: 'registry+v1',
  [`${BUNDLE_KEY}.manifests.v1`]: 'manifests/',
  [`${BUNDLE_KEY}.metadata.v1`]: 'metadata/',
  [`${BUNDLE_KEY}.package.v1`]: PACKAGE,
  [`${BUNDLE_KEY}.channels.v1`]: CHANNEL,
  [`${BUNDLE_KEY}.channel.default.v1`]: CHANNEL,
};

function dockerfile(): string {
  return [
    `# ${NOTICE}`,
    'FROM scratch',
    ...Object.entries(BUNDLE).map(([name, value]) => `LABEL ${name}=${value}`),
    'COPY manifests /manifests/',
    'COPY metadata /metadata/',
    '',
  ].join('\n');
}

function serviceVersion(operator: string, version: string): object {
  const rules = roleRules(Object.values<Resource>(resources));
  const { name, image, spec } = deploymentIn(operator);
  return {
    apiVersion: 'operators.coreos.com/v1alpha1',
    kind: 'ClusterServiceVersion',
    metadata: {
      name: `${PACKAGE}.v${version}`,
      // Without these, OpenShift offers the operator only on amd64.
      labels: {
        'operatorframework.io/arch.amd64': 'supported',
        'operatorframework.io/arch.arm64': 'supported',
      },
      annotations: {
        'alm-examples': JSON.stringify(API_VERSIONS.toReversed().flatMap(examplesOf), null, 2),
        capabilities: 'Seamless Upgrades',
        categories: 'Streaming & Messaging',
        containerImage: image,
        description: DESCRIPTION,
        'olm.skipRange': `>=${EARLIER_VERSIONS.at(-1)} <${version}`,
        'operatorframework.io/suggested-namespace': 'gantry-system',
      },
    },
    spec: {
      displayName: 'Gantry',
      description: `${DESCRIPTION} Unmodified RocketMQ clients and tools work against it.`,
      version,
      // OLM upgrades an installation only to a bundle that names its version.
      replaces: `${PACKAGE}.v${EARLIER_VERSIONS[0]}`,
      maturity: 'alpha',
      minKubeVersion: '1.30.0',
      keywords: ['rocketmq', 'messaging', 'operator'],
      provider: { name: 'Gantry' },
      installModes: ['OwnNamespace', 'SingleNamespace', 'MultiNamespace', 'AllNamespaces'].map(
        (type) => ({ type, supported: true }),
      ),
      customresourcedefinitions: { owned: ownedKinds() },
      install: {
        strategy: 'deployment',
        spec: {
          // Granted in the chosen namespaces, and in that of the operator.
          permissions: [{ serviceAccountName: ACCOUNT, rules: [...rules.own, ...rules.watched] }],
          clusterPermissions: [{ serviceAccountName: ACCOUNT, rules: rules.cluster }],
          deployments: [{ name, spec }],
        },
      },
    },
  };
}

const DESCRIPTION =
  "Runs messaging clusters that speak Apache RocketMQ 5's protocols, and keeps them as declared.";

/** A bundle must own every version of its CRDs. Consoles offer the first one. */
function ownedKinds(): object[] {
  return API_VERSIONS.toReversed().flatMap((apiVersion) => {
    const [group = '', version] = apiVersion.split('/');
    return Object.entries(definitions).map(([kind, { plural, doc }]) => ({
      name: `${plural}.${group}`,
      version,
      kind,
      displayName: kind,
      description: doc,
    }));
  });
}

const nameServers = { ref: { name: 'example' } };

/** Specs that a console offers for new objects. */
const examples: Readonly<Record<KindName, object>> = {
  RocketMQCluster: { nameServer: { replicas: 2 }, brokerSets: [{ name: 'main', groups: 2 }] },
  NameServer: { replicas: 2 },
  Controller: { replicas: 3 },
  BrokerSet: { nameServers, groups: 2 },
  Proxy: { nameServers },
  Topic: { clusterRef: { name: 'example' }, queues: { read: 8, write: 8 } },
  ConsumerGroup: { clusterRef: { name: 'example' } },
  Tenant: { clusterRef: { name: 'example' }, namespaces: ['team'] },
  User: {
    clusterRef: { name: 'example' },
    policies: [{ resource: 'Topic:example', actions: ['Pub'] }],
  },
};

/** OLM wants an example for each version of each kind. */
function examplesOf(apiVersion: string): object[] {
  const metadata = { name: 'example' };
  return Object.entries(examples).map(([kind, spec]) => ({ apiVersion, kind, metadata, spec }));
}

interface Container {
  readonly image: string;
  readonly args: readonly string[];
  readonly env: readonly object[];
}

interface Deployment {
  readonly kind: string;
  readonly metadata: { readonly name: string };
  readonly spec: {
    readonly template: { readonly spec: { readonly containers: readonly [Container] } };
  };
}

/** The Deployment of the plain manifests, with the namespaces that OLM chooses. */
function deploymentIn(text: string) {
  const objects = parseAllDocuments(text).map((document) => document.toJS() as Deployment);
  const found = objects.find(({ kind }) => kind === 'Deployment');
  if (found === undefined) throw new Error('Cannot make the bundle: there is no Deployment');
  const { metadata, spec } = found;
  const { template } = spec;
  const [container] = template.spec.containers;
  const fieldPath = `metadata.annotations['${NAMESPACES}']`;
  const chosen: Container = {
    ...container,
    // The lease is in the namespace of the pod.
    args: [
      ...container.args.filter((argument) => !argument.startsWith('leaseNamespace=')),
      'namespaces=$(NAMESPACES)',
    ],
    env: [...container.env, { name: 'NAMESPACES', valueFrom: { fieldRef: { fieldPath } } }],
  };
  const pod = { ...template.spec, serviceAccountName: ACCOUNT, containers: [chosen] };
  return {
    name: metadata.name,
    image: container.image,
    spec: { ...spec, template: { ...template, spec: pod } },
  };
}

const NOTICE = 'Made by `make release`: see tools/charts/olm.ts.';

function yaml(path: string, value: unknown): Source {
  const text = formatYaml(value, { lineWidth: 0 });
  return { path, text: `# ${NOTICE}\n${text}` };
}
