/**
 * The store of one broker group goes back in time around the moves of a compacted topic. Each key must end
 * on its newest value that was not itself lost with the store.
 */
import { expect, test } from 'vitest';
import * as admin from '../../admin/mod.ts';
import { Producer, Reader } from '../../client/mod.ts';
import { PROPERTY } from '../../protocol/mod.ts';
import { Administrator } from '../simulation/cluster-life/administrator.ts';
import { Prng } from '../simulation/core/prng.ts';
import { seeds } from '../simulation/seeds.ts';
import { queuesOf, specOf } from './prices.ts';
import { OneCluster } from './world.ts';

const TOPIC = 'prices';
const GROUPS = ['a', 'b', 'c'];
const KEYS = Array.from({ length: 48 }, (_, at) => `item-${at}`);
const NO_COMPACTION_MS = 900_000;

interface Write {
  /** Undefined for a deletion. */
  readonly value: string | undefined;
  /** The broker group that has confirmed it. */
  group?: string;
  /** It may be missing: it has had no answer, or was stored after the copy was taken. */
  isDoubtful: boolean;
  isAfterRestore?: boolean;
}

/** Knows only what it has sent, and who has confirmed that. */
class Model {
  readonly #writes = new Map(KEYS.map((key) => [key, [] as Write[]]));
  readonly #it: OneCluster;
  readonly #prng: Prng;
  readonly #restored: string;
  phase: 'beforeCopy' | 'afterCopy' | 'afterRestore' = 'beforeCopy';

  constructor(it: OneCluster, prng: Prng, restored: string) {
    this.#it = it;
    this.#prng = prng;
    this.#restored = restored;
  }

