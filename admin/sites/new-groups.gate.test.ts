/** A broker group is added while the two sites cannot reach each other, in each way that people try. */

import { expect, test } from 'vitest';
import { type Site } from '../../test/cluster/spec.ts';
import type { SitePair } from '../../test/fakes/site-pair.ts';
import { startSites } from '../../test/fakes/site-pair.ts';
import { byLevel } from '../../test/levels/level.ts';
import { STORE } from '../../test/simulation/clusters/servers.ts';
import type { Host } from '../../test/simulation/host.ts';
import { readLosses, resendLoss } from './lost-messages.ts';
import { applyPromotion, previewPromotion } from './take-over.ts';

const OTHER = { east: 'west', west: 'east' } as const;
const NEW = 'b';

/** When the standby gets the group, whether its files say that it is the standby, and what is frozen then. */
const AT_STANDBY: readonly {
  when: string;
  asStandby: boolean;
  down?: string;
  isLinked?: boolean;
}[] = [
  { when: 'after', asStandby: false },
  { when: 'before', asStandby: true },
  { when: 'before', asStandby: false },
  { when: 'after', asStandby: true },
  { when: 'after', asStandby: false, down: 'a' },
  { when: 'after', asStandby: false, down: 'names' },
  { when: 'after', asStandby: false, isLinked: true },
];

const PLANS = [0, 1, 2].flatMap((switchovers) =>
  [2, 1].flatMap((brokers) => AT_STANDBY.map((way) => ({ switchovers, brokers, ...way }))),
);
const EVERY = byLevel({ quick: 20, gate: 12, release: 1 });

function addGroup(pair: SitePair, site: Site, brokers: number, asStandby: boolean): void {
  const names = [NEW, `${NEW}2`].slice(0, brokers);
  for (const name of names) {
    pair.startBroker(site, name, [
      `brokerName=${NEW}`,
      `otherSiteAddr=${names.map((other) => `${OTHER[site]}-${other}:10911`).join(';')}`,
      `startAsStandby=${asStandby}`,
      `minInSyncReplicas=${brokers}`,
      'allAckInSyncStateSet=true',
    ]);
  }
}

/** Cuts the brokers that exist by now. */
function cutLink(pair: SitePair, names: readonly string[] = ['a', NEW, `${NEW}2`]): void {
  const brokersOf = (site: Site) =>
    pair.servers.filter(({ name }) => names.some((one) => name === `${site}-${one}`));
  for (const one of brokersOf('east')) {
    for (const other of brokersOf('west')) pair.cut(one.name, other.name);
  }
}

function findMaster(pair: SitePair, site: Site): string | undefined {
  return newBrokersOf(pair, site).find(({ running }) => running.broker?.role.isMaster)?.name;
}

function newBrokersOf({ servers }: SitePair, site: Site) {
  return servers.filter(({ name }) => name.startsWith(`${site}-${NEW}`));
}

/** Resolves with whether the site has taken the message. */
async function send(pair: SitePair, site: Site, body: string): Promise<boolean> {
  const master = findMaster(pair, site);
  return master !== undefined && (await pair.send(master, body)) !== undefined;
}

async function promote(pair: SitePair, site: Site): Promise<void> {
  const connection = pair.connect(site);
  const preview = await pair.simulation.settle(previewPromotion(connection));
  await pair.simulation.settle(applyPromotion(connection, preview));
}

/** Resolves with the primary. */
async function switchOften(pair: SitePair, count: number): Promise<Site> {
  let primary: Site = 'east';
  for (let left = count; left > 0; left--) {
    primary = OTHER[primary];
    await pair.switchTo(primary);
    await pair.simulation.run(3000);
  }
  return primary;
}

/** The other group of the former primary becomes the standby while its new group is down. */
async function linkWithoutNewGroup(pair: SitePair, former: Site) {
  const { simulation } = pair;
  for (const broker of newBrokersOf(pair, former)) broker.kill();
  await simulation.run(65_000);
  simulation.network.heal();
  await simulation.run(5000);
}

function countIn(host: Host | undefined, text: string): number {
  const files = host?.filesIn(`${STORE}/commitlog`).map((path) => host.readFile(path)) ?? [];
  return Buffer.concat(files).toString('latin1').split(text).length - 1;
}

test.each(PLANS.filter((_, at) => at % EVERY === 0))(
  'a group that both sites create ends with one primary, which has the messages of both: %j',
  async ({ asStandby, brokers, down, isLinked, switchovers, when }) => {
    const pair = await startSites();
    const { simulation } = pair;
    const former = await switchOften(pair, switchovers);
    const promoted = OTHER[former];
    cutLink(pair);
    await simulation.run(4000);
    addGroup(pair, former, brokers, false);
    if (when === 'before') addGroup(pair, promoted, brokers, asStandby);
    cutLink(pair);
    await simulation.run(8000);
    expect(await send(pair, former, 'of-the-former!')).toBe(true);
    expect(await send(pair, promoted, 'too-early!')).toBe(false);

    await promote(pair, promoted);
    if (isLinked === true) await linkWithoutNewGroup(pair, former);
    const absent = pair.servers.find(({ name }) => name === `${promoted}-${down}`);
    absent?.host.pause(9000);
    if (when === 'after') addGroup(pair, promoted, brokers, asStandby);
    if (isLinked !== true) cutLink(pair);
    await simulation.run(absent ? 20_000 : 8000);
    if (when === 'after' && asStandby) await promote(pair, promoted);
    expect(await send(pair, promoted, 'of-the-promoted!')).toBe(true);

    pair.start();
    simulation.network.heal();
    await simulation.run(5000);
    expect(await send(pair, former, 'too-late!')).toBe(false);
    await simulation.run(15_000);
    const connection = pair.connect(former);
    for (const loss of (await simulation.settle(readLosses(connection))).losses) {
      expect((await simulation.settle(resendLoss(connection, loss))).problems).toEqual([]);
    }
    await simulation.run(1000);
    await pair.switchTo(former);
    const master = pair.server(findMaster(pair, former) ?? '').host;
    expect([countIn(master, 'of-the-former!'), countIn(master, 'of-the-promoted!')]).toEqual([
      1, 1,
    ]);
  },
);

test.each([[['a', NEW]], [[NEW]]])(
  'a group that has lost all disks does not begin again while the other site has it; cut off: %j',
  async (cut) => {
    const pair = await startSites({ groups: ['a', NEW] });
    await pair.send('east-b');
    await pair.simulation.run(5000);
    cutLink(pair, cut);
    for (const name of ['east-b', 'controller0']) {
      pair.server(name).kill();
      pair.server(name).host.replaceDisk();
    }
    pair.server('controller0').restart();
    await pair.simulation.run(8000);
    pair.startBroker('east', NEW);
    await pair.simulation.run(15_000);
    expect(await pair.send('east-a')).toBe(0);
    expect(await pair.send('east-b')).toBeUndefined();
    expect(pair.server('east-b').running.broker?.site?.status.problem).toMatch(/it has this group/);
  },
);
