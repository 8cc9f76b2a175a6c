/** What a seed draws from the tables: some features, and some faults with what overlaps them. */
import { Prng, shuffled } from '../core/prng.ts';
import { type FaultName, faults } from './faults/faults.ts';
import { type OverlapName, overlaps } from './faults/overlaps.ts';
import { siteFaults } from './faults/sites.ts';
import { type FeatureName, featureNames, features } from './features.ts';
import { existsIn, type ModeName } from './modes.ts';

/** Most lives are short, because many of them find more than a few long ones. */
const FAULTS = 2;
const LONG_LIFE = { oneIn: 10, moreFaults: 3 };
const OVERLAP_ONE_IN = 3;
const FEATURE_ONE_IN = 5;
/** It needs an earlier version, so it comes last: the rest of a life is the same without one. */
export const ROLLBACK = 'rolled back and upgraded again';
const ROLLBACK_ONE_IN = 20;

export interface Step {
  readonly fault: FaultName;
  readonly overlap?: OverlapName | undefined;
  readonly isAtStandby?: boolean | undefined;
}

export const atStandby = (name: string): string => `${name}, at the standby`;

export function faultsOf(mode: ModeName): FaultName[] {
  const names = Object.keys(faults) as FaultName[];
  return names.filter(
    (name) => name !== ROLLBACK && !(name in siteFaults) && existsIn(mode, faults[name]),
  );
}

export function featuresOf(mode: ModeName): FeatureName[] {
  return featureNames.filter((name) => existsIn(mode, features[name]));
}

/** So many seeds, from 1 on, deal out all faults of the mode. The next round has another order. */
export function seedsARound(mode: ModeName): number {
  return Math.ceil(faultsOf(mode).length / FAULTS);
}

export function drawSteps(seed: number, first: ModeName, hasEarlier: boolean): Step[] {
  const prng = new Prng(seed).stream(`faults of ${first}`);
  const round = Math.floor((seed - 1) / seedsARound(first));
  const place = ((seed - 1) % seedsARound(first)) * FAULTS;
  const dealt = shuffled(new Prng(round), faultsOf(first)).slice(place, place + FAULTS);
  const length = FAULTS + (prng.chance(1, LONG_LIFE.oneIn) ? LONG_LIFE.moreFaults : 0);
  const steps: Step[] = [];
  for (let mode = first; steps.length < length;) {
    const next = dealt.shift();
    const fault = next && existsIn(mode, faults[next]) ? next : prng.pick(faultsOf(mode));
    const overlap = prng.pick(Object.keys(overlaps) as OverlapName[]);
    steps.push({ fault, overlap: prng.chance(1, OVERLAP_ONE_IN) ? overlap : undefined });
    mode = faults[fault].convertsTo ?? mode;
  }
  const bars = ({ fault }: Step) =>
    faults[fault].leavesDamage ?? faults[fault].requires?.includes('tiered storage');
  const canRollBack = hasEarlier && existsIn(first, faults[ROLLBACK]) && !steps.some(bars);
  return canRollBack && prng.chance(1, ROLLBACK_ONE_IN) ? [...steps, { fault: ROLLBACK }] : steps;
}

export function drawFeatures(seed: number, mode: ModeName, steps: readonly Step[]): FeatureName[] {
  const invited = steps.flatMap(({ fault }) => faults[fault].invites ?? []);
  const rollsBack = steps.some(({ fault }) => fault === ROLLBACK);
  const drawn = featuresOf(mode).filter((name) => {
    // An earlier version cannot read the bucket.
    if (rollsBack && name === 'tiered storage') return false;
    // With a stream for each, a new row does not change the others.
    const prng = new Prng(seed).stream(`${name} in ${mode}`);
    const isInvited = prng.chance(1, 2) && invited.includes(name);
    return prng.chance(1, features[name].oneIn ?? FEATURE_ONE_IN) || isInvited;
  });
  const hasKeys = drawn.includes('encryption') || drawn.includes('password keys');
  if (hasKeys && seed % 2 === 0) drawn.push('backups');
  // An acting master needs something to pass on.
  return drawn.includes('acting master') ? [...drawn, 'delayed'] : drawn;
}
