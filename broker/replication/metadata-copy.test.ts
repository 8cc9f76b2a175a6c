import { expect, test } from 'vitest';
import {
  consumerOffsetTable,
  delayOffsetTable,
  haRuntimeInfo,
  subscriptionGroupTable,
  topicConfigTable,
} from '../../protocol/bodies/mod.ts';
import { POP_JOURNAL_TOPIC, REVIVE_GROUP } from '../../protocol/mod.ts';
import { sleep } from '../../runtime/mod.ts';
import { simulated } from '../../simulation/mod.ts';
import { DelayProgress } from '../delays/delay-progress.ts';
import { ConsumerOffsets } from '../offsets/consumer-offsets.ts';
import { MetadataCopy, type MetadataCopyParts } from './metadata-copy.ts';

const MASTER = { host: '127.0.0.1', port: 10911 };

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
        Promise.resolve({ body: bodies[code]?.() }),
    };
    const table = { load: () => undefined, isUnsaved: false };
    const delays = new DelayProgress(() => 0);
    const copy = new MetadataCopy({
      clock,
      log,
      client,
      delays,
      store,
      topics: { putAll: () => undefined },
      mappings: { copy: () => undefined },
      modes: { copy: () => undefined },
      groups: table,
      offsets: table,
      timers: () => undefined,
    } as unknown as MetadataCopyParts);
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

test('a slave copies offsets only when it has the pops that led to them on disk', () =>
  simulated(1, async ({ clock, log }) => {
    const [theirs, offsets] = [new ConsumerOffsets(() => 0), new ConsumerOffsets(() => 0)];
    const journal = { maxOffset: 0, logOffsetOf: (offset: number) => 100 * offset };
    const store = { writtenEnd: 0, flushedEnd: 0, topic: () => ({ queue: () => journal }) };
    const request = (_: unknown, { code }: { readonly code: number }) =>
      Promise.resolve({
        body: code === 43 ? consumerOffsetTable.encode(theirs.toBody()) : Buffer.from('{}'),
      });
    const table = { load: () => undefined, copy: () => undefined, putAll: () => undefined };
    const tables = { delays: table, topics: table, mappings: table, modes: table, groups: table };
    const copy = new MetadataCopy({
      ...tables,
      clock,
      log,
      client: { request },
      store,
      offsets,
      timers: () => undefined,
    } as unknown as MetadataCopyParts);
    const copiedAfter = async (pops: number) => {
      theirs.commit('orders', 'g', 0, pops);
      theirs.commit(POP_JOURNAL_TOPIC, REVIVE_GROUP, 0, pops - 1);
      await sleep(clock, 3100);
      return offsets.find('orders', 'g', 0);
    };
    copy.follow(MASTER);
    copy.start();
    expect(await copiedAfter(5)).toBeUndefined();
    journal.maxOffset = 5;
    expect(await copiedAfter(6)).toBeUndefined();
    store.flushedEnd = 500;
    expect(await copiedAfter(7)).toBe(5);
    copy.stop();
  }));
