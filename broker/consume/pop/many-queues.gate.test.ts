/** With many POP queues, each step of the event loop works on a part of them, and misses none. */
import { afterEach, expect, test, vi } from 'vitest';
import { POP_JOURNAL_TOPIC, REVIVE_GROUP, TIMER_TOPIC } from '../../../protocol/mod.ts';
import { assert, DiskError, endOfTurn, ITEMS_PER_SLICE } from '../../../runtime/mod.ts';
import { type PopWorld, withPop } from '../../../test/fakes/pop-world.ts';
import { findLastRecord, isJournalExported, Journal, journalQueue } from './journal.ts';
import { PopService } from './pop-service.ts';
import { PopState } from './state.ts';

const GROUPS = Array.from({ length: 600 }, (_, index) => `g${index}`);
const QUEUES = 8 * GROUPS.length;
const REWRITE_MS = 600_000;
const HOUR_MS = 3_600_000;

interface World extends PopWorld {
  readonly pop: PopService;
  /** Each group pops one message. Resolves with the texts. */
  readonly popAll: () => Promise<string[]>;
  /** Goes on in the first turn in which the condition holds. */
  readonly until: (isMet: () => boolean) => Promise<void>;
}

/** Counts work by simulated time, which does not pass during a step. */
class Work {
  readonly #world: PopWorld;
  readonly #byStep = new Map<number, number>();
  total = 0;

  constructor(world: PopWorld) {
    this.#world = world;
  }

