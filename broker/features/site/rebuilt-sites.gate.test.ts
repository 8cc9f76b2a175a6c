/** One of two sites returns with other disks, in each way that people try, with or without its link. */

import { expect, test } from 'vitest';
import { generationOf } from '../../../protocol/bodies/mod.ts';
import { serversOf } from '../../../test/cluster/running-cluster.ts';
import { type Site } from '../../../test/cluster/spec.ts';
import type { SitePair } from '../../../test/fakes/site-pair.ts';
import { startSites } from '../../../test/fakes/site-pair.ts';
import { byLevel, firstSeed } from '../../../test/levels/level.ts';
import { STORE } from '../../../test/simulation/clusters/servers.ts';
import { Prng } from '../../../test/simulation/core/prng.ts';
import type { Host } from '../../../test/simulation/host.ts';

const BACKUPS = ['backupEndpoint=s3', 'backupId=one', 'backupSchedule=*/2 * * * * *'];
const RESTORE = ['restoreEndpoint=s3', 'restoreCluster=DefaultCluster', 'restoreGroup=a'];
const DISKS = ['empty', 'backup', 'own, older', 'of the other site'] as const;
const SEEDS = byLevel({ quick: 1, gate: 4, search: 200 });

class Story {
  /** What must stay on some disk. */
  bodies: string[] = [];
  haveBothWritten = false;
  readonly pair: SitePair;
  #count = 0;

  constructor(pair: SitePair) {
    this.pair = pair;
  }

  readonly run = (ms: number, until?: () => boolean) => this.pair.simulation.run(ms, until);
  readonly broker = (site: Site) => this.pair.server(`${site}-a`).broker;
  readonly hosts = (site: Site) =>
    [this.pair.server(`${site}-a`), ...serversOf(this.pair, 'controller', site)].map(
      ({ host }) => host,
    ) as [Host, Host];

  readonly isPair = (): boolean => {
    const reports = [this.broker('east'), this.broker('west')].map(({ site }) => site?.report);
    const isReady = reports.every((it) => it?.isElected === true && it.obstacles.length === 0);
    return isReady && reports.filter((it) => it?.isServing).length === 1;
  };

  /** Resolves with whether the site has taken the messages. */
  async send(site: Site, count: number, bytes = 0): Promise<boolean> {
    for (let left = count; left > 0; left--) {
      const body = `message-${this.#count++}!`;
      if ((await this.pair.send(`${site}-a`, body.padEnd(bytes))) === undefined) return false;
      this.bodies.push(body);
    }
    await this.run(300);
    return true;
  }

  async expire(primary: Site): Promise<void> {
    await this.send(primary, 24, 30_000);
    await this.run(12_000);
    for (const { running } of this.pair.servers) {
      running.broker?.store.retention.removeBefore(524_288, true);
    }
    this.bodies = [];
  }

  rebuild(site: Site, settings: string[], disks: ReturnType<Host['snapshot']>[] = []): void {
    for (const [at, host] of this.hosts(site).entries()) {
      host.kill();
      host.replaceDisk(disks[at]);
    }
    this.hosts(site)[1].restart();
    this.pair.startBroker(site, 'a', settings);
  }

  async promote(site: Site): Promise<void> {
    const generation = generationOf(this.broker(site).replication.core.epoch);
    const { direct } = this.pair.connect(site);
    await this.pair.simulation.settle(direct.site.promote(`${site}-a:10911`, generation));
  }

  findMissing(): string[] {
    const files = [this.hosts('east')[0], this.hosts('west')[0]].flatMap((host) =>
      host
        .filesIn(STORE)
        .filter((path) => /commitlog|gantry-lost|gantry-cut/.test(path))
        .map((path) => host.readFile(path)),
    );
    return this.bodies.filter((body) => !files.some((file) => file.includes(body)));
  }

  hasOneLog(): boolean {
    const [east, west] = [this.broker('east').store, this.broker('west').store];
    const starts = east.rawLog.fileStarts
      .flatMap((file) => east.rawLog.recordStarts(file))
      .filter((offset) => offset >= west.minOffset && offset < west.writtenEnd);
    const isSame = (offset: number) =>
      west.rawLog.findRecord(offset)?.equals(east.rawLog.findRecord(offset) as Buffer) === true;
    return starts.length > 0 && starts.every(isSame);
  }
}

function draw(seed: number) {
  const prng = new Prng(seed);
  const disks = DISKS[seed % DISKS.length];
  const [primary, victim] = [0, 1].map(() => prng.pick(['east', 'west'])) as [Site, Site];
  const [isAged, isCutOff, isPromoted] = [0, 1, 2].map(() => prng.chance(1, 2));
  // Without this option, a broker with the store of the other site does not start.
  const asStandby = disks === 'of the other site' || prng.chance(1, 3);
  const other: Site = victim === 'east' ? 'west' : 'east';
  const sizes = { restarts: prng.below(3), sends: prng.pick([1, 30]) };
  return { seed, disks, primary, victim, other, isAged, isCutOff, isPromoted, asStandby, ...sizes };
}

