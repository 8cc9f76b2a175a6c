/**
 * In a group whose sends need two copies, the master's log is damaged and a replica has a new disk. The
 * master may replace the damage with padding only if that loses no message that another broker has.
 */
import { expect, test } from 'vitest';
import { controllerRequests, decodeRecords } from '../../../protocol/mod.ts';
import { assert } from '../../../runtime/mod.ts';
import { byLevel, firstSeed } from '../../../test/levels/level.ts';
import {
  ASYNC,
  Cluster,
  GROUP,
  LOG_FILE_BYTES,
  ONE_CONTROLLER,
} from '../../../test/simulation/life/cluster.ts';
import { DledgerCluster } from '../../../test/simulation/life/dledger-cluster.ts';
import { GroupClient, pullOf } from '../../../test/simulation/life/group-client.ts';
import { type Host, Prng } from '../../../test/simulation/mod.ts';

interface LogRange {
  readonly from: number;
  readonly end: number;
}

const MESSAGES = 60;
const HEADER_BYTES = 48;

const MODES = {
  controllers: (seed: number) => new Cluster(seed, undefined, ONE_CONTROLLER),
  dledger: (seed: number) => new DledgerCluster(seed),
};

const cases = Array.from({
  length: byLevel({ quick: 1, gate: 1, search: 60 }),
}).flatMap((_, index) =>
  Object.keys(MODES).map((mode) => ({
    mode: mode as keyof typeof MODES,
    seed: firstSeed + index,
  })),
);

/** A group with two epochs in its first log file, and a second file. */
class FilledGroup {
  readonly cluster: Cluster;
  readonly #runtime;

  constructor(cluster: Cluster) {
    this.cluster = cluster;
    this.#runtime = cluster.simulation.host('client').boot();
  }

  get #client(): GroupClient {
    return new GroupClient(this.#runtime, () => [`${this.cluster.master.name}:10911`]);
  }

  /** Returns the places of the messages, and the offset at which the second epoch begins. */
  async fill() {
    const { cluster } = this;
    cluster.grow(3);
    await cluster.heal();
    let boundary = 0;
    for (let count = 0; count < MESSAGES; count++) {
      await this.send(String(count).padEnd(1500, '.'));
      if (count !== MESSAGES / 3) continue;
      boundary = cluster.endOf(cluster.master);
      await this.moveMasterTo(cluster.replicas()[0] as Host);
    }
    await cluster.simulation.run(3000);
    // After a restart, the brokers read the records from their disks.
    for (const host of [...cluster.replicas(), cluster.master]) await cluster.stop(host);
    await cluster.heal();
    const paths = new Map(
      cluster.brokers.map((host) => [host, cluster.brokerOn(host)?.store.rawLog.pathOf(0)]),
    );
    const firstFileOf = (host: Host): string => paths.get(host) ?? '';
    return { boundary, firstFileOf, messages: await this.readAll() };
  }

  async moveMasterTo(host: Host): Promise<void> {
    if (this.cluster.master !== host) await this.cluster.handOverTo(host);
    await this.cluster.heal();
    assert(this.cluster.master === host, 'the new master');
  }

  async send(body: string): Promise<void> {
    const sending = this.#client.send('orders', body);
    assert((await this.cluster.simulation.settle(sending)) !== undefined, 'an acknowledgement');
  }

