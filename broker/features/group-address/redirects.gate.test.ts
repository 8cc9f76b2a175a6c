/** Clients behind a load balancer move to the master, on simulated hosts. */

import { expect, test } from 'vitest';
import { type Outgoing, RemotingClient } from '../../../network/remoting/mod.ts';
import { consumerConnection, heartbeatData } from '../../../protocol/bodies/mod.ts';
import {
  brokerRequests,
  type Command,
  clientRequests,
  languageCode,
  PULL_FLAG,
  responseCodes,
} from '../../../protocol/mod.ts';
import { type Runtime, sleep } from '../../../runtime/mod.ts';
import { ADMIN } from '../../../test/cluster/spec.ts';
import { pullHeader, sendHeader } from '../../../test/fakes/broker-world.ts';
import { ENFORCED_TLS, withClosedCluster } from '../../../test/fakes/closed-cluster.ts';
import { Group } from '../../../test/fakes/group-world.ts';
import { requestOf } from '../../../test/simulation/life/group-client.ts';
import type { Host } from '../../../test/simulation/mod.ts';

const { HEART_BEAT, SEND_MESSAGE, UNREGISTER_CLIENT } = brokerRequests;
const BALANCER = 'balancer:10913';
const BEAT_MS = 1100;
const consumerGroup = 'readers';
const BEAT = {
  code: HEART_BEAT.code,
  body: heartbeatData.encode({
    clientID: 'one',
    consumerDataSet: [
      {
        consumeFromWhere: 'CONSUME_FROM_LAST_OFFSET',
        consumeType: 'CONSUME_PASSIVELY',
        groupName: consumerGroup,
        messageModel: 'CLUSTERING',
        subscriptionDataSet: [],
        unitMode: false,
      },
    ],
    producerDataSet: [{ groupName: 'writers' }],
    heartbeatFingerprint: 0,
    withoutSub: false,
  }),
};

async function startGroup(
  settings: string[] = [],
  mode: Group['modeName'] = 'controllers',
): Promise<Group> {
  const group = new Group(1);
  group.modeName = mode;
  group.settings.push('groupListenPort=10913', ...settings);
  group.grow(3);
  await group.heal();
  await group.send('orders');
  return group;
}

/** The load balancer chooses `targets` in turn. */
function clientOf({ simulation }: Group, targets: readonly Host[], name = 'application') {
  const runtime = simulation.host(name).boot();
  const dialled: string[] = [];
  const told: Command[] = [];
  const dial: Runtime['network']['dial'] = ({ port }, ...rest) => {
    const host = targets[dialled.length % targets.length]?.name ?? '';
    dialled.push(host);
    return runtime.network.dial({ host, port }, ...rest);
  };
  const network = { dial } as Runtime['network'];
  const remoting = new RemotingClient(
    { ...runtime, network },
    { onRequest: (one) => told.push(one) },
  );
  const beat = async (count: number, changes: Partial<Outgoing> = {}): Promise<void> => {
    for (let sent = 0; sent < count; sent++) {
      if (sent > 0) await simulation.run(BEAT_MS);
      const answer = await simulation.settle(remoting.call(BALANCER, { ...BEAT, ...changes }));
      expect(answer.code).toBe(0);
    }
  };
  return { beat, clock: runtime.clock, dialled, remoting, told };
}

test('a client moves until it reaches the master, and its sends succeed once and in order', async () => {
  const group = await startGroup();
  const targets = group.roles.toReversed();
  const { beat, clock, dialled, remoting } = clientOf(group, targets);
  const fields = SEND_MESSAGE.request.encode(sendHeader());
  const send = { code: SEND_MESSAGE.code, fields, body: Buffer.from('x') };
  const sends: Promise<Command>[] = [];
  const timer = clock.every(10, () => void sends.push(remoting.call(BALANCER, send)));
  await beat(4);
  timer.cancel();
  const answers = await group.simulation.settle(Promise.all(sends));
  expect(dialled).toEqual(targets.map(({ name }) => name));
  expect(answers.map((one) => Number(one.fields['queueOffset']))).toEqual(
    sends.map((_, at) => at + 1),
  );
});