/** Ends when the victim has run with its new disks for a while. */
async function tell(plan: ReturnType<typeof draw>): Promise<Story> {
  const { disks, other, primary, victim } = plan;
  const story = new Story(await startSites());
  const { pair } = story;
  if (disks === 'backup') pair.startBroker('east', 'a', BACKUPS);
  await story.run(2000);
  await story.send('east', 3);
  await story.run(5000);
  const older = story.hosts(disks === 'own, older' ? victim : other).map((it) => it.snapshot());
  pair.startBroker('east', 'a');
  await story.run(3000);
  if (primary === 'west') await pair.switchTo('west');
  if (plan.isAged) await story.expire(primary);
  await story.send(primary, 10);
  await story.run(2000);

  if (plan.isCutOff) pair.simulation.network.partition('east-a', 'west-a');
  const settings = [`startAsStandby=${plan.asStandby}`, ...(disks === 'backup' ? RESTORE : [])];
  const kept = { empty: 0, backup: 0, 'own, older': 2, 'of the other site': 1 }[disks ?? 'empty'];
  story.rebuild(victim, settings, older.slice(0, kept));
  if (plan.isPromoted) await story.promote(other);
  for (let start = 0; start <= plan.restarts; start++) {
    if (start > 0) pair.startBroker(victim, 'a', settings);
    await story.run(7000);
    const writes = [await story.send(victim, plan.sends), await story.send(other, 1)];
    story.haveBothWritten ||= !writes.includes(false);
  }
  return story;
}

/** The restored primary repeats the standby's epochs, so only the ends of the logs differ. */
const SIMILAR_LOGS = draw(48_415_381);

test.each([...Array.from({ length: SEEDS }, (_, at) => draw(firstSeed + at)), SIMILAR_LOGS])(
  'no message is dropped, and the sites have one log or say why not: %j',
  async (plan) => {
    const { other, victim } = plan;
    const story = await tell(plan);
    story.pair.simulation.network.heal();
    await story.run(15_000);
    expect(story.findMissing()).toEqual([]);
    const canKnow = plan.asStandby || plan.isCutOff === false;
    expect(canKnow && story.haveBothWritten).toBe(false);
    const problems = [victim, other].map((site) => story.broker(site).site?.status.problem).join();
    const mustHeal = canKnow && (plan.primary === other || plan.isPromoted === true);
    expect(story.isPair() ? 'healed' : problems).toMatch(
      mustHeal ? /healed/ : /healed|empty stores|site promote/,
    );
    if (!story.isPair()) {
      story.rebuild(victim, ['startAsStandby=true']);
      await story.promote(other);
      await story.run(20_000);
    }
    expect(story.isPair()).toBe(true);
    expect(story.hasOneLog()).toBe(true);
  },
);

test('a standby that starts from a backup copies only what came later, and can take over', async () => {
  const story = new Story(await startSites({ east: BACKUPS }));
  await story.send('east', 30, 30_000);
  await story.run(5000);
  story.pair.startBroker('east', 'a', ['backupEndpoint=']);
  await story.run(2000);
  await story.send('east', 5);
  // At this rate, the whole log would take a minute.
  story.rebuild('west', [...RESTORE, 'otherSiteBytesPerSecond=15000']);
  await story.run(10_000);
  await story.pair.switchTo('west');
  expect(await story.pair.send('west-a')).toBe(35);
  expect(story.hasOneLog()).toBe(true);
});

test.each([false, true])(
  'a standby gets a record from the primary that none of its brokers has intact; closed: %j',
  async (isClosed) => {
    const story = new Story(await startSites({ isClosed }));
    const { pair } = story;
    await story.send('east', 5, 1000);
    await story.run(35_000);
    const [host] = story.hosts('west');
    host.kill();
    const [path = ''] = host.filesIn(`${STORE}/commitlog`);
    host.flipBit(path, host.readFile(path).indexOf('message-2!'));
    pair.startBroker('west', 'a');
    pair.startBroker('west', 'a2', ['brokerName=a', 'otherSiteAddr=east-a:10911']);
    await story.run(15_000);
    const copy = pair.server('west-a2').host.readFile(path);
    expect([copy.includes('message-2!'), copy.includes('message-4!')]).toEqual([true, true]);
  },
);

test.each([
  { hasJournal: true, restarts: false },
  { hasJournal: true, restarts: true },
  { hasJournal: false, restarts: false },
])('a standby that is promoted in its first copy serves what it has: %j', async (plan) => {
  const story = new Story(await startSites());
  const { pair } = story;
  if (!plan.hasJournal) {
    for (const host of story.hosts('west')) host.kill();
    story.rebuild('east', []);
    await story.run(5000);
  }
  const client = pair.clientOf('east-a');
  const group = Buffer.from(JSON.stringify({ groupName: 'billing', retryMaxTimes: 3 }));
  await pair.simulation.settle(client.ask('UPDATE_AND_CREATE_SUBSCRIPTIONGROUP', {}, group));
  await story.send('east', 40, 30_000);
  story.rebuild('west', ['otherSiteBytesPerSecond=50000']);
  await story.run(8000);
  for (const host of story.hosts('east')) host.kill();
  if (plan.restarts) pair.startBroker('west', 'a');
  await story.run(6000);
  expect(story.broker('west').site?.report.completeUntilMs).toBeUndefined();
  await story.promote('west');
  const west = pair.clientOf('west-a');
  const groups = await pair.simulation.settle(west.ask('GET_ALL_SUBSCRIPTIONGROUP_CONFIG', {}));
  expect(String(groups?.body).includes('"billing"')).toBe(plan.hasJournal);
  const pulled = await pair.simulation.settle(west.pull('orders', 0));
  expect(String(pulled?.body)).toContain('message-0!');
});
