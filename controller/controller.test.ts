import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { RemotingClient } from '../network/remoting/mod.ts';
import { brokerReplicas, electMasterAnswer, syncStateSet } from '../protocol/bodies/mod.ts';
import { controllerRequests, type RequestHeader, responseCodes } from '../protocol/mod.ts';
import { encodeMessage } from '../raft/mod.ts';
import { controllerProgram } from '../test/simulation/clusters/servers.ts';
import { type Host, Simulation } from '../test/simulation/mod.ts';
import { LiveBrokers } from './live-brokers.ts';
import type { Controller } from './main.ts';

type Requests = typeof controllerRequests;
type Name = Extract<keyof Requests, string>;

const group = { clusterName: 'c', brokerName: 'orders' };

/** Three controllers, and brokers that are nothing but heartbeats. */
class World {
  readonly simulation = new Simulation(1);
  readonly hosts: readonly Host[] = ['n0', 'n1', 'n2'].map((name) => this.simulation.host(name));
  readonly #runtime = this.simulation.host('client').boot();
  readonly #client = new RemotingClient(this.#runtime, { callTimeoutMs: 1000 });
  /** Each broker has connections of its own. `cancel` makes it silent, `kill` ends it. */
  readonly brokers = new Map<number, { cancel(): void; kill(): void }>();
  leader = '';

  async start(): Promise<void> {
    for (const host of this.hosts) host.start(controllerProgram(host, this.hosts));
    await this.findLeader();
  }

  async findLeader(): Promise<void> {
    for (let attempt = 0; attempt < 100; attempt++) {
      await this.simulation.run(100);
      for (const { name, isRunning } of this.hosts) {
        if (!isRunning) continue;
        const answer = await this.ask('CONTROLLER_GET_METADATA_INFO', {}, { at: `${name}:9878` });
        if (answer.fields['isLeader'] !== 'true') continue;
        this.leader = `${name}:9878`;
        return;
      }
    }
    throw new Error('no controller leads');
  }

