/** Any byte of any kind of record changes, or becomes unreadable, on any one broker of a group. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import {
  decodeRecord,
  decodeRecords,
  encodeBatch,
  METADATA_JOURNAL_TOPIC,
  SYS_FLAG,
} from '../protocol/mod.ts';
import { byLevel, firstSeed } from '../test/levels/level.ts';
import { ActingPair } from '../test/simulation/clusters/acting-pair.ts';
import { Cluster } from '../test/simulation/life/cluster.ts';
import { DledgerCluster } from '../test/simulation/life/dledger-cluster.ts';
import { GroupClient } from '../test/simulation/life/group-client.ts';
import type { Host, Simulation } from '../test/simulation/mod.ts';
import { DrivenStore, FOLDER } from '../test/stores/driven-store.ts';
import type { Broker } from './mod.ts';
import { ReplicaState } from './replication/state/replica-state.ts';

interface Group {
  readonly simulation: Simulation;
  readonly brokers: readonly Host[];
  readonly master: Host;
  brokerOn(host: Host): Broker | undefined;
  /** Starts it again, and makes it the master if roles can change. */
  bringBack(host: Host): Promise<void>;
}

const SCAN_MS = 8000;
const settings = [`logScanBytesPerSecond=${2 ** 25}`, 'messageDelayLevel=4s'];

async function elected(cluster: Cluster): Promise<Group> {
  cluster.size = 3;
  for (const host of cluster.brokers) cluster.start(host, settings);
  await cluster.heal();
  const bringBack = async (host: Host): Promise<void> => {
    cluster.start(host, settings);
    await cluster.heal();
    await cluster.handOverTo(host);
  };
  return Object.assign(cluster, { bringBack });
}

async function configured(seed: number): Promise<Group> {
  const pair = new ActingPair(seed, { both: settings });
  const { master, other, simulation, slave } = pair;
  other.kill();
  await simulation.run(5000);
  const bringBack = (host: Host): Promise<void> => {
    host.restart();
    return simulation.run(1000);
  };
  const brokerOn = (host: Host) => pair.brokerOn(host);
  return { simulation, master, brokers: [master, slave], brokerOn, bringBack };
}

const groups = {
  controllers: (seed: number) => elected(new Cluster(seed)),
  DLedger: (seed: number) => elected(new DledgerCluster(seed, 3)),
  'configured roles': configured,
};

const QUEUE = { consumerGroup: 'readers', topic: 'orders', queueId: 0 };
const kinds = {
  plain: '',
  delayed: 'DELAY\u00011\u0002',
  timed: 'TIMER_DELAY_MS\u00014000\u0002',
  committed: 'TRAN_MSG\u0001true\u0002PGROUP\u0001payers\u0002',
};

/** These also make records of the journals, a note of a transaction, and a retry. */
async function sendAllKinds(client: GroupClient, bornTimestamp: number): Promise<void> {
  for (const [body, own] of Object.entries(kinds)) {
    const sysFlag = body === 'committed' ? SYS_FLAG.transactionPrepared : 0;
    const properties = `${own}UNIQ_KEY\u0001${body}\u0002`;
    const answer = await client.attemptSend('orders', body, { properties, sysFlag, bornTimestamp });
    const { msgId = '', queueOffset = '' } = answer?.fields ?? {};
    const offset = Number.parseInt(msgId.slice(-16), 16);
    if (body === 'plain') {
      await client.ask('CONSUMER_SEND_MSG_BACK', { offset, group: 'readers', delayLevel: 1 });
    }
    if (sysFlag === 0) continue;
    await client.ask('END_TRANSACTION', {
      commitLogOffset: offset,
      tranStateTableOffset: queueOffset,
      producerGroup: 'payers',
      commitOrRollback: SYS_FLAG.transactionCommit,
      fromTransactionCheck: 'true',
    });
  }
  const terms = { maxMsgNums: 1, invisibleTime: 600_000, pollTime: 0, initMode: 0 };
  await client.ask('POP_MESSAGE', { ...QUEUE, ...terms, bornTime: bornTimestamp });
}

/** Reads the topic twice, because the first pull may only begin a repair. */
async function readBodies({ simulation }: Group, client: GroupClient): Promise<string[]> {
  const terms = { maxMsgNums: 32, sysFlag: 4, commitOffset: 0, suspendTimeoutMillis: 0 };
  const fields = { ...QUEUE, ...terms, queueOffset: 0, subscription: '*', subVersion: 0 };
  await simulation.settle(client.ask('PULL_MESSAGE', fields));
  await simulation.run(4500);
  const answer = await simulation.settle(client.ask('PULL_MESSAGE', fields));
  const records = [...decodeRecords(answer?.body ?? Buffer.alloc(0))];
  const whole = records.filter(({ body, properties }) => properties.includes(body));
  return whole.map(({ body }) => String(body)).sort();
}

