/**
 * Turns a pod of the API server into a process, with the code that `gantry up` uses for rendered
 * pods. Pure.
 */
import { join } from 'node:path';
import type { LocalProcess, Pod } from '../../../local/mod.ts';
import { localProcesses } from '../../../local/planning/mod.ts';
import type { Probe, Rendered } from '../../../manifest/mod.ts';
import type { KubeObject } from '../kube-api.ts';
import { podAddress } from './pod-address.ts';
import { resolving } from './pod-names.ts';

export interface Surroundings {
  readonly seed: string;
  /** The node's folder for data that lives as long as a pod. */
  readonly folder: string;
  readonly configMaps: readonly KubeObject[];
  readonly secrets: readonly KubeObject[];
  readonly claims: readonly KubeObject[];
  readonly volumes: readonly KubeObject[];
}

/** The pod cannot start yet; `reason` is the one a kubelet would give. */
export class NotStartable extends Error {
  readonly reason: string;

  constructor(reason: string, message: string) {
    super(message);
    this.reason = reason;
  }
}

export function containerProcess(pod: KubeObject, around: Surroundings): LocalProcess {
  const { seed, folder } = around;
  const { name, namespace = '' } = pod.metadata;
  const address = podAddress(seed, namespace, name);
  const [process] = localProcesses({
    objects: configMapsOf(pod, around) as unknown as Rendered[],
    pods: [podOf(pod, claimsOf(pod, around))],
    networks: { [name]: { address, host: address, ports: {} } },
    // Claims have absolute paths, because the folder of a claim is that of its volume.
    folders: { claims: '/', pods: join(folder, namespace, 'pods') },
    secretOf: (volume, secretName) => secretOf(pod, { volume, name: secretName }, around),
  });
  if (process === undefined) throw new TypeError(`Pod ${name} has no process`);
  return { ...process, env: { ...process.env, ...resolving(seed, process.env['NODE_OPTIONS']) } };
}

/** Names stay unchanged, because the operator reads back what it wrote: see pod-names.ts. */
function podOf(pod: KubeObject, claims: Readonly<Record<string, string>>): Pod {
  const { name, namespace = '', labels = {}, annotations = {} } = pod.metadata;
  const spec = pod['spec'] as { containers: Record<string, unknown>[] };
  const containers = spec.containers.map((container) => ({
    args: [],
    env: [],
    ports: [],
    volumeMounts: [],
    resources: {},
    ...container,
    ...Object.fromEntries(
      ['startupProbe', 'readinessProbe', 'livenessProbe'].map((probe) => {
        return [probe, probeOf((container[probe] ?? container['readinessProbe']) as Probe)];
      }),
    ),
  }));
  // This kubelet issues no tokens.
  const volumes = volumesOf(pod).map((one) =>
    'projected' in one ? { name: one.name, emptyDir: {} } : one,
  );
  return {
    name,
    namespace,
    role: labels['app.kubernetes.io/component'] ?? '',
    serviceName: '',
    template: {
      metadata: { labels, annotations },
      spec: { ...spec, containers, volumes } as unknown as Pod['template']['spec'],
    },
    claims,
  };
}

/** The API server omits zero values. */
function probeOf(probe: Probe | undefined): Probe {
  return {
    httpGet: { path: '/readyz', port: 'management' },
    initialDelaySeconds: 0,
    periodSeconds: 10,
    timeoutSeconds: 1,
    failureThreshold: 3,
    ...probe,
  };
}

interface PodVolume {
  readonly name: string;
  readonly persistentVolumeClaim?: { readonly claimName: string };
  readonly secret?: {
    readonly optional?: boolean;
    readonly items?: readonly { key: string; path: string }[];
  };
  readonly configMap?: { readonly name: string; readonly optional?: boolean };
}

export function volumesOf(pod: KubeObject): readonly PodVolume[] {
  return (pod['spec'].volumes ?? []) as PodVolume[];
}

/** The folder of each claim's volume, by the volume's name in the pod. */
function claimsOf(pod: KubeObject, { claims, volumes }: Surroundings): Record<string, string> {
  const { namespace } = pod.metadata;
  const folders = volumesOf(pod).flatMap(({ name, persistentVolumeClaim }) => {
    if (persistentVolumeClaim === undefined) return [];
    const { claimName } = persistentVolumeClaim;
    const claim = claims.find(({ metadata }) => {
      return metadata.namespace === namespace && metadata.name === claimName;
    });
    const volume = volumes.find(({ metadata }) => metadata.name === claim?.['spec'].volumeName);
    const folder = volume?.['spec'].local?.path as string | undefined;
    if (folder === undefined) {
      throw new NotStartable('ContainerCreating', `claim ${claimName} has no volume`);
    }
    return [[name, folder]];
  });
  return Object.fromEntries(folders) as Record<string, string>;
}

function configMapsOf(pod: KubeObject, { configMaps }: Surroundings): KubeObject[] {
  const { namespace } = pod.metadata;
  return volumesOf(pod).flatMap(({ configMap }) => {
    if (configMap === undefined) return [];
    const found = configMaps.find(({ metadata }) => {
      return metadata.namespace === namespace && metadata.name === configMap.name;
    });
    if (found === undefined) {
      throw new NotStartable('ContainerCreating', `configmap "${configMap.name}" not found`);
    }
    // Items of a list have no `kind`.
    return [{ ...found, kind: 'ConfigMap' }];
  });
}

function secretOf(
  pod: KubeObject,
  { volume, name }: { readonly volume: string; readonly name: string },
  { secrets }: Surroundings,
): Record<string, string> {
  const { namespace } = pod.metadata;
  const found = secrets.find(
    ({ metadata }) => metadata.namespace === namespace && metadata.name === name,
  );
  if (found === undefined) {
    if (volumesOf(pod).find((one) => one.name === volume)?.secret?.optional === true) return {};
    throw new NotStartable('ContainerCreating', `secret "${name}" not found`);
  }
  const data: Record<string, string> = found['data'] ?? {};
  const items = volumesOf(pod).find((one) => one.name === volume)?.secret?.items;
  const entries =
    items?.map(({ key, path }) => [path, data[key] ?? ''] as const) ?? Object.entries(data);
  return Object.fromEntries(
    entries.map(([key, text]) => [key, Buffer.from(text, 'base64').toString()]),
  );
}
