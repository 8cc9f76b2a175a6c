/**
 * How far the upgrade of a cluster is. Pure.
 *
 * Invariant: an upgrade ends only when every component has the wanted release in all its pods. That
 * is read from the components. A plan without actions proves nothing: it may be paused or stalled.
 */
import type { ClusterStatus, RocketMQCluster } from '../../../manifest/mod.ts';
import type { LiveChild } from '../components.ts';
import {
  type ClusterPlan,
  childName,
  hasReleaseOf,
  type Observed,
  shownChild,
  wantedChildren,
} from '../plan.ts';

type Upgrade = ClusterStatus['upgrade'];

export function upgradeOf(observed: Observed, plan: ClusterPlan, before: ClusterStatus): Upgrade {
  const { manifest, isDeleting, version } = observed;
  if (isDeleting) return undefined;
  if (manifest === undefined) return before.upgrade;
  const step = findStep({ ...observed, manifest }, plan, before.upgrade !== undefined);
  if (step === undefined) return undefined;
  const from = before.upgrade?.from ?? before.version;
  const to = manifest.spec.image ?? manifest.spec.version ?? version;
  return { ...(from === undefined ? {} : { from }), to, step };
}

/** What the components run after an upgrade. They differ if some name their own release. */
export function describeReleases(children: readonly LiveChild[]): string {
  const shown = ({ release }: LiveChild) => release.image ?? release.version;
  const [only, ...others] = new Set(children.map(shown));
  if (others.length === 0) return `Every component runs ${only}`;
  return children.map((child) => `${shownChild(child)} runs ${shown(child)}`).join(', ');
}

/** An upgrade begins when a component gets another release, or is next to get one. */
function findStep(
  observed: Observed & { readonly manifest: RocketMQCluster },
  { actions, waiting }: ClusterPlan,
  isUnderWay: boolean,
): string | undefined {
  for (const action of actions) {
    if (action.kind === 'Apply' && action.upgradeTo !== undefined) return childName(action.child);
  }
  const wanted = wantedChildren(observed.manifest, observed);
  const behind = observed.children.filter(
    (now) => !wanted.some((one) => childName(one) === shownChild(now) && hasReleaseOf(one, now)),
  );
  const isNext = behind.some((one) => !one.isDeleting && waiting.includes(shownChild(one)));
  if (!isNext && !isUnderWay) return undefined;
  const unfinished = observed.children.find((one) => !one.isSettled || behind.includes(one));
  return unfinished && shownChild(unfinished);
}