  async write(keys: readonly string[]): Promise<void> {
    const { nameServers, runtime } = this.#it.access;
    await using producer = Producer.start(runtime, { nameServers });
    await Promise.all(keys.map((key) => this.#send(producer, key)));
  }

  /** A third of the keys keep their first value, so that only a move can bring it. */
  writeSome(): Promise<void> {
    return this.write(KEYS.filter((_, at) => at % 3 > 0 && this.#prng.chance(1, 5)));
  }

  judge(values: ReadonlyMap<string, string | undefined>): string[] {
    return [...this.#writes].flatMap(([key, writes]) => {
      const sure = writes.findLastIndex(({ isDoubtful }) => !isDoubtful);
      // If two groups that cannot reach each other take a key, the restored one wins.
      const split = writes.findLast((it) => it.isAfterRestore && it.group === this.#restored);
      const allowed = writes.filter((it, at) => at >= sure || !it.group || it === split);
      const got = values.get(key);
      if (allowed.some(({ value }) => value === got) || (sure < 0 && got === undefined)) return [];
      return `${key} is ${got} after ${JSON.stringify(writes)}`;
    });
  }

  async #send(producer: Producer, key: string): Promise<void> {
    const writes = this.#writes.get(key) ?? [];
    const body = String(writes.length);
    const isDeletion = writes.length > 0 && this.#prng.chance(1, 5);
    const write: Write = { value: isDeletion ? undefined : body, isDoubtful: true };
    writes.push(write);
    const properties = isDeletion ? { [PROPERTY.TOMBSTONE]: 'true' } : {};
    const sent = await producer.send({ topic: TOPIC, keys: key, body, properties }).catch(() => {});
    if (sent === undefined) return;
    write.group = sent.queue.brokerName;
    write.isDoubtful = this.phase === 'afterCopy' && write.group === this.#restored;
    write.isAfterRestore = this.phase === 'afterRestore';
  }
}

async function read(it: OneCluster): Promise<Map<string, string | undefined>> {
  const { nameServers, runtime } = it.access;
  const options = { nameServers, topic: TOPIC, startFrom: 'first' } as const;
  await using reader = await Reader.start(runtime, options);
  const values = new Map<string, string | undefined>();
  void it.sleep(4000).then(() => reader.close());
  for await (const { body, keys, properties } of reader) {
    const isDeletion = properties.get(PROPERTY.TOMBSTONE) === 'true';
    values.set(String(keys), isDeletion ? undefined : Buffer.from(body).toString());
  }
  return values;
}

function brokersOf({ cluster }: OneCluster, name: string) {
  return cluster.servers.filter(({ group }) => group === name);
}

/** Returns the function that restores the copy, and leaves the group stopped. */
function copyStores(it: OneCluster, group: string): () => Promise<void> {
  const copies = brokersOf(it, group).map(({ host }) => ({ host, copy: host.snapshot() }));
  return async () => {
    await it.kill(group);
    for (const { copy, host } of copies) host.replaceDisk(copy);
    await it.sleep(3000);
  };
}

/** A restore brings back old settings, so perhaps no group takes the topic. */
async function moveAgain(it: OneCluster, to: string[]): Promise<void> {
  await new Administrator(it.cluster, () => undefined).insist('repeat the move', async () => {
    await admin.updateTopic(it.connection, TOPIC, { perm: 6, ...queuesOf(2) });
    await admin.moveTopic(it.connection, TOPIC, { to });
  });
  await it.sleep(8000);
}

async function findLosses({ connection }: OneCluster): Promise<string[]> {
  const surveyor = new admin.Surveyor(connection, { controllers: [], waitMs: 3000 });
  const findings = admin.findProblems({ topology: await surveyor.readTopology() });
  return findings.filter(({ kind }) => kind === 'movedValuesLost').map(({ summary }) => summary);
}

async function disturb(it: OneCluster, prng: Prng, restored: string): Promise<void> {
  const group = prng.chance(2, 3) ? restored : prng.pick(GROUPS);
  const master = it.cluster.findMaster(group);
  if (master === undefined) return;
  if (prng.chance(1, 4)) {
    const others = GROUPS.filter((name) => name !== group).flatMap((name) => brokersOf(it, name));
    for (const { name } of others) it.cluster.cut(master.name, name);
  } else {
    // In a group with replicas, the longer pause leads to an election.
    master.kill();
    await it.sleep(prng.pick([100, 5000]));
    master.start();
  }
  await it.sleep(prng.below(4000));
}

test.each(seeds({ quick: 2, gate: 24, release: 100, search: 1000 }))(
  'seed %i: each key keeps its newest value that was not lost with the store of one group',
  (seed) => {
    const prng = new Prng(seed).stream('restores');
    const restored = prng.pick(GROUPS);
    const replication = prng.pick(['single', 'single', 'controllers', 'dledger'] as const);
    const groups = GROUPS.map((name) => (name === restored ? { name, replication } : { name }));
    const pickGroups = () => prng.pick(['a', 'b', 'c', 'ab', 'bc', 'ac', 'abc']).split('');
    const live = async (it: OneCluster): Promise<void> => {
      const { cluster, connection } = it;
      const model = new Model(it, prng.stream('writes'), restored);
      const settings = { compacted: true, ...queuesOf(2), brokerGroups: pickGroups() };
      await admin.createTopic(connection, TOPIC, settings);
      await it.sleep(2000);
      await model.write(KEYS);
      const change = async (): Promise<void> => {
        await (prng.chance(3, 4)
          ? admin.moveTopic(connection, TOPIC, { to: pickGroups() })
          : admin.updateTopic(connection, TOPIC, queuesOf(prng.between(1, 4))));
        await it.sleep(prng.below(300));
        await model.writeSome();
        await it.sleep(prng.pick([0, 300, 2000]));
      };
      for (let count = prng.below(3); count > 0; count--) await change();
      const copying = it.sleep(prng.pick([0, prng.below(150), prng.below(800)])).then(() => {
        model.phase = 'afterCopy';
        return copyStores(it, restored);
      });
      for (let count = prng.between(1, 3); count > 0; count--) await change();
      const restore = await copying;
      await it.sleep(prng.pick([0, 2000]));
      await restore();
      model.phase = 'afterRestore';
      const others = GROUPS.filter((name) => name !== restored);
      await it.kill(...prng.pick([[], [prng.pick(others)], others, others]));
      await it.start(restored);
      for (let count = prng.between(1, 3); count > 0; count--) {
        await model.writeSome();
        await disturb(it, prng, restored);
      }
      await cluster.heal();
      await it.sleep(prng.below(3000));
      await Promise.all([model.writeSome(), disturb(it, prng, restored)]);
      await cluster.heal();
      await moveAgain(it, pickGroups());
      expect(model.judge(await read(it))).toEqual([]);
    };
    return OneCluster.run({ ...specOf('', NO_COMPACTION_MS), groups }, live, seed);
  },
);

/** Returns the function that takes `b` back to the time before the values came. */
async function moveToB(it: OneCluster, model: Model): Promise<() => Promise<void>> {
  const settings = { compacted: true, ...queuesOf(2), brokerGroups: ['a'] };
  await admin.createTopic(it.connection, TOPIC, settings);
  await model.write(KEYS);
  const restore = copyStores(it, 'b');
  await admin.moveTopic(it.connection, TOPIC, { to: ['b'] });
  await it.sleep(10_000);
  return restore;
}

test.each([
  ['still has them, they are fetched again', NO_COMPACTION_MS, false],
  ['has removed them, the doctor says so', 2000, true],
])('if a group has lost moved values, and the former one %s', (_, intervalMs, isLost) =>
  OneCluster.run(specOf('ab', intervalMs), async (it) => {
    const model = new Model(it, new Prng(1), 'b');
    const restore = await moveToB(it, model);
    await restore();
    await it.start('b');
    await moveAgain(it, ['b']);
    expect(model.judge(await read(it)).length > 0).toBe(isLost);
    expect((await findLosses(it)).join().includes(TOPIC)).toBe(isLost);
  }),
);

test('old values do not return after the topic was deleted on their new group', () =>
  OneCluster.run(specOf('ab', NO_COMPACTION_MS), async (it) => {
    await moveToB(it, new Model(it, new Prng(1), 'b'));
    await it.connection.direct.deleteTopic(it.addressOf('b'), TOPIC);
    await moveAgain(it, ['b']);
    expect([(await read(it)).size, await findLosses(it)]).toEqual([0, []]);
  }));
