/** Two containers with crossed masters and slaves, Java clients, and one container killed. */
import { existsSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { check, describeViolations } from '../history/checker.ts';
import type { EventOf } from '../history/events.ts';
import { figuresOf, longestPauseMs } from '../history/figures.ts';
import { ALL_KINDS, DELAY_MS, JavaClient } from '../history/java-client.ts';
import { byLevel, isSearch } from '../levels/level.ts';
import { gantry, optionFile, startBroker, startNameServer } from '../processes/gantry.ts';
import { peer, startJavaBroker } from '../processes/java.ts';
import type { Running } from '../processes/running.ts';
import { Scratch } from '../processes/scratch.ts';
import { Wire } from '../processes/wire.ts';
import * as pending from './pending.ts';

const NET = '127.0.231';
const NAME_SERVER = `${NET}.9:9876`;
const TOPIC = 'Waiting';
const [UPDATE_AND_CREATE_TOPIC, GET_BROKER_HA_STATUS] = [17, 907];
const [QUERY_CONSUMER_OFFSET, UPDATE_CONSUMER_OFFSET] = [14, 15];
const PATIENT = { timeout: 120_000, interval: 200 };
/** Only the search has the machine to itself. `broker/features/acting-master/acting.gate.test.ts` has the exact times. */
const SLOWEST_MS = isSearch ? 3000 : 6000;

/** The keys of RocketMQ's files for this layout, and earlier checks of transactions. */
const SETTINGS = {
  totalReplicas: 2,
  inSyncReplicas: 2,
  minInSyncReplicas: 1,
  enableAutoInSyncReplicas: true,
  slaveReadEnable: true,
  brokerHeartbeatInterval: 1000,
  brokerNotActiveTimeoutMillis: 5000,
  sendHeartbeatTimeoutMillis: 1000,
  enableSlaveActingMaster: true,
  transactionTimeOut: 3000,
  transactionCheckInterval: 2000,
  transactionCheckMax: 100,
};

const nameServers = {
  gantry: (folder: string) => startNameServer(NAME_SERVER, folder, { supportActingMaster: 'true' }),
  java: async (folder: string) => {
    const command = ['namesrv', '--listen', NAME_SERVER, 'supportActingMaster=true'];
    const server = peer(command, { folder, env: { PEER_HEAP: '-Xmx128m' } });
    await server.seen(/boot success/, 240_000);
    return server;
  },
};
const kinds = byLevel<(keyof typeof nameServers)[]>({
  quick: ['java'],
  gate: ['java'],
  release: ['java', 'gantry'],
});

test.each(kinds)(
  'with a %s name server, nothing waits for a killed container, and nothing is lost',
  async (kind) => {
    using scratch = new Scratch();
    const { path: folder } = scratch;
    await using _names = await nameServers[kind](`${folder}/names`);
    await using first = await startContainer(folder, 1, 'broker-a', 'broker-b');
    await using _second = await startContainer(folder, 2, 'broker-b', 'broker-a');
    for (const number of [1, 2]) await createTopic(`${NET}.${number}:10911`);
    const options = { ...ALL_KINDS, nameServers: NAME_SERVER, topic: TOPIC };
    await using client = new JavaClient(`${folder}/client`, options);
    const hasDelayed = () =>
      client.events.some((it) => it.type === 'delivered' && it.id.includes('delayed'));
    await expect.poll(hasDelayed, PATIENT).toBe(true);

    await first.stop('SIGKILL');
    const killedMs = Date.now();
    // The slave serves what the master had stored, and passes on the rest.
    await expect.poll(() => client.missingFrom('broker-a'), PATIENT).toEqual([]);
    const backMs = Date.now();
    await using _again = await startContainer(folder, 1, 'broker-a', 'broker-b');
    const isNew = ({ place, atMs }: EventOf<'acknowledged'>): boolean =>
      place?.brokerGroup === 'broker-a' && atMs > backMs;
    await expect
      .poll(() => client.acknowledgements().filter(isNew).length, PATIENT)
      .toBeGreaterThan(50);
    const history = await client.finish();
    expect(describeViolations(check(history))).toEqual([]);

    const lates = history.debts.flatMap(({ message: { send, acknowledged }, delivery }) => {
      const dueMs = acknowledged.atMs + DELAY_MS;
      const isWaiting = send.dueMs && acknowledged.place?.brokerGroup === 'broker-a';
      return isWaiting && dueMs > killedMs ? (delivery?.atMs ?? Number.NaN) - dueMs : [];
    });
    const figures = {
      ...figuresOf(history),
      longestPauseMs: longestPauseMs(history.all('acknowledged'), killedMs),
      waitingAtTheKill: lates.length,
      medianLateMs: lates.toSorted((a, b) => a - b)[lates.length >> 1],
      latestMs: Math.max(...lates),
    };
    console.log(kind, figures);
    expect(figures.waitingAtTheKill).toBeGreaterThan(0);
    expect(Math.max(figures.longestPauseMs, figures.latestMs)).toBeLessThan(SLOWEST_MS);
  },
  600_000,
);

const starts = { gantry: startBroker, java: startJavaBroker } as const;
const mixed = [
  ['java', 'gantry'],
  ['gantry', 'java'],
] as const;

test.each(byLevel<readonly (typeof mixed)[number][]>({ quick: [], gate: [], release: mixed }))(
  'a %s master returns to a %s slave that has passed messages on to a Java broker',
  async (master, slave) => {
    using scratch = new Scratch();
    await using _names = await nameServers.gantry(`${scratch.path}/names`);
    const place = (octet: number, own: Readonly<Record<string, string | number>>) => ({
      // A Java master waits for a connection from the host of its slave, and ours come from this one.
      address: octet === 2 && slave === 'gantry' ? '127.0.0.1:23911' : `${NET}.${octet}:10911`,
      folder: `${scratch.path}/${octet}`,
      nameServer: NAME_SERVER,
      options: { brokerName: 'broker-a', mappedFileSizeCommitLog: 1_048_576, ...own },
    });
    const acting = {
      enableSlaveActingMaster: 'true',
      enableRemoteEscape: 'true',
      totalReplicas: 2,
      slaveReadEnable: 'true',
      managementPort: 0,
    };
    await using other = await startJavaBroker(place(3, { brokerName: 'broker-b' }));
    await using first = await starts[master](place(1, acting));
    using toOther = await Wire.connect(other.address);
    using toMaster = await Wire.connect(first.address);
    for (const wire of [toOther, toMaster]) await pending.createTopic(wire, TOPIC);
    // Our master with an empty store looks for a slave first.
    await expect.poll(() => pending.send(toMaster, TOPIC).then(() => true), PATIENT).toBe(true);
    await using second = await starts[slave](
      place(2, { ...acting, brokerRole: 'SLAVE', brokerId: 1 }),
    );
    using toSlave = await Wire.connect(second.address);
    const countAt = (wire: Wire) =>
      expect.poll(async () => (await pending.pull(wire, TOPIC)).length, PATIENT);
    await countAt(toSlave).toBe(1);
    // A Java master that starts without this file ignores the slave's offsets as older than its own.
    const offsetsFile = `${scratch.path}/1/store/config/consumerOffset.json`;
    await expect.poll(() => master !== 'java' || existsSync(offsetsFile), PATIENT).toBe(true);
    await pending.send(toMaster, TOPIC, { DELAY: 3 });
    await pending.send(toMaster, TOPIC, { TIMER_DELAY_SEC: 10 });
    await pending.send(toMaster, TOPIC);
    await countAt(toSlave).toBe(2);

    // A slave of a Java master asks for the progress of timers every three seconds.
    await sleep(4000);
    await first.process.stop('SIGKILL');
    const queue = { consumerGroup: 'reader', topic: TOPIC, queueId: 0 };
    await toSlave.success({ code: UPDATE_CONSUMER_OFFSET, fields: { ...queue, commitOffset: 2 } });
    await countAt(toOther).toBeGreaterThanOrEqual(2);
    await using again = await starts[master](place(1, acting));
    using toAgain = await Wire.connect(again.address);
    // Both come again, and show that the slave follows.
    await countAt(toSlave).toBeGreaterThanOrEqual(4);
    if (slave === 'java') return;
    const committed = async () =>
      (await toAgain.call({ code: QUERY_CONSUMER_OFFSET, fields: queue })).fields['offset'];
    await expect.poll(committed, PATIENT).toBe('2');
  },
  600_000,
);

async function startContainer(
  folder: string,
  number: number,
  master: string,
  slave: string,
): Promise<Running> {
  const host = `${NET}.${number}`;
  const fileOf = (brokerName: string, own: Readonly<Record<string, string | number>>): string => {
    const place = `${folder}/${number}-${brokerName}`;
    const names = { brokerName, brokerIP1: host, storePathRootDir: `${place}/store` };
    return optionFile(`${place}.conf`, { ...SETTINGS, ...names, ...own });
  };
  const files = [
    fileOf(master, { brokerId: 0, brokerRole: 'SYNC_MASTER', listenPort: 10_911 }),
    fileOf(slave, { brokerId: 1, brokerRole: 'SLAVE', listenPort: 20_911 }),
  ];
  const file = optionFile(`${folder}/${number}.conf`, {
    bindAddress: host,
    managementPort: 0,
    namesrvAddr: NAME_SERVER,
    brokerConfigPaths: files.join(':'),
  });
  const container = gantry(['container', '-c', file]);
  await container.seen(/"Ready"/, PATIENT.timeout);
  return container;
}

/** When the master has its slave. */
async function createTopic(master: string): Promise<void> {
  using wire = await Wire.connect(master);
  const status = async () => (await wire.success({ code: GET_BROKER_HA_STATUS })).body.toString();
  await expect.poll(status, PATIENT).toContain('"inSyncSlaveNums":1');
  const queues = { readQueueNums: 4, writeQueueNums: 4, perm: 6, order: 'false' };
  const fields = { topic: TOPIC, defaultTopic: 'TBW102', topicFilterType: 'SINGLE_TAG', ...queues };
  await wire.success({ code: UPDATE_AND_CREATE_TOPIC, fields });
}