/** A byte of a record or of its header. Each topic is as likely as the others. */
function chooseByte({ prng }: Simulation, { store }: Broker): number {
  const starts = store.rawLog.recordStarts(0);
  const records = starts.map((start) => decodeRecord(store.findRecord(start) as Buffer));
  const topics = [...new Set(records.map(({ topic }) => topic))];
  expect(topics.length).toBeGreaterThanOrEqual(7);
  const chosen = prng.pick(topics);
  const { logOffset, size } = prng.pick(records.filter(({ topic }) => topic === chosen));
  return logOffset + size - 1 - prng.below(size + (starts[0] as number));
}

const length = byLevel({ quick: 1, gate: 6, search: 300 });
const seeds = Array.from({ length }, (_, index) => firstSeed + index);
const cases = Object.entries(groups).flatMap(([mode, create]) =>
  seeds.map((seed) => ({ mode, seed, create })),
);
// With this seed, the record that begins a term is unreadable, so its term is unknown.
cases.push({ mode: 'DLedger', seed: 249_277_137, create: groups.DLedger });

test.each(cases)('with $mode, all is delivered and repaired: $seed', async ({ create, seed }) => {
  const group = await create(seed);
  const { simulation } = group;
  const runtime = simulation.host('client').boot();
  const client = new GroupClient(runtime, () => [`${group.master.name}:10911`]);
  await simulation.settle(sendAllKinds(client, runtime.clock.wallMs()));
  await simulation.run(300);

  const host = simulation.prng.pick(group.brokers);
  const broker = group.brokerOn(host) as Broker;
  const [path, end] = [broker.store.rawLog.pathOf(0), broker.store.writtenEnd];
  const readLog = (): string => host.readFile(path).toString('latin1', 0, end);
  const [before, position] = [readLog(), chooseByte(simulation, broker)];
  const fault = simulation.prng.pick(['changed', 'changed', 'unreadable', 'in an unreadable page']);
  // After a crash, a configured master does not start if it can read no record after the bad page.
  const isReplica = broker.replication.hasElections || host !== group.master;
  const isFollowed = (broker.store.rawLog.lastRecord() ?? 0) > position + 4096;
  const isKilled = (isReplica || isFollowed || fault === 'changed') && simulation.prng.chance(1, 2);
  if (!isKilled) await simulation.settle(broker.close());
  host.kill();
  if (fault === 'changed') host.flipBit(path, position, simulation.prng.below(8));
  else if (fault === 'unreadable') host.failReads(path, position, 1);
  else host.failReads(path, position - (position % 4096), 4096);
  await group.bringBack(host);

  const what = `${fault} on ${host.name}, killed ${isKilled}: ${JSON.stringify(before.slice(position, position + 200))}`;
  expect(await readBodies(group, client), what).toEqual(Object.keys(kinds).sort());
  await simulation.run(SCAN_MS - 3000);
  expect(readLog() === before, what).toBe(true);
  expect(group.brokerOn(host)?.store.rawLog.check(0, end), what).toBe(false);
});

function clientOf({ simulation }: Group): GroupClient {
  return new GroupClient(simulation.host('client').boot(), () => ['master:10911']);
}

test('a crashed master soon serves and is copied, although only it had a damaged record', async () => {
  const group = await configured(1);
  const [{ master, simulation }, slave, client] = [
    group,
    group.brokers[1] as Host,
    clientOf(group),
  ];
  const send = (topic: string) => simulation.settle(client.attemptSend(topic, 'b'.repeat(500), {}));
  const storeOn = (host: Host) => (group.brokerOn(host) as Broker).store;
  await send('orders');
  await simulation.run(300);
  slave.kill();
  await send('orders');
  const { lastRecord } = storeOn(master).topic('orders').queue(0);
  const path = storeOn(master).rawLog.pathOf(0);
  master.kill();
  master.flipBit(path, lastRecord + 200, 0);
  await group.bringBack(master);
  await simulation.run(1500);
  expect(await send('others')).toBeDefined();
  await group.bringBack(slave);
  await simulation.run(3000);
  expect(storeOn(slave).writtenEnd).toBe(storeOn(master).writtenEnd);
  const { minOffset, maxOffset } = storeOn(slave).topic('orders').queue(0);
  expect([minOffset, maxOffset]).toEqual([0, 2]);
});

