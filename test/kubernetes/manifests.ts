/** Small clusters for tests, with shorter waiting times than in production. */
import { stringify } from 'yaml';

export interface ClusterOptions {
  readonly name?: string;
  readonly namespace?: string;
  readonly nameServers?: number;
  /** Of each broker set. */
  readonly groups?: number;
  /** The names of the broker sets. */
  readonly sets?: readonly string[];
  readonly size?: string;
  readonly storageClass?: string;
  readonly image?: string;
  readonly config?: Readonly<Record<string, string>>;
  readonly annotations?: Readonly<Record<string, string>>;
  readonly progressDeadline?: string;
  /** Environment variables of the brokers. */
  readonly env?: Readonly<Record<string, string>>;
  /** Further fields of `pod`. */
  readonly pod?: Readonly<Record<string, unknown>>;
}

/** The default name is `it`, with the broker set `it-broker` and the name server `it`. */
export function clusterManifest(options: ClusterOptions = {}): string {
  const { name = 'it', namespace = 'default', groups = 1, size = '1Gi' } = options;
  const { storageClass, image, config, annotations, progressDeadline = '20s' } = options;
  const env = Object.entries(options.env ?? {}).map(([key, value]) => ({ name: key, value }));
  const pod = {
    terminationGracePeriodSeconds: 10,
    annotations,
    ...(env.length > 0 && { env }),
    ...options.pod,
  };
  // Undefined fields are left out.
  return stringify({
    apiVersion: 'gantrymq.io/v1alpha1',
    kind: 'RocketMQCluster',
    metadata: { name, namespace },
    spec: {
      auth: { enabled: false },
      nameServer: { replicas: options.nameServers ?? 1, pod: { terminationGracePeriodSeconds: 5 } },
      brokerSets: (options.sets ?? ['broker']).map((set) => ({
        name: set,
        groups,
        replicas: 1,
        durability: 'Async',
        storage: { size, storageClassName: storageClass },
        update: { settle: '1s', progressDeadline },
        probes: { readiness: { periodSeconds: 1 } },
        pod,
        image,
        config: { autoCreateTopicEnable: 'true', ...config },
      })),
    },
  });
}

/** An object of the cluster `it`. Metadata and spec are in YAML's flow style. */
export function entityManifest(
  kind: 'Topic' | 'ConsumerGroup',
  metadata: string,
  spec = '',
): string {
  return `
apiVersion: gantrymq.io/v1alpha1
kind: ${kind}
metadata: { namespace: default, ${metadata} }
spec: { clusterRef: { name: it, namespace: default }, ${spec} }
`;
}
