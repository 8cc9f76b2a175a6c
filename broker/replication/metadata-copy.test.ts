import { expect, test } from 'vitest';
import {
  consumerOffsetTable,
  delayOffsetTable,
  haRuntimeInfo,
  subscriptionGroupTable,
  topicConfigTable,
} from '../../protocol/bodies/mod.ts';
import { sleep } from '../../runtime/mod.ts';
import { simulated } from '../../simulation/mod.ts';
import { DelayProgress } from '../delays/delay-progress.ts';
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
