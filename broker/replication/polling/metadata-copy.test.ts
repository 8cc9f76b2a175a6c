import { expect, test, vi } from 'vitest';
import {
  consumerOffsetTable,
  delayOffsetTable,
  haRuntimeInfo,
  subscriptionGroupConfig,
  subscriptionGroupTable,
  topicConfigTable,
  topicQueueMappingDetail,
} from '../../../protocol/bodies/mod.ts';
import { POP_JOURNAL_TOPIC, REVIVE_GROUP } from '../../../protocol/mod.ts';
import { type Runtime, runAtOnce, sleep } from '../../../runtime/mod.ts';
import { simulated } from '../../../test/simulation/mod.ts';
import { RequestModes } from '../../consume/pop/request-modes.ts';
import { DelayProgress } from '../../send/delays/delay-progress.ts';
import { type PolledTables, topicsTable } from '../../storing/journal/tables.ts';
import { SubscriptionGroups } from '../../tables/groups/subscription-groups.ts';
import { ConsumerOffsets } from '../../tables/offsets/consumer-offsets.ts';
import { QueueMappings } from '../../tables/topics/queue-mappings.ts';
import type { StoredTopics } from '../../tables/topics/topic.ts';
import { newTopic } from '../../tables/topics/topic-config.ts';
import { Topics } from '../../tables/topics/topics.ts';
import { CopiedTables, type CopyParts } from './copied-tables.ts';
import { MetadataCopy } from './metadata-copy.ts';

const MASTER = { host: '127.0.0.1', port: 10911 };

const newTopics = () =>
  new Topics(() => 0, { setCleanup() {}, useBatches() {} } as unknown as StoredTopics);

function tablesWith(
  given: Partial<Omit<PolledTables, 'topics'> & { topics: Topics; mappings: QueueMappings }> = {},
) {
  const { topics = newTopics(), mappings = new QueueMappings(() => 0, topics), ...others } = given;
  const tables: PolledTables = {
    topics: topicsTable(topics, mappings, [], () => undefined),
    groups: new SubscriptionGroups(
      () => 0,
      () => false,
    ),
    offsets: new ConsumerOffsets(() => 0),
    delays: new DelayProgress(() => 0),
    modes: new RequestModes(),
    ...others,
  };
  return () => tables;
}

test('a slave knows of delivered messages only when it has them', () =>
  simulated(1, async ({ clock, log }) => {
    const master = { delivered: 3, logEnd: 1000 };
    const store = { writtenEnd: 900 };
    const bodies: Readonly<Record<number, () => Buffer>> = {
      21: () => topicConfigTable.encode(topicConfigTable.fallback()),
      201: () => subscriptionGroupTable.encode(subscriptionGroupTable.fallback()),
      43: () => consumerOffsetTable.encode(consumerOffsetTable.fallback()),
      402: () => Buffer.from('{}'),
      45: () => {
        const offsetTable = new Map([[1, master.delivered]]);
        return delayOffsetTable.encode({ ...delayOffsetTable.fallback(), offsetTable });
      },
      907: () => {
        const info = { ...haRuntimeInfo.fallback(), masterCommitLogMaxOffset: master.logEnd };
        return haRuntimeInfo.encode(info);
      },
    };
    const client = {
      request: (_: unknown, { code }: { readonly code: number }) =>
        Promise.resolve({ header: {}, body: bodies[code]?.() }),
    };
    const delays = new DelayProgress(() => 0);
    const copy = new MetadataCopy({
      clock,
      log,
      client,
      store,
      tables: tablesWith({ delays }),
    } as unknown as CopyParts);
    copy.follow(MASTER);
    copy.start();
    await sleep(clock, 1000);
    expect(delays.next(1)).toBe(0);
    // The master goes on. What it said first is taken over as soon as it is true here.
    master.delivered = 5;
    master.logEnd = 2000;
    store.writtenEnd = 1000;
    await sleep(clock, 3000);
    expect(delays.next(1)).toBe(3);
    await sleep(clock, 3000);
    expect(delays.next(1)).toBe(3);
    store.writtenEnd = 2000;
    await sleep(clock, 3000);
    expect(delays.next(1)).toBe(5);
    copy.stop();
  }));

