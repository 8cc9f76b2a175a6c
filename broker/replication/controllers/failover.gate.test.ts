/** Three brokers and a controller on simulated hosts. */

import { expect, test } from 'vitest';
import { RemotingClient } from '../../../network/remoting/mod.ts';
import {
  brokerRequests,
  type Command,
  decodeRecords,
  nameServerRequests,
  responseCodes,
} from '../../../protocol/mod.ts';
import { readText } from '../../../runtime/mod.ts';
import { type Settings } from '../../../test/cluster/spec.ts';
import { pullHeader, requestOf, sendHeader } from '../../../test/fakes/broker-world.ts';
import { SimulatedCluster } from '../../../test/simulation/clusters/simulated-cluster.ts';
import { NAME_SERVER } from '../../../test/simulation/clusters/specs.ts';
import { type Host } from '../../../test/simulation/mod.ts';

const BALANCED = ['groupListenPort=10913', 'groupAddress=balancer:10913'];

interface Question {
  readonly fields?: Record<string, string>;
  readonly body?: Buffer;
  readonly port?: number;
}

class World extends SimulatedCluster {
  readonly controller = this.server('controller0').host;
  readonly brokers = new Map<string, Host>();
  readonly client = new RemotingClient(this.runtime);

  constructor() {
    super({ groups: [], controllers: 1, settings: { broker: ['brokerClusterName=c'] } });
    this.start();
  }

  /** Resolves when these brokers have had the time to get in sync. */
  static async of(names: readonly string[], settings?: Settings): Promise<World> {
    const world = new World();
    for (const name of names) world.add(name, settings);
    await world.simulation.run(4000);
    return world;
  }

  add(name: string, settings: Settings = []): Host {
    this.startBrokers({ name: 'orders', replication: 'controllers', hosts: [name], settings });
    const { host } = this.server(name);
    this.brokers.set(name, host);
    return host;
  }

  send(broker: string, port = 10_911): Promise<Command> {
    const request = requestOf('SEND_MESSAGE', sendHeader(), Buffer.from('hello'));
    return this.simulation.settle(this.client.call(`${broker}:${port}`, request));
  }

  ask(
    broker: string,
    code: number,
    { body, fields, port = 10_911 }: Question = {},
  ): Promise<Command> {
    return this.simulation.settle(this.client.call(`${broker}:${port}`, { code, fields, body }));
  }

  /** The broker that takes messages. */
  async master(): Promise<string> {
    for (const [name, { isRunning }] of this.brokers) {
      if (isRunning && (await this.send(name)).code === responseCodes.SUCCESS) return name;
    }
    throw new Error('no broker takes messages');
  }
}

test('the next master goes on soon, with all that was acknowledged', async () => {
  const world = await World.of(['a', 'b', 'c']);
  const first = await world.master();
  world.brokers.get(first)?.kill();
  await world.simulation.run(300);
  const second = await world.master();
  expect(second).not.toBe(first);
  world.brokers.get(first)?.restart();
  await world.simulation.run(3000);
  // The former master comes back as a slave.
  expect((await world.send(first)).code).toBe(responseCodes.SERVICE_NOT_AVAILABLE);
  expect(await world.master()).toBe(second);
});

