/** What a seed draws for a life with two sites: faults for both and between them, and their sizes. */
import { Prng, shuffled } from '../core/prng.ts';
import { CONTROLLERS } from './faults/fault.ts';
import { type FaultName, faults } from './faults/faults.ts';
import { siteFaults } from './faults/sites.ts';
import { type FeatureName, features } from './features.ts';
import { drawSteps, type Step } from './plan.ts';
import { FULL_SITE, type Layout, type SiteSize } from './two-sites.ts';

export const SITE_FAULTS = Object.keys(siteFaults) as FaultName[];
/** Each server costs processor time. So in the other lives, a site is only as large as its faults need. */
const FULL_ONE_IN = 5;

/** Faults of two sites, and as many of one group, each at the primary or at the standby. */
export function drawSiteSteps(seed: number): Step[] {
  const prng = new Prng(seed).stream('faults of two sites');
  const ofGroup = drawSteps(seed, 'controllers', false)
    .slice(1)
    .map((step) => ({ ...step, isAtStandby: prng.chance(1, 2) && !faults[step.fault].hasClients }));
  const dealt = SITE_FAULTS[(seed - 1) % SITE_FAULTS.length] as FaultName;
  const ofSites = ofGroup.map((_, at) => ({ fault: at === 0 ? dealt : prng.pick(SITE_FAULTS) }));
  return withLastSwitchover(shuffled<Step>(prng, [...ofGroup, ...ofSites]));
}

/** Clients see what a fault has done to the standby only when that serves. */
export function withLastSwitchover(steps: readonly Step[]): Step[] {
  const last = steps.findLast((step) => step.isAtStandby === true || faults[step.fault].swapsSites);
  return last?.isAtStandby === true ? [...steps, { fault: 'switchover' }] : [...steps];
}

export function drawLayout(
  seed: number,
  steps: readonly Step[],
  names: readonly FeatureName[],
): Layout {
  const prng = new Prng(seed).stream('layout');
  const isFull = prng.chance(1, FULL_ONE_IN);
  const counts = names.some((name) => features[name].needsReplica) ? [2] : [1, 1, 2];
  const draw = (): { -readonly [Key in keyof SiteSize]: number } =>
    isFull ? { ...FULL_SITE } : { brokers: prng.pick(counts), controllers: 1 };
  const [east, west] = [draw(), draw()];
  let [primary, standby] = [east, west];
  for (const { fault, isAtStandby } of steps) {
    const { fitsAnySize, only, swapsSites } = faults[fault];
    const struck = isAtStandby === true ? standby : primary;
    if (!fitsAnySize) struck.brokers = FULL_SITE.brokers;
    if (only === CONTROLLERS) struck.controllers = FULL_SITE.controllers;
    if (swapsSites) [primary, standby] = [standby, primary];
  }
  const grows = steps.some(({ fault }) => fault === 'five brokers in a ring, then three again');
  return {
    east,
    west,
    isStandbyLate: prng.chance(1, 3),
    namesAllMachines: prng.chance(1, 8) || grows,
    roundTripMs: prng.pick([0, 0, 10, 50]),
  };
}
