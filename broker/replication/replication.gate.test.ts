import { expect, test } from 'vitest';
import { RemotingClient } from '../../network/remoting/mod.ts';
import { haRuntimeInfo } from '../../protocol/bodies/mod.ts';
import { brokerRequests, decodeRecords, responseCodes } from '../../protocol/mod.ts';
import type { MetricsRegistry } from '../../runtime/metrics/mod.ts';
import { sleep } from '../../runtime/mod.ts';
import {
  type BrokerWorld,
  brokerConfig,
  pullHeader,
  sendHeader,
  withBroker,
} from '../../test/fakes/broker-world.ts';
import { Group } from '../../test/fakes/group-world.ts';
import { STORE } from '../../test/simulation/clusters/servers.ts';
import { SimulatedCluster } from '../../test/simulation/clusters/simulated-cluster.ts';
import { NAME_SERVER, singleBroker } from '../../test/simulation/clusters/specs.ts';
import { topicOf } from '../../test/simulation/life/group-client.ts';
import type { Host } from '../../test/simulation/mod.ts';
import { startBroker } from '../main.ts';

const SLAVE = '127.0.0.1:11011';
const slaveSettings = [
  'listenPort=11011',
  'storePathRootDir=/data/slave',
  'brokerRole=SLAVE',
  'brokerId=1',
  'slaveReadEnable=true',
  'haMasterAddress=127.0.0.1:10912',
];

/** Without a name server the slave does not find its master's topics: it is told this one. */
async function slaveBodies({ client }: BrokerWorld): Promise<string[]> {
  const { PULL_MESSAGE, UPDATE_AND_CREATE_TOPIC } = brokerRequests;
  const fields = UPDATE_AND_CREATE_TOPIC.request.encode(topicOf('orders', '', 4));
  await client.call(SLAVE, { code: UPDATE_AND_CREATE_TOPIC.code, fields });
  const pull = { code: PULL_MESSAGE.code, fields: PULL_MESSAGE.request.encode(pullHeader()) };
  const { body } = await client.call(SLAVE, pull);
  return [...decodeRecords(body)].map((record) => record.body.toString());
}

test('a slave goes on where it was after it or its master was away', async () => {
  await withBroker([], async (world) => {
    const { ask, restart, runtime } = world;
    const send = (body: string) => ask('SEND_MESSAGE', sendHeader(), Buffer.from(body));
    await send('before');
    let slave = await startBroker(runtime, brokerConfig(slaveSettings));
    await sleep(runtime.clock, 3000);
    await slave.close();
    await send('without the slave');
    slave = await startBroker(runtime, brokerConfig(slaveSettings));
    await sleep(runtime.clock, 3000);
    await restart();
    await send('after a restart of the master');
    await sleep(runtime.clock, 5000);
    const all = ['before', 'without the slave', 'after a restart of the master'];
    expect(await slaveBodies(world)).toEqual(all);
    await slave.close();
  });
});

test('master and slave say how much of the log went to the slave in the last second', async () => {
  await withBroker([], async ({ ask, client, runtime }) => {
    const slave = await startBroker(runtime, brokerConfig(slaveSettings));
    const askSlave = (name: 'GET_BROKER_HA_STATUS' | 'RESET_MASTER_FLUSH_OFFSET', fields = {}) =>
      client.call(SLAVE, { code: brokerRequests[name].code, fields });
    await sleep(runtime.clock, 3000);
    for (let count = 0; count < 20; count++) {
      await ask('SEND_MESSAGE', sendHeader(), Buffer.alloc(1000));
    }
    await askSlave('RESET_MASTER_FLUSH_OFFSET', { masterFlushOffset: '7' });
    await sleep(runtime.clock, 1000);
    const ofMaster = haRuntimeInfo.decode((await ask('GET_BROKER_HA_STATUS', {})).body);
    const ofSlave = haRuntimeInfo.decode((await askSlave('GET_BROKER_HA_STATUS')).body);
    const sent = ofMaster.haConnectionInfo[0]?.transferredByteInSecond;
    expect(sent).toBeGreaterThan(20_000);
    expect(ofSlave.haClientRuntimeInfo).toMatchObject({
      transferredByteInSecond: sent,
      masterFlushOffset: 7,
    });
    await slave.close();
  });
});

