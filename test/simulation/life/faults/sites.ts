/** What happens between two sites, and at the standby. Each fault leaves the primary as the cluster. */

import { signing } from '../../../../network/remoting/mod.ts';
import { generationOf } from '../../../../protocol/bodies/mod.ts';
import { assert } from '../../../../runtime/mod.ts';
import { Violation } from '../../checks/violation.ts';
import { STORE } from '../../clusters/servers.ts';
import { injectFaults } from '../../faults/fault-injector.ts';
import type { Host } from '../../host.ts';
import { GroupClient } from '../group-client.ts';
import { BackupModel } from '../models/backup-model.ts';
import { streams } from '../models/streams.ts';
import { TwoSites } from '../two-sites.ts';
import type { World } from '../world.ts';
import { readAhead } from './consumer-ahead.ts';
import { type Fault, type Faults, separate, servers, wait } from './fault.ts';
import { listLostKeys } from './lost-messages.ts';
import { strikePromotion } from './promotion-steps.ts';
import { rebuildStandby } from './rebuilt-standby.ts';
import {
  finishSwitchover,
  type SwitchStep,
  strikeSwitchover,
  switchSteps,
} from './switch-steps.ts';
import { loseTieredTail } from './tiered-tail.ts';

/** For both sites, if all their servers run. */
const SWITCH_MS = 2000;

export const siteFaults = {
  switchover: swapping(1, (sites) => switchOver(sites)),

  'switchovers there and back': withSites(4, async (sites, { requireService }) => {
    for (let count = 0; count < 4; count++) {
      await switchOver(sites);
      await requireService();
    }
  }),

  ...faultsAtSteps(),

  'a switchover is cancelled': withSites(3, async (sites) => {
    const { generation, standby } = sites;
    await stepDown(sites, generation);
    await wait(sites, 1, 300);
    // If it is too late to cancel, this is the way back.
    await stepDown(sites, generation + 1, standby.brokers);
  }),

  'the standby is lost during a switchover': withSites(3, async (sites, { requireService }) => {
    const { generation } = sites;
    await stepDown(sites, generation);
    await wait(sites, 1, 500);
    for (const host of servers(sites.standby)) host.kill();
    await promote(sites, sites.brokers, generation + 2);
    await requireService();
  }),

  'two primaries meet': withSites(4, async (sites, world) => {
    const lost = await splitAndPromote(sites, world, () => undefined);
    await failBack(sites, lost);
  }),

  'servers fail during a promotion': withSites(6, async (sites, world) => {
    const next = sites.generation + 1;
    await failBack(sites, await splitAndPromote(sites, world, () => strikePromotion(sites, next)));
  }),

  'brokers fail while two primaries meet': withSites(6, async (sites, world) => {
    const { master, simulation } = sites;
    const lost = await splitAndPromote(sites, world, () => undefined);
    const former = sites.brokerOn(master);
    const end = sites.endOf(master);
    const moments = [() => former?.role.isMaster !== true, () => sites.endOf(master) < end];
    sites.endFaults();
    await simulation.run(4000, simulation.prng.pick(moments));
    await wait(sites, 0, simulation.prng.pick([0, 10, 300]));
    const victims = simulation.prng.pick([[master], sites.standby.brokers, [sites.master]]);
    // The cut of a long tail freezes a broker.
    const isFrozen = simulation.prng.chance(1, 3);
    for (const host of victims) {
      if (isFrozen) host.pause(simulation.prng.between(500, 3000));
      else host.kill();
    }
    if (!isFrozen && simulation.prng.chance(1, 2)) victims[0]?.crash();
    await wait(sites, 1, 1000);
    await sites.thaw();
    await failBack(sites, lost);
  }),

  'promotions there and back, and there again': swapping(6, async (sites, world) => {
    for (let count = 0; count < 3; count++) {
      await rejoin(sites, await splitAndPromote(sites, world, () => undefined));
    }
  }),

  'the primary is lost, and returns': withSites(4, async (sites, world) => {
    const former = servers(sites);
    const lost = await splitAndPromote(sites, world, () => {
      for (const host of former) host.kill();
    });
    for (const host of former) host.restart();
    const isWriting = (): boolean => former.some((host) => sites.brokerOn(host)?.role.isMaster);
    await sites.simulation.run(6000, isWriting);
    if (isWriting()) throw new Violation('a restarted primary writes without asking its standby');
    await failBack(sites, lost);
  }),

  'a promotion loses a tail that has left the disks, which is sent again': {
    ...swapping(4, resendTieredTail),
    sleepsOften: true,
    requires: ['tiered storage'],
  },

  'the master is killed while the standby is down': {
    ...withSites(1, async (sites, world) => {
      for (const host of servers(sites.standby)) host.crash();
      await wait(sites, 1, 4000);
      sites.master.kill();
      await world.requireService();
    }),
    fitsAnySize: false,
  },

  'many faults at the standby': swapping(1, async (sites) => {
    await injectFaults({
      simulation: sites.simulation,
      hosts: servers(sites.standby),
      clients: [],
      always: ['kill'],
      sometimes: ['pause', 'partition', 'isolation', 'slow disk'],
      durationMs: 4000,
    });
    await sites.thaw();
    await switchOver(sites);
  }),

  'the standby loses disks': swapping(1, async (sites) => {
    const { brokers, controllers } = sites.standby;
    const elected = [sites.standby.master];
    // Controllers that know a group wait for a person if all its brokers are empty.
    const choices = [controllers, [...brokers, ...controllers]];
    if (brokers.length > 1) choices.push(elected);
    for (const host of sites.simulation.prng.pick(choices)) {
      host.kill();
      host.replaceDisk();
    }
    await switchOver(sites);
  }),

  'the standby is rebuilt from a backup or a copy': {
    ...swapping(1, async (sites, world) => {
      await rebuildStandby(sites, world);
      await switchOver(sites);
    }),
    invites: ['backups'],
  },

  'the standby is away past the retention': swapping(3, async (sites, { expire }) => {
    const { brokers } = sites.standby;
    const end = Math.max(...brokers.map((host) => sites.endOf(host)));
    for (const host of brokers) host.kill();
    await expire(sites.brokers);
    const hasGap = (sites.brokerOn(sites.master)?.store.minOffset ?? 0) > end;
    await sites.healBoth();
    const missed = sites.brokerOn(sites.standby.master)?.site?.status.missed;
    if (hasGap && !missed) throw new Violation('the standby does not say what it has missed');
    await switchOver(sites);
  }),
} as const satisfies Faults;

