/**
 * The scratch pod that checks the backups of a group. Pure.
 *
 * It is a broker's pod with less. It keeps what gives a broker its way to the buckets, and has no port,
 * none of the cluster's passwords and certificates, no volume with data, and no label by which a Service,
 * a budget or the operator finds brokers. Its own volume is deleted with it.
 */
import type { BrokerSet } from '../kinds/broker-set.ts';
import { everyKeyRestarts } from '../role-files/key-table.ts';
import { CONFIG_FOLDER, DATA_FOLDER } from '../role-files/role-file.ts';
import { SECRET_FOLDERS } from '../role-files/security.ts';
import { labels } from '../vocabulary/labels.ts';
import { BROKER_FILE, groupObjects } from './broker-set.ts';
import type { KubernetesObject, PodSpec, PodTemplate, StatefulSet } from './kubernetes.ts';
import { DATA_VOLUME } from './pod-template.ts';

/** As long as a restore may take. */
export const CHECK_SECONDS_MAX = 24 * 3600;

/** The name of the container, and the pod's label for its component. */
export const BACKUP_CHECK = 'backup-check';

const OF_BROKERS: readonly string[] = [labels.brokerSet.name, labels.brokerGroup.name];
const OF_THE_CLUSTER = Object.keys(SECRET_FOLDERS).filter((name) => name !== 'encryption');
const MAY_HAVE_DATA = ['persistentVolumeClaim', 'hostPath', 'ephemeral'];

/** Without a priority class, a check takes the place of no other pod. */
const LEFT_OUT = [
  'affinity',
  'initContainers',
  'priorityClassName',
  'readinessGates',
  'topologySpreadConstraints',
];

export interface CheckShape {
  readonly name: string;
  readonly group: string;
  readonly version: string;
  /** The scratch volume. Without it, the store is made on the disk of the node. */
  readonly claim: { readonly bytes: number; readonly storageClassName?: string } | undefined;
}

export function backupCheckPod(
  brokerSet: BrokerSet,
  shape: CheckShape,
): KubernetesObject<'Pod'> & { readonly spec: Readonly<Record<string, unknown>> } {
  const { metadata, spec } = brokerTemplate(brokerSet, shape);
  const volumes = [scratchVolume(brokerSet, shape), ...spec.volumes.filter(isShared)];
  const { nodeAffinity } = (spec['affinity'] ?? {}) as { nodeAffinity?: object };
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: {
      name: shape.name,
      namespace: brokerSet.metadata.namespace,
      labels: { ...without(metadata.labels, OF_BROKERS), [labels.component.name]: BACKUP_CHECK },
      annotations: metadata.annotations,
    },
    spec: {
      ...without(spec, LEFT_OUT),
      ...(nodeAffinity && { affinity: { nodeAffinity } }),
      restartPolicy: 'Never',
      activeDeadlineSeconds: CHECK_SECONDS_MAX,
      terminationGracePeriodSeconds: 1,
      containers: [container(spec, volumes)],
      volumes,
    },
  };
}

function brokerTemplate(brokerSet: BrokerSet, { group, version }: CheckShape): PodTemplate {
  const context = { version, keys: everyKeyRestarts };
  const objects = groupObjects(brokerSet, { name: group, properties: {} }, context);
  return (objects.at(-1) as StatefulSet).spec.template;
}

function scratchVolume({ spec }: BrokerSet, { claim }: CheckShape) {
  if (claim === undefined) return { name: DATA_VOLUME, emptyDir: spec.storage.ephemeral ?? {} };
  const { bytes, ...ofClass } = claim;
  const resources = { requests: { storage: String(bytes) } };
  const wanted = { accessModes: ['ReadWriteOnce'], resources, ...ofClass };
  return { name: DATA_VOLUME, ephemeral: { volumeClaimTemplate: { spec: wanted } } };
}

function isShared(volume: PodSpec['volumes'][number]): boolean {
  const isOwn = volume.name === DATA_VOLUME || OF_THE_CLUSTER.includes(volume.name);
  return !isOwn && !MAY_HAVE_DATA.some((kind) => kind in volume);
}

function container({ containers: [broker] }: PodSpec, volumes: readonly { name: string }[]) {
  const { image, imagePullPolicy, command, env, resources, securityContext, volumeMounts } = broker;
  const file = `${CONFIG_FOLDER}/${BROKER_FILE}`;
  return {
    name: BACKUP_CHECK,
    image,
    imagePullPolicy,
    command,
    args: ['backups', 'check', '-c', file, '--scratch', DATA_FOLDER],
    env,
    resources,
    terminationMessagePolicy: 'FallbackToLogsOnError',
    securityContext,
    volumeMounts: volumeMounts.filter(({ name }) => volumes.some((one) => one.name === name)),
  };
}

function without<T>(fields: Readonly<Record<string, T>>, names: readonly string[]) {
  return Object.fromEntries(Object.entries(fields).filter(([name]) => !names.includes(name)));
}
