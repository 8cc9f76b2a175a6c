/** Nodes on simulated hosts, with their disks and a network that a test may cut. */
import { expect, test } from 'vitest';
import { makeDurableFolder, type Runtime } from '../runtime/mod.ts';
import { type Host, Simulation } from '../test/simulation/mod.ts';
import type { Message } from './message.ts';
import { RaftNode, RaftRefusal } from './node.ts';

const IDS = ['a', 'b', 'c'];

interface Member {
  readonly host: Host;
  node: RaftNode;
  state: string[];
}

class Group {
  readonly simulation: Simulation;
  readonly members = new Map<string, Member>();
  /** Nodes that no message reaches or leaves. */
  readonly cutOff = new Set<string>();

  constructor(seed: number, ids: readonly string[] = IDS) {
    this.simulation = new Simulation(seed);
    for (const id of ids) {
      const host = this.simulation.host(id);
      const member = { host, state: [] as string[] } as unknown as Member;
      this.members.set(id, member);
      this.start(id, ids);
    }
  }

  start(id: string, ids: readonly string[] = IDS): void {
    const member = this.member(id);
    const runtime: Runtime = member.host.boot();
    makeDurableFolder(runtime.disk, '/data');
    const state: string[] = [];
    member.state = state;
    member.node = new RaftNode(
      runtime,
      {
        apply: (data) => state.push(data.toString()),
        save: () => Buffer.from(JSON.stringify(state)),
        load: (data) => {
          state.splice(0, state.length, ...(JSON.parse(data.toString()) as string[]));
        },
      },
      {
        id,
        path: '/data/state',
        members: ids.map((each) => ({ id: each, address: each })),
        heartbeatMs: 20,
        electionMs: 200,
        fileGrowthMax: 2000,
        send: (message) => this.#deliver(message),
      },
    );
  }

  member(id: string): Member {
    const member = this.members.get(id);
    if (member === undefined) throw new Error(`no member ${id}`);
    return member;
  }

  async leader(): Promise<Member> {
    const leaders = (): Member[] =>
      [...this.members].flatMap(([id, member]) =>
        member.node.isLeader && !this.cutOff.has(id) ? [member] : [],
      );
    await this.simulation.run(5000, () => leaders().length > 0);
    const [leader] = leaders();
    if (leader === undefined) throw new Error('nobody leads');
    return leader;
  }

  #deliver(message: Message): void {
    this.simulation.after(1, () => {
      if (this.cutOff.has(message.from) || this.cutOff.has(message.to)) return;
      const target = this.members.get(message.to);
      if (target?.host.isRunning !== false) target?.node.step(message);
    });
  }
}

const propose = (group: Group, { node }: Member, text: string): Promise<unknown> =>
  group.simulation.settle(node.propose(Buffer.from(text)));

test('what was answered survives a power cut of every node', async () => {
  const group = new Group(1);
  for (let count = 0; count < 100; count++) await propose(group, await group.leader(), `${count}`);
  for (const { host } of group.members.values()) host.crash();
  for (const id of IDS) group.start(id);
  await propose(group, await group.leader(), 'last');
  await group.simulation.run(500);
  const expected = [...Array.from({ length: 100 }, (_, count) => `${count}`), 'last'];
  for (const { state } of group.members.values()) expect(state).toEqual(expected);
});

test('a leader that is cut off answers nothing, and the others go on', async () => {
  const group = new Group(2);
  const old = await group.leader();
  group.cutOff.add(old.host.name);
  const lost = old.node.propose(Buffer.from('lost')).catch((error: unknown) => error);
  const stale = old.node.readBarrier().catch((error: unknown) => error);
  await propose(group, await group.leader(), 'kept');
  expect(await group.simulation.settle(lost)).toBeInstanceOf(RaftRefusal);
  expect(await group.simulation.settle(stale)).toBeInstanceOf(RaftRefusal);
  group.cutOff.clear();
  await group.simulation.run(1000);
  expect(old.state).toEqual(['kept']);
});

test('a node that was away gets a snapshot when its entries are gone', async () => {
  const group = new Group(3);
  const away = IDS.find((id) => id !== 'a') ?? '';
  await group.leader();
  group.cutOff.add(away);
  for (let count = 0; count < 200; count++) await propose(group, await group.leader(), `${count}`);
  expect((await group.leader()).node.fileBytes).toBeLessThan(20_000);
  group.cutOff.clear();
  await group.simulation.run(2000);
  expect(group.member(away).state).toHaveLength(200);
});

test('a single node leads at once', async () => {
  const group = new Group(4, ['a']);
  await propose(group, await group.leader(), 'first');
  expect(group.simulation.nowMs).toBeLessThan(50);
});