test('timed messages are delivered by the next masters: all of them, none early', async () => {
  const world = await World.of(['a', 'b', 'c']);
  const count = 40;
  const first = await world.master();
  const times: number[] = [];
  for (let message = 0; message < count; message++) {
    times.push(world.simulation.nowMs + 500 * (message + 1));
    const properties = `TIMER_DELAY_MS\u0001${500 * (message + 1)}\u0002`;
    const { code, request } = brokerRequests.SEND_MESSAGE;
    const fields = request.encode(sendHeader({ topic: 'later', properties }));
    const body = Buffer.from(String(message));
    expect((await world.ask(first, code, { fields, body })).code).toBe(responseCodes.SUCCESS);
  }
  // Both masters end while messages wait and others are delivered.
  for (const durationMs of [6300, 6300]) {
    await world.simulation.run(durationMs);
    const master = await world.master();
    world.brokers.get(master)?.kill();
    await world.simulation.run(1000);
    world.brokers.get(master)?.restart();
  }
  await world.simulation.run(12_000);

  const last = await world.master();
  const delivered: { message: number; storedMs: number }[] = [];
  for (let queueOffset = 0; ;) {
    const { code, request } = brokerRequests.PULL_MESSAGE;
    const fields = request.encode(pullHeader({ topic: 'later', queueOffset }));
    const answer = await world.ask(last, code, { fields });
    if (answer.code !== responseCodes.SUCCESS) break;
    for (const { body, storeTimestamp } of decodeRecords(answer.body)) {
      delivered.push({ message: Number(body.toString()), storedMs: storeTimestamp });
    }
    queueOffset = Number(answer.fields['nextBeginOffset']);
  }
  expect(new Set(delivered.map(({ message }) => message)).size).toBe(count);
  // What a master has delivered is known to the others about a second later.
  expect(delivered.length - count).toBeLessThan(2 * 4);
  const startMs = Math.min(...delivered.map(({ storedMs }) => storedMs)) - (times[0] ?? 0);
  for (const { message, storedMs } of delivered) {
    expect(storedMs - startMs).toBeGreaterThanOrEqual((times[message] ?? 0) - 10);
  }
});

test('a broker keeps its id, and takes nothing before a controller has answered', async () => {
  const world = new World();
  const host = world.add('a');
  await world.simulation.run(1000);
  expect(await world.master()).toBe('a');
  world.controller.kill();
  host.kill();
  host.restart();
  await world.simulation.run(2000);
  expect((await world.send('a')).code).toBe(responseCodes.SERVICE_NOT_AVAILABLE);
  world.controller.restart();
  await world.simulation.run(3000);
  expect(await world.master()).toBe('a');
  host.kill();
  expect(readText(host.boot().disk, '/data/store/brokerIdentity')).toBe('c#orders#1');
});

test('with too few replicas in sync a message is refused, and taken when there are enough', async () => {
  const world = new World();
  world.add('a', ['minInSyncReplicas=2']);
  await world.simulation.run(1000);
  const refused = await world.send('a');
  expect([refused.code, refused.remark]).toEqual([
    responseCodes.SYSTEM_ERROR,
    'in-sync replicas not enough: 1 of 2',
  ]);
  world.add('b', ['minInSyncReplicas=2']);
  await world.simulation.run(3000);
  expect((await world.send('a')).code).toBe(responseCodes.SUCCESS);
});

test('while its replicas are late, a new master lets each send wait a moment, for ten seconds', async () => {
  const world = new World();
  world.add('a', ['minInSyncReplicas=2']);
  await world.simulation.run(1000);
  const waits: number[] = [];
  for (let attempt = 0; attempt < 15; attempt++) {
    const sinceMs = world.simulation.nowMs;
    expect((await world.send('a')).code).toBe(responseCodes.SYSTEM_ERROR);
    waits.push(Math.round((world.simulation.nowMs - sinceMs) / 1000));
  }
  expect(waits.slice(1, 8)).toEqual([1, 1, 1, 1, 1, 1, 1]);
  expect(waits.slice(-3)).toEqual([0, 0, 0]);
});

test('a master that stops lets another one take over, and one that is asked does too', async () => {
  const world = await World.of(['a', 'b', 'c']);
  const first = await world.master();
  const handOver = brokerRequests.HAND_OVER.code;
  const answer = await world.ask(first, handOver);
  expect(answer.code).toBe(responseCodes.SUCCESS);
  // No time has passed: the next one takes messages already.
  const second = await world.master();
  expect(second).not.toBe(first);
  const refused = await world.ask(first, handOver);
  expect(refused.remark).toBe('Cannot hand over to a replica: this is a slave');
  const taken = { fields: { brokerId: String(answer.fields['masterBrokerId']) } };
  const same = await world.ask(second, handOver, taken);
  expect(same.remark).toMatch(/^Cannot hand over to \d: it is the master already$/);
});

