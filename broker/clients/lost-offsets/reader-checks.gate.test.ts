/** The rule for a promotion, with many more steps than `promotions.gate.test.ts` can make on whole brokers. */
import { expect, test } from 'vitest';
import type { ServerConnection } from '../../../network/remoting/mod.ts';
import { CLIENT_ID } from '../../../protocol/mod.ts';
import { firstSeed, runsOf } from '../../../test/levels/level.ts';
import { Prng } from '../../../test/simulation/core/prng.ts';
import { Simulation } from '../../../test/simulation/mod.ts';
import { ConsumerOffsets } from '../../tables/offsets/consumer-offsets.ts';
import { LostOffsets, type LostOffsetsParts } from './lost-offsets.ts';

const PLACE = { topic: 'orders', queueId: 0, group: 'readers' };
/** Both logs have the messages below this offset. */
const COMMON = 5;
const END = 60;
const KEPT = Array.from({ length: END }, (_, offset) => offset);

type Connection = ServerConnection & { closed: boolean };
type Model = 'CLUSTERING' | 'BROADCASTING';

/** A promoted master with one queue, in which each message has its queue offset as its log offset. */
function promote(messageModel: Model) {
  const { clock, log } = new Simulation(1).host('master').boot();
  const offsets = new ConsumerOffsets(() => 0);
  const watch = { isPromotion: true, logEnd: COMMON, untilMs: clock.wallMs() + 3_600_000 };
  offsets.lossTables.last = { generation: 0, watch };
  offsets.commit(PLACE.topic, PLACE.group, PLACE.queueId, 0);
  const queue = { minOffset: 0, maxOffset: END, read: (logOffset: number) => [{ logOffset }] };
  const members = new Map<Connection, { clientId: string }>();
  const checks = new LostOffsets({
    clock,
    log,
    offsets,
    config: { fileReservedTime: 72 },
    memoryBytes: 2 ** 30,
    store: { writtenEnd: END, light: { find: () => queue, nextOffset: () => END } },
    topics: { find: () => undefined },
    consumers: { find: () => ({ messageModel, members }) },
    findArchive: () => undefined,
    replication: { takeover: { epochs: [] } },
  } as unknown as LostOffsetsParts);
  checks.start();
  const committed = () => offsets.find(PLACE.topic, PLACE.group, PLACE.queueId) ?? 0;
  return { checks, committed, members, messageModel, tables: offsets.lossTables };
}

/** Each of its calls goes through any of its proxies. Without a proxy, it has one connection. */
class Member {
  readonly consumed = new Set<number>();
  readonly #master: ReturnType<typeof promote>;
  readonly #prng: Prng;
  readonly #id: string;
  readonly #proxies: number;
  readonly #connections = new Map<number, Connection>();
  #pulled: number[] = [];
  #next = 0;
  #stored = 0;

  constructor(master: ReturnType<typeof promote>, prng: Prng, id: string, proxies: number) {
    this.#master = master;
    this.#prng = prng;
    this.#id = id;
    this.#proxies = proxies;
  }

