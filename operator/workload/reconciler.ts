/**
 * Reconciles any kind of workload: observe, plan, act, write the status. A `WorkloadKind` has a
 * function for each step.
 */
import {
  type Component,
  type Condition,
  type ImageSpec,
  type KeyTable,
  labels,
  type PodOptions,
  type SecuritySpec,
  type Unusable,
} from '../../manifest/mod.ts';
import {
  type Context,
  type Desired,
  type Follow,
  type KubeObject,
  type Outcome,
  resources,
} from '../kube/mod.ts';
import { signedIn } from '../secrets/signed-in.ts';
import { actionsOf, carryOut, type Findings, reportInvalidSpec } from './carry-out.ts';
import type { Workload, WorkloadPlan } from './plan.ts';
import { withPodUser } from './pod-user.ts';
import type { Refusals } from './refusals.ts';
import { isOldRelease } from './release.ts';
import { keepsPods, type RenderedBy, renderedNote, renderingOf } from './rendered-by.ts';
import { ignoreStuckAfterChange } from './rolling-update/plan.ts';

/** The reconcile interval while work is in progress, for example while a pod settles. */
export const BUSY_MS = 2000;

export interface WorkloadOptions {
  /** The known options of the role, used to check the keys in its configuration file. */
  readonly keys: KeyTable;
  /** The image repository to use if a manifest names no image. */
  readonly images: string;
}

interface LiveWorkload<Status> extends KubeObject {
  readonly status?: Status;
}

export interface ReconcilePass<Live, Manifest, Observed, Plan> {
  readonly object: Live;
  readonly manifest: Manifest;
  readonly observed: Observed;
  readonly plan: Plan;
  readonly keys: KeyTable;
  readonly context: Context;
}

export interface WorkloadKind<Live, Manifest, Observed, Plan, Action, Status> {
  readonly read: (object: Live) => { readonly manifest: Manifest } | Unusable;
  readonly observe: (object: Live, manifest: Manifest, context: Context) => Promise<Observed>;
  /** The values that the kind's pod templates take from other objects. */
  readonly referred?: (observed: Observed) => unknown;
  readonly plan: (observed: Observed, keys: KeyTable) => Plan;
  readonly objects: (pass: ReconcilePass<Live, Manifest, Observed, Plan>) => readonly Desired[];
  readonly act: (
    action: Action,
    pass: ReconcilePass<Live, Manifest, Observed, Plan>,
  ) => Promise<Refusals>;
  readonly statusOf: (
    facts: Findings & { readonly observed: Observed; readonly plan: Plan },
  ) => Status;
  readonly reportMore?: (
    pass: ReconcilePass<Live, Manifest, Observed, Plan>,
    status: Status,
  ) => void;
  /** The delay until the next reconcile, if a step that is specific to this kind needs one. */
  readonly requeueAfterMs?: (plan: Plan) => number | undefined;
  /** The maximum time between two reconciles, if it differs from the default. */
  readonly pollMs?: (manifest: Manifest) => number | undefined;
}

export async function reconcileWorkload<
  Live extends LiveWorkload<Status>,
  Manifest extends { readonly spec: ImageSpec & SecuritySpec & { readonly pod: PodOptions } },
  Observed extends Pick<Workload, 'keepsPods'>,
  Action extends { readonly kind: string },
  Plan extends WorkloadPlan<Action, Action>,
  Status extends { readonly conditions?: readonly Condition[]; readonly renderedBy?: RenderedBy },