  ask<N extends Name>(
    name: N,
    header: RequestHeader<Requests, N>,
    { body, at = this.leader }: { body?: Buffer; at?: string } = {},
  ) {
    const { code, request } = controllerRequests[name];
    const fields = request.encode(header as never);
    return this.simulation.settle(this.#client.call(at, { code, fields, body }));
  }

  /** A broker that lives from now on, as master or slave. */
  async addBroker(brokerId: number, maxOffset = 0): Promise<void> {
    const address = `broker-${brokerId}:10911`;
    await this.ask('CONTROLLER_APPLY_BROKER_ID', {
      ...group,
      appliedBrokerId: brokerId,
      registerCheckCode: `${address};1`,
    });
    const { BROKER_HEARTBEAT: row } = controllerRequests;
    const host = this.simulation.host(`broker-${brokerId}`);
    const runtime = host.boot();
    const client = new RemotingClient(runtime);
    const beat = (): void => {
      const header = { ...group, brokerAddr: address, brokerId, epoch: 0, maxOffset };
      const fields = row.request.encode({ ...header, heartbeatTimeoutMills: 1000 });
      for (const { name } of this.hosts) {
        client.notify(`${name}:9878`, { code: row.code, fields }).catch(() => undefined);
      }
    };
    beat();
    const beats = runtime.clock.every(200, beat);
    this.brokers.set(brokerId, { cancel: () => beats.cancel(), kill: () => host.kill() });
    await this.simulation.run(50);
  }

  elect(brokerId: number, designateElect = false) {
    return this.ask('CONTROLLER_ELECT_MASTER', { ...group, brokerId, designateElect });
  }

  alter(masterBrokerId: number, masterEpoch: number, set: readonly number[], epoch: number) {
    const header = { brokerName: group.brokerName, masterBrokerId, masterEpoch };
    const body = syncStateSet.encode({ syncStateSet: set, syncStateSetEpoch: epoch });
    return this.ask('CONTROLLER_ALTER_SYNC_STATE_SET', header, { body });
  }

  async master(): Promise<string | undefined> {
    const answer = await this.ask('CONTROLLER_GET_REPLICA_INFO', { brokerName: group.brokerName });
    return answer.fields['masterBrokerId'];
  }
}

async function withWorld(body: (world: World) => Promise<void>): Promise<void> {
  const world = new World();
  await world.start();
  await body(world);
}

test('a controller that stops does not take its brokers for lost', async () => {
  const world = new World();
  const running: Controller[] = [];
  for (const host of world.hosts) {
    host.start(controllerProgram(host, world.hosts, (controller) => running.push(controller)));
  }
  await world.findLeader();
  await world.addBroker(1);
  await world.simulation.settle(Promise.all(running.map((controller) => controller.close())));
  expect(world.simulation.history.sentences.has('Lost a broker')).toBe(false);
});

describe('ids', () => {
  test('are given in order, and a repeated request gets the same one', () =>
    withWorld(async (world) => {
      const next = async () =>
        (await world.ask('CONTROLLER_GET_NEXT_BROKER_ID', group)).fields['nextBrokerId'];
      const apply = async (appliedBrokerId: number, registerCheckCode: string) =>
        (
          await world.ask('CONTROLLER_APPLY_BROKER_ID', {
            ...group,
            appliedBrokerId,
            registerCheckCode,
          })
        ).code;
      expect(await next()).toBe('1');
      expect(await apply(1, 'a:1;7')).toBe(responseCodes.SUCCESS);
      expect(await apply(1, 'a:1;7')).toBe(responseCodes.SUCCESS);
      expect(await apply(1, 'b:1;8')).toBe(responseCodes.CONTROLLER_BROKER_ID_INVALID);
      expect(await next()).toBe('2');
    }));
});

describe('a master', () => {
  test('is replaced by a replica that is in sync, and by no other', () =>
    withWorld(async (world) => {
      for (const id of [1, 2, 3]) await world.addBroker(id, id * 100);
      const elected = await world.elect(1);
      expect(elected.code).toBe(responseCodes.SUCCESS);
      expect(electMasterAnswer.decode(elected.body).syncStateSet).toEqual([3]);
      expect((await world.alter(3, 1, [1, 3], 1)).code).toBe(responseCodes.SUCCESS);
      world.brokers.get(3)?.cancel();
      await world.simulation.run(1500);
      expect(await world.master()).toBe('1');
      world.brokers.get(1)?.cancel();
      await world.simulation.run(1500);
      expect(await world.master()).toBeUndefined();
    }));

  test('stays while it lives, also when the leading controller dies', () =>
    withWorld(async (world) => {
      for (const id of [1, 2]) await world.addBroker(id);
      await world.elect(1);
      expect((await world.elect(2)).code).toBe(responseCodes.CONTROLLER_MASTER_STILL_EXIST);
      const before = await world.master();
      world.hosts.find(({ name }) => world.leader.startsWith(name))?.kill();
      await world.findLeader();
      await world.simulation.run(5000);
      expect(await world.master()).toBe(before);
    }));

  test('that dies with the leading controller is replaced as soon as another controller leads', () =>
    withWorld(async (world) => {
      for (const id of [1, 2]) await world.addBroker(id);
      await world.elect(1);
      await world.alter(1, 1, [1, 2], 1);
      world.hosts.find(({ name }) => world.leader.startsWith(name))?.kill();
      world.brokers.get(1)?.kill();
      await world.findLeader();
      await world.simulation.run(150);
      expect(await world.master()).toBe('2');
    }));

  test('can be chosen by hand among those in sync', () =>
    withWorld(async (world) => {
      for (const id of [1, 2]) await world.addBroker(id);
      await world.elect(1);
      expect((await world.elect(2, true)).code).toBe(responseCodes.CONTROLLER_ELECT_MASTER_FAILED);
      await world.alter(1, 1, [1, 2], 1);
      expect((await world.elect(2, true)).code).toBe(responseCodes.SUCCESS);
      expect(await world.master()).toBe('2');
    }));
});

test("a change of the set is refused with RocketMQ's codes", () =>
  withWorld(async (world) => {
    const {
      CONTROLLER_ALTER_SYNC_STATE_SET_FAILED: failed,
      CONTROLLER_BROKER_NOT_ALIVE: notAlive,
      CONTROLLER_FENCED_MASTER_EPOCH: masterEpoch,
      CONTROLLER_FENCED_SYNC_STATE_SET_EPOCH: setEpoch,
      CONTROLLER_INVALID_MASTER: invalidMaster,
      CONTROLLER_INVALID_REPLICAS: invalidReplicas,
    } = responseCodes;
    expect((await world.alter(1, 1, [1], 1)).code).toBe(failed);
    for (const id of [1, 2, 3]) await world.addBroker(id);
    await world.elect(1);
    world.brokers.get(3)?.cancel();
    await world.simulation.run(1500);
    const codes = [
      await world.alter(1, 1, [1], 1),
      await world.alter(2, 1, [1, 2], 1),
      await world.alter(1, 9, [1, 2], 1),
      await world.alter(1, 1, [1, 2], 9),
      await world.alter(1, 1, [1, 8], 1),
      await world.alter(1, 1, [1, 3], 1),
      await world.alter(1, 1, [2], 1),
    ].map(({ code }) => code);
    const expected = [
      failed,
      invalidMaster,
      masterEpoch,
      setEpoch,
      invalidReplicas,
      notAlive,
      failed,
    ];
    expect(codes).toEqual(expected);
  }));

test('the replicas of groups are shown, and dead ones can be removed', () =>
  withWorld(async (world) => {
    for (const id of [1, 2]) await world.addBroker(id);
    await world.elect(1);
    const shown = async () => {
      const body = Buffer.from(JSON.stringify([group.brokerName, 'unknown']));
      const answer = await world.ask('CONTROLLER_GET_SYNC_STATE_DATA', {}, { body });
      return brokerReplicas.decode(answer.body).replicasInfoTable.get(group.brokerName);
    };
    expect(await shown()).toMatchObject({
      masterBrokerId: 1,
      inSyncReplicas: [{ alive: true, brokerId: 1, brokerAddress: 'broker-1:10911' }],
      notInSyncReplicas: [{ alive: true, brokerId: 2 }],
    });
    const clean = async () => {
      const header = { ...group, brokerControllerIdsToClean: '2' };
      return (await world.ask('CLEAN_BROKER_DATA', header)).code;
    };
    expect(await clean()).toBe(responseCodes.CONTROLLER_INVALID_CLEAN_BROKER_METADATA);
    world.brokers.get(2)?.cancel();
    await world.simulation.run(1500);
    expect(await clean()).toBe(responseCodes.SUCCESS);
    expect((await shown())?.notInSyncReplicas).toEqual([]);
  }));

test('only the leader answers, and names itself everywhere', () =>
  withWorld(async (world) => {
    const other = world.hosts.find(({ name }) => !world.leader.startsWith(name))?.name ?? '';
    const at = `${other}:9878`;
    const refused = await world.ask('CONTROLLER_GET_NEXT_BROKER_ID', group, { at });
    expect(refused.code).toBe(responseCodes.CONTROLLER_NOT_LEADER);
    const { fields } = await world.ask('CONTROLLER_GET_METADATA_INFO', {}, { at });
    expect(fields).toMatchObject({
      controllerLeaderAddress: world.leader,
      isLeader: 'false',
      peers: 'n0:n0:9878;n1:n1:9878;n2:n2:9878;',
    });
  }));

test('a Raft message for another controller ends its connection, so that the name is looked up again', async () => {
  const world = new World();
  await world.start();
  const body = encodeMessage({ kind: 'take-over', from: 'n2', to: 'n1', term: 0 });
  const asked = world.ask('CONTROLLER_RAFT_MESSAGE', { group: 'g' }, { body, at: 'n0:9878' });
  await expect(asked).rejects.toMatchObject({
    name: 'NetworkError',
    code: expect.not.stringMatching('TimedOut'),
  });
});

test('a closed connection concerns only the groups whose heartbeats it has brought', () =>
  withWorld(async (world) => {
    for (let at = 0; at < 20; at++) {
      const header = { ...group, brokerName: `other-${at}`, brokerAddr: 'other:1', brokerId: 1 };
      await world.ask('BROKER_HEARTBEAT', header);
    }
    await world.addBroker(1);
    const visits = vi.spyOn(LiveBrokers.prototype, 'onDisconnected');
    onTestFinished(() => visits.mockRestore());
    world.brokers.get(1)?.kill();
    await world.simulation.run(50);
    expect(visits).toHaveBeenCalledTimes(world.hosts.length);
  }));