  async readAll() {
    const { simulation } = this.cluster;
    const messages: (LogRange & { readonly body: string })[] = [];
    for (let next = 0, pulls = 0; next < MESSAGES && pulls < 500; pulls++) {
      const pull = pullOf('orders', next, 'readers');
      const answer = await simulation.settle(this.#client.ask('PULL_MESSAGE', pull));
      for (const { body, logOffset, size } of decodeRecords(answer?.body ?? Buffer.alloc(0))) {
        messages.push({ body: String(body), from: logOffset, end: logOffset + size });
      }
      next = Number(answer?.fields['nextBeginOffset'] ?? next);
      await simulation.run(50);
    }
    return messages;
  }
}

function clear(host: Host, path: string, { from, end }: LogRange): void {
  host
    .boot()
    .disk.open(path, 'existing')
    .write(Buffer.alloc(end - from), from);
  host.kill();
}

/** Prefers the places where the layout of the log changes. */
function drawDamage(random: Prng, places: readonly number[]): LogRange {
  const bytes = random.pick([8, HEADER_BYTES, 512, 4096]);
  const near = random.pick(places) - random.between(0, bytes);
  const from = Math.min(Math.max(0, near), LOG_FILE_BYTES - bytes);
  return { from, end: from + bytes };
}

/** The last entry of a DLedger file has a damaged header, so its term is in the next file. */
const damages = [...cases, { mode: 'dledger', seed: firstSeed, isLastHeader: true } as const];

test.each(damages)('new replicas copy past records that no broker has: %j', async (given) => {
  const random = new Prng(given.seed);
  const group = new FilledGroup(MODES[given.mode](given.seed));
  const { cluster } = group;
  const { boundary, firstFileOf, messages } = await group.fill();
  const { from: start } = random.pick(messages.slice(0, MESSAGES / 2));
  const lastOfFile = messages.findLast(({ from }) => from < LOG_FILE_BYTES)?.from ?? 0;
  const places = [0, boundary, start, start + 700, lastOfFile, LOG_FILE_BYTES - 2000];
  const damage =
    'isLastHeader' in given
      ? { from: lastOfFile - 8, end: lastOfFile }
      : drawDamage(random, places);
  const [master, replaced] = [cluster.master, cluster.replicas()];
  for (const host of [...replaced, master]) await cluster.stop(host);
  clear(master, firstFileOf(master), damage);
  for (const host of replaced) host.replaceDisk();
  if (cluster instanceof DledgerCluster) cluster.forgetConfirmed();

  await cluster.heal();
  await group.moveMasterTo(replaced[0] as Host);
  await group.send('later');
  const intact = messages.filter(({ from, end }) => end <= damage.from || from >= damage.end);
  expect(await group.readAll()).toEqual(expect.arrayContaining(intact));
  // Padding without a DLedger header would make all earlier records part of term 0.
  const { terms = [] } = cluster.brokerOn(cluster.master)?.store.rawLog.findTerms() ?? {};
  expect(terms.some(({ term }) => term === 0)).toBe(given.mode === 'controllers');
});

/** These changes leave old ids with the controllers, and an old group size with the brokers. */
const CHANGES = {
  'a new disk': async (cluster: Cluster) => {
    const [host] = cluster.replicas() as [Host];
    await cluster.stop(host);
    host.replaceDisk();
    await cluster.heal();
  },
  'one broker less': async (cluster: Cluster) => {
    const host = cluster.brokers.at(-1) as Host;
    const isOfHost = (id: number) =>
      cluster.brokers.every((it) => it === host || cluster.idOf(it) !== id);
    // A broker that got a new disk has two ids, and the operator removes both.
    const ids = [1, 2, 3, 4].filter(isOfHost).join(';');
    const fields = { brokerName: GROUP, brokerControllerIdsToClean: ids };
    if (cluster.master === host) await cluster.handOverTo(cluster.brokers[0] as Host);
    await cluster.stop(host);
    cluster.size--;
    await cluster.heal();
    const request = { code: controllerRequests.CLEAN_BROKER_DATA.code, fields };
    await cluster.require('the removal of the id', () =>
      cluster.ask(cluster.leader as Host, request),
    );
  },
};

const histories: (keyof typeof CHANGES)[][] = [
  ['a new disk'],
  ['one broker less'],
  ['a new disk', 'one broker less'],
  ['one broker less', 'a new disk'],
];

test.each(histories.map((history) => ({ history })))(
  'new replicas copy past a lost record after $history',
  async ({ history }) => {
    const group = new FilledGroup(MODES.controllers(firstSeed));
    const { cluster } = group;
    const { firstFileOf, messages } = await group.fill();
    for (const change of history) {
      await CHANGES[change](cluster);
      await cluster.simulation.run(20_000);
    }
    const [master, replaced] = [cluster.master, cluster.replicas()];
    for (const host of [...replaced, master]) await cluster.stop(host);
    master.flipBit(firstFileOf(master), (messages[10] as LogRange).from + 500, 1);
    for (const host of replaced) host.replaceDisk();

    await cluster.heal();
    await group.moveMasterTo(replaced[0] as Host);
    expect(await group.readAll()).toEqual(messages.toSpliced(10, 1));
  },
);

test.each(['before', 'after'])(
  'a broker that is removed %s the restart of the master no longer prevents padding',
  async (when) => {
    const group = new FilledGroup(MODES.controllers(firstSeed));
    const { cluster } = group;
    const { firstFileOf, messages } = await group.fill();
    const { master } = cluster;
    const [replaced, gone] = cluster.replicas() as [Host, Host];
    const ids = [replaced, gone].map((host) => cluster.idOf(host)).join(';');
    const remove = async (): Promise<void> => {
      const { code } = controllerRequests.CLEAN_BROKER_DATA;
      const fields = { brokerName: GROUP, brokerControllerIdsToClean: ids };
      await cluster.simulation.settle(cluster.ask(cluster.leader as Host, { code, fields }));
    };
    for (const host of [gone, replaced]) await cluster.stop(host);
    await cluster.simulation.run(5000);
    await cluster.stop(master);
    if (when === 'before') await remove();
    master.flipBit(firstFileOf(master), (messages[5]?.from ?? 0) + 500, 1);
    replaced.replaceDisk();
    for (const host of [master, replaced]) cluster.start(host);
    await cluster.simulation.run(10_000);
    if (when === 'after') await remove();
    await cluster.simulation.run(90_000);

    await group.send('later');
    expect((await group.readAll()).slice(0, MESSAGES - 1)).toEqual(messages.toSpliced(5, 1));
  },
);

/** What a master knows about the other brokers depends on what has happened since it last met them. */
const EVENTS = {
  nothing: () => Promise.resolve(),
  'the master restarts': async (cluster: Cluster, master: Host) => {
    await cluster.stop(master);
    cluster.start(master);
  },
  'the controllers lose their data': (cluster: Cluster) => {
    for (const host of cluster.controllers) {
      host.kill();
      host.replaceDisk();
      cluster.startController(host);
    }
    return Promise.resolve();
  },
};

const absences = cases.flatMap((given) =>
  Object.keys(EVENTS).flatMap((event) =>
    ['lags', 'has a new disk'].map((replica) => ({ ...given, event, replica })),
  ),
);

test.each(absences)('the master keeps a record that an absent broker has: %j', async (given) => {
  const group = new FilledGroup(MODES[given.mode](given.seed));
  const { cluster } = group;
  cluster.grow(3);
  await cluster.heal();
  await group.send('first');
  // Brokers learn the size of their group with their next request to the controllers.
  await cluster.simulation.run(2500);
  const { master } = cluster;
  const [behind, absent] = cluster.replicas() as [Host, Host];
  await cluster.stop(behind);
  await cluster.simulation.run(20_000);
  for (let count = 1; count < MESSAGES; count++) await group.send(String(count).padEnd(1500, '.'));
  await cluster.simulation.run(3000);
  const messages = await group.readAll();
  const { from } = new Prng(given.seed).pick(messages.slice(1, MESSAGES / 2));
  await cluster.stop(absent);
  if (given.replica === 'has a new disk') behind.replaceDisk();
  const inFile = from % LOG_FILE_BYTES;
  const path = cluster.brokerOn(master)?.store.rawLog.pathOf(from - inFile) ?? '';
  master.flipBit(path, inFile + 500, 1);
  await EVENTS[given.event as keyof typeof EVENTS](cluster, master);
  if (cluster instanceof DledgerCluster) cluster.forgetConfirmed();
  cluster.start(behind);
  await cluster.simulation.run(150_000);

  await cluster.heal(120_000);
  await group.moveMasterTo(behind);
  expect(await group.readAll()).toEqual(messages);
});

const SECOND_DAMAGES = {
  'a flipped bit': (host: Host, path: string, at: number) => host.flipBit(path, at + 500, 1),
  'a read error': (host: Host, path: string, at: number) => host.failReads(path, at + 500, 1),
};

/** With `Async`, the master writes padding in any case. */
const overlaps = [
  ...cases.flatMap((given) =>
    Object.keys(SECOND_DAMAGES).map((second) => ({ ...given, second, isAsync: false })),
  ),
  { mode: 'controllers' as const, seed: firstSeed, second: 'a flipped bit', isAsync: true },
];

test.each(overlaps)('padding replaces no record that a replica has: %j', async (given) => {
  const group = new FilledGroup(MODES[given.mode](given.seed));
  const { cluster } = group;
  if (given.isAsync) cluster.durability = ASYNC;
  const { firstFileOf, messages } = await group.fill();
  const { master } = cluster;
  const [replaced, other] = cluster.replicas() as [Host, Host];
  const { from } = new Prng(given.seed).pick(messages.slice(1, MESSAGES / 4));
  await cluster.stop(replaced);
  replaced.replaceDisk();
  for (let at = 500; at < 16_000; at += 500) master.flipBit(firstFileOf(master), from + at, 1);
  SECOND_DAMAGES[given.second as keyof typeof SECOND_DAMAGES](other, firstFileOf(other), from);
  if (cluster instanceof DledgerCluster) cluster.forgetConfirmed();
  cluster.start(replaced);
  await cluster.simulation.run(5000);
  await cluster.handOverTo(other);
  await cluster.simulation.run(5000);

  await group.readAll();
  const log = other.readFile(firstFileOf(other));
  const keptFrom = given.second === 'a read error' ? from : from + 1;
  const later = messages.filter((it) => it.from >= keptFrom && it.end < LOG_FILE_BYTES);
  expect(later.filter(({ body }) => !log.includes(body))).toEqual([]);
});
