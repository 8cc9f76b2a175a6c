/**
 * The life of a replicated group, from one seed and a mode: clients of some features use it all the
 * time, and compare what they see with their models, while it meets some faults.
 */

import { Violation } from '../checks/violation.ts';
import { forbidGlobals } from '../core/forbidden-globals.ts';
import { Cluster, type Version } from './cluster.ts';
import { type FaultName, faults } from './faults/faults.ts';
import { overlaps } from './faults/overlaps.ts';
import { type FeatureName, featureNames, features as featureTable } from './features.ts';
import { GroupChecker } from './group-checker.ts';
import type { Model } from './models/model.ts';
import type { ModeName } from './modes.ts';
import { atStandby, drawFeatures, drawSteps, type Step } from './plan.ts';
import { drawLayout, drawSiteSteps, SITE_FAULTS, withLastSwitchover } from './site-plan.ts';
import { standbyWorld } from './standby-world.ts';
import { type Layout, TwoSites } from './two-sites.ts';
import { World } from './world.ts';

/** Clients are busy for this long from the start of a fault. */
const BUSY_MS = 700;

export interface LifeOptions {
  /** In which the group begins; by default with controllers. */
  readonly mode?: ModeName;
  /** With controllers: the group has a standby. */
  readonly hasSites?: boolean | undefined;
  /** Chosen faults of one group strike the standby. */
  readonly isAtStandby?: boolean | undefined;
  /** Beside plain messages; by default the seed draws them. */
  readonly features?: readonly FeatureName[] | undefined;
  /** Beside those. */
  readonly moreFeatures?: readonly FeatureName[] | undefined;
  /** The servers; by default the present ones. */
  readonly version?: Version | undefined;
  readonly earlier?: Version | undefined;
  /** Gets the whole log. */
  readonly onLine?: ((line: string) => void) | undefined;
}

export interface LifeOutcome {
  /** The first broken promise, after the name of the fault that broke it. */
  readonly violation: string | undefined;
  readonly features: readonly FeatureName[];
  /** The faults before and after which all of these features have worked, each with its mode. */
  readonly survived: readonly (readonly [ModeName, string])[];
  readonly models: ReadonlyMap<FeatureName, Model>;
  readonly elections: number;
  readonly layout: Layout | undefined;
  /** The sentences that servers have logged, and the states of a group with controllers. */
  readonly states: readonly string[];
  readonly fingerprint: string;
  /** The end of the log. */
  readonly lines: readonly string[];
}

/** `chosen` are the faults; by default the seed draws them. */
export async function liveWholeLife(
  seed: number,
  chosen?: readonly FaultName[],
  options: LifeOptions = {},
): Promise<LifeOutcome> {
  using _ = forbidGlobals();
  const { earlier } = options;
  const steps = planSteps(seed, chosen, options);
  const features = planFeatures(seed, steps, options);
  const layout = options.hasSites ? drawLayout(seed, steps, features) : undefined;
  const cluster = createCluster(seed, layout, options);
  const { history } = cluster.simulation;
  const world = new World(cluster, features, earlier);
  const invariants = createChecker(cluster, options);
  world.stage.invariants = invariants;
  const survived: [ModeName, string][] = [];
  let phase = 'start of the group';
  let violation: string | undefined;
  try {
    history.add(`features: ${features.join(', ')}`);
    await world.begin();
    for (const step of steps) {
      if (world.isTiered && step === (steps[seed % 2] ?? steps[0])) {
        phase = 'the log leaves the disks';
        await leaveToTier(world);
      }
      const names = [step.fault, step.overlap]
        .filter((name) => name !== undefined)
        .map((name) => (step.isAtStandby ? atStandby(name) : name));
      const { modeName } = cluster;
      phase = names.join(' + ');
      await meet(world, step, phase);
      for (const name of names) survived.push([modeName, name]);
    }
    await world.finish();
  } catch (error) {
    violation = `${phase}: ${error instanceof Violation ? error.message : String(error)}`;
    history.add(`${cluster.simulation.nowMs / 1000} ${(error as Error).stack}`);
  }
  const [{ elections }, { models }, { fingerprint, lines }] = [cluster, world, history];
  const states = [...history.sentences.keys(), ...(invariants?.states ?? [])];
  return { violation, features, survived, models, elections, layout, states, fingerprint, lines };
}