test('a client that asks the master to hand over is answered, also by the address of the group', async () => {
  const world = await World.of(['a', 'b', 'c'], ['groupListenPort=10913']);
  for (const port of [10_911, 10_913]) {
    const { code } = await world.ask(await world.master(), brokerRequests.HAND_OVER.code, { port });
    expect(code).toBe(responseCodes.SUCCESS);
    await world.simulation.run(3000);
  }
});

test('a group goes on when the controllers have lost their state', async () => {
  const world = await World.of(['a', 'b']);
  const before = await world.master();
  world.controller.kill();
  await world.simulation.settle(world.controller.boot().disk.remove('/data/controller'));
  world.controller.kill();
  world.controller.restart();
  await world.simulation.run(6000);
  world.brokers.get(before)?.kill();
  await world.simulation.run(2000);
  expect(await world.master()).not.toBe(before);
});

test('a master whose disk is full lets a replica with room take over', async () => {
  const world = await World.of(['a', 'b', 'c']);
  const first = await world.master();
  const faults = world.brokers.get(first)?.diskFaults;
  if (faults !== undefined) faults.full = true;
  await world.send(first);
  await world.simulation.run(1000);
  expect(await world.master()).not.toBe(first);
});

test('a master whose syncs do not end lets a replica take over', async () => {
  const world = new World();
  for (const name of ['a', 'b', 'c']) world.add(name, ['flushDiskType=SYNC_FLUSH']);
  await world.simulation.run(12_000);
  const first = await world.master();
  const faults = world.brokers.get(first)?.diskFaults;
  if (faults !== undefined) faults.syncUsMin = faults.syncUsMax = 600_000_000;
  await world.send(first).catch(() => undefined);
  await world.simulation.run(4000);
  const next = await world.master();
  expect(next).not.toBe(first);
  expect((await world.send(next)).code).toBe(responseCodes.SUCCESS);
});

test('a new master keeps senders waiting until a replica follows it', async () => {
  const world = await World.of(['a', 'b', 'c'], ['minInSyncReplicas=2']);
  world.brokers.get(await world.master())?.kill();
  await world.simulation.run(10);
  const codes: number[] = [];
  for (const [name, { isRunning }] of world.brokers) {
    if (isRunning) codes.push((await world.send(name)).code);
  }
  expect(codes).toContain(responseCodes.SUCCESS);
  expect(codes).not.toContain(responseCodes.SYSTEM_ERROR);
});

test('a broker that starts shows consumers nothing that an election could take back', async () => {
  const world = await World.of(['a', 'b'], ['slaveReadEnable=true', 'slaveTimeout=300']);
  const master = await world.master();
  for (const [name, host] of world.brokers) if (name !== master) host.kill();
  world.controller.kill();
  // Stored, but the other broker does not have it.
  expect((await world.send(master)).code).toBe(responseCodes.SYSTEM_ERROR);
  world.brokers.get(master)?.kill();
  world.brokers.get(master)?.restart();
  await world.simulation.run(1000);
  const { code, request } = brokerRequests.PULL_MESSAGE;
  const answer = await world.ask(master, code, { fields: request.encode(pullHeader()) });
  expect(Number(answer.fields['maxOffset'])).toBeLessThanOrEqual(1);
});

test('the settings show the role, and can be sent back as they are', async () => {
  const world = await World.of(['a', 'b']);
  const master = await world.master();
  const rolesOf = async (name: string): Promise<string[]> => {
    const { body } = await world.ask(name, brokerRequests.GET_BROKER_CONFIG.code);
    return body.toString().match(/^broker(?:Id|Role)=.*$/gm) ?? [];
  };
  for (const name of ['a', 'b']) {
    const roles = await rolesOf(name);
    expect(roles.includes('brokerId=0')).toBe(name === master);
    const { code } = brokerRequests.UPDATE_BROKER_CONFIG;
    const answer = await world.ask(name, code, { body: Buffer.from(`${roles.join('\n')}\n`) });
    expect([roles.length, answer.code]).toEqual([2, responseCodes.SUCCESS]);
  }
  // The id of a broker that comes back may be that with which each begins.
  world.brokers.get(master)?.kill();
  await world.simulation.run(3000);
  world.brokers.get(master)?.restart();
  await world.simulation.run(3000);
  expect(await rolesOf(master)).toContain('brokerRole=SLAVE');
});

