/** The Services by which clients outside of Kubernetes reach a RocketMQCluster. Pure. */
import type { ExternalSpec } from '../fields/external.ts';
import type { Metadata } from '../fields/metadata.ts';
import { BROKER_PORT, GROUP_PORT } from '../role-files/broker-conf.ts';
import { EXTERNAL_NAME_SERVER_PORT } from '../role-files/namesrv-conf.ts';
import type { Service } from './kubernetes.ts';
import { clusterMetadata, type Labels, selectorOf } from './labels.ts';
import { NAME_SERVER_PORT } from './name-server.ts';

/** What one Service leads to: the name servers, or a broker group. */
export interface ExternalTarget {
  /** The value of the placeholder `{name}`. */
  readonly name: string;
  readonly selector: Labels;
  /** The port of a load balancer, unless the spec names one. */
  readonly port: number;
  readonly podPort: number;
}

export function externalNameServers(cluster: Metadata): ExternalTarget {
  return {
    name: `${cluster.name}-nameserver`,
    selector: selectorOf({ component: 'nameserver', metadata: cluster }),
    port: NAME_SERVER_PORT,
    podPort: EXTERNAL_NAME_SERVER_PORT,
  };
}

/** Selects all brokers of the group. Each broker is the master, or forwards to the master. */
export function externalGroup(set: string, group: string, hasElections: boolean): ExternalTarget {
  return {
    name: group,
    selector: selectorOf({ component: 'broker', metadata: { name: set }, group }),
    port: BROKER_PORT,
    podPort: hasElections ? GROUP_PORT : BROKER_PORT,
  };
}

export function externalServiceName({ name }: Pick<ExternalTarget, 'name'>): string {
  return `${name}-external`;
}

export function withName(template: string, name: string): string {
  return template.replaceAll('{name}', name);
}

export function externalService(
  cluster: Metadata,
  external: ExternalSpec,
  target: ExternalTarget,
): Service {
  const { type, ports = [], annotations = {}, sourceRanges = [], trafficPolicy } = external;
  const fixed = ports.find(({ name }) => name === target.name)?.port;
  const filled = Object.entries(annotations).map(
    ([key, value]) => [key, withName(value, target.name)] as const,
  );
  return {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: {
      ...clusterMetadata(cluster, externalServiceName(target)),
      annotations: Object.fromEntries(filled),
    },
    spec: {
      type,
      selector: target.selector,
      ...(sourceRanges.length > 0 && { loadBalancerSourceRanges: sourceRanges }),
      ...(trafficPolicy !== undefined && { externalTrafficPolicy: trafficPolicy }),
      ports: [
        {
          name: 'remoting',
          port: target.port,
          targetPort: target.podPort,
          ...(fixed !== undefined && (type === 'NodePort' ? { nodePort: fixed } : { port: fixed })),
        },
      ],
    },
  };
}