function withSites(elections: number, run: (sites: TwoSites, world: World) => Promise<void>) {
  return {
    elections,
    fitsAnySize: true,
    async run(world) {
      assert(world.cluster instanceof TwoSites, 'a life with two sites');
      await run(world.cluster, world);
      await world.cluster.healBoth();
    },
  } satisfies Fault;
}

function swapping(...row: Parameters<typeof withSites>): Fault {
  return { ...withSites(...row), swapsSites: true };
}

function faultsAtSteps() {
  const rows = (Object.keys(switchSteps) as SwitchStep[]).map((step) => [
    `servers fail in a switchover when ${step}`,
    swapping(5, async (sites) => {
      await strikeSwitchover(sites, step);
      sites.endFaults();
      await finishSwitchover(sites);
    }),
  ]);
  return Object.fromEntries(rows) as Record<
    `servers fail in a switchover when ${SwitchStep}`,
    Fault
  >;
}

async function switchOver(sites: TwoSites): Promise<void> {
  await sites.healBoth();
  await stepDown(sites, sites.generation);
  sites.swap();
  const isServing = (): boolean => sites.findReport(sites.brokers)?.isServing === true;
  await sites.require('the standby takes over', isServing, SWITCH_MS);
}

function stepDown(sites: TwoSites, generation: number, hosts = sites.brokers): Promise<void> {
  return sites.require('the site steps down', async () => {
    await sites.change('SWITCH_SITE', hosts, generation);
    return generationOf(sites.findReport(hosts)?.epoch ?? -1) > generation;
  });
}