test('requests wait while a client is sent away, so that its threads rest, and are served then', async () => {
  const group = await startGroup();
  const { beat, clock, remoting } = clientOf(group, group.replicas());
  await beat(1);
  await group.simulation.run(BEAT_MS);
  const connection = await remoting.connect(BALANCER);
  const codes: number[] = [];
  const call = () => void connection.call(BEAT, 1000).then(({ code }) => codes.push(code));
  call();
  clock.after(12, call);
  await group.simulation.run(200);
  expect(codes).toEqual([responseCodes.GO_AWAY, responseCodes.SUCCESS]);
});

test('no pull or pop waits on a connection that its client has left, but those of others do', async () => {
  const group = await startGroup(['enableLmq=true']);
  const moving = clientOf(group, group.replicas());
  const staying = clientOf(group, group.replicas(), 'other');
  const { code, request } = brokerRequests.PULL_MESSAGE;
  const waiting = {
    sysFlag: PULL_FLAG.suspend | PULL_FLAG.subscription,
    suspendTimeoutMillis: 15_000,
  };
  const pulls = [{ queueOffset: 1 }, { topic: '%LMQ%room' }].map((place) => ({
    code,
    fields: request.encode(pullHeader({ ...waiting, ...place })),
  }));
  const place = { consumerGroup, topic: 'orders', queueId: 0, maxMsgNums: 1, initMode: 1 };
  const times = { invisibleTime: 5000, pollTime: 15_000, bornTime: moving.clock.wallMs() };
  await group.codeOf('POP_MESSAGE', { ...place, ...times });
  const answered = [moving, staying].map(({ remoting }) => {
    const codes: number[] = [];
    for (const poll of [...pulls, requestOf('POP_MESSAGE', { ...place, ...times })]) {
      void remoting.call(BALANCER, poll).then((answer) => codes.push(answer.code));
    }
    return codes;
  });
  await moving.beat(2);
  await group.simulation.run(100);
  const { POLLING_TIMEOUT, PULL_NOT_FOUND } = responseCodes;
  expect(answered.map((codes) => codes.toSorted((one, other) => one - other))).toEqual([
    [PULL_NOT_FOUND, PULL_NOT_FOUND, POLLING_TIMEOUT],
    [],
  ]);
});

test('a connection that has waited at a slave for the election stays open', async () => {
  const group = await startGroup();
  const [master, ...slaves] = group.roles;
  const clients = slaves.map((host) => clientOf(group, [host], `client of ${host.name}`));
  for (const host of group.controllers) host.pause(200);
  master.kill();
  for (const { remoting } of clients) remoting.call(BALANCER, BEAT).catch(() => undefined);
  await group.simulation.run(2000);
  const areOpen = clients.map(({ remoting }) => remoting.connected.length > 0);
  expect(areOpen).toEqual(slaves.map((host) => host !== group.master));
});

test('a consumer that has moved is listed once, and leaves its group with all connections', async () => {
  const group = await startGroup();
  const { beat, dialled, remoting } = clientOf(group, group.roles.toReversed());
  await beat(2);
  expect(dialled).toHaveLength(2);
  const listed = await group.answerOf('GET_CONSUMER_CONNECTION_LIST', { consumerGroup });
  expect(listed && consumerConnection.decode(listed.body).connectionSet).toHaveLength(1);
  const fields = { clientID: 'one', consumerGroup };
  await group.simulation.settle(remoting.call(BALANCER, { code: UNREGISTER_CLIENT.code, fields }));
  expect(await group.codeOf('GET_CONSUMER_LIST_BY_GROUP', { consumerGroup })).toBe(1);
});

test.each([0, 10, 25, 200])(
  'a client that leaves %i ms after a heartbeat stays away',
  async (ms) => {
    const group = await startGroup();
    const { beat, remoting } = clientOf(group, group.roles.toReversed());
    await beat(1);
    await group.simulation.run(BEAT_MS);
    const answer = remoting.call(BALANCER, BEAT);
    await group.simulation.run(ms);
    const fields = { clientID: 'one', consumerGroup, producerGroup: 'writers' };
    await group.simulation.settle(
      remoting.call(BALANCER, { code: UNREGISTER_CLIENT.code, fields }),
    );
    expect((await group.simulation.settle(answer)).code).toBe(0);
    expect(await group.codeOf('GET_CONSUMER_LIST_BY_GROUP', fields)).toBe(1);
    expect(await group.codeOf('GET_PRODUCER_CONNECTION_LIST', fields)).toBe(1);
  },
);

