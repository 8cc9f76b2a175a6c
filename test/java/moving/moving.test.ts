/**
 * The steps of docs/guides/moving-in.md, from RocketMQ to Gantry and back, while RocketMQ's clients
 * send and consume. Each test prints its longest pause, which depends on the machine.
 */
import assert from 'node:assert/strict';
import { rmSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { ALL_KINDS } from '../../history/java-client.ts';
import { waitForMaster } from '../../processes/controller.ts';
import { optionFile } from '../../processes/gantry.ts';
import { Wire } from '../../processes/wire.ts';
import { createTopic } from '../pending.ts';
import { Load, TOPIC } from './loads.ts';
import { PATIENCE_MS, type Program, type Server, type Settings, Site, until } from './servers.ts';

const UPDATE_BROKER_CONFIG = 25;
const CONTROLLER_ELECT_MASTER = 1002;
const THERE_AND_BACK: readonly Program[] = ['gantry', 'java'];
const SMALL = { mappedFileSizeCommitLog: 1_048_576 };
/** For a load without timed messages, whose wheel keeps RocketMQ busy. */
const PLAIN = { ...SMALL, timerWheelEnable: false };
const TIMEOUT_MS = 1_800_000;
/** RocketMQ's slaves in a group with elections copy topics and offsets every ten seconds. */
const COPY_MS = 15_000;
/**
 * RocketMQ's master waits for a connection from the host of its acting slave. On loopback, all
 * connections come from this host.
 */
const SHARED_HOST = '127.0.0.1';

test(
  'single brokers and their name server are restarted one at a time',
  async () => {
    await using site = new Site('127.0.201');
    const names = site.add('namesrv', 9);
    const groups = ['broker-a', 'broker-b'];
    const brokers = groups.map((brokerName, at) =>
      site.add('broker', at + 1, { ...SMALL, brokerName }),
    );
    const addresses = brokers.map(({ address }) => address);
    await names.run('java');
    await runAll(brokers, 'java');
    await makeTopic(site, addresses);
    await using load = new Load(site, ALL_KINDS);
    await load.resumed(...groups);
    for (const program of THERE_AND_BACK) {
      for (const server of [...brokers, names]) {
        await server.run(program);
        await site.routes(TOPIC, addresses);
        await load.resumed(...groups);
      }
    }
    expect(await load.finish('single brokers')).toEqual([]);
  },
  TIMEOUT_MS,
);

test(
  'a slave is restarted, and then its master',
  async () => {
    await using site = new Site('127.0.202');
    const copies = { ...PLAIN, totalReplicas: 2, inSyncReplicas: 2 };
    const master = site.add('broker', 1, { ...copies, brokerRole: 'SYNC_MASTER' });
    const slave = site.add('broker', 2, { ...copies, brokerRole: 'SLAVE', brokerId: 1 });
    await site.add('namesrv', 9).run('java');
    await master.run('java');
    await slave.run('java');
    await makeTopic(site, [master.address]);
    await using load = new Load(site);
    await load.resumed();
    for (const program of THERE_AND_BACK) {
      for (const broker of [slave, master]) {
        await broker.run(program);
        await load.resumed();
      }
    }
    expect(await load.finish('master and slave')).toEqual([]);
  },
  TIMEOUT_MS,
);

test(
  'a group with controllers gets replicas of the other kind, and hands over to them',
  async () => {
    await using site = new Site('127.0.203');
    const { java, ours } = await startElectedGroup(site, 1);
    await using load = new Load(site);
    await load.resumed();
    await handOver(site, load, { from: [java], to: ours, program: 'gantry', id: 2 });
    await handOver(site, load, { from: ours, to: [java], program: 'java', id: 1 });
    expect(await load.finish('controller group')).toEqual([]);
  },
  TIMEOUT_MS,
);

test(
  "RocketMQ's controller is replaced last, and the new one elects brokers of both kinds",
  async () => {
    await using site = new Site('127.0.208');
    const { names, java, ours } = await startElectedGroup(site, 2);
    await using load = new Load(site);
    await load.resumed();
    await handOver(site, load, { from: [java], to: ours, program: 'gantry', id: 2 });
    await names.stop();
    rmSync(`${site.folder}/controller`, { recursive: true });
    await names.run('gantry');
    const address = await waitForMaster(controllerOf(site), 'broker-a', 2);
    await site.routes(TOPIC, [address]);
    await load.resumed();
    const master = ours.find((broker) => broker.address === address);
    assert(master, `${address} is not one of the new brokers`);
    await master.stop('SIGKILL');
    await load.resumed();
    await master.run('gantry');
    rmSync(`${site.folder}/1/broker/store/brokerIdentity`);
    await handOver(site, load, { from: ours, to: [java], program: 'java', id: 4 });
    expect(await load.finish('replaced controller')).toEqual([]);
  },
  TIMEOUT_MS,
);

test(
  'a DLedger group is restarted as a whole',
  async () => {
    await using site = new Site('127.0.204');
    const dLegerPeers = [0, 1, 2].map((id) => `n${id}-${site.hostOf(id + 1)}:40911`).join(';');
    const group = { ...PLAIN, enableDLegerCommitLog: true, dLegerGroup: 'broker-a', dLegerPeers };
    const brokers = [0, 1, 2].map((id) =>
      site.add('broker', id + 1, { ...group, dLegerSelfId: `n${id}` }),
    );
    await site.add('namesrv', 9).run('java');
    await runAll(brokers, 'java');
    await using load = new Load(site);
    await load.resumed();
    for (const program of THERE_AND_BACK) {
      await sleep(COPY_MS);
      await Promise.all(brokers.map((broker) => broker.stop()));
      await runAll(brokers, program);
      await load.resumed();
    }
    expect(await load.finish('DLedger group')).toEqual([]);
  },
  TIMEOUT_MS,
);

test(
  'crossed containers are restarted one at a time',
  async () => {
    await using site = new Site('127.0.205');
    const groups = ['broker-a', 'broker-b'];
    const containers = [0, 1].map((container) => {
      const files = groups.map((_, group) => fileInContainer(site, container, group));
      return site.add('container', container + 1, {
        brokerConfigPaths: files.join(':'),
        bindAddress: SHARED_HOST,
        listenPort: 24_001 + container,
      });
    });
    const masters = [0, 1].map((at) => `${SHARED_HOST}:${portInContainer(at, at)}`);
    await site.add('namesrv', 9, { supportActingMaster: true }).run('java');
    for (const container of containers) await container.run('java');
    await makeTopic(site, masters);
    await using load = new Load(site, ALL_KINDS);
    await load.resumed(...groups);
    for (const program of THERE_AND_BACK) {
      for (const container of containers) {
        await container.run(program);
        await site.routes(TOPIC, masters);
        await load.resumed(...groups);
      }
    }
    expect(await load.finish('containers')).toEqual([]);
  },
  TIMEOUT_MS,
);

test(
  'a new group takes the sends while the old one is read to its end',
  async () => {
    await using site = new Site('127.0.206');
    const java = site.add('broker', 1, { ...SMALL, brokerName: 'broker-a' });
    const ours = site.add('broker', 2);
    optionFile(ours.file, brokerAt(site, 2, 'broker-b'));
    await site.add('namesrv', 9).run('java');
    await java.run('java');
    await makeTopic(site, [java.address]);
    await using load = new Load(site, ALL_KINDS);
    await load.resumed('broker-a');
    const moves = [
      { from: java, to: ours, program: 'gantry', old: 'broker-a', next: 'broker-b' },
      { from: ours, to: java, program: 'java', old: 'broker-b', next: 'broker-a' },
    ] as const;
    for (const { from, to, program, old, next } of moves) {
      await to.run(program);
      await makeTopic(site, [to.address]);
      await load.resumed(next);
      const body = Buffer.from('brokerPermission=4\n');
      await ask(from.address, { code: UPDATE_BROKER_CONFIG, body });
      await load.drained(old);
      await from.stop();
      await load.resumed(next);
    }
    expect(await load.finish('new groups')).toEqual([]);
  },
  TIMEOUT_MS,
);

function controllerOf(site: Site): string {
  return `${site.hostOf(9)}:9878`;
}

/** RocketMQ's broker runs, with a controller in the name server. Gantry's have only their files. */
async function startElectedGroup(site: Site, ourCount: number) {
  const names = site.add('namesrv', 9, {
    enableControllerInNamesrv: true,
    controllerDLegerGroup: 'group1',
    controllerDLegerPeers: `n0-${controllerOf(site)}`,
    controllerDLegerSelfId: 'n0',
    controllerStorePath: `${site.folder}/controller`,
  });
  await names.run('java');
  const elected = {
    ...PLAIN,
    enableControllerMode: true,
    controllerAddr: controllerOf(site),
    allAckInSyncStateSet: true,
    // One broker serves alone at times. By default, Gantry would wait for a majority.
    minInSyncReplicas: 1,
    // On a busy machine, controllers must not elect by themselves.
    controllerHeartBeatTimeoutMills: 30_000,
  };
  const java = site.add('broker', 1, elected);
  const ours = Array.from({ length: ourCount }, (_, at) => {
    const broker = site.add('broker', at + 2, elected);
    optionFile(broker.file, { ...brokerAt(site, at + 2, 'broker-a'), ...elected });
    return broker;
  });
  await java.run('java');
  await waitForMaster(controllerOf(site), 'broker-a', 1);
  await makeTopic(site, [java.address]);
  return { names, java, ours };
}

interface Handover {
  readonly from: readonly Server[];
  readonly to: readonly Server[];
  readonly program: Program;
  /** The broker id of the first of `to`, which becomes the master. */
  readonly id: number;
}

async function handOver(site: Site, load: Load, handover: Handover): Promise<void> {
  const { from, to, program, id } = handover;
  const findMaster = (inSync: number) => waitForMaster(controllerOf(site), 'broker-a', inSync);
  for (const [at, broker] of to.entries()) {
    await broker.run(program);
    await findMaster(from.length + at + 1);
  }
  await sleep(COPY_MS);
  const group = { clusterName: 'DefaultCluster', brokerName: 'broker-a' };
  const fields = { ...group, brokerId: String(id), designateElect: 'true' };
  await ask(controllerOf(site), { code: CONTROLLER_ELECT_MASTER, fields });
  await until('the new master', async () => {
    return (await findMaster(from.length + to.length)) === to[0]?.address;
  });
  await load.resumed();
  for (const broker of from) await broker.stop();
  await load.resumed();
}

async function runAll(servers: readonly Server[], program: Program): Promise<void> {
  await Promise.all(servers.map((server) => server.run(program)));
}

/** The request of an `mqadmin` command. The tool itself gives up too soon on a busy machine. */
async function ask(address: string, request: Parameters<Wire['call']>[0]): Promise<void> {
  using wire = await Wire.connect(address);
  expect(await wire.call(request, PATIENCE_MS)).toMatchObject({ code: 0 });
}

async function makeTopic(site: Site, masters: readonly string[]): Promise<void> {
  for (const master of masters) {
    using wire = await Wire.connect(master, 60_000);
    await until(`the topic at ${master}`, () =>
      createTopic(wire, TOPIC, '', 4).then(
        () => true,
        () => false,
      ),
    );
  }
  await site.routes(TOPIC, masters);
}

function brokerAt(
  site: Site,
  machine: number,
  brokerName: string,
  host = site.hostOf(machine),
): Settings {
  const store = `${site.folder}/${machine}/${brokerName}`;
  return {
    ...SMALL,
    brokerName,
    namesrvAddr: site.nameServer,
    bindAddress: host,
    brokerIP1: host,
    brokerIP2: host,
    storePathRootDir: store,
    storePathCommitLog: `${store}/commitlog`,
  };
}

function portInContainer(container: number, group: number): number {
  return 24_011 + 100 * container + 10 * group;
}

/** With the settings of RocketMQ's own example. Each container has the master of one group. */
function fileInContainer(site: Site, container: number, group: number): string {
  const brokerName = `broker-${'ab'[group]}`;
  const listenPort = portInContainer(container, group);
  return optionFile(`${site.folder}/${container + 1}/${brokerName}.conf`, {
    ...brokerAt(site, container + 1, brokerName, SHARED_HOST),
    brokerId: container === group ? 0 : 1,
    brokerRole: container === group ? 'SYNC_MASTER' : 'SLAVE',
    listenPort,
    haListenPort: listenPort + 1,
    totalReplicas: 2,
    inSyncReplicas: 2,
    minInSyncReplicas: 1,
    enableAutoInSyncReplicas: true,
    slaveReadEnable: true,
    enableSlaveActingMaster: true,
  });
}
