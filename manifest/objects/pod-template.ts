/**
 * The pod template of a role: one container that runs `gantry <role>` with a rendered file, within
 * the Pod Security level "restricted". `PodRole` has the differences between roles. Users set options
 * in the `pod` block of the spec; `overrides.pod` is applied last.
 */
import type { ImageSpec } from '../fields/image.ts';
import type { PodOptions, ProbesSpec } from '../fields/pod.ts';
import type { StorageSpec } from '../fields/storage.ts';
import { CONFIG_FOLDER, DATA_FOLDER } from '../role-files/role-file.ts';
import { SECRET_FOLDERS, type SecuritySpec, secretsOf } from '../role-files/security.ts';
import { annotations } from '../vocabulary/annotations.ts';
import { labels, MANAGED_BY } from '../vocabulary/labels.ts';
import type {
  ClaimTemplate,
  Container,
  EnvironmentVariable,
  PodSpec,
  PodTemplate,
  Probe,
  Volume,
} from './kubernetes.ts';
import {
  type Component,
  clusterOf,
  dataOwner,
  labelsOf,
  type Owner,
  selectorOf,
} from './labels.ts';
import { type Spreading, withAntiAffinity } from './spread.ts';

export const MANAGEMENT_PORT = 8090;

/** The claim of this volume is named `data-<pod>`. */
export const DATA_VOLUME = 'data';

interface PodOwnerSpec extends ImageSpec, SecuritySpec {
  readonly pod: PodOptions;
  readonly probes: ProbesSpec;
  readonly storage?: StorageSpec;
  readonly overrides: { readonly pod?: unknown };
}

type Requests = Readonly<Record<string, string>>;

export interface PodRole {
  readonly owner: Owner;
  readonly spec: PodOwnerSpec;
  /** The role's configuration file, such as `broker.conf`, and the ConfigMap that holds it. */
  readonly file: { readonly name: string; readonly configMap: string };
  /** Hash of the settings that are read only at startup. Pods with another hash are outdated. */
  readonly restartHash: string;
  readonly listenPort: number;
  /** The name of `listenPort`; `remoting` by default. */
  readonly portName?: string;
  /** `key=value` arguments for settings that differ between pods with the same file. */
  readonly assignments: readonly string[];
  readonly env: readonly EnvironmentVariable[];
  readonly serviceAccount: string;
  readonly spreading: Spreading;
  /** The ports besides `listenPort` and the management port. */
  readonly morePorts?: Container['ports'];
  readonly lifecycle?: Container['lifecycle'];
  /** Default resource requests that differ from the defaults of the component. */
  readonly requests?: Requests;
}

export interface Role extends PodRole {
  readonly spec: PodOwnerSpec & { readonly storage: StorageSpec };
}

function imageOf({ image, version }: ImageSpec, ownVersion: string): string {
  return image ?? `gantry:${version ?? ownVersion}`;
}

export function podTemplate(role: PodRole): PodTemplate {
  const { owner, spec, restartHash } = role;
  const { pod } = spec;
  const restartedAt = owner.metadata.annotations[annotations.restartedAt.name];
  const template: PodTemplate = {
    metadata: {
      labels: { ...pod.labels, ...labelsOf(owner) },
      annotations: {
        ...pod.annotations,
        [annotations.restartHash.name]: restartHash,
        ...(restartedAt !== undefined && { [annotations.restartedAt.name]: restartedAt }),
      },
    },
    spec: podSpec(role),
  };
  return mergePatch(template, spec.overrides.pod ?? {});
}

function podSpec(role: PodRole): PodSpec {
  const { spec, serviceAccount, spreading } = role;
  const { pod } = spec;
  const hasOwnSpread = pod.topologySpreadConstraints.length > 0;
  return {
    serviceAccountName: pod.serviceAccountName ?? serviceAccount,
    automountServiceAccountToken: false,
    enableServiceLinks: false,
    terminationGracePeriodSeconds: pod.terminationGracePeriodSeconds,
    securityContext: securityContextOf(pod),
    ...(spec.imagePullSecrets.length > 0 && {
      imagePullSecrets: spec.imagePullSecrets.map((name) => ({ name })),
    }),
    ...withoutEmpty({
      nodeSelector: pod.nodeSelector,
      priorityClassName: pod.priorityClassName,
      runtimeClassName: pod.runtimeClassName,
      schedulerName: pod.schedulerName,
      affinity: withAntiAffinity(
        pod.affinity,
        hasOwnSpread ? { ...spreading, preferred: [] } : spreading,
      ),
      tolerations: pod.tolerations,
      topologySpreadConstraints: hasOwnSpread
        ? pod.topologySpreadConstraints
        : spreading.constraints,
    }),
    containers: [container(role), ...pod.sidecars],
    volumes: volumesOf(role),
  };
}

/** Sets `fsGroup`, because most volumes otherwise belong to root. A field set to null is omitted. */
function securityContextOf({ securityContext }: PodOptions): object {
  const fields: Readonly<Record<string, unknown>> = {
    runAsNonRoot: true,
    runAsUser: 10_001,
    runAsGroup: 10_001,
    fsGroup: 10_001,
    fsGroupChangePolicy: 'OnRootMismatch',
    seccompProfile: { type: 'RuntimeDefault' },
    ...securityContext,
  };
  return Object.fromEntries(Object.entries(fields).filter(([, value]) => value !== null));
}