test('clients reach the master by the port of the group on any broker', async () => {
  const world = await World.of(['a', 'b', 'c'], BALANCED);
  const sendByEach = async (): Promise<number[]> => {
    const codes: number[] = [];
    for (const name of world.brokers.keys()) codes.push((await world.send(name, 10_913)).code);
    return codes;
  };
  expect(await sendByEach()).toEqual([0, 0, 0]);
  const first = await world.master();
  world.brokers.get(first)?.kill();
  const other = [...world.brokers.keys()].find((name) => name !== first) ?? '';
  await world.simulation.run(5);
  // A new connection waits at the other broker until there is a master again.
  expect((await world.send(other, 10_913)).code).toBe(responseCodes.SUCCESS);
});

// Otherwise message groups and lite topics move to other broker groups, and lose their order.
test('a group stays in the routes while its last broker takes over its address', async () => {
  const world = await World.of(['a', 'b'], BALANCED);
  const first = await world.master();
  world.brokers.get(first)?.kill();
  const { code } = nameServerRequests.GET_ROUTEINFO_BY_TOPIC;
  const answers: Promise<Command>[] = [];
  for (let step = 0; step < 2000; step++) {
    answers.push(world.client.call(NAME_SERVER, { code, fields: { topic: 'orders' } }));
    await world.simulation.run(0.2);
  }
  await world.simulation.run(100);
  const routes = await Promise.all(answers);
  expect(routes.at(-1)?.body.toString()).toContain('balancer');
  expect(routes.filter((route) => route.code !== responseCodes.SUCCESS)).toHaveLength(0);
});

test.each([
  [0, 2],
  [5000, 1],
])('with groupReconnectMillis=%i, %i connections outlast an election', async (ms, count) => {
  const options = ['groupListenPort=10913', `groupReconnectMillis=${ms}`];
  const world = await World.of(['a', 'b', 'c'], options);
  const first = await world.master();
  world.brokers.get(first)?.kill();
  await world.simulation.run(2000);
  const others = [...world.brokers.keys()].filter((name) => name !== first);
  for (const name of others) expect((await world.send(name, 10_913)).code).toBe(0);
  await world.simulation.run(5000);
  const open = world.client.connected.filter((address) => address.endsWith(':10913'));
  expect(open).toHaveLength(count);
  expect(open).toContain(`${await world.master()}:10913`);
});

test('brokers that only miss the controllers still pass clients on to the master', async () => {
  const world = await World.of(['a', 'b', 'c'], ['groupListenPort=10913']);
  await world.master();
  world.controller.kill();
  // Longer than a master that has nothing to send is silent.
  await world.simulation.run(9000);
  for (const name of world.brokers.keys()) {
    expect((await world.send(name, 10_913)).code).toBe(responseCodes.SUCCESS);
  }
});

test('a master that is cut off sends the clients of the group to the other brokers', async () => {
  const world = await World.of(['a', 'b', 'c'], BALANCED);
  const first = await world.master();
  const others = [...world.brokers.keys()].filter((name) => name !== first);
  const { network } = world.simulation;
  for (const name of ['controller0', 'names0', ...others]) network.partition(first, name);
  // It waits for replicas that will never answer.
  await expect(world.send(first, 10_913)).rejects.toThrow('closed');
  await expect(world.send(first, 10_913)).rejects.toMatchObject({ code: 'Refused' });
  await world.simulation.run(500);
  for (const name of others) expect((await world.send(name, 10_913)).code).toBe(0);
  network.heal();
  await world.simulation.run(5000);
  expect((await world.send(first, 10_913)).code).toBe(responseCodes.SUCCESS);
});
