/** `Proxy`: the endpoint for gRPC clients, and for clients outside of Kubernetes. */

import Type, { type Static } from 'typebox';
import { authBlock, authRule } from '../fields/access.ts';
import { imageFields, versionRule } from '../fields/image.ts';
import { manifestOf } from '../fields/metadata.ts';
import { overridesBlock, podBlock, probesBlock } from '../fields/pod.ts';
import { allowUnauthenticatedField, listenerGuards, proxyListener } from '../fields/published.ts';
import {
  clusterReference,
  hostAndPort,
  type Reference,
  referenceBlock,
} from '../fields/references.ts';
import {
  configField,
  overrideRules,
  type ReservedKeys,
  reservedRule,
} from '../fields/role-config.ts';
import { routeFields, serviceBlock } from '../fields/service.ts';
import { operatorOnly } from '../fields/shared-rules.ts';
import { telemetryBlocks, telemetrySecrets } from '../fields/telemetry.ts';
import { brokerTlsBlock, requiredCertificateRule, tlsBlock } from '../fields/tls.ts';
import { block } from '../schema/block.ts';
import type { Named, Rule, TransitionRule, UnimplementedField } from '../schema/rule.ts';
import { dnsName, integer, oneOf } from '../schema/scalars.ts';
import { labels } from '../vocabulary/labels.ts';

/** The ports of the container, by listener. */
export const PROXY_PORTS = { grpc: 8081, remoting: 8080 } as const;

export type Listener = keyof typeof PROXY_PORTS;

const LISTENERS: readonly Listener[] = ['grpc', 'remoting'];

const listener = (port: number, advertised: string) => ({
  port: integer(1, 65_535, { default: port, description: 'Port of the Service.' }),
  nodePort: Type.Optional(
    integer(1, 65_535, { description: 'Port on every node; by default Kubernetes chooses one.' }),
  ),
  service: serviceBlock(),
  allowUnauthenticated: allowUnauthenticatedField(),
  advertised: Type.Optional(hostAndPort({ maxLength: 1024, description: advertised })),
});

const grpcRoute = block(
  {
    ...routeFields(),
    kind: oneOf(['TLSRoute', 'TCPRoute', 'GRPCRoute'], {
      description:
        'TLSRoute and TCPRoute pass connections through. With GRPCRoute, the Gateway ends TLS and passes calls on.',
    }),
    host: Type.Optional(dnsName('The host name that clients dial. A TCPRoute has none.')),
  },
  { description: 'A route of the Gateway API. Left out, there is none.' },
);

const remotingRoute = block(routeFields(), {
  description: 'A TCPRoute of the Gateway API. Left out, there is none.',
});

const ownFields = {
  ...imageFields,
  replicas: integer(0, 1000, { default: 2, description: 'Number of proxies.' }),
  listeners: block(
    {
      grpc: block(
        {
          ...listener(
            PROXY_PORTS.grpc,
            'The external host:port, shown in the status. Routes do not need it: they name the address that the client has dialled.',
          ),
          route: Type.Optional(grpcRoute),
        },
        {
          default: {},
          description: 'For clients of the gRPC protocol.',
        },
      ),
      remoting: block(
        {
          enabled: Type.Boolean({ default: true, description: 'Whether it has a Service.' }),
          ...listener(
            PROXY_PORTS.remoting,
            'The host:port in the routes of clients; by default that of the Service. Required with NodePort, LoadBalancer and `route`.',
          ),
          route: Type.Optional(remotingRoute),
        },
        { default: {}, description: 'For clients of the remoting protocol.' },
      ),
    },
    { default: {}, description: 'Where clients connect.' },
  ),
  config: configField(),
  // Permissive by default, because the Java and Go clients use TLS by default.
  tls: tlsBlock('Permissive'),
  brokerTls: Type.Optional(brokerTlsBlock()),
  auth: authBlock(),
  telemetry: telemetryBlocks.Proxy,
  probes: probesBlock(),
  pod: podBlock(60),
  overrides: overridesBlock(),
};

/** The proxy as a block of a RocketMQCluster, which adds the references. */
export const proxyBlock = block({
  ...ownFields,
  autoscaled: Type.Boolean({
    default: false,
    description: '`replicas` is not passed on to the Proxy, so that an autoscaler can set it.',
  }),
});

export const proxySpec = block({
  ...ownFields,
  clusterRef: Type.Optional(clusterReference()),
  nameServers: Type.Optional(referenceBlock('NameServer')),
  controllers: Type.Optional(referenceBlock('Controller')),
});

export type ProxySpec = Static<typeof proxySpec>;

export const proxyManifest = manifestOf('Proxy', proxySpec);

export type Proxy = Static<typeof proxyManifest>;

export function servedListeners({ listeners }: ProxySpec): readonly Listener[] {
  return listeners.remoting.enabled ? LISTENERS : ['grpc'];
}

export function proxyServiceName({ metadata }: Named<unknown>, name: Listener): string {
  return `${metadata.name}-proxy${name === 'grpc' ? '' : `-${name}`}`;
}

/** The address of a listener inside of Kubernetes. */
export function proxyAddress(proxy: Proxy, name: Listener): string {
  const { metadata, spec } = proxy;
  return `${proxyServiceName(proxy, name)}.${metadata.namespace}.svc:${spec.listeners[name].port}`;
}

export function proxyClusterName({ metadata, spec }: Proxy): string {
  return spec.clusterRef?.name ?? metadata.labels[labels.cluster.name] ?? metadata.name;
}