  get mostInOneStep(): number {
    return Math.max(0, ...this.#byStep.values());
  }

  add(): void {
    const nowMs = this.#world.runtime.clock.monotonicMs();
    this.#byStep.set(nowMs, (this.#byStep.get(nowMs) ?? 0) + 1);
    this.total++;
  }

  /** Counts the calls of a method. */
  watch<K extends string>(owner: Record<K, (...values: never[]) => unknown>, name: K): this {
    const method = owner[name];
    const add = (): void => this.add();
    const spied: Record<string, (...values: never[]) => unknown> = owner;
    vi.spyOn(spied, name as string).mockImplementation(function (this: unknown, ...values) {
      add();
      return method.apply(this, values);
    });
    return this;
  }
}

function expectSliced(work: Work, total: number): void {
  expect(work.total).toBeGreaterThanOrEqual(total);
  expect(work.mostInOneStep).toBeLessThan(total / 2);
}

vi.setConfig({ testTimeout: 60_000 });
afterEach(() => {
  vi.restoreAllMocks();
});

function withGroups(body: (world: World) => Promise<void>): Promise<void> {
  const { mock } = vi.spyOn(PopService.prototype, 'start');
  return withPop([], async (world) => {
    const pop = mock.contexts[0];
    assert(pop instanceof PopService, 'a started service');
    await world.setQueues(8);
    await world.send('abc');
    const popOne = (consumerGroup: string) =>
      world.popClient.texts({ consumerGroup, maxMsgNums: 1, invisibleTime: HOUR_MS });
    await body({
      ...world,
      pop,
      popAll: async () => (await Promise.all(GROUPS.map(popOne))).flat(),
      until: async (isMet) => {
        while (!isMet()) await endOfTurn(world.runtime.clock);
      },
    });
  });
}

function committedCount({ parts }: PopService, offset: number): number {
  return GROUPS.filter((group) => parts.offsets.find('orders', group, 0) === offset).length;
}

async function promote({ broker, pop, wait }: World): Promise<void> {
  broker.role.become(1);
  broker.role.become(0);
  while (pop.state === undefined) await wait(10);
}

test('committed offsets are checked in slices, and only after a change', () =>
  withGroups(async (world) => {
    const { pop, popAll, wait } = world;
    await popAll();
    await wait(3000);
    const work = new Work(world).watch(PopState.prototype, 'follow');
    await wait(3000);
    expect(work.total).toBe(0);
    for (const group of GROUPS) pop.parts.offsets.commit('orders', group, 0, 3);
    await wait(1100);
    expectSliced(work, QUEUES);
    expect(pop.state?.filterQueues(({ next }) => next === undefined)).toHaveLength(GROUPS.length);
  }));

test('notes are stored and offsets are committed in slices', () =>
  withGroups(async (world) => {
    const { pop, popAll, wait } = world;
    const notes = new Work(world).watch(PopState.prototype, 'note');
    const commits = new Work(world).watch(pop.parts.offsets, 'commit');
    await popAll();
    await wait(2000);
    expectSliced(notes, GROUPS.length);
    expectSliced(commits, QUEUES);
    expect(committedCount(pop, 1)).toBe(GROUPS.length);
    expect(isJournalExported(pop.parts)).toBe(true);
  }));

test('between two slices of offsets, slaves wait for the journal and it does not look exported', () =>
  withGroups(async ({ broker, pop, popAll, until }) => {
    await popAll();
    await until(() => committedCount(pop, 1) > 0);
    expect(committedCount(pop, 1)).toBeLessThan(GROUPS.length);
    expect(isJournalExported(pop.parts)).toBe(false);
    // Only an empty record follows the one that slaves must have.
    expect(findLastRecord(broker.store)?.entries).toEqual([]);
    expect(pop.parts.offsets.find(POP_JOURNAL_TOPIC, REVIVE_GROUP, 0)).toBe(
      journalQueue(broker.store).nextOffset - 2,
    );
  }));

test('a pop between two slices of notes has its note before its offset is committed', () =>
  withGroups(async ({ broker, pop, popAll, popClient, until }) => {
    const notes = broker.store.topic(TIMER_TOPIC).queue(0);
    await popAll();
    await until(() => notes.nextOffset > 0);
    const late = popClient.texts({ consumerGroup: 'g0', invisibleTime: HOUR_MS });
    await until(() => pop.parts.offsets.find('orders', 'g0', 0) === 3);
    expect(notes.maxOffset).toBe(GROUPS.length + 1);
    expect(await late).toEqual(['b', 'c']);
  }));

test('a clean stop between two slices commits all offsets', () =>
  withGroups(async ({ broker, pop, popAll, until }) => {
    await popAll();
    await until(() => committedCount(pop, 1) > 0);
    await broker.close();
    expect(committedCount(pop, 1)).toBe(GROUPS.length);
    expect(isJournalExported(pop.parts)).toBe(true);
  }));

test('the state is listed for a rewrite in slices, and a new master finds all of it', () =>
  withGroups(async (world) => {
    const { broker, pop, popAll, wait } = world;
    await popAll();
    await wait(REWRITE_MS - 5000);
    const { nextOffset } = journalQueue(broker.store);
    const work = new Work(world).watch(PopState.prototype, 'prune');
    await wait(10_000);
    expectSliced(work, QUEUES);
    expect(findLastRecord(broker.store)?.from).toBe(nextOffset);
    await promote(world);
    expect(pop.state?.openCount).toBe(GROUPS.length);
    expect(new Set(await popAll())).toEqual(new Set('b'));
  }));

test('the checkpoints of one queue are listed for a rewrite in slices', () =>
  withPop([], async ({ broker, popClient, send, wait }) => {
    const count = 3 * ITEMS_PER_SLICE;
    await send('m'.repeat(count));
    for (let at = 0; at < count; at++) {
      await popClient.texts({ maxMsgNums: 1, invisibleTime: HOUR_MS });
    }
    const shorten = Reflect.get(Journal.prototype, 'shorten');
    let pauses = 0;
    vi.spyOn(Journal.prototype, 'shorten').mockImplementation(function* (this: Journal) {
      for (const pause of shorten.call(this)) {
        pauses++;
        yield pause;
      }
    });
    await wait(REWRITE_MS + 5000);
    expect(pauses).toBe(3);
    expect(findLastRecord(broker.store)?.from).toBeGreaterThan(0);
    expect(await popClient.texts({ maxMsgNums: 1 })).toEqual([]);
  }));

test('a rewrite that cannot read a queue frees no message in flight', () =>
  withGroups(async ({ broker, pop, popAll, wait }) => {
    await popAll();
    await wait(2000);
    const { from } = findLastRecord(broker.store) ?? {};
    const keep = vi.spyOn(Journal.prototype, 'keepInflight').mockImplementation(() => {
      throw new DiskError('Other', 'Cannot read the queue: input/output error');
    });
    await wait(REWRITE_MS + 5000);
    expect(findLastRecord(broker.store)?.from).toBe(from);
    keep.mockRestore();
    await wait(5000);
    expect(findLastRecord(broker.store)?.from).not.toBe(from);
    expect(pop.neededFrom()).toBe(broker.store.topic('orders').queue(0).logOffsetOf(0));
  }));

test('a new master copies the offsets and loads the queues in slices', () =>
  withGroups(async (world) => {
    const { pop, popAll, wait } = world;
    const { offsets, topics } = pop.parts;
    await popAll();
    for (let index = 0; index < QUEUES; index++) offsets.commit('orders', `pulls${index}`, 0, 0);
    await wait(10_000);
    const copies = new Work(world);
    const table = offsets.toBody().offsetTable;
    Object.assign(table, {
      *[Symbol.iterator]() {
        for (const entry of table.entries()) {
          copies.add();
          yield entry;
        }
      },
    });
    const moves = new Work(world).watch(PopState.prototype, 'move');
    const checks = new Work(world).watch(topics, 'find');
    await promote(world);
    for (const work of [copies, moves, checks]) expectSliced(work, QUEUES);
    expect(pop.state?.openCount).toBe(GROUPS.length);
  }));

test('after a group is deleted, waiting pops are checked in slices, and its own pop ends', () =>
  withGroups(async (world) => {
    const { ask, pop, popClient, wait } = world;
    const waiting = GROUPS.map((consumerGroup) =>
      popClient.ask({ consumerGroup, queueId: 1, pollTime: 10_000 }),
    );
    await wait(3000);
    const work = new Work(world).watch(pop, 'requireSession');
    // The second deletion comes while the first one is at work, and its pop was checked already.
    const deleted = [GROUPS.length - 1, 0];
    await Promise.all(
      deleted.map((index) => ask('DELETE_SUBSCRIPTIONGROUP', { groupName: `g${index}` })),
    );
    await wait(100);
    expect(pop.polls.held.count).toBe(GROUPS.length - 2);
    expectSliced(work, GROUPS.length - 2);
    const answers = await Promise.all(waiting);
    expect(deleted.map((index) => answers[index]?.code)).toEqual([26, 26]);
  }));

test('the count of unacknowledged messages looks a topic up once for each group', () =>
  withGroups(async (world) => {
    const { pop, popAll } = world;
    await popAll();
    const work = new Work(world).watch(pop.parts.topics, 'find');
    expect(pop.unacked).toBe(3 * GROUPS.length);
    expect(work.total).toBe(GROUPS.length);
  }));
