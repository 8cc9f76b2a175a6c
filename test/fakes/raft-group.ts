/**
 * Raft nodes without clock, network or disk: a seed decides which message arrives when, which is
 * lost or comes twice, and when a node stops and loses what it had not saved. After every step the
 * safety properties of the Raft paper are checked.
 */
import {
  type Effects,
  type Entry,
  type Member,
  type Message,
  type PersistentState,
  Raft,
  type Snapshot,
} from '../../raft/mod.ts';
import type { Prng } from '../simulation/core/prng.ts';

/** What a careless driver would do; each must be found. */
export type Defect = 'forgets its vote' | 'answers before it saves' | 'reads without asking';

interface Node {
  readonly id: string;
  raft: Raft;
  disk: PersistentState;
  /** Taken from the node, but not yet done. */
  effects: Effects | undefined;
  /** What it has applied since its snapshot, and the state before. */
  applied: string[];
}

interface Read {
  readonly ticket: number;
  readonly id: string;
  /** What was committed somewhere when it was asked for. */
  readonly committed: number;
}

const NOTHING = Buffer.alloc(0);
const ELECTION_TICKS = 10;

export class RaftGroup {
  readonly #prng: Prng;
  readonly #defect: Defect | undefined;
  readonly nodes = new Map<string, Node>();
  messages: Message[] = [];
  /** The committed entries of the whole group, by index. */
  readonly #committed = new Map<number, string>();
  readonly #leaders = new Map<number, string>();
  #reads: Read[] = [];
  #count = 0;
  /** How often each interesting thing happened. */
  readonly seen = new Map<string, number>();

  constructor(prng: Prng, voters: number, defect?: Defect) {
    this.#prng = prng;
    this.#defect = defect;
    const members = Array.from({ length: voters }, (_, index) => member(`n${index}`));
    for (const { id } of members) this.add(id, members);
  }

