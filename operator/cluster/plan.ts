/**
 * The next steps for a `RocketMQCluster`, from the observed components. Pure.
 *
 * Invariants:
 * - A component is created, or gets a new version, only when those before it are ready with their
 *   newest spec.
 * - Every other change goes to all components at once, so that a fix is never held up by the
 *   problem it solves. A stalled component also gets a new version at once.
 * - While a cluster waits for its turn, only its spec changes the version of a component.
 * - A broker set is removed only while another one can replace it.
 */
import {
  annotations,
  type Child,
  childrenOf,
  type RocketMQCluster,
  type StalledReason,
} from '../../manifest/mod.ts';
import type { Release } from '../workloads/core/release.ts';
import type { LiveChild } from './components.ts';
import { type Identities, waitsForIdentity } from './identities.ts';
import { findSecurityPatch, isLeavingSet } from './leaving-sets.ts';

export interface Observed {
  /** Undefined when the spec is invalid. */
  readonly manifest: RocketMQCluster | undefined;
  readonly isPaused: boolean;
  readonly isDeleting: boolean;
  readonly hasFinalizer: boolean;
  readonly children: readonly LiveChild[];
  /** Names, as `kind/name`, of components that have another owner. */
  readonly foreign: readonly string[];
  /** The version of components for which the spec names none. */
  readonly version: string;
  /** Whether the cluster waits for its turn to upgrade. `version` is then only for new components. */
  readonly keepsVersions?: boolean;
  readonly lacksServerSecret?: boolean | undefined;
  /** The component that may now update its pods to the templates of a new operator version. */
  readonly renewed?: LiveChild | undefined;
}

export type ClusterAction =
  | { readonly kind: 'AddFinalizer' }
  | { readonly kind: 'DropFinalizer' }
  | {
      readonly kind: 'Apply';
      readonly child: Child;
      readonly isNew: boolean;
      /** The new version, when it changes. */
      readonly upgradeTo: string | undefined;
    }
  | { readonly kind: 'GiveTurn'; readonly child: LiveChild }
  | { readonly kind: 'PatchSpec'; readonly child: LiveChild; readonly spec: object }
  /** Allows the set to be deleted without a drain. Its messages are lost. */
  | { readonly kind: 'SkipDrain'; readonly child: LiveChild }
  | { readonly kind: 'Remove'; readonly child: LiveChild };

type Apply = ClusterAction & { readonly kind: 'Apply' };

export interface Stalled {
  readonly reason: StalledReason;
  readonly message: string;
}

export interface ClusterPlan {
  readonly actions: readonly ClusterAction[];
  /** `kind/name` of components that still have to be created or upgraded, in their order. */
  readonly waiting: readonly string[];
  /** The component that the `waiting` components wait for, and its status message. */
  readonly heldBy: string | undefined;
  /** Unwanted broker sets that are kept until another set serves clients. */
  readonly kept: readonly string[];
  readonly stalled: Stalled | undefined;
}

const NOTHING: ClusterPlan = {
  actions: [],
  waiting: [],
  heldBy: undefined,
  kept: [],
  stalled: undefined,
};

export function planCluster(observed: Observed): ClusterPlan {
  const { manifest, foreign, isDeleting, isPaused, hasFinalizer } = observed;
  if (isDeleting) return { ...NOTHING, actions: planTeardown(observed) };
  if (isPaused || manifest === undefined) return NOTHING;
  if (foreign.length > 0) {
    const message = `${foreign.join(', ')} is there and belongs to somebody else`;
    return { ...NOTHING, stalled: { reason: 'ForeignObject', message } };
  }
  const wanted = wantedChildren(manifest, observed);
  const { applies, waiting, heldBy } = planChildren(wanted, observed.children);
  const others = observed.children.filter(({ kind }) => kind !== 'Proxy');
  const removal = planRemovals(manifest, wanted, others);
  const identities = { ...observed, manifest };
  return {
    actions: [
      ...(hasFinalizer ? [] : [{ kind: 'AddFinalizer' } as const]),
      ...applies.map((one) => ({ ...one, child: withoutEarlyIdentity(one.child, identities) })),
      ...planLeavingSets(identities),
      ...(waiting.length === 0 ? planTemplateRollout(observed, applies) : []),
      ...removal.actions,
      ...planProxyRemoval(manifest, observed.children),
    ],
    waiting,
    heldBy,
    kept: removal.kept,
    stalled: removal.stalled,
  };
}

