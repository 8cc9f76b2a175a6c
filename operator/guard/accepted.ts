/**
 * Holds back each edit that would lose something (`manifest/losses/`), until a person approves it. Pure.
 *
 * The status has the spec that was last accepted. While an edit is held, the caches show the object with
 * that spec and its generation. So all reconcilers go on as before the edit, and none knows of the guard.
 */
import {
  annotations,
  findLosses,
  hashText,
  type KindName,
  kinds,
  type Loss,
  OLDEST_API_VERSION,
  readObject,
  withDefaults,
} from '../../manifest/mod.ts';
import { type Condition, controllerOf, HELD, type KubeObject } from '../kube/mod.ts';
import { approvalCommand, isApproved } from '../workloads/core/gates.ts';
import { withHeldDeletion } from './deletion.ts';

/** The part of a status that only the guard writes. */
export interface GuardStatus {
  readonly accepted?: Accepted | undefined;
  readonly held?: Condition | undefined;
}

interface Accepted {
  /** The generation that the kind's reconciler has last been given. */
  readonly generation: number;
  /** The last spec that was valid and not held, as JSON. */
  readonly spec: string;
  /** Of a cluster's component: the hash of what the cluster had applied. */
  readonly applied?: string;
  /** Of a cluster's component: the UID of that cluster. */
  readonly owner?: string;
}

export interface Guarded extends KubeObject {
  readonly guard: {
    readonly stored: GuardStatus;
    /** What the status must have before the reconciler acts. Undefined if it has that already. */
    readonly due?: Accepted | undefined;
    readonly approved?: readonly Loss[] | undefined;
    /** Whether no operator has acted on the object yet. */
    readonly isNew: boolean;
  };
}

interface Status {
  readonly accepted?: Accepted;
  readonly observedGeneration?: number;
  readonly conditions?: readonly Condition[];
}

type Spec = Readonly<Record<string, unknown>>;

/** The object as the reconcilers see it. Objects of other kinds stay as they are. */
export function asAccepted(object: KubeObject): KubeObject {
  const isOurs = object.apiVersion === OLDEST_API_VERSION && Object.hasOwn(kinds, object.kind);
  return isOurs ? guardedOf(object) : object;
}

export function guardedOf(object: KubeObject): Guarded {
  if ('guard' in object) return object as Guarded;
  const { accepted, conditions = [], ...rest } = (object.status ?? {}) as Status;
  const held = conditions.find(({ type }) => type === HELD);
  const others = conditions.filter((one) => one !== held);
  const status = { ...rest, ...(others.length > 0 && { conditions: others }) };
  const { observedGeneration = -1 } = rest;
  // An operator without the guard may have acted on later specs.
  const before = accepted && accepted.generation >= observedGeneration ? accepted : undefined;
  const guard = { stored: { accepted, held }, isNew: !accepted && observedGeneration < 0 };
  const start = guard.isNew && held !== undefined && { held: heldStartOf(object, held) };
  const judged = judge({ ...object, status, guard, ...start }, before);
  return isProtected(judged, before) ? withHeldDeletion(judged) : judged;
}

/** An invalid spec that lacks the field does not end the protection. */
function isProtected({ guard, metadata, spec }: Guarded, before: Accepted | undefined): boolean {
  if (metadata.deletionTimestamp === undefined) return false;
  const { spec: accepted = '' } = guard.due ?? before ?? {};
  const specs = [spec, accepted && JSON.parse(accepted)] as (Spec | undefined)[];
  return specs.some((one) => one?.['deletionProtection'] === true);
}

/** Only the claims show why a new set waits, so other reconcilers learn of it from its status. */
function heldStartOf({ spec }: KubeObject, { message, observedGeneration = 0 }: Condition) {
  return { spec, generation: observedGeneration, reason: 'WouldLose', message } as const;
}

export function lossesSince(before: unknown, object: KubeObject): Loss[] {
  const kind = object.kind as KindName;
  const read = readObject(kind, object);
  if (!('manifest' in read)) return [];
  const { manifest } = read;
  const former = withDefaults(kinds[kind].schema, { ...manifest, spec: before });
  return findLosses(former as typeof manifest, manifest);
}

/** Says why the losses wait. Undefined if they are approved. `since` tells equal edits apart. */
export function findHold(
  object: KubeObject,
  losses: readonly Loss[],
  since: number,
): string | undefined {
  const { kind, metadata } = object;
  const step = `lose-${hashText(JSON.stringify([since, losses])).slice(0, 8)}`;
  if (losses.length === 0 || isApproved(step, metadata)) return undefined;
  const undo = findCluster(object)
    ? "Write the former values into the cluster's manifest"
    : 'Apply the former manifest';
  const advice = `${undo}, or accept this with ${approvalCommand(step, metadata, kind)}`;
  return [...linesOf(losses), advice].join('\n');
}

export function linesOf(losses: readonly Loss[]): string[] {
  return losses.map(({ path, message }) => `${path}: ${message}`);
}

function judge(object: Guarded, before: Accepted | undefined): Guarded {
  const due = findDue(object, before);
  if (due === undefined) return object;
  if (!before?.spec || before.spec === due.spec || isFromCluster(object, before, due)) {
    return { ...object, guard: { ...object.guard, due } };
  }
  const former = JSON.parse(before.spec) as Spec;
  const losses = lossesSince(former, object);
  const hold = findHold(object, losses, before.generation);
  if (hold === undefined) return { ...object, guard: { ...object.guard, due, approved: losses } };
  return {
    ...object,
    metadata: { ...object.metadata, generation: before.generation },
    spec: { ...former, ...againstDeletion(object.spec as Spec) },
    held: {
      spec: object.spec,
      generation: due.generation,
      reason: 'WouldLose',
      message: `the edit waits, and all runs on as before. It would change:\n${hold}`,
    },
  };
}

/** What the status must have if the object is accepted. Undefined if it has that already. */
function findDue(object: KubeObject, before: Accepted | undefined): Accepted | undefined {
  const { generation = 0, annotations: own } = object.metadata;
  const applied = own?.[annotations.applied.name];
  const owner = findCluster(object);
  const isSame = before?.applied === applied && before?.owner === owner;
  if (before?.generation === generation && isSame) return undefined;
  const marks = {
    ...(applied !== undefined && { applied }),
    ...(owner !== undefined && { owner }),
  };
  return { generation, spec: lastValidOf(object, before), ...marks };
}

/** An invalid spec changes nothing, so the next one is compared with the one before it. */
function lastValidOf(object: KubeObject, before: Accepted | undefined): string {
  const isValid = 'manifest' in readObject(object.kind as KindName, object);
  return isValid ? JSON.stringify(object.spec) : (before?.spec ?? '');
}

function findCluster(object: KubeObject): string | undefined {
  const owner = controllerOf(object);
  return owner?.kind === 'RocketMQCluster' ? owner.uid : undefined;
}

/**
 * The cluster's own guard has judged what the cluster applies. But that accepts no edit that is held, and
 * a cluster that adopts a component has not seen its former spec.
 */
function isFromCluster(object: Guarded, before: Accepted, now: Accepted): boolean {
  const isComponent = now.owner !== undefined && now.owner === before.owner;
  return isComponent && before.applied !== now.applied && object.guard.stored.held === undefined;
}

/** A deletion cannot be undone, so what an edit writes against it holds at once. */
function againstDeletion({ deletionPolicy, deletionProtection }: Spec): Spec {
  return {
    ...(deletionPolicy === 'Retain' && { deletionPolicy }),
    ...(deletionProtection === true && { deletionProtection }),
  };
}