test('clients that cannot move are not asked, and others only `groupRedirectsMax` times', async () => {
  const group = await startGroup(['groupRedirectsMax=1']);
  const { beat, dialled } = clientOf(group, group.replicas());
  await beat(2, { version: 475 });
  await beat(2, { language: languageCode('RUST') });
  expect(dialled).toHaveLength(1);
  await beat(3);
  expect(dialled).toHaveLength(2);
});

test.each(['controllers', 'dledger'] as const)(
  'with %s, no client moves while a broker is dead',
  async (mode) => {
    const group = await startGroup([], mode);
    const [master, relay, dead] = group.roles;
    const { beat, dialled } = clientOf(group, [relay, master]);
    dead.crash();
    await group.simulation.run(1000);
    await beat(3);
    expect(dialled).toHaveLength(1);
    await group.heal();
    await beat(2);
    expect(dialled).toHaveLength(2);
  },
);

test.each([
  { broker: 'the new master', index: 1, notices: 31 },
  { broker: 'a slave', index: 2, notices: 1 },
])(
  'after an election, $broker tells a consumer at its own address $notices times to rebalance',
  async ({ index, notices }) => {
    const group = await startGroup();
    const { roles, simulation } = group;
    const { remoting, told } = clientOf(group, roles.slice(index));
    await simulation.settle(remoting.call('slave:10911', BEAT));
    await simulation.run(100);
    told.length = 0;
    await group.handOverTo(roles[1]);
    await simulation.run(40_000);
    const notice = { code: clientRequests.NOTIFY_CONSUMER_IDS_CHANGED.code };
    expect(told).toMatchObject(Array.from({ length: notices }, () => notice));
  },
);

test('a new master ends its notices when the consumer arrives at the address of the group', async () => {
  const group = await startGroup();
  const [, successor] = group.roles;
  const { beat, remoting, told } = clientOf(group, [successor]);
  await group.simulation.settle(remoting.call('slave:10911', BEAT));
  await group.handOverTo(successor);
  await beat(1);
  await group.simulation.run(100);
  told.length = 0;
  await group.simulation.run(5000);
  expect(told).toEqual([]);
});

test('a broker refuses connections to the port of the group while it is cut off', async () => {
  const group = await startGroup();
  const { simulation } = group;
  const [master, ...replicas] = group.roles;
  const { beat, remoting } = clientOf(group, [master]);
  await beat(1);
  for (const { name } of [...replicas, ...group.controllers]) {
    simulation.network.partition(master.name, name);
  }
  await simulation.run(5000);
  const refusal = simulation.settle(remoting.connect(BALANCER));
  await expect(refusal).rejects.toMatchObject({ code: 'Refused' });
  simulation.network.heal();
  await simulation.run(3000);
  await beat(1);
});

test('a signed client with TLS moves, unless its user has a quota of connections', () =>
  withClosedCluster({ all: ENFORCED_TLS, brokers: ['groupListenPort=10913'] }, async (cluster) => {
    const slave = `${cluster.brokerHosts.find((one) => one !== cluster.masterHost)?.name}:10913`;
    const moves = async (username: string, quota: object): Promise<boolean> => {
      const user = { username, password: 'a-password', userType: 'Super', quota };
      const { code } = brokerRequests.AUTH_CREATE_USER;
      await cluster.call(ADMIN, {
        code,
        fields: { username },
        body: Buffer.from(JSON.stringify(user)),
      });
      const runtime = cluster.runtimeOf({ accessKey: username, secretKey: user.password });
      await using remoting = new RemotingClient(runtime);
      const first = await remoting.connect(slave);
      for (const waitMs of [0, BEAT_MS]) {
        await sleep(runtime.clock, waitMs);
        expect((await remoting.call(slave, BEAT)).code).toBe(0);
      }
      return first !== (await remoting.connect(slave));
    };
    expect([await moves('free', {}), await moves('bound', { connections: 1 })]).toEqual([
      true,
      false,
    ]);
  }));