/** The components that the spec describes, in the order in which they are created and upgraded. */
export function wantedChildren(
  cluster: RocketMQCluster,
  observed: Pick<Observed, 'children' | 'keepsVersions' | 'version'>,
): Child[] {
  const keeping = observed.keepsVersions === true ? observed.children : [];
  return childrenOf(cluster).map((child) => {
    const spec = specOf(child);
    const kept = keeping.find((one) => shownChild(one) === childName(child));
    const version = kept?.release.version ?? observed.version;
    const { metadata } = cluster;
    const passed = PASSED_ON.filter((name) => Object.hasOwn(metadata.annotations, name));
    return {
      ...child,
      manifest: {
        ...child.manifest,
        metadata: {
          ...(child.manifest['metadata'] as object),
          annotations: Object.fromEntries(
            passed.map((name) => [name, metadata.annotations[name]] as const),
          ),
        },
        // Always write the version. Otherwise a new operator would upgrade all components at once.
        spec: { version, ...spec, ...(child.kind !== 'Proxy' && storageOf(cluster, spec)) },
      },
    };
  });
}

/** Annotations of the cluster that are passed on to all of its components. */
const PASSED_ON: readonly string[] = [
  annotations.restartedAt.name,
  annotations.skipGates.name,
  annotations.safeDefaults.name,
];

type Spec = Readonly<Record<string, unknown>>;

function specOf({ manifest }: Child): Spec {
  return manifest['spec'] as Spec;
}

/** Applies `deletionPolicy: Delete` to a component's claims, unless its spec says to keep them. */
function storageOf({ spec: { deletionPolicy } }: RocketMQCluster, spec: Spec): Spec {
  const storage = spec['storage'] as Spec | undefined;
  if (deletionPolicy !== 'Delete' || storage?.['ephemeral'] !== undefined) return {};
  const retention = { whenDeleted: 'Delete', ...(storage?.['retention'] as Spec | undefined) };
  return { storage: { ...storage, retention } };
}

export function ownName({ manifest }: Child): string {
  return (manifest['metadata'] as { readonly name: string }).name;
}

export function childName(child: Child): string {
  return `${child.kind}/${ownName(child)}`;
}

export function shownChild({ kind, name }: LiveChild): string {
  return `${kind}/${name}`;
}

function planChildren(
  wanted: readonly Child[],
  live: readonly LiveChild[],
): Pick<ClusterPlan, 'waiting' | 'heldBy'> & { readonly applies: Apply[] } {
  const applies: Apply[] = [];
  const waiting: string[] = [];
  /** The first component that is not settled. All later components wait for it. */
  let heldBy: string | undefined;
  let mayCreate = true;
  for (const child of wanted) {
    const name = childName(child);
    const now = live.find((one) => shownChild(one) === name);
    const step = planChild(child, now, now ? mayUpgrade(now, heldBy, waiting) : mayCreate);
    if (step.apply !== undefined) applies.push(step.apply);
    if (step.isWaiting) waiting.push(name);
    if (!step.isSettled) heldBy ??= `${name}: ${now?.message ?? 'it is being made'}`;
    mayCreate &&= letsCreate(now, step);
  }
  return { applies, waiting, heldBy };
}

/** A stalled component does not wait for earlier ones, because the new version may repair it. */
function mayUpgrade(now: LiveChild, heldBy: string | undefined, waiting: readonly string[]) {
  return heldBy === undefined || (now.stalled !== undefined && waiting.length === 0);
}

/** New components do not wait for a drain: it may take days, and may need the next set or the proxies. */
function letsCreate(now: LiveChild | undefined, { apply, isSettled, isWaiting }: Step): boolean {
  if (now === undefined) return false;
  if (isSettled || isLeavingSet(now)) return true;
  const hasRelease = !isWaiting && apply?.upgradeTo === undefined;
  return hasRelease && now.isReady && now.work?.reason === 'Draining';
}

interface Step {
  readonly apply?: Apply;
  readonly isWaiting: boolean;
  /** Whether the component is up to date and ready, so that the next one may begin. */
  readonly isSettled: boolean;
}

function planChild(child: Child, now: LiveChild | undefined, isFree: boolean): Step {
  if (now === undefined) {
    const apply = { kind: 'Apply', child, isNew: true, upgradeTo: undefined } as const;
    return { ...(isFree ? { apply } : {}), isWaiting: !isFree, isSettled: false };
  }
  // The component is created again once it is gone.
  if (now.isDeleting) return { isWaiting: true, isSettled: false };
  if (hasReleaseOf(child, now)) {
    const apply = { kind: 'Apply', child, isNew: false, upgradeTo: undefined } as const;
    return { apply, isWaiting: false, isSettled: now.isSettled };
  }
  const release = releaseOf(child);
  const upgradeTo = release.image ?? release.version ?? '';
  if (isFree) {
    const apply = { kind: 'Apply', child, isNew: false, upgradeTo } as const;
    return { apply, isWaiting: false, isSettled: false };
  }
  const apply = {
    kind: 'Apply',
    child: withRelease(child, now.release),
    isNew: false,
    upgradeTo: undefined,
  } as const;
  return { apply, isWaiting: true, isSettled: false };
}

function releaseOf(child: Child): Release {
  const { version, image } = specOf(child) as Release;
  return { version, image };
}

