/** A DLedger group on simulated hosts. `test/simulation/life/` has the random faults. */
import { expect, test } from 'vitest';
import { RemotingClient } from '../../../network/remoting/mod.ts';
import { brokerRequests, dledgerRequests, responseCodes } from '../../../protocol/mod.ts';
import { encodeStreamMessage } from '../../../raft/mod.ts';
import { loadConfig } from '../../../runtime/config/mod.ts';
import { replaceFile } from '../../../runtime/mod.ts';
import { brokerConfig, sendHeader } from '../../../test/fakes/broker-world.ts';
import { DledgerWorld } from '../../../test/fakes/dledger-world.ts';
import { level } from '../../../test/levels/level.ts';
import { replace } from '../../../test/planted-defects.ts';
import { liveWholeLife } from '../../../test/simulation/life/life.ts';
import { brokerSchema } from '../../config.ts';
import { startBroker } from '../../main.ts';
import { Replicas } from '../replicas.ts';

const NEIGHBOUR = ['listenPort=10912', 'storePathRootDir=/neighbour'];
const PEERS = 'dLegerPeers=n0-a:1;n1-b:1;n2-c:1';

test.each([
  [[PEERS], 'dLegerSelfId is "", which is not in dLegerPeers'],
  [['dLegerPeers=n0-a:1;m0-b:1', 'dLegerSelfId=n0'], 'expected another number'],
  [['dLegerPeers=n0-a:1;n1-a:1', 'dLegerSelfId=n0'], 'another valid address'],
  [['dLegerPeers=a:1', 'dLegerSelfId=n0'], 'id-host:port of each broker'],
  [[PEERS, 'dLegerSelfId=n0', 'preferredLeaderId=n3'], 'expected ids of dLegerPeers'],
  [['dLegerPeers=n0-a:10912', 'dLegerSelfId=n0'], 'haListenPort is 10912, as the port of n0'],
  [[PEERS, 'dLegerSelfId=n0', 'enableControllerMode=true'], 'are both true'],
])('%j is refused', (settings, reason) => {
  const host = { name: 'a', address: '10.0.0.1', homeFolder: '/data', environment: {} };
  const assignments = ['enableDLegerCommitLog=true', ...settings];
  expect(() => loadConfig(brokerSchema, { host, assignments })).toThrow(reason);
});

test('a group of one broker leads alone, also after a crash', async () => {
  const group = await DledgerWorld.of(1);
  await group.send('one');
  group.master.kill();
  await group.heal();
  await group.send('two');
  expect(await group.served()).toEqual(['one@48', expect.stringMatching(/^two@/)]);
});

test('a hand-over to the master is refused with that reason', async () => {
  const group = await DledgerWorld.of(1);
  const { master, simulation } = group;
  const fields = { brokerId: String(group.idOf(master)) };
  const client = new RemotingClient(simulation.host('admin').boot());
  const answer = client.call(`${master.name}:10911`, {
    code: brokerRequests.HAND_OVER.code,
    fields,
  });
  expect((await simulation.settle(answer)).remark).toContain('it is the master already');
});

test('a frozen follower delays no send', async () => {
  const group = await DledgerWorld.of(3);
  await group.send('first');
  group.roles[1].pause(10_000);
  for (let count = 1; count <= 100; count++) {
    const startMs = group.simulation.nowMs;
    expect(await group.send('x'.repeat(30_000))).toBe(count);
    expect(group.simulation.nowMs - startMs).toBeLessThan(50);
  }
});

test('a send that no majority stores fails: clients would take a timeout code for a success', async () => {
  const group = await DledgerWorld.of(3);
  await group.send('first');
  const [master, ...followers] = group.roles;
  for (const host of followers) host.pause(800);
  const client = new RemotingClient(group.simulation.host('producer').boot());
  const { code, request } = brokerRequests.SEND_MESSAGE;
  const send = {
    code,
    fields: request.encode(sendHeader({ topic: 'orders' })),
    body: Buffer.from('x'),
  };
  const answer = await group.simulation.settle(client.call(`${master.name}:10911`, send));
  expect(answer).toMatchObject({
    code: responseCodes.SYSTEM_ERROR,
    remark: expect.stringContaining('no quorum has stored the message'),
  });
});

