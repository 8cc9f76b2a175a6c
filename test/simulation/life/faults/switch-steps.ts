/** The steps of a switchover that can be seen from outside, and what may strike right after each. */
import type { Broker } from '../../../../broker/mod.ts';
import { firstEpochOf, generationOf } from '../../../../protocol/bodies/mod.ts';
import { Violation } from '../../checks/violation.ts';
import type { Host } from '../../host.ts';
import type { TwoSites } from '../two-sites.ts';
import { separate, servers, wait } from './fault.ts';

/** With refusals, while a report of the standby is outdated. */
const STEP_MS = 10_000;
const REPEAT_MS = 100;

interface Switch {
  readonly sites: TwoSites;
  /** The elected brokers, and the epochs that their next elections reach. */
  readonly from: Broker;
  readonly to: Broker;
  readonly fromEpoch: number;
  readonly toEpoch: number;
}

/** In their order. */
export const switchSteps = {
  'the primary holds sends back': ({ from }) => from.site?.request !== undefined,
  'the primary asks for an election': ({ from, fromEpoch }) =>
    (from.site?.minEpoch ?? 0) >= fromEpoch,
  'its controllers have elected': ({ fromEpoch, sites }) =>
    (sites.state?.masterEpoch ?? 0) >= fromEpoch,
  'the primary has stepped down': ({ from }) => !from.role.isMaster,
  'the standby knows that': ({ fromEpoch, to }) =>
    (to.site?.other.last?.report.epoch ?? 0) >= fromEpoch,
  'the standby asks for an election': ({ to, toEpoch }) => (to.site?.minEpoch ?? 0) >= toEpoch,
  'the controllers of the standby have elected': ({ sites, toEpoch }) =>
    (sites.standby.state?.masterEpoch ?? 0) >= toEpoch,
  'the standby has a master': ({ to }) => to.role.isMaster,
  'its first record is confirmed': ({ to }) =>
    to.role.isMaster && to.store.confirmOffset > to.replication.inheritedEnd,
  'the former primary copies': ({ from }) => from.replication.follower.link !== undefined,
} as const satisfies Record<string, (change: Switch) => boolean>;

export type SwitchStep = keyof typeof switchSteps;

/** Begins a switchover. Servers fail in the instant after `step`, and up to two more a little later. */
export async function strikeSwitchover(sites: TwoSites, step: SwitchStep): Promise<void> {
  const { prng } = sites.simulation;
  const both = [sites, sites.standby];
  const elected = both.map(({ master }) => master);
  const leaders = both.flatMap(({ leader }) => leader ?? []);
  const all = both.flatMap(servers);
  const pickVictim = (): Host => prng.pick(prng.pick([elected, elected, leaders, all]));
  const strikes = [
    () => pickVictim().kill(),
    () => pickVictim().pause(prng.between(100, 3000)),
    () => {
      const victim = pickVictim();
      separate(sites, [victim], all.toSpliced(all.indexOf(victim), 1));
    },
    () => separate(sites, sites.brokers, sites.standby.brokers),
    () => sites.simulation.network.resetAny(),
  ];
  // A second power cut could destroy all copies of a message.
  const crashes = [
    () => pickVictim().crash(),
    () => pickVictim().kill(),
    () => {
      for (const host of prng.pick([all, ...both.map(servers)])) host.kill();
    },
  ];
  await switchUntil(sites, step);
  sites.simulation.history.add(`${sites.simulation.nowMs / 1000} ${step}`);
  prng.pick(prng.chance(2, 3) ? crashes : strikes)();
  for (let left = prng.below(3); left > 0; left--) {
    await wait(sites, 1, prng.pick([20, 300]));
    prng.pick(strikes)();
  }
  await wait(sites, 1, prng.pick([300, 4000]));
  await sites.thaw();
}

/** The standby may cancel the switchover, so this repeats it. Afterwards the sites are swapped. */
export async function finishSwitchover(sites: TwoSites): Promise<void> {
  const { brokers, standby } = sites;
  await sites.require('the standby takes over', async () => {
    const { epoch = 0, isServing } = sites.findReport(brokers) ?? {};
    if (isServing === true) await sites.change('SWITCH_SITE', brokers, generationOf(epoch));
    return sites.findReport(standby.brokers)?.isServing === true;
  });
  sites.swap();
}

export async function switchUntil(sites: TwoSites, step: SwitchStep): Promise<void> {
  const { generation, simulation, standby } = sites;
  const from = sites.brokerOn(sites.master) as Broker;
  const to = sites.brokerOn(standby.master) as Broker;
  const [fromEpoch, toEpoch] = [firstEpochOf(generation + 2), to.replication.core.epoch + 1];
  const change = { sites, from, to, fromEpoch, toEpoch };
  const isReached = (): boolean => switchSteps[step](change);
  if (isReached()) throw new Violation(`before the switchover, ${step}`);
  for (let passedMs = 0; !isReached(); passedMs += REPEAT_MS) {
    if (passedMs > STEP_MS) throw new Violation(`not within ${STEP_MS} ms: ${step}`);
    if (from.role.isMaster) void sites.change('SWITCH_SITE', sites.brokers, generation);
    await simulation.run(REPEAT_MS, isReached);
  }
}