test('a slave with other messages than its master is refused, and no sender relies on it', async () => {
  const settings = ['brokerRole=SYNC_MASTER', 'inSyncReplicas=2'];
  await withBroker(settings, async ({ ask, client, runtime }) => {
    // It has been a master, and does not know where to compare its log.
    const alone = await startBroker(
      runtime,
      brokerConfig(['listenPort=11011', 'storePathRootDir=/data/slave']),
    );
    const { code, request } = brokerRequests.SEND_MESSAGE;
    const fields = request.encode(sendHeader());
    for (let count = 0; count < 5; count++) {
      await client.call(SLAVE, { code, fields, body: Buffer.from('another message') });
    }
    await alone.close();
    const slave = await startBroker(runtime, brokerConfig(slaveSettings));
    await sleep(runtime.clock, 3000);
    const answer = await ask('SEND_MESSAGE', sendHeader(), Buffer.from('short'));
    expect(answer.code).toBe(responseCodes.SLAVE_NOT_AVAILABLE);
    await slave.close();
  });
});

test('a slave has the topics of its master as soon as a name server has told it who that is', async () => {
  const { cluster, one, send, simulation, start } = pair();
  await start(one, []);
  await send(one);
  cluster.startBrokers(singleBroker('other', asSlave));
  await simulation.run(1500);
  const asked = { code: brokerRequests.GET_TOPIC_CONFIG.code, fields: { topic: 'orders' } };
  const found = await simulation.settle(
    new RemotingClient(cluster.runtime).call('other:10911', asked),
  );
  expect(found.code).toBe(responseCodes.SUCCESS);
});

test('a master whose replication port was taken at its start gets it when a slave comes', async () => {
  const { simulation } = pair();
  const host = simulation.host('brokers');
  const runtime = host.boot();
  const group = ['brokerName=g', `namesrvAddr=${NAME_SERVER}`, 'brokerIP1=brokers'];
  const start = (...settings: string[]) =>
    simulation.settle(startBroker(runtime, brokerConfig([...group, ...settings])));
  // Its port for sends is two below `listenPort`.
  const startNeighbour = () => start('brokerName=n', 'listenPort=10914', 'storePathRootDir=/n');
  let neighbour = await startNeighbour();
  await start('brokerRole=SYNC_MASTER', 'inSyncReplicas=2');
  await simulation.settle(neighbour.close());
  await simulation.run(5000);
  neighbour = await startNeighbour();
  await simulation.settle(neighbour.close());

  await start('brokerRole=SLAVE', 'brokerId=1', 'listenPort=11011', 'storePathRootDir=/slave');
  await simulation.run(5000);
  const { code, request } = brokerRequests.SEND_MESSAGE;
  const send = { code, fields: request.encode(sendHeader()), body: Buffer.from('hello') };
  const answer = await simulation.settle(new RemotingClient(runtime).call('brokers:10911', send));
  expect(answer.code).toBe(responseCodes.SUCCESS);
});

