/**
 * Puts the guard before a kind's reconciler. It writes what was accepted before anything is done about
 * it, and says what is held. It has a field manager of its own, so the kind's status leaves both alone.
 */
import { GUARD_FIELD_MANAGER } from '../../manifest/mod.ts';
import {
  BehindError,
  type Condition,
  type Context,
  canonicalJson,
  HELD,
  KubeError,
  type KubeObject,
  keyOf,
  type Outcome,
  type Reconciler,
  type Resource,
  stampConditions,
} from '../kube/mod.ts';
import { findHold, type Guarded, guardedOf, linesOf } from './accepted.ts';
import { isRemembered, lossesOfClaims, rememberInClaims } from './claims.ts';
import { releaseIfAllowed } from './deletion.ts';

export { asAccepted } from './accepted.ts';

export function guarded(reconciler: Reconciler): Reconciler {
  return {
    ...reconciler,
    reconcile: (object, context) => reconcile(reconciler, guardedOf(object), context),
  };
}

async function reconcile(kind: Reconciler, seen: Guarded, context: Context): Promise<Outcome> {
  if (await releaseIfAllowed(seen, context)) return {};
  const isStart = isRemembered(seen) && seen.guard.isNew;
  const judged = isStart ? withHeldStart(seen, context) : seen;
  const object = await record(kind.resource, judged, context);
  if (isStart && judged.held !== undefined) return {};
  const outcome = await kind.reconcile(object, context);
  if (isRemembered(seen)) await rememberInClaims(object, context);
  return outcome;
}

/** A new object has no former spec to run on, so it does not start. */
function withHeldStart({ held: _shown, ...object }: Guarded, context: Context): Guarded {
  const hold = findHold(object, lossesOfClaims(object, context), 0);
  if (hold === undefined) return object;
  const { spec, metadata, guard } = object;
  const message = `no broker starts, because the claims had more protection:\n${hold}`;
  const held = {
    spec,
    generation: metadata.generation ?? 0,
    reason: 'WouldLose',
    message,
  } as const;
  return { ...object, held, guard: { ...guard, due: undefined } };
}

/** Returns the object as it is after the write. */
async function record(resource: Resource, object: Guarded, context: Context): Promise<KubeObject> {
  const { due, stored } = object.guard;
  const held = conditionOf(object, context);
  if (due === undefined && canonicalJson(held ?? {}) === canonicalJson(stored.held ?? {})) {
    return object;
  }
  const accepted = due ?? stored.accepted;
  const status = { ...(accepted && { accepted }), ...(held && { conditions: [held] }) };
  const written = await write(resource, object, status, context);
  if (written === undefined) return object;
  report(object, context);
  return guardedOf(written);
}

function report(object: Guarded, { events }: Context): void {
  const { held, guard } = object;
  const { approved = [], stored } = guard;
  if (held !== undefined && held.message !== stored.held?.message) {
    events.record(object, {
      type: 'Warning',
      reason: HELD,
      action: 'Guard',
      message: held.message,
    });
  }
  if (approved.length === 0) return;
  const message = linesOf(approved).join('\n');
  events.record(object, { type: 'Normal', reason: 'ChangeApproved', action: 'Guard', message });
}

function conditionOf({ held, guard }: Guarded, { clock }: Context): Condition | undefined {
  if (held === undefined) return undefined;
  const { generation, reason, message } = held;
  const stated = { type: HELD, status: 'True', reason, message } as const;
  const [condition] = stampConditions([stated], { generation, nowMs: clock.wallMs() });
  const { lastTransitionTime } = guard.stored.held ?? {};
  return condition && { ...condition, ...(lastTransitionTime && { lastTransitionTime }) };
}

/** Returns undefined if the CRD is too old for the guard's fields. The operator reports such a CRD. */
async function write(
  resource: Resource,
  object: KubeObject,
  status: object,
  { client }: Context,
): Promise<KubeObject | undefined> {
  const { uid, resourceVersion } = object.metadata;
  try {
    const target = { ...keyOf(object), uid, resourceVersion };
    return await client.applyStatus(resource, target, status, GUARD_FIELD_MANAGER);
  } catch (error) {
    if (!(error instanceof KubeError)) throw error;
    if (error.status === 409) throw new BehindError(`${object.kind} has changed meanwhile`);
    if (error.message.includes('not declared in schema')) return undefined;
    throw error;
  }
}