/** Resolves `clusterRef` to the cluster's NameServer, which has the same name as the cluster. */
export function proxyNameServers({ clusterRef, nameServers = {} }: Partial<ProxySpec>): Reference {
  return clusterRef === undefined ? nameServers : { ref: { name: clusterRef.name } };
}

/** Keys of rmq-proxy.json that the operator renders itself. */
export const reservedProxyKeys: ReservedKeys = {
  bindAddress: 'the pod decides it',
  managementPort: 'it is always 8090',
  namesrvAddr: 'use `clusterRef` or `nameServers`',
  proxyMode: 'brokers are a component of their own',
  grpcServerPort: 'use `listeners.grpc.port`',
  remotingListenPort: 'use `listeners.remoting.port`',
  remotingAccessAddr: 'use `listeners.remoting.advertised`',
  remotingAccessPort: 'use `listeners.remoting.advertised`',
  tlsTestModeEnable: 'use `tls`',
  tlsCertPath: 'use `tls`',
  tlsKeyPath: 'use `tls`',
};

export const proxyRules: readonly Rule<ProxySpec>[] = [
  {
    path: 'spec.clusterRef',
    cel: 'has(self.clusterRef) != has(self.nameServers)',
    message: 'exactly one of `clusterRef` and `nameServers` says where the brokers are',
  },
  {
    path: 'spec.nameServers',
    cel: '!has(self.nameServers) || has(self.nameServers.ref) != has(self.nameServers.addresses)',
    message: 'exactly one of `ref` and `addresses` says where the name servers are',
  },
  ...LISTENERS.map(
    (name): Rule<ProxySpec> => ({
      path: `spec.listeners.${name}.nodePort`,
      cel: `!has(self.listeners.${name}.nodePort) || self.listeners.${name}.service.type != 'ClusterIP'`,
      message: 'a node port needs `service.type` NodePort or LoadBalancer',
    }),
  ),
  {
    path: 'spec.listeners.remoting',
    cel: "has(self.listeners.remoting.advertised) || self.listeners.remoting.service.type == 'ClusterIP'",
    message:
      'remoting clients outside of Kubernetes need `advertised`: the host:port at which they reach the Service',
  },
  {
    path: 'spec.listeners.remoting.route',
    cel: '!has(self.listeners.remoting.route) || self.listeners.remoting.enabled && has(self.listeners.remoting.advertised)',
    message: 'a route needs an enabled listener with `advertised`: the host:port of the Gateway',
  },
  {
    path: 'spec.listeners.grpc.route.host',
    cel: "!has(self.listeners.grpc.route) || has(self.listeners.grpc.route.host) != (self.listeners.grpc.route.kind == 'TCPRoute')",
    message: 'a TLSRoute or GRPCRoute needs a `host`, and a TCPRoute cannot have one',
  },
  ...Object.entries({ GRPCRoute: 'Enforcing', TLSRoute: 'Disabled' }).map(
    ([kind, mode]): Rule<ProxySpec> => ({
      path: 'spec.listeners.grpc.route.kind',
      cel: `!has(self.listeners.grpc.route) || self.listeners.grpc.route.kind != '${kind}' || self.tls.mode != '${mode}'`,
      message: `with \`tls.mode: ${mode}\` the proxy refuses the connections of a ${kind}: choose another kind, or the mode Permissive`,
    }),
  ),
  {
    path: 'spec.tls.issuer',
    cel: "(self.tls.issuer.type == 'Secret') == has(self.tls.issuer.secretName)",
    message: 'expected both `type: Secret` and `secretName`, or neither',
  },
  {
    path: 'spec.tls.clientAuth',
    cel: "self.tls.clientAuth == 'None' || has(self.tls.issuer.secretName)",
    message:
      'certificates of clients are checked against the `ca.crt` of a Secret; set `issuer.secretName`',
  },
  requiredCertificateRule,
  authRule,
  ...Object.entries(reservedProxyKeys).map(([key, why]) => reservedRule(key, why)),
  ...overrideRules,
  versionRule,
];

export const proxyAdmissions = LISTENERS.flatMap((name) => listenerGuards(proxyListener(name)));

export const proxyTransitions: readonly TransitionRule<ProxySpec>[] = [];

const NO_CERT_MANAGER = {
  reason: 'only a RocketMQCluster asks cert-manager for a certificate',
  remedy: 'create a Certificate, and name its Secret with `type: Secret` and `secretName`',
};

export const proxyUnimplemented: readonly UnimplementedField[] = [
  {
    path: 'spec.auth.adminSecretName',
    reason: 'a proxy gets its users from the brokers',
    remedy: 'leave it out',
  },
  {
    path: 'spec.controllers',
    reason: 'proxies learn the masters from the name servers',
    remedy: 'leave it out',
  },
  {
    path: 'spec.clusterRef.namespace',
    reason: 'a proxy finds clusters only in its own namespace',
    remedy: 'use `nameServers.addresses`',
  },
  { path: 'spec.tls.issuer.type', ...NO_CERT_MANAGER, works: ['Operator', 'Secret'] },
  { path: 'spec.tls.issuer.issuerRef', ...NO_CERT_MANAGER },
  ...telemetrySecrets,
  ...operatorOnly('makes routes', 'listeners.grpc.route', 'listeners.remoting.route'),
  ...['grpc.port', 'grpc.advertised', 'remoting.port', 'remoting.advertised'].map(
    (field): UnimplementedField => ({
      path: `spec.listeners.${field}`,
      reason: 'only Kubernetes has Services',
      remedy: 'leave it out, and choose the address with --proxy',
      onlyIn: 'operator',
    }),
  ),
];
