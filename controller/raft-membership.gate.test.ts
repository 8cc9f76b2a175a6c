import { describe, expect, test } from 'vitest';
import { RemotingClient } from '../network/remoting/mod.ts';
import { controllerRequests } from '../protocol/mod.ts';
import type { Member } from '../raft/mod.ts';
import { controllerProgram } from '../test/simulation/clusters/servers.ts';
import { type Host, Simulation } from '../test/simulation/mod.ts';
import type { Controller } from './main.ts';
import { nextMembers } from './raft-membership.ts';

const member = (id: string) => ({ id, address: `${id}:9878` });
const [a, b, c] = [member('a'), member('b'), member('c')];

describe('the next step to the wanted controllers', () => {
  const next = (members: Member[], wanted: Member[], caughtUp = '') =>
    nextMembers({ members, leader: a, isCaughtUp: (id) => id === caughtUp }, wanted);

  test('adds a new one without a vote, which it gets when it has everything', () => {
    const learner = { ...b, isLearner: true };
    expect(next([a], [a, b, c])).toEqual([a, learner]);
    expect(next([a, learner], [a, b, c])).toBeUndefined();
    expect(next([a, learner], [a, b, c], 'b')).toEqual([a, b]);
  });

  test('takes over a new address first', () => {
    const moved = { id: 'b', address: 'elsewhere:9878' };
    expect(next([a, b], [a, moved, c])).toEqual([a, moved]);
  });

  test('removes one at a time, the leader last', () => {
    expect(next([a, b, c], [c])).toEqual([a, c]);
    expect(next([a, c], [c])).toEqual([c]);
    expect(next([c], [c])).toBeUndefined();
  });
});

class World {
  readonly simulation = new Simulation(1);
  readonly hosts = ['n0', 'n1', 'n2'].map((name) => this.simulation.host(name));
  readonly controllers = new Map<Host, Controller>();
  readonly #client = new RemotingClient(this.simulation.host('client').boot());

  start(host: Host, among: readonly Host[]): void {
    host.start(controllerProgram(host, among, (it) => this.controllers.set(host, it)));
  }

  loseDisk(host: Host): void {
    host.kill();
    host.replaceDisk();
    host.restart();
  }