/** Hosts for the brokers of group `g`, with a name server and a client. */
function pair() {
  const cluster = new SimulatedCluster({
    groups: [singleBroker('one'), singleBroker('other'), singleBroker('behind')],
    settings: { broker: ['brokerName=g', 'flushIntervalCommitLog=60000'] },
  });
  const { runtime, simulation } = cluster;
  cluster.server('names0').start();
  const connect = () => new RemotingClient(runtime);
  const { GET_MAX_OFFSET, PULL_MESSAGE, SEND_MESSAGE } = brokerRequests;
  return {
    simulation,
    cluster,
    one: cluster.server('one').host,
    other: cluster.server('other').host,
    behind: cluster.server('behind').host,
    send: async ({ name }: Host, body = '.'.repeat(5000)) => {
      const fields = SEND_MESSAGE.request.encode(sendHeader());
      const request = { code: SEND_MESSAGE.code, fields, body: Buffer.from(body) };
      return (await simulation.settle(connect().call(`${name}:10911`, request))).code;
    },
    bodiesOf: async ({ name }: Host) => {
      const reply = connect().request(`${name}:10911`, PULL_MESSAGE, { header: pullHeader() });
      const records = decodeRecords((await simulation.settle(reply)).body);
      return Array.from(records, ({ body }) => String(body));
    },
    endOf: async ({ name }: Host) => {
      const request = { header: { topic: 'orders', queueId: 0 } };
      const reply = connect().request(`${name}:10911`, GET_MAX_OFFSET, request);
      return (await simulation.settle(reply)).header.offset;
    },
    start: async (host: Host, settings: readonly string[]) => {
      cluster.startBrokers(singleBroker(host.name, settings));
      await simulation.run(5000);
    },
  };
}

const asSlave = ['brokerRole=SLAVE', 'brokerId=1'];

test.each(['a power cut', 'a restore', 'a return to a copy', 'a return to a snapshot'])(
  'a slave keeps what its SYNC_MASTER has lost in %s, and can take over',
  async (loss) => {
    const { endOf, one, other, send, simulation, start } = pair();
    const asMaster = ['brokerRole=SYNC_MASTER', 'inSyncReplicas=2'];
    if (/restore|snapshot/.test(loss)) asMaster.push('flushDiskType=SYNC_FLUSH');
    await start(one, asMaster);
    await start(other, asSlave);
    expect(await send(one)).toBe(0);
    const backup = one.snapshot();
    for (let count = 1; count < 20; count++) expect(await send(one)).toBe(0);
    if (loss === 'a return to a copy') one.kill();
    else one.crash();
    if (loss !== 'a power cut') one.replaceDisk(backup);
    if (loss === 'a restore') {
      await simulation.settle(one.boot().disk.remove(`${STORE}/gantry-replica`));
      one.kill();
    }
    await start(one, asMaster);
    await simulation.run(30_000);
    expect(await endOf(one)).toBeLessThan(20);
    expect(await endOf(other)).toBe(20);

    for (const host of [one, other]) host.kill();
    await start(other, asMaster);
    await start(one, asSlave);
    expect([await send(other), await endOf(other)]).toEqual([0, 21]);
  },
);

test('a promoted slave keeps its messages if a person undoes the failover too early', async () => {
  const { endOf, one, other, send, simulation, start } = pair();
  const roles = async (master: Host, slave: Host) => {
    for (const host of [one, other]) host.kill();
    await start(master, []);
    await start(slave, asSlave);
  };
  await roles(one, other);
  await send(one);
  await simulation.run(1000);
  for (const host of [one, other]) host.kill();
  await start(other, []);
  for (let count = 0; count < 5; count++) await send(other);
  await roles(one, other);
  expect([await endOf(one), await endOf(other)]).toEqual([1, 6]);
  await roles(other, one);
  await roles(one, other);
  await send(one);
  await roles(one, other);
  expect([await endOf(one), await endOf(other)]).toEqual([7, 7]);
});

test('a slave keeps acknowledged messages if a person promotes one that lacks them', async () => {
  const { behind, endOf, one, other, send, simulation, start } = pair();
  await start(one, ['brokerRole=SYNC_MASTER', 'inSyncReplicas=2']);
  await start(other, asSlave);
  await start(behind, ['brokerRole=SLAVE', 'brokerId=2']);
  await send(one);
  await simulation.run(1000);
  behind.kill();
  for (let count = 0; count < 5; count++) expect(await send(one)).toBe(0);
  one.kill();
  await start(behind, []);
  await simulation.run(60_000);
  expect([await endOf(behind), await endOf(other)]).toEqual([1, 6]);
});