  /** `members` are empty for a node that joins a group. */
  add(id: string, members: readonly Member[] = []): void {
    const snapshot: Snapshot = { index: 0, term: 0, members, data: NOTHING };
    const disk: PersistentState = { vote: { term: 0, votedFor: undefined }, snapshot, entries: [] };
    this.nodes.set(id, { id, raft: this.#boot(id, disk), disk, effects: undefined, applied: [] });
  }

  get leader(): Node | undefined {
    const leaders = [...this.nodes.values()].filter(({ raft }) => raft.isLeader);
    return leaders.sort((one, other) => other.raft.term - one.raft.term)[0];
  }

  get committedMax(): number {
    return Math.max(0, ...this.#committed.keys());
  }

  /** One thing that may happen to a group. */
  step(): void {
    const node = this.#prng.pick([...this.nodes.values()]);
    const what = this.#prng.below(100);
    if (what < 45) this.#deliver();
    else if (what < 70) this.work(node);
    else if (what < 82) node.raft.tick();
    else if (what < 90) this.propose();
    else if (what < 94) this.#crash(node);
    else if (what < 95 && this.#prng.below(10) === 0) this.#loseDisk(node);
    else if (what < 96) this.#snapshot(node);
    else if (what < 97) this.#transfer(node);
    else if (what < 98) this.#change();
    else this.#read(node);
    this.#checkLeaders();
  }

  /** Everything works and nothing is lost any more. */
  heal(rounds: number): void {
    for (let round = 0; round < rounds; round++) {
      for (const node of this.nodes.values()) {
        node.raft.tick();
        this.work(node);
      }
      for (const message of this.messages.splice(0)) {
        this.nodes.get(message.to)?.raft.step(message);
      }
      for (const node of this.nodes.values()) this.work(node);
      this.#checkLeaders();
    }
  }

  propose(): void {
    const proposed = this.leader?.raft.propose(Buffer.from(`entry ${++this.#count}`));
    if (typeof proposed === 'object' && 'index' in proposed) this.#note('proposed');
  }

  /** Takes effects and does them, perhaps only the next time. */
  work(node: Node): void {
    if (node.effects === undefined) {
      node.effects = node.raft.takeEffects();
      if (node.effects === undefined) return;
      this.messages.push(...node.effects.messagesNow);
      if (this.#defect === 'answers before it saves') this.messages.push(...node.effects.messages);
      if (this.#prng.below(3) === 0) return;
    }
    const { effects } = node;
    node.effects = undefined;
    node.disk = saved(node.disk, effects);
    const last = effects.entries.at(-1);
    if (last !== undefined) node.raft.onSaved(last);
    if (this.#defect !== 'answers before it saves') this.messages.push(...effects.messages);
    if (effects.snapshot !== undefined) {
      this.#note('installed');
      node.applied = JSON.parse(effects.snapshot.data.toString()) as string[];
    }
    for (const entry of effects.committed) this.#commit(node, entry);
    for (const ticket of effects.reads) this.#finishRead(node, ticket);
  }

  /** Throws unless every member of the newest group has applied the same. */
  checkAgreement(): void {
    const { leader } = this;
    if (leader === undefined) throw new Error('there is no leader after everything was healed');
    for (const { id } of leader.raft.members) {
      const node = this.nodes.get(id);
      if (node === undefined || node.applied.join() === leader.applied.join()) continue;
      throw new Error(
        `${id} has applied ${node.applied.length} entries, its leader ${leader.applied.length}`,
      );
    }
  }

  #boot(id: string, stored: PersistentState): Raft {
    return new Raft(
      {
        id,
        electionTicks: ELECTION_TICKS,
        appendBytesMax: 30,
        inFlightMax: 3,
        random: (limit) => this.#prng.below(limit),
      },
      stored,
    );
  }

  #deliver(): void {
    if (this.messages.length === 0) return;
    // Mostly in order, as on connections; sometimes not, as after one was made anew.
    const at = this.#prng.below(4) === 0 ? this.#prng.below(this.messages.length) : 0;
    const [message] = this.messages.splice(at, 1);
    const fate = this.#prng.below(20);
    if (message === undefined || fate === 0) return;
    if (fate === 1) this.messages.push(message);
    this.nodes.get(message.to)?.raft.step(message);
  }

  /** What was saved is there; what was taken may have been saved, too. */
  #crash(node: Node): void {
    this.#note('crashed');
    if (node.effects !== undefined && this.#prng.below(2) === 0) {
      node.disk = saved(node.disk, node.effects);
    }
    if (this.#defect === 'forgets its vote') {
      const { term } = node.disk.vote;
      node.disk = { ...node.disk, vote: { term, votedFor: undefined } };
    }
    node.effects = undefined;
    node.raft = this.#boot(node.id, node.disk);
    const { data } = node.disk.snapshot;
    node.applied = data.length === 0 ? [] : (JSON.parse(data.toString()) as string[]);
    this.#reads = this.#reads.filter(({ id }) => id !== node.id);
  }

  /** A group survives that for one of its voters at a time, once all of them have data. */
  #loseDisk(node: Node): void {
    const groups = [...this.nodes.values()].map(({ raft }) => votersOf(raft.members));
    const isWhole = (id: string): boolean => this.#isWhole(id);
    if (!groups.every((voters) => voters.length >= 3 && voters.every(isWhole))) return;
    this.#note('lost its disk');
    this.messages = this.messages.filter(({ from }) => from !== node.id);
    this.add(node.id, this.leader?.raft.members ?? node.raft.members);
    this.#reads = this.#reads.filter(({ id }) => id !== node.id);
  }

  #isWhole(id: string): boolean {
    const disk = this.nodes.get(id)?.disk;
    if (disk === undefined || disk.vote.isBehind === true) return false;
    return disk.snapshot.index + disk.entries.length > 0;
  }

  #snapshot(node: Node): void {
    // The state is that after all effects that were taken.
    if (node.effects !== undefined || node.raft.appliedIndex <= node.raft.snapshotIndex) return;
    this.#note('compacted');
    const data = Buffer.from(JSON.stringify(node.applied));
    const snapshot = node.raft.compact(node.raft.appliedIndex, data);
    const entries = node.disk.entries.filter(({ index }) => index > snapshot.index);
    node.disk = { ...node.disk, snapshot, entries };
  }

  #transfer(node: Node): void {
    if (this.leader?.raft.transferTo(node.id) === undefined) this.#note('handed over');
  }