  /** Registers a broker in a new group, and resolves with whether the leader has committed that. */
  async addGroup(brokerName: string): Promise<boolean> {
    const { code } = controllerRequests.CONTROLLER_APPLY_BROKER_ID;
    const fields = { clusterName: 'c', brokerName, appliedBrokerId: '1', registerCheckCode: 'a;1' };
    const calls = this.hosts.map(({ name }) => this.#client.call(`${name}:9878`, { code, fields }));
    const answers = await this.simulation.settle(Promise.allSettled(calls));
    return answers.some((answer) => answer.status === 'fulfilled' && answer.value.code === 0);
  }

  /** The names of the broker groups that each controller knows. */
  get groups(): string[] {
    const namesOn = (host: Host) => [...(this.controllers.get(host)?.groups.all ?? [])];
    return this.hosts.map((host) =>
      namesOn(host)
        .map(({ brokerName }) => brokerName)
        .join(),
    );
  }

  /** The voters and the leader, as this controller says. */
  async state(host: Host): Promise<{ voters: string; leader: string | undefined }> {
    const { code } = controllerRequests.CONTROLLER_GET_METADATA_INFO;
    const call = this.#client.call(`${host.name}:9878`, { code });
    const { fields } = await this.simulation.settle(call);
    const voters = (fields['peers'] ?? '').split(';').filter((peer) => peer !== '');
    return {
      voters: voters.map((peer) => peer.slice(0, 2)).join(),
      leader: fields['controllerLeaderId'],
    };
  }

  /** Changes the peers of these controllers while they run. */
  async setPeers(hosts: readonly Host[], peers: readonly Host[]): Promise<void> {
    const { code } = controllerRequests.UPDATE_CONTROLLER_CONFIG;
    const value = peers.map(({ name }) => `${name}-${name}:9878`).join(';');
    const body = Buffer.from(`controllerDLegerPeers=${value}\n`);
    for (const { name } of hosts) {
      const call = this.#client.call(`${name}:9878`, { code, body });
      const answer = await this.simulation.settle(call);
      if (answer.code !== 0) throw new Error(answer.remark);
    }
    await this.simulation.run(3000);
  }
}

test('a group grows and shrinks while it works', async () => {
  const world = new World();
  const [first, second, third] = world.hosts as [Host, Host, Host];
  world.start(first, [first]);
  await world.simulation.run(1000);
  world.start(second, [first, second]);
  await world.setPeers([first], [first, second]);
  expect(await world.state(second)).toEqual({ voters: 'n0,n1', leader: 'n0' });
  world.start(third, world.hosts);
  await world.setPeers([first, second], world.hosts);
  expect(await world.state(third)).toEqual({ voters: 'n0,n1,n2', leader: 'n0' });

  first.kill();
  await world.simulation.run(3000);
  expect((await world.state(third)).leader).toMatch(/n[12]/);
  first.restart();
  await world.simulation.run(3000);
  await world.setPeers(world.hosts, [first, second]);
  expect((await world.state(first)).voters).toBe('n0,n1');
});

test('a leader with an earlier list does not undo a change', async () => {
  const [world, first, second, leader] = await withHistory();
  await world.setPeers([leader], [first, second]);
  await world.simulation.run(5000);
  const { voters, leader: next } = await world.state(first);
  expect(next).not.toBe(leader.name);
  expect(voters.split(',')).toEqual([first.name, second.name]);
});

test('a controller that has lost its disk gets everything again before it votes', async () => {
  const world = new World();
  const [first, second, third] = world.hosts as [Host, Host, Host];
  for (const host of world.hosts) world.start(host, world.hosts);
  await world.simulation.run(3000);
  third.kill();
  await world.simulation.settle(third.boot().disk.remove('/data/controller'));
  third.kill();
  third.restart();
  await world.simulation.run(3000);
  // It counts again: the group goes on without any one of the others.
  second.kill();
  await world.simulation.run(3000);
  expect((await world.state(first)).leader).toMatch(/n[02]/);
  expect((await world.state(third)).leader).toMatch(/n[02]/);
});

/** Three controllers that know the broker group `old`. The leader is the last. */
async function withHistory(): Promise<[World, Host, Host, Host]> {
  const world = new World();
  for (const host of world.hosts) world.start(host, world.hosts);
  await world.simulation.run(3000);
  await world.addGroup('old');
  const leads = (host: Host): number => Number(world.controllers.get(host)?.isLeader);
  return [world, ...(world.hosts.toSorted((a, b) => leads(a) - leads(b)) as [Host, Host, Host])];
}

test.each(['is down', 'is cut off'])(
  'a controller that %s while the others start a new group joins that group',
  async (absence) => {
    const [world, first, second, away] = await withHistory();
    const { network } = world.simulation;
    if (absence === 'is down') away.kill();
    else for (const { name } of [first, second]) network.partition(name, away.name);
    for (const host of [first, second]) world.loseDisk(host);
    await world.simulation.run(3000);
    expect(await world.addGroup('new')).toBe(true);
    network.heal();
    if (!away.isRunning) away.restart();
    await world.simulation.run(10_000);
    expect(world.groups).toEqual(['new', 'new', 'new']);
    first.kill();
    await world.simulation.run(3000);
    expect(await world.addGroup('next')).toBe(true);
  },
);

test.each([2, 3])('controllers go on after %i have lost their disks one by one', async (count) => {
  const [world, ...hosts] = await withHistory();
  const followers = hosts.slice(0, 2);
  for (const host of followers) world.loseDisk(host);
  await world.simulation.run(500);
  expect(followers.map((host) => world.controllers.get(host)?.ready())).toEqual([false, false]);
  for (const host of hosts.slice(2, count)) world.loseDisk(host);
  await world.simulation.run(20_000);
  expect(await world.addGroup('new')).toBe(true);
  await world.simulation.run(1000);
  expect(world.groups).toEqual(['new', 'new', 'new']);
});

test.each([0, 8000])(
  'a single controller joins two new ones that have begun without it, if its list follows after %i ms',
  async (pauseMs) => {
    const world = new World();
    const [old, second, third] = world.hosts as [Host, Host, Host];
    world.start(old, [old]);
    await world.simulation.run(3000);
    for (const host of [second, third]) world.start(host, world.hosts);
    await world.simulation.run(2000 + pauseMs);
    await world.setPeers([old], world.hosts);
    expect(await world.state(old)).toEqual(await world.state(second));
    second.kill();
    await world.simulation.run(3000);
    expect(await world.addGroup('new')).toBe(true);
  },
);

test('a controller whose list lacks most of its members says why none leads', async () => {
  const [world, first] = await withHistory();
  for (const host of world.hosts) host.kill();
  world.start(first, [first]);
  await world.simulation.run(6000);
  expect([...world.simulation.history.sentences].join()).toContain('differs from the stored');
});

test.each(['by a restart', 'in all', 'in the leader'])(
  'nobody is told to remove data when the list is changed %s',
  async (way) => {
    const [world, first, second, leader] = await withHistory();
    if (way === 'by a restart') {
      for (const host of world.hosts) host.kill();
      for (const host of [first, second]) world.start(host, [first, second]);
    } else if (way === 'in all') await world.setPeers(world.hosts, [first, leader]);
    else await world.setPeers([leader], [first, second]);
    await world.simulation.run(7000);
    expect([...world.simulation.history.sentences].join()).not.toContain('remove the data');
  },
);