test('a former SYNC_MASTER keeps what it has acknowledged if its successor lacks that', async () => {
  const { endOf, one, other, send, simulation, start } = pair();
  await start(one, ['brokerRole=SYNC_MASTER', 'inSyncReplicas=2']);
  await start(other, asSlave);
  await send(one);
  const early = other.snapshot();
  for (let count = 0; count < 5; count++) expect(await send(one)).toBe(0);
  await simulation.run(1500);
  for (const host of [one, other]) host.kill();
  other.replaceDisk(early);
  await start(other, []);
  await start(one, asSlave);
  expect([await endOf(other), await endOf(one)]).toEqual([1, 6]);
});

test('a former SYNC_MASTER cuts what it wrote while it went on alone, and follows', async () => {
  const { endOf, one, other, send, simulation, start } = pair();
  const acting = ['enableSlaveActingMaster=true', 'enableAutoInSyncReplicas=true'];
  await start(one, ['brokerRole=SYNC_MASTER', 'inSyncReplicas=2', ...acting]);
  await start(other, [...asSlave, ...acting]);
  await send(one);
  other.kill();
  await simulation.run(5000);
  expect(await send(one)).toBe(0);
  await simulation.run(2000);
  one.kill();
  await start(other, []);
  await start(one, asSlave);
  expect(await endOf(one)).toBe(1);
});

test.each([
  ['waits for its slave', 2, false],
  ['does not wait', 1, true],
])(
  'a master that %s is replaced by hand, and returns as a slave with the same messages',
  async (_, copies, acknowledgesAlone) => {
    const { bodiesOf, one, other, send, simulation, start } = pair();
    const readable = [...asSlave, 'slaveReadEnable=true'];
    const timeouts = ['slaveTimeout=300', 'syncFlushTimeout=300'];
    await start(one, ['brokerRole=SYNC_MASTER', `inSyncReplicas=${copies}`, ...timeouts]);
    await start(other, asSlave);
    expect(await send(one, 'copied')).toBe(0);
    await simulation.run(1000);
    simulation.network.partition('one', 'other');
    expect((await send(one, 'missed')) === 0).toBe(acknowledgesAlone);
    for (const host of [one, other]) host.kill();
    simulation.network.heal();
    await start(other, []);
    expect(await send(other, 'new')).toBe(0);
    await start(one, readable);
    expect(await bodiesOf(other)).toEqual(['copied', 'new']);
    expect(await bodiesOf(one)).toEqual(['copied', 'new']);
  },
);

test('a master prepares no replica of another group', () =>
  withBroker([], async ({ ask }) => {
    const { remark } = await ask('PREPARE_REPLICA', { needsSnapshot: false, brokerName: 'other' });
    expect(remark).toContain('brokerName is other on the replica');
    const exchange = await ask('EXCHANGE_BROKER_HA_INFO', { brokerName: 'other' });
    expect(exchange.remark).toContain('a broker of other');
  }));

test('a SYNC_MASTER with SYNC_FLUSH needs no person after a power cut under load', async () => {
  const { one, other, send, simulation, start } = pair();
  const asMaster = ['brokerRole=SYNC_MASTER', 'inSyncReplicas=2', 'flushDiskType=SYNC_FLUSH'];
  await start(one, asMaster);
  await start(other, asSlave);
  expect(await send(one)).toBe(0);
  const before = { ...one.diskFaults };
  Object.assign(one.diskFaults, { syncUsMin: 6e7, syncUsMax: 6e7, survival: 'none' });
  await send(one).catch(() => undefined);
  one.crash();
  Object.assign(one.diskFaults, before);
  await start(one, asMaster);
  await simulation.run(30_000);
  expect(await send(one)).toBe(0);
});

test('a slave that starts before its master follows it within seconds', async () => {
  const { one, other, send, start } = pair();
  await start(other, asSlave);
  await start(one, ['brokerRole=SYNC_MASTER', 'inSyncReplicas=2']);
  expect(await send(one)).toBe(0);
});