/** Whether the spec of the live component has the release that `child` asks for. */
export function hasReleaseOf(child: Child, { release }: LiveChild): boolean {
  const { version, image } = releaseOf(child);
  return version === release.version && image === release.image;
}

function withRelease(child: Child, release: Release): Child {
  const { version: _version, image: _image, ...rest } = specOf(child);
  const kept = Object.entries(release).filter(([, value]) => value !== undefined);
  const spec = { ...Object.fromEntries(kept), ...rest };
  return { ...child, manifest: { ...child.manifest, spec } };
}

function withoutEarlyIdentity(child: Child, identities: Identities): Child {
  const now = identities.children.find((one) => shownChild(one) === childName(child));
  const spec = specOf(child);
  if (!waitsForIdentity(spec, now, identities)) return child;
  const {
    logOnly: _log,
    serversSignIn: _signs,
    serverSecretName: _name,
    ...auth
  } = spec['auth'] as Spec;
  return { ...child, manifest: { ...child.manifest, spec: { ...spec, auth } } };
}

/** Lets a component roll out new pod templates. Not needed in an upgrade, which includes them. */
function planTemplateRollout(
  { renewed }: Observed,
  applies: readonly ClusterAction[],
): ClusterAction[] {
  const isUpgrading = applies.some((one) => one.kind === 'Apply' && one.upgradeTo !== undefined);
  return renewed === undefined || isUpgrading ? [] : [{ kind: 'GiveTurn', child: renewed }];
}

/** Plans changes to leaving sets as patches. An apply could recreate a set that was just deleted. */
function planLeavingSets(identities: Identities): ClusterAction[] {
  return identities.children.filter(isLeavingSet).flatMap((child) => {
    const patch = findSecurityPatch(identities.manifest, child) ?? {};
    const { auth: _auth, ...others } = patch;
    const waits = waitsForIdentity({ ...child.release, ...patch }, child, identities);
    const spec = waits ? others : patch;
    return Object.keys(spec).length === 0 ? [] : [{ kind: 'PatchSpec', child, spec }];
  });
}

/** Removes an unwanted Proxy at once, because proxies hold no messages. */
function planProxyRemoval({ spec }: RocketMQCluster, live: readonly LiveChild[]): ClusterAction[] {
  if (spec.proxy !== undefined) return [];
  return live
    .filter(({ kind, isDeleting }) => kind === 'Proxy' && !isDeleting)
    .map((child) => ({ kind: 'Remove', child }));
}

interface Removals {
  readonly actions: readonly ClusterAction[];
  readonly kept: readonly string[];
  readonly stalled: Stalled | undefined;
}

function planRemovals(
  { spec: { brokerSets, deletionPolicy } }: RocketMQCluster,
  wanted: readonly Child[],
  live: readonly LiveChild[],
): Removals {
  const names = new Set(wanted.map(childName));
  const superfluous = live.filter((child) => !child.isDeleting && !names.has(shownChild(child)));
  const actions = superfluous.map((child) => ({ kind: 'Remove', child }) as const);
  const done = { actions, kept: [], stalled: undefined };
  const isLast = brokerSets.every(({ groups }) => groups === 0);
  if (isLast && deletionPolicy === 'Delete') {
    return { ...done, actions: superfluous.flatMap(removalWithoutDrain) };
  }
  if (actions.length === 0 || deletionPolicy === 'Delete') return done;
  const shown = superfluous.map(shownChild);
  if (isLast) {
    const message = `without ${shown.join(', ')} no broker group would be left, which needs deletionPolicy: Delete`;
    return { actions: [], kept: [], stalled: { reason: 'LastBrokerSet', message } };
  }
  const remaining = live.filter(
    (child) => child.kind === 'BrokerSet' && names.has(shownChild(child)),
  );
  if (remaining.some(({ isReady }) => isReady)) return done;
  return { actions: [], kept: shown, stalled: undefined };
}

/**
 * Broker sets are deleted before name servers, so that clients find the remaining brokers until the
 * end. Nothing is drained, because the whole cluster is deleted.
 */
function planTeardown({ hasFinalizer, children }: Observed): ClusterAction[] {
  if (!hasFinalizer) return [];
  const sets = children.filter(({ kind }) => kind === 'BrokerSet');
  const next = sets.length > 0 ? sets : children;
  if (next.length === 0) return [{ kind: 'DropFinalizer' }];
  return next.flatMap(removalWithoutDrain);
}

/** Deletes a component. A broker set is not drained, because no other set could take over. */
function removalWithoutDrain(child: LiveChild): ClusterAction[] {
  const skips = child.kind === 'BrokerSet' && !drainIsSkipped(child);
  return [
    ...(skips ? [{ kind: 'SkipDrain', child } as const] : []),
    ...(child.isDeleting ? [] : [{ kind: 'Remove', child } as const]),
  ];
}

function drainIsSkipped(child: LiveChild): boolean {
  return child.annotations[annotations.deleteWithoutDrain.name] === 'true';
}