test.each([1, 4096])(
  'a master keeps the changes after %i unreadable bytes of its journal',
  async (bytes) => {
    const group = await configured(1);
    const [{ master, simulation }, client] = [group, clientOf(group)];
    const { store } = group.brokerOn(master) as Broker;
    await simulation.settle(sendAllKinds(client, client.runtime.clock.wallMs()));
    const commit = async (commitOffset: number): Promise<number> => {
      await simulation.settle(client.attemptSend('orders', 'b'.repeat(5000), {}));
      await simulation.settle(client.ask('UPDATE_CONSUMER_OFFSET', { ...QUEUE, commitOffset }));
      await simulation.run(100);
      return store.topic(METADATA_JOURNAL_TOPIC).queue(0).lastRecord;
    };
    const [at] = [await commit(1), await commit(2)];
    master.kill();
    master.failReads(store.rawLog.pathOf(0), at - (at % bytes), bytes);
    await group.bringBack(master);
    const answer = await simulation.settle(client.ask('QUERY_CONSUMER_OFFSET', QUEUE));
    expect(answer?.fields).toMatchObject({ offset: '2' });
  },
);

test('a stopped master repairs the unreadable last page of its log', async () => {
  const group = await configured(1);
  const [{ master, simulation }, client] = [group, clientOf(group)];
  await simulation.settle(sendAllKinds(client, client.runtime.clock.wallMs()));
  await simulation.run(300);
  const broker = group.brokerOn(master) as Broker;
  await simulation.settle(broker.close());
  master.kill();
  const { rawLog, writtenEnd } = broker.store;
  master.failReads(rawLog.pathOf(0), writtenEnd - (writtenEnd % 4096), 4096);
  await group.bringBack(master);
  expect(await readBodies(group, client)).toEqual(Object.keys(kinds).sort());
});

test('an empty slave tries again soon if its master cannot read the first bytes for it', async () => {
  const cluster = new Cluster(1, undefined, []);
  cluster.size = 3;
  cluster.enter('configured');
  await cluster.heal();
  const [{ master, simulation }, slave] = [cluster, cluster.replicas()[0] as Host];
  const client = new GroupClient(simulation.host('client').boot(), () => [`${master.name}:10911`]);
  await simulation.settle(client.attemptSend('orders', 'b'.repeat(5000), {}));
  const { store } = cluster.brokerOn(master) as Broker;
  const position = store.topic('orders').queue(0).lastRecord + 4000;
  await cluster.stop(master);
  await cluster.heal();
  master.failReads(store.rawLog.pathOf(0), position, 1);
  slave.kill();
  slave.replaceDisk();
  cluster.start(slave);
  await simulation.run(2000);
  expect(cluster.endOf(slave)).toBeGreaterThan(position);
});

test('a repeated batch is stored once, although DLedger has headers between its records', async () => {
  const { master, simulation } = await groups.DLedger(1);
  const client = new GroupClient(simulation.host('client').boot(), () => [`${master.name}:10911`]);
  const items = ['a', 'b', 'c'].map((name) => ({
    flag: 0,
    body: Buffer.from(name),
    properties: Buffer.from(`UNIQ_KEY\u0001${name}\u0002__IDEMPOTENT\u0001true\u0002`),
  }));
  const fields = { batch: true, properties: '__IDEMPOTENT\u0001true\u0002' };
  const send = () => simulation.settle(client.attemptSend('orders', encodeBatch(items), fields));
  const first = { fields: { queueOffset: '0' } };
  expect([await send(), await send()]).toMatchObject([first, first]);
});

test('a killed broker that cuts a record does not count as complete, whatever it looks like', async () => {
  const property = fc.property(fc.nat(1), fc.nat(1600), async (record, byte) => {
    const driven = new DrivenStore({ hasCopies: true });
    const openState = async (): Promise<ReplicaState> =>
      new ReplicaState(driven.runtime, FOLDER, await driven.open());
    (await openState()).save({});
    // An unfinished write has sectors of zeros too.
    const message = { body: '\0'.repeat(1500) };
    driven.put(message, message);
    const [{ writtenEnd }, path] = [driven.store, driven.store.rawLog.pathOf(0)];
    driven.kill();
    expect((await openState()).logState).toBe('restarted');
    driven.kill();
    driven.host.flipBit(path, (record * writtenEnd) / 2 + byte, 0);
    const { logState } = await openState();
    expect(driven.store.writtenEnd === writtenEnd || logState === 'mayLackTail').toBe(true);
  });
  await fc.assert(property, { numRuns: 5 * length });
});