/** A slave that copies the offsets of a master with POP traffic. */
function copyingOffsets({ clock, log }: Pick<Runtime, 'clock' | 'log'>) {
  const [theirs, offsets] = [new ConsumerOffsets(() => 0), new ConsumerOffsets(() => 0)];
  const journal = { maxOffset: 0, logOffsetOf: (offset: number) => 100 * offset };
  const store = { writtenEnd: 0, flushedEnd: 0, topic: () => ({ queue: () => journal }) };
  const request = (_: unknown, { code }: { readonly code: number }) => {
    if (code !== 43) return Promise.resolve({ header: {}, body: Buffer.from('{}') });
    const body = consumerOffsetTable.encode(theirs.toBody());
    return Promise.resolve({ header: {}, body });
  };
  const copy = new MetadataCopy({
    clock,
    log,
    client: { request },
    store,
    tables: tablesWith({ offsets }),
  } as unknown as CopyParts);
  /** The master serves pops up to this number; returns the slave's offset after its next copy. */
  const copiedAfter = async (pops: number) => {
    theirs.commit('orders', 'g', 0, pops);
    theirs.commit(POP_JOURNAL_TOPIC, REVIVE_GROUP, 0, pops - 1);
    await sleep(clock, 3100);
    return offsets.find('orders', 'g', 0);
  };
  copy.follow(MASTER);
  copy.start();
  return { copy, copiedAfter, journal, offsets, store, theirs };
}

test('a slave copies offsets only when it has the pops that led to them on disk', () =>
  simulated(1, async (runtime) => {
    const { copy, copiedAfter, journal, store } = copyingOffsets(runtime);
    expect(await copiedAfter(5)).toBeUndefined();
    journal.maxOffset = 5;
    expect(await copiedAfter(6)).toBeUndefined();
    store.flushedEnd = 500;
    expect(await copiedAfter(7)).toBe(5);
    copy.stop();
  }));

test('an offset that changes on a slave is corrected, also while an older answer waits', () =>
  simulated(1, async (runtime) => {
    const { copy, copiedAfter, journal, offsets, store, theirs } = copyingOffsets(runtime);
    store.flushedEnd = 1000;
    journal.maxOffset = 1;
    theirs.commit('quiet', 'g', 0, 100);
    expect(await copiedAfter(1)).toBe(1);
    expect(await copiedAfter(2)).toBe(1);
    offsets.commit('quiet', 'g', 0, 999);
    journal.maxOffset = 2;
    expect(await copiedAfter(3)).toBe(2);
    journal.maxOffset = 4;
    expect(await copiedAfter(4)).toBe(4);
    expect(offsets.find('quiet', 'g', 0)).toBe(100);
    copy.stop();
  }));

const TOPIC_COUNT = 3000;

/** A slave whose master has many topics. `onSlice` is called after each slice of them is copied. */
function copyingTopics({ clock, log }: Pick<Runtime, 'clock' | 'log'>, onSlice: () => void) {
  const [theirs, topics] = [newTopics(), newTopics()];
  for (let at = 0; at < TOPIC_COUNT; at++) theirs.put(newTopic(`topic-${at}`, 1));
  let counted = 0;
  topics.listen(() => {
    clock.endOfTurn(() => {
      if (counted < topics.size) onSlice();
      counted = topics.size;
    });
  });
  const request = (_: unknown, { code }: { readonly code: number }) => {
    if (code !== 21) return Promise.resolve({ header: {}, body: Buffer.from('{}') });
    const body = topicConfigTable.encode(theirs.toBody());
    return Promise.resolve({ header: {}, body });
  };
  const tables = tablesWith({ topics });
  const parts = { clock, log, client: { request }, store: { writtenEnd: 0 }, tables };
  const copy = new MetadataCopy(parts as unknown as CopyParts);
  copy.follow(MASTER);
  copy.start();
  return { copy, topics };
}

test('many topics are copied in slices', () =>
  simulated(1, async (runtime) => {
    let slices = 0;
    const { copy, topics } = copyingTopics(runtime, () => slices++);
    await sleep(runtime.clock, 4000);
    expect(topics.size).toBe(TOPIC_COUNT);
    expect(slices).toBeGreaterThan(10);
    copy.stop();
  }));

test('a slave that becomes a master stops in the middle of a copy, and later copies all again', () =>
  simulated(1, async (runtime) => {
    let slices = 0;
    const { copy, topics } = copyingTopics(runtime, () => {
      if (++slices === 2) copy.follow(undefined);
    });
    await sleep(runtime.clock, 4000);
    expect(slices).toBe(2);
    copy.follow(MASTER);
    await sleep(runtime.clock, 1000);
    expect(topics.size).toBe(TOPIC_COUNT);
    copy.stop();
  }));