test('a killed master is replaced without an election timeout, and its messages are served', async () => {
  const group = await DledgerWorld.of(3);
  await group.send('kept');
  group.master.kill();
  await group.simulation.run(400);
  expect(await group.served()).toEqual([expect.stringMatching(/^kept@/)]);
});

test.each(['is elected again', 'must cut its log first'])(
  'delayed messages of a master that was cut off come once if it %s',
  async (fate) => {
    const group = await DledgerWorld.of(3);
    const [master, ...others] = group.roles;
    const { simulation } = group;
    await simulation.run(6000);
    await simulation.settle(group.clientOf(master).send('orders', 'late', 'DELAY\u00011\u0002'));
    await simulation.run(300);
    if (fate === 'is elected again') for (const host of others) host.kill();
    else for (const host of others) simulation.network.partition(master.name, host.name);
    await simulation.run(3000);
    simulation.network.heal();
    if (fate === 'is elected again') group.start(others[0]);
    await simulation.run(3000);
    if (group.master !== master) await group.handOverTo(master);
    await simulation.run(2000);
    expect(await group.served()).toEqual([expect.stringMatching(/^late@/)]);
  },
);

test('a broker keeps its messages if the others have lost their disks and begun again', async () => {
  const group = await DledgerWorld.of(3);
  await group.send('kept');
  const [master, ...others] = group.roles;
  const { writtenEnd } = group.brokerOn(master)?.store ?? {};
  master.kill();
  for (const host of others) {
    host.kill();
    host.replaceDisk();
    group.start(host);
  }
  group.forgetConfirmed();
  await group.simulation.run(13_000);
  expect(await group.send('new')).toBe(0);
  group.forgetConfirmed(master);
  group.start(master);
  await group.simulation.run(2000);
  expect(group.hasLogged('The master lacks confirmed messages')).toBe(true);
  expect(group.brokerOn(master)?.store.writtenEnd).toBe(writtenEnd);
});

test('a group says why it has no master, and an empty store in place of a lost one ends that', async () => {
  const group = await DledgerWorld.of(3);
  await group.send('kept');
  const [lost, replaced] = group.roles;
  for (const host of [lost, replaced]) {
    host.kill();
    host.replaceDisk();
  }
  group.start(replaced);
  await group.simulation.run(15_000);
  expect(group.hasLogged('The DLedger group has no master')).toBe(true);
  await group.heal();
  expect(await group.served()).toEqual([expect.stringMatching(/^kept@/)]);
});

test.each([
  [0, ['/data/store/checkpoint']],
  [1, ['/data/store/checkpoint']],
  [1, []],
])(
  'a broker that has only %i of its log files, and lacks %j, elects none that lags',
  async (kept, others) => {
    const group = new DledgerWorld(1, 3);
    group.mode = (host) => ['mappedFileSizeCommitLog=65536', ...group.dledgerSettingsOf(host)];
    await group.begin();
    const [master, lagging, damaged] = group.roles;
    await group.stop(lagging);
    for (let count = 0; count < 4; count++) await group.send('kept'.padEnd(20_000, '.'));
    for (const host of [damaged, master]) host.kill();
    const { disk } = damaged.boot();
    const folder = `/data/store/dledger-n${group.brokers.indexOf(damaged)}/data`;
    const files = disk.list(folder).map(({ name }) => `${folder}/${name}`);
    for (const path of [...files.sort().slice(kept), ...others]) {
      await group.simulation.settle(disk.remove(path));
    }
    damaged.kill();
    group.forgetConfirmed(damaged);
    for (const host of [lagging, damaged]) group.start(host);
    await group.simulation.run(8000);
    expect(() => group.master).toThrow('there is no master');
    await group.heal();
    expect(await group.served()).toHaveLength(4);
  },
);

test('a vote file that RocketMQ has left empty counts as lost', async () => {
  const group = await DledgerWorld.of(3);
  await group.send('kept');
  const [master, follower] = group.roles;
  await group.stop(follower);
  const path = `/data/store/dledger-n${group.brokers.indexOf(follower)}/currterm`;
  replaceFile(follower.boot().disk, path, '');
  follower.kill();
  master.kill();
  group.start(follower);
  await group.simulation.run(4000);
  expect(() => group.master).toThrow('there is no master');
  await group.heal();
});

