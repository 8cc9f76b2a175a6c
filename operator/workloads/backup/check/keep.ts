/**
 * Makes and removes the pods that check a set's backups. That is no part of the set's plan: a check that
 * cannot run neither stalls the set nor delays a change of it.
 */
import {
  annotations,
  BACKUP_CHECK,
  type BrokerSet,
  backupCheckPod,
  findBytes,
  labels,
} from '../../../../manifest/mod.ts';
import {
  type Context,
  controllerReference,
  KubeError,
  type KubeObject,
  keyOf,
  resources,
} from '../../../kube/mod.ts';
import type { LivePod } from '../../core/pod-facts.ts';
import { keepsVolumes } from '../../core/storage-class.ts';
import type { Group } from '../group.ts';
import { nextCheck, planChecks, podNameOf } from './plan.ts';

/** Returns the groups with their last checks. */
export async function keepChecks<G extends Group>(
  groups: readonly G[],
  object: KubeObject,
  brokerSet: BrokerSet,
  context: Context,
): Promise<G[]> {
  const { metadata, spec } = brokerSet;
  const facts = { backup: spec.backup, nowMs: context.clock.wallMs() };
  // The set also owns the pods of brokers, while their StatefulSet is made again.
  const pods = context.caches
    .of<LivePod>(resources.pods)
    .ownedBy(object.metadata)
    .filter((pod) => pod.metadata.labels?.[labels.component.name] === BACKUP_CHECK);
  const plan = planChecks({ ...facts, groups, pods });
  const checks = new Map(plan.checks);
  if (metadata.annotations[annotations.paused.name] !== 'true') {
    for (const pod of plan.superfluous) {
      await context.client.remove(resources.pods, keyOf(pod), { uid: pod.metadata.uid });
    }
    const isStopped = spec.suspend || object.metadata.deletionTimestamp !== undefined;
    const due = isStopped ? undefined : plan.due;
    const message = due && (await start(due, object, brokerSet, context));
    if (due && message) checks.set(due.name, nextCheck(due, { result: 'NotRun', message }, facts));
  }
  return groups.map((group) => {
    const backupCheck = checks.get(group.name);
    return backupCheck === undefined ? group : { ...group, backupCheck };
  });
}

/** Returns why the check cannot start. */
async function start(
  group: Group,
  object: KubeObject,
  brokerSet: BrokerSet,
  context: Context,
): Promise<string | undefined> {
  const claim = claimOf(group, brokerSet);
  const name = podNameOf(group, brokerSet.spec.backup);
  const shape = { name, group: group.name, version: context.version, claim };
  const pod = backupCheckPod(brokerSet, shape);
  const metadata = { ...pod.metadata, ownerReferences: [controllerReference(object)] };
  try {
    if (claim?.storageClassName && (await keepsVolumes(context, claim.storageClassName))) {
      return `the storage class ${claim.storageClassName} would keep the volume of each check. Set backup.check.storageClassName to a class with reclaimPolicy: Delete`;
    }
    await context.client.apply(resources.pods, { ...pod, metadata }, { mustBeNew: true });
    return undefined;
  } catch (error) {
    if (!(error instanceof KubeError)) throw error;
    // A conflict is the pod itself, which the cache does not have yet.
    return error.status === 409 ? undefined : `its pod was refused: ${error.serverMessage}`;
  }
}

/** A backup has no more than the group's largest volume, which may have grown beyond the spec. */
function claimOf({ claims }: Group, { spec: { backup, storage } }: BrokerSet) {
  const own = backup?.check?.storageClassName;
  if (storage.ephemeral !== undefined && own === undefined) return undefined;
  const sizes = claims.map(({ capacityBytes, requestedBytes }) => capacityBytes ?? requestedBytes);
  const storageClassName = own ?? storage.storageClassName ?? claims[0]?.storageClass;
  const bytes = Math.ceil(Math.max(findBytes(storage.size) ?? 0, ...sizes));
  return { bytes, ...(storageClassName !== undefined && { storageClassName }) };
}