  pull(): void {
    const { checks } = this.#master;
    const [connection, offset] = [this.#connect(), this.#next];
    const setBack = checks.checkPull(PLACE, offset, connection, false);
    this.#next = setBack?.to ?? Math.min(END, offset + this.#prng.between(1, 8));
    checks.noteAnswer(PLACE, connection, { offset, nextOffset: this.#next, isToSlave: false });
    if (setBack === undefined) this.#pulled.push(...KEPT.slice(offset, this.#next));
    else if (setBack.status === 'OFFSET_RESET') this.#startAt(setBack.to);
  }

  consume(): void {
    for (const offset of this.#pulled.splice(0)) {
      this.consumed.add(offset);
      this.#stored = Math.max(this.#stored, offset + 1);
    }
  }

  commit(): void {
    const { checks, messageModel } = this.#master;
    if (messageModel === 'CLUSTERING') checks.commit(PLACE, this.#stored, this.#connect());
  }

  /** Drops what it has pulled, as in a rebalance. */
  restart(): void {
    const { committed, messageModel } = this.#master;
    this.#startAt(messageModel === 'CLUSTERING' ? committed() : this.#stored);
  }

  /** The answer is an offset that it does not go to. */
  lookUp(): void {
    const lookup = this.#prng.pick([{ end: END + 1 }, { byTime: END + 1 }]);
    this.#master.checks.noteLookup(this.#connect(), PLACE, lookup);
  }

  loseConnection(): void {
    this.#connect().closed = true;
  }

  /** It comes back with any offset of the lost log, also one that another member has pulled here. */
  visitFormerPrimary(): void {
    for (const connection of this.#connections.values()) connection.closed = true;
    for (const offset of KEPT.slice(0, COMMON)) this.consumed.add(offset);
    this.#startAt(this.#prng.between(COMMON, END));
  }

  #startAt(offset: number): void {
    this.#next = this.#stored = offset;
    this.#pulled = [];
  }

  #connect(): Connection {
    const way = this.#prng.below(Math.max(1, this.#proxies));
    const known = this.#connections.get(way);
    const fresh = { closed: false, listener: {}, userName: '' } as Connection;
    const connection = known?.closed === false ? known : fresh;
    this.#connections.set(way, connection);
    this.#master.members.set(connection, { clientId: this.#id });
    this.#master.checks.noteClient(connection, this.#proxies > 0 ? { [CLIENT_ID]: this.#id } : {});
    return connection;
  }
}

const STEPS = ['pull', 'pull', 'pull', 'consume', 'commit', 'restart', 'lookUp'] as const;
const seeds = Array.from({ length: runsOf(800) }, (_, index) => firstSeed + index);

test('a group skips nothing and goes on with each pull, over any proxies and with members that return', () => {
  for (const seed of seeds) {
    const [master, prng] = [promote('CLUSTERING'), new Prng(seed)];
    const members = ['a', 'b', 'c'].map((id) => new Member(master, prng, id, prng.below(4)));
    const skipped = () =>
      KEPT.slice(0, master.committed()).filter((at) => !members.some((it) => it.consumed.has(at)));
    for (let left = 80; left > 0; left--) {
      prng.pick(members)[prng.pick([...STEPS, 'loseConnection', 'visitFormerPrimary'] as const)]();
      expect(skipped(), `seed ${seed}`).toEqual([]);
    }
    const last = prng.pick(members);
    last.restart();
    for (let before = master.committed(); before < END; before = master.committed()) {
      for (const step of ['pull', 'consume', 'commit'] as const) last[step]();
      expect(master.committed(), `seed ${seed}`).toBeGreaterThan(before);
    }
    expect(skipped(), `seed ${seed}`).toEqual([]);
  }
});

test('the same client id of another user is another reader', () => {
  const { checks } = promote('CLUSTERING');
  const [own, same, other] = ['ann', 'ann', 'bob'].map((userName) => {
    const connection = { closed: false, listener: {}, userName } as Connection;
    checks.noteClient(connection, { [CLIENT_ID]: 'a' });
    return connection;
  }) as [Connection, Connection, Connection];
  checks.noteLookup(own, PLACE, { maySeek: true });
  expect([same, other].map((it) => checks.limitCommit(PLACE, 9, it))).toEqual([9, COMMON]);
});

test('a reader may go to the offset that it has found by time, also after asking for the end', () => {
  const { checks } = promote('CLUSTERING');
  const connection = { closed: false, listener: {} } as Connection;
  checks.noteLookup(connection, PLACE, { byTime: 20 });
  checks.noteLookup(connection, PLACE, { end: END });
  expect(checks.checkPull(PLACE, 19, connection, false)).toMatchObject({ to: 0 });
  expect(checks.checkPull(PLACE, 20, connection, false)).toBeUndefined();
});

test('broadcasting consumers beyond the limit of positions repeat messages, and skip none', () => {
  const [master, prng] = [promote('BROADCASTING'), new Prng(firstSeed)];
  const { entries } = master.tables.positions;
  for (let at = 0; at === entries.size; at++) {
    master.tables.notePosition(`of another tenant ${at}`, { at: 0, next: END });
  }
  for (const seed of seeds) {
    const member = new Member(master, prng, `client ${seed}`, 0);
    member.visitFormerPrimary();
    for (let left = 40; left > 0; left--) {
      member[prng.pick(['pull', 'consume', 'loseConnection'] as const)]();
    }
    for (let left = END; left >= 0; left--) member.pull();
    member.consume();
    expect(KEPT.filter((offset) => !member.consumed.has(offset))).toEqual([]);
  }
  expect([...entries.keys()].every((key) => key.startsWith('of another tenant'))).toBe(true);
});