test('the members change only after the votes of all stores are removed', async () => {
  const group = await DledgerWorld.of(3);
  await group.send('kept');
  const [master, ...others] = group.roles;
  for (const host of [...others, master]) await group.stop(host);
  const id = `n${group.brokers.indexOf(master)}`;
  const alone = [`dLegerPeers=${id}-${master.name}:40911`];
  const opening = Promise.resolve(group.programOf(master, alone)(master.boot()));
  await expect(group.simulation.settle(opening)).rejects.toThrow('belongs to a group of n0,n1,n2');
  master.kill();

  for (const [at, host] of group.brokers.entries()) {
    await group.simulation.settle(host.boot().disk.remove(`/data/store/dledger-n${at}/currterm`));
    host.kill();
  }
  group.start(master, alone);
  await group.simulation.run(2000);
  expect(await group.send('alone', master)).toBe(1);
});

test('a broker starts on a full disk before its first checkpoint', async () => {
  const group = await DledgerWorld.of(3);
  await group.send('kept');
  const [, follower] = group.roles;
  follower.diskFaults.full = true;
  follower.kill();
  group.start(follower);
  await group.simulation.run(1000);
  expect(group.brokerOn(follower)).toBeDefined();
});

test('a broker with other peers, or one of RocketMQ, is refused with the reason', async () => {
  const group = await DledgerWorld.of(3);
  const [master, follower] = group.roles;
  follower.kill();
  follower.replaceDisk();
  group.start(follower, ['dLegerPeers=n0-a:40911;n1-b:40911;n2-c:40911;n3-d:40911']);
  await group.simulation.run(1000);
  expect(group.hasLogged('Refused a message of another DLedger group')).toBe(true);
  expect(group.brokerOn(follower)?.ready()).toBe(false);
  const client = new RemotingClient(group.simulation.host('java').boot());
  const { code } = dledgerRequests.DLEDGER_VOTE;
  const { remark } = await group.simulation.settle(client.call(`${master.name}:40911`, { code }));
  expect(remark).toContain('cannot have brokers of both RocketMQ and Gantry');
});

test('a Raft message for another member ends its connection, so that the name is looked up again', async () => {
  const group = await DledgerWorld.of(3);
  const client = new RemotingClient(group.simulation.host('peer').boot());
  const { code, request } = dledgerRequests.DLEDGER_RAFT_MESSAGE;
  const header = { group: 'g', peers: 'n0;n1;n2', listenPort: 1, haListenPort: 2 };
  const body = encodeStreamMessage({ kind: 'take-over', from: 'n2', to: 'n1', term: 0 });
  await group.simulation.settle(
    client.notify('a:40911', { code, fields: request.encode(header), body }),
  );
  expect(client.connected).toEqual(['a:40911']);
  await group.simulation.run(100);
  expect(client.connected).toEqual([]);
});

test('a broker with another brokerName does not join, so it cannot become the master of that name', async () => {
  const group = await DledgerWorld.of(3);
  const [, follower] = group.roles;
  follower.kill();
  follower.replaceDisk();
  group.start(follower, ['brokerName=other', 'dLegerGroup=group']);
  await group.simulation.run(1000);
  expect(group.hasLogged('Refused a message of another DLedger group')).toBe(true);
  expect(group.brokerOn(follower)?.ready()).toBe(false);
  expect(await group.send('goes on')).toBe(0);
});

test('a new master that is cut off renews no lock, though it has not stepped down yet', async () => {
  const group = await DledgerWorld.of(3);
  await group.send('first');
  const [master, ...others] = group.roles;
  const mqSet = [{ brokerName: 'group', queueId: 0, topic: 'orders' }];
  const body = JSON.stringify({ clientId: 'one', consumerGroup: 'readers', mqSet });
  const lock = () => group.simulation.settle(group.clientOf(master).ask('LOCK_BATCH_MQ', {}, body));
  expect((await lock())?.body.toString()).toContain('orders');
  for (const { name } of others) group.simulation.network.partition(master.name, name);
  await group.simulation.run(1100);
  expect((await lock())?.remark).toContain('this broker is cut off from its group');
  expect(group.brokerOn(master)?.role.isMaster).toBe(true);
});