test.each([
  ['the master', { master: true, masterCommitLogMaxOffset: 1000 }, false],
  ['a broker that is no master any more', { master: false, masterCommitLogMaxOffset: 1000 }, true],
  ['a master with a shorter log', { master: true, masterCommitLogMaxOffset: 999 }, true],
])('only a master with this log deletes a group by not listing it: %s', (_, status, isKept) =>
  simulated(1, async ({ clock, log }) => {
    const tables = tablesWith();
    tables().groups.put({ ...subscriptionGroupConfig.fallback(), groupName: 'g' });
    const answers = new Map<number, object>([
      [201, { dataVersion: { counter: 2 } }],
      [907, status],
    ]);
    const request = (_address: unknown, { code }: { readonly code: number }) =>
      Promise.resolve({ header: {}, body: Buffer.from(JSON.stringify(answers.get(code) ?? {})) });
    const store = { writtenEnd: 1000, confirmOffset: 1000, topicNames: [] };
    const parts = { clock, log, client: { request }, store, tables, followsLog: () => true };
    const copy = new MetadataCopy(parts as unknown as CopyParts);
    // As when the controllers give it its id.
    copy.start();
    copy.stop();
    copy.start();
    copy.follow(MASTER);
    await sleep(clock, 1000);
    expect(tables().groups.peek('g') !== undefined).toBe(isKept);
    expect(tables().groups.peek('TOOLS_CONSUMER')).toBeDefined();
    copy.stop();
  }),
);

/** An answer of a master: its topics, and the static ones. */
function topicsPage(names: readonly string[], statics: readonly string[]) {
  return {
    ...topicConfigTable.fallback(),
    topicConfigTable: new Map(names.map((name) => [name, newTopic(name, 1)])),
    topicQueueMappingDetailMap: new Map(
      statics.map((topic) => [topic, { ...topicQueueMappingDetail.fallback(), topic }]),
    ),
  };
}

test('a slave drops the mapping of a topic that its master has created again as an ordinary one', () => {
  const topics = newTopics();
  const mappings = new QueueMappings(() => 0, topics);
  const copy = new CopiedTables({ tables: tablesWith({ mappings, topics }) } as CopyParts);
  const staticsAfter = (names: string[], statics: string[]) => {
    mappings.isUnsaved = topics.isUnsaved = false;
    runAtOnce(copy.copyTopics([topicsPage(names, statics)]));
    return [...mappings.all()].map(({ topic }) => topic);
  };
  const both = ['orders', 'bills'];
  expect(staticsAfter(both, both)).toEqual(both);
  expect(staticsAfter(['bills'], ['bills']), 'a mapping stays with its topic').toEqual(both);
  expect(mappings.isUnsaved || topics.isUnsaved).toBe(false);
  expect(staticsAfter(both, ['bills'])).toEqual(['bills']);
  expect(mappings.isUnsaved).toBe(true);
});

test("copied groups have the master's version, and are saved only if they have changed", () => {
  const tables = tablesWith();
  const { groups } = tables();
  const copy = new CopiedTables({ tables } as CopyParts);
  const isUnsavedAfter = (bits: number) => {
    const json = {
      dataVersion: { counter: 7 },
      forbiddenTable: { g: { orders: bits }, h: {} },
      subscriptionGroupTable: { g: {} },
    };
    groups.isUnsaved = false;
    runAtOnce(copy.copyGroups([subscriptionGroupTable.decode(Buffer.from(JSON.stringify(json)))]));
    expect(groups.version.counter).toBe(7);
    return groups.isUnsaved;
  };
  expect([4, 4, 0].map(isUnsavedAfter)).toEqual([true, false, true]);
});

test('groups are compared again only after a change on either side', () => {
  const tables = tablesWith();
  const copy = new CopiedTables({ tables } as CopyParts);
  const comparedAt = (counter: number): number => {
    using entryOf = vi.spyOn(tables().groups, 'entryOf');
    const json = { dataVersion: { counter }, subscriptionGroupTable: { g: {} } };
    runAtOnce(copy.copyGroups([subscriptionGroupTable.decode(Buffer.from(JSON.stringify(json)))]));
    return entryOf.mock.calls.length;
  };
  expect([1, 1, 2].map(comparedAt)).toEqual([1, 0, 1]);
  tables().groups.remove('g');
  expect(comparedAt(2)).toBe(1);
});
