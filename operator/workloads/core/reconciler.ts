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
} from '../../../manifest/mod.ts';
import {
  type Context,
  type Desired,
  type Follow,
  type KubeObject,
  type Outcome,
  resources,
} from '../../kube/mod.ts';
import { signedIn } from '../../security/signed-in.ts';
import { actionsOf, carryOut, type Findings, reportInvalidSpec, type Steps } from './carry-out.ts';
import type { Workload, WorkloadPlan } from './plan.ts';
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
  /** Whether the operator calls the kind's pods, and so needs their Secrets. */
  readonly callsPods: boolean;
  readonly observe: (object: Live, manifest: Manifest, context: Context) => Promise<Observed>;
  /** The values that the kind's pod templates take from other objects. */
  readonly referred?: (observed: Observed) => unknown;
  readonly plan: (observed: Observed, keys: KeyTable) => Plan;
  readonly objects: (pass: ReconcilePass<Live, Manifest, Observed, Plan>) => readonly Desired[];
  readonly act: (
    action: Action,
    pass: ReconcilePass<Live, Manifest, Observed, Plan>,
  ) => Promise<Refusals>;
  readonly statusOf: (facts: StatusFacts<Observed, Plan>) => Status;
  /** Whether all pods are ready and have the newest template. */
  readonly isUpToDate: (facts: StatusFacts<Observed, Plan>) => boolean;
  readonly reportMore?: (
    pass: ReconcilePass<Live, Manifest, Observed, Plan>,
    status: Status,
  ) => void;
  /** When the next reconcile is due. */
  readonly outcome: (status: Status, plan: Plan, manifest: Manifest) => Outcome;
}

type StatusFacts<Observed, Plan> = Findings & { readonly observed: Observed; readonly plan: Plan };

type UnitsPlan = WorkloadPlan<unknown, unknown>;

interface WithConditions {
  readonly conditions?: readonly Condition[];
}

/** The shared steps of the kinds with units, whose pods the operator calls and replaces itself. */
export const UNIT_STEPS = {
  callsPods: true,
  isUpToDate: ({ plan, unsettled, problems }: StatusFacts<unknown, UnitsPlan>): boolean =>
    plan.isUpToDate && unsettled.length === 0 && problems.length === 0,
  outcome: (status: WithConditions, plan: UnitsPlan): Outcome => polledOutcome(status, plan),
};

export async function reconcileWorkload<
  Live extends LiveWorkload<Status>,
  Manifest extends { readonly spec: ImageSpec & SecuritySpec & { readonly pod: PodOptions } },
  Observed extends Pick<Workload, 'keepsPods'>,
  Action extends { readonly kind: string },
  Plan extends Steps<Action> & Pick<UnitsPlan, 'whyUnstartable'>,
  Status extends WithConditions & { readonly renderedBy?: RenderedBy },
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
  const { namespace = '' } = object.metadata;
  const context = kind.callsPods
    ? await signedIn(unsigned, namespace, read.manifest.spec)
    : unsigned;
  const manifest = await withPodUser(withImage(read.manifest, images, context.version), context);
  const seen = await kind.observe(object, manifest, context);
  const rendering = renderingOf(object, context.version, kind.referred?.(seen));
  const observed = { ...seen, keepsPods: keepsPods(object, rendering) };
  const plan = kind.plan(observed, keys);
  const hold = findStartHold(plan.whyUnstartable, manifest.spec);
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
      const facts = {
        ...findings,
        observed,
        plan: ignoreStuckAfterChange(plan, findings.unsettled),
      };
      const renderedBy = kind.isUpToDate(facts)
        ? renderedNote(object, rendering, context.clock.wallMs())
        : object.status?.renderedBy;
      return { ...kind.statusOf(facts), ...(renderedBy !== undefined && { renderedBy }) };
    },
    reportMore: (after) => kind.reportMore?.(pass, after),
  });
  return kind.outcome(status, plan, manifest);
}

/** No template changes either, so that a lost pod comes back with the version that can start. */
function findStartHold(whyUnstartable: string | undefined, spec: ImageSpec): Unusable | undefined {
  if (whyUnstartable === undefined || isOldRelease(spec)) return undefined;
  const path = 'spec.config';
  const message = `new pods would not start, so all stay as they are. ${whyUnstartable}`;
  return { reason: 'InvalidSpec', message: `${path}: ${message}`, problems: [{ path, message }] };
}

/** `wantedMs` is the delay that a step of the kind needs. `pollMs` is the longest delay. */
export function polledOutcome(
  status: WithConditions,
  plan: UnitsPlan,
  wantedMs = outcomeOf(status).requeueAfterMs,
  pollMs = POLL_MS,
): Outcome {
  return { requeueAfterMs: isBusy(plan) ? BUSY_MS : Math.min(wantedMs ?? pollMs, pollMs) };
}

function isBusy(plan: UnitsPlan): boolean {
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

export function outcomeOf({ conditions = [] }: WithConditions): Outcome {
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

// Omits our user and group ids from pods if the platform assigns its own ids and refuses others.

const NO_IDS = { runAsUser: null, runAsGroup: null, fsGroup: null };

/** Removes our default ids if the platform assigns its own. Ids that the spec sets are kept. */
export async function withPodUser<T extends { readonly spec: { readonly pod: PodOptions } }>(
  manifest: T,
  { platform, signal }: Context,
): Promise<T> {
  if (!(await platform.assignsUsers(signal))) return manifest;
  const { spec } = manifest;
  const securityContext = { ...NO_IDS, ...spec.pod.securityContext };
  return { ...manifest, spec: { ...spec, pod: { ...spec.pod, securityContext } } };
}