function container(role: PodRole): Container {
  const { owner, spec, file, listenPort, assignments, env, morePorts = [], lifecycle } = role;
  const { pod, probes } = spec;
  return {
    name: owner.component,
    image: imageOf(spec, owner.version),
    imagePullPolicy: spec.imagePullPolicy,
    command: ['gantry'],
    args: [owner.component, '-c', `${CONFIG_FOLDER}/${file.name}`, ...assignments],
    env: [
      { name: 'POD_NAME', valueFrom: { fieldRef: { fieldPath: 'metadata.name' } } },
      { name: 'POD_IP', valueFrom: { fieldRef: { fieldPath: 'status.podIP' } } },
      ...env,
      ...(pod.env as readonly unknown[] as readonly EnvironmentVariable[]),
    ],
    ports: [
      { name: role.portName ?? 'remoting', containerPort: listenPort },
      { name: 'management', containerPort: MANAGEMENT_PORT },
      ...morePorts,
    ],
    resources: withRequests(pod.resources, { ...REQUESTS[owner.component], ...role.requests }),
    startupProbe: probe('/readyz', probes.startup),
    readinessProbe: probe('/readyz', probes.readiness),
    livenessProbe: probe('/livez', probes.liveness),
    ...(lifecycle !== undefined && { lifecycle }),
    // The last log lines become the termination message, which the operator shows in the status.
    terminationMessagePolicy: 'FallbackToLogsOnError',
    securityContext: {
      allowPrivilegeEscalation: false,
      capabilities: { drop: ['ALL'] },
      readOnlyRootFilesystem: true,
      ...pod.containerSecurityContext,
    },
    volumeMounts: [
      { name: 'config', mountPath: CONFIG_FOLDER, readOnly: true },
      ...(spec.storage === undefined ? [] : [{ name: DATA_VOLUME, mountPath: DATA_FOLDER }]),
      ...secretsOf(spec).map(([name]) => ({
        name,
        mountPath: SECRET_FOLDERS[name],
        readOnly: true,
      })),
      { name: 'tmp', mountPath: '/tmp' },
      ...(pod.volumeMounts as readonly unknown[] as Container['volumeMounts']),
    ],
  };
}

/** Default requests. A pod without any gets almost no CPU on a busy node, and is evicted first. */
const REQUESTS: Readonly<Record<Component, Requests>> = {
  nameserver: { cpu: '50m', memory: '128Mi' },
  controller: { cpu: '100m', memory: '128Mi' },
  broker: { cpu: '200m', memory: '256Mi' },
  proxy: { cpu: '100m', memory: '128Mi' },
  dashboard: { cpu: '50m' },
};

/** Adds default requests, except for resources with a limit. Kubernetes then requests the limit. */
function withRequests(resources: PodOptions['resources'], defaults: Requests) {
  const { limits, requests } = resources as Readonly<Record<string, object | undefined>>;
  const given = { ...limits, ...requests };
  const missing = Object.entries(defaults).filter(([name]) => !(name in given));
  if (missing.length === 0) return resources;
  return { ...resources, requests: { ...Object.fromEntries(missing), ...requests } };
}

function probe(path: string, times: ProbesSpec['startup']): Probe {
  return { httpGet: { path, port: 'management' }, ...times };
}

function volumesOf({ spec, file }: PodRole): PodSpec['volumes'] {
  const ephemeral = spec.storage?.ephemeral;
  const data: Volume[] =
    ephemeral === undefined ? [] : [{ name: DATA_VOLUME, emptyDir: ephemeral }];
  return [
    { name: 'config', configMap: { name: file.configMap } },
    ...data,
    ...secretsOf(spec).map(([name, secretName]) => ({ name, secret: { secretName } })),
    { name: 'tmp', emptyDir: {} },
    ...(spec.pod.volumes as readonly unknown[] as readonly Volume[]),
  ];
}

/**
 * The claim templates of the pods; empty for ephemeral storage. Each claim is created with an
 * annotation that names the owner of its data, because a claim outlives its component, and a new
 * component may find it.
 */
export function claimTemplates({ owner, spec: { storage } }: Role): ClaimTemplate[] {
  if (storage.ephemeral !== undefined) return [];
  const { size, storageClassName, volumeAttributesClassName, accessModes } = storage;
  return [
    {
      metadata: {
        name: DATA_VOLUME,
        labels: {
          ...selectorOf(owner),
          [labels.managedBy.name]: MANAGED_BY,
          [labels.cluster.name]: clusterOf(owner),
        },
        annotations: { [annotations.owner.name]: dataOwner(owner) },
      },
      spec: {
        accessModes,
        resources: { requests: { storage: size } },
        ...withoutEmpty({ storageClassName, volumeAttributesClassName }),
      },
    },
  ];
}

function withoutEmpty(fields: Readonly<Record<string, unknown>>): Record<string, unknown> {
  const entries = Object.entries(fields).filter(([, value]) => {
    if (Array.isArray(value)) return value.length > 0;
    return value !== undefined && Object.keys(value as object).length > 0;
  });
  return Object.fromEntries(entries);
}

// JSON merge patch (RFC 7386): objects are merged, null removes a field, other values replace.

export function mergePatch<T>(target: T, patch: unknown): T {
  if (!isBlock(patch)) return patch as T;
  const merged: Record<string, unknown> = isBlock(target) ? { ...target } : {};
  for (const [name, value] of Object.entries(patch)) {
    if (value === null) delete merged[name];
    else merged[name] = mergePatch(merged[name], value);
  }
  return merged as T;
}

function isBlock(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}
