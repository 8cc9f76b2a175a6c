import { expect, test } from 'vitest';
import { decodeStreamMessage, encodeStreamMessage } from './codec.ts';
import type { LogPosition, StreamMessage, Vote } from './message.ts';
import { StreamRaft } from './stream-raft.ts';

const TIMEOUT = 20;
const IDS = ['a', 'b', 'c'] as const;

type Id = (typeof IDS)[number];

interface Disk {
  readonly end?: number;
  readonly logTerm?: number;
  readonly mayLackEntries?: boolean;
  readonly isFit?: boolean;
  readonly vote?: Vote;
}

const EMPTY: Disk = { end: 0, logTerm: 0, vote: { term: 0, votedFor: undefined, isBehind: true } };

class Group {
  readonly nodes = new Map<string, StreamRaft>();
  reaches = (_message: StreamMessage): boolean => true;
  #seed = 1;

  constructor(disks: Partial<Record<Id, Disk>>) {
    for (const [id, disk] of Object.entries(disks)) this.start(id as Id, disk);
  }

  start(id: Id, disk: Disk): StreamRaft {
    const { end = 100, logTerm = 5, mayLackEntries = false, isFit = true } = disk;
    const position: LogPosition = { lastIndex: end, lastTerm: logTerm };
    const options = {
      id,
      members: IDS.map((member) => ({ id: member, address: member })),
      electionTicks: TIMEOUT,
      heartbeatTicks: 2,
      random: (limit: number) => (this.#seed = (this.#seed * 48_271) % 2_147_483_647) % limit,
      firstTerm: () => 1000,
    };
    const log = {
      position: () => position,
      mayLackEntries: () => mayLackEntries,
      isFit: () => isFit,
      isListed: () => true,
    };
    const node = new StreamRaft(options, log, disk.vote ?? { term: logTerm, votedFor: undefined });
    this.nodes.set(id, node);
    return node;
  }

  get leaders(): string[] {
    return [...this.nodes].filter(([, node]) => node.isLeader).map(([id]) => id);
  }

  run(ticks: number): string[] {
    for (let tick = 0; tick < ticks; tick++) {
      for (const node of this.nodes.values()) {
        node.tick();
        this.deliver();
      }
    }
    return this.leaders;
  }

  deliver(): void {
    const messages = [...this.nodes.values()].flatMap((node) => node.takeMessages());
    for (const message of messages.filter(this.reaches)) {
      this.nodes.get(message.to)?.step(decodeStreamMessage(encodeStreamMessage(message)));
    }
    if (messages.length > 0) this.deliver();
  }
}

const short = { end: 50 };
const lossy = { end: 50, mayLackEntries: true };

test.each<[string, Partial<Record<Id, Disk>>, string[]]>([
  ['the longer log of a majority', { a: short, b: {} }, ['b']],
  ['the newer term, however short', { a: { end: 10, logTerm: 6 }, b: {} }, ['a']],
  ['nobody without a majority', { a: {} }, []],
  ['nobody if a vote may hide lost entries', { a: {}, b: lossy }, []],
  ['nobody if a vote is from a new disk', { a: {}, b: EMPTY }, []],
  ['the best log if all vote', { a: lossy, b: { end: 70, mayLackEntries: true }, c: EMPTY }, ['b']],
  ['the only log, not two new disks', { a: EMPTY, b: EMPTY, c: {} }, ['c']],
  ['the fit one of two equal logs', { a: { isFit: false }, b: {} }, ['b']],
  ['one that is not fit if no other can win', { a: { isFit: false }, b: short }, ['a']],
])('the group elects %s', (_, disks, leaders) => {
  expect(new Group(disks).run(30 * TIMEOUT)).toEqual(leaders);
});

test('a new group begins at once with all members, and later with a majority', () => {
  const all = new Group({ a: EMPTY, b: EMPTY, c: EMPTY });
  expect(all.run(3)).toHaveLength(1);
  expect(all.nodes.get('a')?.term).toBe(1000);
  const most = new Group({ a: EMPTY, b: EMPTY });
  expect(most.run(9 * TIMEOUT)).toEqual([]);
  expect(most.run(4 * TIMEOUT)).toHaveLength(1);
});

test('empty members that have heard of a log begin no group without it', () => {
  const group = new Group({ a: EMPTY, b: EMPTY, c: {} });
  group.reaches = ({ to }) => to !== 'c';
  expect(group.run(30 * TIMEOUT)).toEqual([]);
});

test('a new disk does not follow a leader that no other member confirms', () => {
  const group = new Group({ a: {}, b: short, c: short });
  group.reaches = (message) => message.kind !== 'vote' || message.from === 'a';
  expect(group.run(2 * TIMEOUT)).toEqual(['a']);
  // `c` may lead a later term, with a vote that `b` has forgotten.
  group.reaches = ({ from, to }) => from !== 'c' && to !== 'c';
  const replaced = group.start('b', EMPTY);
  group.run(TIMEOUT / 2);
  expect([replaced.leader, replaced.leaderToFollow]).toEqual(['a', undefined]);
  expect(replaced.unsavedVote?.isBehind).toBe(true);
  group.reaches = () => true;
  group.run(TIMEOUT / 2);
  expect(replaced.leaderToFollow).toBe('a');
  expect(replaced.unsavedVote).toEqual({ term: 6, votedFor: 'a' });
});

test('a leader without a majority has stepped down when the others elect', () => {
  const group = new Group({ a: {}, b: {}, c: {} });
  const [leader] = group.run(6 * TIMEOUT);
  group.reaches = ({ from, to }) => from !== leader && to !== leader;
  for (let tick = 0; tick < 3 * TIMEOUT; tick++) expect(group.run(1).length).toBeLessThan(2);
  expect(group.leaders).toHaveLength(1);
  expect(group.leaders).not.toContain(leader);
});

test.each(['vote', 'vote-answer'])('a hand-over survives the loss of each first %s', (lost) => {
  const group = new Group({ a: {}, b: {}, c: {} });
  const [leader = ''] = group.run(6 * TIMEOUT);
  const successor = IDS.find((id) => id !== leader);
  group.reaches = ({ kind }) => kind !== lost;
  group.nodes.get(leader)?.stepDown(successor);
  group.deliver();
  group.reaches = () => true;
  expect(group.run(TIMEOUT / 4)).toEqual([successor]);
});

test('a new leader waits for followers that save its term, and knows that it may be deposed', () => {
  const group = new Group({ a: {}, b: short });
  expect(group.run(TIMEOUT)).toEqual(['a']);
  const leader = group.nodes.get('a');
  expect(leader?.mayBeDeposed).toBe(false);
  group.reaches = () => false;
  expect(group.run(3 * TIMEOUT)).toEqual(['a']);
  expect(leader?.mayBeDeposed).toBe(true);
  expect(group.run(2 * TIMEOUT)).toEqual([]);
});

test.each([
  [0, 0],
  [2 * TIMEOUT, 6 * TIMEOUT],
  [100 * TIMEOUT, 10 * TIMEOUT],
])('after a save of %i ticks, a candidate waits %i ticks for votes', (tookTicks, waitTicks) => {
  const node = new Group({}).start('a', {});
  node.step({ kind: 'take-over', from: 'c', to: 'a', term: 5 });
  node.onSaved({ term: 6, votedFor: 'a' }, tookTicks);
  node.takeMessages();
  let ticks = 0;
  for (; node.takeMessages().every(({ term }) => term === 6); ticks++) node.tick();
  expect(ticks).toBeGreaterThanOrEqual(Math.max(waitTicks, TIMEOUT));
  expect(ticks).toBeLessThanOrEqual(Math.max(waitTicks, 2 * TIMEOUT));
});

test('a member that cannot hear the leader does not end its term', () => {
  const group = new Group({ a: {}, b: {}, c: {} });
  const leaders = group.run(TIMEOUT);
  const deaf = IDS.find((id) => id !== leaders[0]);
  group.reaches = ({ from, to }) => from !== leaders[0] || to !== deaf;
  expect(group.run(10 * TIMEOUT)).toEqual(leaders);
  expect(group.nodes.get(leaders[0] ?? '')?.term).toBe(6);
});

test('a successor needs no timeout, and followers of a closed connection only a short one', () => {
  const group = new Group({ a: {}, b: {}, c: {} });
  const [first = ''] = group.run(TIMEOUT);
  const successor = IDS.find((id) => id !== first) ?? '';
  group.nodes.get(first)?.stepDown(successor);
  group.deliver();
  expect(group.leaders).toEqual([successor]);
  group.nodes.delete(successor);
  for (const node of group.nodes.values()) node.suspect(successor);
  expect(group.run(5)).toHaveLength(1);
});

test('a split vote is repeated before a timeout has passed', () => {
  const group = new Group({ a: {}, b: {} });
  for (const to of ['a', 'b']) {
    group.nodes.get(to)?.step({ kind: 'take-over', from: 'c', to, term: 5 });
  }
  group.deliver();
  expect(group.leaders).toEqual([]);
  expect(group.run(TIMEOUT / 2)).toHaveLength(1);
});

test.each(['null', '{"kind":"append"}', '{"kind":"heartbeat","from":"a","to":"b","term":-1}'])(
  '%s is no message',
  (text) => {
    expect(() => decodeStreamMessage(Buffer.from(text))).toThrow(RangeError);
  },
);