  /** Adds or removes a voter or a learner. */
  #change(): void {
    const { leader } = this;
    if (leader === undefined) return;
    const { members } = leader.raft;
    // Who removes voters has to see that the others are well.
    const hasLost = this.seen.has('lost its disk');
    if (hasLost && !votersOf(members).every((id) => this.#isWhole(id))) return;
    const id = `n${this.#prng.below(6)}`;
    const without = members.filter((each) => each.id !== id);
    const isLearner = this.#prng.below(3) === 0;
    const next = without.length < members.length ? without : [...members, member(id, isLearner)];
    const outcome = leader.raft.changeMembers(next);
    if (typeof outcome !== 'object' || !('index' in outcome)) return;
    this.#note('changed');
    if (!this.nodes.has(id)) this.add(id);
  }

  #read({ id, raft }: Node): void {
    const read = { ticket: ++this.#count, id, committed: this.committedMax };
    if (this.#defect === 'reads without asking') {
      if (raft.isLeader) this.#checkRead(read, raft.appliedIndex);
      return;
    }
    if (raft.read(read.ticket) === undefined) this.#reads.push(read);
  }

  #finishRead({ id, raft }: Node, ticket: number): void {
    const read = this.#reads.find((each) => each.ticket === ticket && each.id === id);
    if (read === undefined) return;
    this.#note('read');
    this.#checkRead(read, raft.appliedIndex);
  }

  #checkRead({ id, committed }: Read, applied: number): void {
    if (applied >= committed) return;
    throw new Error(`${id} answers a read with ${applied} entries, ${committed} were committed`);
  }

  /** State machine safety: no two nodes apply different entries at one index. */
  #commit(node: Node, { index, term, kind, data }: Entry): void {
    const text = `${term} ${kind} ${data.toString()}`;
    const known = this.#committed.get(index) ?? text;
    if (known !== text) {
      throw new Error(`${node.id} applies "${text}" at ${index}, another node "${known}"`);
    }
    this.#committed.set(index, text);
    node.applied.push(`${index} ${text}`);
  }

  /** Election safety: one leader a term. One whose vote is not saved yet has told nobody. */
  #checkLeaders(): void {
    for (const { id, disk, raft } of this.nodes.values()) {
      if (!raft.isLeader || disk.vote.term < raft.term) continue;
      const known = this.#leaders.get(raft.term) ?? id;
      if (known !== id) throw new Error(`${known} and ${id} both lead in term ${raft.term}`);
      if (!this.#leaders.has(raft.term)) this.#note('elected');
      this.#leaders.set(raft.term, id);
    }
  }

  /** Log matching: entries of the same index and term are the same, and so are all before them. */
  checkLogs(): void {
    const nodes = [...this.nodes.values()];
    for (const one of nodes) for (const other of nodes) compareLogs(one, other);
  }

  #note(what: string): void {
    this.seen.set(what, (this.seen.get(what) ?? 0) + 1);
  }
}

function votersOf(members: readonly Member[]): string[] {
  return members.filter(({ isLearner }) => isLearner !== true).map(({ id }) => id);
}

function member(id: string, isLearner = false): Member {
  return { id, address: `${id}:1`, ...(isLearner && { isLearner }) };
}

function saved(disk: PersistentState, { vote, snapshot, entries }: Effects): PersistentState {
  const first = entries[0]?.index ?? Number.POSITIVE_INFINITY;
  const kept = snapshot === undefined ? disk.entries.filter(({ index }) => index < first) : [];
  return {
    vote: vote ?? disk.vote,
    snapshot: snapshot ?? disk.snapshot,
    entries: [...kept, ...entries],
  };
}

function compareLogs(one: Node, other: Node): void {
  const theirs = new Map(other.disk.entries.map((entry) => [entry.index, entry]));
  const newest = one.disk.entries.findLast(({ index, term }) => theirs.get(index)?.term === term);
  if (newest === undefined) return;
  for (const { index, term, data } of one.disk.entries) {
    const same = theirs.get(index);
    if (index > newest.index || same === undefined) continue;
    if (same.term === term && same.data.equals(data)) continue;
    throw new Error(`${one.id} and ${other.id} agree at ${newest.index}, but not at ${index}`);
  }
}