function planSteps(seed: number, chosen: readonly FaultName[] | undefined, options: LifeOptions) {
  const { earlier, hasSites, isAtStandby, mode = 'controllers' } = options;
  if (chosen === undefined) {
    return hasSites ? drawSiteSteps(seed) : drawSteps(seed, mode, earlier !== undefined);
  }
  return withLastSwitchover(
    chosen.map((fault) =>
      SITE_FAULTS.includes(fault) || faults[fault].hasClients ? { fault } : { fault, isAtStandby },
    ),
  );
}

function planFeatures(seed: number, steps: readonly Step[], options: LifeOptions): FeatureName[] {
  const { mode = 'controllers', moreFeatures = [] } = options;
  const drawn = options.features ?? drawFeatures(seed, mode, steps);
  const required = steps.flatMap(({ fault }) => faults[fault].requires ?? []);
  const wanted = [...drawn, ...moreFeatures, ...required];
  return featureNames
    .filter((name) => name === 'plain' || wanted.includes(name))
    .filter((name) => !(options.hasSites && featureTable[name].isOfOneSite));
}

function createCluster(seed: number, layout: Layout | undefined, options: LifeOptions): Cluster {
  const { mode = 'controllers', onLine, version } = options;
  const cluster = layout ? new TwoSites(seed, layout, version) : new Cluster(seed, version, []);
  const { history, prng } = cluster.simulation;
  const add = history.add.bind(history);
  history.add = (line) => {
    add(line);
    onLine?.(line);
  };
  cluster.isMetered = true;
  cluster.reliesOnDefaults = true;
  if (mode === 'dledger' && prng.chance(1, 4)) cluster.members = 5;
  if (mode === 'single') cluster.flushDiskType = prng.pick(['ASYNC_FLUSH', 'SYNC_FLUSH']);
  if (layout === undefined) cluster.enter(mode);
  return cluster;
}

/** The invariants read the state of the present servers, at one site. */
function createChecker(cluster: Cluster, options: LifeOptions): GroupChecker | undefined {
  const isChecked = cluster.modeName === 'controllers' && !options.hasSites && !options.version;
  return isChecked ? new GroupChecker(cluster) : undefined;
}

/** From then on, each audit reads from the bucket. */
async function leaveToTier({ cluster, expire }: Pick<World, 'cluster' | 'expire'>): Promise<void> {
  await cluster.heal();
  await expire(cluster.allMachines.filter((host) => cluster.brokerOn(host) !== undefined));
}

async function meet(world: World, step: Step, name: string): Promise<void> {
  const { cluster, stage } = world;
  const { simulation } = cluster;
  const fault = faults[step.fault];
  const overlap = step.overlap && overlaps[step.overlap];
  const leadMs = simulation.prng.between(100, 400);
  stage.keepBusy(leadMs + BUSY_MS);
  await simulation.run(leadMs);
  const sites = cluster instanceof TwoSites ? cluster : undefined;
  await (sites?.healBoth() ?? cluster.heal());
  simulation.history.add(`${simulation.nowMs / 1000} fault: ${name}`);
  const { elections: before, sleeps } = cluster;
  const struck = sites && step.isAtStandby ? standbyWorld(world, sites) : world;
  if (overlap === undefined) await fault.run(struck);
  else await overlap.run(struck, () => fault.run(struck));
  await cluster.heal();
  await world.requireService();
  const elections = cluster.elections - before;
  const allowed = electionsMaxOf(step, cluster.sleeps - sleeps);
  if (elections > allowed) throw new Violation(`${elections} elections, ${allowed} are enough`);
  await sites?.healBoth();
  await world.audit();
  await world.requireWork();
}

function electionsMaxOf({ fault, overlap }: Step, sleeps: number): number {
  const { elections, sleepsOften } = faults[fault];
  return elections + (sleepsOften ? sleeps : 0) + (overlap ? overlaps[overlap].elections : 0);
}