test('a master whose log nobody can copy steps down', async () => {
  const group = await DledgerWorld.of(3);
  using _ = replace(Replicas.prototype, 'start', () => () => undefined);
  group.master.kill();
  await group.simulation.run(17_000);
  expect(group.hasLogged('Too few brokers copy the log')).toBe(true);
});

test('a new group serves although nobody reaches the replication port of its first master', async () => {
  const group = new DledgerWorld(1, 3);
  let closed: Replicas | undefined;
  using _ = replace(Replicas.prototype, 'start', (start, replicas) => () => {
    closed ??= replicas;
    if (replicas !== closed) start();
  });
  group.grow(3);
  await group.simulation.run(25_000);
  expect(await group.send('first')).toBe(0);
});

test('a master whose replicas stay connected but get nothing leaves the group to them', async () => {
  const group = await DledgerWorld.of(3);
  await group.send('before');
  const stuck = group.master;
  {
    using _ = replace(Replicas.prototype, 'endOf', () => () => 0);
    let ends: Map<number, number> | undefined;
    using _ends = replace(Replicas.prototype, 'ends', (real) => {
      return function (this: Replicas) {
        return (ends ??= real.call(this));
      };
    });
    await group.simulation.run(200);
    await group.send('stuck').catch(() => undefined);
    for (let step = 0; step < 200 && !group.hasLogged('Too few brokers copy'); step++) {
      await group.simulation.run(100);
    }
  }
  await group.simulation.run(4000);
  expect(group.master.name).not.toBe(stuck.name);
  expect(await group.send('goes on')).toBeGreaterThan(0);
});

test('a preferred broker whose log nobody can copy leaves the group to the others for a while', async () => {
  const group = new DledgerWorld(1, 3);
  group.mode = (host) => ['preferredLeaderId=n0', ...group.dledgerSettingsOf(host)];
  await group.begin();
  await group.simulation.run(3000);
  await group.send('before');
  const preferred = group.master;
  await group.stop(preferred);
  {
    // As behind a firewall, it starts and votes, but no replica gets through.
    using _ = replace(Replicas.prototype, 'start', () => () => undefined);
    group.start(preferred);
    await group.simulation.run(10_000);
    expect(group.master.name).toBe(preferred.name);
  }
  await group.simulation.run(15_000);
  expect(group.hasLogged('Too few brokers copy the log')).toBe(true);
  expect(group.master.name).not.toBe(preferred.name);
  expect(await group.send('goes on')).toBe(1);
  if (level === 'quick') return;
  await group.simulation.run(300_000);
  expect(group.master.name).toBe(preferred.name);
});

test('a member holds its replication port also as a slave, and does not start without it', async () => {
  const group = await DledgerWorld.of(3);
  const { simulation } = group;
  const [, follower] = group.roles;
  await group.stop(follower);
  const runtime = follower.boot();
  const start = (...settings: string[]) =>
    simulation.settle(
      startBroker(runtime, brokerConfig([...group.dledgerSettingsOf(follower), ...settings])),
    );
  const other = await simulation.settle(startBroker(runtime, brokerConfig(NEIGHBOUR)));
  await expect(start('storePathRootDir=/member')).rejects.toThrow(':10912');
  await simulation.settle(other.close());
  await start('storePathRootDir=/member');
  await expect(simulation.settle(startBroker(runtime, brokerConfig(NEIGHBOUR)))).rejects.toThrow(
    ':10912',
  );
});

test('the simulation notices a master that waits for no follower', async () => {
  using _ = replace(Replicas.prototype, 'endOf', () => () => Number.MAX_SAFE_INTEGER);
  const { violation } = await liveWholeLife(1, ['master cut off from its replicas'], {
    mode: 'dledger',
    features: [],
  });
  // The first thing that is missed may be a message, or a change of a topic or a group.
  expect(violation).toMatch(/is lost|lacks the confirmed log|is \d+, expected \d+/);
});