test('a replica that claims more than its master has does not count', async () => {
  const settings = ['brokerRole=SYNC_MASTER', 'inSyncReplicas=2', 'slaveTimeout=300'];
  await withBroker(settings, async ({ ask, runtime }) => {
    let isClosed = false;
    const events = {
      onData: () => undefined,
      onDrain: () => undefined,
      onClose: () => {
        isClosed = true;
      },
    };
    const replica = await runtime.network.dial({ host: '127.0.0.1', port: 10_912 }, events, 1000);
    const report = (logEnd: number): void => {
      const bytes = Buffer.alloc(8);
      bytes.writeBigInt64BE(BigInt(logEnd));
      replica.write(bytes);
    };
    report(0);
    await sleep(runtime.clock, 10);
    expect(isClosed).toBe(false);
    report(1_000_000);
    await sleep(runtime.clock, 10);
    expect(isClosed).toBe(true);
    const { code } = await ask('SEND_MESSAGE', sendHeader());
    expect(code).not.toBe(responseCodes.SUCCESS);
  });
});

test('silent connections to the replication port are few, and share their warnings', () =>
  withBroker([], async ({ runtime, simulation }) => {
    let open = 0;
    const events = { onData() {}, onDrain() {}, onClose: () => void open-- };
    for (let count = 0; count < 200; count++, open++) {
      await runtime.network.dial({ host: '127.0.0.1', port: 10_912 }, events, 1000);
    }
    await sleep(runtime.clock, 1000);
    expect(open).toBe(32);
    await sleep(runtime.clock, 30_000);
    expect(simulation.history.sentences.get('Closed the connection of a replica')).toBeLessThan(4);
  }));

/** The values of the gauges that have one, by their names without `gantry_`. */
function gaugesOf(registry: MetricsRegistry | undefined): Record<string, number> {
  const families = [...(registry?.families() ?? [])];
  const ours = families.filter(({ name }) => /^gantry_(?:broker_master|replica)/.test(name));
  return Object.fromEntries(
    ours.flatMap((family) =>
      Array.from(family.samples(), ({ value }) => [family.name.replace('gantry_', ''), value]),
    ),
  );
}

const shown = (group: Group, host: Host) => gaugesOf(group.brokerOn(host)?.registry);

test('a broker without controllers is a master without lag, and has no set in sync', () =>
  withBroker([], ({ broker }) => {
    expect(gaugesOf(broker.registry)).toEqual({ broker_master: 1, replication_lag_bytes: 0 });
    return Promise.resolve();
  }));

test('only the master shows its replicas, also after a hand-over', async () => {
  const group = await Group.ofThree();
  const [former, successor] = group.roles;
  await group.handOverTo(successor);
  await group.heal();
  await group.simulation.run(1000);
  expect(shown(group, former)).toEqual({ broker_master: 0 });
  expect(shown(group, successor)).toEqual({
    broker_master: 1,
    replicas_in_sync: 3,
    replicas_in_sync_min: 2,
    replication_lag_bytes: 0,
  });
});

test('a replica that stands still has lag and is not in sync, until it goes on', async () => {
  const group = await Group.ofThree();
  const [master, replica] = group.roles;
  replica.pause(10_000);
  await group.send('orders', 20_000);
  await group.simulation.run(4000);
  expect(shown(group, master)['replicas_in_sync']).toBe(2);
  expect(shown(group, master)['replication_lag_bytes']).toBeGreaterThan(20_000);
  await group.simulation.run(10_000);
  expect(shown(group, master)).toMatchObject({ replicas_in_sync: 3, replication_lag_bytes: 0 });
});

test('a lost replica is not in sync, even while no controller can change the set', async () => {
  const group = await Group.ofThree();
  const [master, replica] = group.roles;
  for (const host of [...group.controllers, replica]) host.kill();
  await group.simulation.run(1000);
  expect(shown(group, master)['replicas_in_sync']).toBe(2);
});