function promote(sites: TwoSites, hosts: readonly Host[], generation: number): Promise<void> {
  sites.hasForked = true;
  return sites.require('the site is promoted', () =>
    sites.change('PROMOTE_SITE', hosts, generation),
  );
}

/**
 * The models allow no loss, so their clients leave first. Another client stays, and changes their topics
 * at the former primary. Resolves with the messages that only that site has.
 */
async function splitAndPromote(sites: TwoSites, world: World, strike: () => unknown) {
  const { brokers, generation, simulation, standby } = sites;
  const { stage } = world;
  const runtime = signing(sites.addHost(`stray${generation}`).boot(), sites.admin);
  const stray = new GroupClient(runtime, () => brokers.map(({ name }) => `${name}:10911`));
  const acknowledged: { body: string; atMs: number }[] = [];
  const send = async (topic: string, properties = ''): Promise<void> => {
    const body = `stray-${generation}-${acknowledged.length}!`;
    while ((await stray.send(topic, body, `KEYS\u0001${body}\u0002${properties}`)) === undefined);
    acknowledged.push({ body, atMs: runtime.clock.wallMs() });
  };
  const sendSome = async (topic: string, properties?: string): Promise<void> => {
    for (let count = 0; count < 5; count++) {
      await wait(sites, 1, 100);
      await stage.complete('the former primary takes a message', send(topic, properties));
    }
  };
  for (const { name } of brokers) simulation.network.partition('clients', name);
  await wait(sites, 300, 300);
  await sendSome('stray');
  separate(sites, brokers, standby.brokers);
  await sendSome(streams.plain.topic);
  const readOn = await readAhead(world, stray, `ahead${generation}`);
  await sendSome(streams.plain.topic, 'TIMER_DELAY_MS\u00018000\u0002');
  if (simulation.prng.chance(1, 3)) {
    const deletion = stray.change('DELETE_TOPIC_IN_BROKER', { topic: streams.plain.topic });
    await stage.complete('the former primary deletes a topic', deletion);
  }
  const backups = world.models.get('backups');
  if (backups instanceof BackupModel) backups.namesTime = true;
  const completeUntilMs = sites.findReport(standby.brokers)?.completeUntilMs ?? Infinity;
  await strike();
  await promote(sites, standby.brokers, generation + 1);
  sites.swap();
  // A controller may have just started.
  await sites.require('the controllers know the master', () => sites.master.isRunning);
  const lost = acknowledged.filter(({ body }) => !hasText(sites.master, 'commitlog', body));
  const broken = lost.find(({ atMs }) => atMs < completeUntilMs);
  if (broken) {
    throw new Violation(`the standby lacks ${broken.body}, from before its reported time`);
  }
  await world.requireService();
  await readOn();
  await wait(sites, 1, 3000);
  return lost.map(({ body }) => body);
}

function resendTieredTail(sites: TwoSites, world: World): Promise<void> {
  return world.quietly(async () => {
    const { generation, standby } = sites;
    const resend = await loseTieredTail(sites, world);
    await promote(sites, standby.brokers, generation + 1);
    sites.swap();
    await sites.require('the controllers know the master', () => sites.master.isRunning);
    await resend();
  });
}

async function failBack(...split: Parameters<typeof rejoin>): Promise<void> {
  await rejoin(...split);
  await switchOver(split[0]);
}

async function rejoin(sites: TwoSites, lost: readonly string[]): Promise<void> {
  const { brokers } = sites.standby;
  sites.endFaults();
  const hasStopped = (): boolean => !brokers.some((host) => sites.brokerOn(host)?.role.isMaster);
  await sites.require('the former primary stops', hasStopped, 4000);
  await sites.healBoth();
  const kept = await sites.simulation.settle(listLostKeys(sites, brokers));
  const gone = lost.find((body) => !kept.has(body));
  if (gone !== undefined) throw new Violation(`the former primary has not kept ${gone}`);
}

function hasText(host: Host, folder: string, text: string): boolean {
  return host.filesIn(`${STORE}/${folder}`).some((path) => host.readFile(path).includes(text));
}