>(
  kind: WorkloadKind<Live, Manifest, Observed, Plan, Action, Status>,
  object: Live,
  unsigned: Context,
  { keys, images }: WorkloadOptions,
): Promise<Outcome> {
  const read = kind.read(object);
  if (!('manifest' in read)) {
    await reportInvalidSpec(object, unsigned, read);
    return {};
  }
  const context = await signedIn(unsigned, object.metadata.namespace ?? '', read.manifest.spec);
  const manifest = await withPodUser(withImage(read.manifest, images, context.version), context);
  const seen = await kind.observe(object, manifest, context);
  const rendering = renderingOf(object, context.version, kind.referred?.(seen));
  const observed = { ...seen, keepsPods: keepsPods(object, rendering) };
  const plan = kind.plan(observed, keys);
  const hold = findStartHold(plan, manifest.spec);
  if (hold !== undefined) {
    await reportInvalidSpec(object, context, hold);
    return {};
  }
  const pass = { object, manifest, observed, plan, keys, context };
  const status = await carryOut<Action, Status>(object, context, {
    plan,
    desired: kind.objects(pass),
    act: (action) => kind.act(action, pass),
    statusOf: (findings) => {
      const { unsettled, problems } = findings;
      const renderedBy =
        plan.isUpToDate && unsettled.length === 0 && problems.length === 0
          ? renderedNote(object, rendering, context.clock.wallMs())
          : object.status?.renderedBy;
      return {
        ...kind.statusOf({ observed, plan: ignoreStuckAfterChange(plan, unsettled), ...findings }),
        ...(renderedBy !== undefined && { renderedBy }),
      };
    },
    reportMore: (after) => kind.reportMore?.(pass, after),
  });
  if (isBusy(plan)) return { requeueAfterMs: BUSY_MS };
  const pollMs = kind.pollMs?.(manifest) ?? POLL_MS;
  const wantedMs = kind.requeueAfterMs?.(plan) ?? outcomeOf(status).requeueAfterMs ?? pollMs;
  return { requeueAfterMs: Math.min(wantedMs, pollMs) };
}

/** No template changes either, so that a lost pod comes back with the version that can start. */
function findStartHold(
  { whyUnstartable }: WorkloadPlan<unknown, unknown>,
  spec: ImageSpec,
): Unusable | undefined {
  if (whyUnstartable === undefined || isOldRelease(spec)) return undefined;
  const [path, message] = [
    'spec.config',
    `new pods would not start, so all stay as they are. ${whyUnstartable}`,
  ];
  return { reason: 'InvalidSpec', message: `${path}: ${message}`, problems: [{ path, message }] };
}

function isBusy(plan: WorkloadPlan<unknown, unknown>): boolean {
  const { roll, volumes } = plan;
  const isRolling = roll.outdated.length > 0 || roll.busy.size > 0;
  return actionsOf<unknown>(plan).length > 0 || isRolling || volumes.recreate.size > 0;
}

export function withImage<T extends { readonly spec: ImageSpec }>(
  manifest: T,
  repository: string,
  ownVersion: string,
): T {
  const { image, version = ownVersion } = manifest.spec;
  if (image !== undefined) return manifest;
  return { ...manifest, spec: { ...manifest.spec, image: `${repository}:${version}` } };
}

const WORK_MS = 5000;
/** Processes cannot be watched, so their state, such as a full disk, is polled at this interval. */
const POLL_MS = 10_000;

export function outcomeOf({
  conditions = [],
}: {
  readonly conditions?: readonly Condition[];
}): Outcome {
  const ready = conditions.find(({ type }) => type === 'Ready');
  const isUnderWay = conditions.some(({ type }) => type === 'Reconciling');
  const isAsItShould = ready?.status === 'True' || ready?.reason === 'Suspended';
  return isUnderWay || !isAsItShould ? { requeueAfterMs: WORK_MS } : {};
}

/**
 * When a pod or claim changes, reconciles the object that its labels name. Owner references cannot be
 * used, because pods belong to their StatefulSet and claims have no owner.
 */
export function followUnits(component: Component): Follow[] {
  const keysOf: Follow['keysOf'] = ({ metadata: { namespace, labels: own } }) => {
    const name = own?.[labels.instance.name];
    const isPart = own?.[labels.component.name] === component;
    return isPart && name !== undefined && namespace !== undefined ? [{ namespace, name }] : [];
  };
  return [
    { resource: resources.pods, keysOf },
    { resource: resources.claims, keysOf },
  ];
}
